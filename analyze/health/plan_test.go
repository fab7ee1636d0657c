package health_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// mends are the steps that bring back nodes, or rid them of what keeps them from their part.
var mends = []remediation.ActionID{
	remediation.StartNodes, remediation.StartAnyNode, remediation.StartIfExited, remediation.DiagnoseCrashLoop, remediation.FixNodeReachability, remediation.FreeDiskSpace, remediation.AddLogServerRole,
	remediation.DiagnoseUnreadyReplicas, remediation.RestartNodes,
}

// open are the steps after which nobody knows yet what to do: somebody has to find out, and ask again. So are those that no need has.
var open = []remediation.ActionID{
	"", remediation.ProbeNodes, remediation.RestoreNetwork, remediation.DiagnosePartitionStart, remediation.RepairLogMetadata, remediation.CaptureSeparately, remediation.CollectDataDirs, remediation.FindOfflineNodes,
	remediation.UndoDowngrade, remediation.StartNewerRelease, remediation.RestoreNodeName, remediation.RestoreMetadataStore, remediation.CreateMissingSnapshots, remediation.RestoreOldDisk, remediation.LowerLogReplication,
	remediation.UnfreezeLeadership, remediation.EnableLogServerReads, remediation.KillInvocation, remediation.AwaitStartup, remediation.SaveCachedMetadata, remediation.RepairStoredDocument,
}

// restarts are the steps for which nodes that run have to restart.
var restarts = []remediation.ActionID{remediation.FreeDiskSpace, remediation.AddLogServerRole, remediation.RestoreNodeName}

var nodeIDs = regexp.MustCompile(`\bN(\d+)\b`)

func nodesIn(t testing.TB, text string) (ids []cluster.NodeID) {
	t.Helper()
	for _, name := range nodeIDs.FindAllString(text, -1) {
		id, err := cluster.ParseNodeID(name)
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	return ids
}

// Whoever does what is printed ends with a cluster that works, or was told that somebody has to find out more.
func TestPlansEndInAWorkingCluster(t *testing.T) {
	for _, s := range slices.Concat(samples(t, "captures"), samples(t, "trials"), samples(t, "gray")) {
		t.Run(s.name, func(t *testing.T) {
			snapshot := s.read(t, false)
			play(t, snapshot)
			for _, node := range snapshot.EffectiveMetadata().Nodes.Registered(func(*snapshots.Node) bool { return true }) {
				play(t, snapshot, node.ID)
			}
		})
	}
}

// The same with several nodes lost at once, in clusters with other faults: full disks, cut links, copies that are not ready, lost data.
func TestPlansForSeveralFaultsEndInAWorkingCluster(t *testing.T) {
	all := slices.Concat(samples(t, "captures"), samples(t, "trials"), samples(t, "gray"))
	rapid.Check(t, func(r *rapid.T) {
		s := rapid.SampledFrom(all).Draw(r, "cluster")
		snapshot := s.read(t, false)
		var silent []cluster.NodeID
		for _, node := range snapshot.EffectiveMetadata().Nodes.Registered(func(*snapshots.Node) bool { return true }) {
			if rapid.Bool().Draw(r, node.ID.String()) {
				silent = append(silent, node.ID)
			}
		}
		t.Run(s.name, func(t *testing.T) { play(t, snapshot, silent...) })
	})
}

func TestPlansEndInAWorkingClusterInMadeUpOnes(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		number := func(most int, name string) int { return rapid.IntRange(0, most).Draw(r, name) }
		made := testcluster.Cluster{
			Seed: uint64(number(1000, "seed")), Nodes: 1 + number(7, "nodes"), Removed: number(2, "removed"), Zones: number(3, "zones"),
			Members: 1 + number(6, "members"), SealedEvery: number(3, "sealed"), Unknown: number(2, "unknown"),
		}
		snapshot, err := load.Read("made-up", made.FS(), files(made.FS())...)
		if err != nil {
			t.Fatal(err)
		}
		var silent []cluster.NodeID
		for _, i := range rapid.Permutation([]int{1, 2, 3, 4, 5, 6, 7, 8}).Draw(r, "silent")[:number(8, "dead")] {
			silent = append(silent, cluster.NodeID(i))
		}
		play(t, snapshot, silent...)
	})
}

