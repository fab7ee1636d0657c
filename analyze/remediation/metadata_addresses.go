package remediation

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// ExtendMetadataAddresses returns the action that adds servers to the metadata addresses of the
// nodes clients.
func ExtendMetadataAddresses(servers []cluster.NodeID, clients ...cluster.NodeID) actions.Action {
	action := actions.RestartWithChange.For(message.Nodes(clients...))
	action.Do = message.Args{Nodes: clients, OtherNodes: servers}.Expand(
		"Add the addresses of {other nodes} to metadata-client.addresses of {nodes}, " +
			"and restart {that node|those nodes one at a time}.")
	return action
}

// unjoinedNodeActions are the remedies for the faults that a node appears to have while it waits
// for the metadata store.
var unjoinedNodeActions = []actions.Kind{actions.AwaitStartup, actions.FixNodeReachability, actions.RestoreNetwork}

// suspectMetadataAddresses returns a notice for the step of action, if its nodes may only be
// waiting for the metadata store.
func (m *model) suspectMetadataAddresses(action *actions.Action) []message.Message {
	if !m.isAssessed() || !slices.Contains(unjoinedNodeActions, action.Kind) {
		return nil
	}
	waiting := lists.Filter(lists.SortedUnion(action.Args.Nodes, action.Args.OtherNodes), func(id cluster.NodeID) bool {
		return m.status.IsUp(id) && m.status.Evidence().MayAwaitStore(id)
	})
	if len(waiting) == 0 {
		return nil
	}
	return []message.Message{message.Nodes(waiting...).Expand("{nodes} cannot read the metadata store, " +
		"so also check that {its|their} metadata-client.addresses lists a running server.")}
}
