package health

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A Bootstrap says what a worker without a partition store would start some partitions from.
type Bootstrap struct {
	Source BootstrapSource `json:"from"`
	// Partitions are in ascending order.
	Partitions []cluster.PartitionID `json:"partitions"`
	// Reason says what is in the way, or what the capture lacks; empty where a partition could start.
	Reason message.Message `json:"why,omitempty"`
}

// A BootstrapSource is what a copy of a partition starts from.
type BootstrapSource string

// The sources. After a snapshot, the rest of the log follows.
const (
	FromSnapshot  BootstrapSource = "snapshot"
	FromLog       BootstrapSource = "log" // it was never trimmed, and there is no snapshot
	FromNothing   BootstrapSource = "nothing"
	FromUndecided BootstrapSource = "undecided"
)

// Bootstraps says whether every partition could be rebuilt if only the partition stores of the workers were lost.
func Bootstraps(e *sim.Evidence) []Bootstrap {
	list := []Bootstrap{}
	if e.Snapshot.Nodes == nil || e.Snapshot.ClusterMismatch() != nil {
		return list
	}
	now := e.Scenarios()
	for i := range e.EffectivePartitions {
		partition := &e.EffectivePartitions[i]
		from, why := bootstrapSource(e, now, partition)
		i := slices.IndexFunc(list, func(other Bootstrap) bool { return other.Source == from && other.Reason.Equal(why) })
		if i < 0 {
			i = len(list)
			list = append(list, Bootstrap{Source: from, Reason: why})
		}
		list[i].Partitions = append(list[i].Partitions, partition.ID)
	}
	return list
}

func bootstrapSource(e *sim.Evidence, now sim.Scenarios, partition *snapshots.Partition) (from BootstrapSource, why message.Message) {
	latest, leader := e.Snapshot.Repository.Get(partition.ID), e.Leading(partition.ID)
	if latest != nil { // Restate looks for a snapshot first, even if the log has everything
		if flaw := e.Snapshot.Flaw(latest); flaw != "" {
			return FromNothing, message.New("the newest snapshot {}", flaw)
		}
	}
	at, known := e.Place(partition.ID), e.Snapshot.Captured(documents.SnapshotRepository)
	log := e.Snapshot.EffectiveMetadata().Logs.Get(partition.Log)
	overdue, _ := e.Overdue(partition.ID)
	switch covered := e.SnapshotCoversTrimPoint(partition); {
	case covered == sim.No && known && !e.Snapshot.Repository.Holds(partition.ID):
		return FromNothing, message.New("the log was trimmed, and there is no snapshot")
	case covered == sim.No:
		return FromNothing, message.New("the log was trimmed further than the newest snapshot reaches")
	case overdue != nil:
		return FromNothing, message.New("new snapshots are overdue: the repository may not answer")
	case at.CannotStart || len(at.Late) > 0:
		return FromNothing, message.New("a copy tries to start, and does not get ready")
	case now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.Readable(partition) }) == sim.No:
		return FromNothing, message.New("nodes that are down have the only copies of some records")
	case covered == sim.Unknown:
		return FromUndecided, message.New("the capture does not show the newest snapshot (restate-lint capture --snapshots BUCKET does)")
	case e.TrimPoint(partition.Log) > 0 || e.Snapshot.Repository.Holds(partition.ID) || !known && leader != nil && leader.ArchivedLSN > 0:
		return FromSnapshot, nil
	case log == nil || e.Snapshot.Live.TrimPoint(log).Worker == nil:
		return FromUndecided, message.New("the capture does not show how far the log was trimmed")
	}
	return FromLog, nil
}
