package sim

import (
	"cmp"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// Scenarios are the clusters that agree with the evidence. There is at least one.
type Scenarios []*Scenario

// Scenarios returns the two extremes: silent nodes are dead and doubtful links cut, or all of these work. What holds in both holds in all between them: that was
// tried with every world of 99 measured clusters. If nothing is in doubt, there is one world.
func (e *Evidence) Scenarios() Scenarios {
	doubt := slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.Runs == Unknown || n.Votes == Unknown }) ||
		slices.ContainsFunc(e.connectivity, func(ways []Tristate) bool { return slices.Contains(ways, Unknown) })
	worst := e.world(Yes)
	if !doubt {
		return Scenarios{worst}
	}
	return Scenarios{worst, e.world(Unknown)}
}

// world is the one in which nodes run, and ways lead somewhere, if that is at least this sure.
func (e *Evidence) world(sure Tristate) *Scenario {
	w := &Scenario{evidence: e, runs: make([]bool, len(e.NodeStates)), votes: make([]bool, len(e.NodeStates)), unmodified: true}
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		w.runs[i], w.votes[i] = node.Runs >= sure && !node.CrashLooping, node.Votes >= sure
	}
	whole := true
	w.reachable = make([][]bool, len(e.connectivity))
	for i := range e.connectivity {
		w.reachable[i] = make([]bool, len(e.connectivity))
		for j := range e.connectivity {
			w.reachable[i][j] = e.connectivity[i][j] >= sure
			whole = whole && w.reachable[i][j] && e.links[i][j].seen != No
		}
	}
	if whole {
		w.reachable = nil
	}
	w.split()
	if w.reachable != nil && w.hear() {
		w.split()
	}
	w.ask()
	return w
}

// ask holds the captured world against what the metadata store did when it was asked for its documents. If it answered, more of its members live than
// nodes see. If it did not although enough of them live, something else is wrong with it; but behind a cut, others may have been asked than those.
func (w *Scenario) ask() {
	for i := range w.sides {
		if w.evidence.Snapshot.Manifest.MetadataStoreUnresponsive() && w.reachable == nil && w.sides[i].majority == Yes {
			w.metadataUnresponsive = true
		}
	}
	if w.evidence.Snapshot.Manifest.StoreAnswered() && w.HasMetadataQuorum() != Yes {
		votes := 0
		for i := range w.sides {
			votes = max(votes, w.sides[i].votes)
		}
		w.inferredVoters = max(cluster.Majority(len(w.evidence.members))-votes, 0)
	}
	if w.metadataUnresponsive || w.inferredVoters > 0 {
		w.split()
	}
}

// Unanimous is the answer that all worlds give; Unknown if they give different ones.
func (ws Scenarios) Unanimous(ask func(*Scenario) Tristate) Tristate {
	first := ask(ws[0])
	for _, w := range ws[1:] {
		if ask(w) != first {
			return Unknown
		}
	}
	return first
}

// Worst is the worst answer that a world gives.
func (ws Scenarios) Worst(ask func(*Scenario) Tristate) Tristate {
	worst := Yes
	for _, w := range ws {
		worst = min(worst, ask(w))
	}
	return worst
}

// Without are the same worlds after some nodes stopped.
func (ws Scenarios) Without(ids ...cluster.NodeID) Scenarios {
	if len(ids) == 0 {
		return ws
	}
	next := make(Scenarios, len(ws))
	for i, w := range ws {
		next[i] = w.Without(ids...)
	}
	return next
}

// Removing are the same worlds after some nodes have left the cluster and its metadata store.
func (ws Scenarios) Removing(ids ...cluster.NodeID) Scenarios {
	next := make(Scenarios, len(ws))
	for i, w := range ws {
		facts, rest := *w.evidence, *w
		facts.members = slices.DeleteFunc(slices.Clone(w.evidence.members), func(id cluster.NodeID) bool { return slices.Contains(ids, id) })
		rest.evidence = &facts
		next[i] = rest.Without(ids...)
	}
	return next
}

