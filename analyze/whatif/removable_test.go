package whatif_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sebdah/goldie/v2"
	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func removalOf(t *testing.T, s *evidence.Capture, id cluster.NodeID) whatif.NodeRemoval {
	t.Helper()
	answer, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), []string{id.String()})
	if err != nil {
		t.Fatal(err)
	}
	if len(answer.Nodes) != 1 {
		t.Fatalf("%d answers", len(answer.Nodes))
	}
	return answer.Nodes[0]
}

// blockerSummaries returns each blocker as its kind followed by its loglets or partitions: "kind",
// "kind 0_0 1_0" or "kind 2 3".
func blockerSummaries(removal whatif.NodeRemoval) (list []string) {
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
		verdict  whatif.RemovalVerdict
		blockers []string
		accepts  bool
		ground   whatif.RestatectlReason
		printed  []string // messages that restatectl printed
	}{
		{"0-before", 4, whatif.RemovalBlocked,
			[]string{"storage-state", "worker-state", "nodeset-open 0_8 3_5", "nodeset-sealed 0_0 1_0 2_0 3_0",
				"sequencer 0_8 3_5", "replica-set 0 2 3"}, false, whatif.ReasonStorageReadWrite, []string{readWriteRefusal}},
		{"1-read-only", 4, whatif.RemovalBlocked, []string{sealed}, false, whatif.ReasonUsedByLoglet,
			[]string{loglet2Refusal, loglet1Refusal}},
		{"2-gone", 4, whatif.RemovalBlocked, []string{sealed}, false, whatif.ReasonUsedByLoglet, []string{loglet2Refusal}},
		{"3-disabled", 4, whatif.RemovalBlocked, []string{sealed}, true, whatif.ReasonStorageDisabled, nil},
		{"4-tombstone", 4, whatif.RemovedTooEarly, []string{sealed}, true, whatif.ReasonNotRegistered, nil},
		{"0-before", 5, whatif.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, whatif.ReasonNone, nil},
		{"1-read-only", 5, whatif.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, whatif.ReasonNone, nil},
		{"2-gone", 5, whatif.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, whatif.ReasonNone, nil},
		{"3-disabled", 5, whatif.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, whatif.ReasonNone, nil},
		{"4-tombstone", 5, whatif.RemovalBlocked, []string{"worker-state", "replica-set 1"}, true, whatif.ReasonNone, nil},
	} {
		t.Run(fmt.Sprintf("%s/%v", example.step, example.node), func(t *testing.T) {
			s := openCapture(t, "removed-node-1.7.12/"+example.step)
			removal := removalOf(t, s, example.node)
			if removal.Verdict != example.verdict || !slices.Equal(blockerSummaries(removal), example.blockers) {
				t.Errorf("got %s, blocked by %q\nwant %s, %q", removal.Verdict, blockerSummaries(removal),
					example.verdict, example.blockers)
			}
			answer := removal.Restatectl
			if *answer.Accepts != example.accepts || answer.Reason != example.ground {
				t.Errorf("got %v on ground %q, want %v, %q", *answer.Accepts, answer.Reason, example.accepts, example.ground)
			}
			for _, message := range example.printed {
				if !slices.Contains(answer.Refusals, message) {
					t.Errorf("restatectl printed %q, got %q", message, answer.Refusals)
				}
			}
			if example.accepts != (len(answer.Refusals) == 0) || !slices.IsSorted(answer.Refusals) {
				t.Errorf("accepts %v with refusals %q", example.accepts, answer.Refusals)
			}
			if example.ground == whatif.ReasonUsedByLoglet && len(answer.Refusals) != 4 {
				t.Errorf("one message for each of four logs may be printed, got %q", answer.Refusals)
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

// stepLines returns the removal steps as printed lines.
func stepLines(removal whatif.NodeRemoval) []string {
	return actions.FormatSteps(removal.Steps, "# ")
}

// stepCommands returns the shell commands of the removal steps.
func stepCommands(removal whatif.NodeRemoval) (commands []string) {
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
		"restatectl snapshots create 0-3 --trim-log",
		"restate-lint removable N4 NEW-CAPTURE",
	}
	if !slices.Equal(stepCommands(removal), want) {
		t.Errorf("got:\n%s", strings.Join(stepLines(removal), "\n"))
	}
	for name, s := range map[string]*evidence.Capture{
		"unknown": openCapture(t, "unknown-node-1.7.12/b-tail-segment"),
		"zones":   openCapture(t, "zone-aware-1.7.12/0-healthy"),
	} {
		answer, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range answer.Nodes {
			for _, command := range stepLines(removalOf(t, s, node.Node)) {
				if regexp.MustCompile(`metadata (put|patch)|--force`).MatchString(command) {
					t.Errorf("%s: %s is told to %s", name, node.Node, command)
				}
			}
		}
	}
}

// N4 is the pinned leader of partition 3 and the frozen leader of partition 5, and is in the frozen
// placement of partition 2.
func TestRemoval_BlockedByPartitionPolicies(t *testing.T) {
	removal := removalOf(t, openCapture(t, "placement-policies-1.7.12/1-policies"), 4)
	for _, want := range []string{"replica-set 2 3 5", "leadership-pin 3", "leadership-freeze 5"} {
		if !slices.Contains(blockerSummaries(removal), want) {
			t.Errorf("%s is missing: %q", want, blockerSummaries(removal))
		}
	}
	for _, want := range []string{
		"restatectl partitions leadership unpin 3",
		"restatectl partitions leadership unfreeze 5",
		"restatectl partitions placement unfreeze 2",
	} {
		if !slices.Contains(stepLines(removal), want) {
			t.Errorf("%s is missing:\n%s", want, strings.Join(stepLines(removal), "\n"))
		}
	}
}

// Log ids in a command are merged into ranges. Too many ranges collapse into one that spans them
// all.
func TestRemoval_MergesLogIDsIntoRanges(t *testing.T) {
	for _, example := range []struct {
		every, logs int
		want        string
	}{
		{2, 8, "restatectl logs reconfigure --log-id 0 --log-id 2 --log-id 4 --log-id 6"},
		{1, 8, "restatectl logs reconfigure --log-id 0-7"},
	} {
		m := drainedCluster()
		segment := m.logs[0][0]
		m.logs = nil
		for log := range example.logs {
			segment.nodeset = []uint32{1, 2, 3}
			if log%example.every == 0 {
				segment.nodeset = []uint32{1, 2, 4}
			}
			m.logs = append(m.logs, []syntheticSegment{segment})
		}
		if got := stepCommands(removalOf(t, m.snapshot(t), 4)); !slices.Contains(got, example.want) {
			t.Errorf("got %s\nwant %s", got, example.want)
		}
	}
}

// drainedCluster returns smallCluster plus a node N4 that is read-only, draining, and not
// referenced by any metadata.
func drainedCluster() *syntheticCluster {
	m := smallCluster()
	m.logs[0][0].nodeset = []uint32{1, 2, 3}
	m.nodes = append(m.nodes, syntheticNode{
		id:       4,
		storage:  "read-only",
		worker:   "draining",
		metadata: "standby",
		location: "eu.b",
		roles:    []string{"worker", "log-server"},
	})
	return m
}

func TestRemoval_DrainedNodeIsSafe(t *testing.T) {
	removal := removalOf(t, drainedCluster().snapshot(t), 4)
	if removal.Verdict != whatif.RemovalSafe || len(removal.Blockers) > 0 || !*removal.Restatectl.Accepts {
		t.Errorf("got %+v", removal)
	}
	want := []string{
		"# First: Check that all nodes are up (N1, N2, N3 and N4). If not, stop here and check a full capture.", "restatectl status",
		"# Stop N4, and keep it stopped, so that no supervisor restarts it. For pods, see `restate-lint explain kubernetes`.",
		"# Remove N4 from the cluster. Then delete its volume: a new server cannot start on the old data.", "restatectl nodes remove --nodes N4"}
	if !slices.Equal(stepLines(removal), want) {
		t.Errorf("got %q, want %q", stepLines(removal), want)
	}
}

func TestRemoval_ReportsEveryBlockerKind(t *testing.T) {
	for _, example := range []struct {
		name   string
		change func(*syntheticCluster)
		want   string
	}{
		{"storage state", func(m *syntheticCluster) { m.nodes[3].storage = "read-write" }, "storage-state; refuses: " + readWriteRefusal},
		{"worker state", func(m *syntheticCluster) { m.nodes[3].worker = "active" }, "worker-state; accepts"},
		{"replica set", func(m *syntheticCluster) { m.replicas[0] = []uint32{1, 4} }, "replica-set 0; accepts"},
		{"frozen leadership", func(m *syntheticCluster) {
			m.replicas[0], m.frozenPartitions = []uint32{4, 1}, []int{0}
		}, "outage, replica-set 0, leadership-freeze 0; accepts"},
		{"metadata membership", func(m *syntheticCluster) {
			m.nodes[3].metadata, m.nodes[3].roles = "member", []string{"metadata-server"}
		}, "metadata-member; refuses: metadata server is an active member"},
		{"membership without the role", func(m *syntheticCluster) {
			m.nodes[3].metadata = "member"
		}, "; accepts"},
		{"nodeset", func(m *syntheticCluster) { m.logs[0][0].nodeset = []uint32{1, 2, 4} },
			"nodeset-open 0_0; refuses: log server is part of a node set of loglet 0_0. You need to trim this loglet before disabling the log server"},
		{"nodeset of a disabled node", func(m *syntheticCluster) {
			m.logs[0][0].nodeset = []uint32{1, 2, 4}
			m.nodes[3].storage = "disabled"
		}, "start-unsafe, nodeset-open 0_0; accepts"},
		{"last of a role", func(m *syntheticCluster) { m.nodes[3].roles = []string{"admin"} }, "last-of-role; accepts"},
		{"log capacity", func(m *syntheticCluster) { m.nodes[1].storage, m.nodes[2].storage = "read-only", "gone" },
			"log-capacity; accepts"},
		{"log capacity in zones", func(m *syntheticCluster) {
			m.logReplication = "{zone: 2}"
			m.nodes[2].storage = "read-only"
		}, "log-capacity; accepts"},
		{"partition capacity", func(m *syntheticCluster) {
			m.nodes[1].worker, m.nodes[2].worker = "draining", "disabled"
		}, "partition-capacity; accepts"},
		{"capacity that the node does not give", func(m *syntheticCluster) {
			m.nodes[3].roles = []string{"admin"}
			m.nodes[0].roles = append(m.nodes[0].roles, "admin")
			m.nodes[1].storage, m.nodes[2].storage, m.nodes[3].storage = "read-only", "gone", "provisioning"
		}, "; accepts"},
	} {
		m := drainedCluster()
		example.change(m)
		removal := removalOf(t, m.snapshot(t), 4)
		got := strings.Join(blockerSummaries(removal), ", ") + "; "
		if *removal.Restatectl.Accepts {
			got += "accepts"
		} else {
			got += "refuses: " + strings.Join(removal.Restatectl.Refusals, " or ")
		}
		if got != example.want {
			t.Errorf("%s: got %s\nwant %s", example.name, got, example.want)
		}
		mayVote := m.nodes[3].metadata == "member"
		if (removal.Verdict == whatif.RemovalSafe) != (len(removal.Blockers) == 0 && !mayVote) {
			t.Errorf("%s: %s with %d blockers", example.name, removal.Verdict, len(removal.Blockers))
		}
	}
}

func TestRemoval_LocalLogletsBlockEveryNode(t *testing.T) {
	m := drainedCluster()
	files := m.files()
	logs := strings.Replace(string(files["bifrost_config.json"].Data), `"logs":[`, `"logs":[
 [7,{"chain":[[1,{"index":0,"kind":"local","params":"30064771072"}]]}],`, 1)
	read := func(logs string) whatif.NodeRemoval {
		files["bifrost_config.json"].Data = []byte(logs)
		var names []string
		for name := range files {
			names = append(names, name)
		}
		s, err := load.ReadFS("made up", files, names...)
		if err != nil {
			t.Fatal(err)
		}
		return removalOf(t, s, 4)
	}
	removal := read(logs)
	if got := removal.Restatectl.Refusals; removal.Verdict != whatif.RemovalBlocked ||
		!slices.Equal(blockerSummaries(removal), []string{"local-loglet 7_0"}) ||
		!slices.Equal(got, []string{"loglet 7_0 of kind local requires node N4. You need to trim this loglet before disabling the node"}) {
		t.Errorf("got %+v", removal)
	}
	// restatectl reports only one segment of each log.
	m.logs[0][0].nodeset = []uint32{1, 4}
	both := strings.Replace(string(m.files()["bifrost_config.json"].Data), `[1,{"index":0,"kind":"replicated"`,
		`[1,{"index":0,"kind":"local","params":"7"}],[5,{"index":1,"kind":"replicated"`, 1)
	if got := read(both).Restatectl; got.Reason != whatif.ReasonUsedByLoglet || len(got.Refusals) != 1 {
		t.Errorf("got %+v", got)
	}
	removal = read(regexp.MustCompile(`"default_provider":\{.*?\}\}`).ReplaceAllString(logs, `"default_provider":"local"`))
	if got := removal.Restatectl; got.Reason != whatif.ReasonDefaultProvider ||
		!slices.Equal(got.Refusals, []string{"current default loglet provider 'local', does not support disabling nodes"}) {
		t.Errorf("got %+v", got)
	}
}

func TestRemoval_MissingEvidenceIsNeverSafe(t *testing.T) {
	for _, document := range []string{"bifrost_config.json", "pp_epoch_0.json", "partition_table.json"} {
		files := drainedCluster().files()
		delete(files, document)
		var names []string
		for name := range files {
			names = append(names, name)
		}
		s, err := load.ReadFS("made up", files, names...)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), []string{"N4"})
		if err != nil {
			t.Fatal(err)
		}
		if removal := answer.Nodes[0]; removal.Verdict != whatif.RemovalUndecided || len(answer.Undecided) == 0 {
			t.Errorf("without %s: %s, undecided %+v", document, removal.Verdict, answer.Undecided)
		} else if accepts := removal.Restatectl.Accepts; (accepts == nil) != (document == "bifrost_config.json") {
			t.Errorf("without %s: restatectl accepts %v", document, accepts)
		}
	}
}

func TestRemoval_TombstonesAndUnknownNodes(t *testing.T) {
	m := drainedCluster()
	m.nodes[3].removed = true
	removal := removalOf(t, m.snapshot(t), 4)
	if removal.Verdict != whatif.RemovalSafe || removal.Class != cluster.Removed || len(stepLines(removal)) > 0 ||
		!*removal.Restatectl.Accepts {
		t.Errorf("a tombstone that nothing names: %+v", removal)
	}
	m.replicas[0] = []uint32{1, 4}
	removal = removalOf(t, m.snapshot(t), 4)
	if removal.Verdict != whatif.RemovedTooEarly || len(stepLines(removal)) == 0 {
		t.Errorf("a tombstone in a replica set: %+v", removal)
	}
	if _, err := whatif.NewRemovalReport("", m.snapshot(t), invariant.IdleRules(), []string{"N9"}); err == nil ||
		err.Error() != "N9: not in the nodes configuration or in any nodeset; known nodes: n1 (N1), n2 (N2) and n3 (N3)" {
		t.Errorf("a stranger: %v", err)
	}
	m.logs[0][0].nodeset = []uint32{1, 9}
	if removal := removalOf(t, m.snapshot(t), 9); removal.Verdict != whatif.RemovedTooEarly || removal.Class != cluster.Unknown {
		t.Errorf("an unknown member: %+v", removal)
	}
}

// Operators paste commands into a shell, so untrusted node names must not appear in them.
func TestRemoval_HostileNamesStayOutOfCommands(t *testing.T) {
	files := drainedCluster().files()
	files["nodes_config.json"].Data = []byte(strings.Replace(string(files["nodes_config.json"].Data), `"name":"n4"`,
		`"name":"n4\nrm -rf $HOME"`, 1))
	var names []string
	for name := range files {
		names = append(names, name)
	}
	s, err := load.ReadFS("made up", files, names...)
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range stepLines(removalOf(t, s, 4)) {
		if strings.ContainsAny(command, "\n$") {
			t.Errorf("got %q", command)
		}
	}
}

// After one of three nodes is removed, both remaining nodes are single points of failure.
func TestRemoval_WarnsOfLostRedundancy(t *testing.T) {
	answer, err := whatif.NewRemovalReport("", openCapture(t, "healthy-3node-1.7.12"), invariant.IdleRules(), []string{"n2"})
	if err != nil {
		t.Fatal(err)
	}
	want := &whatif.RemainingRisk{
		CriticalForWrites: []cluster.NodeID{1, 3}, CriticalForMetadata: []cluster.NodeID{1, 3},
		Warning: "After the removal, losing N1 or N3 would prevent new log segments. " +
			"After the removal, losing N1 or N3 would break the metadata quorum. Consider adding a node first.",
	}
	if got := answer.Nodes[0].RemainingRisk; !reflect.DeepEqual(got, want) || answer.JointRemoval != nil {
		t.Errorf("got %+v", got)
	}
	// a fourth log server, and a worker that stores no logs
	for _, node := range []string{"N4", "N5"} {
		answer, err := whatif.NewRemovalReport("", openCapture(t, "removed-node-1.7.12/0-before"), invariant.IdleRules(), []string{node})
		if err != nil {
			t.Fatal(err)
		}
		if got := answer.Nodes[0].RemainingRisk; got != nil && got.Warning != "" {
			t.Errorf("without %s: %+v", node, got)
		}
	}
}

// A node is critical for writes after a removal exactly if no nodeset can be selected without both
// nodes.
func TestRemoval_AgreesWithNodesetSelection(t *testing.T) {
	t.Parallel()
	warned, spared := 0, 0
	property.Check(t, func(t *rapid.T) {
		m := drawCluster(t)
		m.logReplication = rapid.SampledFrom([]string{"{node: 1}", "{node: 2}", "{node: 3}", "{node: 2, zone: 2}",
			"{node: 3, zone: 2, region: 2}"}).Draw(t, "provider")
		for i, node := range m.nodes {
			if !slices.Contains(node.roles, "metadata-server") { // the state member would leave the quorum unknown
				m.nodes[i].metadata = "standby"
			}
		}
		s := m.snapshot(t)
		replication := s.Logs.DefaultProvider.Replication
		removedTogether := make(map[[2]string]bool)
		chosen := func(words ...string) whatif.NodeSelection {
			answer, err := whatif.NewReplicationReport("", s, replication, words)
			if err != nil {
				t.Fatal(err)
			}
			return answer.Logs
		}
		for i, leaves := range m.nodes {
			if leaves.removed {
				continue
			}
			name := cluster.NodeID(leaves.id).String()
			answer, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), []string{name})
			if err != nil {
				t.Fatal(err)
			}
			got := answer.Nodes[0].RemainingRisk
			if got == nil {
				if leaves.storage == "read-write" || len(leaves.roles) > 1 {
					t.Errorf("without %s: nothing is said", name)
				}
				continue
			}
			left := chosen(name)
			if (got.CriticalForWrites != nil) != left.Possible {
				t.Errorf("without %s: %+v, but possible %v", name, got, left.Possible)
			}
			for _, other := range m.nodes {
				word := cluster.NodeID(other.id).String()
				if other.removed || other.id == leaves.id {
					continue
				}
				both := chosen(name, word)
				if left.Possible && slices.Contains(got.CriticalForWrites, cluster.NodeID(other.id)) == both.Possible {
					t.Errorf("without %s: %+v, but without %s as well: %v", name, got, word, both.Possible)
				}
				pair := [2]string{min(name, word), max(name, word)}
				if removedTogether[pair] {
					continue
				}
				removedTogether[pair] = true
				together, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), []string{name, word})
				if err != nil {
					t.Fatal(err)
				}
				holds := leaves.storage == "read-write" || other.storage == "read-write" ||
					slices.Contains(leaves.roles, "log-server") || slices.Contains(other.roles, "log-server")
				if short := slices.ContainsFunc(together.JointRemoval.Blockers, func(b whatif.Blocker) bool {
					return b.Kind == whatif.BlockedByLogCapacity
				}); short != (holds && !both.Possible) {
					t.Errorf("without %s and %s: %+v, but possible %v", name, word, together.JointRemoval, both.Possible)
				}
			}
			members, votes := 0, 0
			for k, other := range m.nodes {
				if k == i || other.removed || other.metadata != "member" {
					continue
				}
				members++
				if slices.Contains(other.roles, "metadata-server") && other.storage != "data-loss" {
					votes++
				}
			}
			if fragile := votes == members/2+1; (len(got.CriticalForMetadata) > 0) != fragile {
				t.Errorf("without %s: %+v of %d members", name, got, members)
			}
			if got.Warning == "" {
				spared++
			} else {
				warned++
			}
		}
	})
	if warned == 0 || spared == 0 {
		t.Errorf("%d warnings, and %d times none", warned, spared)
	}
}

