package analyze

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// The finding affects segment 1 of log 0, whose nodeset has N1 and the removed N2. It gets that
// nodeset as an example, and the most precise position that the capture allows: that of its node in
// the nodeset, else that of the replication property, else that of the segment.
func TestCheck_LocatesExampleOfSegment(t *testing.T) {
	segment := lint.NewSet(lint.SegmentUnit, lint.Range{First: 1, Last: 1})
	log := exportWith(t).Logs.Get(0)
	undecodable := func(s *snapshots.Snapshot) { s.Logs.Get(0).Segments[1].Placement = nil }
	firstMember, secondMember := log.MemberPos(1, 0), log.MemberPos(1, 1)
	const nodeset = "[N1, N2 (removed)]"
	for name, test := range map[string]struct {
		node        *cluster.NodeID // the subject of the finding
		edits       []edit
		wantPos     text.Position
		wantNodeset string
	}{
		"about the first member":  {node: new(cluster.NodeID(1)), wantPos: firstMember, wantNodeset: nodeset},
		"about the second member": {node: new(cluster.NodeID(2)), wantPos: secondMember, wantNodeset: nodeset},
		"about another node":      {node: new(cluster.NodeID(9)), wantPos: log.ReplicationPos(1), wantNodeset: nodeset},
		"about no node":           {wantPos: log.ReplicationPos(1), wantNodeset: nodeset},
		"undecodable segment":     {edits: []edit{undecodable}, wantPos: log.SegmentPos(1), wantNodeset: "[]"},
		"without nodes":           {edits: []edit{withoutNodes}, wantPos: log.SegmentPos(1), wantNodeset: "[]"},
		"without logs":            {edits: []edit{withoutLogs}, wantPos: text.Position{}, wantNodeset: "[]"},
		// If the capture has pasted tables, the position is always the start of the nodeset.
		"with pasted tables": {edits: []edit{withPasted()}, wantPos: firstMember, wantNodeset: nodeset},
	} {
		t.Run(name, func(t *testing.T) {
			rule := ruleReporting("rule", lint.Finding{Subject: lint.Subject{Node: test.node}, Affected: segment})
			finding := runRules(exportWith(t, test.edits...), Options{DeferPositions: true}, rule).Findings[0]
			test.wantPos.Source = finding.Pos.Source // each capture has its own
			if finding.Pos != test.wantPos {
				t.Errorf("the finding is at %#v, want %#v", finding.Pos, test.wantPos)
			}
			if got := finding.Evidence[0].Nodeset.String(); got != test.wantNodeset {
				t.Errorf("the example has the nodeset %s, want %s", got, test.wantNodeset)
			}
		})
	}
}

// Log 51 is the most severe log that is not suppressed, so the rule's own example of it comes
// first. Examples of other logs follow, up to MaxExamples, and then the general evidence. After
// maxFindingsWithExamples findings of a rule, each further finding gets only the first example.
func TestAddExamples_OrdersAndLimitsExamples(t *testing.T) {
	findings := make([]*lint.Finding, maxFindingsWithExamples+1)
	for i := range findings {
		findings[i] = &lint.Finding{
			Affected: lint.NewSet(lint.LogUnit,
				lint.Range{First: 0, Last: 49, Severity: lint.Note},
				lint.Range{First: 50, Last: 50, Severity: lint.Error, Suppressed: &lint.Suppression{}},
				lint.Range{First: 51, Last: 51, Severity: lint.Warning}),
			Evidence: []lint.Evidence{
				{Message: "general"},
				{Message: "own", Subject: lint.Subject{Log: new(cluster.LogID(51))}},
			},
		}
	}
	NewLocator(new(snapshots.Snapshot), nil).AddExamples(findings)

	added := make([]string, lint.MaxExamples-1) // the examples that AddExamples adds have no message
	for _, test := range []struct {
		name  string
		index int
		want  []string
	}{
		{"last finding within the limit", maxFindingsWithExamples - 1,
			slices.Concat([]string{"own"}, added, []string{"general"})},
		{"first finding beyond the limit", maxFindingsWithExamples, []string{"own", "general"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := lists.Map(findings[test.index].Evidence, func(e lint.Evidence) string { return e.Message })
			if !slices.Equal(got, test.want) {
				t.Errorf("the evidence has the messages %q, want %q", got, test.want)
			}
		})
	}
}

func TestExamples_OmitHugeNodesets(t *testing.T) {
	for _, test := range []struct {
		name       string
		size, want int
	}{
		{name: "at the limit", size: maxMembersInExample, want: maxMembersInExample},
		{name: "beyond the limit", size: maxMembersInExample + 1, want: 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			snapshot := exportWith(t)
			placement := new(snapshots.Placement)
			for id := range cluster.NodeID(test.size) {
				placement.Nodeset = append(placement.Nodeset, id)
			}
			snapshot.Logs.Get(0).Segments[0].Placement = placement
			rule := ruleReporting("rule", lint.Finding{Affected: lint.NewSet(lint.SegmentUnit, lint.Range{})})
			if got := len(runRules(snapshot, Options{}, rule).Findings[0].Evidence[0].Nodeset); got != test.want {
				t.Errorf("the example has %d of %d members, want %d", got, test.size, test.want)
			}
		})
	}
}
