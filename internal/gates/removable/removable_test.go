package removable_test

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/smallcluster"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// removalReport returns the report on removing the selected nodes, or on each node if there are no
// selectors.
func removalReport(t *testing.T, s *evidence.Capture, selectors ...string) *removable.RemovalReport {
	t.Helper()
	report, err := removable.NewRemovalReport("", s, invariant.IdleRules(), selectors)
	if err != nil {
		t.Fatalf("NewRemovalReport(%q) failed: %v", selectors, err)
	}
	return report
}

// removalOf returns the answer on removing only the node id.
func removalOf(t *testing.T, s *evidence.Capture, id cluster.NodeID) removable.NodeRemoval {
	t.Helper()
	report := removalReport(t, s, id.String())
	if len(report.Nodes) != 1 {
		t.Fatalf("NewRemovalReport(%v) has %d nodes, want 1", id, len(report.Nodes))
	}
	return report.Nodes[0]
}

// blockerSummaries returns each blocker as its kind followed by its loglets or partitions: "kind",
// "kind 0_0 1_0" or "kind 2 3".
func blockerSummaries(removal removable.NodeRemoval) (list []string) {
	for _, b := range removal.Blockers {
		text := string(b.Kind)
		for _, loglet := range b.Loglets {
			text += " " + loglet.String()
		}
		for _, partition := range b.Partitions {
			text += fmt.Sprintf(" %d", partition)
		}
		list = append(list, text)
	}
	return list
}

// Error messages that restatectl 1.7.12 printed while the capture was recorded. The loglet that it
// named varied between runs.
const (
	readWriteRefusal = "log server cannot be disabled because it is in read-write state"
	loglet1Refusal   = "log server is part of a node set of loglet 1_0. You need to trim this loglet before disabling the log server"
	loglet2Refusal   = "log server is part of a node set of loglet 2_0. You need to trim this loglet before disabling the log server"
)

// In captures/removed-node-1.7.12, N4 was removed by force and N5 while alive; its COMMANDS.md
// records what restatectl did at each step. restatectl accepted N4 once it was disabled, which left
// six segments referencing a tombstone. It accepted N5 at every step, although N5 was still a
// replica of partition 1.
func TestRemoval_MatchesRecordedRemoval(t *testing.T) {
	sealed := "nodeset-sealed 0_0 0_8 1_0 2_0 3_0 3_5"
	for _, example := range []struct {
		step     string
		node     cluster.NodeID
		verdict  removable.RemovalVerdict
		blockers []string
		accepts  bool
		reason   removable.RestatectlReason
		printed  []string // messages that restatectl printed
	}{
		{"0-before", 4, removable.RemovalBlocked,
			[]string{"storage-state", "worker-state", "nodeset-open 0_8 3_5", "nodeset-sealed 0_0 1_0 2_0 3_0",
				"sequencer 0_8 3_5", "replica-set 0 2 3"}, false, removable.ReasonStorageReadWrite, []string{readWriteRefusal}},
		{"1-read-only", 4, removable.RemovalBlocked, []string{sealed}, false, removable.ReasonUsedByLoglet,
			[]string{loglet2Refusal, loglet1Refusal}},
		{"2-gone", 4, removable.RemovalBlocked, []string{sealed}, false, removable.ReasonUsedByLoglet, []string{loglet2Refusal}},
		{"3-disabled", 4, removable.RemovalBlocked, []string{sealed}, true, removable.ReasonStorageDisabled, nil},
		{"4-tombstone", 4, removable.RemovedTooEarly, []string{sealed}, true, removable.ReasonNotRegistered, nil},
		{"0-before", 5, removable.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, removable.ReasonNone, nil},
		{"1-read-only", 5, removable.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, removable.ReasonNone, nil},
		{"2-gone", 5, removable.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, removable.ReasonNone, nil},
		{"3-disabled", 5, removable.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, removable.ReasonNone, nil},
		{"4-tombstone", 5, removable.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, removable.ReasonNone, nil},
	} {
		t.Run(fmt.Sprintf("%s/%v", example.step, example.node), func(t *testing.T) {
			s := openCapture(t, "removed-node-1.7.12/"+example.step)
			removal := removalOf(t, s, example.node)
			if removal.Verdict != example.verdict {
				t.Errorf("the removal is %s, want %s", removal.Verdict, example.verdict)
			}
			if got := blockerSummaries(removal); !slices.Equal(got, example.blockers) {
				t.Errorf("the blockers are %q, want %q", got, example.blockers)
			}
			answer := removal.Restatectl
			if *answer.Accepts != example.accepts {
				t.Errorf("restatectl accepts: %t, want %t", *answer.Accepts, example.accepts)
			}
			if answer.Reason != example.reason {
				t.Errorf("the reason of restatectl is %q, want %q", answer.Reason, example.reason)
			}
			for _, message := range example.printed {
				if !slices.Contains(answer.Refusals, message) {
					t.Errorf("the refusals are %q, want %q among them", answer.Refusals, message)
				}
			}
			if example.accepts != (len(answer.Refusals) == 0) {
				t.Errorf("the refusals are %q, want none: %t", answer.Refusals, example.accepts)
			}
			if !slices.IsSorted(answer.Refusals) {
				t.Errorf("the refusals are %q, want them sorted", answer.Refusals)
			}
			if example.reason == removable.ReasonUsedByLoglet && len(answer.Refusals) != 4 {
				t.Errorf("the refusals are %q, want one for each of the four logs", answer.Refusals)
			}
		})
	}
}

