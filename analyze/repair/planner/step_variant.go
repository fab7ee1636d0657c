package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A variant adapts a catalog entry to the model and to the arguments of one step. entry and args
// are copies, so it may replace their templates, and set the Text that fills {}. It returns
// sentences that follow the instruction, or nil. The name of a function that edits entry or args
// begins with "vary" or "add".
type variant func(entry *definition, model *model, args *message.Args) message.Message

// instructionWithoutNodes returns the variant that replaces the instruction if Args.Nodes is empty.
func instructionWithoutNodes(instruction message.Template) variant {
	return func(entry *definition, _ *model, args *message.Args) message.Message {
		if len(args.Nodes) == 0 {
			entry.do = instruction
		}
		return nil
	}
}

// varyStartAny adapts the step that ends an outage by starting any one of Args.Nodes. If
// Args.OtherNodes is set, it adds a sentence that tells the operator to start the remaining nodes
// afterwards.
func varyStartAny(_ *definition, _ *model, args *message.Args) message.Message {
	others := message.Nodes(lists.Without(args.OtherNodes, args.Nodes)...)
	switch {
	case len(args.OtherNodes) == 0:
		return nil
	case len(others.Nodes) == 0:
		return message.New("Then start the rest.")
	case len(args.Nodes) > 1:
		return others.Format("Then start the rest, and {nodes}.")
	}
	return others.Format("Then start {nodes}.")
}

// varyMoveLogWrites is varyReconfigure, and names the logs.
func varyMoveLogWrites(entry *definition, model *model, args *message.Args) message.Message {
	if len(args.Logs) > 0 {
		entry.do = "Give {log names} a new segment."
	}
	return varyReconfigure(entry, model, args)
}

// varyReconfigure passes the default replication to `logs reconfigure` if an open segment has
// another. Without the option, restatectl 1.7.12 copies the replication of that segment.
func varyReconfigure(entry *definition, model *model, args *message.Args) message.Message {
	if args.Replication = model.newReplicationOf(args.Logs); args.Replication.Copies() > 0 {
		entry.command += " --replication {replication}"
		entry.warning = addOneCopyWarning(entry.warning, args.Replication)
	}
	return nil
}

// addOneCopyWarning returns the given warning, which may be empty. If the new log replication keeps
// only one copy, it puts a sentence about that risk in front.
func addOneCopyWarning(warning message.Template, replication cluster.Replication) message.Template {
	const oneCopy = "With one copy, a lost disk loses acknowledged writes."
	return message.Template(wording.JoinNonEmpty(" ", wording.If(replication.Copies() == 1, oneCopy), string(warning)))
}

// varyStart adapts the step that starts nodes. If Args.OtherNodes is set, these nodes start after
// Args.Nodes. If nothing depends on some of the nodes, the step offers to remove them instead. If
// none of the nodes may store log records, its warning does not mention lost records.
func varyStart(entry *definition, model *model, args *message.Args) message.Message {
	if len(args.OtherNodes) > 0 {
		entry.do = "Start {nodes} first, then {other nodes}, with their existing data directories."
	}
	all := lists.SortedUnion(args.Nodes, args.OtherNodes)
	if !slices.ContainsFunc(all, model.mayStoreLogs) {
		entry.warning = "Never use an empty data directory."
	}
	unneeded := lists.Filter(remedies.UnneededNodes(model.status), func(id cluster.NodeID) bool {
		return lists.HasSorted(all, id)
	})
	addition := varyEmptyDiskWarning(entry, model, all)
	if len(unneeded) == 0 {
		return addition
	}
	if len(unneeded) == len(all) {
		entry.warning = ""
	}
	return addition.Append(message.Nodes(unneeded...).Format(
		"Nothing depends on {nodes}, so you may remove {it|them} instead: ask `restate-lint removable {ids}`."))
}

// offerStart begins a step with the offer to start Args.Nodes instead, unless a plan could not start them
// at this point.
func offerStart(entry *definition, model *model, args *message.Args) message.Message {
	if definitionOf(actions.StartNodes).firstFailed(model, *args) != nil {
		return nil
	}
	isDisplaced := func(id cluster.NodeID) bool {
		node := model.nodes().Get(id)
		return node != nil && model.status.NodeAtAddressOf(node) != nil
	}
	start := message.Template("If {any} is to stay, even with fewer roles, start it with its old roles and data directory")
	if slices.ContainsFunc(args.Nodes, isDisplaced) {
		start += ", at an address that no other node uses"
	}
	entry.do = start + ". " + entry.do
	return nil
}

