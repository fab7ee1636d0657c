package references

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An untrimmableModel is a lint.Model that lists the logs that cannot be trimmed.
type untrimmableModel []cluster.LogID

func (untrimmableModel) Members(*snapshots.Segment) []cluster.Member { return nil }

func (m untrimmableModel) UntrimmableLogs() []cluster.LogID { return m }

// newPass returns a pass over a complete capture. N1 is registered, N2 is removed, and N3 is
// unknown. All three are in the nodesets of the three segments of log 0.
func newPass() *lint.Pass {
	const segment = `[%d,{"index":%[1]d,"kind":"replicated","params":` +
		`"{\"loglet_id\":%[1]d,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1,2,3]}"}]`
	chain := lists.Map([]int{1, 2, 3}, func(index int) string { return fmt.Sprintf(segment, index) })
	builder := snapshots.NewBuilder("test")
	for _, content := range []string{
		`{"version":1,"nodes":[[1,{"Node":{"name":"n1","current_generation":[1,1],"roles":[],"log_server_config":{"storage_state":"gone"}}}],[2,"Tombstone"]]}`,
		`{"version":1,"logs":[[0,{"chain":[` + strings.Join(chain, ",") + `]}]]}`,
		`{"version":1,"leader_metadata":{"partition_id":0},"current":{"replica_set":[1]}}`,
	} {
		var scanner text.Scanner
		scanner.ResetToBytes([]byte(content), 0)
		builder.Add(snapshots.ReadDocument(&scanner, text.FromBytes("input", []byte(content)), ""))
	}
	return &lint.Pass{Snapshot: builder.Finish(snapshots.Supplement{}), Model: untrimmableModel{}}
}

// segmentsOf returns the segments 0_1, 0_2 and 0_3 of newPass as trimmed, sealed and open.
func segmentsOf(pass *lint.Pass) noderefs.Segments {
	segments := noderefs.ForNodes(pass.Snapshot, 1).Lookup(1).Nodesets
	segments[0].State = noderefs.Trimmed
	return segments
}

func TestWhere_SelectsByClass(t *testing.T) {
	for class, want := range map[cluster.Class]cluster.NodeID{
		cluster.Registered: 1, cluster.Removed: 2, cluster.Unknown: 3,
	} {
		got := Where(newPass(), func(m cluster.Member) bool { return m.Class == class }).ReferencedNodes()
		if !slices.Equal(got, []cluster.NodeID{want}) {
			t.Errorf("%v: got %v, want %v", class, got, []cluster.NodeID{want})
		}
	}
}

func TestTo_RequiresDecodedSegmentsOnlyIfNodesAreGiven(t *testing.T) {
	pass := newPass()
	nodes := []*snapshots.Node{{ID: 2}}
	if got := To(pass, nodes).Lookup(2).Nodesets; len(got) != 3 {
		t.Errorf("got %v", got)
	}
	pass.Snapshot.Logs.Get(0).Head().Placement = nil
	To(pass, nil)
	if !pass.IsComplete(documents.BifrostConfig) {
		t.Error("the log metadata is marked as missing without need")
	}
	To(pass, nodes)
	if pass.IsComplete(documents.BifrostConfig) {
		t.Error("the undecodable segment was ignored")
	}
}

func TestRelatedMembers_PointsAtEntryOrHighestID(t *testing.T) {
	pass := newPass()
	members := pass.Snapshot.Nodes.Members([]cluster.NodeID{1, 2, 3})
	for id, want := range map[cluster.NodeID]struct{ pointer, fact string }{
		1: {"/nodes/0/1/Node/log_server_config/storage_state", "gone"},
		2: {"/nodes/1/1", "tombstone"},
		3: {"/nodes/1/1", "highest id"},
	} {
		got := RelatedMembers(pass, members, func(m cluster.Member) bool { return m.Node == id })
		if len(got) != 1 || got[0].Pos.Pointer != want.pointer || !strings.Contains(got[0].Message, want.fact) {
			t.Errorf("%v: got %+v", id, got)
		}
	}
	pass.Snapshot.Nodes.Document.Kind = documents.LiveNodes
	if got := RelatedNode(pass, 3); got[0].Pos.Pointer != "" {
		t.Errorf("a node that the table lacks: got %+v", got)
	}
	for _, nodes := range []*snapshots.NodesConfiguration{nil, {}} {
		pass.Snapshot.Nodes = nodes
		if got := RelatedNode(pass, 1); got != nil {
			t.Errorf("without nodes: got %+v", got)
		}
	}
}