func openCapture(t *testing.T, name string) *evidence.Capture {
	t.Helper()
	s, err := load.Open(testpath.Captures("exports/" + name))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// healthCapture loads a real capture by its path below health, such as "network/renamed".
func healthCapture(t *testing.T, name string) *evidence.Capture {
	t.Helper()
	return testcapture.ReadFile(t, testpath.Captures("health/"+name+".txtar"))
}

// readFiles loads all files as one capture, for which the gates need no live state.
func readFiles(t *testing.T, files fstest.MapFS) *evidence.Capture {
	t.Helper()
	s, err := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	s.AssumeHealthy = true
	return s
}

// actionsOf returns the action of each step, in order.
func actionsOf(steps []actions.Step) (kinds []actions.Kind) {
	for _, step := range steps {
		kinds = append(kinds, step.Action)
	}
	return kinds
}

// stepLines returns the removal steps as printed lines.
func stepLines(removal removable.NodeRemoval) []string {
	return actions.FormatSteps(removal.Steps, "# ")
}

// stepCommands returns the shell commands of the removal steps.
func stepCommands(removal removable.NodeRemoval) (commands []string) {
	for _, step := range removal.Steps {
		if step.Command.String() != "" {
			commands = append(commands, step.Command.String())
		}
	}
	return commands
}

func TestRemoval_OrdersCommands(t *testing.T) {
	removal := removalOf(t, openCapture(t, "removed-node-1.7.12/0-before"), 4)
	want := []string{
		"restatectl nodes set-storage-state --nodes N4 --storage-state read-only",
		"restatectl nodes set-worker-state --nodes N4 --worker-state draining",
		"restatectl partitions list",
		"restatectl logs reconfigure --log-id 0 --log-id 3",
		"env -u RESTATECTL_ADDRESS restatectl snapshots create 0-3 --trim-log --request-timeout 3600000 " +
			"--single-address http://127.0.0.1:22110/",
		"restate-lint removable N4 NEW-CAPTURE",
	}
	if diff := cmp.Diff(want, stepCommands(removal)); diff != "" {
		t.Errorf("commands to remove N4 mismatch (-want +got):\n%s", diff)
	}
}

func TestRemoval_NeverForcesOrEditsMetadata(t *testing.T) {
	dangerous := regexp.MustCompile(`metadata (put|patch)|--force`)
	for name, s := range map[string]*evidence.Capture{
		"unknown": openCapture(t, "unknown-node-1.7.12/b-tail-segment"),
		"zones":   openCapture(t, "zone-aware-1.7.12/0-healthy"),
	} {
		t.Run(name, func(t *testing.T) {
			for _, node := range removalReport(t, s).Nodes {
				for _, command := range stepLines(removalOf(t, s, node.Node)) {
					if dangerous.MatchString(command) {
						t.Errorf("a step to remove %s is %q, want no match for %q", node.Node, command, dangerous)
					}
				}
			}
		})
	}
}

// N4 is the pinned leader of partition 3 and the frozen leader of partition 5, and is in the frozen
// placement of partition 2.
func TestRemoval_BlockedByPartitionPolicies(t *testing.T) {
	removal := removalOf(t, openCapture(t, "placement-policies-1.7.12/1-policies"), 4)
	for _, want := range []string{"replica-set 2 3 5", "leadership-pin 3", "leadership-freeze 5"} {
		if !slices.Contains(blockerSummaries(removal), want) {
			t.Errorf("the blockers are %q, want %q among them", blockerSummaries(removal), want)
		}
	}
	for _, want := range []string{
		"restatectl partitions leadership unpin 3",
		"restatectl partitions leadership unfreeze 5",
		"restatectl partitions placement unfreeze 2",
	} {
		if !slices.Contains(stepLines(removal), want) {
			t.Errorf("the steps lack %q:\n%s", want, strings.Join(stepLines(removal), "\n"))
		}
	}
}

// Log ids in a command are merged into ranges. Too many ranges collapse into one that spans them
// all.
func TestRemoval_MergesLogIDsIntoRanges(t *testing.T) {
	for name, example := range map[string]struct {
		every, logs int
		want        string
	}{
		"every second log": {
			every: 2, logs: 8, want: "restatectl logs reconfigure --log-id 0 --log-id 2 --log-id 4 --log-id 6",
		},
		"every log": {every: 1, logs: 8, want: "restatectl logs reconfigure --log-id 0-7"},
	} {
		t.Run(name, func(t *testing.T) {
			m := drainedCluster()
			segment := m.Logs[0][0]
			m.Logs = nil
			for log := range example.logs {
				segment.Nodeset = []uint32{1, 2, 3}
				if log%example.every == 0 {
					segment.Nodeset = []uint32{1, 2, 4}
				}
				m.Logs = append(m.Logs, []smallcluster.Segment{segment})
			}
			if got := stepCommands(removalOf(t, m.Capture(t), 4)); !slices.Contains(got, example.want) {
				t.Errorf("the commands are %q, want %q among them", got, example.want)
			}
		})
	}
}

// drainedCluster returns smallcluster.New plus a node N4 that is read-only, draining, and not
// referenced by any metadata.
func drainedCluster() *smallcluster.Cluster {
	m := smallcluster.New()
	m.Logs[0][0].Nodeset = []uint32{1, 2, 3}
	m.Nodes = append(m.Nodes, smallcluster.Node{
		ID:       4,
		Storage:  "read-only",
		Worker:   "draining",
		Metadata: "standby",
		Location: "eu.b",
		Roles:    []string{"worker", "log-server"},
	})
	return m
}

func TestRemoval_DrainedNodeIsSafe(t *testing.T) {
	removal := removalOf(t, drainedCluster().Capture(t), 4)
	if removal.Verdict != removable.RemovalSafe {
		t.Errorf("removing N4 is %s, want safe", removal.Verdict)
	}
	if got := blockerSummaries(removal); len(got) > 0 {
		t.Errorf("the blockers are %q, want none", got)
	}
	if !*removal.Restatectl.Accepts {
		t.Errorf("restatectl refuses with %q, want it to accept", removal.Restatectl.Refusals)
	}
	want := []string{
		"# First: Point restatectl at this cluster, for all steps.",
		"export RESTATECTL_ADDRESS=http://n1:5122/,http://n2:5122/,http://n3:5122/",
		"# First: Check that N1, N2, N3 and N4 are up. If not, stop here and check a full capture.",
		"restatectl status",
		"# Stop N4, and keep it stopped, so that no supervisor restarts it. For pods, see `restate-lint explain kubernetes/steps`.",
		"# Remove N4 from the cluster. Then delete its volume: a new server cannot start on the old data.",
		"restatectl nodes remove --nodes N4",
	}
	if diff := cmp.Diff(want, stepLines(removal)); diff != "" {
		t.Errorf("steps to remove N4 mismatch (-want +got):\n%s", diff)
	}
}

func TestRemoval_ReportsEveryBlockerKind(t *testing.T) {
	for _, example := range []struct {
		name   string
		change func(*smallcluster.Cluster)
		want   string
	}{
		{"storage state", func(m *smallcluster.Cluster) { m.Nodes[3].Storage = "read-write" },
			"storage-state; refuses: " + readWriteRefusal},
		{"worker state", func(m *smallcluster.Cluster) { m.Nodes[3].Worker = "active" }, "worker-state; accepts"},
		{"replica set", func(m *smallcluster.Cluster) { m.Replicas[0] = []uint32{1, 4} }, "replica-set 0; accepts"},
		{"frozen leadership", func(m *smallcluster.Cluster) {
			m.Replicas[0], m.FrozenPartitions = []uint32{4, 1}, []int{0}
		}, "outage, replica-set 0, leadership-freeze 0; accepts"},
		{"metadata membership", func(m *smallcluster.Cluster) {
			m.Nodes[3].Metadata, m.Nodes[3].Roles = "member", []string{"metadata-server"}
		}, "metadata-member; refuses: metadata server is an active member"},
		{"membership without the role", func(m *smallcluster.Cluster) {
			m.Nodes[3].Metadata = "member"
		}, "; accepts"},
		{"nodeset", func(m *smallcluster.Cluster) { m.Logs[0][0].Nodeset = []uint32{1, 2, 4} },
			"nodeset-open 0_0; refuses: log server is part of a node set of loglet 0_0. " +
				"You need to trim this loglet before disabling the log server"},
		{"nodeset of a disabled node", func(m *smallcluster.Cluster) {
			m.Logs[0][0].Nodeset = []uint32{1, 2, 4}
			m.Nodes[3].Storage = "disabled"
		}, "start-unsafe, nodeset-open 0_0; accepts"},
		{"last of a role", func(m *smallcluster.Cluster) { m.Nodes[3].Roles = []string{"admin"} }, "last-of-role; accepts"},
		{"log capacity", func(m *smallcluster.Cluster) { m.Nodes[1].Storage, m.Nodes[2].Storage = "read-only", "gone" },
			"log-capacity; accepts"},
		{"log capacity in zones", func(m *smallcluster.Cluster) {
			m.LogReplication = "{zone: 2}"
			m.Nodes[2].Storage = "read-only"
		}, "log-capacity; accepts"},
		{"partition capacity", func(m *smallcluster.Cluster) {
			m.Nodes[1].Worker, m.Nodes[2].Worker = "draining", "disabled"
		}, "partition-capacity; accepts"},
		{"capacity that the node does not give", func(m *smallcluster.Cluster) {
			m.Nodes[3].Roles = []string{"admin"}
			m.Nodes[0].Roles = append(m.Nodes[0].Roles, "admin")
			m.Nodes[1].Storage, m.Nodes[2].Storage, m.Nodes[3].Storage = "read-only", "gone", "provisioning"
		}, "; accepts"},
	} {
		t.Run(example.name, func(t *testing.T) {
			m := drainedCluster()
			example.change(m)
			removal := removalOf(t, m.Capture(t), 4)
			got := strings.Join(blockerSummaries(removal), ", ") + "; "
			if *removal.Restatectl.Accepts {
				got += "accepts"
			} else {
				got += "refuses: " + strings.Join(removal.Restatectl.Refusals, " or ")
			}
			if got != example.want {
				t.Errorf("the blockers and the response of restatectl are %q, want %q", got, example.want)
			}
			mayVote := m.Nodes[3].Metadata == "member"
			wantSafe := len(removal.Blockers) == 0 && !mayVote
			if (removal.Verdict == removable.RemovalSafe) != wantSafe {
				t.Errorf("removing N4 is %s, want safe: %t", removal.Verdict, wantSafe)
			}
		})
	}
}

func TestRemoval_LocalLogletsBlockEveryNode(t *testing.T) {
	m := drainedCluster()
	files := m.Files()
	logs := strings.Replace(string(files["bifrost_config.json"].Data), `"logs":[`, `"logs":[
 [7,{"chain":[[1,{"index":0,"kind":"local","params":"30064771072"}]]}],`, 1)
	removalWith := func(t *testing.T, logs string) removable.NodeRemoval {
		t.Helper()
		files["bifrost_config.json"].Data = []byte(logs)
		return removalOf(t, readFiles(t, files), 4)
	}
	t.Run("local segment", func(t *testing.T) {
		removal := removalWith(t, logs)
		if removal.Verdict != removable.RemovalBlocked {
			t.Errorf("removing N4 is %s, want blocked", removal.Verdict)
		}
		if got, want := blockerSummaries(removal), []string{"local-loglet 7_0"}; !slices.Equal(got, want) {
			t.Errorf("the blockers are %q, want %q", got, want)
		}
		want := []string{
			"loglet 7_0 of kind local requires node N4. You need to trim this loglet before disabling the node",
		}
		if got := removal.Restatectl.Refusals; !slices.Equal(got, want) {
			t.Errorf("the refusals are %q, want %q", got, want)
		}
	})
	// restatectl reports only one segment of each log.
	t.Run("local and replicated segment in one log", func(t *testing.T) {
		m.Logs[0][0].Nodeset = []uint32{1, 4}
		both := strings.Replace(string(m.Files()["bifrost_config.json"].Data), `[1,{"index":0,"kind":"replicated"`,
			`[1,{"index":0,"kind":"local","params":"7"}],[5,{"index":1,"kind":"replicated"`, 1)
		got := removalWith(t, both).Restatectl
		if got.Reason != removable.ReasonUsedByLoglet {
			t.Errorf("the reason of restatectl is %q, want %q", got.Reason, removable.ReasonUsedByLoglet)
		}
		if len(got.Refusals) != 1 {
			t.Errorf("the refusals are %q, want one", got.Refusals)
		}
	})
	t.Run("local default provider", func(t *testing.T) {
		provider := regexp.MustCompile(`"default_provider":\{.*?\}\}`)
		got := removalWith(t, provider.ReplaceAllString(logs, `"default_provider":"local"`)).Restatectl
		want := removable.RestatectlPrediction{
			Accepts:  new(false),
			Reason:   removable.ReasonDefaultProvider,
			Refusals: []string{"current default loglet provider 'local', does not support disabling nodes"},
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("prediction for restatectl mismatch (-want +got):\n%s", diff)
		}
	})
}

func TestRemoval_MissingEvidenceIsNeverSafe(t *testing.T) {
	for _, document := range []string{"bifrost_config.json", "pp_epoch_0.json", "partition_table.json"} {
		t.Run("without "+document, func(t *testing.T) {
			files := drainedCluster().Files()
			delete(files, document)
			report := removalReport(t, readFiles(t, files), "N4")
			removal := report.Nodes[0]
			if removal.Verdict != removable.RemovalUndecided {
				t.Errorf("removing N4 is %s, want %s", removal.Verdict, removable.RemovalUndecided)
			}
			if len(report.Undecided) == 0 {
				t.Error("the report has no undecided part, want at least one")
			}
			if got, want := removal.Restatectl.Accepts == nil, document == "bifrost_config.json"; got != want {
				t.Errorf("the response of restatectl is unknown: %t, want %t", got, want)
			}
		})
	}
}

func TestRemoval_UnreferencedTombstoneIsSafe(t *testing.T) {
	m := drainedCluster()
	m.Nodes[3].Removed = true
	removal := removalOf(t, m.Capture(t), 4)
	if removal.Verdict != removable.RemovalSafe {
		t.Errorf("removing N4 is %s, want safe", removal.Verdict)
	}
	if removal.Class != cluster.Removed {
		t.Errorf("the class of N4 is %v, want removed", removal.Class)
	}
	if got := stepLines(removal); len(got) > 0 {
		t.Errorf("the steps are %q, want none", got)
	}
	if !*removal.Restatectl.Accepts {
		t.Errorf("restatectl refuses with %q, want it to accept", removal.Restatectl.Refusals)
	}
}

// removedReplicaCluster returns drainedCluster after N4 was removed while it was still a replica.
func removedReplicaCluster() *smallcluster.Cluster {
	m := drainedCluster()
	m.Nodes[3].Removed = true
	m.Replicas[0] = []uint32{1, 4}
	return m
}

func TestRemoval_TombstoneInReplicaSetWasRemovedTooEarly(t *testing.T) {
	removal := removalOf(t, removedReplicaCluster().Capture(t), 4)
	if removal.Verdict != removable.RemovedTooEarly {
		t.Errorf("the verdict on N4 is %s, want %s", removal.Verdict, removable.RemovedTooEarly)
	}
	if len(stepLines(removal)) == 0 {
		t.Error("there are no steps, want a repair")
	}
}

func TestRemoval_RejectsUnreferencedUnknownNode(t *testing.T) {
	_, err := removable.NewRemovalReport("", removedReplicaCluster().Capture(t), invariant.IdleRules(), []string{"N9"})
	const want = "N9: not in the nodes configuration or in any nodeset; known nodes: n1 (N1), n2 (N2) and n3 (N3)"
	if err == nil || err.Error() != want {
		t.Errorf("NewRemovalReport(N9) error = %v, want %q", err, want)
	}
}

func TestRemoval_UnknownNodesetMemberWasRemovedTooEarly(t *testing.T) {
	m := removedReplicaCluster()
	m.Logs[0][0].Nodeset = []uint32{1, 9}
	removal := removalOf(t, m.Capture(t), 9)
	if removal.Verdict != removable.RemovedTooEarly {
		t.Errorf("the verdict on N9 is %s, want %s", removal.Verdict, removable.RemovedTooEarly)
	}
	if removal.Class != cluster.Unknown {
		t.Errorf("the class of N9 is %v, want unknown", removal.Class)
	}
}

// Operators paste commands into a shell, so untrusted node names must not appear in them.
func TestRemoval_HostileNamesStayOutOfCommands(t *testing.T) {
	files := drainedCluster().Files()
	files["nodes_config.json"].Data = []byte(strings.Replace(string(files["nodes_config.json"].Data), `"name":"n4"`,
		`"name":"n4\nrm -rf $HOME"`, 1))
	for _, command := range stepLines(removalOf(t, readFiles(t, files), 4)) {
		if strings.ContainsAny(command, "\n$") {
			t.Errorf("a step is %q, want no line break or $ from the node's name", command)
		}
	}
}

// After one of three nodes is removed, both remaining nodes are single points of failure.
func TestRemoval_WarnsOfLostRedundancy(t *testing.T) {
	report := removalReport(t, openCapture(t, "healthy-3node-1.7.12"), "n2")
	want := &removable.RemainingRisk{
		CriticalForWrites: []cluster.NodeID{1, 3}, CriticalForMetadata: []cluster.NodeID{1, 3},
		Warning: "After the removal, losing N1 or N3 would prevent new log segments. " +
			"After the removal, losing N1 or N3 would break the metadata quorum.",
	}
	if diff := cmp.Diff(want, report.Nodes[0].RemainingRisk); diff != "" {
		t.Errorf("remaining risk without N2 mismatch (-want +got):\n%s", diff)
	}
	if report.JointRemoval != nil {
		t.Errorf("JointRemoval = %+v, want nil for a single node", report.JointRemoval)
	}
}

func TestRemoval_DoesNotWarnIfRedundancyRemains(t *testing.T) {
	s := openCapture(t, "removed-node-1.7.12/0-before")
	for name, node := range map[string]cluster.NodeID{"fourth log server": 4, "worker that stores no logs": 5} {
		t.Run(name, func(t *testing.T) {
			if got := removalOf(t, s, node).RemainingRisk; got != nil && got.Warning != "" {
				t.Errorf("removing %s has the warning %q, want none", node, got.Warning)
			}
		})
	}
}

// A node can be selected by its name, unless two nodes share that name.
func TestRemoval_SelectsNodesByName(t *testing.T) {
	for name, example := range map[string]struct{ nameOfN4, selector, want string }{
		"name":                 {nameOfN4: "n4", selector: "n4", want: "N4"},
		"id outranks name":     {nameOfN4: "N3", selector: "N3", want: "N3"},
		"name outranks number": {nameOfN4: "1", selector: "1", want: "N4"},
		"zone":                 {nameOfN4: "n4", selector: "zone:eu.a", want: "N1 N2"},
		"shared name": {
			nameOfN4: "n3", selector: "n3",
			want: `error: "n3" is the name of N3 and N4: use a node id instead; ` +
				`known nodes: n1 (N1), n2 (N2), n3 (N3) and n3 (N4)`,
		},
		"unknown name": {
			nameOfN4: "n4", selector: "n5",
			want: `error: "n5" is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE; ` +
				`known nodes: n1 (N1), n2 (N2), n3 (N3) and n4 (N4)`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := drainedCluster().Files()
			config := files["nodes_config.json"]
			config.Data = bytes.Replace(config.Data, []byte(`"name":"n4"`), []byte(`"name":"`+example.nameOfN4+`"`), 1)
			s := readFiles(t, files)
			answer, err := removable.NewRemovalReport("", s, invariant.IdleRules(), []string{example.selector})
			var names []string
			if err != nil {
				names = append(names, "error: "+err.Error())
			} else {
				for _, node := range answer.Nodes {
					names = append(names, node.Node.String())
				}
			}
			if got := strings.Join(names, " "); got != example.want {
				t.Errorf("NewRemovalReport(%q) selects %q, want %q", example.selector, got, example.want)
			}
		})
	}
}