// mayStoreLogs reports whether the disk of a node may have log records.
func (m *model) mayStoreLogs(id cluster.NodeID) bool {
	return !m.nodes().Member(id).WasNeverLogServer() || !m.capture().IsFullyCaptured(documents.BifrostConfig) ||
		len(m.localSegments()) > 0
}

// varyEmptyDiskWarning limits the entry's warning against empty data directories to the nodes that
// need it (see mayUseEmptyDirectory). The parameter all lists the nodes that the step starts. The
// result is a sentence that lists the exempt nodes, or nil if there are none.
func varyEmptyDiskWarning(entry *definition, model *model, all []cluster.NodeID) message.Message {
	mayBeEmpty := model.mayUseEmptyDirectory(all)
	if len(mayBeEmpty) == 0 {
		return nil
	}
	entry.warning = "Never start any other node with an empty data directory: its records would be lost."
	if len(mayBeEmpty) == len(all) {
		entry.warning = ""
	}
	return message.Nodes(mayBeEmpty...).Expand(
		"{nodes} {has|have} no log records, and may also use an empty directory.")
}

// mayUseEmptyDirectory returns those of the given nodes that may start with an empty data
// directory: provisioning log servers that no segment needs, and whose votes the metadata store
// does not need for a quorum.
func (m *model) mayUseEmptyDirectory(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		node := m.nodes().Get(id)
		if !node.IsUnprovisionedLogServer() {
			return false
		}
		isVoteNeeded := node.IsMetadataMember() && m.status.LacksQuorum()
		return !isVoteNeeded && m.isUnusedLogServer(id)
	})
}

// isUnusedLogServer reports whether the capture shows that no segment needs the node id.
func (m *model) isUnusedLogServer(id cluster.NodeID) bool {
	return m.status.ShowsAllNodesets() && !m.mayHoldRecords(id) && len(m.logsThatMayName(id)) == 0
}

// varyLeadershipCommand selects the name of the subcommand for the release of the cluster.
func varyLeadershipCommand(_ *definition, model *model, args *message.Args) message.Message {
	args.Text = "leadership"
	if !model.capture().Release().MayHave(cluster.LeadershipCommand) {
		args.Text = "leader"
	}
	return nil
}

// varyKillInvocations repeats the command for each invocation.
func varyKillInvocations(_ *definition, _ *model, args *message.Args) message.Message {
	args.Text = strings.Join(args.Invocations, " && "+killInvocationCommand)
	return nil
}

// varyAwaitedMembers names the members of the metadata store to start, if they are known.
func varyAwaitedMembers(entry *definition, _ *model, args *message.Args) message.Message {
	if len(args.Nodes) > 0 {
		entry.do = "Start {nodes}, the other {member|members} of the metadata store, " +
			"with {its|their} existing data {directory|directories}. A StatefulSet needs podManagementPolicy: " +
			"Parallel for that, because no pod becomes ready without a quorum."
	}
	return nil
}

// varyServersToJoin adapts the step to servers that are known never to have joined a cluster, which
// Args.Text lists. It adds a warning against provisioning an existing cluster. No safeguard does
// that here, because the cluster may not exist yet.
func varyServersToJoin(entry *definition, model *model, args *message.Args) message.Message {
	if args.Text != "" {
		entry.do = "Only if there is no cluster yet, create one with `restatectl provision`."
		if model.capture().ConfiguredStoreType() == "" { // an external store has no metadata servers
			entry.do = "To join an existing cluster, list all its metadata servers in metadata-client.addresses, " +
				"and restart {}. " + entry.do
		}
		entry.warning = "Never run `restatectl provision` for an existing cluster, " +
			"even if an error message suggests it: it creates a new, empty cluster."
	}
	return nil
}