// play does what is printed for a cluster in which some nodes were lost, on paper.
func play(t *testing.T, s *snapshots.Snapshot, silent ...cluster.NodeID) {
	t.Helper()
	now := remediation.Diagnose(s, silent...)
	agree(t, s, now)
	repair, ends := sim.Repair{}, true
	for _, step := range now.Steps {
		nodes := nodesIn(t, step.Do.String())
		if step.Action == remediation.StartAnyNode {
			for _, id := range nodes {
				if later := after(sim.Repair{Nodes: []cluster.NodeID{id}}, s, silent...); !works(s, later) {
					t.Errorf("without %v, %s is not enough", now.Unresponsive, id)
				}
			}
		}
		if _, needed, found := strings.Cut(step.Warning.String(), "Do not stop "); found && strings.Contains(needed, "while another node is down") {
			for _, id := range living(s, now) {
				if !slices.Contains(nodesIn(t, needed), id) && remediation.Diagnose(s, append(slices.Clone(silent), id)...).Service == health.Outage {
					t.Errorf("without %v, nobody says that %v must keep running: %s", silent, id, step.Warning)
				}
			}
		}
		if slices.Contains(restarts, step.Action) && !strings.Contains(step.Warning.String(), "While ") {
			before := after(repair, s, silent...)
			for _, id := range nodes {
				meanwhile := after(repair, s, append(slices.Clone(silent), id)...)
				for partition := range s.EffectiveMetadata().Partitions.All() {
					if before.Answers(partition.ID) && !meanwhile.Answers(partition.ID) {
						t.Errorf("without %v, nobody says that partition %d stops while %v restarts", silent, partition.ID, id)
					}
				}
			}
		}
		switch {
		case slices.Contains(open, step.Action):
			ends = false
		case slices.Contains(mends, step.Action):
			repair.Nodes = append(repair.Nodes, nodes...)
		case strings.HasPrefix(step.Command.String(), "restatectl logs reconfigure"):
			repair.Logs = now.Logs.Stopped
		case step.Action == remediation.StartOtherNodes:
			repair.Nodes = append(repair.Nodes, now.Unresponsive...)
		}
	}
	later := after(repair, s, silent...)
	if later == nil || !ends {
		return
	}
	for _, id := range now.Logs.Stopped {
		if !later.Writes(id) {
			t.Errorf("without %v, log %d is still closed after the last step: %+v", silent, id, now.Steps)
		}
	}
	for _, id := range now.Partitions.Stopped {
		if !later.Answers(id) {
			t.Errorf("without %v, partition %d still does not answer after the last step: %+v", silent, id, now.Steps)
		}
	}
}

// works reports whether nothing in a cluster stands still.
func works(s *snapshots.Snapshot, c *repaired) bool {
	for log := range s.EffectiveMetadata().Logs.All() {
		if !c.Writes(log.ID) {
			return false
		}
	}
	for partition := range s.EffectiveMetadata().Partitions.All() {
		if !c.Answers(partition.ID) {
			return false
		}
	}
	return c.Changes()
}

func living(s *snapshots.Snapshot, now *remediation.Diagnosis) (ids []cluster.NodeID) {
	for _, node := range s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool { return !now.IsUnresponsive(n.ID) }) {
		ids = append(ids, node.ID)
	}
	return ids
}

// N1 has the only copies of two partitions that are ready. Here its disk is full, too.
func TestASnapshotComesBeforeARestart(t *testing.T) {
	path := "testdata/gray/last-ready-copy.txtar"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	full := regexp.MustCompile(`("plain_node_id":"N1".*"accepting_writes":)true`).ReplaceAll(data, []byte("${1}false"))
	snapshot := newSample(t, path, txtar.Parse(full)).read(t, false)
	play(t, snapshot)
	var order []string
	for _, step := range remediation.Diagnose(snapshot).Steps {
		order = append(order, strings.Fields(step.Do.String())[0])
		if step.Action == remediation.FreeDiskSpace && !strings.Contains(step.Warning.String(), "While N1 restarts, partitions 1, 3 do not answer.") {
			t.Errorf("nobody says what stops while N1 restarts: %q", step.Warning)
		}
	}
	if !slices.Equal(order, []string{"Create", "Free"}) {
		t.Errorf("the steps are %q", order)
	}
}

// N2 lacks records that it had confirmed before it restarted.
func TestARestoredDiskIsReplaced(t *testing.T) {
	path := "testdata/gray/no-log-server-role-1-running.txtar"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	older := regexp.MustCompile(`("gen_node_id":"N2:3".*"local_tail":)4(\d\d,.*"sequencer":"N2:2")`).ReplaceAll(data, []byte("${1}1${2}"))
	for text, want := range map[string]bool{string(data): false, string(older): true} {
		steps := remediation.Diagnose(newSample(t, path, txtar.Parse([]byte(text))).read(t, false)).Steps
		if got := slices.ContainsFunc(steps, func(s remediation.Step) bool { return strings.Contains(s.Do.String(), "N2, whose disk was restored") }); got != want {
			t.Errorf("a step to replace N2: %t, want %t: %+v", got, want, steps)
		}
	}
}

// A node without records of older segments was down while others wrote them, or it lost its disk. It was up if it sequenced one of them itself.
func TestANodeWithoutRecordsMayHaveBeenAway(t *testing.T) {
	path := "../../rules/testdata/log-server-data-loss/emptied.txtar"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lost := newSample(t, path, txtar.Parse(data)).read(t, false)
	emptied, _ := lost.WipedLogServers()
	if len(emptied) != 1 || remediation.Diagnose(lost).Data != health.AtRisk {
		t.Fatalf("emptied are %v, data is %s", emptied, remediation.Diagnose(lost).Data)
	}
	for id := range emptied {
		others := regexp.MustCompile(`(sequencer[\\]*": ?[\\]*")`+id.String()+`:`).ReplaceAll(data, []byte("${1}N99:"))
		c := remediation.Diagnose(newSample(t, path, txtar.Parse(others)).read(t, false))
		asks := slices.ContainsFunc(c.Steps, func(s remediation.Step) bool {
			return strings.HasPrefix(s.Do.String(), id.String()) && strings.HasPrefix(s.Command.String(), "restatectl replicated-loglet digest ")
		})
		if c.Data != health.UndecidedData || !asks {
			t.Errorf("data is %s: %+v", c.Data, c.Steps)
		}
	}
}