// Trimming requires snapshots, which require a repository. The setup step appears only if a node
// reports that it has no repository.
func TestRemoval_RequiresSnapshotRepositoryForTrimming(t *testing.T) {
	row := func(node int, destination string) string {
		return fmt.Sprintf(`{"plain_node_id":"N%d","gen_node_id":"N%[1]d:1",`+
			`"key":"worker.snapshots.destination","value":%q}`, node, destination)
	}
	for _, example := range []struct {
		name    string
		nodeset []uint32
		config  string
		want    bool
	}{
		{"two nodes have no repository", []uint32{1, 2, 4},
			row(1, "null") + "," + row(2, `"s3://bucket"`) + "," + row(3, "null"), true},
		{"repository configured", []uint32{1, 2, 4}, row(1, `"s3://bucket"`), false},
		{"settings not captured", []uint32{1, 2, 4}, "", false},
		{"no segment needs trimming", []uint32{1, 2, 3}, row(1, "null") + "," + row(3, "null"), false},
	} {
		t.Run(example.name, func(t *testing.T) {
			m := drainedCluster()
			m.Logs[0][0].Nodeset = example.nodeset
			files := m.Files()
			if example.config != "" {
				files["sql-config.json"] = &fstest.MapFile{Data: []byte("[" + example.config + "]")}
			}
			got := actionsOf(removalOf(t, readFiles(t, files), 4).Steps)
			if slices.Contains(got, actions.ConfigureSnapshots) != example.want {
				t.Errorf("the steps are %v, want %s among them: %t", got, actions.ConfigureSnapshots, example.want)
			}
		})
	}
}

