package remedies

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Shortage describes a replication property that the remaining nodes cannot satisfy. Its
// Selection predicts Restate's attempt to choose a nodeset or replica set from these nodes: the
// attempt fails, or Restate may reject its result.
type Shortage struct {
	Replication cluster.Replication
	cluster.Selection
}

// RemovalShortages returns the shortages of log servers and of workers that keep the planner from
// draining the nodes leaving. Each is nil if there is none.
func RemovalShortages(status *health.Status, leaving ...cluster.NodeID) (logServers, workers *Shortage) {
	takesRecords := func(n *snapshots.Node) bool { return n.IsNodesetCandidate() && !slices.Contains(leaving, n.ID) }
	var configured cluster.Replication
	return LogServerShortage(status, configured, takesRecords), WorkerShortage(status, configured, leaving)
}

// LogServerShortage checks whether the log servers for which takesRecords returns true can satisfy
// the given log replication. The zero replication means the configured one. It returns the shortage
// if they cannot, or if Restate may reject the nodeset that it selects. It returns nil otherwise,
// and if status is not assessed.
func LogServerShortage(
	status *health.Status, replication cluster.Replication, takesRecords func(*snapshots.Node) bool,
) *Shortage {
	capture := status.Evidence().Capture
	provider := capture.Logs.ReplicatedProvider()
	replication = cmp.Or(replication, provider.Replication)
	if !status.IsAssessed() || replication.Copies() == 0 {
		return nil
	}
	servers := capture.EffectiveMetadata().Nodes.Candidates(takesRecords)
	return shortageOf(replication, cluster.SelectNodeset(servers, replication, int(provider.TargetNodesetSize)))
}

// WorkerShortage checks whether the active workers, without those in leaving, can satisfy the given
// partition replication. The zero replication means the configured one. It returns the shortage if
// they cannot. It returns nil if they can, if status is not assessed, or if the partition table is
// unknown.
func WorkerShortage(status *health.Status, replication cluster.Replication, leaving []cluster.NodeID) *Shortage {
	metadata := status.Evidence().Capture.EffectiveMetadata()
	if !status.IsAssessed() || metadata.Partitions == nil {
		return nil
	}
	// the default is one replica, and "everywhere" needs no more than one worker
	replication = cmp.Or(replication, metadata.Partitions.Replication, cluster.Replication{Node: 1})
	isCandidate := metadata.Nodes.ReplicaCandidateFilter()
	workers := metadata.Nodes.Candidates(func(n *snapshots.Node) bool {
		return isCandidate(n) && !slices.Contains(leaving, n.ID)
	})
	return shortageOf(replication, cluster.SelectReplicas(workers, replication))
}

func shortageOf(replication cluster.Replication, selection cluster.Selection) *Shortage {
	if selection.Possible() && !selection.MayBeRejected {
		return nil
	}
	return &Shortage{replication, selection}
}
