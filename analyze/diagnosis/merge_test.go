package diagnosis_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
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
	if got := summarizeFindings(result); !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	large := &result.Findings[2]
	if logs := large.Affected.Len(); logs != 997 || len(large.Examples()) != lint.MaxExamples {
		t.Errorf("got %d logs and %d examples", logs, len(large.Examples()))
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
	if got := summarizeFindings(result)[2]; len(left) != 1 || len(left[0].Examples()) != 1 ||
		got != "custom-effect@logs#2 [] Logs 2-4 and 6-999 are bad. Repair log 999." {
		t.Errorf("%d findings are left, and the third is %q", len(left), got)
	}
}

func TestSuppress_WholeFindingSuppressesEveryElement(t *testing.T) {
	known := &lint.Suppression{By: lint.ByConfiguration, Reason: "known"}
	result := checkLogRules(t, func(*lint.Finding) *lint.Suppression { return known })
	for _, f := range result.Findings {
		if f.Affected.IsZero() || slices.ContainsFunc(f.Affected.Ranges, func(r lint.Range) bool { return r.Suppressed != known }) {
			t.Errorf("%s affects %q", f.Fingerprint, f.Affected.Lines())
		}
	}
}