// varyStoreAccess fills in the step that checks a server's access to its metadata store. It names
// the type of the store in entry.do, if known, and sets args.Text to the server's address. If the
// capture does not have exactly one address, or that address is not safe in a shell, it uses the
// placeholder HOST instead.
//
// The returned message tells the user to replace that placeholder, if it is used, and quotes the
// error that the store returned during the capture, if any.
func varyStoreAccess(entry *definition, model *model, args *message.Args) (addition message.Message) {
	capture := model.capture()
	if name := capture.ConfiguredStoreType().Name(); name != "" {
		entry.do = "Check that the server can reach its metadata store (" + message.Template(name) + "), " +
			"and that its credentials are valid."
	}
	record := cmp.Or(capture.Record, new(evidence.CaptureRecord))
	if record.StoreError != "" {
		addition = message.New(`During the capture, the error was: "{}"`, record.StoreError)
	}
	if len(record.Addresses) == 1 && message.IsShellSafeAddress(string(record.Addresses[0])) {
		args.Text = string(record.Addresses[0])
		return addition
	}
	args.Text = anyHost
	return message.New("Replace HOST with the server that waits.").Append(addition)
}

// varyDrainLogServer says to keep the role, without which a drained node no longer serves its old
// segments. It also adds a wait if the nodes learn of the drain by polling an external store.
// Measured with etcd: a reconfiguration within 10 seconds selected the drained server again.
func varyDrainLogServer(entry *definition, model *model, args *message.Args) message.Message {
	if entry.kind == actions.DrainLogServer {
		entry.followUp = args.Expand("Keep the log-server role of {nodes} until the segments are trimmed.")
	}
	if model.capture().MetadataStore.IsExternal {
		entry.do += " Then wait at least 10 seconds, until the nodes have read the change from the metadata store."
	}
	return nil
}

// varyRoles makes Args.Roles the value of {}. If there are any, RecheckRemovable asks about them
// instead of the whole nodes.
func varyRoles(entry *definition, _ *model, args *message.Args) message.Message {
	args.Text = wording.JoinAnd(args.Roles)
	if entry.kind == actions.RecheckRemovable && len(args.Roles) > 0 {
		args.Text = wording.Join(args.Roles, ",")
		entry.do = "Check whether {nodes} can drop the {} role now."
		if len(args.Roles) > 1 {
			entry.do = "Check whether {nodes} can drop these roles now."
		}
		entry.command = "restate-lint removable --role {} {ids} " + newCapture
	}
	return nil
}

// varyFirstNode puts only the first of the nodes into the command.
func varyFirstNode(_ *definition, _ *model, args *message.Args) message.Message {
	args.Text = first(args.Nodes).String()
	return nil
}

// varySnapshotWarning adapts the warning to keep the replicas running until the snapshots exist.
// The warning must not forbid the restarts of earlier steps, or imply that a restart is allowed
// afterwards while a start is unsafe. Nor may it claim that the replicas hold the only copies if
// the capture merely does not show a snapshot. The function also adds the advice of
// explainUnlistedSnapshots and adviseRequestsIfIdle.
func varySnapshotWarning(entry *definition, model *model, args *message.Args) message.Message {
	mayHaveSnapshots := model.keepsRepository() && !model.status.Evidence().Durability.HasSeveralRepositories()
	isLossShown := !model.mayRebuildAllPartitions()
	switch unprotected := model.unprotectedPartitions(); {
	case model.isStartUnsafe():
		entry.warning = ""
		return message.New("A running replica may have the only copy of the last writes. If this fails, go on.")
	case !slices.ContainsFunc(args.Partitions, func(id cluster.PartitionID) bool {
		return lists.HasSorted(unprotected, id)
	}):
		entry.warning = ""
	case model.hasDone(actions.ConfigureSnapshots) && mayHaveSnapshots, model.hasRestarted && !isLossShown:
		entry.warning = "After the restarts above, keep the nodes that host {partition} running until this succeeds, " +
			"in case the repository has no usable snapshot."
	case model.hasRestarted:
		entry.warning = "After the restarts above, keep the nodes that host {partition} running until this succeeds: " +
			"they hold the only copies."
	case lists.IsSubset(unprotected, model.status.SnapshotCoverage.Missing) && len(model.lastReplicas().Nodes) > 0:
		entry.warning = "" // a safeguard already forbids stopping those nodes
	case !isLossShown:
		entry.warning = "Until then, keep the nodes that host {partition} running, " +
			"in case the repository has no usable snapshot."
	}
	entry.followUp = model.explainUnlistedSnapshots(args.Partitions)
	return model.adviseRequestsIfIdle(args.Partitions)
}

