package durability

import (
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// This file detects replicas that cannot start until their log is sealed. A starting replica
// reports no LSN until it has found the tail of its log, whatever is on its disk. If the sequencer
// cannot supply the tail, the replica has to seal the log first, and that takes enough log servers
// and a write of the log metadata (Restate 1.7.12 and 1.8.1).

// IsHiddenUntilSeal reports whether the capture cannot show if some records still exist, because
// starting replicas wait for a seal of the log and report no LSN until then. These records are
// missing from the log, no snapshot is known to cover them, and no replica reports having them.
func (p *Partition) IsHiddenUntilSeal() bool {
	hole := p.LastHole()
	return p.awaitsSeal && hole != nil && hole.Covered != Yes && len(hole.Holders) == 0
}

// logNeedsSeal reports whether a starting replica may be waiting for a seal of the open segment. If
// the partition has a leader, the tail has been found, and the captured chain is merely outdated.
func (s *Sources) logNeedsSeal() bool {
	isLeader := func(replica evidence.ProcessorStatus) bool { return replica.EffectiveMode == cluster.Leader }
	isOpen := s.Log != nil && s.Log.Tail() != nil && s.Log.Tail().Placement != nil
	if !isOpen || len(s.processors) == 0 || slices.ContainsFunc(s.processors, isLeader) {
		return false
	}
	isBegun := len(s.model.capture.Live.NodesWithSealedTail(s.Log)) > 0
	return isBegun || s.hasExited(s.Log.Tail().Sequencer) && !s.couldAllMembersSeal()
}

// couldAllMembersSeal reports whether every member of the open segment has a row for that segment
// and accepts writes. A request to seal would then have succeeded, so if no member has sealed the
// segment, no replica has asked for that. Measured with Restate 1.8.1: replicas that lacked trimmed
// records stayed in the state starting, and sealed nothing.
func (s *Sources) couldAllMembersSeal() bool {
	canSeal := make(map[cluster.NodeID]bool)
	for _, row := range s.model.capture.Live.LogletWorkers(s.Log.Tail()) {
		canSeal[row.Node.ID] = !row.RejectsWrites
	}
	return lists.All(s.Log.Tail().Placement.Nodeset, func(id cluster.NodeID) bool { return canSeal[id] })
}

// hasExited reports whether the given process is no longer running: its node has a later
// generation, is not alive, or is not registered.
func (s *Sources) hasExited(process cluster.GenerationalNodeID) bool {
	if replica := s.processorOn(process.ID); replica != nil {
		return replica.Node.Generation > process.Generation
	}
	node, seen := s.model.nodes.Get(process.ID), s.model.capture.Live.Node(process.ID)
	isDead := seen != nil && seen.State != evidence.Alive
	return isDead || node == nil || node.Removed || node.Generation.Generation > process.Generation
}

// showsLostStore reports whether there is evidence, apart from the status of its replica, that the
// given node has no usable store of the partition. Either its log store is damaged, which indicates
// a lost disk, or its server log reports a trim gap for the partition.
func (s *Sources) showsLostStore(node cluster.NodeID) bool {
	logged := s.model.capture.ProcessorError(s.ID, node)
	hasMetTrimGap := logged != nil &&
		(logged.Reason == serverlog.ReasonTrimGapNoRepository || logged.Reason == serverlog.ReasonTrimGapNoSnapshot)
	return hasMetTrimGap || s.model.LogStores.Damaged[node] != nil
}
