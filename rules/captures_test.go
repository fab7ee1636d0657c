package rules_test

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

const captures = "../snapshots/testdata/captures"

// Which findings real clusters give is in the accepted reports of the package golden.
func TestFindingsAboutRealClustersAreComplete(t *testing.T) {
	found, err := load.Find(captures + "/...")
	if err != nil || len(found) == 0 {
		t.Fatal("no captures", err)
	}
	for _, capture := range found {
		t.Run(capture.Name, func(t *testing.T) {
			snapshot, err := capture.Read()
			if err != nil {
				t.Fatal(err)
			}
			result := analyze.Check(snapshot, rules.All(), analyze.Options{})
			if err := result.Locate(); err != nil {
				t.Fatal(err)
			}
			for _, f := range result.Findings {
				complete(t, f)
			}
			for _, outcome := range result.Outcomes {
				if outcome.State == analyze.Crashed {
					t.Errorf("%s crashed: %s", outcome.Rule, outcome.Crash)
				}
			}
		})
	}
}

// The trim gap is exact where log servers were captured, and a lower bound where nothing but the chain was.
func TestTrimGapIsExact(t *testing.T) {
	snapshot, err := load.Open(captures + "/snapshots-trim-1.7.12/3-trimmed-beyond-snapshot")
	if err != nil {
		t.Fatal(err)
	}
	result := analyze.Check(snapshot, []*lint.Rule{rules.Find("trim-gap")}, analyze.Options{})
	const want = "137 records are neither in the log nor in the newest snapshot."
	if len(result.Findings) != 1 || result.Findings[0].Why != want {
		t.Errorf("got %+v, want %q", result.Findings, want)
	}
	retained := snapshot.Repository.Get(1).Retained
	if oldest := retained[len(retained)-1].MinAppliedLSN; oldest != 963 {
		t.Errorf("the oldest retained snapshot has LSN %d, want 963", oldest)
	}
}
