package golden_test

import (
	"errors"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/golden"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules/nodesets"
	"restate-lint/snapshots/load"
)

// checkExample checks a capture of the example "removed-node", as a user of the Go API would.
func checkExample(t *testing.T, name string, selected ...*lint.Rule) *diagnosis.Result {
	t.Helper()
	capture, err := load.Open(testpath.Module("snapshots/examples/removed-node/" + name))
	if err != nil {
		t.Fatal(err)
	}
	return diagnosis.Check(capture, selected, analyze.Options{})
}

// Even a healthy capture counts as not checked if the list of rules is invalid. It gets no
// all-clear, and its report cannot become a golden file.
func TestFromResult_InvalidRulesNeverPass(t *testing.T) {
	for name, selected := range map[string][]*lint.Rule{
		"empty list":    nil,
		"nil rule":      {nodesets.RemovedNode, nil},
		"repeated rule": {nodesets.RemovedNode, nodesets.RemovedNode},
		"no severity":   {{ID: "custom-a", Run: func(*lint.Pass) {}}},
		"no Run":        {{ID: "custom-a", Severity: lint.Error}},
		"empty checks":  {{ID: "custom-a", Severity: lint.Error, WithModel: diagnosis.Checks{}}},
	} {
		t.Run(name, func(t *testing.T) {
			result := checkExample(t, "before", selected...)
			if got := result.Outcome.State; got != outcome.NotChecked {
				t.Errorf("the outcome is %v, want %v", got, outcome.NotChecked)
			}
			if got := result.Outcome.Cause; got != outcome.InvalidRules {
				t.Errorf("the cause of the outcome is %v, want %v", got, outcome.InvalidRules)
			}
			if isAllClear := result.Verdict.Severity == 0; isAllClear {
				t.Errorf("the verdict %q is an all-clear, want a severity", result.Verdict.Text())
			}
			err := golden.Store{Dir: t.TempDir()}.Write(golden.FromResult(&result.Result))
			if !errors.Is(err, golden.ErrUnchecked) {
				t.Errorf("Write() = %v, want ErrUnchecked", err)
			}
		})
	}
}

// Each row writes a valid report with a finding, changes it, and writes it again. A refused Write
// must leave a readable file behind.
func TestStoreWrite_RefusesReportThatReadWouldReject(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*golden.Golden)
		want   error
	}{
		{"unchanged", func(*golden.Golden) {}, nil},
		{"invalid fingerprint", func(g *golden.Golden) { g.Findings[0].Fingerprint = "A b" }, golden.ErrMalformed},
		{"no severity", func(g *golden.Golden) {
			g.Findings[0].Severity, g.Findings[0].Affected = 0, lint.Set{}
		}, golden.ErrMalformed},
	} {
		t.Run(test.name, func(t *testing.T) {
			store := golden.Store{Dir: t.TempDir()}
			g := golden.FromResult(&checkExample(t, "after", nodesets.RemovedNode).Result)
			if err := store.Write(g); err != nil {
				t.Fatal(err)
			}
			test.change(g)
			if err := store.Write(g); !errors.Is(err, test.want) {
				t.Errorf("Write() = %v, want %v", err, test.want)
			}
			if _, err := store.Read(g.Capture); err != nil {
				t.Errorf("Read() after the second Write = %v, want a readable file", err)
			}
		})
	}
}