// varyMetadataRole adapts the step that gives voters the metadata-server role back. If the capture
// has only metadata, it warns to skip the step after a migration to an external store. Without a
// quorum, it extends the step to any other voter whose configuration lacks the role, because such a
// voter cannot register its roles.
func varyMetadataRole(entry *definition, model *model, _ *message.Args) message.Message {
	if model.status.Basis == health.MetadataOnly {
		entry.warning = "Skip this after `restatectl metadata migrate`: a server with the role would not start."
	}
	if !model.status.LacksQuorum() {
		return nil
	}
	entry.takesDown = noDowntime // the simulation would ask for a quorum first
	return message.New("Do the same for any other voter whose configuration lacks the role, " +
		"even if it is still starting. More partitions may stop until the quorum is back.")
}

// addLeftDownWarning warns against removing any log server before the trim, if a node is still down
// at this point of the plan. It does nothing if a safeguard already forbids the removal.
func addLeftDownWarning(entry *definition, model *model) {
	if slices.ContainsFunc(model.status.Unresponsive, model.isDown) && len(model.disksAtStake().owners) == 0 {
		entry.warning = "Until the logs are trimmed, do not remove any log server."
	}
}

// varyDrainWorker warns of the pause that a drain can cause, and advises snapshots if they are
// safe. Measured with Restate 1.7.12 and 1.8.1: under traffic, a new replica was elected while it
// was behind, which stopped its partition for 7 to 21 s. Snapshots once cut 9.8 s to 4.2 s.
func varyDrainWorker(entry *definition, model *model, args *message.Args) message.Message {
	if lists.All(args.Nodes, model.isDown) { // their partitions have failed over already
		return nil
	}
	entry.warning = "Under traffic, a partition can pause (7 to 21 s in tests), " +
		"because its new replica is elected while it is still behind."
	var all message.Args
	canSnapshot := repositoryIsShared.holds(model, all) == sim.Yes && snapshotsMatchLogs.holds(model, all) == sim.Yes &&
		!model.status.HasForeignSnapshots()
	mayBeMistyped := model.hasSetDestination && !slices.Contains(model.checked, actions.RoundIsVerified)
	if !canSnapshot || mayBeMistyped || areSnapshotsCreated(model, all) {
		return nil
	}
	entry.warning += " New snapshots can shorten the pause, except on a node with an old copy of the partition."
	if repositoryIsInUse.holds(model, all) == sim.Yes {
		entry.warning += " Create them first"
	} else { // Restate trims by itself some time after a snapshot
		entry.warning += " If each worker was started with its present snapshot destination, create them first"
	}
	entry.warning += ", without a trim: `{}`."
	args.Text = model.route().send(message.New(snapshotAllCommand)).String()
	return nil
}

// varyCheckAgain adapts the recheck to a plan that ends early. It also adds what to do if the steps
// have not ended an outage, or could not make room for the log metadata.
func varyCheckAgain(entry *definition, model *model, args *message.Args) message.Message {
	if model.earlyEnd.isReached {
		varyEarlyEnd(entry, model)
	}
	if !model.hasOutage() || model.isMakingRoom() {
		return adviseIfNoRoom(entry, model, args)
	}
	return message.New("If the same steps come back although you have done them, ask Restate's developers.")
}

// varyNodeNumbers fills in the values for force-node-id: "4", or "4 and 5 respectively".
func varyNodeNumbers(_ *definition, _ *model, args *message.Args) message.Message {
	numbers := lists.Map(args.Nodes, func(id cluster.NodeID) uint32 { return uint32(id) })
	args.Text = wording.JoinAnd(numbers) + wording.If(len(numbers) > 1, " respectively")
	return nil
}

// varyForcedDisks replaces the node ids in the command by the placeholder NODES if there are
// several nodes. The operator must list only those whose disks exist, because forcing the storage
// state of a node without its disk loses records. It remains a single command, so that Restate
// counts all these disks before any node starts.
func varyForcedDisks(entry *definition, _ *model, args *message.Args) message.Message {
	if len(args.Nodes) <= 1 {
		return nil
	}
	entry.command = message.Template(strings.Replace(string(entry.command), "{ids}", "NODES", 1))
	return args.Format("Run the command once, and replace NODES with those of `{ids}` whose disks exist.")
}

