package remedies

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file recognizes the intermediate states of a removal or a replacement, so that a capture
// taken halfway results in the rest of the same plan.

// awaitsEmptyStart reports whether the operator has allowed node, which is down, to start with an
// empty disk, and nothing depends on its old data. Such a node resembles one that never ran. An
// active worker state, or a generation above 1, shows that it has run before.
func (t *triage) awaitsEmptyStart(node *snapshots.Node) bool {
	hasRun := node.WorkerState.IsActive() || node.Generation.Generation > 1
	if !node.IsUnprovisionedLogServer() || node.IsMetadataMember() || !hasRun {
		return false
	}
	return t.status.Service == health.Degraded && t.status.IsDataIntact() && len(membersAmong(t.status, node.ID)) == 0
}

// resumeProcedures returns the remaining actions of removals and replacements that are under way.
func (t *triage) resumeProcedures() actions.List {
	// A node without which a log cannot be sealed has to return first: see startMembersForSeal.
	removable := lists.Without(t.missing.beingRemoved, t.status.NodesWith(health.CannotSeal))
	list := actions.ContinueRemoval.UnlessEmpty(message.Nodes(removable...))
	if len(t.missing.dataLost) > 0 || len(t.missing.awaitingEmptyStart) == 0 { // replaceLostDisks covers both lists
		return list
	}
	return append(list, actions.StartEmpty.For(message.Nodes(t.missing.awaitingEmptyStart...)))
}

// restoreRedundancy returns the actions that finish the replacement of a node: they restore the
// third member of the metadata store, and widen the nodesets. It returns nil while some node that
// has lost its data, or awaits an empty start, is still down.
func (t *triage) restoreRedundancy(*health.Condition) actions.List {
	if len(t.missing.dataLost)+len(t.missing.awaitingEmptyStart) > 0 {
		return nil
	}
	return append(t.restoreThirdMetadataMember(), t.widenNodesets()...)
}

// widenNodesets returns the action for logs that have no redundancy only because their open segment
// was placed while a log server was away.
func (t *triage) widenNodesets() actions.List {
	provider := t.snapshot.Logs.ReplicatedProvider()
	if t.status.Basis != health.Observed || t.status.Service != health.ServiceAvailable {
		return nil
	}
	newNodesetSize := t.selectNodeset(t.nodesetCandidates()).Size
	narrow := lists.Filter(t.status.Logs.NoRedundancy, func(id cluster.LogID) bool {
		placement := t.evidence.TailSegment(id).Placement
		if placement == nil || placement.Replication != provider.Replication {
			return false
		}
		needsEveryMember := len(placement.Nodeset) == placement.Replication.Copies()
		return needsEveryMember && len(placement.Nodeset) < newNodesetSize
	})
	return actions.UseAllLogServers.UnlessEmpty(message.Logs(narrow...))
}

// restoreThirdMetadataMember returns the action that adds a healthy standby node to a metadata
// store of two members. Measured with Restate 1.8.1: a node that was removed from the store and
// then started with an empty disk stayed on standby until it was added.
func (t *triage) restoreThirdMetadataMember() actions.List {
	store := t.status.Metadata
	if t.status.Basis != health.Observed || store.Members != 2 || store.State != health.NoRedundancy {
		return nil
	}
	standby := t.evidence.NodesWhere(func(n *sim.Node) bool {
		return n.CanJoinMetadataStore() && t.status.IsUp(n.ID) && !t.status.IsImpaired(n.ID)
	})
	if len(standby) == 0 {
		return nil
	}
	return actions.List{actions.JoinMetadataStore.For(message.Nodes(standby[0]))}
}

// ReadOnlyServersNeeded returns the running read-only log servers, if no new log segment can be
// written now and one could be if they were read-write. Otherwise it returns nil.
func ReadOnlyServersNeeded(status *health.Status) (ids []cluster.NodeID) {
	scenarios := status.ResponsiveView()
	if !status.IsAssessed() || scenarios.Unanimous((*sim.Scenario).CanPlaceSegment) != sim.No {
		return nil
	}
	ids = snapshots.NodeIDs(status.Evidence().EffectiveNodes.Registered(func(n *snapshots.Node) bool {
		return n.IsLogServerDraining() && status.IsUp(n.ID) &&
			!status.IsImpaired(n.ID)
	}))
	if len(ids) == 0 {
		return nil
	}
	if scenarios.AfterRepair(&lint.Repair{Nodes: ids}).Unanimous((*sim.Scenario).CanPlaceSegment) != sim.Yes {
		return nil
	}
	return ids
}

// undoDrain returns the actions that make read-only log servers writable again if the logs need
// them, and that move the stopped logs to them. Without an outage, starting the nodes that are down
// is the better remedy.
func (t *triage) undoDrain(*health.Condition) actions.List {
	canAwaitNodes := len(t.status.UnwritableLogs()) == 0 &&
		len(t.status.NodesWith(health.NodesDown, health.NodesLostData)) > 0
	if t.status.LacksQuorum() || canAwaitNodes {
		return nil
	}
	servers := ReadOnlyServersNeeded(t.status)
	if len(servers) == 0 {
		return nil
	}
	sealable := lists.Filter(t.status.UnwritableLogs(), func(id cluster.LogID) bool {
		canSeal := func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(id).Reconfigure }
		return t.status.ResponsiveView().Unanimous(canSeal) != sim.No
	})
	return append(actions.List{actions.RestoreWritable.For(message.Nodes(servers...))},
		actions.MoveToWritableServers.UnlessEmpty(message.Logs(sealable...))...)
}
