package rules_test

import (
	"testing"

	"restate-lint/analyze"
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
	if err != nil {
		t.Fatal(err)
	}
	if len(found) == 0 {
		t.Fatalf("%s has no captures", capturesDir)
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
