package planner

import (
	"slices"

	"restate-lint/analyze/actions"
)

// drainActions add capacity, and move the work off departing nodes.
var drainActions = []definition{
	// ReactivateWorker applies to the draining workers Args.Nodes, which partitions still depend
	// on.
	{
		kind: actions.ReactivateWorker, phase: phasePrepareRemoval, starts: newServers, isMaintenance: true,
		do: "Reactivate {nodes} as {a worker|workers}: partitions still depend on {it|them}. " +
			"If you need to remove the {node|nodes}, start another worker first, then capture again.",
		command: "restatectl nodes set-worker-state --nodes {ids} --worker-state active",

		requires: requires(noReplicaIsAhead, hasDrainCommands, metadataIsWritable),
		effect:   effects(matchesWorkers, leavesOutcomeOpen),
	},
	// AddNode adds capacity before nodes are removed. Args.Text describes what would be missing.
	{
		kind: actions.AddNode, phase: phasePrepareRemoval, starts: newServers, isMaintenance: true,
		do:           "Add enough replacement nodes: {}.",
		verification: verifyAdded,

		requires: requires(localSegmentsAreTrimmed),
		effect:   effects(matchesLogServers, matchesWorkers),
		planned:  onlyOnce,
	},
	// AddLogServer applies when there are too few log servers for the log replication.
	{
		kind: actions.AddLogServer, phase: phasePrepareRemoval, starts: newServers,
		do: "Add log servers, until there are enough for the log replication. " +
			"Give them other zones or regions if it constrains those.",
		verification: verifyAdded,

		effect: matchesLogServers,
		isDone: areLogServersMatched,
	},
	// AddWorker applies when there are too few workers for the partition replication.
	{
		kind: actions.AddWorker, phase: phasePrepareRemoval, starts: newServers, isMaintenance: true,
		do: "Add a worker, or as many as the partition replication needs. " +
			"Give them other zones or regions if it constrains those.",
		verification: verifyAdded,

		requires: requires(localSegmentsAreTrimmed),
		effect:   matchesWorkers,
		isDone:   areWorkersMatched,
	},
	// ConfigureSnapshots applies when a snapshot is needed, and the workers have no snapshot
	// destination or different ones. It restarts Args.Nodes: see ConfigureSnapshotsAction.
	{
		kind: actions.ConfigureSnapshots, phase: phasePrepareRemoval, isMaintenance: true,
		do:     "Choose one bucket URL for all workers. " + unusedPrefixInstruction,
		reason: "Snapshots need one shared repository.",

		vary: varyConfigureSnapshots,
		requires: slices.Concat(requires(noLogIsStuck), restartPreconditions,
			requires(nodesetsHaveReturnedNodes, returnIsComplete)),
		effect:    sharesRepository,
		isDone:    isRepositoryShared,
		takesDown: restartsNodes,
	},
	// ReplicateLogs applies when new log segments would be stored on a single node. It sets the
	// log replication to Args.Replication. On Restate 1.3.2, 1.5.3 and 1.7.12, local logs then moved
	// by themselves within 20 s.
	{
		kind: actions.ReplicateLogs, phase: phasePrepareRemoval, isMaintenance: true, changesPlacement: true,
		do:      "Switch to replicated logs.",
		command: "restatectl config set --log-provider replicated --log-replication {replication}",
		verification: "`restatectl logs list` shows that each log has moved to a Replicated segment. " +
			"That can take 20 s: wait for it before you go on.",

		vary: varyReplicateLogs,
		requires: requires(metadataIsWritable, segmentsHaveRoom, storeIsRepaired, localLogsAreInPlace,
			logsAreComplete, newSegmentsAreWritable, newSegmentsCanBeSealed),
		effect:  changesLogReplication,
		planned: onlyOnce,

		replacesEverywhere: true,
	},
	// RaiseReplication sets the replication of the logs to Args.Replication, which must not be weaker
	// than the present one in any scope (node, zone or region). It also sets the replication of the
	// partitions, unless that would lower it in some scope, or has to wait (see raisesPartitionsLater).
	{
		kind: actions.RaiseReplication, phase: phasePrepareRemoval, isMaintenance: true, changesPlacement: true,
		createsReplicas: true,

		do:           "Raise the replication of the logs and the partitions.",
		command:      "restatectl config set --log-replication {replication} --partition-replication {replication}",
		verification: verifyNewReplication,

		vary: varyRaiseReplication,
		requires: requires(metadataIsWritable, segmentsHaveRoom, storeIsRepaired, logsCanBeSealed, logServersSuffice,
			logsAreComplete, newSegmentsAreWritable, newSegmentsCanBeSealed, workersSuffice, partitionsCanBeRebuilt,
			newReplicasKeepWrites),
		effect:   raisesReplication,
		then:     moveRemainingLogs,
		planned:  onlyOnce,
		omission: omittedWithRepair,

		replacesEverywhere: true,
	},
	// RaiseNodesetSize sets the size of new nodesets to Args.Count. On Restate 1.8.1, the logs then
	// moved to such nodesets within seconds.
	{
		kind: actions.RaiseNodesetSize, phase: phasePrepareRemoval, isMaintenance: true, changesPlacement: true,
		do:           "Raise the nodeset size to {count}.",
		reason:       "In a smaller nodeset, one member is alone in a zone or region that every write needs.",
		command:      "restatectl config set --log-default-nodeset-size {count}",
		verification: "`restatectl logs list` soon shows {count} members for each log.",

		requires: slices.Concat(sealPreconditions, requires(storeIsRepaired)),
		effect:   movesLogs,

		replacesEverywhere: true,
	},
	// AddMetadataMember adds Args.Nodes to the metadata store, in place of a member that is being
	// removed, or because the store has too few members.
	{
		kind: actions.AddMetadataMember, phase: phasePrepareRemoval, isMaintenance: true,
		do:      "Add {nodes} to the metadata store.",
		command: "restatectl metadata-server add-node {ids}",

		requires: requires(hasDrainCommands, metadataIsWritable, nodesAreRunning),
		effect:   joinsMetadataStore,
		isDone:   haveJoinedMetadataStore,
	},
	// AddMetadataServer applies when all members leave the metadata store. Args.Count new nodes take
	// their place.
	{
		kind: actions.AddMetadataServer, phase: phasePrepareRemoval, starts: newServers,
		do:           "Start {count} new {node|nodes} with the metadata-server role, to take over the metadata store.",
		verification: "`restatectl status` shows {the|each} new node as Member. " + ifNotStarted,

		effect: confirms,
	},

	// RemoveMetadataMember applies to the metadata servers Args.Nodes, which are being removed, or
	// lost their data or their role.
	{
		kind: actions.RemoveMetadataMember, phase: phaseDrain, isMaintenance: true,
		ownChecks: []checkTemplate{{
			text:    "Check that the other members of the metadata store are online{}.",
			command: statusCommand,
			outcome: "If not, bring them back first: this step could break the quorum.",

			isAboutLiveness: true,
		}},
		do:      "Remove {nodes} from the metadata store.",
		reason:  "A member counts toward the metadata quorum even if it can no longer vote.",
		command: "restatectl metadata-server remove-node {ids}",
		summary: "remove {nodes} from the metadata store",

		vary:     varyOtherMembers,
		requires: requires(hasDrainCommands, metadataIsWritable, drainCanFollow, quorumSurvivesRemoval),
		effect:   leavesMetadataStore,
		isDone:   haveLeftMetadataStore,
	},
	// DropMetadataRole applies to Args.Nodes, which have been stopped since the metadata was
	// migrated to an external store, and are still registered with the metadata-server role.
	{
		kind: actions.DropMetadataRole, phase: phaseDrain, starts: asTheyAre, isMaintenance: true,
		do: "Start {nodes} once without the metadata-server role, and with the metadata-client settings of the other " +
			"nodes. If no other role is left, use http-ingress.",
		verification: "`restatectl nodes list` shows {nodes} without the metadata-server role. " + ifNotStarted,

		requires: requires(metadataIsWritable),
		effect:   confirms,
	},
	// DrainLogServer makes the log servers Args.Nodes read-only.
	{
		kind: actions.DrainLogServer, phase: phaseDrain, isMaintenance: true, changesPlacement: true,
		do:      "Keep new log segments off {nodes}.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",
		summary: "keep new log segments off {nodes}",

		vary:     varyDrainLogServer,
		requires: requires(metadataIsWritable, logServersSuffice),
		effect:   drainsLogServers,
	},
	// DrainFormerLogServer is DrainLogServer for nodes without the log-server role, for which
	// restatectl 1.7.12 needs --force.
	{
		kind: actions.DrainFormerLogServer, phase: phaseDrain, isMaintenance: true, changesPlacement: true,
		do: "Make {nodes} read-only. Without the log-server role, {it is|they are} still selected for new " +
			"log segments.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",
		summary: "make {nodes} read-only",

		vary:     varyDrainLogServer,
		requires: requires(metadataIsWritable, logServersSuffice),
		effect:   drainsLogServers,
	},
	// DrainWorker moves all partitions off the workers Args.Nodes.
	{
		kind: actions.DrainWorker, phase: phaseDrain, isMaintenance: true, changesPlacement: true,
		createsReplicas: true,

		do:      "Move the partitions off {nodes}.",
		command: "restatectl nodes set-worker-state --nodes {ids} --worker-state draining",
		summary: "move the partitions off {nodes}",

		vary: varyDrainWorker,
		requires: requires(hasDrainCommands, metadataIsWritable, localSegmentsAreTrimmed, partitionsCanBeRebuilt,
			lostSegmentsAreDropped, sparesAreReady, workersSuffice),
		effect: drainsWorkers,
	},
	// UnpinLeader applies to Args.Partitions, whose leader is pinned to a node that is being
	// removed or cannot lead them.
	{
		kind: actions.UnpinLeader, phase: phaseDrain, isMaintenance: true, changesPlacement: true,
		do:          "Unpin the {leader|leaders} of {partition}.",
		command:     "restatectl partitions {} unpin{partition args}",
		listsRanges: true,

		vary:     varyLeadershipCommand,
		requires: requires(metadataIsWritable),
		effect:   unfreezesLeaders,
	},
	// UnfreezePlacement applies to Args.Partitions, whose placement is frozen.
	{
		kind: actions.UnfreezePlacement, phase: phaseDrain, isMaintenance: true, changesPlacement: true,
		createsReplicas: true,

		do:          "Unfreeze the placement of {partition}, so that the replicas can move to other nodes.",
		command:     "restatectl partitions placement unfreeze{partition args}",
		listsRanges: true,

		requires: requires(metadataIsWritable),
		effect:   unfreezesPlacement,
	},
	// AwaitPartitionsMoved waits until no partition runs on Args.Nodes.
	{
		kind: actions.AwaitPartitionsMoved, phase: phaseDrain, isPassive: true, isMaintenance: true,
		do:      "Wait until no partition runs on {nodes}.",
		command: "restatectl partitions list",

		requires: requires(workersAreLeaving, workersSuffice, noPlacementIsFrozenOn),
		effect:   confirms,
	},

	// MoveLogWrites gives Args.Logs a new segment, because the open one has an outdated replication,
	// or members that are being removed, lost their data, or are not in the nodes configuration.
	// An empty list means all logs.
	{
		kind: actions.MoveLogWrites, phase: phaseMoveWrites, isMaintenance: true, changesPlacement: true,
		do:           "Give the logs a new segment.",
		reason:       "Only a new segment gets a new nodeset.",
		command:      "restatectl logs reconfigure{logs}",
		listsRanges:  true,
		verification: verifyReconfigured,

		vary:     varyMoveLogWrites,
		requires: slices.Concat(sealPreconditions, requires(drainCanFollow)),
		effect:   movesLogs,
		isDone:   areLogsMoved,
		planned:  perLog,
		omission: omittedAsRepair,
		summary:  "give {log names} a new segment",
	},
}
