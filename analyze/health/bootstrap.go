package health

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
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
// stores were lost, and groups the partitions by result. The nodes in Unresponsive supply no records.
// The result is empty if the capture has no nodes configuration or mixes two clusters.
func (st *Status) Bootstraps() []Bootstrap {
	list, e := []Bootstrap{}, st.evidence
	if e.Capture.Nodes == nil || integrity.ClusterMismatch(e.Capture) != nil {
		return list
	}
	scenarios := e.Scenarios()
	for i := range e.EffectivePartitions {
		partition := &e.EffectivePartitions[i]
		source, reason := st.bootstrapSource(scenarios, partition)
		i := slices.IndexFunc(list, func(other Bootstrap) bool { return other.Source == source && other.Reason.Equal(reason) })
		if i < 0 {
			i = len(list)
			list = append(list, Bootstrap{Source: source, Reason: reason})
		}
		list[i].Partitions = append(list[i].Partitions, partition.ID)
	}
	return list
}

// bootstrapSource returns what a new replica of the partition would start from. reason is nil if
// the replica could start.
func (st *Status) bootstrapSource(scenarios sim.Scenarios, partition *snapshots.Partition) (source BootstrapSource, reason message.Message) {
	e := st.evidence
	latest, leader := e.Capture.Repository.Get(partition.ID), e.LeaderStatus(partition.ID)
	if latest != nil { // Restate prefers a snapshot even if the log is complete
		if flaw := integrity.FindSnapshotDefect(e.Capture, latest); flaw != "" {
			return FromNothing, message.New("the newest snapshot {}", flaw)
		}
	}
	state, known := e.PartitionState(partition.ID), e.Capture.IsFullyCaptured(documents.SnapshotRepository)
	log := e.Capture.EffectiveMetadata().Logs.Get(partition.Log)
	overdue, _ := e.OverdueSnapshot(partition.ID)
	data := e.Durability.Partition(partition.ID)
	switch covered, readable := data.CanRebuild(), data.CanReadLog(st.isResponsive); {
	case covered == sim.No:
		return FromNothing, rebuildObstacle(e, data)
	case overdue != nil:
		return FromNothing, message.New("new snapshots are overdue: the snapshot repository may be unreachable")
	case state.CannotStart || len(state.OverdueReplicas) > 0:
		return FromNothing, message.New("a replica is trying to start, but does not become ready")
	case readable == sim.No, scenarios.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.CanReplayLog(partition) }) == sim.No:
		return FromNothing, message.New("the only copies of some records are on nodes that are down")
	case readable == sim.Unknown:
		return FromUndecided, message.New("some records may have no copy on the nodes that are up")
	case covered == sim.Unknown:
		return FromUndecided, message.New("the capture does not show the newest snapshot (use restate-lint capture --snapshots BUCKET)")
	case data.LastHole() != nil || e.Capture.Repository.HasPartition(partition.ID) ||
		!known && leader != nil && leader.ArchivedLSN > 0:
		return FromSnapshot, nil
	case log == nil || log.TrimPoint.Report == nil:
		return FromUndecided, message.New("the capture does not show the trim point of the log")
	// The archived LSN is null after each restart and change of leader, until the next snapshot. A new
	// replica asks the repository first, and starts from whatever snapshot it finds there.
	case !known && e.Durability.Destinations != durability.NoDestination:
		return FromUndecided, message.New("the capture does not show whether snapshots exist (use restate-lint capture --snapshots BUCKET)")
	}
	return FromLog, nil
}

// rebuildObstacle explains why no correct replica of a partition can be built.
func rebuildObstacle(e *sim.ClusterEvidence, p *durability.Partition) message.Message {
	switch destinations := e.Durability.Destinations; {
	case p.SnapshotAheadOfLog:
		return message.New("the newest snapshot is newer than the log")
	case p.Missing != nil, len(p.AheadOfLog) > 0:
		return message.New("the log has lost records")
	case destinations == durability.DifferentDestinations:
		return message.New("the log was trimmed, and the workers do not share a snapshot repository")
	case destinations == durability.NoDestination, p.SnapshotLSN == 0:
		return message.New("the log was trimmed, and there is no snapshot")
	}
	return message.New("the log was trimmed beyond the newest snapshot")
}
