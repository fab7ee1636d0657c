package nodesets

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// Cases in testdata that the tests below vary.
const (
	disabledMember   = "nodeset-removed-node/disabled"             // N3, in one segment
	removedMember    = "nodeset-removed-node/below-the-trim-point" // N3, in three, of which two are trimmed
	unknownMember    = "nodeset-unknown-node/never-registered"     // N4, in two segments
	removedReplica   = "absent-node-referenced/replica-set"        // N3, of partition 0
	unknownSequencer = "absent-node-referenced/unknown-sequencer"  // N4, of sealed segments
)

// checkChanged runs rule on a case in testdata, after change has edited its snapshot.
func checkChanged(t *testing.T, rule *lint.Rule, name string, change func(*snapshots.Snapshot)) *lint.Output {
	t.Helper()
	files := ruletest.FindCase(t, name).Files
	capture, err := load.ReadFS(name, files, ruletest.FileNames(files)...)
	if err != nil {
		t.Fatal(err)
	}
	change(capture.Snapshot)
	output := rule.Check(capture.Snapshot, documentModel{capture.Nodes}, lint.Request{})
	if output.Crash != "" {
		t.Fatal(output.Crash)
	}
	return output
}

// A documentModel is a lint.Model that knows only the nodes configuration.
type documentModel struct{ nodes *snapshots.NodesConfiguration }

func (m documentModel) Members(segment *snapshots.Segment) []cluster.Member {
	return m.nodes.Members(segment.Placement.Nodeset)
}

func (documentModel) UntrimmableLogs() []cluster.LogID { return nil }

func unchanged(*snapshots.Snapshot) {}

func withIncompleteLogs(s *snapshots.Snapshot) { s.Logs.Document.Complete = false }

func withAllTrimmed(s *snapshots.Snapshot) { s.Logs.Get(0).TrimPoint.LSN = 69 }

func withN3DisabledAndTrimmed(s *snapshots.Snapshot) {
	s.Nodes = s.Nodes.WithNodes(&snapshots.Node{ID: 3, StorageState: cluster.StorageDisabled})
	withAllTrimmed(s)
}

func withN3AsSequencer(s *snapshots.Snapshot) { s.Logs.Get(0).Tail().Sequencer.ID = 3 }

func withN4AsSequencer(s *snapshots.Snapshot) { s.Logs.Get(0).Tail().Sequencer.ID = 4 }

func withN4AsReplica(s *snapshots.Snapshot) { s.Epoch(0).Current.ReplicaSet = []cluster.NodeID{4} }

func withN4AsWorker(s *snapshots.Snapshot) {
	s.Nodes = s.Nodes.WithNodes(&snapshots.Node{
		ID: 4, Roles: []cluster.Role{cluster.RoleWorker}, StorageState: cluster.StorageProvisioning,
	})
}

func withNodesVersionInUse(version cluster.Version) func(*snapshots.Snapshot) {
	return func(s *snapshots.Snapshot) { s.Origin.NodesVersionInUse = version }
}

func TestFindings_StateAbsenceAndCounts(t *testing.T) {
	for _, test := range []struct {
		rule      *lint.Rule
		name      string
		change    func(*snapshots.Snapshot)
		want, not string
	}{
		{RemovedNode, disabledMember, unchanged, "disabled, but 1 log segment", "force-node-id"},
		{RemovedNode, removedMember, unchanged, "removed, but 1 log segment", "also referenced"},
		{RemovedNode, removedMember, unchanged, "2 of 3 members", "at least"},
		{RemovedNode, removedMember, unchanged, "tombstone", "unknown"},
		{RemovedNode, removedMember, withIncompleteLogs, "at least 1 log segment", "trimmed log"},
		{RemovedNode, removedMember, withAllTrimmed, "3 trimmed log segments", "still need"},
		{RemovedNode, removedMember, withN3AsSequencer, "as sequencer (0_3)", "replica set"},
		{UnknownNode, unknownMember, unchanged, "2 of 3 members", "reused"},
		{UnknownNode, unknownMember, unchanged, "force-node-id = 4", "erased"},
		{UnknownNode, unknownMember, unchanged, "joined after", "tombstone"},
		{UnknownNode, unknownMember, withN4AsWorker, "2 of 3 members", "joined"},
		{UnknownNode, unknownMember, withN4AsWorker, "erased", "force-node-id"},
		{AbsentNodeReferenced, removedReplica, unchanged, "1 partition", "unknown"},
		{AbsentNodeReferenced, unknownSequencer, unchanged, "2 logs", "waits"},
		{AbsentNodeReferenced, unknownSequencer, withN4AsSequencer, "1 open segment", "needs no sequencer"},
	} {
		findings := checkChanged(t, test.rule, test.name, test.change).Findings
		if len(findings) != 1 {
			t.Fatalf("%s, want %q: got %+v", test.name, test.want, findings)
		}
		got := ruletest.FindingText(findings[0].Finding)
		if !strings.Contains(got, test.want) || strings.Contains(got, test.not) {
			t.Errorf("%s: want %q and not %q in\n%s", test.name, test.want, test.not, got)
		}
	}
}