// A metadata cluster of three members keeps its size if a standby node can replace the leaving one.
func TestRemoval_ReplacesMetadataMember(t *testing.T) {
	const add, remove = "restatectl metadata-server add-node N4", "restatectl metadata-server remove-node N1"
	candidate := smallcluster.Node{
		ID: 4, Storage: "read-write", Worker: "active", Metadata: "standby", Roles: []string{"metadata-server"},
	}
	for name, change := range map[string]func(*smallcluster.Node){
		"candidate": func(*smallcluster.Node) {},
		"member":    func(n *smallcluster.Node) { n.Metadata = "member" },
		"removed":   func(n *smallcluster.Node) { n.Removed = true },
		"draining":  func(n *smallcluster.Node) { n.Worker, n.Roles = "draining", []string{"metadata-server", "worker"} },
		"read-only": func(n *smallcluster.Node) {
			n.Storage, n.Roles = "read-only", []string{"metadata-server", "log-server"}
		},
		"no server": func(n *smallcluster.Node) { n.Roles = []string{"worker"} },

		"candidate that has dropped roles": func(n *smallcluster.Node) { n.Storage, n.Worker = "read-only", "draining" },
	} {
		t.Run(name, func(t *testing.T) {
			m, other := drainedCluster(), candidate
			change(&other)
			m.Nodes[3] = other
			for i := range m.Nodes[:3] {
				m.Nodes[i].Metadata, m.Nodes[i].Roles = "member", []string{"metadata-server", "worker", "log-server"}
			}
			commands := stepCommands(removalOf(t, m.Capture(t), 1))
			if want := strings.HasPrefix(name, "candidate"); slices.Contains(commands, add) != want {
				t.Errorf("the commands are %q, want %q among them: %t", commands, add, want)
			}
			if !slices.Contains(commands, remove) {
				t.Errorf("the commands are %q, want %q among them", commands, remove)
			}
		})
	}
}

