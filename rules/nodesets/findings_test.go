package nodesets

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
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
	output := rule.Check(capture.Snapshot, documentModel{capture.Nodes, noderefs.NewSearcher(capture.Snapshot)}, lint.Request{})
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
type documentModel struct {
	nodes      *snapshots.NodesConfiguration
	references *noderefs.Searcher
}

func (m documentModel) References() *noderefs.Searcher { return m.references }

func (m documentModel) CountLost(segment *snapshots.Segment) int {
	return len(lists.Filter(m.nodes.Members(segment.Nodeset()), cluster.Member.IsLost))
}

func (m documentModel) Members(segment *snapshots.Segment) []cluster.Member {
	return m.nodes.Members(segment.Placement.Nodeset)
}

func (documentModel) UntrimmableLogs() []cluster.LogID { return nil }

func unchanged(*snapshots.Snapshot) {}

func withIncompleteLogs(s *snapshots.Snapshot) { s.Logs.Document.Complete = false }

// withAllTrimmed trims the log of removedMember up to its open segment, which starts at LSN 70.
func withAllTrimmed(s *snapshots.Snapshot) { s.Logs.Get(0).TrimPoint.LSN = 69 }

func withN3Disabled(s *snapshots.Snapshot) {
	s.Nodes = s.Nodes.WithNodes(&snapshots.Node{ID: 3, StorageState: cluster.StorageDisabled})
}

func withN3DisabledAndTrimmed(s *snapshots.Snapshot) {
	withN3Disabled(s)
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

// In both captures, N3 is one of three members of a nodeset. In disabledMember, one segment lists
// it. In removedMember, three segments list it, of which two are trimmed.
func TestRemovedNode_DescribesAbsenceAndCountsSegments(t *testing.T) {
	for _, test := range []struct {
		name           string
		capture        string
		change         func(*snapshots.Snapshot)
		want, unwanted string // phrases in the text of the finding
	}{
		{
			name:    "a disabled node keeps its id, so there is no warning against reusing it",
			capture: disabledMember, change: unchanged,
			want: "disabled, but 1 log segment", unwanted: "force-node-id",
		},
		{
			name:    "only the untrimmed segment counts, and N3 has no other use",
			capture: removedMember, change: unchanged,
			want: "removed, but 1 log segment", unwanted: "also referenced",
		},
		{
			name:    "complete metadata gives exact counts",
			capture: removedMember, change: unchanged,
			want: "2 of 3 members", unwanted: "at least",
		},
		{
			name:    "the tombstone proves that the node is removed and not unknown",
			capture: removedMember, change: unchanged,
			want: "tombstone", unwanted: "unknown",
		},
		{
			name:    "incomplete log metadata gives a lower bound of the untrimmed segments",
			capture: removedMember, change: withIncompleteLogs,
			want: "at least 1 log segment", unwanted: "trimmed log",
		},
		{
			name:    "trimmed segments list the node, but do not need it",
			capture: removedMember, change: withAllTrimmed,
			want: "3 trimmed log segments", unwanted: "still need",
		},
		{
			name:    "N3 is also the sequencer of loglet 0_3, but not a replica",
			capture: removedMember, change: withN3AsSequencer,
			want: "as sequencer (0_3)", unwanted: "replica set",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := ruletest.FindingText(onlyFinding(t, checkChanged(t, RemovedNode, test.capture, test.change)))
			if !strings.Contains(got, test.want) {
				t.Errorf("the finding lacks %q:\n%s", test.want, got)
			}
			if strings.Contains(got, test.unwanted) {
				t.Errorf("the finding has %q, want it omitted:\n%s", test.unwanted, got)
			}
		})
	}
}

// N4 is one of three members of a nodeset, but is not in the nodes configuration. If a worker is
// registered as N4, then the log server N4 was erased, and the worker has reused its id.
func TestUnknownNode_DistinguishesUnknownFromReusedID(t *testing.T) {
	for _, test := range []struct {
		name           string
		change         func(*snapshots.Snapshot)
		want, unwanted string // phrases in the text of the finding
	}{
		{
			name:   "an unknown member cannot respond, and its id is not reused",
			change: unchanged,
			want:   "2 of 3 members", unwanted: "reused",
		},
		{
			name:   "an unknown node is not called erased, and the finding warns against taking its id",
			change: unchanged,
			want:   "force-node-id = 4", unwanted: "erased",
		},
		{
			name:   "an unknown node has no tombstone, and may have joined after the export",
			change: unchanged,
			want:   "joined after", unwanted: "tombstone",
		},
		{
			name:   "the worker cannot respond as a log server, and did not join after the export",
			change: withN4AsWorker,
			want:   "2 of 3 members", unwanted: "joined",
		},
		{
			name:   "the log server is called erased, and it is too late to warn against taking its id",
			change: withN4AsWorker,
			want:   "erased", unwanted: "force-node-id",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := ruletest.FindingText(onlyFinding(t, checkChanged(t, UnknownNode, unknownMember, test.change)))
			if !strings.Contains(got, test.want) {
				t.Errorf("the finding lacks %q:\n%s", test.want, got)
			}
			if strings.Contains(got, test.unwanted) {
				t.Errorf("the finding has %q, want it omitted:\n%s", test.unwanted, got)
			}
		})
	}
}

