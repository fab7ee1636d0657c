package planner

import "restate-lint/analyze/actions"

// trimActions drop old log segments, if necessary with a stand-in for an absent node.
var trimActions = []definition{
	// LocateRecords applies to Args.Nodes, which have no records of the loglet Args.Text.
	{
		kind: actions.LocateRecords, phase: phaseTrim, isPassive: true, onlyPreserves: true,
		do: "Check which other nodes have the older log records that {nodes} lacks. " +
			"{nodes} either was down while these records were written, or lost its disk.",
		command: "restatectl replicated-loglet digest {}",
	},
	// DropLostSegments takes the place of the trim for Args.Logs, which contain segments whose only
	// member is one of Args.Nodes and has lost the records: see repair_old_segments.go.
	{
		kind: actions.DropLostSegments, phase: phaseTrim, givesUpDisk: true, isMaintenance: true,
		do: "As a last resort, drop the segments of {log names} that name {any}, as the guide describes. " +
			"Its script edits the log metadata in a way that Restate does not document.",
		reason:  "A trim cannot be relied on to delete a segment whose only member has lost it.",
		command: stuckTrimGuideCommand,
		warning: "Afterwards, only the snapshots have these records: do not delete them.",

		vary: varyDropSegments,
		requires: requires(scriptReachesCluster, replicasHaveLostRecords, metadataIsWritable, logsAreComplete,
			noLogIsStuck, snapshotsAreCreated, openSegmentsHaveMoved, repositoryIsInUse),
		effect: dropsSegments,
		then:   resumeAfterDrop,
	},
	// UndoDrainForDrop applies to the running Args.Nodes, which an earlier step made read-only just so
	// that DropLostSegments could run.
	{
		kind: actions.UndoDrainForDrop, phase: phaseTrim, isMaintenance: true, changesPlacement: true,
		do:           "Make {nodes} read-write again.",
		command:      "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write",
		verification: "The report on a new capture shows no critical node. If it does, follow its steps.",

		requires: requires(metadataIsWritable),
		effect:   undrainsLogServers,
	},
	// TrimLogs snapshots Args.Partitions and trims their logs, Args.Logs. See TrimAction. Measured
	// with Restate 1.7.12 and 1.8.1: the first trim after a restart usually does nothing and
	// reports success, an idle partition creates no new snapshot, and each retained snapshot takes
	// a round.
	{
		kind: actions.TrimLogs, phase: phaseTrim, isMaintenance: true,
		do:           "Create snapshots and trim the logs, while clients send requests.",
		reason:       "A segment keeps its nodeset and its records until a trim deletes it.",
		command:      trimCommand,
		listsRanges:  true,
		verification: verifySnapshotted,

		requires: requires(releaseCanTrim, metadataIsWritable, logsAreComplete, snapshotsCanCoverLogs,
			lostSegmentsAreDropped, trimHasWriteQuorums, noLogIsStuck, replicasShowTheirData, snapshotsMatchLogs,
			repositoryIsShared, repositoryIsInUse, roundIsVerified),
		effect:   effects(createsSnapshots, trimsLogs),
		isDone:   areLogsTrimmed,
		planned:  perLog,
		vary:     varyTrim,
		then:     ifTrimFails,
		omission: omittedAsRepair,
	},
	// SnapshotForStandIn and the next six actions replace the absent Args.Nodes for one trim: see
	// standInProcedure.
	{
		kind: actions.SnapshotForStandIn, phase: phaseTrim, planned: inProcedure, isMaintenance: true,
		changesPlacement: true,
		ownChecks: []checkTemplate{{
			text:    "Check that all partitions serve.",
			command: "restatectl partitions list",
		}, {
			text:    "Check that some segment still names {any}, but no log's last segment does.",
			command: listNodesetsCommand,
			outcome: "If either check fails, skip the stand-in and check a new capture.",
		}},
		do:      "While clients send requests, create snapshots that cover the segments that name {any}.",
		reason:  "A stand-in is a temporary, empty log server that confirms the trim under the absent id.",
		command: snapshotAllCommand,
		verification: "In `restatectl partitions list`, each leader's archived LSN reaches the end of those " +
			"segments. Repeat the command until it does. Do not start a stand-in before that. " + awaitUpload,

		requires:  requires(releaseCanTrim, clusterServes, restartIsAllowed, onlyOldSegmentsRemain),
		procedure: standInProcedure,
	},
	{
		kind: actions.StartStandIn, phase: phaseTrim, planned: inProcedure, starts: newServers, isMaintenance: true,
		do: "Start a stand-in for {|each of }{nodes}, with an empty disk, a new node-name, only the log-server role, " +
			"the old location if any, and force-node-id = {}. " + returningIDInstruction,
		// The report has other findings about an empty server, which the next steps resolve.
		verification: "A new capture shows that all peers accept {nodes}: its report does not call {it|them} " +
			"down, rejected or unreachable, and has no broken link to {it|them}. Do not rely on one peer. " +
			"Then continue with this plan, not with that report.",

		vary:        varyNodeNumbers,
		hidesDamage: true,
	},
	{
		kind: actions.TrimWithStandIn, phase: phaseTrim, planned: inProcedure, isMaintenance: true,
		do: "Trim the logs. After three attempts at most, go on with the next step: " +
			"a trim that is stuck also reports success.",
		command:     trimCommand,
		listsRanges: true,
		verification: "`" + describeLogsCommand + "` no longer lists the segments that named {any} " +
			"before the stand-in started. " + awaitUpload,
	},
	{
		kind: actions.DrainStandIn, phase: phaseTrim, planned: inProcedure, isMaintenance: true, changesPlacement: true,
		do:      "Keep new log segments off the stand-{in|ins}.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",
	},
	{
		kind: actions.MoveOffStandIn, phase: phaseTrim, planned: inProcedure, isMaintenance: true, changesPlacement: true,
		ownChecks: []checkTemplate{{
			text:    "Check that the stand-{in is|ins are} still up.",
			command: statusCommand,
			outcome: "If not, start {it|them} again first, with the same data {directory|directories}: " +
				"this step could begin a seal that cannot finish.",
		}},
		do:           "Give the logs a new segment, because any of them may have selected {any} meanwhile.",
		command:      "restatectl logs reconfigure{logs}",
		listsRanges:  true,
		verification: verifyReconfigured,
	},
	{
		kind: actions.TrimAfterStandIn, phase: phaseTrim, planned: inProcedure, isMaintenance: true,
		do: "Trim again, while clients send requests, until no segment names {any}. " +
			"Stop after three attempts, plus one for each snapshot that a partition retains.",
		command:      trimCommand,
		listsRanges:  true,
		verification: verifySnapshotted,
	},
	{
		kind: actions.RemoveStandIn, phase: phaseTrim, planned: inProcedure, isMaintenance: true,
		ownChecks: []checkTemplate{{
			text:    "Check that no segment names {any}.",
			command: listNodesetsCommand,
			outcome: "If one does, stop here: the trim is stuck. Keep the stand-{in|ins} running. " +
				"See `" + stuckTrimGuideCommand + "`.",
		}},
		do:      "Stop the stand-{in|ins}, and keep {it|them} stopped. Then remove {it|them}.",
		command: "restatectl nodes remove --nodes {ids}",
	},
	// DropSegments takes the place of a stand-in for the absent Args.Nodes, if no remaining member has
	// a record of one of their segments (see hasNoSurvivingRecord). Args.Logs are the logs that lack a
	// write quorum for the trim. The step only refers to the guide, because no plan prints an edit of
	// the metadata.
	{
		kind: actions.DropSegments, phase: phaseTrim, isPassive: true,
		do: "If segments of {log names} still name {any}, follow the last resort in the guide. " +
			"It drops the segments that a new snapshot covers, by an edit of the log metadata " +
			"that Restate does not document.",
		reason: "No remaining member has a record of one segment, so no trim can delete it. " +
			"Until it is dropped, its log keeps growing.",
		command: stuckTrimGuideCommand,
		warning: "Afterwards, only the snapshots have these records: do not delete them. " +
			"Do not start a stand-in (an empty server) for {any}.",

		vary:     varyDropSegments,
		requires: requires(scriptReachesCluster),
	},
	// CompactStorage frees the disk space of the trimmed Args.Logs, which a quiet node keeps.
	{
		kind: actions.CompactStorage, phase: phaseTrim, isMaintenance: true,
		do: "Free the disk space of the trimmed records. " +
			"A node that gets few writes does not do that by itself.",
		command:      "restatectl storage compact",
		verification: "The command prints \"0 failed\".",

		requires: requires(logsAreTrimmed),
		effect:   confirms,
	},
}
