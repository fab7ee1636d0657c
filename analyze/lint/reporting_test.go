package lint

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// The rule requires the nodes configuration, and passes the log metadata to RequireUnderstood. The
// first unknown value in either document gives the reason why the rule is undecided. The call
// returns false if any unknown value in them did not even parse.
func TestRequireUnderstood_CountsOnlyDocumentsOfRule(t *testing.T) {
	type values = []snapshots.UnknownValue
	inNodes := snapshots.UnknownValue{Kind: documents.NodesConfig, Reason: "nodes"}
	unparsedInLogs := snapshots.UnknownValue{Kind: documents.BifrostConfig, Reason: "logs", IsUnparsed: true}
	unparsedElsewhere := snapshots.UnknownValue{Kind: documents.PartitionTable, Reason: "unrelated", IsUnparsed: true}
	for _, test := range []struct {
		name       string
		values     values
		wantReason string
		want       bool
	}{
		{name: "in another document", values: values{unparsedElsewhere}, wantReason: "", want: true},
		{name: "in a required document", values: values{inNodes}, wantReason: "nodes", want: true},
		{name: "unparsed value first", values: values{unparsedInLogs, inNodes}, wantReason: "logs", want: false},
		{name: "unparsed value last", values: values{inNodes, unparsedInLogs}, wantReason: "nodes", want: false},
	} {
		t.Run(test.name, func(t *testing.T) {
			pass := Pass{
				Snapshot: &snapshots.Snapshot{UnknownValues: test.values},
				rule:     &Rule{Requires: []documents.Kind{documents.NodesConfig}},
			}
			if got := pass.RequireUnderstood(documents.BifrostConfig); got != test.want {
				t.Errorf("RequireUnderstood() = %t, want %t", got, test.want)
			}
			if got := pass.output.UndecidedReason; got != test.wantReason {
				t.Errorf("UndecidedReason = %q, want %q", got, test.wantReason)
			}
		})
	}
}

// snapshotWithNodes returns a capture whose only document is a complete nodes configuration.
func snapshotWithNodes() *snapshots.Snapshot {
	return &snapshots.Snapshot{Documents: []*documents.Document{{Kind: documents.NodesConfig, Complete: true}}}
}

func TestPass_AbsentDocumentIsNotUsable(t *testing.T) {
	pass := Pass{Snapshot: snapshotWithNodes()}
	if pass.IsComplete(documents.BifrostConfig) {
		t.Error("IsComplete(absent document) = true, want false")
	}
	if pass.RequireDocuments(documents.BifrostConfig) {
		t.Error("RequireDocuments(absent document) = true, want false")
	}
}

// Require(false, kind) marks the document of that kind as missing.
func TestPass_IsCompleteUntilMarkedMissing(t *testing.T) {
	pass := Pass{Snapshot: snapshotWithNodes()}
	pass.MarkMissing(documents.BifrostConfig) // does not affect the nodes configuration
	pass.Require(true, documents.NodesConfig)
	pass.RequireKnown(true, "why")
	if !pass.IsComplete(documents.NodesConfig) {
		t.Error("IsComplete() after Require(true) = false, want true")
	}
	pass.Require(false, documents.NodesConfig)
	if pass.IsComplete(documents.NodesConfig) {
		t.Error("IsComplete() after Require(false) = true, want false")
	}
}

func TestPass_RequireAndRequireKnownReturnTheirArgument(t *testing.T) {
	for _, isKnown := range []bool{true, false} {
		pass := Pass{Snapshot: snapshotWithNodes()}
		if got := pass.Require(isKnown, documents.NodesConfig); got != isKnown {
			t.Errorf("Require(%t) = %t, want its argument", isKnown, got)
		}
		if got := pass.RequireKnown(isKnown, "why"); got != isKnown {
			t.Errorf("RequireKnown(%t) = %t, want its argument", isKnown, got)
		}
	}
}

// fixedChecks are the checks of a rule that uses the model. They are the same for every model.
type fixedChecks Checks

func (c fixedChecks) Bind(Model) Checks { return Checks(c) }
func (c fixedChecks) IsEmpty() bool     { return c.Run == nil }