// In removedReplica, the removed N3 is a replica of one partition. In unknownSequencer, the unknown
// N4 is the sequencer of sealed segments in two logs.
func TestAbsentNodeReferenced_DescribesWhatNeedsTheNode(t *testing.T) {
	for _, test := range []struct {
		name           string
		capture        string
		change         func(*snapshots.Snapshot)
		want, unwanted string // phrases in the text of the finding
	}{
		{
			name:    "a removed replica is not called unknown",
			capture: removedReplica, change: unchanged,
			want: "1 partition", unwanted: "unknown",
		},
		{
			name:    "a removed sequencer is needed by its log",
			capture: "absent-node-referenced/sequencer-alone", change: unchanged,
			want: "log 0 still needs it as the sequencer", unwanted: "1 partition",
		},
		{
			name:    "Restate does not wait for the sequencer of sealed segments",
			capture: unknownSequencer, change: unchanged,
			want: "2 logs", unwanted: "waits",
		},
		{
			name:    "an open segment needs its sequencer",
			capture: unknownSequencer, change: withN4AsSequencer,
			want: "1 open segment", unwanted: "needs no sequencer",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := ruletest.FindingText(onlyFinding(t, checkChanged(t, AbsentNodeReferenced, test.capture, test.change)))
			if !strings.Contains(got, test.want) {
				t.Errorf("the finding lacks %q:\n%s", test.want, got)
			}
			if strings.Contains(got, test.unwanted) {
				t.Errorf("the finding has %q, want it omitted:\n%s", test.unwanted, got)
			}
		})
	}
}

// In the capture, the disabled node N3 has the name "n3", and is in the nodeset of the only
// segment.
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
		want    bool // whether the finding asks for the action
	}{
		{
			name: "a disabled member can be made readable again",
			rule: RemovedNode, capture: disabledMember, change: unchanged,
			action: actions.EnableLogServerReads, want: true,
		},
		{
			name: "a disabled member of a sealed segment must be readable until the trim",
			rule: RemovedNode, capture: removedMember, change: withN3Disabled,
			action: actions.EnableLogServerReads, want: true,
		},
		{
			name: "a removed member cannot be made readable again",
			rule: RemovedNode, capture: removedMember, change: unchanged,
			action: actions.EnableLogServerReads, want: false,
		},
		{
			name: "a disabled member of only trimmed segments need not be readable",
			rule: RemovedNode, capture: removedMember, change: withN3DisabledAndTrimmed,
			action: actions.EnableLogServerReads, want: false,
		},
		{
			name: "an unknown member may have joined after an export of unknown age",
			rule: UnknownNode, capture: unknownMember, change: unchanged,
			action: actions.RecaptureNodes, want: true,
		},
		{
			name: "an unknown member cannot have joined after an export that is still current",
			rule: UnknownNode, capture: unknownMember, change: withNodesVersionInUse(exportedVersion),
			action: actions.RecaptureNodes, want: false,
		},
		{
			name: "an unknown member may have joined after an outdated export",
			rule: UnknownNode, capture: unknownMember, change: withNodesVersionInUse(exportedVersion + 1),
			action: actions.RecaptureNodes, want: true,
		},
		{
			name: "partitions must move away from a removed replica",
			rule: AbsentNodeReferenced, capture: removedReplica, change: unchanged,
			action: actions.AwaitPartitionsMoved, want: true,
		},
		{
			name: "partitions with an unknown replica must be inspected",
			rule: AbsentNodeReferenced, capture: removedReplica, change: withN4AsReplica,
			action: actions.Inspect, want: true,
		},
		{
			name: "segments with an unknown sequencer must be trimmed",
			rule: AbsentNodeReferenced, capture: unknownSequencer, change: unchanged,
			action: actions.TrimLogs, want: true,
		},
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

// In pasted restatectl output, RemovedNode reports the members that are known to be removed or
// disabled, and UnknownNode the other absent ones. Neither reports the registered N1, or N2, about
// which nothing was captured. "At least" counts the loglets that list the node.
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
// removed N3 cannot be distinguished from a node that never existed. So the title must state that
// N3 "was removed or is unknown".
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
