package retire

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// TrimAction returns the action to trim logs, which must be in ascending order. All logs are trimmed if
// logs is empty or the captured log metadata is incomplete.
func TrimAction(s *snapshots.Snapshot, logs ...cluster.LogID) actions.Action {
	if !s.IsFullyCaptured(documents.BifrostConfig) {
		logs = nil
	}
	return actions.TrimLogs.For(message.Args{Logs: logs, Partitions: PartitionsOf(s, logs)})
}

// PartitionsOf returns the partitions that read logs, in ascending order.
func PartitionsOf(s *snapshots.Snapshot, logs []cluster.LogID) (ids []cluster.PartitionID) {
	for _, log := range logs {
		ids = append(ids, s.Partitions.IDOfLog(log))
	}
	return lists.SortedUnion(ids)
}

// Segments returns the actions that take segments out of their chains: the logs whose open
// segment is among them get a new one, and all their logs are trimmed.
func Segments(s *snapshots.Snapshot, segments noderefs.Segments) actions.List {
	if len(segments) == 0 {
		return nil
	}
	return append(moveWrites(segments), TrimAction(s, segments.Logs()...))
}

// Node returns the actions that remove all references to a node, so that other nodes lead and
// run its partitions and no log segment depends on it. refs is the node's entry in index.
func Node(s *snapshots.Snapshot, index *noderefs.Index, refs *noderefs.NodeRefs) actions.List {
	replicas := slices.Concat(refs.CurrentReplicaOf, refs.NextReplicaOf)
	list := slices.Concat(
		actions.UnpinLeader.UnlessEmpty(message.Partitions(refs.PinnedLeaderOf...)),
		actions.UnfreezeLeadership.UnlessEmpty(message.Partitions(refs.FrozenLeaderOf...)),
		moveWrites(slices.Concat(refs.Nodesets.Filter(noderefs.Open), refs.SequencerOf.Filter(noderefs.Open))),
	)
	if len(replicas) > 0 {
		list = append(list, actions.AwaitPartitionsMoved.For(message.Nodes(refs.ID)))
	}
	if logs := lists.SortedUnion(refs.Nodesets.Logs(), index.LocalSegments.Logs()); len(logs) > 0 {
		list = append(list, TrimAction(s, logs...))
	}
	return list
}

// Roles is like Node, for a node that stays in the cluster and only gives up the given roles. A log
// server leaves its nodesets. A worker leaves its partitions, and the local segments, which only
// workers store. The other roles have no references.
func Roles(s *snapshots.Snapshot, index *noderefs.Index, refs *noderefs.NodeRefs, roles []cluster.Role) actions.List {
	uses := noderefs.NodeRefs{ID: refs.ID}
	if slices.Contains(roles, cluster.RoleWorker) {
		uses = *refs
		uses.Nodesets, uses.SequencerOf = nil, nil
	} else {
		index = new(noderefs.Index)
	}
	if slices.Contains(roles, cluster.RoleLogServer) {
		uses.Nodesets = refs.Nodesets
	}
	return Node(s, index, &uses)
}

// moveWrites returns the action that gives a new segment to each log whose open one is among
// segments. The list is empty if there is no such log.
func moveWrites(segments noderefs.Segments) actions.List {
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(segments.Filter(noderefs.Open).Logs()...))
}
