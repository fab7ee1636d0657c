package diagnosis_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// checkLogRules runs two rules. custom-cause reports logs 0 and 1, and explains custom-effect,
// which reports logs 0 to 999. Its remediation is different in kind for log 5.
func checkLogRules(t *testing.T, suppress func(*lint.Finding) *lint.Suppression) *diagnosis.Result {
	t.Helper()
	c := testcluster.Cluster{}
	snapshot, err := load.ReadFS("generated", c.FS(), c.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	reportLogs := func(count cluster.LogID) func(*lint.Pass) {
		return func(pass *lint.Pass) {
			for log := range count {
				action := actions.Inspect.Described("Repair log {}.", log)
				if log == 5 {
					action.Do = message.New("Do not repair log {}.", log)
				}
				pass.ReportAs(lint.Predicate{One: "is bad", Many: "are bad"},
					lint.Finding{Subject: lint.Subject{Log: &log}, Actions: actions.List{action}})
			}
		}
	}
	explains := []lint.Explanation{lint.Explain(lint.SameLog, "custom-effect")}
	return invariant.Check(t, snapshot, []*lint.Rule{
		{ID: "custom-cause", Severity: lint.Error, Run: reportLogs(2), Explains: explains},
		{ID: "custom-effect", Severity: lint.Error, Run: reportLogs(1000)},
	}, analyze.Options{Suppress: suppress})
}

func summarizeFindings(r *diagnosis.Result) (lines []string) {
	for _, f := range r.Findings {
		line := fmt.Sprint(f.Fingerprint, " ", f.CausedBy, " ", f.Title, ".")
		for _, step := range f.Steps {
			line += " " + step.Do.String()
		}
		lines = append(lines, line)
	}
	return lines
}

func TestCheck_MergesFindingsWithTheSameCausesAndRemediation(t *testing.T) {
	result := checkLogRules(t, nil)
	want := []string{
		"custom-cause@logs [] Logs 0-1 are bad. Repair log 0. These steps are for log 0. Repeat them for log 1.",
		"custom-effect@logs [custom-cause@logs] Logs 0-1 are bad. Repair log 0. These steps are for log 0. Repeat them for log 1.",
		"custom-effect@logs#2 [] Logs 2-4 and 6-999 are bad. Repair log 2. These steps are for log 2. Repeat them for logs 3-4 and 6-999.",
		"custom-effect@logs#3 [] Log 5 is bad. Do not repair log 5.",
	}
	if diff := cmp.Diff(want, summarizeFindings(result)); diff != "" {
		t.Fatalf("Check() findings mismatch (-want +got):\n%s", diff)
	}
	large := &result.Findings[2]
	if got := large.Affected.Len(); got != 997 {
		t.Errorf("%s affects %d logs, want 997", large.Fingerprint, got)
	}
	if got := len(large.Examples()); got != lint.MaxExamples {
		t.Errorf("%s has %d examples, want %d", large.Fingerprint, got, lint.MaxExamples)
	}
}

// The examples and the steps of a finding never concern a suppressed element.
func TestSuppress_DescribesTheRemainingElements(t *testing.T) {
	result := checkLogRules(t, func(f *lint.Finding) *lint.Suppression {
		f.Suppress(func(element lint.Subject) *lint.Suppression {
			if *element.Log == 999 {
				return nil
			}
			return &lint.Suppression{By: lint.ByConfiguration, Reason: "known"}
		})
		return nil
	})
	left := slices.Collect(result.Unsuppressed)
	if len(left) != 1 {
		t.Fatalf("%d findings are not suppressed, want 1", len(left))
	}
	if got := len(left[0].Examples()); got != 1 {
		t.Errorf("the remaining finding has %d examples, want 1", got)
	}
	const want = "custom-effect@logs#2 [] Logs 2-4 and 6-999 are bad. Repair log 999."
	if got := summarizeFindings(result)[2]; got != want {
		t.Errorf("the third finding is %q, want %q", got, want)
	}
}

func TestSuppress_WholeFindingSuppressesEveryElement(t *testing.T) {
	known := &lint.Suppression{By: lint.ByConfiguration, Reason: "known"}
	result := checkLogRules(t, func(*lint.Finding) *lint.Suppression { return known })
	for _, f := range result.Findings {
		if f.Affected.IsZero() {
			t.Errorf("%s affects nothing, want it to keep its logs", f.Fingerprint)
		}
		for i, r := range f.Affected.Ranges {
			if r.Suppressed != known {
				t.Errorf("range %d of %s has the suppression %v, want %v", i, f.Fingerprint, r.Suppressed, known)
			}
		}
	}
}