func TestRemovedNode_NamesNodeAndPointsAtNodeset(t *testing.T) {
	got := checkChanged(t, RemovedNode, disabledMember, unchanged).Findings[0]
	if got.Subject.NodeName != "n3" || got.Pos.Pointer != "/logs/0/1/chain/0/1/params" {
		t.Errorf("got %+v at %s", got.Subject, got.Pos.Pointer)
	}
}

func TestFindings_AskOnlyForActionsThatApply(t *testing.T) {
	for i, test := range []struct {
		rule   *lint.Rule
		name   string
		change func(*snapshots.Snapshot)
		action actions.Kind
		want   bool
	}{
		{RemovedNode, disabledMember, unchanged, actions.EnableLogServerReads, true},
		{RemovedNode, removedMember, unchanged, actions.EnableLogServerReads, false},
		{RemovedNode, removedMember, withN3DisabledAndTrimmed, actions.EnableLogServerReads, false},
		{UnknownNode, unknownMember, unchanged, actions.RecaptureNodes, true},
		{UnknownNode, unknownMember, withNodesVersionInUse(5), actions.RecaptureNodes, false}, // as exported
		{UnknownNode, unknownMember, withNodesVersionInUse(6), actions.RecaptureNodes, true},
		{AbsentNodeReferenced, removedReplica, unchanged, actions.AwaitPartitionsMoved, true},
		{AbsentNodeReferenced, removedReplica, withN4AsReplica, actions.Inspect, true},
		{AbsentNodeReferenced, unknownSequencer, unchanged, actions.TrimLogs, true},
	} {
		got := checkChanged(t, test.rule, test.name, test.change).Findings
		if len(got) != 1 || got[0].Actions.Has(test.action) != test.want {
			t.Errorf("case %d: want %s to be %t in %+v", i, test.action, test.want, got)
		}
	}
}

func TestNodesetRules_AreUndecidedOnUnknownStateOfMember(t *testing.T) {
	for _, rule := range []*lint.Rule{RemovedNode, UnknownNode} {
		for id, isMember := range map[cluster.NodeID]bool{1: true, 5: false} {
			pause := func(s *snapshots.Snapshot) { s.Nodes.Get(id).StorageState = "paused" }
			if got := checkChanged(t, rule, unknownMember, pause).UndecidedReason; (got != "") != isMember {
				t.Errorf("%s, %v: got %q", rule.ID, id, got)
			}
		}
	}
}

func TestNodesetRules_DivideAbsentMembersOfPastedOutput(t *testing.T) {
	presences := map[cluster.NodeID]snapshots.Presence{
		1: snapshots.Registered, 2: snapshots.Unverified,
		3: snapshots.Removed, 4: snapshots.Disabled,
		5: snapshots.Unknown, 6: snapshots.RemovedOrUnknown,
	}
	snapshot := &snapshots.Snapshot{Partial: &snapshots.PartialMetadata{
		Loglets: []*snapshots.Loglet{
			{ID: 0, Nodeset: []cluster.NodeID{6, 5, 4, 3, 2, 1}},
			{ID: 1, Nodeset: []cluster.NodeID{3}},
		},
		Presence: func(id cluster.NodeID) snapshots.Presence { return presences[id] },
	}}
	for rule, want := range map[*lint.Rule][]string{
		RemovedNode: {"N3 was removed, but at least 2", "N4 was disabled, but at least 1"},
		UnknownNode: {"N5 is not in the nodes configuration", "N6 was removed or is unknown"},
	} {
		findings := rule.Check(snapshot, nil, lint.Request{}).Findings
		got := lists.Map(findings, func(finding lint.Reported) string { return finding.Title })
		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", rule.ID, got, want)
		}
	}
}

// The table nodes shows no tombstones.
func TestFindings_DoNotClaimRemovalOfUnlistedNode(t *testing.T) {
	const table = `[
{"plain_node_id":"N1","gen_node_id":"N1:1","name":"n1","state":"alive","location":"",
 "has_admin_role":true,"has_log_server_role":true,"has_worker_role":true,
 "address":"http://n1/","storage_state":"read-write","nodes_configuration_version":9},
{"plain_node_id":"N2","gen_node_id":"N2:1","name":"n2","state":"alive","location":"",
 "has_admin_role":true,"has_log_server_role":true,"has_worker_role":true,
 "address":"http://n2/","storage_state":"read-write","nodes_configuration_version":9}]`
	for rule, name := range map[*lint.Rule]string{RemovedNode: removedMember, AbsentNodeReferenced: removedReplica} {
		got := ruletest.FindingsWithFiles(t, rule, name, map[string]string{"nodes_config.json": table})
		if len(got) != 1 || !strings.Contains(got[0].Title, isUnlisted.One) {
			t.Errorf("%s: got %+v", rule.ID, got)
		}
	}
}
