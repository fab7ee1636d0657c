package references_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestSegmentSet_TrimmedSegmentIsOnlyANote(t *testing.T) {
	snapshot := testcapture.Open(t, "exports/removed-node-1.7.12/4-tombstone/metadata").Snapshot
	segments := noderefs.ForNodes(snapshot, 4).Lookup(4).Nodesets
	segments[0].State = noderefs.Trimmed

	set := references.SegmentSet(new(lint.Pass), segments)
	notes := lists.Filter(set.Ranges, func(r lint.Range) bool { return r.Severity == lint.Note })
	if got := set.Len(); got != 6 {
		t.Errorf("SegmentSet has %d segments, want 6", got)
	}
	if want := []lint.Range{{Severity: lint.Note, IsTrimmed: true}}; !slices.Equal(notes, want) {
		t.Errorf("SegmentSet has the notes %+v, want %+v", notes, want)
	}
}

// A searchingModel is a lint.Model that can only search for references.
type searchingModel struct {
	lint.Model
	searcher *noderefs.Searcher
}

func (m searchingModel) References() *noderefs.Searcher { return m.searcher }

// An undecodable segment may reference any node.
func TestWhere_LeavesRuleUndecidedOnUndecodableSegment(t *testing.T) {
	rule := &lint.Rule{Run: func(pass *lint.Pass) { references.Where(pass, func(cluster.Member) bool { return true }) }}
	for name, isUndecided := range map[string]bool{"exports/healthy-3node-1.7.12": false, "params-not-json": true} {
		t.Run(name, func(t *testing.T) {
			snapshot := testcapture.Open(t, name).Snapshot
			output := rule.Check(snapshot, searchingModel{searcher: noderefs.NewSearcher(snapshot)}, lint.Request{})
			if output.Crash != "" {
				t.Fatalf("the rule crashed: %s", output.Crash)
			}
			if got := slices.Contains(output.MissingDocuments, documents.BifrostConfig); got != isUndecided {
				t.Errorf("Where() marks the log metadata as missing: %t, want %t", got, isUndecided)
			}
		})
	}
}
