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
		t.Fatalf("%s crashed on %s: %s", rule.ID, name, output.Crash)
	}
	return output
}

// onlyFinding returns the finding in output, and fails the test unless there is exactly one.
func onlyFinding(t *testing.T, output *lint.Output) lint.Finding {
	t.Helper()
	if len(output.Findings) != 1 {
		t.Fatalf("the rule reports %+v, want one finding", output.Findings)
	}
	return output.Findings[0].Finding
}

// A documentModel is a lint.Model that knows only the nodes configuration.
type documentModel struct{ nodes *snapshots.NodesConfiguration }

func (m documentModel) Members(segment *snapshots.Segment) []cluster.Member {
	return m.nodes.Members(segment.Placement.Nodeset)
}

func (documentModel) UntrimmableLogs() []cluster.LogID { return nil }

func unchanged(*snapshots.Snapshot) {}

func withIncompleteLogs(s *snapshots.Snapshot) { s.Logs.Document.Complete = false }

// withAllTrimmed trims the log of removedMember up to its open segment, which starts at LSN 70.
func withAllTrimmed(s *snapshots.Snapshot) { s.Logs.Get(0).TrimPoint.LSN = 69 }

func withN3DisabledAndTrimmed(s *snapshots.Snapshot) {
	s.Nodes = s.Nodes.WithNodes(&snapshots.Node{ID: 3, StorageState: cluster.StorageDisabled})
	withAllTrimmed(s)
}

func withN3AsSequencer(s *snapshots.Snapshot) { s.Logs.Get(0).Tail().Sequencer.ID = 3 }

func withN4AsSequencer(s *snapshots.Snapshot) { s.Logs.Get(0).Tail().Sequencer.ID = 4 }

func withN4AsReplica(s *snapshots.Snapshot) { s.Epoch(0).Current.ReplicaSet = []cluster.NodeID{4} }

// withN4AsWorker registers a node that is not a log server under the id N4.
func withN4AsWorker(s *snapshots.Snapshot) {
	s.Nodes = s.Nodes.WithNodes(&snapshots.Node{
		ID: 4, Roles: []cluster.Role{cluster.RoleWorker}, StorageState: cluster.StorageProvisioning,
	})
}

// withNodesVersionInUse sets the version of the nodes configuration that the running nodes report.
func withNodesVersionInUse(version cluster.Version) func(*snapshots.Snapshot) {
	return func(s *snapshots.Snapshot) { s.Origin.NodesVersionInUse = version }
}

// Each row names a phrase that the text of the only finding must have, and one that it must not.
func TestFindings_StateAbsenceAndCounts(t *testing.T) {
	for _, test := range []struct {
		name           string
		rule           *lint.Rule
		capture        string
		change         func(*snapshots.Snapshot)
		want, unwanted string
	}{
		{"disabled member", RemovedNode, disabledMember, unchanged, "disabled, but 1 log segment", "force-node-id"},
		{"removed member", RemovedNode, removedMember, unchanged, "removed, but 1 log segment", "also referenced"},
		{"members left after a removal", RemovedNode, removedMember, unchanged, "2 of 3 members", "at least"},
		{"evidence of a removal", RemovedNode, removedMember, unchanged, "tombstone", "unknown"},
		{"incomplete log metadata",
			RemovedNode, removedMember, withIncompleteLogs, "at least 1 log segment", "trimmed log"},
		{"only trimmed segments", RemovedNode, removedMember, withAllTrimmed, "3 trimmed log segments", "still need"},
		{"removed member is a sequencer too",
			RemovedNode, removedMember, withN3AsSequencer, "as sequencer (0_3)", "replica set"},
		{"members left beside an unknown one", UnknownNode, unknownMember, unchanged, "2 of 3 members", "reused"},
		{"warning against reusing the id", UnknownNode, unknownMember, unchanged, "force-node-id = 4", "erased"},
		{"unknown member may be new", UnknownNode, unknownMember, unchanged, "joined after", "tombstone"},
		{"members left beside a reused id", UnknownNode, unknownMember, withN4AsWorker, "2 of 3 members", "joined"},
		{"id reused by a worker", UnknownNode, unknownMember, withN4AsWorker, "erased", "force-node-id"},
		{"removed replica", AbsentNodeReferenced, removedReplica, unchanged, "1 partition", "unknown"},
		{"sequencer of sealed segments", AbsentNodeReferenced, unknownSequencer, unchanged, "2 logs", "waits"},
		{"sequencer of the open segment",
			AbsentNodeReferenced, unknownSequencer, withN4AsSequencer, "1 open segment", "needs no sequencer"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := ruletest.FindingText(onlyFinding(t, checkChanged(t, test.rule, test.capture, test.change)))
			if !strings.Contains(got, test.want) {
				t.Errorf("the finding lacks %q:\n%s", test.want, got)
			}
			if strings.Contains(got, test.unwanted) {
				t.Errorf("the finding has %q, want it omitted:\n%s", test.unwanted, got)
			}
		})
	}
}

