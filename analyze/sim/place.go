package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// starts is how long a copy may need to start. What keeps it from that for longer is the same for new copies on other nodes: there is no snapshot that it
// can read.
const starts = 10 * time.Second

// election is how long a partition can be without a leader while a new one is chosen. Those that had none for good had lost it 20 s before and more.
const election = 10 * time.Second

// moving is how long ago the last record was applied if a partition answers requests now.
const moving = 3 * time.Second

func (e *Evidence) place(id cluster.PartitionID, log *logFacts) *PartitionState {
	p, claims := &PartitionState{Leader: NoNode}, NoNode
	restarted := false // the node that led it last
	if epoch := e.Snapshot.Epoch(id); epoch != nil {
		p.Frozen, p.PlacementFrozen = epoch.LeadershipFreeze != nil, epoch.PlacementFreeze != nil
		if epoch.Current != nil {
			p.Replicas, p.Known = epoch.Current.ReplicaSet, true
		}
		if epoch.Leader != nil {
			claims = epoch.Leader.Node.ID
			restarted = e.Node(claims) != nil && e.Node(claims).Generation.Generation > epoch.Leader.Node.Generation
		}
	}
	said := e.Snapshot.Live.ProcessorsOf(id)
	for i := range said {
		p.told = append(p.told, said[i].Node.ID)
		p.moves = p.moves || said[i].ReplayStatus == cluster.ReplayActive && said[i].Idle > 0 && said[i].Idle < moving
	}
	if len(said) > 0 {
		p.hear(e, id, said)
		stalled, _ := e.Snapshot.Live.Stalled(id, log.Log)
		p.Stalled = p.Stalled || stalled != nil
	}
	if p.Frozen && restarted && p.Leader == NoNode && e.Observed { // nobody may choose a leader, not even the same one
		p.Stalled = true
		return p
	}
	// A node that was not asked may lead what it writes for.
	for _, id := range []cluster.NodeID{claims, log.tail().Sequencer.ID} {
		if p.Leader == NoNode && id != NoNode && id != 0 && !e.told[id] {
			p.Leader = id
		}
	}
	return p
}

// hear takes over what the nodes said that run a partition.
func (p *PartitionState) hear(e *Evidence, id cluster.PartitionID, said []snapshots.ProcessorStatus) {
	p.Asked, p.CannotStart = true, true
	newest := cluster.LeaderEpoch(0)
	electing := false
	for i := range said {
		processor, node := &said[i], said[i].Node.ID
		electing = electing || !p.Frozen && processor.Idle > 0 && processor.Idle < election
		if processor.Broken != "" || processor.ReplayStatus == cluster.ReplayStarting {
			p.Starting = append(p.Starting, node)
			if late, known := IsLate(e.Snapshot, id, node); late && known && !e.Snapshot.Live.IsClosed(node) {
				p.Late = append(p.Late, node)
			}
			continue
		}
		p.CannotStart = false
		// Of two that think they lead, only the one with the newer epoch can write.
		if processor.Effective != cluster.Leader {
			continue
		}
		p.dualLeaders = p.dualLeaders || p.Leader != NoNode && (e.misses(p.Leader, node) || e.misses(node, p.Leader))
		if processor.LeaderEpoch >= newest {
			p.Leader, newest = node, processor.LeaderEpoch
		}
	}
	told := true
	for _, replica := range p.Replicas {
		if slices.Contains(p.told, replica) {
			continue
		}
		told = false
		if live := e.Snapshot.Live.Node(replica); live != nil && live.State == snapshots.Alive {
			p.Asked = false // it may lead
		}
	}
	p.Stalled = p.Leader == NoNode && len(p.Replicas) > 0 && !p.CannotStart && !electing && told
}

// IsLate says whether a copy of a partition that has no data yet had the time to start. known is false where nothing tells since when the node runs, or
// since when it has the partition.
func IsLate(s *snapshots.Snapshot, id cluster.PartitionID, node cluster.NodeID) (late, known bool) {
	uptime, placed := s.Observations.Uptime(node), time.Duration(0)
	if epoch := s.Epoch(id); epoch != nil && epoch.Current != nil && !epoch.Current.ModifiedAt.IsZero() && !s.Live.At.IsZero() {
		placed = max(s.Live.At.Sub(epoch.Current.ModifiedAt), 1)
	}
	early := uptime > 0 && uptime < starts || placed > 0 && placed < starts
	return !early, early || uptime > 0 && placed > 0
}
