package planner

import "restate-lint/analyze/actions"

// nodeRepairActions protect the partitions for a restart, repair running nodes, and deal with nodes
// that do not start.
var nodeRepairActions = []definition{
	// RecallDrainedWorker applies to the draining Args.Nodes, which may have given up the last
	// usable replica of a partition.
	{
		kind: actions.RecallDrainedWorker, phase: phaseSnapshotBeforeRestart, isMaintenance: true, changesPlacement: true,
		do: "Reactivate {nodes} as {a worker|workers}, so that the partitions resume. " +
			"{nodes} {was|were} drained, but probably still {has|have} the partition data.",
		command:      "restatectl nodes set-worker-state --nodes {ids} --worker-state active",
		verification: verifyAllHaveLeaders,

		requires: requires(noReplicaIsAhead, hasDrainCommands, metadataIsWritable),
		effect:   effects(matchesWorkers, leavesOutcomeOpen),
	},
	// AbandonSnapshots applies to Args.Partitions, whose snapshots are newer than their logs. It
	// stops all workers together, changes their snapshot destination, and snapshots all partitions.
	// Measured with Restate 1.8.1: while workers restarted one at a time, replicas moved to the
	// others and imported the old snapshots, which lost 21 of 82 acknowledged writes.
	{
		kind: actions.AbandonSnapshots, phase: phaseSnapshotBeforeRestart, starts: asTheyAre, isMaintenance: true,
		do: "Stop using the existing snapshots of {partition}: " +
			"they have records that the logs lack, as after a restore from an older backup. " +
			"Stop all workers gracefully, at the same time, and keep them stopped. " +
			"On each, set worker.snapshots.destination to the same new, empty location. " +
			"Then start them all, and check that a new capture does not report no-snapshot-repository. " +
			"Only then create snapshots with this command. " +
			"The first attempt may fail while the partitions start.",
		restartBan:   "Do not restart single workers, and do not add one.",
		command:      snapshotAllCommand,
		warning:      wrongSnapshotWarning,
		verification: verifySnapshotted,

		requires:       requires(livenessIsKnown, restartIsAllowed),
		effect:         effects(sharesRepository, snapshotsAllPartitions),
		takesDown:      stopsWorkers,
		forbidsRestart: ofAnyNode, restartLosesWrites: true,
	},
	// ReplaceSnapshots takes the place of AbandonSnapshots once the logs have outgrown the snapshots of
	// Args.Partitions. It snapshots all partitions, because a capture need not show all that are affected.
	//
	// Its check needs the bucket, because Restate flushes before it uploads, and a flush ends the proof
	// that works without it. Measured with Restate 1.8.1: after a failed upload, a capture without the
	// bucket passed, and the next stop lost 30 of 400 acknowledged writes.
	{
		kind: actions.ReplaceSnapshots, phase: phaseSnapshotBeforeRestart, isMaintenance: true,
		do: "Replace the snapshots of {partition}: " +
			"they have records that the logs lack, as after a restore from an older backup. " +
			"First copy the snapshot repository to another location: Restate deletes the old snapshots, " +
			"which may have the only copy of the writes after the backup. Then create new ones with this command.",
		restartBan: "Do not restart single workers, and do not add one.",
		command:    snapshotAllCommand,
		warning:    wrongSnapshotWarning,
		verification: verifySnapshotted +
			" Go on only if a new capture, taken with --snapshots BUCKET, does not report snapshot-ahead-of-log. " +
			"Without that flag, the error can vanish even after a failure.",

		requires:       requires(repositoryIsShared),
		effect:         snapshotsAllPartitions,
		forbidsRestart: ofAnyNode, restartLosesWrites: true,
	},
	// CreateMissingSnapshots applies to Args.Partitions, whose snapshots are missing, unusable or
	// outdated. An empty list means all partitions.
	{
		kind: actions.CreateMissingSnapshots, phase: phaseSnapshotBeforeRestart, isMaintenance: true,
		do:           "Create {a snapshot|snapshots} of {partition}.",
		reason:       "A replica that starts from a new snapshot does not need the older log records.",
		command:      snapshotCommand,
		listsRanges:  true,
		warning:      "Until then, keep the nodes that host {partition} running: they hold the only copies.",
		verification: verifySnapshotted,

		vary:     varySnapshotWarning,
		requires: requires(snapshotsMatchLogs, repositoryIsShared, roundIsVerified),
		effect:   createsSnapshots,
		isDone:   areSnapshotsCreated,
	},

	// EnableScheduler applies to the Args.Nodes that run with worker.disable-scheduler.
	{
		kind: actions.EnableScheduler, phase: phaseRepairNodes, isMaintenance: true,
		do: "Remove worker.disable-scheduler from the configuration of {nodes}, " +
			"then restart one node at a time.",
		verification: "Requests get a response again.",

		takesDown: restartsNodes,
		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
	},
	// RenewGeneration restarts Args.Nodes, whose generations their peers consider shut down.
	// Measured with Restate 1.8.1: an id that was removed at generation 3 needed three restarts.
	{
		kind: actions.RenewGeneration, phase: phaseRepairNodes, starts: asTheyAre, isMaintenance: true,
		do:           "Restart {nodes}. " + returningIDInstruction,
		verification: verifyAllPeersAccept,

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		requires:        restartPreconditions,
		effect:          restoresNodes,
	},
	// FixMetadataAddresses applies to Args.Nodes, which wait for the metadata store at their start.
	// Measured with Restate 1.8.1: restarts did not help, and the address of a running server did.
	{
		kind: actions.FixMetadataAddresses, phase: phaseRepairNodes, starts: asTheyAre, isMaintenance: true,
		do: "Check that metadata-client.addresses of {nodes} lists running servers of the metadata store. " +
			"If it does not, correct the setting, and restart the {node|nodes}. " +
			"Otherwise restore the connection to the store.",
		verifiesAtPeer: true,

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		requires:        restartPreconditions,
		effect:          restoresNodes,
	},
	// FreeDiskSpace applies to the log servers Args.Nodes, which reject writes.
	{
		kind: actions.FreeDiskSpace, phase: phaseRepairNodes, isMaintenance: true,
		do: "Free disk space on {nodes}, or move the data to a larger disk. Then restart the {node|nodes}: " +
			"a log server rejects writes until it is restarted.",
		verification: "`restatectl sql 'SELECT plain_node_id, accepting_writes FROM loglet_workers'` shows true " +
			"for {nodes}.",

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		requires:        restartPreconditions,
		effect:          restoresNodes,
	},
	// AddLogServerRole applies to Args.Nodes, which lack the log-server role, although nodesets contain
	// them or may select them. Measured with Restate 1.8.1: with the role and its old disk, a member
	// served its records again.
	{
		kind: actions.AddLogServerRole, phase: phaseRepairNodes, isMaintenance: true,
		do:           "Add log-server to the roles of {nodes}, and restart {it on its|each on its} original disk.",
		reason:       "Restate sends its requests to a member without the role, and gets no answer.",
		verification: "`restatectl status` shows the log-server role for {nodes}.",
		summary:      "give the log-server role back to {nodes}",

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		vary:            varyLogServerRole,
		requires:        append(requires(takenIDsAreUnreferenced), restartPreconditions...),
		effect:          restoresNodes,
		isDone:          haveLogServerRole,
	},
	// KeepStopped applies to Args.Nodes, which exit at every start. It precedes the steps that remove
	// them from the metadata store or replace their volumes.
	{
		kind: actions.KeepStopped, phase: phaseRepairNodes, isMaintenance: true,
		do:     "Stop {nodes}, and " + keepStoppedInstruction,
		reason: "Even a start that fails can undo the next steps.",

		takesDown: stopsNodes,
		requires:  requires(livenessIsKnown),
		effect:    keepsNodesStopped,
	},
	// ReplaceRetainedVolume applies to the newly registered Args.Nodes, which exit because they use
	// the volumes of removed nodes (see remedies.OnRetainedVolumes). Measured with Restate 1.7.12:
	// removing such a node does not help, because it exits in the same way under its next id.
	{
		kind: actions.ReplaceRetainedVolume, phase: phaseRepairNodes, starts: withoutData, isMaintenance: true,
		do: "Set the {volume|volumes} of {nodes} aside, and start {it|each} with an empty volume. " +
			"{It has|They have} no log records.",
		warning:        "Keep the old volume while a nodeset references the removed node.",
		verifiesAtPeer: true,

		vary: varyRetainedVolume,
		requires: requires(nodesetsAreKnown, volumesAreIdentified, emptyStartIsSafe, nodesStayStopped,
			votesAreRemoved),
		effect: restoresNodes,
		then:   rejoinActions,
	},
	// ReleaseNodeName removes the new ids Args.Nodes: see oldNamesAreFree.
	{
		kind: actions.ReleaseNodeName, phase: phaseRepairNodes, isMaintenance: true,
		do: "Remove the {id|ids} {nodes}: " +
			"{it has|they have} no log records, and {holds|hold} a name that the removed node needs.",
		command: "restatectl nodes remove --nodes {ids}",
		warning: "Keep the {volume|volumes}: the next steps need {it|them}.",

		vary: varyCheckVotes,
		requires: requires(nodesetsAreKnown, volumesAreIdentified, metadataIsWritable, removalIsSafe, nodesStayStopped,
			votesAreRemoved),
		effect: confirms,
	},
	// RejoinMetadataStore applies to Args.Nodes, a single member of the metadata store that is on
	// standby and does not vote.
	{
		kind: actions.RejoinMetadataStore, phase: phaseRepairNodes, isMaintenance: true,
		do: "Remove the stale metadata membership of {nodes}, " +
			"which then {rejoins|rejoin} as {a voter|voters}.",
		command:      "restatectl metadata-server remove-node {ids}",
		warning:      "Do not remove any other member: the metadata store could lose its quorum.",
		verification: "`restatectl status` shows {nodes} as Member.",

		requires: requires(hasDrainCommands, metadataIsWritable),
		effect:   restoresNodes,
		planned:  onlyOnce,
	},
	// RestartWithChange restarts Args.Nodes one at a time, with another configuration or release.
	// An empty list means any node.
	{
		kind: actions.RestartWithChange, phase: phaseRepairNodes, isMaintenance: true,

		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
		takesDown: restartsNodes,
	},

	// EndSequencerBackoff applies to Args.Logs, whose sequencers are waiting to retry a write.
	{
		kind: actions.EndSequencerBackoff, phase: phaseResumeWrites, isMaintenance: true, changesPlacement: true,
		do:           "Reconfigure {log names} to resume writes now, or wait up to 75 seconds for the automatic retry.",
		command:      "restatectl logs reconfigure{logs}",
		listsRanges:  true,
		verification: verifyReconfigured,

		vary:     varyReconfigure,
		requires: sealPreconditions,
		effect:   movesLogs,
	},

	// CopyDataDirs applies when the nodes that are down may fail to start.
	{
		kind: actions.CopyDataDirs, phase: phaseHandlePermanentLoss, isPassive: true, planned: asFallback,
		do: "If the nodes do not start, run `restate-lint check` on copies of all data directories. " +
			"If most disks are lost, no repair is known.",
	},
	// MarkDataLoss applies to the read-write Args.Nodes, whose disks are lost, before the logs move.
	// Measured: all 24 new segments included a node that was down and read-write, and none did once
	// that node was marked as data-loss.
	{
		kind: actions.MarkDataLoss, phase: phaseHandlePermanentLoss, givesUpDisk: true, isMaintenance: true,
		changesPlacement: true,
		do:               "Mark {nodes} as data-loss.",
		reason:           "Restate selects a read-write log server for new segments even while it is down.",
		command:          "restatectl nodes set-storage-state --nodes {ids} --storage-state data-loss --force",
		warning: "If {any} has already worked as a log server on a new disk, it may hold new records: " +
			"stop here, and read `" + lostDiskGuideCommand + "`.",

		requires: requires(metadataIsWritable),
		effect:   drainsLogServers,
	},
	// RecreateLostNode applies to Args.Nodes, which a quorum needs and whose disks are lost.
	{
		kind: actions.RecreateLostNode, phase: phaseHandlePermanentLoss, givesUpDisk: true, starts: withoutData,
		isMaintenance: true,
		do: "Mark {nodes} as provisioning. Then let {it|each} start with the same node-name. " +
			"From then on, leave the data {directory|directories} as {it is|they are}.",
		reason:  "The logs need {nodes} for a quorum, and only the state provisioning allows an empty disk.",
		command: allowEmptyDiskCommand,
		warning: "Do this only if the old disk is permanently lost. " +
			"The cluster permanently abandons its copies.",
		verifiesAtPeer: true,
		risk:           actions.RiskCommand,

		vary: varyCheckNodesets,
		requires: requires(metadataIsWritable, otherCopiesAreReadable, emptyStartFollowsDrop, emptyStartIsSafe,
			disksAreEmpty),
		effect:      recreatesNodes,
		then:        returnVotes,
		isDone:      areNodesRecreated,
		hidesDamage: true,
	},
}