// A node can be selected by its name, unless two nodes share that name.
func TestRemoval_SelectsNodesByName(t *testing.T) {
	m := drainedCluster()
	files := m.files()
	config := string(files["nodes_config.json"].Data)
	read := func(config string) *evidence.Capture {
		files["nodes_config.json"].Data = []byte(config)
		s, err := load.ReadFS("made up", files, "nodes_config.json", "bifrost_config.json", "pp_epoch_0.json", "partition_table.json")
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for _, example := range []struct{ config, word, want string }{
		{config, "n4", "N4"},
		{strings.Replace(config, `"name":"n4"`, `"name":"N3"`, 1), "N3", "N3"},
		{strings.Replace(config, `"name":"n4"`, `"name":"1"`, 1), "1", "N1"},
		{strings.Replace(config, `"name":"n4"`, `"name":"n3"`, 1), "n3",
			`error: "n3" is the name of N3 and N4: use a node id instead; known nodes: n1 (N1), n2 (N2), n3 (N3) and n3 (N4)`},
		{config, "zone:eu.a", "N1 N2"},
		{config, "n5", `error: "n5" is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE; ` +
			`known nodes: n1 (N1), n2 (N2), n3 (N3) and n4 (N4)`},
	} {
		answer, err := whatif.NewRemovalReport("", read(example.config), invariant.IdleRules(), []string{example.word})
		var names []string
		if err != nil {
			names = append(names, "error: "+err.Error())
		} else {
			for _, node := range answer.Nodes {
				names = append(names, node.Node.String())
			}
		}
		if got := strings.Join(names, " "); got != example.want {
			t.Errorf("%s: got %s\nwant %s", example.word, got, example.want)
		}
	}
}

// Trimming requires snapshots, which require a repository. The setup step appears only if a node
// reports that it has no repository.
func TestRemoval_RequiresSnapshotRepositoryForTrimming(t *testing.T) {
	setsDestination := func(step actions.Step) bool {
		return step.Action == actions.ConfigureSnapshots
	}
	row := func(node int, destination string) string {
		return fmt.Sprintf(`{"plain_node_id":"N%d","gen_node_id":"N%[1]d:1","key":"worker.snapshots.destination","value":%q}`, node, destination)
	}
	for _, example := range []struct {
		nodeset []uint32
		config  string
		want    bool
	}{
		{[]uint32{1, 2, 4}, row(1, "null") + "," + row(2, `"s3://bucket"`) + "," + row(3, "null"), true},
		{[]uint32{1, 2, 4}, row(1, `"s3://bucket"`), false},
		{[]uint32{1, 2, 4}, "", false},
		// no segment needs trimming
		{[]uint32{1, 2, 3}, row(1, "null") + "," + row(3, "null"), false},
	} {
		m := drainedCluster()
		m.logs[0][0].nodeset = example.nodeset
		files := m.files()
		if example.config != "" {
			files["sql-config.json"] = &fstest.MapFile{Data: []byte("[" + example.config + "]")}
		}
		s, err := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
		if err != nil {
			t.Fatal(err)
		}
		if removal := removalOf(t, s, 4); slices.ContainsFunc(removal.Steps, setsDestination) != example.want {
			t.Errorf("%v with %s: got\n%s", example.nodeset, example.config, strings.Join(stepLines(removal), "\n"))
		}
	}
}

// A metadata cluster of three members keeps its size if a standby node can replace the leaving one.
func TestRemoval_ReplacesMetadataMember(t *testing.T) {
	candidate := syntheticNode{id: 4, storage: "read-write", worker: "active", metadata: "standby", roles: []string{"metadata-server"}}
	for name, change := range map[string]func(*syntheticNode){
		"candidate": func(*syntheticNode) {},
		"member":    func(n *syntheticNode) { n.metadata = "member" },
		"removed":   func(n *syntheticNode) { n.removed = true },
		"draining":  func(n *syntheticNode) { n.worker = "draining" },
		"read-only": func(n *syntheticNode) { n.storage = "read-only" },
		"no server": func(n *syntheticNode) { n.roles = []string{"worker"} },
	} {
		m, other := drainedCluster(), candidate
		change(&other)
		m.nodes[3] = other
		for i := range m.nodes[:3] {
			m.nodes[i].metadata, m.nodes[i].roles = "member", []string{"metadata-server", "worker", "log-server"}
		}
		commands := stepCommands(removalOf(t, m.snapshot(t), 1))
		if slices.Contains(commands, "restatectl metadata-server add-node N4") != (name == "candidate") ||
			!slices.Contains(commands, "restatectl metadata-server remove-node N1") {
			t.Errorf("%s: %q", name, commands)
		}
	}
}

// An unreadable node entry may be a node or a tombstone, and an unreadable log may reference any
// node.
func TestRemoval_UnreadableMetadataIsUndecided(t *testing.T) {
	m := drainedCluster()
	m.nodes[3].unreadable = true
	removal := removalOf(t, m.snapshot(t), 4)
	if want := []string{"# Look up the node in the running cluster.", "restatectl nodes list"}; removal.Verdict != whatif.RemovalUndecided ||
		removal.Restatectl.Accepts != nil || !slices.Equal(stepLines(removal), want) {
		t.Errorf("an entry: %+v", removal)
	}
	files := drainedCluster().files()
	logs := string(files["bifrost_config.json"].Data)
	for damage, reason := range map[string]string{
		`"logs":[[1,7],`:            "log entry 0",
		`"logs":[[1,{"chain":7}],`:  "segments of log 1",
		`"logs":[[1,{"chain":[]}],`: "segments of log 1",
		`"logs":[[1,{"chain":[[1,{"index":0,"kind":"replicated","params":"x"}]]}],`: "segments of log 1",
	} {
		files["bifrost_config.json"].Data = []byte(strings.Replace(logs, `"logs":[`, damage, 1))
		s, _ := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
		answer, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), []string{"N4"})
		if err != nil {
			t.Fatal(err)
		}
		want := whatif.RemovalUndecided
		if strings.Contains(damage, "params") { // Restate cannot decode that either, so no node may stop
			want = whatif.RemovalBlocked
		}
		if got := answer.Nodes[0].Verdict; got != want {
			t.Errorf("%s: the removal is %s, want %s", damage, got, want)
		}
		if got := answer.Nodes[0].Restatectl.Accepts; got != nil {
			t.Errorf("%s: restatectl accepts: %t, want unknown", damage, *got)
		}
		if len(answer.Undecided) != 1 {
			t.Fatalf("%s: Undecided = %+v, want one part", damage, answer.Undecided)
		}
		if got := answer.Undecided[0].Reason; !strings.Contains(got, reason) {
			t.Errorf("%s: the reason is %q, want one with %q", damage, got, reason)
		}
	}
}

