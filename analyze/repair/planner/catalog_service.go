package planner

import "restate-lint/analyze/actions"

// serviceActions make logs writable and partitions available again.
var serviceActions = []definition{
	// DrainUnlocatedServers applies to the log servers Args.Nodes, which lack the location that the
	// log replication requires.
	{
		kind: actions.DrainUnlocatedServers, phase: phaseReopenLogs, isMaintenance: true, changesPlacement: true,
		do: "Make {nodes} read-only until {it has|they have} a location. " +
			"Restate cannot select a nodeset while a read-write log server has no zone.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",

		requires: requires(metadataIsWritable),
		effect:   effects(drainsLogServers, matchesLogServers),
	},
	// LowerLogReplication sets the log replication to Args.Replication, which the log servers can
	// satisfy.
	{
		kind: actions.LowerLogReplication, phase: phaseReopenLogs, isMaintenance: true, changesPlacement: true,
		do:           "Lower the log replication.",
		reason:       "Restate can open a new segment only if the log servers satisfy the replication.",
		command:      "restatectl config set --log-replication {replication}",
		warning:      "New records then have fewer copies. To keep the replication, add log servers instead.",
		verification: verifyNewReplication,
		risk:         actions.RiskRedundancy,

		vary: varyLowerLogReplication,
		requires: requires(clusterIsIntended, metadataIsWritable, segmentsHaveRoom, storeIsRepaired,
			logsAreComplete, newSegmentsAreWritable, newSegmentsCanBeSealed),
		effect:  changesLogReplication,
		isDone:  areLogServersMatched,
		planned: onlyOnce,

		replacesEverywhere: true,
	},
	// LowerPartitionReplication is like LowerLogReplication, for the partitions and the workers.
	{
		kind: actions.LowerPartitionReplication, phase: phaseReopenLogs, isMaintenance: true, changesPlacement: true,
		do:      "Lower the partition replication.",
		command: "restatectl config set --partition-replication {replication}",
		warning: "Each partition then has fewer replicas. To keep the replication, add workers instead.",
		risk:    actions.RiskRedundancy,

		vary:     varyLowerReplication,
		requires: requires(clusterIsIntended, metadataIsWritable, storeIsRepaired, newReplicasKeepWrites, possibleReplicasCanRead),
		effect:   matchesWorkers,
		isDone:   areWorkersMatched,
		planned:  onlyOnce,
	},
	// ReopenLogs applies to Args.Logs, which are sealed and can get a new segment.
	{
		kind: actions.ReopenLogs, phase: phaseReopenLogs, planned: asOption, isMaintenance: true, changesPlacement: true,
		do:           "Optionally, reconfigure {log names} to open a new segment now.",
		command:      "restatectl logs reconfigure{logs}",
		listsRanges:  true,
		verification: verifyReconfigured,

		vary:     varyReconfigure,
		requires: sealPreconditions,
		effect:   movesLogs,
		omission: omittedWithRepair,
	},
	// RepeatRequest applies when a request of the capture failed and leaves a claim unknown. It
	// precedes the drains and trims, which the missing evidence might forbid.
	{
		kind: actions.RepeatRequest, phase: phaseReopenLogs, isPassive: true, onlyPreserves: true,
		do:           "Repeat the request that failed. Once it succeeds, take a new capture.",
		verification: "The output has no error and no \"partial results\".",
	},
	// CheckFullCapture applies when the metadata alone does not show which repair is safe.
	{
		kind: actions.CheckFullCapture, phase: phaseReopenLogs, isPassive: true, recaptures: true,
		do:              "Check a full capture: the metadata does not show which repair is safe.",
		command:         checkCaptureCommand,
		readsNewCapture: true,

		vary:     varyCheckFullCapture,
		effect:   leavesOutcomeOpen,
		endsPlan: true,
		omission: omittedWithRepair,
		summary:  "check a full capture",
	},

	// StartNewerRelease applies when the schema registry has an encoding that requires Restate
	// 1.8.1 or later.
	{
		kind: actions.StartNewerRelease, phase: phaseRecoverPartitions, isMaintenance: true,
		do: "Upgrade all nodes to Restate 1.8.1 or later, and restart them with their existing data " +
			"directories.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
	},
	// VerifyPartitionsActive applies when partitions are expected to start, or their state was not
	// captured.
	{
		kind: actions.VerifyPartitionsActive, phase: phaseRecoverPartitions, isPassive: true, onlyPreserves: true,
		do:      "Check that all partitions are active.",
		command: "restatectl partitions list",
	},
	// DiagnoseUnreadyReplicas applies to Args.Nodes, which host replicas that are needed and do not
	// become ready.
	{
		kind: actions.DiagnoseUnreadyReplicas, phase: phaseRecoverPartitions, isPassive: true, onlyPreserves: true,
		do: "Search the server {log|logs} of {nodes} for an error that keeps the replicas from starting. " +
			"Check in particular that the {node|nodes} can read " + repositoryHint,
		verification: "`restatectl partitions list` shows the replicas on {nodes} as Active.",

		vary:            varyUnreadyReplicas,
		warnKeepRunning: true,
		effect:          leavesOutcomeOpen,
	},
	// UndoDowngrade applies when no node can start a partition, and the cluster has run a newer
	// release.
	{
		kind: actions.UndoDowngrade, phase: phaseRecoverPartitions, isMaintenance: true,
		do: "If the servers were downgraded, restart all nodes on the newer release.",

		takesDown: restartsNodes,
		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
	},
	// DiagnosePartitionStart applies to Args.Partitions, which no node can start.
	{
		kind: actions.DiagnosePartitionStart, phase: phaseRecoverPartitions, isPassive: true, onlyPreserves: true,
		do: "Search the server logs for an error that keeps {partition} from starting.",

		vary:   varyDownloadHint,
		effect: leavesOutcomeOpen,
	},
	// FixReplicaError applies to Args.Partitions, for which a server log shows why a replica does
	// not start. Args.Nodes, if not empty, are the nodes of those replicas.
	{
		kind: actions.FixReplicaError, phase: phaseRecoverPartitions,
		do:           "Fix the error that keeps a replica of {partition} from starting.",
		verification: "`restatectl partitions list` shows all replicas as Active.",

		effect: leavesOutcomeOpen,
		vary:   quoteReplicaErrors,
	},
	// AwaitMigration applies to Args.Partitions, whose replicas on Args.Nodes appear to be migrating
	// to vqueues (sim.Migrating). Measured with Restate 1.8.1: a restart made a third node begin a
	// migration of its own.
	{
		kind: actions.AwaitMigration, phase: phaseRecoverPartitions, isPassive: true,
		do: "Wait for the migration of {partition} to vqueues, for as long as it makes progress. " +
			`Only the server log shows that: on {nodes}, expect a line with "VQueues Migration Progress" ` +
			"every 5 seconds. If there are no new lines, search that log for an error, and check a new capture.",
		warning:      "Keep the replicas running meanwhile: each of them has to migrate its own store.",
		verification: `The server log reports "VQueues Migration Completed".`,

		effect: leavesOutcomeOpen,
	},
	// AwaitReplay applies to Args.Partitions, whose replicas on Args.Nodes are applying a backlog of
	// records (sim.Replaying).
	{
		kind: actions.AwaitReplay, phase: phaseRecoverPartitions, isPassive: true,
		do: "Wait for the replay of {partition} on {nodes}, for as long as this command shows that " +
			"the applied LSN grows. If the LSN stops growing, check a new capture.",
		command: "restatectl partitions list",
		warning: "Keep the replicas running meanwhile: a restart does not shorten the backlog.",

		effect: leavesOutcomeOpen,
	},
	// AwaitNewLeaders applies to stalled partitions, whose leaders may be changing.
	{
		kind: actions.AwaitNewLeaders, phase: phaseRecoverPartitions, isPassive: true,
		do:      "Check the partitions again in a minute: a new leader may have taken over by then.",
		command: "restatectl partitions list",

		effect: leavesOutcomeOpen,
	},
	// RestartNodes applies to Args.Nodes, whose partitions are stalled. It has no verification,
	// because restatectl lists a frozen leader as active (Restate 1.8.1).
	{
		kind: actions.RestartNodes, phase: phaseRecoverPartitions, isMaintenance: true,
		do: "Wait a minute for a new leader, or longer while the applied LSN grows in `restatectl partitions list`. " +
			"If a partition is still stalled, restart {nodes}.",
		warning: "Restart one node at a time, with its existing data directory.",

		takesDown: restartsNodes,
		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
	},

	// SnapshotReplicas and FlushReplicas apply to Args.Partitions, which could not replay their logs
	// without Args.Nodes. Measured with Restate 1.8.1: after either, all partitions survived a kill of
	// all workers.
	{
		kind: actions.SnapshotReplicas, phase: phaseSaveReplicas, onlyPreserves: true, planned: asFallback,
		isMaintenance: true,
		do:            "Create {a snapshot|snapshots} of {partition} now.",
		reason:        onlyInMemoryReason,
		command:       snapshotCommand,
		listsRanges:   true,
		verification:  verifySnapshotted,

		vary:     varyUrgentSnapshot,
		requires: requires(noOtherClusterRuns, repositoryIsShared),
		effect:   confirms, // the operator may skip it, so no later step relies on the snapshots
		isDone:   areReplicasSaved,
	},
	{
		kind: actions.FlushReplicas, phase: phaseSaveReplicas, onlyPreserves: true, planned: asFallback,
		isMaintenance: true,
		do:            "Flush the partition stores to disk now.",
		reason:        onlyInMemoryReason,
		command:       flushCommand,
		warning:       "The command also compacts the stores, which may be costly if they are large.",
		verification:  "It prints OK for each worker that runs a partition, and an error for each node that is down.",

		vary:     varyUrgentSave,
		requires: requires(noOtherClusterRuns),
		effect:   confirms,
		isDone:   areReplicasSaved,
	},
}
