package sim

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// inferMaintenanceModes finds the options in force that stop all work although every node is
// healthy.
func (e *ClusterEvidence) inferMaintenanceModes() {
	for _, setting := range e.Capture.Live.SettingsOf(evidence.SettingDisableScheduler) {
		if node := e.Node(setting.Node); node != nil && setting.Value == "true" && !e.lacksWorkerRole(node.ID) {
			node.SchedulerDisabled = true
			e.hasDisabledScheduler = true
		}
	}
	e.MigratingMetadata = lists.All(e.NodeStates, hasMigrationRoles) &&
		slices.ContainsFunc(e.NodeStates, e.mayHaveDroppedRole)
}

// hasMigrationRoles reports whether n has none of the roles that migration mode drops.
func hasMigrationRoles(n Node) bool {
	return n.LacksRole(cluster.RoleWorker) && n.LacksRole(cluster.RoleLogServer) && n.LacksRole(cluster.RoleHTTPIngress)
}

// mayHaveDroppedRole reports whether n, which has the roles of a migration, seems to have had others.
// In a new cluster whose admin nodes started first, no node has. The table nodes omits the states of
// dropped roles, so only the absence of logs shows there that the cluster is new.
func (e *ClusterEvidence) mayHaveDroppedRole(n Node) bool {
	logs := e.Capture.EffectiveMetadata().Logs
	hidesStates := e.EffectiveNodes.Member(n.ID).Defect == cluster.StateNotShown
	return len(n.Roles) == 0 || n.StorageState.IsActive() || n.WorkerState.IsActive() ||
		hidesStates && (logs == nil || logs.Len() > 0)
}

// runsInvocationsIn reports whether maintenance options let the leader of a partition in component
// c run invocations. If the captured leader is not in c, every node that may take over counts.
// Measured with Restate 1.8.1: with worker.disable-scheduler, 0 of 24 requests got a response.
func (s *Scenario) runsInvocationsIn(c *component, id cluster.PartitionID) Tristate {
	if s.evidence.MigratingMetadata {
		return No
	}
	if !s.evidence.hasDisabledScheduler {
		return Yes
	}
	leaders := s.possibleLeaders(c, s.evidence.PartitionState(id))
	isDisabled := func(n *Node) bool { return n.SchedulerDisabled }
	switch {
	case !slices.ContainsFunc(leaders, isDisabled):
		return s.decide(ruleMaintenanceMode, Yes)
	case !lists.All(leaders, isDisabled) || !s.evidence.usesScheduler(id):
		return s.decide(ruleMaintenanceMode, Unknown)
	}
	return No
}

// possibleLeaders returns the nodes of component c that may lead a partition once failover has
// finished: its leader, or else its replicas, or else all workers.
func (s *Scenario) possibleLeaders(c *component, state *PartitionState) (nodes []*Node) {
	for _, ids := range [][]cluster.NodeID{{state.Leader}, state.Replicas} {
		for _, id := range ids {
			if c.contains(s.evidence.nodeIndex(id)) {
				nodes = append(nodes, s.evidence.Node(id))
			}
		}
		if len(nodes) > 0 {
			return nodes
		}
	}
	for i := range s.evidence.NodeStates {
		if node := &s.evidence.NodeStates[i]; c.contains(i) && node.HasRole(cluster.RoleWorker) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// usesScheduler reports whether a partition is known to be like those on which the effect of
// worker.disable-scheduler was measured: it runs on Restate 1.8 or has the feature vqueues.
func (e *ClusterEvidence) usesScheduler(id cluster.PartitionID) bool {
	return e.release.Has(cluster.VqueuesByDefault) ||
		slices.ContainsFunc(e.Capture.Live.ProcessorsOf(id), evidence.ProcessorStatus.UsesVqueues)
}