// N4 is drained, so N3 is already the only writable node in its zone.
func TestRemoval_WarnsOfLastNodeInZone(t *testing.T) {
	m := drainedCluster()
	m.logReplication = "{zone: 2}"
	if got := removalOf(t, m.snapshot(t), 4).RemainingRisk; !slices.Equal(got.CriticalForWrites, []cluster.NodeID{3}) ||
		got.Warning != "With or without the removal, losing N3 would prevent new log segments. Consider adding a node first." {
		t.Errorf("got %+v", got)
	}
}

// A partition table without a replication property requires one replica.
func TestRemoval_PartitionReplicationDefaultsToOne(t *testing.T) {
	m := drainedCluster()
	m.nodes[1].worker, m.nodes[2].worker = "draining", "disabled"
	files := m.files()
	table := string(files["partition_table.json"].Data)
	for replication, want := range map[string]string{`,"replication":{"limit":"{node: 2}"}`: "partition-capacity", "": ""} {
		files["partition_table.json"].Data = []byte(regexp.MustCompile(`,"replication".*\}`).ReplaceAllString(table, replication+"}"))
		s, err := load.ReadFS("made up", files, slices.Collect(maps.Keys(files))...)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(blockerSummaries(removalOf(t, s, 4)), ", "); got != want {
			t.Errorf("with %q: %q, want %q", replication, got, want)
		}
	}
}

