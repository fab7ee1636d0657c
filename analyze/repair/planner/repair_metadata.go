package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// varyMakeRoom tells the operator which size limit to raise, if the limit that the log metadata has
// reached can be raised. Measured with Restate 1.7.12 and 1.8.1: all partitions had leaders within
// 6 s of an edit of networking.message-size-limit.
func varyMakeRoom(entry *definition, model *model, args *message.Args) message.Message {
	limit := remedies.BindingLimit(model.status)
	args.Text = limit.Setting
	switch {
	case limit.Kind == integrity.LimitOnEtcdRequests:
		entry.do = "If the store is etcd, raise its {} to at most 4000000 on every member."
		entry.warning += " " + remedies.EtcdLimitWarning
	case limit.Setting != "":
		entry.do = "Raise {} in the configuration file of every node. A node may not reload its file, " +
			"and never rereads its environment, so verify the change on a new capture."
	}
	return nil
}

// segmentsHaveRoom requires that the log metadata is far enough below its size limit for new
// segments of Args.Logs. Otherwise a seal stops a log that was working. No step establishes this,
// because only a new capture shows whether earlier steps have made room. A store that only
// refuses writes takes new segments again after AllowMetadataWrites.
var segmentsHaveRoom = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(!model.status.RejectsNewSegment(args.Logs...) ||
			len(model.status.StoreDefects) == 1 && model.hasDone(actions.AllowMetadataWrites))
	},
	refusal: says("No log may be reconfigured until the metadata store accepts new segments."),
	mayPass: true,
	harm:    health.StoreDefect,
}

// isMakingRoom reports whether the plan already contains the step MakeRoomForLogMetadata, for log
// metadata that has reached a size limit. If no earlier stage has steps, the plan ends with the
// stage of that step, because only a new capture shows whether nodes may restart.
func (m *model) isMakingRoom() bool { return m.hasDone(actions.MakeRoomForLogMetadata) }

// adviseIfNoRoom is a variant for the last step of a plan. It applies if the plan contains the step
// MakeRoomForLogMetadata, and adds that no repair is known if that step is impossible without a
// restart.
func adviseIfNoRoom(_ *definition, model *model, _ *message.Args) message.Message {
	if !model.isMakingRoom() {
		return nil
	}
	return message.New("If you cannot make room without a restart, no repair is known: ask Restate's developers.")
}

// unjoinedNodeActions are the remedies for the faults that a node appears to have while it waits
// for the metadata store.
var unjoinedNodeActions = []actions.Kind{actions.AwaitStartup, actions.FixNodeReachability, actions.RestoreNetwork}

// addMetadataAddressNotice tells the operator to check metadata-client.addresses too, if step is
// one of unjoinedNodeActions and some of its nodes may only be waiting for the metadata store. A
// correction needs a restart, so the notice also states whether that is safe. Measured with Restate
// 1.7.12 and 1.8.1: such a node ignored its corrected file, and joined within 8 s of a restart.
//
// A step that starts nodes gets a notice if their list may be the reason why they are down.
func (m *model) addMetadataAddressNotice(step *actions.Step) {
	if m.isAssessed() && (step.Action == actions.StartNodes || step.Action == actions.StartAnyNode) {
		isStarted := func(id cluster.NodeID) bool { return slices.Contains(step.Args.Nodes, id) }
		if ids := lists.Filter(m.status.MayBeDownForAddresses(), isStarted); len(ids) > 0 {
			step.Preconditions = append(step.Preconditions, actions.Instruction{Text: message.New(
				"Check that metadata-client.addresses of {} leads only to nodes with the metadata-server role. "+
					"Other nodes have a list that makes a starting node exit.", ids)})
		}
	}
	if !m.isAssessed() || !slices.Contains(unjoinedNodeActions, step.Action) {
		return
	}
	waiting := lists.Filter(lists.SortedUnion(step.Args.Nodes, step.Args.OtherNodes), func(id cluster.NodeID) bool {
		return m.status.IsUp(id) && m.status.Evidence().MayAwaitStore(id)
	})
	if len(waiting) == 0 {
		return
	}
	step.Do = step.Do.Append(message.Nodes(waiting...).Expand("{nodes} cannot read the metadata store, " +
		"so also check that {its|their} metadata-client.addresses lists a running server."))
	hasOtherCause := func(p health.RestartBan) bool { return !slices.ContainsFunc(unjoinedNodeActions, p.Repairs.Has) }
	if slices.ContainsFunc(m.bans().Against(waiting...).Stated(), hasOtherCause) {
		step.Do = step.Do.Append(message.New("A corrected address needs a restart, which is not safe yet."))
		return
	}
	step.Do = step.Do.Append(message.New("If you correct that setting, restart the node, " +
		"even if it is still starting."))
	if definitionOf(step.Action).forbidsRestart != 0 {
		step.Warning = step.Warning.Append(message.New("The only exception is a corrected metadata address."))
	}
}

// varyRegisteredAddresses fills in the addresses of Args.Nodes.
func varyRegisteredAddresses(_ *definition, model *model, args *message.Args) message.Message {
	args.Text = wording.JoinOr(lists.Map(args.Nodes, func(id cluster.NodeID) string {
		return cmp.Or(safeAddress(model.nodes(), id), "see `restate-lint describe --nodes`")
	}))
	return nil
}
