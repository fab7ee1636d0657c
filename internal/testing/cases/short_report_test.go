package cases_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/message"
	"restate-lint/rules"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

const stepsCommand = "restate-lint check --steps CAPTURE"

// warningsOfSteps classifies the sentences of steps that forbid something. It reads the printed plan,
// and not Step.Prohibitions, so that it notices a prohibition that an action does not declare.
var warningsOfSteps = []struct {
	sentence *regexp.Regexp
	// want are the phrases that the short report must have instead. $1 stands for the first group of
	// sentence. A warning that concerns only the step's own command has none.
	want []string
}{
	{regexp.MustCompile(`^Until the logs are trimmed, keep any old disk of .*, and do not remove any log server`),
		[]string{"Keep any old disk of", "Do not remove any log server."}},
	{regexp.MustCompile(`^Until the logs are trimmed, do not remove any log server`),
		[]string{"Do not remove any log server."}},
	{regexp.MustCompile(`^Do not start (a node that is down|that node):`),
		[]string{"Do not start a node that is down:"}},
	{regexp.MustCompile(`^(Do not stop or restart any node before there is a new segment in)`), []string{"$1"}},
	{regexp.MustCompile(`^Never use an empty disk:`), []string{"with an empty disk or from a backup."}},
	{regexp.MustCompile(`^Do not start .* with an empty disk, and do not set`),
		[]string{"with an empty disk", "to provisioning."}},
	{regexp.MustCompile(`^Keep the nodes? until the logs are trimmed`), []string{"Do not remove any log server."}},
	{regexp.MustCompile(`^Do not guess which disk had which id:`), nil},
	{regexp.MustCompile(`^Do not rely on one peer:`), nil},
}

var (
	forbidding  = regexp.MustCompile(`(?i)\b(do not|must not|never|keep)\b`)
	sentenceEnd = regexp.MustCompile(`\.\s+`)
	oldDisks    = regexp.MustCompile(`[Kk]eep any old disk of [^.]*`)
	nodeID      = regexp.MustCompile(`\bN\d+\b`)
	// clusterCommand matches the commands that reach a cluster, and a setting that starts a node.
	clusterCommand = regexp.MustCompile(`\b(restatectl|etcdctl|kubectl|restate) [^\n]*|force-node-id =`)
	onlyExports    = regexp.MustCompile(`^restatectl .*metadata get `)
)

// Wherever the plan is left out, the report has all its standing prohibitions, and no command that
// changes the cluster. That holds for the capture, and for an export of its two main documents.
func checkShortReportKeepsProhibitions(t *testing.T, r *checkedCapture) bool {
	isShort := checkShortReport(t, r.Result)
	if export := exportOf(r.Result); export != nil && len(r.Steps)+len(r.LaterSteps) > 0 {
		if capture, _ := load.ReadFS("export", export, "nodes_config.json", "bifrost_config.json"); capture != nil {
			isShort = checkShortReport(t, diagnosis.Check(capture, rules.All(), analyze.Options{})) || isShort
		}
	}
	return isShort
}

// exportOf returns the nodes configuration and the log metadata of a capture with live state, or nil
// if they are not files of their own.
func exportOf(r *diagnosis.Result) fstest.MapFS {
	s := r.Snapshot
	if s.Nodes == nil || s.Logs == nil || !s.Origin.HasLiveState {
		return nil
	}
	files := make(fstest.MapFS)
	for _, document := range []*documents.Document{s.Nodes.Document, s.Logs.Document} {
		if document == nil || !document.Kind.IsStored() || document.Offset > 0 {
			return nil
		}
		files[string(document.Kind)+".json"] = &fstest.MapFile{Data: document.Source.Head(document.Source.Size)}
	}
	return files
}

// checkShortReport reports whether the report on r leaves out the plan, and tests it if so.
func checkShortReport(t *testing.T, r *diagnosis.Result) (isShort bool) {
	t.Helper()
	for _, shown := range []detail{short, shortWithNotes} {
		report := printReport(t, r, "text", shown)
		if !strings.Contains(report, stepsCommand) {
			continue
		}
		isShort = true
		for _, command := range clusterCommand.FindAllString(report, -1) {
			if !onlyExports.MatchString(command) {
				t.Errorf("the short report has the command %q, want none:\n%s", command, report)
			}
		}
		for _, step := range slices.Concat(r.Steps, r.LaterSteps) {
			checkStepIsSummarized(t, step, unwrap(report))
		}
	}
	return isShort
}

// checkStepIsSummarized fails unless report states all that step forbids while it is pending.
func checkStepIsSummarized(t *testing.T, step actions.Step, report string) {
	t.Helper()
	checks := message.Verbatim(step.Preconditions.Prose())
	prose := step.Do.Append(step.Warning, step.Verification, step.Then, checks).String()
	for _, sentence := range sentenceEnd.Split(prose, -1) {
		if !forbidding.MatchString(sentence) {
			continue
		}
		phrases, isKnown := standingPhrases(sentence)
		if !isKnown {
			t.Errorf("the omitted step %s says %q, want it in warningsOfSteps", step.Action, sentence)
		}
		for _, phrase := range phrases {
			if !strings.Contains(report, phrase) {
				t.Errorf("the omitted step %s says %q, but the short report lacks %q:\n%s",
					step.Action, sentence, phrase, report)
			}
		}
	}
	needed := nodeID.FindAllString(oldDisks.FindString(prose), -1)
	if step.Branch == actions.DiskKept { // its steps use the disks, and need not say to keep them
		needed = append(needed, nodeID.FindAllString(step.When.String(), -1)...)
	}
	kept := nodeID.FindAllString(oldDisks.FindString(report), -1)
	for _, id := range needed {
		if !slices.Contains(kept, id) {
			t.Errorf("the omitted step %s needs the disk of %s, but the short report keeps those of %v",
				step.Action, id, kept)
		}
	}
}

// standingPhrases returns what warningsOfSteps wants for sentence, and whether it has an entry.
func standingPhrases(sentence string) (phrases []string, isKnown bool) {
	for _, warning := range warningsOfSteps {
		if match := warning.sentence.FindString(sentence); match != "" {
			for _, want := range warning.want {
				phrases = append(phrases, warning.sentence.ReplaceAllString(match, want))
			}
			return phrases, true
		}
	}
	return nil, false
}