// A report on all nodes lists only a few loglets for each blocker, and skips the simulation in very
// large clusters.
func TestRemoval_ReportOnAllNodesIsBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	capture := testcapture.ReadFile(t, testpath.Captures("health/captures/many-partitions-128-1.7.12.txtar"))
	answer, err := whatif.NewRemovalReport("", capture, invariant.IdleRules(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if first := answer.Nodes[0]; first.Verdict != whatif.RemovalBlocked || len(first.Steps) > 0 {
		t.Errorf("%v is %s, with %d steps", first.Node, first.Verdict, len(first.Steps))
	}
	for _, b := range answer.Nodes[0].Blockers {
		if len(b.Loglets) != min(b.Count, 8) && len(b.Partitions) != b.Count {
			t.Errorf("%s names %d of %d", b.Kind, len(b.Loglets), b.Count)
		}
	}
	for nodes, known := range map[int]bool{5: true, 1100: false} {
		made := testcluster.Cluster{Nodes: nodes, Logs: 1, Segments: 1}
		s, err := load.ReadFS("made up", made.FS(), made.MetadataFiles()...)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := whatif.NewRemovalReport("", s, invariant.IdleRules(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if isUndecided := slices.ContainsFunc(answer.Undecided, func(u analyze.UndecidedPart) bool {
			return strings.HasPrefix(u.Reason, "the cluster is too large")
		}); isUndecided == known || len(answer.Nodes) != nodes {
			t.Errorf("%d nodes: undecided %+v", nodes, answer.Undecided)
		}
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
		return !strings.HasPrefix(f.Name, "metadata/") && f.Name != "restatectl/sql-nodes.json" && f.Name != "restatectl/sql-config.json"
	})
	two := filepath.Join(t.TempDir(), "two.txtar")
	died := strings.NewReplacer(`"N5:1","state":"alive"`, `"N5:1","state":"dead"`, `"N5","gen_node_id":"N5:1","key"`,
		`"N1","gen_node_id":"N1:2","key"`).Replace(string(txtar.Format(archive)))
	if err := os.WriteFile(two, []byte(died), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, dead := range map[string]int{path: 1, two: 2} {
		answer, err := whatif.NewRemovalReport("", testcapture.ReadFile(t, path), invariant.IdleRules(), []string{"N3"})
		if err != nil {
			t.Fatal(err)
		}
		place := func(part string) int {
			return slices.IndexFunc(answer.Nodes[0].Steps, func(s actions.Step) bool {
				return strings.Contains(s.Do.String()+s.Command.String(), part)
			})
		}
		restart := place("restart them one at a time")
		if len(answer.Status.Unresponsive) != dead || restart < place("logs reconfigure") ||
			restart > place("--trim-log") || (answer.Nodes[0].Steps[restart].Warning.String() == "") != (dead == 1) {
			t.Errorf("without %v: the steps are %+v", answer.Status.Unresponsive, answer.Nodes[0].Steps)
		}
	}
}

// removalFacts returns a line with what report says about its first node, apart from the blockers.
func removalFacts(report *whatif.RemovalReport) string {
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
			answer, err := whatif.NewRemovalReport("", all[name], rules.All(), []string{node.ID.String()})
			if err != nil {
				t.Fatal(err)
			}
			removal, kinds := answer.Nodes[0], []string(nil)
			for _, b := range removal.Blockers {
				kinds = append(kinds, strings.TrimSuffix(fmt.Sprintf("%s %d", b.Kind, b.Count), " 0"))
				// an outage message only repeats the status headline
				if b.Kind != whatif.BlockedByOutage {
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
				*restatectl.Accepts != (removal.Verdict == whatif.RemovalSafe) {
				fmt.Fprintf(&text, "  restatectl finds %q\n", restatectl.Reason)
			}
			if removal.RemainingRisk != nil && removal.RemainingRisk.Warning != "" {
				fmt.Fprintf(&text, "  %s\n", removal.RemainingRisk.Warning)
			}
			steps := removal.Steps
			if now := remediation.Steps(answer.Status); len(now) > 0 && len(steps) >= len(now) &&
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
	goldie.New(t, goldie.WithFixtureDir("testdata/golden"), goldie.WithNameSuffix(".txt"),
		goldie.WithDiffEngine(goldie.ClassicDiff)).Assert(t, "removable", []byte(text.String()))
}

// The only usable replicas of a partition must not move or stop until a snapshot covers their
// records.
func TestRemoval_CreatesMissingSnapshotsFirst(t *testing.T) {
	removal := removalOf(t, testcapture.ReadFile(t, testpath.Captures("health/gray/gap-and-restart-1-before.txtar")), 1)
	if got := stepCommands(removal); got[0] != "restatectl snapshots create 1 3" ||
		!slices.Contains(blockerSummaries(removal), "snapshot-missing 1 3") {
		t.Errorf("blocked by %q, got:\n%s", blockerSummaries(removal), strings.Join(got, "\n"))
	}
}

// Two of three log servers are lost. No trim can be confirmed until one of them is provisioned
// again, and restatectl does not report that.
func TestRemoval_RestoresQuorumBeforeTrimming(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/gray/two-nodes-replaced-2-trim-never-ends.txtar"))
	for _, node := range []cluster.NodeID{3, 4} {
		want := []string{
			"restatectl --address http://127.0.0.1:22030/ status; restatectl --address http://127.0.0.1:22040/ status",
			"restatectl nodes set-storage-state --nodes N3 --storage-state provisioning --force",
			"restatectl snapshots create 2 --trim-log",
			"restate-lint removable " + node.String() + " NEW-CAPTURE",
		}
		if got := stepCommands(removalOf(t, s, node)); len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
			t.Errorf("%v: got:\n%s", node, strings.Join(got, "\n"))
		}
	}
}

// N4 is unresponsive, so removing two other members would break the metadata quorum.
func TestRemoval_SeveralNodesKeepMetadataQuorum(t *testing.T) {
	answer, err := whatif.NewRemovalReport("",
		testcapture.ReadFile(t, testpath.Captures("health/network/restarted-behind-cut.txtar")), invariant.IdleRules(), []string{"N1", "N2"})
	if err != nil {
		t.Fatal(err)
	}
	leave := 0
	for _, step := range slices.Concat(answer.Nodes[0].Steps, answer.Nodes[1].Steps) {
		if step.Action == actions.RemoveMetadataMember {
			leave++
		}
	}
	if leave > 1 || len(answer.JointRemoval.Blockers) == 0 {
		t.Errorf("%d nodes leave the store, and in the way of both is %v", leave, answer.JointRemoval.Blockers)
	}
}

// N2 is down, so N1 alone would have no quorum. The plan mentions the exit, but without its
// command.
func TestRemoval_PostponesMetadataExitUntilMembersAreBack(t *testing.T) {
	steps := removalOf(t, testcapture.ReadFile(t, testpath.Captures("health/captures/faults-1.8.1-1-n2-killed.txtar")), 3).Steps
	has := func(kind actions.Kind) bool {
		return slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == kind })
	}
	if has(actions.RemoveMetadataMember) || !has(actions.CaptureAgain) {
		t.Errorf("the steps are %+v", steps)
	}
}

// With packet loss on every link, it is unknown whether two of the three metadata servers would
// keep a quorum.
func TestRemoval_KeepsMetadataMemberIfQuorumIsUncertain(t *testing.T) {
	steps := removalOf(t, testcapture.ReadFile(t, testpath.Captures("health/network/loss-everywhere.txtar")), 3).Steps
	if steps[0].Action != actions.DiagnoseFlakyNode ||
		slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == actions.RemoveMetadataMember }) {
		t.Errorf("the steps are %+v", steps)
	}
}