// An unreadable node entry may be a node or a tombstone.
func TestRemoval_UnreadableNodeEntryIsUndecided(t *testing.T) {
	m := drainedCluster()
	m.Nodes[3].Unreadable = true
	removal := removalOf(t, m.Capture(t), 4)
	if removal.Verdict != removable.RemovalUndecided {
		t.Errorf("removing N4 is %s, want %s", removal.Verdict, removable.RemovalUndecided)
	}
	if got := removal.Restatectl.Accepts; got != nil {
		t.Errorf("restatectl accepts: %t, want unknown", *got)
	}
	want := []string{"# Look up the node in the running cluster.", "restatectl nodes list"}
	if got := stepLines(removal); !slices.Equal(got, want) {
		t.Errorf("the steps are %q, want %q", got, want)
	}
}

// An unreadable log may reference any node.
func TestRemoval_UnreadableLogIsNeverSafe(t *testing.T) {
	files := drainedCluster().Files()
	logs := string(files["bifrost_config.json"].Data)
	for _, test := range []struct {
		name, entry, reason string
		want                removable.RemovalVerdict
	}{
		{"log is a number", `[1,7]`, "log entry 0", removable.RemovalUndecided},
		{"chain is a number", `[1,{"chain":7}]`, "chain of log 1", removable.RemovalUndecided},
		{"chain is empty", `[1,{"chain":[]}]`, "log 1 has no segment", removable.RemovalUndecided},
		// Restate cannot decode the parameters either, so no node may stop.
		{"invalid parameters", `[1,{"chain":[[1,{"index":0,"kind":"replicated","params":"x"}]]}]`,
			"in a segment of log 1", removable.RemovalBlocked},
	} {
		t.Run(test.name, func(t *testing.T) {
			files["bifrost_config.json"].Data = []byte(strings.Replace(logs, `"logs":[`, `"logs":[`+test.entry+",", 1))
			s, _ := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
			report := removalReport(t, s, "N4")
			if got := report.Nodes[0].Verdict; got != test.want {
				t.Errorf("removing N4 is %s, want %s", got, test.want)
			}
			if got := report.Nodes[0].Restatectl.Accepts; got != nil {
				t.Errorf("restatectl accepts: %t, want unknown", *got)
			}
			if len(report.Undecided) != 1 {
				t.Fatalf("Undecided = %+v, want one part", report.Undecided)
			}
			if got := report.Undecided[0].Reason; !strings.Contains(got, test.reason) {
				t.Errorf("the reason is %q, want one with %q", got, test.reason)
			}
		})
	}
}