func TestDescribe_ListsEachKindOfUse(t *testing.T) {
	segments := segmentsOf(newPass())
	partition := []cluster.PartitionID{7}
	for want, test := range map[string]struct {
		refs     noderefs.NodeRefs
		evidence int
	}{
		"1 open segment (0_3) and 1 sealed segment (0_2)": {noderefs.NodeRefs{Nodesets: segments}, 2},
		"1 open segment as sequencer (0_3)":               {noderefs.NodeRefs{SequencerOf: segments}, 1},
		"the replica set of partition 7":                  {noderefs.NodeRefs{CurrentReplicaOf: partition}, 0},
		"the pending replica set of partition 7":          {noderefs.NodeRefs{NextReplicaOf: partition}, 0},
		"the leadership pin of partition 7":               {noderefs.NodeRefs{PinnedLeaderOf: partition}, 0},
		"the frozen leadership of partition 7":            {noderefs.NodeRefs{FrozenLeaderOf: partition}, 0},
	} {
		if got, evidence := Describe(&test.refs); got != want || len(evidence) != test.evidence {
			t.Errorf("got %q with %d positions, want %q", got, len(evidence), want)
		}
	}
}

func TestDescribeOtherUses_OmitsNodesets(t *testing.T) {
	index := noderefs.ForNodes(newPass().Snapshot, 1, 2)
	if uses, _ := DescribeOtherUses(index.Lookup(2)); uses != "" {
		t.Errorf("only a member: got %q, want %q", uses, "")
	}
	replica := index.Lookup(1)
	replica.SequencerOf = nil
	if uses, at := DescribeOtherUses(replica); uses == "" || at != replica.PartitionPos || replica.Nodesets == nil {
		t.Errorf("a replica: got %q at %s", uses, at.Pointer)
	}
}

func TestFormatDependents_CountsSegmentsOrElsePartitions(t *testing.T) {
	segments := segmentsOf(newPass())
	three := []cluster.PartitionID{0, 1, 2}
	for refs, want := range map[*noderefs.NodeRefs]string{
		{Nodesets: segments, CurrentReplicaOf: three}:       "2 log segments",
		{Nodesets: segments[:1], CurrentReplicaOf: three}:   "3 partitions",
		{CurrentReplicaOf: three[:1], NextReplicaOf: three}: "3 partitions",
		{FrozenLeaderOf: three}:                             "3 partitions",
		{SequencerOf: segments}:                             "1 partition",
	} {
		for missing, prefix := range map[documents.Kind]string{
			documents.SchemaRegistry: "", documents.BifrostConfig: "at least ", documents.EpochMetadata: "at least ",
		} {
			pass := newPass()
			pass.MarkMissing(missing)
			if got := FormatDependents(pass, refs, "it"); !strings.HasPrefix(got, prefix+want) {
				t.Errorf("without %s: got %q, want %q", missing, got, prefix+want)
			}
		}
	}
}

func TestFormatNodesetMembership_MentionsIncompleteMetadata(t *testing.T) {
	empty := &lint.Pass{Snapshot: new(snapshots.Snapshot)}
	incomplete := newPass()
	incomplete.MarkMissing(documents.BifrostConfig)
	segments := segmentsOf(incomplete)
	for want, got := range map[string]string{
		"of 1 open segment (0_3) and 2 sealed": FormatNodesetMembership(newPass(), segments),
		"no segment":                           FormatNodesetMembership(newPass(), nil),
		"at least 1 open":                      FormatNodesetMembership(incomplete, segments),
		"unreadable":                           FormatNodesetMembership(incomplete, nil),
		"not captured":                         FormatNodesetMembership(empty, nil),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWithSegments_DescribesWorstSegment(t *testing.T) {
	pass := newPass()
	segments := segmentsOf(pass)
	if got := WithSegments(pass, lint.Finding{}, segments[1:]); got.Evidence != nil {
		t.Errorf("without a trim point: got %+v", got.Evidence)
	}
	segments[0].Log.TrimPoint = snapshots.TrimPoint{LSN: 1, Report: new(snapshots.TrimReport)}
	for name, test := range map[string]struct {
		segments      noderefs.Segments
		model         untrimmableModel
		observed, why string
		evidence      int
	}{
		"trimmed":     {segments[:1], nil, "", "next trim", 1},
		"untrimmable": {segments[:1], untrimmableModel{0}, "", "cannot be trimmed", 1},
		"sealed":      {segments[:2], nil, " in log 0, segment 2", "original", 1},
		"open":        {segments[2:], nil, "", "original", 0},
	} {
		pass.Model = test.model
		got := WithSegments(pass, lint.Finding{Why: "original"}, test.segments)
		if got.Observed != test.observed || !strings.Contains(got.Why, test.why) || len(got.Evidence) != test.evidence {
			t.Errorf("%s: got %+v", name, got)
		}
		if got.Affected.Len() != len(test.segments) || !got.Actions.Has(actions.TrimLogs) {
			t.Errorf("%s: affects %v, with the actions %v", name, got.Affected, got.Actions)
		}
		if again := WithSegments(pass, got, test.segments); len(again.Actions) != len(got.Actions) {
			t.Errorf("%s: the actions are repeated: %v", name, again.Actions)
		}
	}
}
