package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// HasServingRoles reports whether the running nodes include a worker and an ingress, without which
// no partition serves requests. It needs only the nodes configuration. The result is Unknown if the
// remaining workers accept no new replicas, or if the entry of a node is unreadable. A role that no
// registered node has is ignored, because the failure of a node cannot take it away.
func (s *Scenario) HasServingRoles() Tristate {
	roster := s.evidence.roster
	lacksIngress := roster.needsIngressRole && s.hasLostRole(cluster.RoleHTTPIngress)
	if lacksIngress || s.hasLostRole(cluster.RoleWorker) {
		if roster.mayHaveOtherNodes {
			return Unknown
		}
		return No
	}
	activeWorkers := roster.workers.sample(cluster.Replication{Node: 1}, s.isRunning)
	if len(roster.workers) > 0 && len(activeWorkers) == 0 {
		return Unknown
	}
	return Yes
}

// hasLostRole reports whether some nodes have role, and none of them runs.
func (s *Scenario) hasLostRole(role cluster.Role) bool {
	return !s.anyHasRole(s.running, role) &&
		slices.ContainsFunc(s.evidence.NodeStates, func(n Node) bool { return n.HasRole(role) })
}

// PartitionsOfLogs returns the partitions that the logs belong to, in ascending order. It needs no
// partition table.
func (e *ClusterEvidence) PartitionsOfLogs() (ids []cluster.PartitionID) {
	for log := range e.Capture.EffectiveMetadata().Logs.All() {
		ids = append(ids, e.PartitionOfLog(log.ID))
	}
	slices.Sort(ids)
	return ids
}