// N4 is drained, so N3 is already the only writable node in its zone.
func TestRemoval_WarnsOfLastNodeInZone(t *testing.T) {
	m := drainedCluster()
	m.LogReplication = "{zone: 2}"
	risk := removalOf(t, m.Capture(t), 4).RemainingRisk
	if !slices.Equal(risk.CriticalForWrites, []cluster.NodeID{3}) {
		t.Errorf("CriticalForWrites = %v, want only N3", risk.CriticalForWrites)
	}
	const want = "With or without the removal, losing N3 would prevent new log segments."
	if risk.Warning != want {
		t.Errorf("the warning is %q, want %q", risk.Warning, want)
	}
}

// A partition table without a replication property requires one replica.
func TestRemoval_PartitionReplicationDefaultsToOne(t *testing.T) {
	m := drainedCluster()
	m.Nodes[1].Worker, m.Nodes[2].Worker = "draining", "disabled"
	files := m.Files()
	table := string(files["partition_table.json"].Data)
	for name, test := range map[string]struct{ replication, blockers string }{
		"two replicas":   {replication: `,"replication":{"limit":"{node: 2}"}`, blockers: "partition-capacity"},
		"no replication": {},
	} {
		t.Run(name, func(t *testing.T) {
			edited := regexp.MustCompile(`,"replication".*\}`).ReplaceAllString(table, test.replication+"}")
			files["partition_table.json"].Data = []byte(edited)
			if got := strings.Join(blockerSummaries(removalOf(t, readFiles(t, files), 4)), ", "); got != test.blockers {
				t.Errorf("the blockers are %q, want %q", got, test.blockers)
			}
		})
	}
}

// A report on all nodes has no steps, and lists only a few loglets for each blocker.
func TestRemoval_ReportOnAllNodesIsBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	first := removalReport(t, healthCapture(t, "captures/many-partitions-128-1.7.12")).Nodes[0]
	if first.Verdict != removable.RemovalBlocked {
		t.Errorf("removing %v is %s, want blocked", first.Node, first.Verdict)
	}
	if len(first.Steps) > 0 {
		t.Errorf("the steps for %v are %v, want none", first.Node, actionsOf(first.Steps))
	}
	for _, b := range first.Blockers {
		if len(b.Loglets) != min(b.Count, 8) && len(b.Partitions) != b.Count {
			t.Errorf("%s lists %d loglets and %d partitions, want %d loglets or %d partitions",
				b.Kind, len(b.Loglets), len(b.Partitions), min(b.Count, 8), b.Count)
		}
	}
}

func TestRemoval_ReportOnAllNodesSkipsSimulationInHugeCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	isTooLarge := func(u analyze.UndecidedPart) bool { return strings.HasPrefix(u.Reason, "the cluster is too large") }
	for nodes, want := range map[int]bool{5: false, 1100: true} {
		t.Run(fmt.Sprintf("%d nodes", nodes), func(t *testing.T) {
			made := testcluster.Cluster{Nodes: nodes, Logs: 1, Segments: 1}
			s, err := load.ReadFS("made up", made.FS(), made.MetadataFiles()...)
			if err != nil {
				t.Fatal(err)
			}
			report := removalReport(t, s)
			if slices.ContainsFunc(report.Undecided, isTooLarge) != want {
				t.Errorf("Undecided = %+v, want it to call the cluster too large: %t", report.Undecided, want)
			}
			if len(report.Nodes) != nodes {
				t.Errorf("the report has %d nodes, want %d", len(report.Nodes), nodes)
			}
		})
	}
}

