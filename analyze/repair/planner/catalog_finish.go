package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/repair/remedies"
)

// finishActions let emptied nodes rejoin, remove departing nodes, and end a plan.
var finishActions = []definition{
	// ReplaceRestoredNode applies to Args.Nodes, whose disks may have been restored from older
	// backups.
	{
		kind: actions.ReplaceRestoredNode, phase: phaseRejoin, starts: newServers,
		do: "If the disk of {any} was restored from an older backup, start a new node to replace it, " +
			"then get the steps to remove the old node. A node that started with an empty disk can stay.",
		command:         "restate-lint removable {} " + newCapture,
		readsNewCapture: true,
		warning: "Replace only one node at a time. " +
			"After you stop a node, never let it start again with the restored data directory.",

		vary: varyFirstNode,
	},
	// InspectVolume and MoveDataAside prepare the empty start of Args.Nodes. The state data-loss
	// shows only that the log store is gone, and not that the rest of the data directory is.
	{
		kind: actions.InspectVolume, phase: phaseRejoin, isMaintenance: true,
		do: "Find out whether {nodes} {has a wholly new volume|have wholly new volumes}, with nothing left of the " +
			"old data directory. If so, leave the volume as it is. If not, or if you are unsure, " +
			"stop the {node|nodes} and " + keepStoppedInstruction,

		takesDown: stopsNodes,
		requires:  requires(livenessIsKnown),
		effect:    inspectsVolumes,
	},
	{
		kind: actions.MoveDataAside, phase: phaseRejoin, givesUpDisk: true, isMaintenance: true,
		do: "Unless {the volume is|a volume is} wholly new, " +
			"move the whole data directory of {|each of }{nodes} aside " +
			"while the node is stopped.",

		requires: requires(volumesAreInspected, votesAreRemoved),
		effect:   movesDataAside,
	},
	// AllowEmptyDisk applies to the log servers Args.Nodes, which lost their data. A supervisor may
	// start them right after the command, so the step counts as their empty start.
	{
		kind: actions.AllowEmptyDisk, phase: phaseRejoin, givesUpDisk: true, starts: withoutData, isMaintenance: true,
		do:      "Allow {nodes} to start with an empty disk.",
		command: allowEmptyDiskCommand,
		warning: "Do this only after the logs are trimmed. Before that, it can lose records.",
		risk:    actions.RiskCommand,

		vary: varyEmptyDisk,
		requires: requires(metadataIsWritable, otherCopiesAreReadable, emptyStartFollowsDrop, emptyStartIsSafe,
			disksAreEmpty),
		effect:      allowsEmptyDisks,
		hidesDamage: true,
	},
	// StartEmpty applies to Args.Nodes, which are allowed to start with an empty disk, and may have done
	// so already.
	{
		kind: actions.StartEmpty, phase: phaseRejoin, givesUpDisk: true, starts: withoutData, isMaintenance: true,
		do: "Start {nodes}, or let the supervisor do so.",
		warning: "Do not empty the data {directory|directories} now: " +
			"the {node|nodes} may already have run, and stored new records.",
		verifiesAtPeer: true,

		vary:     varyCheckNodesets,
		requires: requires(otherCopiesAreReadable, emptyStartFollowsDrop, emptyStartIsSafe, mayRejoinEmpty, votesAreRemoved),
		effect:   recreatesNodes,
		then:     rejoinActions,
	},
	// JoinMetadataStore adds Args.Nodes to the metadata store after StartEmpty, or as its third
	// member.
	{
		kind: actions.JoinMetadataStore, phase: phaseRejoin, isMaintenance: true,
		do:      "Add {nodes} to the metadata store again.",
		command: "restatectl metadata-server add-node {ids}",

		vary:     varyJoin,
		requires: requires(hasDrainCommands, metadataIsWritable, nodesAreRunning),
		effect:   joinsMetadataStore,
		isDone:   haveJoinedMetadataStore,
	},
	// UseAllLogServers gives Args.Logs new segments that include the log servers that are back.
	{
		kind: actions.UseAllLogServers, phase: phaseRejoin, isMaintenance: true, changesPlacement: true,
		do:           "Spread the logs over all log servers again.",
		command:      "restatectl logs reconfigure{logs}",
		listsRanges:  true,
		verification: verifyReconfigured,

		vary:     varyReconfigure,
		requires: slices.Concat(sealPreconditions, requires(returnedMembersAreUp)),
		effect:   effects(movesLogs, widensNodesets),
	},
	// RaisePartitionReplication sets the partition replication to Args.Replication. It follows any trim:
	// see raisesPartitionsLater.
	{
		kind: actions.RaisePartitionReplication, phase: phaseRejoin, isMaintenance: true, changesPlacement: true,
		createsReplicas: true,

		do:      "Raise the partition replication.",
		command: "restatectl config set --partition-replication {replication}",

		vary: varyRaisePartitionReplication,
		requires: requires(metadataIsWritable, storeIsRepaired, workersSuffice, partitionsCanBeRebuilt,
			newReplicasKeepWrites),
		effect:   matchesWorkers,
		omission: omittedWithRepair,
	},

	// AwaitActiveReplicas applies to Args.Partitions, whose new replicas have not caught up.
	// Measured with Restate 1.8.1: a new replica waited forever for a record that only lost log
	// servers had. It needs the snapshot of the trim, so this step comes after that.
	{
		kind: actions.AwaitActiveReplicas, phase: phaseRemove, isPassive: true, isMaintenance: true,
		do: "Wait until all replicas of {partition} have caught up. " +
			"A draining worker gives up its replica before the new one has started.",
		command:      "restatectl partitions list",
		warning:      "Until then, do not delete any data directory: it may hold the only copy.",
		verification: CatchUpInstruction,

		requires: requires(partitionsCanBeRebuilt, lostSegmentsAreDropped),
		effect:   confirms,
	},
	// RemoveReplacedNode is the alternative to RestoreNodeName if the data of the original entry,
	// Args.Nodes, no longer exists.
	{
		kind: actions.RemoveReplacedNode, phase: phaseRemove,
		isPassive: true, givesUpDisk: true, recaptures: true,
		do:              "Leave the running node as it is, and remove {nodes}. This command prints the steps.",
		command:         removableCommand,
		readsNewCapture: true,

		effect: leavesOutcomeOpen,
	},
	// RemoveLeftoverNode applies to Args.Nodes if IdentifyServer finds that they were registered
	// while a server ran under a wrong name.
	{
		kind: actions.RemoveLeftoverNode, phase: phaseRemove, isPassive: true, recaptures: true,
		do: "Only if {nodes} {has no server of its own|have no servers of their own}, remove {it|them}. " +
			"This command prints the steps.",
		command:         removableCommand,
		readsNewCapture: true,
	},
	// RemoveOutdatedNode applies to Args.Nodes, which are down and unneeded: see isTooOldToReturn.
	{
		kind: actions.RemoveOutdatedNode, phase: phaseRemove, isPassive: true, recaptures: true,
		do: "Remove {nodes}: nothing depends on {it|them}, and {its|their} release is too old to rejoin this " +
			"cluster. This command prints the steps.",
		command:         removableCommand,
		readsNewCapture: true,
	},
	// RemoveDisabledNode applies to Args.Nodes, which are down and cannot start because their log
	// servers are disabled.
	{
		kind: actions.RemoveDisabledNode, phase: phaseRemove,
		isPassive: true, givesUpDisk: true, recaptures: true,
		do: "Remove {nodes}: {it|they} cannot start again, because {its log server is|their log servers are} " +
			"disabled. This command prints the steps.",
		command:         removableCommand,
		readsNewCapture: true,
	},
	// ReplaceLostNode applies to Args.Nodes, which are down and can be replaced by new nodes.
	{
		kind: actions.ReplaceLostNode, phase: phaseRemove, planned: asFallback, starts: replacements,
		do: "Only if {any} cannot start because its disk is lost or corrupt: add a new node, " +
			"and get the steps to remove the old one.",
		withoutNewNode:  ifDiskIsLostInstruction,
		command:         removableCommand,
		readsNewCapture: true,

		vary:   varyReplaceLostNode,
		effect: replacesNodes,
		isDone: areNodesRecreated,
	},
	// ContinueRemoval applies to Args.Nodes, which are down and whose drain has begun. A node that is
	// only to drop roles has the same states as one that is to leave, so the step offers both ways.
	{
		kind: actions.ContinueRemoval, phase: phaseRemove, isPassive: true, recaptures: true,
		do: "If {any} is to leave the cluster, finish removing it, and keep its disk until then. " +
			"This command prints the steps of the removal.",
		command:         removableCommand,
		readsNewCapture: true,

		vary: offerStart,
	},
	// RecheckRemovable applies to Args.Nodes, which can be removed once nothing depends on them.
	// If Args.Roles is not empty, the nodes stay, and only give up those roles.
	{
		kind: actions.RecheckRemovable, phase: phaseRemove, isPassive: true, recaptures: true,
		do:              "Check whether {nodes} can be removed now.",
		command:         removableCommand,
		readsNewCapture: true,

		vary:     varyRoles,
		omission: omittedWithRepair,
		summary:  "check whether the removal is safe",
	},
	// DropRoles restarts Args.Nodes without Args.Roles, on which nothing depends any longer.
	{
		kind: actions.DropRoles, phase: phaseRemove, isMaintenance: true,
		do:           "Remove {} from the roles of {nodes}, and restart {it on its|each on its} own disk.",
		verification: "`restatectl nodes list` shows {nodes} without {}.",

		vary:      varyRoles,
		requires:  restartPreconditions,
		effect:    confirms,
		takesDown: restartsNodes,
	},
	// StopNodes stops Args.Nodes, which are being removed and still running.
	{
		kind: actions.StopNodes, phase: phaseRemove, isMaintenance: true,
		do: "Stop {nodes}, and " + keepStoppedInstruction,

		takesDown: stopsNodes,
		requires:  requires(livenessIsKnown, nodesAreUnused),
		effect:    keepsNodesStopped,
	},
	// RemoveNodes removes Args.Nodes from the nodes configuration.
	{
		kind: actions.RemoveNodes, phase: phaseRemove, isMaintenance: true,
		do: "Remove {nodes} from the cluster. Then delete {its volume|their volumes}: " +
			"a new server cannot start on the old data.",
		command: "restatectl nodes remove --nodes {ids}",

		vary:     varyRemoveNodes,
		requires: requires(metadataIsWritable, nodesAreUnused, noOtherClusterRuns),
		effect:   confirms,
	},
	// ReadGuide takes the place of all repairs while a start can lose writes.
	{
		kind: actions.ReadGuide, phase: phaseRecapture, isPassive: true, endsPlan: true, onlyPreserves: true,
		do:      `Then choose the procedure under "When a start can lose writes" in the guide to last resorts.`,
		reason:  "No step above ends the danger. The safe recovery depends on disks that a capture does not show.",
		command: unsafeStartGuideCommand,
		warning: remedies.OldDiskWarning,

		vary: varyReadGuide,
	},
	// CaptureNodesets takes the place of a step that would give up the disks of Args.Nodes, although
	// some nodesets were not read. While the metadata is damaged, it takes the place of every
	// change.
	{
		kind: actions.CaptureNodesets, phase: phaseRecapture, isPassive: true, recaptures: true,
		do: "A part of the metadata is missing or not understood, so any log segment may need {nodes}: " +
			"keep the old {disk|disks}.",
		warning: "Until then, do not remove {any}, and do not let {it|them} start with an empty disk.",

		vary:   varyCaptureNodesets,
		effect: leavesOutcomeOpen,
	},
	// CheckAgain ends a branch, and the plan for an outage.
	{
		kind: actions.CheckAgain, phase: phaseRecapture, isPassive: true, recaptures: true,
		do:              "Check a new capture, and follow its report.",
		command:         checkCaptureCommand,
		readsNewCapture: true,

		vary:     varyCheckAgain,
		omission: omittedWithRepair,
	},
	// CaptureAgain ends a plan whose further steps depend on a new capture.
	{
		kind: actions.CaptureAgain, phase: phaseRecapture, isPassive: true, recaptures: true,
		vary: adviseIfNoRoom,
	},
	// NoKnownRepair states what no tested step repairs. Without wording, that is the lost data of
	// Args.Partitions. With RiskRestart, the plan restarts none of Args.Nodes, or no node at all.
	{
		kind: actions.NoKnownRepair, phase: phaseUnrepaired, isPassive: true,
		do:      "No running replica has the missing records of {partition}.",
		summary: "keep all disks and snapshots, and ask Restate's developers: no tested repair is known",

		vary:             varyNoKnownRepair,
		effect:           leavesOutcomeOpen,
		leavesRestartBan: true,
	},
}