// Removing N3 restarts N1 and N2. Unless N3 votes in the metadata cluster again first, those
// restarts make partitions unavailable.
func TestRemoval_RejoinsStandbyMetadataServerFirst(t *testing.T) {
	steps := removalOf(t, testcapture.ReadFile(t, testpath.Captures("health/gray/standby-metadata-server.txtar")), 3).Steps
	if steps[0].Action != actions.RejoinMetadataStore {
		t.Errorf("the first step is %s", steps[0].Do)
	}
}

// A nodeset references N4, which is not registered. The reconfiguration that repairs this must
// wait until N3 is read-only, or it would place new segments on N3.
func TestRemoval_JointPlanIncludesRemovedNodes(t *testing.T) {
	m := &syntheticCluster{logReplication: "{node: 2}", partitionReplication: "{node: 2}"}
	for _, id := range []uint32{1, 2, 3, 5} {
		m.nodes = append(m.nodes, syntheticNode{
			id: id, storage: "read-write", worker: "active", metadata: "member",
			roles: []string{"worker", "log-server", "metadata-server", "admin"},
		})
	}
	m.logs = [][]syntheticSegment{
		{{cluster.Replication{Node: 2}, []uint32{1, 2, 3}}},
		{{cluster.Replication{Node: 2}, []uint32{1, 2, 4}}},
	}
	m.replicas = [][]uint32{{1, 2}, {1, 2}}
	answer, err := whatif.NewRemovalReport("", m.snapshot(t), invariant.IdleRules(), []string{"N3", "N4"})
	if err != nil || answer.JointRemoval == nil {
		t.Fatalf("got %+v, %v", answer, err)
	}
	var got []string
	for _, step := range answer.JointRemoval.Steps {
		if step.Action == actions.DrainLogServer || step.Action == actions.MoveLogWrites ||
			step.Action == actions.RecheckRemovable {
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
	for storage, want := range map[string]whatif.RestatectlReason{
		"read-only": whatif.ReasonRestatectlPanics, "disabled": whatif.ReasonStorageDisabled,
	} {
		m := drainedCluster()
		m.nodes[3].storage = storage
		s := m.snapshot(t)
		s.Logs.Get(0).Segments[0].Loglet = cluster.NewLogletID(0, 9)
		if got := removalOf(t, s, 4).Restatectl; got.Reason != want || *got.Accepts != (want == whatif.ReasonStorageDisabled) {
			t.Errorf("%s: got %+v", storage, got)
		}
	}
}

// The remaining log servers span enough zones, but Restate spreads a nodeset only over regions and
// may omit the only node of zone eu.b.
func TestRemoval_BlockedIfNodesetMaySpanTooFewZones(t *testing.T) {
	m := drainedCluster()
	m.logReplication = "{region: 2, zone: 3}"
	for i, location := range []string{"eu.a", "eu.a", "eu.a", "us.a", "us.a", "us.a"} {
		m.nodes = append(m.nodes, syntheticNode{
			id: uint32(5 + i), storage: "read-write", worker: "active", metadata: "standby", location: location, roles: []string{"log-server"},
		})
	}
	removal := removalOf(t, m.snapshot(t), 4)
	if !slices.Equal(blockerSummaries(removal), []string{"log-capacity"}) ||
		!strings.Contains(fmt.Sprint(removal.Blockers), "may select the remaining read-write log servers from too few zones") {
		t.Errorf("got %+v", removal.Blockers)
	}
}