// While a node is dead, the others may be critical. Their restart must come after the logs have
// moved off it, and needs a warning if a second node is dead.
func TestRemoval_DefersRestartsOfCriticalNodes(t *testing.T) {
	path := testpath.Captures("health/network/replaced-node-1-asked-removable.txtar")
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// the other tables show that N5 responds
	archive.Files = slices.DeleteFunc(archive.Files, func(f txtar.File) bool {
		return !strings.HasPrefix(f.Name, "metadata/") &&
			f.Name != "restatectl/sql-nodes.json" && f.Name != "restatectl/sql-config.json"
	})
	two := filepath.Join(t.TempDir(), "two.txtar")
	died := strings.NewReplacer(`"N5:1","state":"alive"`, `"N5:1","state":"dead"`, `"N5","gen_node_id":"N5:1","key"`,
		`"N1","gen_node_id":"N1:2","key"`).Replace(string(txtar.Format(archive)))
	if err := os.WriteFile(two, []byte(died), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, dead := range map[string]int{path: 1, two: 2} {
		t.Run(fmt.Sprintf("%d dead", dead), func(t *testing.T) {
			report := removalReport(t, testcapture.ReadFile(t, path), "N3")
			if got := report.Status.Unresponsive; len(got) != dead {
				t.Errorf("unresponsive nodes are %v, want %d", got, dead)
			}
			steps := report.Nodes[0].Steps
			indexOf := func(part string) int {
				i := slices.IndexFunc(steps, func(s actions.Step) bool {
					return strings.Contains(s.Do.String()+s.Command.String(), part)
				})
				if i < 0 {
					t.Fatalf("the steps are %v, want one with %q", actionsOf(steps), part)
				}
				return i
			}
			restart := indexOf("Choose one bucket URL")
			if restart < indexOf("logs reconfigure") {
				t.Errorf("the steps are %v, want the restart after the reconfiguration", actionsOf(steps))
			}
			if restart > indexOf("--trim-log") {
				t.Errorf("the steps are %v, want the restart before the trim", actionsOf(steps))
			}
			if got, want := steps[restart].Warning.String(), dead > 1; (len(steps[restart].Interruption.Nodes) > 0) != want {
				t.Errorf("the warning of the restart is %q, want downtime: %t", got, want)
			}
		})
	}
}

// removalFacts returns a line with what report says about its first node, apart from the blockers.
func removalFacts(report *removable.RemovalReport) string {
	removal, line := report.Nodes[0], "  "
	for _, undecided := range report.Undecided {
		line += fmt.Sprintf("undecided %s, ", undecided.Part)
	}
	if accepts := removal.Restatectl.Accepts; accepts != nil {
		line += fmt.Sprintf("restatectl accepts %t, ", *accepts)
	}
	if removal.RemainingRisk != nil && removal.RemainingRisk.Warning != "" {
		line += "a risk remains, "
	}
	return strings.TrimRight(line+"steps: "+facts.OfSteps(removal.Steps), " ") + "\n"
}

// The golden file records the blockers, restatectl prediction and removal steps for every node of
// every real capture. Steps that differ from earlier ones only in numbers are not repeated. Run
// with -update to regenerate it.
func TestRemoval_RealCaptures(t *testing.T) {
	all := testcapture.ReadAll(t)
	var text strings.Builder
	places, numbers := make(map[string]string), regexp.MustCompile(`( --log-id|[\d, -])+`)
	messages := make(map[string]bool)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(&text, "== %s\n", name)
		for node := range all[name].Nodes.All() {
			answer, err := removable.NewRemovalReport("", all[name], rules.All(), []string{node.ID.String()})
			if err != nil {
				t.Fatal(err)
			}
			removal, kinds := answer.Nodes[0], []string(nil)
			for _, b := range removal.Blockers {
				kinds = append(kinds, strings.TrimSuffix(fmt.Sprintf("%s %d", b.Kind, b.Count), " 0"))
				// an outage message only repeats the status headline
				if b.Kind != removable.BlockedByOutage {
					messages[fmt.Sprintf("%s: %s\n", b.Kind, regexp.MustCompile(`\d+`).ReplaceAllString(b.Message, "#"))] = true
				}
			}
			fmt.Fprintf(&text, "%s is %s: %s\n", removal.Node, removal.Verdict, strings.Join(kinds, ", "))
			if !facts.KeepsProse(name) {
				text.WriteString(removalFacts(answer))
				continue
			}
			for _, undecided := range answer.Undecided {
				fmt.Fprintf(&text, "  undecided %s: %s\n", undecided.Part, undecided.Reason)
			}
			if restatectl := removal.Restatectl; restatectl.Accepts == nil ||
				*restatectl.Accepts != (removal.Verdict == removable.RemovalSafe) {
				fmt.Fprintf(&text, "  restatectl finds %q\n", restatectl.Reason)
			}
			if removal.RemainingRisk != nil && removal.RemainingRisk.Warning != "" {
				fmt.Fprintf(&text, "  %s\n", removal.RemainingRisk.Warning)
			}
			steps := removal.Steps
			if now := planner.Steps(answer.Status); len(now) > 0 && len(steps) >= len(now) &&
				slices.EqualFunc(steps[:len(now)], now, actions.Step.Equal) {
				steps = slices.Concat([]actions.Step{{Do: message.New("All steps of the condition.")}}, steps[len(now):])
			}
			list := strings.Join(actions.FormatSteps(steps, "- "), "\n  ")
			if alike := numbers.ReplaceAllString(list, ""); places[alike] != "" {
				list = "steps like those of " + places[alike]
			} else {
				places[alike] = name + " " + removal.Node.String()
			}
			if len(steps) > 0 {
				fmt.Fprintf(&text, "  %s\n", list)
			}
		}
	}
	text.WriteString("== what is in the way\n" + strings.Join(slices.Sorted(maps.Keys(messages)), ""))
	testoutput.AssertGolden(t, "removable.txt", []byte(text.String()))
}

// The only usable replicas of a partition must not move or stop until a snapshot covers their
// records.
func TestRemoval_CreatesMissingSnapshotsFirst(t *testing.T) {
	removal := removalOf(t, healthCapture(t, "gray/gap-and-restart-1-before"), 1)
	if got, want := stepCommands(removal), "restatectl snapshots create 1 3 --request-timeout 3600000"; slices.Index(got, want) != 0 {
		t.Errorf("the commands are %q, want %q first", got, want)
	}
	if got, want := blockerSummaries(removal), "snapshot-missing 1 3"; !slices.Contains(got, want) {
		t.Errorf("the blockers are %q, want %q among them", got, want)
	}
}

// Two of three log servers are lost. No trim can be confirmed until one of them is provisioned
// again, and restatectl does not report that.
func TestRemoval_RestoresQuorumBeforeTrimming(t *testing.T) {
	s := healthCapture(t, "gray/two-nodes-replaced-2-trim-never-ends")
	for _, node := range []cluster.NodeID{3, 4} {
		want := []string{
			"restatectl --address http://127.0.0.1:22030/ status; restatectl --address http://127.0.0.1:22040/ status",
			"restatectl nodes set-storage-state --nodes N3 --storage-state provisioning --force",
			"env -u RESTATECTL_ADDRESS restatectl snapshots create 2 --trim-log --request-timeout 3600000 " +
				"--single-address http://127.0.0.1:22010/",
			"restate-lint removable " + node.String() + " NEW-CAPTURE",
		}
		got := stepCommands(removalOf(t, s, node))
		if diff := cmp.Diff(want, got[:min(len(got), len(want))]); diff != "" {
			t.Errorf("first commands to remove %v mismatch (-want +got):\n%s", node, diff)
		}
	}
}

// N4 is unresponsive, so removing two other members would break the metadata quorum.
func TestRemoval_SeveralNodesKeepMetadataQuorum(t *testing.T) {
	answer := removalReport(t, healthCapture(t, "network/restarted-behind-cut"), "N1", "N2")
	leave := 0
	for _, step := range slices.Concat(answer.Nodes[0].Steps, answer.Nodes[1].Steps) {
		if step.Action == actions.RemoveMetadataMember {
			leave++
		}
	}
	if leave > 1 {
		t.Errorf("%d nodes leave the metadata store, want at most one", leave)
	}
	if len(answer.JointRemoval.Blockers) == 0 {
		t.Error("the joint removal has no blocker, want at least one")
	}
}

// N2 is down, so N1 alone would have no quorum. The plan mentions the exit, but without its
// command.
func TestRemoval_PostponesMetadataExitUntilMembersAreBack(t *testing.T) {
	got := actionsOf(removalOf(t, healthCapture(t, "captures/faults-1.8.1-1-n2-killed"), 3).Steps)
	if slices.Contains(got, actions.RemoveMetadataMember) {
		t.Errorf("the steps are %v, want no %s", got, actions.RemoveMetadataMember)
	}
	if !slices.Contains(got, actions.CaptureAgain) {
		t.Errorf("the steps are %v, want %s among them", got, actions.CaptureAgain)
	}
}

