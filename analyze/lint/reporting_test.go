package lint

import (
	"reflect"
	"strings"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestRequireUnderstood_CountsOnlyDocumentsOfRule(t *testing.T) {
	type values = []snapshots.UnknownValue
	required := snapshots.UnknownValue{Kind: documents.NodesConfig, Reason: "required"}
	named := snapshots.UnknownValue{Kind: documents.BifrostConfig, Reason: "named", IsUnparsed: true}
	unrelated := snapshots.UnknownValue{Kind: documents.PartitionTable, Reason: "unrelated", IsUnparsed: true}
	for _, test := range []struct {
		values   values
		reason   string
		isParsed bool
	}{
		{values{unrelated}, "", true},
		{values{required}, "required", true},
		{values{named, required}, "named", false},
		{values{required, named}, "required", false},
	} {
		pass := Pass{
			Snapshot: &snapshots.Snapshot{UnknownValues: test.values},
			rule:     &Rule{Requires: []documents.Kind{documents.NodesConfig}},
		}
		isParsed := pass.RequireUnderstood(documents.BifrostConfig)
		if isParsed != test.isParsed || pass.output.UndecidedReason != test.reason {
			t.Errorf("%+v: got %t and %q", test, isParsed, pass.output.UndecidedReason)
		}
	}
}

func snapshotWithNodes() *snapshots.Snapshot {
	return &snapshots.Snapshot{Documents: []*documents.Document{{Kind: documents.NodesConfig, Complete: true}}}
}

func TestPass_IsCompleteUntilMarkedMissing(t *testing.T) {
	pass := Pass{Snapshot: snapshotWithNodes()}
	if pass.IsComplete(documents.BifrostConfig) || pass.RequireDocuments(documents.BifrostConfig) {
		t.Error("an absent document is usable")
	}
	for _, isKnown := range []bool{true, false} {
		if pass.Require(isKnown, documents.NodesConfig) != isKnown || pass.RequireKnown(isKnown, "why") != isKnown {
			t.Errorf("the argument %t is not returned", isKnown)
		}
		if got := pass.IsComplete(documents.NodesConfig); got != isKnown {
			t.Errorf("after Require(%t), IsComplete is %t", isKnown, got)
		}
	}
}

type fixedChecks Checks

func (c fixedChecks) Bind(Model) Checks { return Checks(c) }
func (c fixedChecks) IsEmpty() bool     { return c.Run == nil }

func TestRule_CheckSelectsFunctionsByDocuments(t *testing.T) {
	reporting := func(title string) func(*Pass) { return func(p *Pass) { p.Report(Finding{Title: title}) } }
	run, partial := reporting("run"), reporting("partial")
	model := fixedChecks{ReportFaults: reporting("faults"), Run: run, RunPartial: partial}
	present, absent := []documents.Kind{documents.NodesConfig}, []documents.Kind{documents.BifrostConfig}
	for want, rule := range map[string]Rule{
		"run":            {Requires: present, Run: run, RunPartial: partial},
		"partial":        {Requires: absent, Run: run, RunPartial: partial},
		"":               {Requires: absent, Run: run},
		"faults run":     {Requires: present, WithModel: model},
		"faults partial": {Requires: absent, WithModel: model},
	} {
		output := rule.Check(snapshotWithNodes(), nil, Request{})
		titles := lists.Map(output.Findings, func(f Reported) string { return f.Title })
		if strings.Join(titles, " ") != want || output.Crash != "" {
			t.Errorf("got %q and the crash %q, want %q", titles, output.Crash, want)
		}
	}
}

func TestReportAs_CompletesFinding(t *testing.T) {
	pass := Pass{rule: &Rule{Severity: Error}}
	subject, fault := Subject{Log: new(cluster.LogID(2))}, Fault{Kind: "sealed", Index: 1}
	pass.ForFault(fault, func() { pass.ReportAs(Predicate{"is sealed", "are sealed"}, Finding{Subject: subject}) })
	pass.Report(Finding{
		Title: "Own", Severity: Note, Evidence: make([]Evidence, MaxExamples+1),
		Affected: NewSet(LogUnit, Range{}, Range{First: 1, Last: 1, Severity: Warning}),
	})
	want := []Reported{
		{Finding: Finding{Title: "Log 2 is sealed", Subject: subject, Fault: fault}, Plural: "are sealed"},
		{Finding: Finding{
			Title: "Own", Severity: Warning, Evidence: make([]Evidence, MaxExamples),
			Affected: NewSet(LogUnit, Range{Severity: Note}, Range{First: 1, Last: 1, Severity: Warning}),
		}},
	}
	if got := pass.output.Findings; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestReportOnce_RemembersEveryPosition(t *testing.T) {
	var pass Pass
	for _, offset := range []int64{1, 2, 1, 2} {
		pass.ReportOnce(Finding{Pos: text.Position{Offset: offset}})
	}
	if got := len(pass.output.Findings); got != 2 {
		t.Errorf("got %d findings, want 2", got)
	}
}

func TestWantsDetails_EndsAtLimit(t *testing.T) {
	for count, want := range map[int]bool{maxDetailedFindings - 1: true, maxDetailedFindings: false} {
		pass := Pass{output: Output{Findings: make([]Reported, count)}}
		if got := pass.WantsDetails(); got != want {
			t.Errorf("after %d findings: got %t, want %t", count, got, want)
		}
	}
}

func TestCheckRequirements_RunsOnPartialRepository(t *testing.T) {
	snapshot := &snapshots.Snapshot{Documents: []*documents.Document{{Kind: documents.SnapshotRepository}}}
	if missing, canRun := CheckRequirements(snapshot, documents.SnapshotRepository); len(missing) != 1 || !canRun {
		t.Errorf("missing %v, can run %t", missing, canRun)
	}
}