// Check calls Run if the required document is present, and otherwise RunPartial. For a rule that
// uses the model, it calls ReportFaults before either.
func TestRule_CheckSelectsFunctionsByDocuments(t *testing.T) {
	reporting := func(title string) func(*Pass) { return func(p *Pass) { p.Report(Finding{Title: title}) } }
	run, partial := reporting("run"), reporting("partial")
	model := fixedChecks{ReportFaults: reporting("faults"), Run: run, RunPartial: partial}
	present, absent := []documents.Kind{documents.NodesConfig}, []documents.Kind{documents.BifrostConfig}
	for _, test := range []struct {
		name string
		rule Rule
		want []string
	}{
		{"document present", Rule{Requires: present, Run: run, RunPartial: partial}, []string{"run"}},
		{"document absent", Rule{Requires: absent, Run: run, RunPartial: partial}, []string{"partial"}},
		{"document absent without RunPartial", Rule{Requires: absent, Run: run}, nil},
		{"document present with a model", Rule{Requires: present, WithModel: model}, []string{"faults", "run"}},
		{"document absent with a model", Rule{Requires: absent, WithModel: model}, []string{"faults", "partial"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			output := test.rule.Check(snapshotWithNodes(), nil, Request{})
			if output.Crash != "" {
				t.Fatalf("Check() crashed: %s", output.Crash)
			}
			titles := lists.Map(output.Findings, func(f Reported) string { return f.Title })
			if !slices.Equal(titles, test.want) {
				t.Errorf("Check() ran the functions %q, want %q", titles, test.want)
			}
		})
	}
}

func TestReportAs_AddsTitleAndCurrentFault(t *testing.T) {
	pass := Pass{rule: &Rule{Severity: Error}}
	subject, fault := Subject{Log: new(cluster.LogID(2))}, Fault{Kind: "sealed", Index: 1}
	pass.ForFault(fault, func() {
		pass.ReportAs(Predicate{One: "is sealed", Many: "are sealed"}, Finding{Subject: subject})
	})
	pass.Report(Finding{Title: "After the fault"})
	want := []Reported{
		{Finding: Finding{Title: "Log 2 is sealed", Subject: subject, Fault: fault}, Plural: "are sealed"},
		{Finding: Finding{Title: "After the fault"}},
	}
	if diff := cmp.Diff(want, pass.output.Findings, cmpopts.EquateComparable(text.Position{})); diff != "" {
		t.Errorf("the reported findings mismatch (-want +got):\n%s", diff)
	}
}

// A range without a severity takes that of the finding, which then takes that of its worst range.
func TestReport_CompletesSeveritiesAndLimitsEvidence(t *testing.T) {
	pass := Pass{rule: &Rule{Severity: Error}}
	pass.Report(Finding{
		Title: "Own", Severity: Note, Evidence: make([]Evidence, MaxExamples+1),
		Affected: NewSet(LogUnit, Range{}, Range{First: 1, Last: 1, Severity: Warning}),
	})
	want := []Reported{
		{Finding: Finding{
			Title: "Own", Severity: Warning, Evidence: make([]Evidence, MaxExamples),
			Affected: NewSet(LogUnit, Range{Severity: Note}, Range{First: 1, Last: 1, Severity: Warning}),
		}},
	}
	if diff := cmp.Diff(want, pass.output.Findings, cmpopts.EquateComparable(text.Position{})); diff != "" {
		t.Errorf("the reported findings mismatch (-want +got):\n%s", diff)
	}
}

func TestReportOnce_RemembersEveryPosition(t *testing.T) {
	var pass Pass
	for _, offset := range []int64{1, 2, 1, 2} {
		pass.ReportOnce(Finding{Pos: text.Position{Offset: offset}})
	}
	if got := len(pass.output.Findings); got != 2 {
		t.Errorf("ReportOnce added %d findings, want one for each of the 2 positions", got)
	}
}

func TestWantsDetails_EndsAtLimit(t *testing.T) {
	for count, want := range map[int]bool{maxDetailedFindings - 1: true, maxDetailedFindings: false} {
		t.Run(fmt.Sprintf("after %d findings", count), func(t *testing.T) {
			pass := Pass{output: Output{Findings: make([]Reported, count)}}
			if got := pass.WantsDetails(); got != want {
				t.Errorf("WantsDetails() = %t, want %t", got, want)
			}
		})
	}
}

func TestCheckRequirements_RunsOnPartialRepository(t *testing.T) {
	partial := &documents.Document{Kind: documents.SnapshotRepository, Complete: false}
	snapshot := &snapshots.Snapshot{Documents: []*documents.Document{partial}}
	missing, canRun := new(Rule).CheckRequirements(snapshot, documents.SnapshotRepository)
	if want := []documents.Kind{documents.SnapshotRepository}; !slices.Equal(missing, want) {
		t.Errorf("CheckRequirements() returns %v as missing, want %v", missing, want)
	}
	if !canRun {
		t.Error("CheckRequirements() returns canRun = false, want true")
	}
}