// varyReplaceLostNode adapts the step that replaces a lost node. In a branch that already assumes
// the loss, it omits the condition "Only if ... its disk is lost". If the plan ends early, after
// the steps that start nodes, the step adds no node and only refers to `restate-lint removable`,
// because the omitted steps may have to come first.
func varyReplaceLostNode(entry *definition, model *model, args *message.Args) message.Message {
	if len(model.lostDisks) > 0 && lists.IsSubset(args.Nodes, model.lostDisks) {
		entry.do = "Add {a new node|new nodes}, and get the steps to remove {nodes}."
		return nil
	}
	if model.endsAfterStarts() {
		entry.do, entry.starts = ifDiskIsLostInstruction, asTheyAre
	}
	if len(args.Nodes) > 1 {
		return message.New("List only the lost nodes.")
	}
	return nil
}

// peerVerification returns the sentence that has another node confirm that the nodes ids are alive.
// Measured with Restate 1.8.1: `nodes list --extra` prints the answer of the node itself, which was
// Alive in 8 of 8 runs while its peers refused it.
func (m *model) peerVerification(ids []cluster.NodeID) message.Message {
	peer := m.route().admin // only admin nodes answer queries
	isOwn := func(id cluster.NodeID) bool { return safeAddress(m.nodes(), id) == peer }
	if peer == anyHost || slices.ContainsFunc(ids, isOwn) {
		return message.Nodes(ids...).Format(verifyNoFault)
	}
	return message.Nodes(ids...).Format("A peer shows {nodes} as alive: `"+peerQuery+"`.", peer)
}

// varyRaiseReplication leaves --partition-replication out of the command if that option has to wait
// for a trim, or would lower the replication of the partitions. If the partition table was not
// captured, it has the operator check the latter.
func varyRaiseReplication(entry *definition, model *model, args *message.Args) message.Message {
	lowers := model.lowersPartitionReplication(args.Replication)
	if !lowers && !model.raisesPartitionsLater(args.Replication) {
		entry.checkPartitionReplication(model, "leave --partition-replication out of the command.")
		return nil
	}
	entry.do = "Raise the replication of the logs."
	entry.command = "restatectl config set --log-replication {replication}"
	if table := model.capture().Partitions; lowers && table.Replication.Copies() > 0 {
		return message.New("The partitions keep {}, which {} would lower.", table.Replication, args.Replication)
	}
	return nil
}

// varyRaisePartitionReplication explains why the step comes after a trim, if it does.
func varyRaisePartitionReplication(entry *definition, model *model, _ *message.Args) message.Message {
	entry.checkPartitionReplication(model, "skip this step.")
	if model.hasDone(actions.RaiseReplication) {
		entry.reason = "Before the trim, a new replica could stall in an old segment."
	}
	return nil
}

// checkPartitionReplication has the operator check that the step would not lower the partition
// replication, if the partition table was not captured. otherwise says what to do if it would.
func (d *definition) checkPartitionReplication(model *model, otherwise message.Template) {
	if model.capture().Partitions == nil {
		d.addOwnCheck(checkTemplate{
			text:    "Check the partition replication, which the input does not show.",
			command: "restatectl config get",
			outcome: "If it is *, or exceeds {replication} in any scope, " + otherwise,
		})
	}
}

// varyReplicateLogs adds a warning if the new replication keeps only one copy. It adds another if
// the capture does not show whether a partition has moved away from its local log (see
// localLogsAreInPlace).
func varyReplicateLogs(entry *definition, model *model, args *message.Args) message.Message {
	mayHaveMoved := func(p *durability.Partition) bool { return p.LeftLocalLog == sim.Unknown }
	if model.status.Evidence().Durability.PartitionsWhere(mayHaveMoved) != nil {
		entry.warning = "If a partition has moved to another node, this drops the records on its former node."
	}
	entry.warning = addOneCopyWarning(entry.warning, args.Replication)
	return nil
}

// varyEmptyDisk states what the old records of the nodes are still needed for.
func varyEmptyDisk(entry *definition, model *model, args *message.Args) message.Message {
	switch loss := model.status.Find(health.UnderReplicated); {
	case !lists.Overlap(loss.Nodes, args.Nodes) && model.status.IsDataIntact():
		entry.do = "Allow {nodes} to start with an empty disk. The logs no longer need {its|their} old records."
		entry.warning = ""
		entry.risk = ""
	case !model.trimmed.includes(loss.DamagedLogs...):
		entry.warning = "After this command, the copies on the old {disk|disks} are permanently lost. " +
			"Keep the other log servers and their disks until the logs are trimmed."
	case !model.mayLackRecords():
		entry.warning = "Do this only after the logs are trimmed. Before that, it can stall a replica."
	}
	varyCheckNodesets(entry, model, args)
	if lists.Overlap(args.Nodes, model.returningFirst) {
		addEarlyReturnReason(entry, model)
	} else if model.mayReturnWithoutDestination(args.Nodes) {
		entry.addOwnCheck(checkTemplate{
			text: "Check that the configuration of {nodes} has the snapshot destination of the other workers.",
		})
	}
	return nil
}

