package ruletest

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	_ "github.com/sebdah/goldie/v2" // defines -update

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// Run runs each rule on its cases in testdata/RULE. With -update, it rewrites their want files.
func Run(t *testing.T, rules ...*lint.Rule) {
	for _, rule := range rules {
		t.Run(rule.ID, func(t *testing.T) {
			cases := Cases(t, ".", rule.ID)
			if len(cases) == 0 {
				t.Errorf("testdata/%s has no case", rule.ID)
			}
			for _, c := range cases {
				t.Run(c.Name, func(t *testing.T) { c.verify(t, rule) })
			}
		})
	}
}

func (c Case) verify(t *testing.T, rule *lint.Rule) {
	if c.comment == "" {
		t.Error("the case has no comment that says what is wrong with the capture")
	}
	result, got := Check(t, rule, c.Files, c.Target, c.Options)
	if flag.Lookup("update").Value.String() == "true" && os.Getenv("CI") == "" {
		c.updateWant(t, got)
	} else if !slices.Equal(got, c.Want) {
		t.Errorf("%s reports:\n%s\nwant:\n%s", rule.ID, strings.Join(got, "\n"), strings.Join(c.Want, "\n"))
	}
	output := ""
	for _, f := range result.Findings {
		CheckFindingComplete(t, f)
		checkRestartsDeclared(t, f)
		output += FindingText(f)
	}
	for _, line := range c.WantText {
		phrase, isForbidden := strings.CutPrefix(line, "not ")
		if isForbidden == strings.Contains(output, phrase) {
			t.Errorf("the findings should contain: %s\ngot:\n%s", line, output)
		}
	}
}

// Check runs one rule on the capture in files. It returns the result, and its summary in the
// format of a test case's want file.
func Check(
	t *testing.T, rule *lint.Rule, files fstest.MapFS, target cluster.Release, set map[string]int64,
) (*diagnosis.Result, []string) {
	t.Helper()
	snapshot, _ := load.ReadFS("case", files, FileNames(files)...)
	result := invariant.Check(t, snapshot, []*lint.Rule{rule},
		analyze.Options{Target: target, Settings: map[string]lint.Settings{rule.ID: {Options: set}}})
	if err := result.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, f := range result.Findings {
		line := fmt.Sprintf("%v %s", f.Severity, f.Fingerprint)
		if !f.Affected.IsZero() {
			line += " (" + strings.Join(f.Affected.Lines(), "; ") + ")"
		}
		lines = append(lines, line)
	}
	if len(lines) == 0 {
		outcome := result.RuleResults[0]
		lines = append(lines, strings.TrimSpace(string(outcome.State)+" "+wording.Join(outcome.Missing, " ")))
	}
	return result, lines
}

var restartInstruction = regexp.MustCompile(`(^|\. )(Restart|Stop) |(,|and|[Tt]hen) (restart|stop) `)

// checkRestartsDeclared fails the test if a rule's own step has the operator stop or restart a
// node without declaring a Downtime, so that the step is not simulated.
func checkRestartsDeclared(t *testing.T, f lint.Finding) {
	t.Helper()
	for _, step := range f.Steps {
		isOwnAdvice := step.Action == actions.Inspect || step.Action == actions.EditConfiguration
		hasDowntime := !step.Downtime.IsZero() || step.Downtime.Together
		if isOwnAdvice && !hasDowntime && restartInstruction.MatchString(step.Do.String()) {
			t.Errorf("the step %q declares no downtime", step.Do)
		}
	}
}

// FindingText returns all user-visible text of a finding, and the id of each of its actions in
// brackets.
func FindingText(f lint.Finding) string {
	lines := []string{f.Title + "; " + f.Observed + "; " + f.Why, "expected: " + f.Expected, "at: " + f.Pos.Pointer}
	lines = append(lines, actions.FormatSteps(f.Steps, "# ")...)
	for _, step := range f.Steps {
		lines = append(lines, "["+string(step.Action)+"]")
	}
	for _, related := range f.Evidence {
		lines = append(lines, "see: "+related.Message)
		if related.Nodeset != nil {
			lines = append(lines, "nodeset "+related.Nodeset.String())
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// CheckFindingComplete fails the test if the finding lacks text or a position, or has a malformed
// step.
func CheckFindingComplete(t *testing.T, f lint.Finding) {
	t.Helper()
	if !titlePattern.MatchString(f.Title) {
		t.Errorf("%s has the title %q, want one line without a full stop", f.Fingerprint, f.Title)
	}
	if f.Expected == "" && f.Observed == "" {
		t.Errorf("%s has neither Observed nor Expected, want at least one", f.Fingerprint)
	}
	if text := FindingText(f); strings.Contains(text, "%!") {
		t.Errorf("%s has the text %q, want no formatting error", f.Fingerprint, text)
	}
	if f.Pos.File == "" {
		t.Errorf("%s has the position %+v, want a file", f.Fingerprint, f.Pos)
	}
	if f.Pos.Line == 0 {
		t.Errorf("%s has the position %+v, want a line", f.Fingerprint, f.Pos)
	}
	if f.Pos.Column == 0 {
		t.Errorf("%s has the position %+v, want a column", f.Fingerprint, f.Pos)
	}
	for i := range f.Steps {
		step := f.Steps[i].Text()
		if !sentencePattern.MatchString(step.Do) {
			t.Errorf("%s has the step %q, want a sentence", f.Fingerprint, step.Do)
		}
		if step.Command != "" {
			checkCommand(t, f, step.Command)
		}
	}
	for _, related := range f.Evidence {
		if related.Message == "" && !related.IsExample() {
			t.Errorf("%s has the evidence %+v, want it to have a message", f.Fingerprint, related)
		}
		if related.Pos.Line == 0 {
			t.Errorf("%s has the evidence %+v, want it to have a line", f.Fingerprint, related)
		}
	}
}

var (
	titlePattern         = regexp.MustCompile(`^.*[^.\n]$`)
	sentencePattern      = regexp.MustCompile(`(?s)^[^a-z[:^ascii:]].*\.$`)
	knownProgramPattern  = regexp.MustCompile(`^(env -u RESTATECTL_ADDRESS )?(restate|etcdctl )`)
	metadataWritePattern = regexp.MustCompile(`metadata (put|patch)`)
)

// checkCommand fails the test unless the operator can safely paste the given command, which comes
// from a step of the finding f. The command must run a known program, must not write metadata
// directly, and must not contain a comment.
func checkCommand(t *testing.T, f lint.Finding, command string) {
	t.Helper()
	if !knownProgramPattern.MatchString(command) {
		t.Errorf("%s has the command %q, want a program of Restate or etcd", f.Fingerprint, command)
	}
	if metadataWritePattern.MatchString(command) {
		t.Errorf("%s has the command %q, want none that writes metadata by hand", f.Fingerprint, command)
	}
	if strings.Contains(command, "#") {
		t.Errorf("%s has the command %q, want no comment in it", f.Fingerprint, command)
	}
}
