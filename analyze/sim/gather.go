package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// NewEvidence reads the evidence. Without a list of nodes there are none.
func NewEvidence(s *snapshots.Snapshot) *Evidence {
	used := s.EffectiveMetadata()
	e := &Evidence{
		Snapshot: s, EffectiveNodes: used.Nodes, release: s.Release(),
		logs: make(map[cluster.LogID]*logFacts), places: make(map[cluster.PartitionID]*PartitionState), quorums: make(map[*snapshots.Placement]*quorum),
		index: make(map[cluster.NodeID]int), told: make(map[cluster.NodeID]bool), doubted: make(map[[2]int]bool), waiting: make(map[cluster.LogID]bool),
	}
	if e.EffectiveNodes == nil {
		e.EffectiveNodes = new(snapshots.NodesConfiguration)
	}
	for _, node := range e.EffectiveNodes.Registered(func(*snapshots.Node) bool { return true }) {
		e.index[node.ID] = len(e.NodeStates)
		e.NodeStates = append(e.NodeStates, Node{Node: node, Runs: Yes})
		if node.IsMetadataMember() {
			e.members = append(e.members, node.ID)
		}
	}
	if said := s.Observations.Members(); len(said) > 0 { // a node that was removed can still be one
		e.members = said
	}
	e.inferLiveness()
	e.serve()
	if s.Live != nil {
		for i := range s.Live.Processors {
			e.told[s.Live.Processors[i].Node.ID] = true
		}
	}
	for log := range used.Logs.All() {
		e.logs[log.ID] = e.facts(log)
	}
	if used.Partitions == nil {
		for _, log := range e.logs {
			e.places[log.feeds] = e.place(log.feeds, log)
		}
		return e
	}
	for partition := range used.Partitions.All() {
		e.EffectivePartitions = append(e.EffectivePartitions, *partition)
		log := e.log(partition.Log)
		log.feeds = partition.ID
		e.places[partition.ID] = e.place(partition.ID, log)
	}
	return e
}

func (e *Evidence) facts(log *snapshots.Log) *logFacts {
	facts := &logFacts{Log: log, feeds: cluster.PartitionID(log.ID), sealed: e.Snapshot.Live.SealedOn(log)}
	if log.Head() != nil {
		facts.trimmed = max(e.Snapshot.Live.TrimPoint(log).LSN, max(log.Head().BaseLSN, cluster.OldestLSN)-1)
	}
	sequencer := e.Node(facts.tail().Sequencer.ID)
	alone := sequencer != nil && len(sequencer.Roles) > 0 && !sequencer.Has(cluster.RoleLogServer)
	waits := e.Snapshot.Live.SequencerInBackoff(log, alone, func(has func(cluster.NodeID) bool) bool {
		quorum := e.quorum(log.Tail().Placement)
		return quorum == nil || quorum.WriteQuorum(func(m cluster.Member) bool { return has(m.Node) || e.untold(m.Node) })
	})
	if waits {
		e.waiting[log.ID] = true
	}
	return facts
}

// untold reports whether a node runs, and could not be asked for its records. It may have them all the same: the sequencer may reach it.
func (e *Evidence) untold(id cluster.NodeID) bool {
	i := e.at(id)
	return i >= 0 && i < len(e.heardOnly) && e.heardOnly[i] && e.NodeStates[i].Runs == Yes && !e.told[id]
}

// serve finds out which nodes do their part.
func (e *Evidence) serve() {
	restarting, said := e.restarting(), e.Snapshot.Observations.Members()
	// While the metadata is migrated, all nodes are without their other roles.
	servers := slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.Has(cluster.RoleLogServer) })
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		node.CrashLooping = restarting[node.ID]
		member := node.IsMetadataMember() && (len(said) == 0 || slices.Contains(said, node.ID))
		node.Votes = answer(!node.Starting && member && node.Has(cluster.RoleMetadataServer) && !e.Snapshot.Observations.Standby(node.ID))
		if e.Snapshot.Observations.NoMetadata(node.ID) || e.Snapshot.Observations.Unread(node.ID) {
			node.Votes = min(node.Votes, Unknown)
		}
		node.NoStore = len(e.members) == 0 && slices.Contains(e.Snapshot.Manifest.WithoutStore(), node.ID)
		node.Stores = !node.Starting && !e.Snapshot.Live.IsClosed(node.ID) && (!servers || len(node.Roles) == 0 || node.Has(cluster.RoleLogServer))
	}
}
