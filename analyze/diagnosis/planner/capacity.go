package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/repository"
)

// QuorumSurvivesRemoval reports whether the planner would take the nodes leaving out of the
// metadata store as it was captured.
func QuorumSurvivesRemoval(status *health.Status, leaving ...cluster.NodeID) bool {
	model := capturedModel(status)
	return quorumSurvivesRemoval.holds(&model, message.Nodes(leaving...)) == sim.Yes
}

// logServerShortage returns why logServersSuffice does not hold, or nil if it does.
func (m *model) logServerShortage(args message.Args) *remedies.Shortage {
	if m.hasLogServers {
		return nil
	}
	return remedies.LogServerShortage(m.status, args.Replication, func(n *snapshots.Node) bool {
		if lists.HasSorted(m.drained, n.ID) || slices.Contains(args.Nodes, n.ID) {
			return false
		}
		isRestored := m.isRestoredLogServer(n.ID) && n.HasRole(cluster.RoleLogServer)
		return n.IsNodesetCandidate() || isRestored
	})
}

// workerShortage returns why workersSuffice does not hold, or nil if it does.
func (m *model) workerShortage(args message.Args) *remedies.Shortage {
	if m.hasWorkers {
		return nil
	}
	return remedies.WorkerShortage(m.status, args.Replication, slices.Concat(m.drainedWorkers, args.Nodes))
}

// newReplicasKeepWrites requires that no new replica would start from a snapshot that does not
// belong to its log. Any change of the partition replication can give a partition new replicas.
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
	capture := m.capture()
	isBeyondSeal := func(latest *repository.LatestSnapshot) bool {
		return integrity.LogSealedBefore(capture, latest) != nil
	}
	if capture.Repository != nil && slices.ContainsFunc(capture.Repository.Latest, isBeyondSeal) {
		return true
	}
	return m.isAssessed() && len(m.snapshotsAhead()) > 0
}

// storeIsRepaired requires that the plan has repaired every defect of the metadata store, before it
// changes the configuration of the whole cluster. Leaders and replicas then start again from what
// the store holds, whichever document is defective.
var storeIsRepaired = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(len(model.pending(remedies.StoreRepairs(model.status, model.status.StoreDefects))) == 0)
	},
	obstacle: says("The replication must not be changed until the metadata store is repaired."),
	mayPass:  true,
	harm:     health.StoreDefect,
}
