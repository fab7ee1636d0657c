package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file makes a server that starts without data join the cluster. Measured with Restate 1.7.12
// and 1.8.1: with auto-provision, which is on by default, such a server created a second cluster in
// half of its starts, even with its peers listed. Without the address of a running metadata server,
// it waited forever.

// joiningInPods has no command for the guide, because a plan prints that once: see nameKubernetesGuide.
const joiningInPods = "For pods, follow the guide to Kubernetes, and do not roll the running ones."

// joinInstruction returns the settings that let the registered nodes ids join the cluster without
// their data, or those for a new server if ids is empty. It omits a setting that the capture shows
// to be right on all of ids, and returns nil if both are.
func (m *model) joinInstruction(ids []cluster.NodeID) message.Message {
	isRightOnAll := func(isRight func(cluster.NodeID) bool) bool { return len(ids) > 0 && lists.All(ids, isRight) }
	addresses := m.status.Evidence().MetadataAddresses()
	mayProvision := !isRightOnAll(func(id cluster.NodeID) bool {
		setting := m.capture().Live.SettingOf(id, evidence.SettingAutoProvision)
		return setting != nil && setting.HasValue("false")
	})
	mayFindNoServer := !m.capture().MetadataStore.IsExternal && !isRightOnAll(func(id cluster.NodeID) bool {
		down := lists.Filter(addresses[id].Servers, m.isDown)
		return addresses[id].LeadToServerWithout(slices.Concat(ids, down, m.leftMetadata)...) == sim.Yes
	})
	var subject any = ids
	if len(ids) == 0 {
		subject = "any new node"
	}
	switch {
	case mayProvision && mayFindNoServer:
		return message.New("On {}, set auto-provision = false, and list a running metadata server in "+
			"metadata-client.addresses. Otherwise an empty node can create a second cluster, or never join.", subject)
	case mayProvision:
		return message.New("On {}, set auto-provision = false. "+
			"Otherwise an empty node can create a second cluster.", subject)
	case mayFindNoServer:
		return message.New("On {}, list a running metadata server in metadata-client.addresses. "+
			"Otherwise an empty node cannot join.", subject)
	}
	return nil
}

// prepareToJoin adds the joinInstruction for ids to the checks before step, if there is one.
func (m *model) prepareToJoin(step *actions.Step, ids []cluster.NodeID) {
	if text := m.joinInstruction(ids); text != nil {
		step.Preconditions = append(step.Preconditions, actions.Instruction{Text: text, Outcome: message.New(joiningInPods)})
	}
}

// addJoinChecks prepares the servers that the step for action may start without data, unless an
// earlier step has allowed that start, and so had the instruction.
func (d *definition) addJoinChecks(model *model, step *actions.Step, action *actions.Action) {
	var emptied []cluster.NodeID
	switch {
	case d.starts == newServers, action.AddsNodes:
		model.prepareToJoin(step, nil)
	case d.starts == withoutData:
		emptied = lists.Without(action.Args.Nodes, model.mayStartEmpty)
	case d.kind == actions.StartNodes:
		emptied = model.mayUseEmptyDirectory(lists.SortedUnion(action.Args.Nodes, action.Args.OtherNodes))
	}
	if len(emptied) > 0 {
		model.prepareToJoin(step, emptied)
	}
}

// varyAttachOwnDisks lets the nodes join without their disks, if the other members have a metadata
// quorum and nothing forbids an empty start. Measured with Restate 1.8.1: such a node then marks
// itself as data-loss, and the next report has the steps for a lost disk.
func varyAttachOwnDisks(entry *definition, model *model, args *message.Args) message.Message {
	hasQuorum := model.isAssessed() && model.status.Metadata.State != health.Unavailable &&
		model.status.Scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.Yes
	if !hasQuorum || slices.ContainsFunc(args.Nodes, model.mustNotJoinEmpty) {
		return message.New("If the disks of most metadata servers are lost, no repair is known.")
	}
	entry.followUp = args.Format("Only if the old disk of {any} is gone, let that node join without it, "+
		"and leave its storage state as it is.").Append(model.joinInstruction(args.Nodes),
		message.New("Restart the node, and check a new capture. "+joiningInPods))
	return nil
}

// mustNotJoinEmpty reports whether the report forbids to start the node id with an empty disk, or
// whether it would then pass for an intact member of its segments.
func (m *model) mustNotJoinEmpty(id cluster.NodeID) bool {
	isForbidden := m.isStartUnsafe() || m.mayHideOpenSegment() || slices.Contains(m.disksAtStake().owners, id) ||
		len(m.prohibitions().Against(id).Stated()) > 0
	return isForbidden || m.nodes().Get(id).IsUnprovisionedLogServer() && !m.isUnusedLogServer(id)
}