// With packet loss on every link, it is unknown whether two of the three metadata servers would
// keep a quorum.
func TestRemoval_KeepsMetadataMemberIfQuorumIsUncertain(t *testing.T) {
	got := actionsOf(removalOf(t, healthCapture(t, "network/loss-everywhere"), 3).Steps)
	if slices.Index(got, actions.DiagnoseFlakyNode) != 0 {
		t.Errorf("the steps are %v, want %s first", got, actions.DiagnoseFlakyNode)
	}
	if slices.Contains(got, actions.RemoveMetadataMember) {
		t.Errorf("the steps are %v, want no %s", got, actions.RemoveMetadataMember)
	}
}

// Removing N3 restarts N1 and N2. Unless N3 votes in the metadata cluster again first, those
// restarts make partitions unavailable.
func TestRemoval_RejoinsStandbyMetadataServerFirst(t *testing.T) {
	got := actionsOf(removalOf(t, healthCapture(t, "gray/standby-metadata-server"), 3).Steps)
	if slices.Index(got, actions.RejoinMetadataStore) != 0 {
		t.Errorf("the steps are %v, want %s first", got, actions.RejoinMetadataStore)
	}
}

// A nodeset references N4, which is not registered. The reconfiguration that repairs this must
// wait until N3 is read-only, or it would place new segments on N3.
func TestRemoval_JointPlanIncludesRemovedNodes(t *testing.T) {
	m := &smallcluster.Cluster{LogReplication: "{node: 2}", PartitionReplication: "{node: 2}"}
	for _, id := range []uint32{1, 2, 3, 5} {
		m.Nodes = append(m.Nodes, smallcluster.Node{
			ID: id, Storage: "read-write", Worker: "active", Metadata: "member",
			Roles: []string{"worker", "log-server", "metadata-server", "admin"},
		})
	}
	m.Logs = [][]smallcluster.Segment{
		{{Replication: cluster.Replication{Node: 2}, Nodeset: []uint32{1, 2, 3}}},
		{{Replication: cluster.Replication{Node: 2}, Nodeset: []uint32{1, 2, 4}}},
	}
	m.Replicas = [][]uint32{{1, 2}, {1, 2}}
	answer := removalReport(t, m.Capture(t), "N3", "N4")
	if answer.JointRemoval == nil {
		t.Fatal("JointRemoval = nil, want a plan for both nodes")
	}
	var got []string
	for _, step := range answer.JointRemoval.Steps {
		switch step.Action {
		case actions.DrainLogServer, actions.MoveLogWrites, actions.RecheckRemovable:
			got = append(got, fmt.Sprint(step.Args.Nodes, step.Args.Logs))
		}
	}
	if want := []string{"[N3] []", "[] [0 1]", "[N3 N4] []"}; !slices.Equal(got, want) {
		t.Errorf("the drain, the reconfiguration and the next check apply to %q, want %q", got, want)
	}
}

// restatectl looks up each loglet by the id that its log and segment index imply, and panics if the
// loglet has another id. It skips the logs for a disabled log server.
func TestRemoval_PredictsPanicOnNonstandardLogletID(t *testing.T) {
	for storage, want := range map[string]removable.RestatectlReason{
		"read-only": removable.ReasonRestatectlPanics, "disabled": removable.ReasonStorageDisabled,
	} {
		t.Run(storage, func(t *testing.T) {
			m := drainedCluster()
			m.Nodes[3].Storage = storage
			s := m.Capture(t)
			s.Logs.Get(0).Segments[0].Loglet = cluster.NewLogletID(0, 9)
			got := removalOf(t, s, 4).Restatectl
			if got.Reason != want {
				t.Errorf("the reason of restatectl is %q, want %q", got.Reason, want)
			}
			if wantAccepts := want == removable.ReasonStorageDisabled; *got.Accepts != wantAccepts {
				t.Errorf("restatectl accepts: %t, want %t", *got.Accepts, wantAccepts)
			}
		})
	}
}

// The remaining log servers span enough zones, but Restate spreads a nodeset only over regions and
// may omit the only node of zone eu.b.
func TestRemoval_BlockedIfNodesetMaySpanTooFewZones(t *testing.T) {
	m := drainedCluster()
	m.LogReplication = "{region: 2, zone: 3}"
	for i, location := range []string{"eu.a", "eu.a", "eu.a", "us.a", "us.a", "us.a"} {
		m.Nodes = append(m.Nodes, smallcluster.Node{
			ID: uint32(5 + i), Storage: "read-write", Worker: "active", Metadata: "standby", Location: location,
			Roles: []string{"log-server"},
		})
	}
	removal := removalOf(t, m.Capture(t), 4)
	if got, want := blockerSummaries(removal), []string{"log-capacity"}; !slices.Equal(got, want) {
		t.Fatalf("the blockers are %q, want %q", got, want)
	}
	const want = "may select the remaining read-write log servers from too few zones"
	if got := removal.Blockers[0].Message; !strings.Contains(got, want) {
		t.Errorf("the blocker is %q, want it to contain %q", got, want)
	}
}

// N4 is drained, and its removal is safe unless the change casts doubt on the evidence.
func TestRemoval_IsNotSafeWithDoubtfulEvidence(t *testing.T) {
	t.Run("epoch metadata without replica sets", func(t *testing.T) {
		s := drainedCluster().Capture(t)
		s.Epochs[0].Current = nil
		if got := removalOf(t, s, 4); got.Verdict == removable.RemovalSafe {
			t.Error("removing N4 is safe, want any other verdict")
		}
	})
	t.Run("documents of two clusters", func(t *testing.T) {
		files := drainedCluster().Files()
		const settings = `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"another"}]`
		files["sql-config.json"] = &fstest.MapFile{Data: []byte(settings)}
		s, err := load.ReadFS("mixed", files, slices.Sorted(maps.Keys(files))...)
		if err != nil {
			t.Fatal(err)
		}
		got, err := removable.NewRemovalReport("", s, rules.All(), []string{"N4"})
		if err != nil {
			t.Fatal(err)
		}
		if got.Nodes[0].Verdict == removable.RemovalSafe {
			t.Error("removing N4 is safe, want any other verdict")
		}
		if want := "two clusters"; !strings.Contains(fmt.Sprint(got.Undecided), want) {
			t.Errorf("Undecided = %+v, want a reason with %q", got.Undecided, want)
		}
	})
}
