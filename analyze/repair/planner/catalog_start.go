package planner

import "restate-lint/analyze/actions"

// nodeStartActions are the catalog entries of the actions that start nodes that are down, or that
// bring their old disks back into the cluster. The comment on each entry says when the action
// applies, and what its arguments (Args) mean.
var nodeStartActions = []definition{
	// KillHungProcess applies to the unresponsive Args.Nodes, which did not refuse connections, so
	// their processes may still be running.
	{
		kind: actions.KillHungProcess, phase: phaseStartNodes,
		do:      "Query {any} from another node. " + killHungInstruction,
		command: probeCommand,

		vary:     varyHungProcess,
		requires: requires(stopsAreAllowed),
	},
	// StopUnjoinedServer applies to Args.Nodes, which are down and share an address at which a
	// server runs that has not joined the cluster.
	{
		kind: actions.StopUnjoinedServer, phase: phaseStartNodes,
		do: "{nodes} count as down, but a Restate process is running at their shared address and cannot join the " +
			"cluster. Stop that process, and keep it stopped until you have set its node-name to {}, depending on " +
			"which node's data directory it uses. Only one of these nodes can run at that address.",

		vary: varyUnjoinedServer,
	},
	// StartAnyNode applies if starting any one of Args.Nodes with its data is enough to end the
	// outage. Args.OtherNodes are all the nodes that the step starts in the end, and may include
	// Args.Nodes.
	{
		kind: actions.StartAnyNode, phase: phaseStartNodes, starts: onOldDisks,
		do:      "Start {any} with its existing data directory: {that|one of them} is enough to end the outage.",
		warning: neverEmptyWarning,

		vary:   varyStartAny,
		effect: effects(restoresOtherNodes, leavesOutcomeOpen),
	},
	// StartNodes starts Args.Nodes, and then Args.OtherNodes, which are down and have their data.
	{
		kind: actions.StartNodes, phase: phaseStartNodes, starts: onOldDisks,
		do:      "Start {nodes} with {its|their} existing data {directory|directories}.",
		warning: neverEmptyWarning,

		vary:   varyStart,
		effect: effects(restoresNodes, restoresOtherNodes),
		isDone: areNodesRestored,
	},
	// StartAtFreeAddress applies to Args.Nodes if other servers have taken their addresses. The
	// operator finds that out in the step IdentifyServer.
	{
		kind: actions.StartAtFreeAddress, phase: phaseStartNodes, starts: onOldDisks,
		do: "If {nodes} {has a server of its own|have servers of their own}, start {nodes} with " +
			"{its|their} existing data {directory|directories}, at an address that no other node uses.",
		warning: neverEmptyWarning,

		effect: leavesOutcomeOpen,
	},
	// StartOnOriginalDisk takes the place of StartNodes for Args.Nodes if a server of another cluster
	// responded at their addresses (see SetAsideOtherCluster).
	{
		kind: actions.StartOnOriginalDisk, phase: phaseStartNodes, starts: onOldDisks,
		do: "If the data directory that {|each of }{nodes} had in this cluster still exists, start the node with " +
			"that directory and its original node-name, at an address that no other server uses.",
		warning: neverEmptyWarning,

		effect: restoresNodes,
		isDone: areNodesRestored,
	},
	// RestoreMetadataRole applies to the voters Args.Nodes, which run without the metadata-server
	// role. Measured with Restate 1.8.1: waiting did not restore the quorum, and the restarts did.
	{
		kind: actions.RestoreMetadataRole, phase: phaseStartNodes, isMaintenance: true,
		do:           "Give {nodes} the metadata-server role back, and restart {it|them}.",
		verification: "`restatectl status` shows {nodes} as Member.",

		vary:      varyMetadataRole,
		requires:  requires(livenessIsKnown, restartIsAllowed),
		effect:    leavesOutcomeOpen,
		takesDown: restartsNodes,
	},
	// AwaitStartup applies to Args.Nodes, which are running but not serving yet.
	{
		kind: actions.AwaitStartup, phase: phaseStartNodes, isPassive: true, recaptures: true,
		do: "Capture again in a minute. If {nodes} {is|are} still starting, " +
			"look for the cause in {its server log|their server logs}.",
		warning: "Do not restart a node that is starting.",

		effect:         leavesOutcomeOpen,
		forbidsRestart: ofOwnNodes,
	},
	// StartIfExited applies to the unresponsive Args.Nodes, each of which may still be running.
	{
		kind: actions.StartIfExited, phase: phaseStartNodes, starts: onOldDisks,
		do:      "If the process on {any} has exited, start it with its existing data directory.",
		warning: neverEmptyWarning,

		effect: restoresNodes,
		isDone: areNodesRestored,
	},
	// The next three actions replace the plain start of Args.Nodes if their server logs end with a
	// fatal error. StartPreviousRelease is for an upgrade that skipped a release,
	// SetAsideCorruptData for damaged files, and FixLoggedError for any other error.
	{
		kind: actions.StartPreviousRelease, phase: phaseStartNodes, starts: onOldDisks,
		do: "Start {nodes} again with the release that {it|they} ran before. " +
			"Then upgrade one minor release at a time.",
		warning: neverEmptyWarning,

		vary:   varyPreviousRelease,
		effect: restoresNodes,
	},
	{
		kind: actions.SetAsideCorruptData, phase: phaseStartNodes, starts: replacements,
		do: "Keep {nodes} stopped, copy the data {directory|directories}, and replace the {node|nodes}: " +
			"{its|their} files are damaged.",
		withoutNewNode: "Keep {nodes} stopped, and copy the data {directory|directories}: {its|their} files are " +
			"damaged. Do not add a node while logs cannot be sealed. Send this capture to Restate's developers.",
		warning: neverEmptyWarning,

		effect: leavesOutcomeOpen,
		vary:   quoteExitErrors,
	},
	{
		kind: actions.FixLoggedError, phase: phaseStartNodes, starts: onOldDisks,
		do: "Fix the error with which {nodes} exited, " +
			"then start {it with its|them with their} existing data {directory|directories}.",
		warning: neverEmptyWarning,

		vary:   varyLoggedError,
		effect: restoresNodes,
	},
	// AddMetadataAddresses applies to Args.OtherNodes, which may be running and waiting for a
	// metadata server that is down.
	{
		kind: actions.AddMetadataAddresses, phase: phaseStartNodes, planned: asFallback, starts: asTheyAre,
		do: "{other nodes} may be unable to rejoin the cluster while {nodes} {is|are} down. " +
			"If you cannot start {nodes}, add all metadata servers to metadata-client.addresses on {other nodes}, " +
			"and restart {other nodes}.",
	},

	// PreservePartitionStores applies to Args.Nodes if they have stopped replicas of
	// Args.Partitions. The stores of these replicas may contain data that exists nowhere else.
	{
		kind: actions.PreservePartitionStores, phase: phaseBackUp, isPassive: true, onlyPreserves: true,
		do: "Back up the data on {nodes}. Some records of {partition} may exist nowhere else.",
	},

	// RestoreNodeName applies to a server that was restarted under another node name, and so was
	// registered a second time. Args.Nodes holds its new id. Args.OtherNodes holds its original id,
	// and must not be empty.
	{
		kind: actions.RestoreNodeName, phase: phaseUseOldDisks, starts: onOldDisks, isMaintenance: true,
		do: "Only if {nodes} is the server of {other nodes} under a new node-name, change the name back. " +
			"With the data directory of {other nodes} in base-dir, " +
			"set node-name = {} on {nodes} and restart it, so that it becomes {other nodes} again.",
		verification: "`restatectl status` shows an UPTIME for {other nodes}, and shows {nodes} as offline. " +
			ifNotStarted,

		vary:      varyNodeName,
		requires:  restartPreconditions,
		effect:    usesOldDisks,
		takesDown: restartsNodes,
	},
	// RestoreOldDisk applies to Args.Nodes, which started without their log data.
	{
		kind: actions.RestoreOldDisk, phase: phaseUseOldDisks, starts: onOldDisks, isMaintenance: true,
		do: "Keep {nodes} stopped while you reattach {its old disk|their old disks}. " +
			"Only then make the {node|nodes} read-write, with this command. After that, start {it|them}.",
		reason:  "Restate ignores the records of a node while its storage state says that they are lost.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write --force",
		warning: onlyWithDataWarning,
		risk:    actions.RiskCommand,

		vary:     varyRestoreOldDisk,
		requires: requires(metadataIsWritable, sequencersAreSpared),
		effect:   usesOldDisks,
	},
	// EnableLogServerReads applies to the disabled log servers Args.Nodes, whose data may be
	// intact.
	{
		kind: actions.EnableLogServerReads, phase: phaseUseOldDisks, starts: onOldDisks, isMaintenance: true,
		do: "Make sure that {nodes} {has its original data directory|have their original data directories}. " +
			"Only then make {it|them} read-only, with this command. After that, start {it|them}. " +
			"Keep the {node|nodes} until the logs are trimmed.",
		reason:  "Restate does not read the records of a disabled log server.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",
		warning: onlyWithDataWarning,
		risk:    actions.RiskCommand,

		vary:     varyForcedDisks,
		requires: requires(metadataIsWritable),
		effect:   usesOldDisks,
		omission: omittedAsRepair,
	},
	// StartRemovedNode applies to absent nodes (Args.Nodes) whose records are needed by sealed
	// segments, but not by an open one. Measured with Restate 1.8.1: starting such a node restored
	// all writes, after snapshots and trims had failed.
	{
		kind: actions.StartRemovedNode, phase: phaseUseOldDisks, starts: onOldDisks, isMaintenance: true,
		do: "Start {nodes} from {its old disk|their old disks}, with the old configuration and force-node-id = {}. " +
			"Do not guess which disk had which id: `restate-lint describe --nodes` shows the name of each id, " +
			"on an export from before the removal or on a copy of a removed metadata server's disk. " +
			returningIDInstruction,
		reason: "Under its old id, a node serves its records again, so they can be read and trimmed.",
		warning: "Never use an empty disk: it hides the loss, and can drop acknowledged writes. " +
			"Before you remove the {node|nodes} again, ask `restate-lint removable {ids}`.",
		verification: verifyAllPeersAccept,

		vary:     varyNodeNumbers,
		requires: requires(metadataIsWritable, restartIsAllowed, idsAreNoSequencers, oldNamesAreFree),
		effect:   effects(usesOldDisks, leavesOutcomeOpen),
		omission: omittedAsRepair,

		isExemptFromStopBan: true,
	},
}
