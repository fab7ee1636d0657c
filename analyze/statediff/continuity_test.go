package statediff

import (
	"fmt"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestReconfigure_TouchesOnlySegmentsOfReusedIDs(t *testing.T) {
	for _, test := range []struct {
		name  string
		unit  lint.Unit
		doubt Doubt
		want  lint.Severity
	}{
		{"segments of a reused id", lint.SegmentUnit, DoubtIDRegisteredAgain, lint.Note},
		{"segments without evidence", lint.SegmentUnit, DoubtEvidence, 0},
		{"edited segments", lint.SegmentUnit, DoubtNodesetEdited, lint.Note},
		{"logs of a reused id", lint.LogUnit, DoubtIDRegisteredAgain, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			set := lint.NewSet(test.unit, lint.Range{Severity: lint.Error, Suppressed: &lint.Suppression{}})
			d := Difference{Findings: []FindingChange{{Record: Record{Affected: set}, Doubt: test.doubt}}}
			d.Reconfigure(func(f *lint.Finding) { f.SetSeverity(func(lint.Severity) lint.Severity { return lint.Note }) })
			if got := d.Findings[0].Affected.Worst().EffectiveSeverity(); got != test.want {
				t.Errorf("after Reconfigure(), the severity is %v, want %v", got, test.want)
			}
		})
	}
}

func TestMayHaveDocument_PrefersListToFacts(t *testing.T) {
	facts := make(analyze.FactTable)
	facts.MarkComplete("partition")
	for _, test := range []struct {
		listed []documents.Kind
		kind   documents.Kind
		want   bool
	}{
		{nil, documents.NodesConfig, true},
		{nil, documents.PartitionTable, true},
		{nil, documents.SchemaRegistry, false},
		{nil, documents.EpochMetadata, false},
		{[]documents.Kind{documents.SchemaRegistry}, documents.SchemaRegistry, true},
		{[]documents.Kind{documents.SchemaRegistry}, documents.PartitionTable, false},
	} {
		t.Run(fmt.Sprintf("%s with the list %v", test.kind, test.listed), func(t *testing.T) {
			state := State{Facts: facts, Documents: test.listed}
			if got := state.mayHaveDocument(test.kind); got != test.want {
				t.Errorf("mayHaveDocument(%s) = %t, want %t", test.kind, got, test.want)
			}
		})
	}
}

// An SQL table omits the storage state of a node without the log-server role.
func TestReplacedNodes_NeedsNodesetIfStorageStateIsUnknown(t *testing.T) {
	was, renamed := fact("node N2", "name", "a"), fact("node N2", "name", "b")
	member, other := chainState(t, nil, segmentOn(5, 50, 1, 2)), chainState(t, nil, segmentOn(5, 50, 1))
	summarize := func(d *Difference) []string { return lists.Map(d.ReplacedNodes, cluster.NodeID.String) }
	runComparisons(t, summarize, []comparisonTest{
		{"in a nodeset", edits{member, was}, edits{member, renamed}, "N2"},
		{"in no nodeset", edits{other, was}, edits{other, renamed}, ""},
	})
}

// A partly accepted golden file can record that the member N2 is absent, without the error.
func TestReplacedNodes_FindsReturnedIDWithoutItsError(t *testing.T) {
	recorded := func(state *State) { state.Members.Generations = map[cluster.NodeID]uint32{2: 1} }
	needed, trimmed := chainState(t, nil, segmentOn(5, 50, 1, 2)), chainState(t, nil, segmentOn(6, 60, 1))
	returned := fact("node N2", "name", "b")
	summarize := func(d *Difference) []string { return lists.Map(d.ReplacedNodes, cluster.NodeID.String) }
	runComparisons(t, summarize, []comparisonTest{
		{"returned", edits{needed, recorded}, edits{needed, returned}, "N2"},
		{"still absent", edits{needed, recorded}, edits{needed}, ""},
		{"never absent", edits{needed, recorded, returned}, edits{needed, returned}, ""},
		{"its segments are trimmed", edits{needed, recorded}, edits{trimmed, returned}, ""},
		{"the file has the error", edits{needed, recorded, finding(removedRule, lint.Error, 2, 5)},
			edits{needed, returned}, ""},
	})
}