// varyRetainedVolume completes the step for Args.Nodes, which exit because they use the volumes of
// removed nodes. It adds checks that they are in no nodeset and have no vote, and quotes their errors.
func varyRetainedVolume(entry *definition, model *model, args *message.Args) message.Message {
	varyCheckNodesets(entry, model, args)
	varyCheckVotes(entry, model, args)
	return quoteExitErrors(entry, model, args)
}

// varyCheckVotes adds a check that Args.Nodes are not members of the metadata store, unless an earlier
// step has removed them from it. The capture cannot rule that out: a new node can join the store later,
// even if it exits at each start.
func varyCheckVotes(entry *definition, model *model, args *message.Args) message.Message {
	canVote := func(id cluster.NodeID) bool { return model.nodes().Get(id).HasRole(cluster.RoleMetadataServer) }
	if slices.ContainsFunc(lists.Without(args.Nodes, model.leftMetadata), canVote) {
		entry.addOwnCheck(checkTemplate{
			text:    "Check that the column MEMBERS does not have {any}.",
			command: "restatectl metadata-server list-servers",
			outcome: "Otherwise, stop here and check a new capture: a node can gain a vote even if its start fails.",
		})
	}
	return nil
}

// varyLogServerRole adds the check of varyCheckNodesets if one of Args.Nodes has taken the id of a
// former log server. Giving it the role amounts to an empty start of that log server.
func varyLogServerRole(entry *definition, model *model, args *message.Args) message.Message {
	if !slices.ContainsFunc(args.Nodes, model.hasTakenID) {
		return nil
	}
	// The disk of the former log server is not theirs.
	entry.do, entry.reason = "Add log-server to the roles of {nodes}, and restart the {node|nodes}.", ""
	return varyCheckNodesets(entry, model, args)
}

// varyRestoreOldDisk adapts the step that brings back old disks to two special cases, and then
// adapts its command with varyForcedDisks.
//
// If no node can run as usual to receive the command, the step first starts the nodes without their
// log servers. Measured with Restate 1.7.12 and 1.8.1: a single node kept all its writes in that
// way. Otherwise, if one of Args.Nodes was seen running, the step allows for the case that the node
// is still on its original disk.
func varyRestoreOldDisk(entry *definition, model *model, args *message.Args) message.Message {
	if remedies.NeedsMigrationMode(model.status) {
		entry.do = "Keep {nodes} stopped while you reattach {its old disk|their old disks}. " +
			"Start {it|them} on {that disk|those disks} with --metadata-migration-mode, which runs no log server. " +
			"Only then make the {node|nodes} read-write, with this command."
		entry.reason += " The command needs a running node, and a log server in that state exits."
		entry.followUp = args.Format("Restart {nodes} without --metadata-migration-mode.")
		entry.addOwnCheck(checkTemplate{
			text:    "Check that {nodes} {exits|exit} at each start, or {runs|run} in migration mode.",
			outcome: "If not, stop here and check a full capture.", isAboutLiveness: true,
		})
	} else if slices.ContainsFunc(args.Nodes, model.wasSeenRunning) {
		entry.do = "If {any} still runs on its original disk, make it read-write. " +
			"Otherwise keep it stopped while you reattach that disk. Only then make it read-write. " +
			"After that, start it."
	}
	return varyForcedDisks(entry, model, args)
}

// wasSeenRunning reports whether the live state of the capture shows a process of the node id.
func (m *model) wasSeenRunning(id cluster.NodeID) bool {
	facts := m.status.Evidence()
	isResponsive := facts.HasLivenessData && m.isAssessed() && facts.Node(id) != nil && !m.status.IsUnresponsive(id)
	return isResponsive || facts.Capture.HasRunningLogServer(id)
}

