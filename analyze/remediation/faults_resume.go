package remediation

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This file recognizes the intermediate states of a removal or a replacement, so that a capture
// taken halfway results in the rest of the same plan.

// awaitsEmptyStart reports whether a node that is down was allowed to start with an empty disk, and
// nothing depends on its old data. The worker state distinguishes it from a node that never ran.
func (p *triage) awaitsEmptyStart(node *snapshots.Node) bool {
	return node.HasRole(cluster.RoleLogServer) && node.StorageState.IsProvisioning() && !node.IsMetadataMember() &&
		(node.WorkerState.IsActive() || node.Generation.Generation > 1) &&
		p.status.Service == health.Degraded && p.status.IsDataIntact() &&
		len(noderefs.ForNodes(p.snapshot.Snapshot, node.ID).Lookup(node.ID).Nodesets.Filter(noderefs.Untrimmed)) == 0
}

// resumeProcedures returns the remaining actions of removals and replacements that are under way.
func (p *triage) resumeProcedures() actions.List {
	list := actions.ContinueRemoval.UnlessEmpty(message.Nodes(p.missing.beingRemoved...))
	if len(p.missing.dataLost) > 0 || len(p.missing.awaitingEmptyStart) == 0 { // replaceLostDisks covers both lists
		return list
	}
	return append(list, emptyDiskActions(p.status, p.missing.awaitingEmptyStart)...)
}

// restoreRedundancy returns the last actions of a replacement, once all its nodes run again.
func (p *triage) restoreRedundancy(*health.Condition) actions.List {
	if len(p.missing.dataLost)+len(p.missing.awaitingEmptyStart) > 0 {
		return nil
	}
	return append(p.restoreThirdMetadataMember(), p.widenNodesets()...)
}

// widenNodesets returns the action for logs that have no redundancy only because their open segment
// was placed while a log server was away.
func (p *triage) widenNodesets() actions.List {
	provider := p.snapshot.Logs.ReplicatedProvider()
	if p.status.Basis != health.Observed || p.status.Service != health.ServiceAvailable {
		return nil
	}
	candidates := p.evidence.EffectiveNodes.Candidates((*snapshots.Node).IsNodesetCandidate)
	size := cluster.SelectNodeset(candidates, provider.Replication, int(provider.TargetNodesetSize)).Size
	narrow := filter(p.status.Logs.NoRedundancy, func(id cluster.LogID) bool {
		placement := p.evidence.TailSegment(id).Placement
		return placement != nil && placement.Replication == provider.Replication &&
			len(placement.Nodeset) == placement.Replication.Copies() &&
			len(placement.Nodeset) < size
	})
	return actions.UseAllLogServers.UnlessEmpty(message.Logs(narrow...))
}

// restoreThirdMetadataMember returns the action that adds a healthy standby node to a metadata store
// of two members. Measured with Restate 1.8.1: a node that was removed from the store and then
// started with an empty disk stayed on standby until it was added.
func (p *triage) restoreThirdMetadataMember() actions.List {
	if store := p.status.Metadata; p.status.Basis != health.Observed || store.Members != 2 || store.State != health.NoRedundancy {
		return nil
	}
	standby := p.nodesWhere(func(n *sim.Node) bool {
		return n.CanJoinMetadataStore() && p.status.IsUp(n.ID) && !p.status.IsImpaired(n.ID)
	})
	return actions.JoinMetadataStore.UnlessEmpty(message.Nodes(standby[:min(1, len(standby))]...))
}

// ReadOnlyServersNeeded returns the running read-only log servers, if no new log segment can be
// written now and one could be if they were read-write. Otherwise it returns nil.
func ReadOnlyServersNeeded(status *health.Status) (ids []cluster.NodeID) {
	scenarios := status.Scenarios
	if !status.IsAssessed() || scenarios.Unanimous((*sim.Scenario).CanPlaceSegment) != sim.No {
		return nil
	}
	ids = nodeIDs(status.Evidence().EffectiveNodes.Registered(func(n *snapshots.Node) bool {
		return n.StorageState.IsDraining() && n.HasRole(cluster.RoleLogServer) && status.IsUp(n.ID) &&
			!status.IsImpaired(n.ID)
	}))
	if len(ids) == 0 || scenarios.AfterRepair(&lint.Repair{Nodes: ids}).Unanimous((*sim.Scenario).CanPlaceSegment) != sim.Yes {
		return nil
	}
	return ids
}

// undoDrain returns the actions that make read-only log servers writable again if the logs need them,
// and that move the stopped logs to them. Without an outage, starting the nodes that are down is
// the better remedy.
func (p *triage) undoDrain(*health.Condition) actions.List {
	if p.status.Metadata.State == health.Unavailable || len(p.status.Logs.Unavailable) == 0 && len(p.status.NodesWith(health.NodesDown, health.NodesLostData, health.FaultCrashLoop)) > 0 {
		return nil
	}
	servers := ReadOnlyServersNeeded(p.status)
	if len(servers) == 0 {
		return nil
	}
	sealable := filter(p.status.Logs.Unavailable, func(id cluster.LogID) bool {
		return p.status.Scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(id).Reconfigure }) != sim.No
	})
	return append(actions.List{actions.RestoreWritable.For(message.Nodes(servers...))},
		actions.MoveToWritableServers.UnlessEmpty(message.Logs(sealable...))...)
}
