package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
)

const (
	foreignDataBan         = "Do not start or restart any node for now: that can put foreign data into service."
	askAboutForeignRecords = " Then ask Restate's developers whether foreign records have reached the logs: " +
		"no tested repair is known for that."
)

// storeActions preserve what a restart would destroy, and repair the metadata store.
var storeActions = []definition{
	// CaptureSeparately applies to a capture that mixes documents of two clusters.
	{
		kind: actions.CaptureSeparately, phase: phasePreserve, isPassive: true, onlyPreserves: true,
		do: "Capture each cluster separately, into its own empty directory.",
	},
	// CaptureOneCluster applies when servers of several clusters responded at the addresses of one
	// capture.
	{
		kind: actions.CaptureOneCluster, phase: phasePreserve, isPassive: true, onlyPreserves: true,
		do: "Capture each cluster separately, at the address of one of its nodes, and not through a load balancer. " +
			"Check each new file. If you expected one cluster, keep all disks: new nodes with " +
			"auto-provision = true can form several clusters of one name, and each may have accepted writes.",
		command:    "restate-lint capture --address http://HOST:5122/ | sh",
		outputFile: "capture.tar",
	},
	// SaveCachedMetadata saves Args.Document from the servers' memory when its stored copy is
	// unreadable.
	{
		kind: actions.SaveCachedMetadata, phase: phasePreserve, isPassive: true, onlyPreserves: true,
		do:         "Save the cached {document} now: only running servers still have a valid copy, in memory.",
		command:    "restatectl sql --json 'SELECT * FROM {table}'",
		outputFile: "{table}.saved",
		warning: "Do not restart any server until the metadata store is repaired: " +
			"a restart discards the server's valid copy.",
		risk: actions.RiskRestart,

		vary:             varySaveCachedMetadata,
		leavesRestartBan: true,
	},
	// RepairStoredDocument refers the operator to Restate's developers for the repair of the stored
	// copy of Args.Document. The plan ends with this step, because further steps would be based on the
	// corrupt document.
	{
		kind: actions.RepairStoredDocument, phase: phasePreserve, isPassive: true, onlyPreserves: true,
		do: "Ask Restate's developers how to repair the {document} in the metadata store. " +
			"Send them the saved file and this capture. Keep all disks, and check again after the repair.",

		effect:   leavesOutcomeOpen,
		endsPlan: true,
	},
	// StopForeignNodes applies to Args.Nodes, which have the data of another cluster. The plan then
	// has no steps for other problems.
	{
		kind: actions.StopForeignNodes, phase: phasePreserve, onlyPreserves: true, isMaintenance: true,
		do:         "Stop {nodes}, and " + keepStoppedInstruction + askAboutForeignRecords,
		restartBan: foreignDataBan,

		vary:      varyStopForeignNodes,
		requires:  requires(livenessIsKnown, foreignNodesMayStop),
		effect:    leavesOutcomeOpen,
		takesDown: stopsNodesTogether,
		planned:   exclusively,

		forbidsRestart:      ofUnresponsiveToo,
		leavesRestartBan:    true,
		isExemptFromStopBan: true,
	},
	// CompareDataDirs applies if one of Args.Nodes may have foreign data. An empty list means that any
	// node may.
	{
		kind: actions.CompareDataDirs, phase: phasePreserve, isPassive: true, onlyPreserves: true,
		do: "Find out which cluster each data directory belongs to, and which node uses it: compare the files " +
			"BASE-DIR/NODE-NAME/.cluster-marker of all nodes. If a node has the directory of another cluster, " +
			"or an old copy, keep that node stopped until it has its own. Then check again without that directory.",
		restartBan: foreignDataBan,

		vary:             quoteExitErrors,
		effect:           leavesOutcomeOpen,
		forbidsRestart:   ofUnresponsiveToo,
		leavesRestartBan: true,
	},
	// SaveNodeState and ReconnectOriginalStore apply to a metadata store that is outdated, belongs
	// to another cluster, or lacks a document.
	{
		kind: actions.SaveNodeState, phase: phasePreserve, isPassive: true, onlyPreserves: true,
		do: "Keep this capture, and back up the metadata store as it is now. " +
			"The capture holds metadata that may exist nowhere else but in the memory of the running nodes.",
		warning: "Do not restart any node until the metadata store is repaired.",
		risk:    actions.RiskRestart,

		vary:             varySaveNodeState,
		leavesRestartBan: true,
	},
	{
		kind: actions.ReconnectOriginalStore, phase: phasePreserve,
		do: "Find out whether the metadata store was restored from a backup, replaced or edited. " +
			"If its latest contents still exist, put them back. Otherwise send this capture to Restate's developers, " +
			"and ask how to repair the store.",
		verification: "A new capture shows no defect of the metadata store.",

		effect: leavesOutcomeOpen,
	},
	// CompactEtcd, DefragmentEtcd and DisarmEtcdAlarm apply to an etcd with the alarm NOSPACE.
	{
		kind: actions.CompactEtcd, phase: phasePreserve,
		do: "Discard etcd's history. Replace REVISION with the revision that " +
			"`etcdctl endpoint status -w json` prints.",
		command: "etcdctl compact REVISION",
		warning: "Do not restart any node until etcd accepts writes: the node would fail to start.",
		risk:    actions.RiskRestart,
	},
	{
		kind: actions.DefragmentEtcd, phase: phasePreserve,
		do:      "Release the free space on every etcd member.",
		command: "etcdctl defrag --cluster",
	},
	{
		kind: actions.DisarmEtcdAlarm, phase: phasePreserve,
		do:           "Clear the alarm. An etcd that is restored from a snapshot with the alarm needs this step too.",
		command:      "etcdctl alarm disarm",
		verification: "`etcdctl alarm list` prints nothing.",

		effect: leavesOutcomeOpen,
	},
	// AllowMetadataWrites applies to an external metadata store that answers reads and refuses
	// writes.
	{
		kind: actions.AllowMetadataWrites, phase: phasePreserve,
		do: "Make the metadata store accept writes again: check the permissions of the nodes, and the quota and " +
			"rate limit of the store. The server logs have its error. The nodes then recover by themselves.",
		verification: `The server logs have no new line with "Failed obtaining new leader epoch" or "Could not reconfigure".`,

		effect: leavesOutcomeOpen,
	},
	// RestoreContentEncoding applies to a metadata bucket whose objects lost that header.
	{
		kind: actions.RestoreContentEncoding, phase: phasePreserve,
		warning:      "Do not restart any node until the header is restored: the node would fail to start.",
		verification: "`restatectl metadata get --key nodes_config` prints the nodes configuration.",
		risk:         actions.RiskRestart,

		effect: leavesOutcomeOpen,
	},
	// MakeRoomForLogMetadata applies when the log metadata has reached a size limit: see
	// remedies.MakeRoomActions.
	{
		kind: actions.MakeRoomForLogMetadata, phase: phasePreserve,
		do: "Keep all nodes running. The log metadata has to shrink, because its size limit cannot be raised.",
		warning: "Do not restart any Restate node until a new capture shows room: " +
			"its partitions would get no new leader.",
		risk: actions.RiskRestart,

		vary:             varyMakeRoom,
		effect:           leavesOutcomeOpen,
		leavesRestartBan: true,
	},
	// ShrinkStoredDocument applies to Args.Document if it is too large for the nodes to read.
	// Args.Text is its key in the metadata store.
	{
		kind: actions.ShrinkStoredDocument, phase: phasePreserve,
		do: "Reduce the size of the {document} through a node that has been running since it was smaller: " +
			"remove unused deployments from the schema registry, or trim the logs. " +
			"If there is no such node, ask Restate's developers.",
		warning:      "Do not restart any node until the {document} can be read again.",
		verification: "`restatectl metadata get --key {}` prints the document.",
		risk:         actions.RiskRestart,

		effect:           leavesOutcomeOpen,
		leavesRestartBan: true,
	},
}

func varySaveCachedMetadata(entry *definition, model *model, _ *message.Args) message.Message {
	if model.capture().Origin.HasOnlyExports() {
		entry.do = "Export the {document} again with `restatectl metadata get`, to rule out a damaged file. " +
			"If the new export is corrupt too, save the copy that the running servers have in memory."
	}
	return nil
}

func varySaveNodeState(entry *definition, model *model, _ *message.Args) message.Message {
	if model.capture().Schema.IsMasked() {
		entry.do += " But it is not a backup: its schema registry has masks in place of secrets, and must not be put back."
	}
	return nil
}