// varyOtherMembers fills in the members of the metadata store that stay and are expected to run,
// for the check before a member is removed. It also adds what to do if the next command fails.
func varyOtherMembers(entry *definition, model *model, args *message.Args) message.Message {
	members := lists.SortedUnion(model.voters(model.nodesExpectedUp()), model.joinedMetadata)
	if others := lists.Without(members, args.Nodes); len(others) > 0 {
		args.Text = wording.Parenthesize(wording.JoinAnd(others))
	}
	// Measured with Restate 1.8.1: the next command failed in this way in two of three clusters.
	entry.followUp = message.New(`If the next command fails with "not leader", repeat it after a few seconds.`)
	return nil
}

// varyJoin says that the node joins the metadata store as its third member, unless the step
// completes an empty start.
func varyJoin(entry *definition, model *model, _ *message.Args) message.Message {
	if !model.hasDone(actions.StartEmpty, actions.RecreateLostNode, actions.ReplaceRetainedVolume) {
		entry.do = "Add {nodes} to the metadata store as its third member, " +
			"so that the store can survive a node failure."
	}
	return nil
}

// varyLowerLogReplication calls varyLowerReplication, and adds a warning if only one copy remains.
func varyLowerLogReplication(entry *definition, model *model, args *message.Args) message.Message {
	addition := varyLowerReplication(entry, model, args)
	entry.warning = addOneCopyWarning(entry.warning, args.Replication)
	return addition
}

// varyLowerReplication names the old and the new replication, and warns if the copies are no longer
// spread over zones.
func varyLowerReplication(entry *definition, model *model, args *message.Args) message.Message {
	before := model.capture().Logs.ReplicatedProvider().Replication
	if table := model.capture().Partitions; entry.kind == actions.LowerPartitionReplication && table != nil {
		before = table.Replication
	}
	spansZones := func(r cluster.Replication) bool { return max(r.Zone, r.Region) > 1 }
	if spansZones(before) && !spansZones(args.Replication) {
		entry.warning = "All copies may then be in one zone. To keep the replication, add nodes in other zones instead."
	}
	if before.Copies() == 0 {
		return nil
	}
	if entry.kind == actions.LowerLogReplication && model.mayRejectNodesets() {
		// There are enough nodes already, so restoring the replication would restore the fault.
		entry.do = "Change the log replication to one that every selected nodeset satisfies."
		entry.warning = "The new replication may spread the copies over fewer zones."
		return nil
	}
	subject := "log"
	if entry.kind == actions.LowerPartitionReplication {
		subject = "partition"
	}
	entry.do = "Lower the {}."
	args.Text = fmt.Sprintf("%s replication from %v to %v", subject, before, args.Replication)
	return message.New("Once there are enough nodes, set it back to {} in the same way.", before)
}

// mayRejectNodesets reports whether, with the captured log replication, Restate can select a
// nodeset and then reject it.
func (m *model) mayRejectNodesets() bool {
	provider := m.capture().Logs.ReplicatedProvider()
	servers := m.nodes().Candidates((*snapshots.Node).IsNodesetCandidate)
	return cluster.SelectNodeset(servers, provider.Replication, int(provider.TargetNodesetSize)).MayBeRejected
}

// varyNoKnownRepair appends that no tested repair is known. It tells the operator to keep all
// disks, unless a safeguard or an earlier such step does. A safeguard may be missing, because this
// step can come from a finding that the status does not reflect.
func varyNoKnownRepair(_ *definition, model *model, _ *message.Args) message.Message {
	switch {
	case model.hasDone(actions.NoKnownRepair):
		return message.New("No tested repair is known for that either.")
	case model.mustKeepAllDisks():
		return message.New("No tested repair is known. Send this capture to Restate's developers.")
	}
	return message.New("No tested repair is known. " +
		"Keep all disks and snapshots, and send this capture to Restate's developers.")
}

// addServerNames adds the nodes' names to their ids in the parts of step that the operator acts on.
// Commands keep the plain ids, and so do the checks and verifications that refer to the output of
// commands.
func addServerNames(step *actions.Step, snapshot *snapshots.Snapshot) {
	step.When = message.NewNamer(snapshot).Apply(step.When)
	namer := message.NewNamer(snapshot)
	step.Do = namer.Apply(step.Do)
	step.Warning = namer.Apply(step.Warning)
	step.Round.Title = message.NewNamer(snapshot).Apply(step.Round.Title)
	for i, check := range step.Preconditions {
		if check.Command == nil {
			step.Preconditions[i].Text = message.NewNamer(snapshot).Apply(check.Text)
		}
	}
}
