package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// stores reports whether a side's log server takes and gives records, for a node that has to connect to it. Nobody in particular does from -1.
func (w *Scenario) stores(s *component, from int, member cluster.Member) bool {
	i := w.evidence.at(member.Node)
	return s.has(i) && w.evidence.NodeStates[i].Stores && (from < 0 || w.reaches(from, i))
}

func (w *Scenario) writable(s *component, from int, quorum *quorum) bool {
	return quorum.WriteQuorum(func(m cluster.Member) bool { return m.State.AcceptsWrites(w.evidence.release) && w.stores(s, from, m) })
}

// sealable also counts a log server that others take for dead because of its clock. Measured with Restate 1.8.1: ten minutes ahead, it sealed its segments.
func (w *Scenario) sealable(s *component, from int, quorum *quorum) bool {
	return quorum.FMajority(func(m cluster.Member) bool {
		i := w.evidence.at(m.Node)
		misjudged := i >= 0 && w.runs[i] && w.evidence.NodeStates[i].ClockSkewed && w.evidence.NodeStates[i].Stores && (from < 0 || w.reaches(from, i))
		return m.State.MayAnswer() && (misjudged || w.stores(s, from, m))
	}).Passed()
}

// takes says whether a side takes records for a log: in its open segment, or in a new one that the next write makes.
func (w *Scenario) takes(s *component, log *logFacts) Tristate {
	tail := log.tail()
	extended := min(s.majority, s.places)
	switch tail.Kind {
	case snapshots.SealMarker:
		if log.Seal != nil && log.Seal.Permanent {
			return No
		}
		return extended
	case snapshots.Local, snapshots.InMemory: // one node has it, and nothing says which
		if slices.Contains(w.runs, false) {
			return Unknown
		}
		return Yes
	}
	quorum := w.evidence.quorum(tail.Placement)
	sealing := slices.ContainsFunc(log.sealed, func(id cluster.NodeID) bool { return s.has(w.evidence.at(id)) }) // its sequencer gives up then
	switch {
	case quorum == nil, w.evidence.waiting[log.ID] && w.evidence.flaky: // or its log servers answered at different times
		return Unknown
	case w.evidence.waiting[log.ID]:
		return No
	case !sealing && w.writable(s, w.writer(s, tail), quorum):
		return Yes
	case sealing && w.sealable(s, -1, quorum), quorum.moves && w.seals(s, tail):
		return extended
	}
	return No
}

// writer is the sequencer of a segment; -1 if another node of the side will write.
func (w *Scenario) writer(s *component, tail *snapshots.Segment) int {
	if i := w.evidence.at(tail.Sequencer.ID); s.has(i) {
		return i
	}
	return -1
}

// seals says whether a side can seal the open segment of a log, if it is of a kind that has to be.
func (w *Scenario) seals(s *component, tail *snapshots.Segment) bool {
	quorum := w.evidence.quorum(tail.Placement)
	return quorum == nil || w.sealable(s, w.writer(s, tail), quorum)
}

// partition says whether a partition answers on one side. The rule was measured on running clusters of Restate 1.8. With a metadata majority the cluster
// controller replaces dead replicas. The new one leads, which seals the log: one that can be written and not sealed then stops. Without one nothing moves, and a
// partition goes on while its leader lives and is the sequencer of its log.
func (w *Scenario) partition(s *component, partition *snapshots.Partition) Tristate {
	log, at := w.evidence.log(partition.Log), w.evidence.Place(partition.ID)
	tail := log.tail()
	leader, writer := w.evidence.at(at.Leader), w.evidence.at(tail.Sequencer.ID)
	if w.toldBy(s, at) {
		if at.CannotStart || at.Stalled || w.evidence.waiting[log.ID] && !w.evidence.flaky {
			return No
		}
		if w.unmodified && at.dualLeaders {
			return Unknown
		}
		if at.moves && w.unmodified && s.serves {
			return Yes
		}
	}
	takes := w.takes(s, log)
	if takes == No || !s.serves {
		return No
	}
	leads := answer(s.has(leader) && !w.evidence.NodeStates[leader].Starting)
	if at.Leader == NoNode && !at.Asked {
		leads = Unknown
	}
	stays := min(takes, leads)
	if leads == Yes && tail.Placement != nil && writer != leader && len(w.evidence.members) > 0 {
		stays = No
	}
	if w.contested(at) {
		stays = Unknown
	}
	moved := w.availableAfterFailover(s, partition, at, takes, leads, w.seals(s, tail))
	switch {
	case s.majority == Yes:
		return moved
	case s.majority == No || stays == moved:
		return stays
	}
	return Unknown
}