// HasNetworkPartition reports whether some nodes that run do not take each other for alive.
func (ws Scenarios) HasNetworkPartition() bool {
	return slices.ContainsFunc(ws, func(w *Scenario) bool { return len(w.sides) > 1 })
}

// anywhere is the answer of the side that gives the best one: leaders and sequencers move there.
func (w *Scenario) anywhere(ask func(*component) Tristate) Tristate {
	best := No
	for i := range w.sides {
		best = max(best, ask(&w.sides[i]))
	}
	return best
}

// HasMetadataQuorum says whether the metadata of the cluster can be changed.
func (w *Scenario) HasMetadataQuorum() Tristate {
	return w.anywhere(func(s *component) Tristate { return s.majority })
}

// CanPlaceSegment says whether a new log segment finds enough log servers.
func (w *Scenario) CanPlaceSegment() Tristate {
	return w.anywhere(func(s *component) Tristate { return s.places })
}

// CanPlaceReplicas says whether a new replica set finds enough workers.
func (w *Scenario) CanPlaceReplicas() Tristate { return answer(w.replaces()) }

// HasIngress says whether some node accepts requests.
func (w *Scenario) HasIngress() Tristate {
	return w.anywhere(func(s *component) Tristate { return answer(s.serves) })
}

// LogWritable says whether a log takes records.
func (w *Scenario) LogWritable(id cluster.LogID) Tristate {
	log := w.evidence.log(id)
	return w.anywhere(func(s *component) Tristate { return w.takes(s, log) })
}

// PartitionAvailable says whether a partition answers requests. It is unknown for one that the partition table does not have.
func (w *Scenario) PartitionAvailable(id cluster.PartitionID) Tristate {
	i, known := slices.BinarySearchFunc(w.evidence.EffectivePartitions, id, func(p snapshots.Partition, id cluster.PartitionID) int { return cmp.Compare(p.ID, id) })
	if !known {
		return Unknown
	}
	return w.anywhere(func(s *component) Tristate {
		found := w.partition(s, &w.evidence.EffectivePartitions[i])
		if w.unmodified || w.reachable == nil || w.placementIndependent(s, &w.evidence.EffectivePartitions[i], found) {
			return found
		}
		return Unknown
	})
}

// placementIndependent reports whether an answer for a changed cluster holds wherever leaders and sequencers move to. Where nodes of a side cannot connect to each other, that
// decides: the same has to hold if all could, and without any of them.
func (w *Scenario) placementIndependent(s *component, partition *snapshots.Partition, found Tristate) bool {
	rest := w.withoutEnds(s)
	if len(rest) == 0 {
		return true
	}
	whole := *w
	whole.reachable = nil
	return len(rest) <= mostEnds && whole.partition(s, partition) == found &&
		!slices.ContainsFunc(rest, func(s component) bool { return w.partition(&s, partition) != found })
}

// HasWriteQuorum and Seals say whether the log servers of a segment that answer take its records, and whether they can seal it.
func (w *Scenario) HasWriteQuorum(placement *snapshots.Placement) Tristate {
	return w.enough(placement, w.writable)
}

// CanSeal is described with Writes.
func (w *Scenario) CanSeal(placement *snapshots.Placement) Tristate {
	return w.enough(placement, w.sealable)
}

func (w *Scenario) enough(placement *snapshots.Placement, are func(s *component, from int, quorum *quorum) bool) Tristate {
	quorum := w.evidence.quorum(placement)
	if quorum == nil {
		return Unknown
	}
	return w.anywhere(func(s *component) Tristate { return answer(are(s, -1, quorum)) })
}

// Readable says whether a new replica of a partition gets all records that no snapshot has.
func (w *Scenario) Readable(partition *snapshots.Partition) Tristate {
	return w.anywhere(func(s *component) Tristate { return w.readable(s, partition) })
}

// Votes counts the members of the metadata store that can work together, and all members.
func (w *Scenario) Votes() (alive, members int) {
	for i := range w.sides {
		alive = max(alive, w.sides[i].votes)
	}
	return alive, len(w.evidence.members)
}
