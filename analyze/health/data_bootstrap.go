package health

import (
	"slices"

	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A Bootstrap describes what a worker with an empty partition store would start a set of partitions
// from.
type Bootstrap struct {
	Source BootstrapSource `json:"source"`
	// Partitions are the partitions with this source and reason, in ascending order.
	Partitions []cluster.PartitionID `json:"partitions"`
	// Reason explains why the partitions cannot start, or what the capture lacks to decide that. It
	// is nil if they can start.
	Reason message.Message `json:"reason,omitempty"`
}

// A BootstrapSource is the data from which a new replica of a partition starts.
type BootstrapSource string

// The values of BootstrapSource. A replica that starts from a snapshot then replays the rest of the
// log.
const (
	FromSnapshot  BootstrapSource = "snapshot"
	FromLog       BootstrapSource = "log" // the log was never trimmed, and no snapshot exists
	FromNothing   BootstrapSource = "none"
	FromUndecided BootstrapSource = "unknown"
)

// Bootstraps determines whether each partition could be rebuilt if only the workers' partition
// stores were lost, and groups the partitions by result. The nodes in Unresponsive supply no
// records. The result is empty if the capture has no nodes configuration or mixes two clusters.
func (st *Status) Bootstraps() []Bootstrap {
	facts := st.evidence
	list := []Bootstrap{}
	if facts.Capture.Nodes == nil || integrity.ClusterMismatch(facts.Capture) != nil {
		return list
	}
	scenarios := facts.Scenarios()
	for i := range facts.EffectivePartitions {
		partition := &facts.EffectivePartitions[i]
		source, reason := st.bootstrapSource(scenarios, partition)
		group := slices.IndexFunc(list, func(other Bootstrap) bool {
			return other.Source == source && other.Reason.Equal(reason)
		})
		if group < 0 {
			group = len(list)
			list = append(list, Bootstrap{Source: source, Reason: reason})
		}
		list[group].Partitions = append(list[group].Partitions, partition.ID)
	}
	return list
}

// bootstrapSource returns what a new replica of the partition would start from. reason is nil if
// the replica could start.
func (st *Status) bootstrapSource(
	scenarios sim.Scenarios, partition *snapshots.Partition,
) (source BootstrapSource, reason message.Message) {
	facts := st.evidence
	// Restate prefers a snapshot even if the log is complete.
	if latest := facts.Capture.Repository.Get(partition.ID); latest != nil {
		if defect := integrity.FindSnapshotDefect(facts.Capture, latest); defect != "" {
			return FromNothing, message.New("the newest snapshot {}", defect)
		}
	}
	state := facts.PartitionState(partition.ID)
	overdue, _ := facts.OverdueSnapshot(partition.ID)
	data := facts.Durability.Partition(partition.ID)
	covered := data.CanRebuild()
	readable := data.CanReadLog(st.isResponsive)
	canReplay := func(scenario *sim.Scenario) sim.Tristate { return scenario.CanReplayLog(partition) }
	switch {
	case covered == sim.No:
		return FromNothing, whyNotRebuildable(facts, data)
	case overdue != nil:
		return FromNothing, message.New("new snapshots are overdue: the snapshot repository may be unreachable")
	case state.CannotStart || len(state.OverdueReplicas) > 0:
		return FromNothing, message.New("a replica is trying to start, but does not become ready")
	case readable == sim.No, scenarios.Unanimous(canReplay) == sim.No:
		return FromNothing, message.New("the only copies of some records are on nodes that are down")
	case readable == sim.Unknown:
		return FromUndecided, message.New("some records may have no copy on the nodes that are up")
	case covered == sim.Unknown:
		return FromUndecided, message.New("the capture does not show the newest snapshot" + captureSnapshotsHint)
	case data.LastHole() != nil:
		return FromSnapshot, nil
	}
	return sourceWithoutHoles(facts, partition)
}

const captureSnapshotsHint = " (use `restate-lint capture --snapshots BUCKET`)"

// sourceWithoutHoles returns what a new replica of partition would start from, as bootstrapSource
// does. It handles the case that the partition's log is readable, and is not known to lack records.
func sourceWithoutHoles(facts *sim.ClusterEvidence, partition *snapshots.Partition) (BootstrapSource, message.Message) {
	log := facts.Capture.EffectiveMetadata().Logs.Get(partition.Log)
	leader := facts.LeaderStatus(partition.ID)
	leaderKnowsSnapshot := leader != nil && leader.ArchivedLSN > 0
	isRepositoryCaptured := facts.Capture.IsFullyCaptured(documents.SnapshotRepository)
	switch {
	case facts.Capture.Repository.HasPartition(partition.ID), !isRepositoryCaptured && leaderKnowsSnapshot:
		return FromSnapshot, nil
	case log == nil || log.TrimPoint.Report == nil:
		return FromUndecided, message.New("the capture does not show the trim point of the log")
	case !isRepositoryCaptured && facts.Durability.Destinations != durability.NoDestination:
		// The archived LSN is null after each restart and change of leader, until the next
		// snapshot. A new replica asks the repository first, and starts from whatever snapshot it
		// finds there.
		return FromUndecided, message.New("the capture does not show whether snapshots exist" + captureSnapshotsHint)
	}
	return FromLog, nil
}

// whyNotRebuildable returns the reason, as a clause for the operator, why a new replica of the
// partition could not reach a correct state. It is for a partition whose CanRebuild is No.
func whyNotRebuildable(facts *sim.ClusterEvidence, partition *durability.Partition) message.Message {
	switch destinations := facts.Durability.Destinations; {
	case partition.SnapshotAheadOfLog:
		return message.New("the newest snapshot is newer than the log")
	case partition.Missing != nil, len(partition.AheadOfLog) > 0:
		return message.New("the log has lost records")
	case destinations == durability.DifferentDestinations:
		return message.New("the log was trimmed, and the workers do not share a snapshot repository")
	case destinations == durability.NoDestination, partition.SnapshotLSN == 0:
		return message.New("the log was trimmed, and there is no snapshot")
	}
	return message.New("the log was trimmed beyond the newest snapshot")
}

// UnreadableSegments lists, in ascending order, the segments that a new replica needs and that the
// responsive log servers cannot supply completely.
type UnreadableSegments struct {
	// Certain are the segments of which no responsive node has a copy.
	Certain []cluster.LogletID `json:"certain,omitempty"`
	// Possible are the segments of which some records may have been stored only on other nodes.
	Possible []cluster.LogletID `json:"possible,omitempty"`
}

// UnreadableSegments returns the needed segments that are unreadable without the nodes in
// Unresponsive, and without the given ones.
func (st *Status) UnreadableSegments(without ...cluster.NodeID) (unreadable UnreadableSegments) {
	isLeft := func(id cluster.NodeID) bool { return st.isResponsive(id) && !slices.Contains(without, id) }
	model := st.evidence.Durability
	isReadable := model.ReadableOn(isLeft)
	for _, partition := range model.Partitions() {
		for i := range partition.NeededSegments() {
			segment := &partition.Log.Segments[i]
			id := cluster.NewLogletID(partition.Log.ID, segment.Index)
			switch isReadable(segment) {
			case sim.No:
				unreadable.Certain = append(unreadable.Certain, id)
			case sim.Unknown:
				unreadable.Possible = append(unreadable.Possible, id)
			}
		}
	}
	slices.Sort(unreadable.Certain)
	slices.Sort(unreadable.Possible)
	return unreadable
}

func (st *Status) isResponsive(id cluster.NodeID) bool { return !st.IsUnresponsive(id) }

// readsAfterAnyFailure reports whether all needed segments stay readable if one more node fails. It
// assumes that no member has lost its copies.
func (st *Status) readsAfterAnyFailure() sim.Tristate {
	doubtful := st.doubtfulSuppliers()
	isDoubtful := cluster.OncePerNode(func(id cluster.NodeID) bool { return doubtful[id] })
	answer := sim.Yes
	isReadable := durability.OncePerPlacement(st.evidence.Durability, st.readableAfterAnyFailure())
	for _, partition := range st.evidence.Durability.Partitions() {
		for i := range partition.NeededSegments() {
			segment := &partition.Log.Segments[i]
			placement := segment.Placement
			if placement == nil {
				answer = min(answer, sim.Unknown)
				continue
			}
			hasSpareCopy := placement.Replication.Copies() > 1 && !slices.ContainsFunc(placement.Nodeset, isDoubtful)
			if hasSpareCopy {
				continue
			}
			answer = min(answer, isReadable(segment))
			if answer == sim.No {
				return answer
			}
		}
	}
	return answer
}

// doubtfulSuppliers returns the registered nodes that may already be unable to supply their copies.
func (st *Status) doubtfulSuppliers() nodeSet {
	doubtful := make(nodeSet)
	for i := range st.evidence.NodeStates {
		id := st.evidence.NodeStates[i].ID
		doubtful[id] = !st.evidence.EffectiveNodes.Member(id).ServesAllCopies() || st.IsUnresponsive(id)
	}
	return doubtful
}

// readableAfterAnyFailure returns a function that reports whether a replicated segment stays
// readable if any one of its members fails.
func (st *Status) readableAfterAnyFailure() func(*snapshots.Segment) sim.Tristate {
	readableWithout := cluster.OncePerNode(func(failed cluster.NodeID) func(*snapshots.Segment) sim.Tristate {
		return st.evidence.Durability.ReadableOn(func(id cluster.NodeID) bool { return id != failed && st.isResponsive(id) })
	})
	return func(segment *snapshots.Segment) sim.Tristate {
		nodeset := segment.Placement.Nodeset
		answer := sim.Yes
		for _, failed := range nodeset[:min(len(nodeset), cluster.MaxNodesetSize)] {
			answer = min(answer, readableWithout(failed)(segment))
			if answer == sim.No {
				break
			}
		}
		return answer
	}
}
