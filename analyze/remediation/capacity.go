package remediation

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/repository"
)

// A Shortage is a replication property that the remaining nodes cannot satisfy, with the selection
// that fails or that Restate may reject.
type Shortage struct {
	Replication cluster.Replication
	cluster.Selection
}

// RemovalShortages returns the shortages of log servers and of workers that keep the planner from
// draining the nodes leaving. Each is nil if there is none.
func RemovalShortages(status *health.Status, leaving ...cluster.NodeID) (logServers, workers *Shortage) {
	model := capturedModel(status)
	return model.logServerShortage(message.Nodes(leaving...)), model.workerShortage(message.Nodes(leaving...))
}

// QuorumSurvivesRemoval reports whether the planner would take the nodes leaving out of the
// metadata store as it was captured.
func QuorumSurvivesRemoval(status *health.Status, leaving ...cluster.NodeID) bool {
	model := capturedModel(status)
	return quorumSurvivesRemoval.holds(&model, message.Nodes(leaving...)) == sim.Yes
}

// logServerShortage returns why logServersSuffice does not hold, or nil if it does.
func (m *model) logServerShortage(args message.Args) *Shortage {
	provider := m.snapshot().Logs.ReplicatedProvider()
	replication := cmp.Or(args.Replication, provider.Replication)
	if !m.status.IsAssessed() || m.hasLogServers || replication.Copies() == 0 {
		return nil
	}
	servers := m.nodes().Candidates(func(n *snapshots.Node) bool {
		if has(m.drained, n.ID) || slices.Contains(args.Nodes, n.ID) {
			return false
		}
		isRestored := m.isRestoredLogServer(n.ID) && n.HasRole(cluster.RoleLogServer)
		return n.IsNodesetCandidate() || isRestored
	})
	return shortageOf(replication, cluster.SelectNodeset(servers, replication, int(provider.TargetNodesetSize)))
}

// workerShortage returns why workersSuffice does not hold, or nil if it does.
func (m *model) workerShortage(args message.Args) *Shortage {
	table := m.snapshot().EffectiveMetadata().Partitions
	if !m.status.IsAssessed() || m.hasWorkers || table == nil {
		return nil
	}
	// the default is one replica, and "everywhere" needs no more than one worker
	replication := cmp.Or(args.Replication, table.Replication, cluster.Replication{Node: 1})
	isCandidate := m.nodes().ReplicaCandidateFilter()
	workers := m.nodes().Candidates(func(n *snapshots.Node) bool {
		return isCandidate(n) && !has(m.drainedWorkers, n.ID) && !slices.Contains(args.Nodes, n.ID)
	})
	return shortageOf(replication, cluster.SelectReplicas(workers, replication))
}

func shortageOf(replication cluster.Replication, selection cluster.Selection) *Shortage {
	if selection.Possible() && !selection.MayBeRejected {
		return nil
	}
	return &Shortage{replication, selection}
}

// newReplicasKeepWrites requires that no new replica would start from a snapshot that does not belong
// to its log. Any change of the partition replication can give a partition new replicas.
var newReplicasKeepWrites = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.newReplicaLosesWrites() || model.hasDone(actions.AbandonSnapshots))
	},
	establish: snapshotsMatchLogs.establish,
	obstacle: says("A new replica would start from a snapshot that is newer than its log, " +
		"which can lose acknowledged writes."),
	mayPass: true,
	harm:    health.UnsafeStart,
}

// newReplicaLosesWrites reports whether a new replica of some partition would start from a snapshot
// that does not belong to its log, and so lack acknowledged writes. If the logs changed during the
// capture, the rules leave that undecided. This function still returns true, because a gate must
// not agree while in doubt.
func (m *model) newReplicaLosesWrites() bool {
	capture := m.snapshot()
	isBeyondSeal := func(latest *repository.LatestSnapshot) bool {
		return integrity.LogSealedBefore(capture, latest) != nil
	}
	if capture.Repository != nil && slices.ContainsFunc(capture.Repository.Latest, isBeyondSeal) {
		return true
	}
	return m.isAssessed() && len(m.snapshotsAhead()) > 0
}
