package cases_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

const stepsCommand = "restate-lint check --steps CAPTURE"

var (
	// clusterCommand matches the commands that reach a cluster, and a setting that starts a node.
	clusterCommand = regexp.MustCompile(`\b(restatectl|etcdctl|kubectl|restate) [^\n]*|force-node-id =`)
	onlyExports    = regexp.MustCompile(`^restatectl .*metadata get `)
	// markup matches what a format puts between the words of a sentence.
	markup = regexp.MustCompile(`%0A|&#xA;|\\n|[\\*\s]`)
)

// The standing prohibitions follow from the input, and every format of check has them. That holds
// for the capture, and for an export of its two main documents.
func checkSafeguardsFollowFromInput(t *testing.T, r *checkedCapture) bool {
	checkSafeguards(t, r.Result)
	if export := exportOf(r.Result); export != nil && len(r.Steps)+len(r.LaterSteps) > 0 {
		if capture, _ := load.ReadFS("export", export, "nodes_config.json", "bifrost_config.json"); capture != nil {
			checkSafeguards(t, diagnosis.Check(capture, rules.All(), analyze.Options{}))
		}
	}
	if r.Verdict.Forbidden() == "" {
		return false
	}
	for _, f := range format.Formats() {
		if f.Name != "prometheus" { // it has only numbers
			checkStates(t, f.Name, r.report(t, f.Name, withoutNotes), r.Verdict, f.Name == "text" || f.Name == "markdown")
		}
	}
	return true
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

// membership is what the two documents show about lost members, read without the model.
type membership struct {
	// lost are the lost members of the segments that have untrimmed records.
	lost []cluster.NodeID
	// hasExcluded is true if one of them is absent or disabled, and isOpenOnExcluded if that
	// concerns an open segment.
	hasExcluded, isOpenOnExcluded bool
	// sequencerMayRepeat is true if the sequencer of an open segment is absent, or ahead of its node.
	sequencerMayRepeat bool
}

func membershipOf(r *diagnosis.Result) (m membership) {
	nodes := r.Snapshot.Nodes
	for log := range r.Snapshot.Logs.All() {
		for i, segment := range log.Segments {
			isLast := i == len(log.Segments)-1
			if segment.Placement == nil || !isLast && log.Segments[i+1].BaseLSN <= max(segment.BaseLSN, log.TrimPoint.LSN+1) {
				continue
			}
			for _, member := range nodes.Members(segment.Placement.Nodeset) {
				if member.IsLost() && !slices.Contains(m.lost, member.Node) {
					m.lost = append(m.lost, member.Node)
				}
				if member.Class.IsAbsent() || member.State.HoldsNoData() {
					m.hasExcluded, m.isOpenOnExcluded = true, m.isOpenOnExcluded || isLast
				}
			}
			node := nodes.Get(segment.Sequencer.ID)
			if isLast && (node == nil || node.Removed || node.Generation.Generation < segment.Sequencer.Generation) {
				m.sequencerMayRepeat = true
			}
		}
	}
	return m
}

// checkSafeguards tests the rows of the table in docs/contributing/planner.md on r. The two rows
// that need the tables of a full capture are in the decision table of package planner.
func checkSafeguards(t *testing.T, r *diagnosis.Result) {
	t.Helper()
	checkShortReport(t, r)
	if r.Snapshot.Nodes == nil || r.Snapshot.Logs == nil || !r.Health.IsAssessed() {
		return
	}
	expect := func(want bool, pattern string, args ...any) {
		t.Helper()
		pattern = fmt.Sprintf(pattern, args...)
		if got := regexp.MustCompile(pattern).MatchString(r.Verdict.Safeguards); got != want {
			t.Errorf("%s: the safeguards %q match %q: %t, want %t", r.Name, r.Verdict.Safeguards, pattern, got, want)
		}
	}
	input, isDamaged := membershipOf(r), r.Snapshot.HasDamagedTopology()
	mayStart, isExport := !r.Health.Has(health.StartUnsafe), r.Health.Basis == health.MetadataOnly
	expect(isDamaged, `Keep all disks and snapshots`)
	for _, id := range input.lost {
		expect(true, `Keep any old disk of .*\b%v\b.* Do not remove any log server`, id)
		expect(mayStart, `do not start .*\b%v\b.* with an empty disk`, id)
	}
	for node := range r.Snapshot.Nodes.All() {
		isDown := r.Health.IsUnresponsive(node.ID)
		if isDown && (isDamaged || len(input.lost) > 0) && !node.StorageState.IsOutOfService() {
			expect(true, `Keep (any old|the) disks? of .*\b%v\b.* Do not remove`, node.ID)
		}
		if node.StorageState.AwaitsRepair() && isExport {
			expect(mayStart, `storage state of .*\b%v\b.* to provisioning`, node.ID)
		}
	}
	if isDamaged || !r.Health.ShowsAllNodesets() {
		if input.hasExcluded {
			expect(mayStart, `Until the metadata has been read completely`)
		}
		return
	}
	mayShorten := input.isOpenOnExcluded || r.Health.Has(health.SequencerNeeded) ||
		len(input.lost) > 0 && input.sequencerMayRepeat
	expect(mayStart && isExport && mayShorten, `Do not start a node that is down.* check a full capture`)
}

// checkShortReport fails if the default report lacks a prohibition, or has a command that changes
// the cluster without the plan that guards it.
func checkShortReport(t *testing.T, r *diagnosis.Result) {
	t.Helper()
	for _, shown := range []detail{short, shortWithNotes} {
		report := printReport(t, r, "text", shown)
		checkStates(t, "the default report", report, r.Verdict, true)
		for _, command := range clusterCommand.FindAllString(report, -1) {
			if strings.Contains(report, stepsCommand) && !onlyExports.MatchString(command) {
				t.Errorf("the short report has the command %q, want none:\n%s", command, report)
			}
		}
	}
}

// checkStates fails unless output has all that verdict forbids. If isForReaders is set, it must have
// one line "Meanwhile:" at most, and protect the old disks once.
func checkStates(t *testing.T, name, output string, verdict diagnosis.Verdict, isForReaders bool) {
	t.Helper()
	if verdict.Forbidden() == "" {
		return
	}
	plain := markup.ReplaceAllString(output, "")
	for _, sentences := range []string{verdict.Prohibition, verdict.Safeguards} {
		if !strings.Contains(plain, markup.ReplaceAllString(sentences, "")) {
			t.Errorf("%s lacks %q:\n%.3000s", name, sentences, output)
		}
	}
	for _, phrase := range []string{"Meanwhile:", "eep any old disk"} {
		if isForReaders && strings.Count(unwrap(output), phrase) > 1 {
			t.Errorf("%s repeats %q:\n%s", name, phrase, output)
		}
	}
}

// The other commands state what check forbids, in the same words, and advise nothing against it.
func checkCommandsStateProhibitions(t *testing.T, r *checkedCapture) bool {
	if r.Verdict.Forbidden() == "" || !r.Health.IsAssessed() || diagnosis.CheckNodesReadable(r.Capture) != nil {
		return false
	}
	questions := [][]string{{"diff", r.path}, {"removable", "--survey"}, {"whatif"}, {"whatif", "--replication", "1"}}
	if up := diagnosis.ResponsiveNodes(r.Capture, r.Health); len(up) > 0 {
		questions = append(questions, []string{"whatif", "--without", up[0].String()}, []string{"removable", up[0].String()})
	}
	if next := r.Capture.Release().Oldest(); next.Major > 0 {
		next.Patch++
		questions = append(questions, []string{"upgrade", "--to", next.String()})
	}
	if r.Outcome.IsComplete() && len(r.Problems) > 0 {
		questions = append(questions, []string{"golden", "check", "--dir", t.TempDir() + "/goldens"})
	}
	for _, question := range questions {
		for _, formatName := range []string{"text", "json"} {
			args := slices.Concat(question, []string{"--format", formatName, r.path})
			output := run(args...).text
			checkStates(t, fmt.Sprint(args), output, r.Verdict, formatName == "text")
			if slices.Contains(args, "--replication") && len(r.Prohibitions) > 0 && strings.Contains(output, "config set") {
				t.Errorf("%v prints the command, although check forbids a restart:\n%s", args, output)
			}
		}
	}
	return true
}

func TestGoldenCheck_StatesProhibitionsWithADifference(t *testing.T) {
	store, capture := filepath.Join(t.TempDir(), "goldens"), filepath.Join(t.TempDir(), "prod.tar.gz")
	export := func(name string) {
		content, err := os.ReadFile(testpath.Captures("prohibitions/" + name + ".tar.gz"))
		if err := errors.Join(err, os.WriteFile(capture, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	accept := func() {
		if got := run("golden", "accept", "--allow-new-errors", "--dir", store, capture); got.exit != 0 {
			t.Fatal(got.text)
		}
	}
	export("open-before")
	accept()
	export("open")
	want := diagnosis.Check(testcapture.Open(t, "prohibitions/open.tar.gz"), rules.All(), analyze.Options{}).Verdict
	for _, name := range []string{"text", "markdown", "github", "junit", "json"} {
		checkStates(t, name, run("golden", "check", "--dir", store, "--format", name, capture).text, want, true)
	}
	if text := run("golden", "check", "--dir", store, capture).text; strings.Count(text, "check --steps") != 1 {
		t.Errorf("want one pointer to the steps:\n%s", text)
	}
	accept()
	if text := run("golden", "check", "--dir", store, "--format", "json", capture).text; strings.Contains(text, "Keep") {
		t.Errorf("a matching capture has a prohibition, want none:\n%s", text)
	}
}
