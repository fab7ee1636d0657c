package durability_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A change alters a fact of a cluster, for one row of a table.
type change func(*groundTruth)

type (
	nodeIDs    = []cluster.NodeID
	replicaRow = evidence.ProcessorStatus
	serverRow  = evidence.LogletWorker
)

const yes, no, unknown = durability.Yes, durability.No, durability.Unknown

// modelAfter returns the model of a healthy cluster of three nodes after the changes. Before them,
// the log has the LSNs 1 to 100, and is trimmed up to a snapshot at 30. The leader N1 has flushed
// its replica up to 80, the follower N2 up to 20, and N3 has no replica.
func modelAfter(t *testing.T, changes ...change) *durability.Model {
	t.Helper()
	truth := healthyGroundTruth(3, durability.Balanced, true)
	all(changes...)(truth)
	return durability.New(truth.capture(t), func(cluster.PartitionID, cluster.NodeID) bool { return truth.isOpening })
}

func all(changes ...change) change {
	return func(truth *groundTruth) {
		for _, apply := range changes {
			apply(truth)
		}
	}
}

func unchanged(*groundTruth)                {}
func justStarted(truth *groundTruth)        { truth.isOpening = true }
func repositoryCaptured(truth *groundTruth) { truth.repositoryCaptured = true }
func noRepository(truth *groundTruth) {
	truth.hasRepository, truth.snapshot, truth.archived = false, 0, 0
}
func twoEndpoints(truth *groundTruth) { truth.endpoints = map[int]string{1: "http://a"} }
func singleNode(truth *groundTruth)   { *truth = *healthyGroundTruth(1, "", true) }

func trimmedTo(lsn int) change { return func(truth *groundTruth) { truth.trimPoint = lsn } }
func snapshotAt(lsn int) change {
	return func(truth *groundTruth) { truth.snapshot, truth.archived = lsn, lsn }
}

func inMode(mode durability.Mode) change {
	return func(truth *groundTruth) { truth.mode = string(mode) }
}

// replicaAt gives node a replica. In a trimmed log, one that has applied nothing is starting.
func replicaAt(node, applied, durable int) change {
	return func(truth *groundTruth) { truth.replicas[node] = store{applied, durable} }
}

func markedAsLost(nodes ...int) change {
	return func(truth *groundTruth) {
		truth.dataLoss = make(map[int]bool)
		for _, node := range nodes {
			truth.dataLoss[node] = true
		}
	}
}

// threeSegments divides the log into the sealed segments 1 to 40 and 41 to 80, and an open one.
func threeSegments(truth *groundTruth) {
	truth.segments = []segment{
		{base: 1, end: 41, sequencer: 1, stored: map[int]int{1: 40, 2: 40, 3: 40}},
		{base: 41, end: 81, sequencer: 1, stored: map[int]int{1: 40, 2: 40, 3: 40}},
		{base: 81, end: 101, sequencer: 1, stored: map[int]int{1: 20, 2: 20, 3: 20}},
	}
}

// stored sets how many records of a segment N1, N2 and so on have. Further nodes leave its nodeset.
func stored(index int, counts ...int) change {
	return func(truth *groundTruth) {
		clear(truth.segments[index].stored)
		for i, count := range counts {
			truth.segments[index].stored[i+1] = count
		}
	}
}

func sequencedBy(index, node int) change {
	return func(truth *groundTruth) { truth.segments[index].sequencer = node }
}

func inCapture(edit func(*evidence.Capture)) change {
	return func(truth *groundTruth) { truth.edits = append(truth.edits, edit) }
}

func inSegment(index int, edit func(*snapshots.Segment)) change {
	return inCapture(func(c *evidence.Capture) { edit(&c.Logs.Get(0).Segments[index]) })
}

func ofKind(index int, kind snapshots.LogletKind) change {
	return inSegment(index, func(s *snapshots.Segment) {
		s.Kind, s.Placement, s.Sequencer = kind, nil, cluster.GenerationalNodeID{}
	})
}

func inNode(node cluster.NodeID, edit func(*snapshots.Node)) change {
	return inCapture(func(c *evidence.Capture) { edit(c.Nodes.Get(node)) })
}

func draining(node cluster.NodeID) change {
	return inNode(node, func(n *snapshots.Node) { n.WorkerState = cluster.WorkerDraining })
}

func onlyAdmin(node cluster.NodeID) change {
	return inNode(node, func(n *snapshots.Node) { n.Roles = []cluster.Role{cluster.RoleAdmin} })
}

func inReplica(node int, edit func(*replicaRow)) change {
	return inCapture(func(c *evidence.Capture) { edit(&c.Live.Processors[node-1]) })
}

func parked(node int, reason string) change {
	return inReplica(node, func(r *replicaRow) { r.BrokenReason = reason })
}

func reportsStatus(node int, status cluster.ReplayStatus) change {
	return inReplica(node, func(r *replicaRow) { r.ReplayStatus = status })
}

var noReplicaRows = inCapture(func(c *evidence.Capture) { c.Live.Processors = nil })

// inServerRows edits the rows that nodes report for the segment with the given index.
func inServerRows(index cluster.SegmentIndex, edit func(*serverRow), nodes ...cluster.NodeID) change {
	return inCapture(func(c *evidence.Capture) {
		for i, row := range c.Live.Loglets {
			if row.Loglet == cluster.NewLogletID(0, index) && slices.Contains(nodes, row.Node.ID) {
				edit(&c.Live.Loglets[i])
			}
		}
	})
}

func noServerRows(index cluster.SegmentIndex, nodes ...cluster.NodeID) change {
	return inCapture(func(c *evidence.Capture) {
		c.Live.Loglets = slices.DeleteFunc(c.Live.Loglets, func(row serverRow) bool {
			return row.Loglet == cluster.NewLogletID(0, index) && slices.Contains(nodes, row.Node.ID)
		})
	})
}

func setting(key, value string, nodes ...cluster.NodeID) change {
	return inCapture(func(c *evidence.Capture) {
		for _, node := range nodes {
			c.Live.SettingsOf(key)[node-1].Value = value
		}
	})
}

func destination(value string, nodes ...cluster.NodeID) change {
	return setting(evidence.SettingSnapshotDestination, value, nodes...)
}

func noSettings(nodes ...cluster.NodeID) change {
	return inCapture(func(c *evidence.Capture) {
		isOfNodes := func(s evidence.Setting) bool { return slices.Contains(nodes, s.Node) }
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, isOfNodes)
	})
}

func replicaSet(version cluster.Version, nodes ...cluster.NodeID) change {
	current := &snapshots.PartitionConfiguration{Version: version, ReplicaSet: nodes}
	return inCapture(func(c *evidence.Capture) { c.Epochs = []*snapshots.Epoch{{Current: current}} })
}
