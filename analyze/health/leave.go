package health

import (
	"slices"

	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// ToLeave is what has to be done before nothing needs a node: other nodes lead and run its partitions, and no log has a segment that counts on it.
// The copies of its records may be lost, or out of reach.
func ToLeave(now *Status, index *noderefs.Index, n *noderefs.Node, lost bool) ActionSet {
	s, needs := now.Evidence().Snapshot, make(ActionSet)
	replicas := distinct(slices.Concat(n.Current, n.Next))
	held := those(replicas, func(id cluster.PartitionID) bool { return s.Epoch(id).PlacementFreeze != nil })
	needs.Add(Unpin, Partitions(n.Pinned...))
	needs.Add(UnfreezeLeadership, Partitions(n.Frozen...))
	needs.Add(UnfreezePlacement, Partitions(held...))
	needs.Add(WriteElsewhere, Logs(slices.Concat(n.Nodesets, n.Sequences).Only(noderefs.Open).Logs()...))
	if len(replicas) > 0 {
		needs[PartitionsMove] = Nodes(n.ID)
	}
	if named := slices.Concat(n.Nodesets, index.Local).Logs(); len(named) > 0 {
		trim := Trim
		if lost {
			trim = NewCopies
		}
		needs.AddTrim(trim, s, named...)
		if down := TrimsWaitFor(s, now, named); len(down) > 0 {
			needs.AddStart(now, down[0].ID)
			needs[ComeBackEmpty] = Nodes(down[0].ID)
		}
	}
	return needs
}

// TrimsWaitFor are the nodes that are down, and without which some of the given logs cannot be trimmed. There are none where something else is in the way, or
// during an outage: its steps come first.
func TrimsWaitFor(s *snapshots.Snapshot, now *Status, logs []cluster.LogID) []*snapshots.Node {
	if now.Service == Outage || len(now.Untrimmable()) == 0 {
		return nil
	}
	waits := func(log cluster.LogID) bool {
		return slices.Contains(logs, log) && slices.Contains(now.Untrimmable(), log)
	}
	index := noderefs.To(s, now.Unresponsive...)
	return s.Nodes.Registered(func(n *snapshots.Node) bool {
		return slices.ContainsFunc(index.Of(n.ID).Nodesets.Logs(), waits)
	})
}
