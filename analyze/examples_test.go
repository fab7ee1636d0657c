package analyze

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

func TestCheck_LocatesExampleOfSegment(t *testing.T) {
	segment := lint.NewSet(lint.SegmentUnit, lint.Range{First: 1, Last: 1})
	log := exportWith(t).Logs.Get(0)
	undecodable := func(s *snapshots.Snapshot) { s.Logs.Get(0).Segments[1].Placement = nil }
	for name, test := range map[string]struct {
		node    *cluster.NodeID
		edits   []edit
		pos     text.Position
		nodeset string
	}{
		"first member":  {new(cluster.NodeID(1)), nil, log.MemberPos(1, 0), "[N1, N2 (removed)]"},
		"second member": {new(cluster.NodeID(2)), nil, log.MemberPos(1, 1), "[N1, N2 (removed)]"},
		"no member":     {new(cluster.NodeID(9)), nil, log.ReplicationPos(1), "[N1, N2 (removed)]"},
		"no node":       {nil, nil, log.ReplicationPos(1), "[N1, N2 (removed)]"},
		"pasted":        {nil, []edit{withPasted()}, log.MemberPos(1, 0), "[N1, N2 (removed)]"},
		"undecodable":   {nil, []edit{undecodable}, log.SegmentPos(1), "[]"},
		"without nodes": {nil, []edit{withoutNodes}, log.SegmentPos(1), "[]"},
		"without logs":  {nil, []edit{withoutLogs}, text.Position{}, "[]"},
	} {
		rule := ruleReporting("rule", lint.Finding{Subject: lint.Subject{Node: test.node}, Affected: segment})
		finding := runRules(exportWith(t, test.edits...), Options{DeferPositions: true}, rule).Findings[0]
		test.pos.Source = finding.Pos.Source // each capture has its own
		if finding.Pos != test.pos || finding.Evidence[0].Nodeset.String() != test.nodeset {
			t.Errorf("%s: got %+v at %+v", name, finding.Evidence, finding.Pos)
		}
	}
}

func TestAddExamples_PrefersSevereAndOwnExamples(t *testing.T) {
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
	for i, want := range map[int][]string{
		maxFindingsWithExamples - 1: slices.Concat([]string{"own"}, make([]string, lint.MaxExamples-1)),
		maxFindingsWithExamples:     {"own"},
	} {
		got := lists.Map(findings[i].Evidence, func(e lint.Evidence) string { return e.Message })
		if !slices.Equal(got, append(want, "general")) {
			t.Errorf("finding %d has the evidence %q", i, got)
		}
	}
}

func TestExamples_OmitHugeNodesets(t *testing.T) {
	for size, want := range map[int]int{maxMembersInExample: maxMembersInExample, maxMembersInExample + 1: 0} {
		snapshot := exportWith(t)
		placement := new(snapshots.Placement)
		for id := range cluster.NodeID(size) {
			placement.Nodeset = append(placement.Nodeset, id)
		}
		snapshot.Logs.Get(0).Segments[0].Placement = placement
		rule := ruleReporting("rule", lint.Finding{Affected: lint.NewSet(lint.SegmentUnit, lint.Range{})})
		if got := len(runRules(snapshot, Options{}, rule).Findings[0].Evidence[0].Nodeset); got != want {
			t.Errorf("the example has %d of %d members, want %d", got, size, want)
		}
	}
}
