package snapshots

import (
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/stores/wire"
)

// runModes and replayStates are named as in the tables.
var (
	runModes     = map[uint64]cluster.Mode{1: "leader", 2: "follower"}
	replayStates = map[uint64]cluster.ReplayStatus{1: "starting", 2: "active", 3: "catching_up"}
)

// clusterState reads what the cluster controller knows of nodes and their processors, which is a part of what the tables say: a ClusterState, in
// protobuf.
func (r *resultReader) clusterState(encoded []byte, at int64) {
	state := wire.Protobuf(encoded)
	for _, entry := range state.Messages(4) {
		of, known := r.result(tableOfKind(LiveNodes), at), entry.Message(2)
		alive, node := known.Message(1), LiveNode{row: row{document: of.Document, offset: at}, ID: cluster.NodeID(entry.Number(1))}
		if r.live.rows() >= maxRows {
			of.damage("the cluster state has too many nodes")
			break
		}
		switch {
		case known.Content(1) != nil:
			node.State, node.Generation = Alive, uint32(alive.Message(1).Number(2))
		case known.Content(2) != nil:
			node.State = Dead
		}
		r.live.Nodes = append(r.live.Nodes, node)
		for _, entry := range alive.Messages(3) {
			of, said := r.result(tableOfKind(LiveProcessors), at), entry.Message(2)
			if r.live.rows() >= maxRows {
				of.damage("the cluster state has too many partitions")
				break
			}
			r.live.Processors = append(r.live.Processors, Processor{
				row:          row{document: of.Document, offset: at},
				Partition:    cluster.PartitionID(entry.Number(1)),
				Node:         cluster.GenerationalNodeID{ID: node.ID, Generation: node.Generation},
				Effective:    runModes[said.Number(3)],
				ReplayStatus: replayStates[said.Number(9)],
				LeaderEpoch:  cluster.LeaderEpoch(said.Message(4).Number(1)),
				Applied:      cluster.LSN(said.Message(6).Number(1)),
				Archived:     cluster.LSN(said.Message(12).Number(1)),
				Idle:         r.live.idle(timestamp(said.Message(1)), timestamp(said.Message(7))),
			})
		}
	}
	if state.Err() != nil && len(r.live.Nodes) > 0 {
		r.result(tableOfKind(LiveNodes), at).damage("the cluster state is damaged")
	}
}

// timestamp reads a google.protobuf.Timestamp; the zero time where there is none.
func timestamp(m wire.Message) time.Time {
	if m.Number(1) == 0 {
		return time.Time{}
	}
	return time.Unix(int64(m.Number(1)), int64(m.Number(2))).UTC()
}
