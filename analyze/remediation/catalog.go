package remediation

// Warnings that several actions share.
const (
	neverEmptyWarning    = "Never start a node with an empty data directory: its records would be lost."
	onlyWithDataWarning  = "Type this only with the old data in place. Without it, records are lost."
	keepRunningWarning   = "Until then {nodes} must keep running."
	restartImpactWarning = "While {any} restarts, {partition} {does|do} not answer."
)

// Verifications that several actions share. Some restatectl commands exit with status 0 when they
// fail, so the operator has to read their output.
const (
	verifyReconfigured   = "It prints \"Log reconfiguration\" for each log, and no ERROR."
	verifySnapshotted    = "It prints \"Snapshot created\" for each partition. If it prints an ERROR, try again: another snapshot may still run."
	verifyNoneOffline    = "restatectl status shows no node as offline."
	verifyAllHaveLeaders = "restatectl partitions list shows a leader for each partition."
)

// Instructions and commands that are used more than once, mostly by actions that exist in two
// phases.
const (
	killInvocationCommand         = "restate invocations kill "
	allowEmptyDiskCommand         = "restatectl nodes set-storage-state --nodes {ids} --storage-state provisioning --force"
	configureSnapshotsInstruction = "Set worker.snapshots.destination to an object store, such as s3://BUCKET/PREFIX, on all nodes and restart them one by one. Logs cannot be trimmed without snapshots."
	configureSnapshotsWarning     = "While {any} restarts, a part of the cluster stops."
	trimInstruction               = "Create snapshots and trim the logs."
	trimCommand                   = "restatectl snapshots create{partitions} --trim-log"
	startEmptyInstruction         = "Remove the data directory of {nodes} and start the node."
	awaitWritableInstruction      = "Wait until {nodes} is alive and read-write."
	awaitWritableCommand          = "restatectl nodes list --extra"
	useAllNodesInstruction        = "Let the logs write to all nodes again."
	useAllNodesCommand            = "restatectl logs reconfigure{logs}"
	joinMetadataInstruction       = "Let {nodes} keep the metadata again."
	joinMetadataCommand           = "restatectl metadata-server add-node {ids}"
)

