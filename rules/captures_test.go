package rules_test

import (
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

var capturesDir = testpath.Captures("exports")

// The exact findings for these captures are asserted by the golden files of package golden.
func TestRules_RealCapturesGiveCompleteFindings(t *testing.T) {
	found, err := load.Find(capturesDir + "/...")
	if err != nil || len(found) == 0 {
		t.Fatal("no captures", err)
	}
	for _, capture := range found {
		t.Run(capture.Name, func(t *testing.T) {
			snapshot, err := load.Read(capture)
			if err != nil {
				t.Fatal(err)
			}
			result := invariant.Check(t, snapshot, rules.All(), analyze.Options{})
			if err := result.ResolvePositions(); err != nil {
				t.Fatal(err)
			}
			for _, f := range result.Findings {
				ruletest.CheckFindingComplete(t, f)
			}
			for _, outcome := range result.RuleResults {
				if outcome.State == analyze.Crashed {
					t.Errorf("%s crashed: %s", outcome.Rule, outcome.Crash)
				}
			}
		})
	}
}

// The size of a trim gap is exact if the log servers' trim points were captured. With only the log
// chain, it is a lower bound.
func TestTrimGap_CountsMissingRecordsExactly(t *testing.T) {
	snapshot, err := load.Open(capturesDir + "/snapshots-trim-1.7.12/3-trimmed-beyond-snapshot")
	if err != nil {
		t.Fatal(err)
	}
	result := invariant.Check(t, snapshot, []*lint.Rule{rules.Find("trim-gap")}, analyze.Options{})
	const want = "137 records are neither in the log nor in the latest snapshot. "
	if len(result.Findings) != 1 || !strings.HasPrefix(result.Findings[0].Why, want) {
		t.Errorf("got %+v, want %q", result.Findings, want)
	}
	retained := snapshot.Repository.Get(1).Retained
	if oldest := retained[len(retained)-1].MinAppliedLSN; oldest != 963 {
		t.Errorf("the oldest retained snapshot has LSN %d, want 963", oldest)
	}
}
