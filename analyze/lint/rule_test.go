package lint

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

func TestRule_CheckKeepsOutputBeforePanic(t *testing.T) {
	rule := Rule{Severity: Warning, Run: func(p *Pass) {
		p.RequireKnown(true, "known")
		p.RequireKnown(false, "first")
		p.MarkUndecided("second") // only the first reason is kept
		p.Require(true, documents.BifrostConfig)
		p.Target()    // sets DependsOnTarget
		for range 2 { // the repetition adds nothing
			p.Require(false, documents.NodesConfig)
			p.ReportOnce(Finding{Title: "Title", Affected: NewSet(LogUnit, Range{})})
		}
		panic("crash")
	}}
	got := rule.Check(&snapshots.Snapshot{}, nil, Request{})
	finding := Finding{Title: "Title", Severity: Warning, Affected: NewSet(LogUnit, Range{Severity: Warning})}
	want := &Output{
		Findings:         []Reported{{Finding: finding}},
		MissingDocuments: []documents.Kind{documents.NodesConfig},
		UndecidedReason:  "first",
		Crash:            "crash",
		DependsOnTarget:  true,
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(finding.Pos)); diff != "" {
		t.Errorf("Check() mismatch (-want +got):\n%s", diff)
	}
}

func TestOption_ConfiguredZeroOverridesDefault(t *testing.T) {
	pass := Pass{
		rule:    &Rule{Options: []Option{{Name: "unset", Default: 3}, {Name: "set", Default: 4}}},
		request: Request{Options: map[string]int64{"set": 0}},
	}
	for name, want := range map[string]int64{"unset": 3, "set": 0} {
		t.Run(name, func(t *testing.T) {
			if got := pass.Option(name); got != want {
				t.Errorf("Option(%q) = %d, want %d", name, got, want)
			}
		})
	}
}