// catalog lists all actions. Steps are ordered by phase, and within a phase as listed here.
var catalog = []action{
	{
		id: CaptureSeparately, phase: phasePreserve,
		do: "Capture each cluster by itself, into an empty folder.",
	},
	{
		id: SaveCachedMetadata, phase: phasePreserve,
		do:      "Save the good {document} now. Only the memory of the running servers has it.",
		command: "restatectl sql --json 'SELECT * FROM {table}' > {table}.json",
		warning: "Do not restart the servers before the good {document} is saved: if all of them restart, it is lost.",
		risk:    RiskRestart,
	},
	{
		id: RepairStoredDocument, phase: phasePreserve,
		do: "Ask Restate's developers how to repair the {document} in the metadata store. Send them the saved file and this capture.",
	},

	{
		id: startAllServers, phase: phaseReachCluster,
		do:      "If the servers are down, start all of them with their existing data directories.",
		warning: neverEmptyWarning,
	},
	{
		id: killHungServer, phase: phaseReachCluster,
		do:      "Wait a minute, and capture again. If there is no answer, end the process, and start it with the existing data directory.",
		warning: neverEmptyWarning,
	},
	{
		id: captureAtOtherAddress, phase: phaseReachCluster,
		do:      "If the servers run, capture on one of them, or name the address where other nodes reach one. Its port is 5122, unless somebody changed it.",
		command: "restate-lint capture --address http://HOST:5122/ | sh > capture.tar",
	},
	{
		id: captureThroughSocket, phase: phaseReachCluster,
		do:      "Capture on a node, through the socket in its data directory.",
		command: "restate-lint capture --address unix:DATA-DIRECTORY/fabric.sock | sh > capture.tar",
	},
	{
		id: joinExistingCluster, phase: phaseReachCluster,
		do:      "Does its cluster run elsewhere? Then set metadata-client.addresses of this server to all metadata servers of the cluster, and restart it.",
		warning: "Do not provision then.",
	},
	{
		id: startRemainingNodes, phase: phaseReachCluster,
		do:           "Start the other nodes of the cluster with their existing data directories.",
		warning:      "Never run restatectl provision here, whatever an error suggests. " + neverEmptyWarning,
		verification: verifyNoneOffline,
	},
	{
		id: connectRemainingNodes, phase: phaseReachCluster,
		do: "If they run, mend the network to them, and see whether metadata-client.addresses of this server names all metadata servers.",
	},
	{
		id: startPossiblePeers, phase: phaseReachCluster,
		do:      "If the cluster has other nodes, start those that are down, with their existing data directories.",
		warning: neverEmptyWarning,
	},
	{
		id: configurePeerAddresses, phase: phaseReachCluster,
		do: "If they run, set metadata-client.addresses of this server to all metadata servers of the cluster, and restart it.",
	},
	{
		id: provisionCluster, phase: phaseReachCluster,
		do:           "If there never was a cluster, create it now.",
		command:      "restatectl provision{}",
		warning:      "It makes a new, empty cluster. Never type it while there is another one, or what is left of one.",
		verification: "restatectl status shows all nodes.",
	},
	{
		id: joinCluster, phase: phaseReachCluster,
		do:      "If the cluster runs elsewhere, set metadata-client.addresses of {} to all its metadata servers, not to itself alone, and restart it.",
		warning: "restatectl provision makes a new, empty cluster. Run it only if there never was one, whatever an error suggests.",
	},

	{
		id: ProbeNodes, phase: phaseInvestigate,
		do:      "{Does|Do} {nodes} run? Ask {it|them}, also from another node. If you get an answer, the network is cut: mend that first.",
		command: "restatectl --address {} status",
		warning: "Restart nothing before. Behind a cut, a restart stops more partitions.",
	},
	{
		id: recoverFromSnapshots, phase: phaseInvestigate,
		do: "If no disk of the cluster is left, restate-lint recover plans a new one that begins with these snapshots.",
	},
	{
		id: CollectDataDirs, phase: phaseInvestigate,
		do: "Copy the data directories of {nodes} as well, and check all of them together. If these disks are gone for good, see restate-lint recover --help.",
	},

	{
		id: RestoreMetadataStore, phase: phaseRestoreConnectivity,
		do:           "Bring back the metadata store ({}), or repair the way to it.",
		warning:      "Restart no node before. It would not come back.",
		verification: "restatectl metadata get --key nodes_config prints the nodes.",
	},
	{
		id: RestoreNetwork, phase: phaseRestoreConnectivity,
		do:           "Mend the network. {cut}",
		warning:      "Restart nothing before. Behind a cut, a restart stops more partitions.",
		verification: verifyNoneOffline,
	},

	{
		id: RestoreNodeName, phase: phaseFixConfiguration,
		do:           "Set node-name = {} for the server of {nodes} again, and restart it with the same base-dir. Its old data is still there.",
		verification: "restatectl status shows that node with an UPTIME, and the new one as offline.",

		warnRestartImpact: true,
	},
	{
		id: RemoveLeftoverNode, phase: phaseFixConfiguration,
		do:      "{nodes} was that server under its new name. Ask how to take it out.",
		command: "restate-lint capture | sh | restate-lint removable {ids} -",
	},
	{
		id: CheckSnapshotDestination, phase: phaseFixConfiguration,
		do:           "See whether worker.snapshots.destination answers. If it does, and has snapshots of another cluster, give this one an empty destination of its own. Then restart its nodes.",
		warning:      "Delete no snapshot: another cluster may need them.",
		verification: verifyAllHaveLeaders,
	},
	{
		id: ChangeSnapshotDestination, phase: phaseFixConfiguration,
		do:           "Give this cluster an empty worker.snapshots.destination of its own, and restart its nodes.",
		warning:      "Delete no snapshot: the other cluster needs them.",
		verification: verifyAllHaveLeaders,
	},
	{
		id: RestoreOldDisk, phase: phaseFixConfiguration,
		do:      "Look for the old disk of {nodes}. If you find it, put it back, type this, and start the node. Nothing is lost then: leave out the other steps.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write --force",
		warning: onlyWithDataWarning,
		risk:    RiskCommand,
	},
	{
		id: EnableLogServerReads, phase: phaseFixConfiguration,
		do:      "If the data of {nodes} is intact, let Restate read it again: type this, then start with the existing data directory. Nodes can leave once the logs are trimmed.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",
		warning: onlyWithDataWarning,
		risk:    RiskCommand,
	},
	{
		id: fixClock, phase: phaseFixConfiguration,
		do:           "Set the clock of {nodes}. The others reach it, and take it for dead.",
		verification: "restatectl nodes list shows it as Alive.",

		warnKeepRunning: true,
	},
	{
		id: probeOtherServers, phase: phaseFixConfiguration,
		do:      "See whether the other servers have clusters of their own, too.",
		command: "restatectl --address {} status",
		warning: "Change nothing in this cluster before. It may be the wrong one.",
	},
	{
		id: keepOneCluster, phase: phaseFixConfiguration,
		do:           "Keep the cluster that has your data. Set auto-provision = false on all other servers, and start these with empty data directories: they join it.",
		warning:      "Keep a copy of each data directory that you empty.",
		verification: "restatectl status shows all nodes.",
	},
	{
		id: FixAddressPlaceholder, phase: phaseFixConfiguration,
		do:           "Set advertised-address of {nodes}, and restart it: nobody filled in the placeholder {}.",
		verification: verifyNoneOffline,

		warnKeepRunning: true,
	},

	{
		id: connectLogServers, phase: phaseFixReachability,
		do:           "Mend the network between {nodes} and the log servers. All of them run, and too few take the records.",
		verification: verifyAllHaveLeaders,
	},
	{
		id: FixNodeReachability, phase: phaseFixReachability,
		do:           "See why other nodes cannot connect to {nodes}: the advertised-address may be wrong, or the network between them cut.",
		verification: verifyNoneOffline,

		warnKeepRunning: true,
	},
	{
		id: diagnoseHangingNode, phase: phaseFixReachability,
		do: "Capture again. If {nodes} still answers late, see what keeps the process or its machine busy: disk, memory, or a debugger.",

		warnKeepRunning: true,
	},
	{
		id: DiagnoseFlakyNode, phase: phaseFixReachability,
		do: "See why requests to {nodes} fail now and then: the network may lose packets, perhaps only large ones, or the machine may be overloaded.",

		warnKeepRunning: true,
	},
	{
		id: connectMetadataStore, phase: phaseFixReachability,
		do:      "Mend the network between {nodes} and the metadata store.",
		warning: "Do not restart a node that does not reach it: it would not come back.",

		warnKeepRunning: true,
	},
	{
		id: captureOnNode, phase: phaseFixReachability,
		do:      "See whether only this machine does not reach {nodes}: capture on a node of the cluster, too.",
		command: "restate-lint capture | ssh NODE sh > capture.tar",
	},
	{
		id: readCaptureError, phase: phaseFixReachability,
		do: "Read what restatectl said of {nodes}: it stands in capture.json. Then capture again.",

		warnKeepRunning: true,
	},

	{
		id: stopRequests, phase: phaseMitigate,
		do: "Until then send no requests to {nodes}: they hang.",
	},
	{
		id: redirectRequests, phase: phaseMitigate,
		do: "Until then send requests to {nodes alone}. At {one end}, those for partitions that {other end} leads hang, and the other way round.",
	},
	{
		id: UnfreezeLeadership, phase: phaseMitigate,
		do:      "Let other nodes lead {partition}.",
		command: "restatectl partitions {} unfreeze{exactly}",
	},
	{
		id: KillInvocation, phase: phaseMitigate,
		do: "An invocation ends {partition} again and again, as a server log says. Kill it. If the command gets no answer, stop its service, and try again. " +
			"If that does not help, send the log to Restate's developers.",
		command:      killInvocationCommand + "{}",
		warning:      "Do not delete any data directory: it may have the only copy.",
		verification: verifyAllHaveLeaders,
	},

	{
		id: KillHungProcess, phase: phaseStartNodes,
		do: "See whether the process of {any} still runs. If it does, and another node gets no answer either, it hangs: end it.",
	},
	{
		id: StartAnyNode, phase: phaseStartNodes,
		do:      "Start {any} with the existing data directory. One node is enough to end the outage.",
		warning: neverEmptyWarning,
	},
	{
		id: StartNodes, phase: phaseStartNodes,
		do:      "Start {nodes} with the existing data directory.",
		warning: neverEmptyWarning,
	},
	{
		id: AwaitStartup, phase: phaseStartNodes,
		do:      "Capture again in a minute. If {nodes} {is|are} still starting then, read the server log: it says what is missing.",
		warning: "Do not restart a node that is starting.",
	},
	{
		id: FindOfflineNodes, phase: phaseStartNodes,
		do:      "See which nodes are offline. Start them with the existing data directories. Then capture again.",
		command: "restatectl status",
		warning: neverEmptyWarning,
	},
	{
		id: StartIfExited, phase: phaseStartNodes,
		do:      "If the process of {any} has ended, start it with the existing data directory.",
		warning: neverEmptyWarning,
	},
	{
		id: StartOtherNodes, phase: phaseStartNodes,
		do: "Start the other nodes that are down.",
	},
	{
		id: addMetadataAddresses, phase: phaseStartNodes,
		do: "Or set metadata-client.addresses of {then} to all metadata servers, and restart it: it may run, and wait for the one that is down.",
	},
	{
		id: VerifyNodesOnline, phase: phaseStartNodes,
		do:      "See whether a node is still offline. If one ended again, its log says why.",
		command: "restatectl status",
		warning: "Do not stop {any} while another node is down.",
	},

	{
		id: CreateMissingSnapshots, phase: phaseSnapshotBeforeRestart,
		do:           "Create new snapshots of {partition}. Some records were trimmed, and no usable snapshot has them.",
		command:      "restatectl snapshots create{partitions}",
		warning:      "Do not stop the nodes that run {partition} before the snapshots exist. They have the only copies.",
		verification: verifySnapshotted,
	},

	{
		id: DiagnoseCrashLoop, phase: phaseRepairNodes,
		do:           "Read the log of {nodes}. It ends soon after each start, and says why there. If its log is fine, look for a second server with the same node id.",
		verification: "Its UPTIME in restatectl status keeps growing.",

		warnKeepRunning: true,
	},
	{
		id: FreeDiskSpace, phase: phaseRepairNodes,
		do:           "Free space on the disk of {nodes}, or move its data to a larger one. Then restart the server: its log server takes no writes before that.",
		verification: "restatectl sql 'SELECT plain_node_id, accepting_writes FROM loglet_workers' says true for it.",

		warnKeepRunning: true, warnRestartImpact: true,
	},
	{
		id: AddLogServerRole, phase: phaseRepairNodes,
		do:           "Restart {nodes} with the role log-server. Logs write to it.",
		verification: "restatectl status shows the role.",

		warnKeepRunning: true, warnRestartImpact: true,
	},
	{
		id: RejoinMetadataStore, phase: phaseRepairNodes,
		do:           "Take {nodes} out of the metadata store. It joins again by itself, and votes.",
		command:      "restatectl metadata-server remove-node {ids}",
		warning:      "Take no other node out before: the rest may have no majority.",
		verification: "restatectl status shows it as Member.",
	},

	{
		id: EndSequencerBackoff, phase: phaseResumeWrites,
		do:           "Give the waiting logs a new segment. Or wait: they try again by themselves within 75 seconds.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,
	},

	{
		id: copyDataDirs, phase: phaseHandlePermanentLoss,
		do:      "If no node starts, copy all data directories. Then check the copies.",
		warning: "Change nothing in a data directory before you have a copy.",
	},
	{
		id: PreserveRemainingData, phase: phaseHandlePermanentLoss,
		do:      "If most disks are gone for good, keep all that is left: every data directory, and the snapshots. restate-lint recover plans with copies of them.",
		warning: "Never run restatectl provision here, whatever an error suggests. It makes a new, empty cluster under the old name.",
	},
	{
		id: RemoveDisabledNode, phase: phaseHandlePermanentLoss,
		do:      "{nodes} cannot start again: the log server is disabled. Ask how to take it out.",
		command: "restate-lint capture | sh | restate-lint removable {ids} -",
	},
	{
		id: ReplaceLostNode, phase: phaseHandlePermanentLoss,
		do:      "If a node is gone for good, or its data is damaged, start a new one in its place. Then ask how to take the old one out.",
		command: "restate-lint capture | sh | restate-lint removable {ids} -",
	},
	{
		id: RecreateLostNode, phase: phaseHandlePermanentLoss,
		do:           "If the disk of {nodes} is gone for good, let the node come back empty: type this, then start a server with the same node-name and an empty data directory.",
		command:      allowEmptyDiskCommand,
		warning:      "Type this only if the disk is gone, and once all other nodes run that can. Records that only the missing nodes had are lost.",
		verification: "restatectl nodes list --extra shows it as Alive and read-write.",
		risk:         RiskCommand,
	},

	{
		id: LowerLogReplication, phase: phaseReopenLogs,
		do:      "Lower the log replication to what the log servers can hold.",
		command: "restatectl config set --log-replication '{}'",
	},
	{
		id: RepairLogMetadata, phase: phaseReopenLogs,
		do: "Nothing here can reopen {log names}: the nodes that would have to confirm it never existed. Have the log metadata repaired together with Restate's developers.",
	},
	{
		id: ReopenLogs, phase: phaseReopenLogs,
		do:           "The next write reopens the sealed logs. If nobody writes, reopen them yourself.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,
	},

	{
		id: StartNewerRelease, phase: phaseRecoverPartitions,
		do: "Start all nodes with Restate 1.8.1 or newer again, with the existing data directories.",
	},
	{
		id: VerifyPartitionsActive, phase: phaseRecoverPartitions,
		do:      "Check that all partitions are active.",
		command: "restatectl partitions list",
	},
	{
		id: DiagnoseUnreadyReplicas, phase: phaseRecoverPartitions,
		do:           "See whether {nodes} can read the snapshots at worker.snapshots.destination: new copies of partitions start from them. The server log says what is wrong.",
		verification: "restatectl partitions list shows these copies as Active.",

		warnKeepRunning: true,
	},
	{
		id: UndoDowngrade, phase: phaseRecoverPartitions,
		do: "If the servers were downgraded, start the newer release on all nodes again.",
	},
	{
		id: DiagnosePartitionStart, phase: phaseRecoverPartitions,
		do:      "No node can start {partition}. Read the logs of the servers: they say why.",
		warning: "Do not delete any data directory: it may have the only copy.",
	},
	{
		id: AwaitNewLeaders, phase: phaseRecoverPartitions,
		do:      "Check again after a minute: a new leader may have taken over.",
		command: "restatectl partitions list",
	},
	{
		id: RestartNodes, phase: phaseRecoverPartitions,
		do:           "If a partition still has no leader that applies records, restart {nodes}.",
		warning:      "Restart one node at a time, with its existing data directory.",
		verification: verifyAllHaveLeaders,
	},

	{
		id: ReactivateWorker, phase: phasePrepareRemoval,
		do:      "Let {nodes} run partitions again: they need it. If it has to go, start another worker first, and capture again.",
		command: "restatectl nodes set-worker-state --nodes {ids} --worker-state active",
	},
	{
		id: AddNode, phase: phasePrepareRemoval,
		do: "Start another node that takes over: {}.",
	},
	{
		id: ConfigureSnapshotsBeforeDrain, phase: phasePrepareRemoval,
		do:      configureSnapshotsInstruction,
		warning: configureSnapshotsWarning,
	},
	{
		id: ReplicateLogs, phase: phasePrepareRemoval,
		do:      "Replicate the logs. Use more copies if you have the log servers.",
		command: "restatectl config set --log-provider replicated --log-replication 1",
	},
	{
		id: AddMetadataMember, phase: phasePrepareRemoval,
		do:      "Let another node keep the metadata.",
		command: "restatectl metadata-server add-node {ids}",
	},
	{
		id: AddMetadataServer, phase: phasePrepareRemoval,
		do: "Start another node with the role metadata-server. The last one cannot leave.",
	},

	{
		id: RemoveMetadataMember, phase: phaseDrain,
		do:      "Take {nodes} out of the metadata store.",
		command: "restatectl metadata-server remove-node {ids}",
		warning: "Look at restatectl status first: most of the other metadata servers must be Member. Otherwise the store stops for good.",
	},
	{
		id: DrainLogServer, phase: phaseDrain,
		do:      "Put no new log segments on {nodes}.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",
	},
	{
		id: DrainWorker, phase: phaseDrain,
		do:      "Move the partitions of {nodes} to other nodes.",
		command: "restatectl nodes set-worker-state --nodes {ids} --worker-state draining",
	},
	{
		id: UnpinLeader, phase: phaseDrain,
		do:      "Let other nodes lead {partition}.",
		command: "restatectl partitions {} unpin{exactly}",
	},
	{
		id: UnfreezePlacement, phase: phaseDrain,
		do:      "Let {partition} move to other nodes.",
		command: "restatectl partitions placement unfreeze{exactly}",
	},
	{
		id: awaitPartitionsMoved, phase: phaseDrain,
		do:      "Wait until no partition runs on {nodes}.",
		command: "restatectl partitions list",
	},

	{
		id: AllowEmptyDiskBeforeTrim, phase: phaseRejoinBeforeTrim,
		do:      "If the old disk is gone for good, let {nodes} start with an empty one. Some logs cannot be written or trimmed without it.",
		command: allowEmptyDiskCommand,
		warning: "Do not remove another log server before the logs are trimmed. It may have the only copies.",
	},
	{
		id: StartEmptyBeforeTrim, phase: phaseRejoinBeforeTrim,
		do: startEmptyInstruction,
	},
	{
		id: AwaitWritableBeforeTrim, phase: phaseRejoinBeforeTrim,
		do:      awaitWritableInstruction,
		command: awaitWritableCommand,
	},
	{
		id: joinMetadataBeforeTrim, phase: phaseRejoinBeforeTrim,
		do:      joinMetadataInstruction,
		command: joinMetadataCommand,
	},
	{
		id: reconfigureLogsBeforeTrim, phase: phaseRejoinBeforeTrim,
		do:           useAllNodesInstruction,
		command:      useAllNodesCommand,
		verification: verifyReconfigured,
	},

	{
		id: MoveLogWrites, phase: phaseMoveWrites,
		do:           "Let the logs write to other nodes.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,
	},

	{
		id: ConfigureSnapshots, phase: phaseTrim,
		do:      configureSnapshotsInstruction,
		warning: configureSnapshotsWarning,
	},
	{
		id: locateRecords, phase: phaseTrim,
		do:      "{nodes} has no records of some older log segments. It was down while the others wrote them, or lost its disk. See who has them:",
		command: "restatectl replicated-loglet digest {}",
	},
	{
		id: TrimUnderReplicatedLogs, phase: phaseTrim,
		do:           trimInstruction,
		command:      trimCommand,
		warning:      "Do not remove another log server before the logs are trimmed. It may have the only copies.",
		verification: verifySnapshotted,
	},
	{
		id: TrimLogs, phase: phaseTrim,
		do:           trimInstruction,
		command:      trimCommand,
		verification: verifySnapshotted,
	},
	{
		id: ConfigureSnapshotsIfMissing, phase: phaseTrim,
		do: "If it says that no snapshot repository is configured, set worker.snapshots.destination on all nodes. Restart them one by one, and trim again.",
	},
	{
		id: VerifyLogsTrimmed, phase: phaseTrim,
		do:      "Check that each log has only one segment left. If not, send requests with different keys, and trim again: Restate trims a log up to the oldest snapshot that it keeps.",
		command: "restatectl logs describe{log ids}",
	},

	{
		id: ReplaceRestoredNode, phase: phaseRejoinAfterTrim,
		do:      "Start a new node in the place of {nodes}, whose disk was restored from an older copy. Then ask how to take the old one out.",
		command: "restate-lint capture | sh | restate-lint removable {ids} -",
		warning: "Once it is stopped, never start it again with this data directory.",
	},
	{
		id: allowEmptyDiskAfterTrim, phase: phaseRejoinAfterTrim,
		do:      "If the old disk is gone for good, let {nodes} start with an empty one.",
		command: allowEmptyDiskCommand,
		warning: "Type this only after the logs were trimmed. Before that, records can be lost.",
		risk:    RiskCommand,
	},
	{
		id: StartEmptyAfterTrim, phase: phaseRejoinAfterTrim,
		do: startEmptyInstruction,
	},
	{
		id: awaitWritableAfterTrim, phase: phaseRejoinAfterTrim,
		do:      awaitWritableInstruction,
		command: awaitWritableCommand,
	},
	{
		id: JoinMetadataAfterTrim, phase: phaseRejoinAfterTrim,
		do:      joinMetadataInstruction,
		command: joinMetadataCommand,
	},
	{
		id: reconfigureLogsAfterTrim, phase: phaseRejoinAfterTrim,
		do:           useAllNodesInstruction,
		command:      useAllNodesCommand,
		verification: verifyReconfigured,
	},

	{
		id: RecheckRemovable, phase: phaseRemove,
		do:      "Capture the cluster again, and ask again. When {nodes} can leave, the answer has the command that removes it.",
		command: "restate-lint capture | sh | restate-lint removable {ids} -",
	},
	{
		id: StopNodes, phase: phaseRemove,
		do: "Stop {nodes}.",
	},
	{
		id: RemoveNodes, phase: phaseRemove,
		do:      "Remove {nodes} from the cluster.",
		command: "restatectl nodes remove --nodes {ids}",
	},
}