// contested reports whether a partition runs on an admin with a wrong clock. That takes itself for alive, and elects other leaders than the rest. Measured with
// Restate 1.8.1: they changed every second, so the capture does not tell who leads when a node stops.
func (w *Scenario) contested(at *PartitionState) bool {
	elects := func(id cluster.NodeID) bool {
		node := w.evidence.Node(id)
		return node != nil && node.ClockSkewed && node.Has(cluster.RoleAdmin)
	}
	return slices.ContainsFunc(at.Replicas, elects) || slices.ContainsFunc(at.told, elects)
}

// toldBy reports whether nodes of a side said how a partition is.
func (w *Scenario) toldBy(s *component, at *PartitionState) bool {
	return len(at.told) == 0 || slices.ContainsFunc(at.told, func(id cluster.NodeID) bool { return s.has(w.evidence.at(id)) })
}

// availableAfterFailover says whether a partition answers on one side once the cluster controller has done what it can.
func (w *Scenario) availableAfterFailover(s *component, partition *snapshots.Partition, at *PartitionState, takes, leads Tristate, seals bool) Tristate {
	log := w.evidence.log(partition.Log)
	leader, writer := w.evidence.at(at.Leader), w.evidence.at(log.tail().Sequencer.ID)
	ready := 0
	starting := 0
	dead := 0
	barred := 0 // replicas
	for _, id := range at.Replicas {
		switch {
		case !s.has(w.evidence.at(id)):
			dead++
		case slices.Contains(at.Starting, id), w.evidence.Node(id).Starting:
			starting++
		case w.evidence.Node(id).NoStore:
			barred++
		default:
			ready++
		}
	}
	gone := writer >= 0 && !s.has(writer) // the sequencer; one that left the cluster long ago was replaced
	apart := s.has(leader) && s.has(writer) && !w.reaches(leader, writer)
	stays := dead == 0 || !s.elects || at.PlacementFrozen || !s.replaces // nobody replaces replicas, and the log stays where it is
	switch {
	case !seals && (gone || apart): // nobody can write to the log any more, nor begin a new segment
		return No
	case !seals && dead > 0 && ready > 0 && w.failoverRace && s.elects && !s.replaces && !at.PlacementFrozen && !at.Frozen:
		return min(takes, Unknown)
	case leads == Yes && (seals || stays):
		return takes
	case leads == No && ready > 0 && s.elects && !at.Frozen && !s.replaces && !gone:
		return takes // another replica leads, and the log stays where it is
	case !seals && leads == Yes && w.mayKeepLeader(s, log):
		return Unknown
	case !seals && leads != Unknown:
		return No
	case !s.elects || at.Frozen:
		return min(takes, leads)
	case ready > 0:
		return takes
	case barred > 0: // they are alive and cannot lead, and nobody replaces them
		return No
	case !at.Known || !seals:
		return Unknown
	case len(at.Late) > 0 && w.evidence.TrimPoint(partition.Log) > 0, starting == 0 && (at.PlacementFrozen || !s.replaces):
		return No
	}
	return min(takes, w.evidence.startable(partition), w.readable(s, partition))
}

// mayKeepLeader reports whether a new replica may never take over, so that a log that cannot be sealed goes on. That was seen with Restate 1.8.1 behind a cut
// link, and where records have a single copy.
func (w *Scenario) mayKeepLeader(s *component, log *logFacts) bool {
	return log.tail().Placement.Replication.Copies() == 1 || w.reachable != nil && len(w.withoutEnds(s)) > 0
}

// readable says whether a new replica gets all records that no snapshot has. Dead nodes may have the only copies of some. On a running
// cluster with some hundred records that stopped a partition in one of two trials. The more records there are, the surer it is.
func (w *Scenario) readable(s *component, partition *snapshots.Partition) Tristate {
	for _, placement := range w.evidence.unarchived(partition.ID, w.evidence.log(partition.Log)) {
		if quorum := w.evidence.quorum(placement); quorum != nil && !w.sealable(s, -1, quorum) {
			return No
		}
	}
	return Yes
}

// Storing are the members of a segment's nodeset that take its records now, for the side that they can serve best.
func (w *Scenario) Storing(placement *snapshots.Placement) (nodes []cluster.NodeID) {
	for i := range w.sides {
		var here []cluster.NodeID
		for _, member := range w.evidence.EffectiveNodes.Members(placement.Nodeset) {
			if member.Class == cluster.Active && member.State.AcceptsWrites(w.evidence.release) && w.stores(&w.sides[i], -1, member) {
				here = append(here, member.Node)
			}
		}
		if len(here) > len(nodes) {
			nodes = here
		}
	}
	return nodes
}