func TestRemovedNode_NamesNodeAndPointsAtNodeset(t *testing.T) {
	finding := onlyFinding(t, checkChanged(t, RemovedNode, disabledMember, unchanged))
	if got := finding.Subject.NodeName; got != "n3" {
		t.Errorf("Subject.NodeName = %q, want n3", got)
	}
	// The nodeset is in the parameters of the first segment of the first log.
	if got, want := finding.Pos.Pointer, "/logs/0/1/chain/0/1/params"; got != want {
		t.Errorf("Pos.Pointer = %q, want %q", got, want)
	}
}

func TestFindings_AskOnlyForActionsThatApply(t *testing.T) {
	const exportedVersion = 5 // of the nodes configuration in unknownMember
	for _, test := range []struct {
		name    string
		rule    *lint.Rule
		capture string
		change  func(*snapshots.Snapshot)
		action  actions.Kind
		want    bool
	}{
		{"disabled member", RemovedNode, disabledMember, unchanged, actions.EnableLogServerReads, true},
		{"removed member", RemovedNode, removedMember, unchanged, actions.EnableLogServerReads, false},
		{"disabled member of trimmed segments",
			RemovedNode, removedMember, withN3DisabledAndTrimmed, actions.EnableLogServerReads, false},
		{"export of unknown age", UnknownNode, unknownMember, unchanged, actions.RecaptureNodes, true},
		{"current export",
			UnknownNode, unknownMember, withNodesVersionInUse(exportedVersion), actions.RecaptureNodes, false},
		{"outdated export",
			UnknownNode, unknownMember, withNodesVersionInUse(exportedVersion + 1), actions.RecaptureNodes, true},
		{"removed replica", AbsentNodeReferenced, removedReplica, unchanged, actions.AwaitPartitionsMoved, true},
		{"unknown replica", AbsentNodeReferenced, removedReplica, withN4AsReplica, actions.Inspect, true},
		{"unknown sequencer", AbsentNodeReferenced, unknownSequencer, unchanged, actions.TrimLogs, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			finding := onlyFinding(t, checkChanged(t, test.rule, test.capture, test.change))
			if got := finding.Actions.Has(test.action); got != test.want {
				t.Errorf("Actions.Has(%s) = %t, want %t:\n%+v", test.action, got, test.want, finding.Actions)
			}
		})
	}
}

// No known release of Restate has the storage state "paused". It might mean that the node has no
// data.
func TestNodesetRules_AreUndecidedOnUnknownStateOfMember(t *testing.T) {
	for _, rule := range []*lint.Rule{RemovedNode, UnknownNode} {
		for _, test := range []struct {
			name          string
			paused        cluster.NodeID
			wantUndecided bool
		}{
			{name: "member of a nodeset", paused: 1, wantUndecided: true},
			{name: "node in no nodeset", paused: 5, wantUndecided: false},
		} {
			t.Run(rule.ID+"/"+test.name, func(t *testing.T) {
				pause := func(s *snapshots.Snapshot) { s.Nodes.Get(test.paused).StorageState = "paused" }
				reason := checkChanged(t, rule, unknownMember, pause).UndecidedReason
				if got := reason != ""; got != test.wantUndecided {
					t.Errorf("UndecidedReason = %q, want a reason: %t", reason, test.wantUndecided)
				}
			})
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
		t.Run(rule.ID, func(t *testing.T) {
			findings := rule.Check(snapshot, nil, lint.Request{}).Findings
			got := lists.Map(findings, func(finding lint.Reported) string { return finding.Title })
			if !slices.EqualFunc(got, want, strings.HasPrefix) {
				t.Errorf("Check() reports the titles %q, want the prefixes %q", got, want)
			}
		})
	}
}

// The SQL table "nodes" shows no tombstones. If it stands in for the nodes configuration, the
// removed N3 cannot be distinguished from a node that never existed.
func TestFindings_DoNotClaimRemovalOfUnlistedNode(t *testing.T) {
	const table = `[
{"plain_node_id":"N1","gen_node_id":"N1:1","name":"n1","state":"alive","location":"",
 "has_admin_role":true,"has_log_server_role":true,"has_worker_role":true,
 "address":"http://n1/","storage_state":"read-write","nodes_configuration_version":9},
{"plain_node_id":"N2","gen_node_id":"N2:1","name":"n2","state":"alive","location":"",
 "has_admin_role":true,"has_log_server_role":true,"has_worker_role":true,
 "address":"http://n2/","storage_state":"read-write","nodes_configuration_version":9}]`
	for rule, name := range map[*lint.Rule]string{RemovedNode: removedMember, AbsentNodeReferenced: removedReplica} {
		t.Run(rule.ID, func(t *testing.T) {
			got := ruletest.FindingsWithFiles(t, rule, name, map[string]string{"nodes_config.json": table})
			if len(got) != 1 {
				t.Fatalf("the rule reports %+v, want one finding", got)
			}
			if title, want := got[0].Title, isUnlisted.One; !strings.Contains(title, want) {
				t.Errorf("the title is %q, want %q in it", title, want)
			}
		})
	}
}
