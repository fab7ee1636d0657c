package remediation

import "restate-lint/analyze/remediation/actions"

// Warnings that several actions share.
const (
	neverEmptyWarning     = "Never use an empty data directory: records would be lost."
	onlyWithDataWarning   = "Do this only if you have the original data directory. Otherwise records are lost."
	keepRunningWarning    = "Keep {nodes} running until this step is done."
	keepDataDirsWarning   = "Do not delete any data directory: it may hold the only copy."
	neverProvisionWarning = "Do not run `restatectl provision`: it writes a missing partition table anew, with the default partition count."
	noRestartWarning      = "Do not restart a running node while the network is split: that can cause or widen an outage."
)

// Verifications that several actions share. Some restatectl commands exit with status 0 when they
// fail, so the operator has to read their output.
const (
	verifyReconfigured   = "The output has no ERROR. The command exits with 0 even if it fails."
	verifySnapshotted    = `Look for "Snapshot created" for each partition. The command exits with 0 even if it fails.`
	verifyNoFault        = "The report on a new capture shows no fault of {nodes}."
	verifyAllHaveLeaders = "`restatectl partitions list` shows a leader for each partition."
)

// Instructions and commands that are used more than once.
const (
	statusCommand       = "restatectl status"
	destinationQuery    = `restatectl sql "SELECT plain_node_id, value FROM config WHERE key = 'worker.snapshots.destination'"`
	peerQuery           = "restatectl --address {} sql 'SELECT plain_node_id, state FROM nodes'"
	trimCommand         = "restatectl snapshots create{partition args} --trim-log"
	describeLogsCommand = "restatectl logs describe --all"
	// listNodesetsCommand also shows removed members, which describeLogsCommand omits.
	listNodesetsCommand    = "restatectl sql 'SELECT log_id, base_lsn, nodeset FROM logs ORDER BY 1, 2'"
	probeCommand           = "restatectl --address {} status"
	killHungInstruction    = "If its process runs and does not respond, kill it."
	killInvocationCommand  = "restate invocations kill "
	allowEmptyDiskCommand  = "restatectl nodes set-storage-state --nodes {ids} --storage-state provisioning --force"
	returningIDInstruction = "Peers reject a reused node id at first. " +
		"Restart {the|each} node until a peer shows it as alive, which can take several restarts."
	checkCaptureCommand = "restate-lint capture | sh | restate-lint check -"
	surveyHint          = "`restate-lint whatif --survey` shows the downtime."
	removableCommand    = "restate-lint capture | sh | restate-lint removable {ids} -"
)

// catalog lists all actions. Steps are ordered by phase, and within a phase as listed here.
// Each comment says when the action applies, and which fields of message.Args it uses.
var catalog = []definition{
	// CaptureSeparately applies to a capture that mixes documents of two clusters.
	{
		kind: actions.CaptureSeparately, phase: phasePreserve, isPassive: true,
		do: "Capture each cluster separately, into its own empty directory.",
	},
	// SaveCachedMetadata saves Args.Document from the servers' memory when its stored copy is
	// unreadable.
	{
		kind: actions.SaveCachedMetadata, phase: phasePreserve, isPassive: true,
		do:         "Save the cached {document} now: only running servers still have a valid copy, in memory.",
		command:    "restatectl sql --json 'SELECT * FROM {table}'",
		outputFile: "{table}.saved",
		warning:    "Do not restart any server until the metadata store is repaired: a restart discards the server's valid copy.",
		risk:       actions.RiskRestart,
	},
	// RepairStoredDocument has the stored copy of Args.Document repaired.
	{
		kind: actions.RepairStoredDocument, phase: phasePreserve, isPassive: true,
		do: "Ask Restate's developers how to repair the {document} in the metadata store. " +
			"Send them the saved file and this capture.",

		effect: leavesOutcomeOpen,
	},
	// StopWorkers stops all workers, and leaves them stopped.
	{
		kind: actions.StopWorkers, phase: phasePreserve, isGeneral: true,

		requires: requires(livenessIsKnown), effect: leavesOutcomeOpen, takesDown: stopsWorkers,
	},
	// SaveNodeState and ReconnectOriginalStore apply to a metadata store that is outdated, belongs
	// to another cluster, or lacks a document.
	{
		kind: actions.SaveNodeState, phase: phasePreserve, isPassive: true,
		do: "Keep this capture, and back up the metadata store as it is now. " +
			"The capture holds metadata that may exist nowhere else but in the memory of the running nodes.",
		warning: "Do not restart any node until the metadata store is repaired. " + neverProvisionWarning,
		risk:    actions.RiskRestart,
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
		do:      "Discard etcd's history. Replace REVISION with the revision that `etcdctl endpoint status -w json` prints.",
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
	// RestoreContentEncoding applies to a metadata bucket whose objects lost that header.
	{
		kind: actions.RestoreContentEncoding, phase: phasePreserve,
		do: "Set `Content-Encoding: binary/bilrost+v1` again on each object for which `restatectl metadata get` reports a codec error. " +
			"Replace OBJECT with its s3:// URL. `s5cmd sync`, `rclone sync` without -M, and any copy through a directory drop this header.",
		command:      "aws s3 cp OBJECT OBJECT --metadata-directive REPLACE --content-encoding binary/bilrost+v1",
		warning:      "Do not restart any node until the header is restored: the node would fail to start.",
		verification: "`restatectl metadata get --key nodes_config` prints the nodes configuration.",
		risk:         actions.RiskRestart,

		effect: leavesOutcomeOpen,
	},
	// MakeRoomForLogMetadata applies to a store that rejects the log metadata as too large.
	{
		kind: actions.MakeRoomForLogMetadata, phase: phasePreserve,
		do: "If the store is etcd, raise its --max-request-bytes to at most 4000000 on every member. " +
			"Otherwise, or if that is not enough, shrink the log metadata: trim each log up to its latest snapshot, and never beyond it.",
		warning:      "Do not restart any Restate node until then: its partitions would get no new leader.",
		verification: "`restatectl partitions list` shows a leader for each partition.",
		risk:         actions.RiskRestart,

		effect: leavesOutcomeOpen,
	},
	// ShrinkStoredDocument applies to Args.Document if it is too large for the nodes to read.
	// Args.Text is its key in the metadata store.
	{
		kind: actions.ShrinkStoredDocument, phase: phasePreserve,
		do: "Reduce the size of the {document} through a node that has been running since it was smaller: " +
			"remove unused deployments from the schema registry, or trim the logs. If there is no such node, ask Restate's developers.",
		warning:      "Do not restart any node until the {document} can be read again.",
		verification: "`restatectl metadata get --key {}` prints the document.",
		risk:         actions.RiskRestart,

		effect: leavesOutcomeOpen,
	},

	// StartAllServers applies when no server responded to the capture.
	{
		kind: actions.StartAllServers, phase: phaseReachCluster,
		do:      "If the servers are down, start all of them with their existing data directories.",
		warning: neverEmptyWarning,
	},
	// KillHungServer applies when the server accepted the connection and did not respond.
	{
		kind: actions.KillHungServer, phase: phaseReachCluster,
		do: "Wait a minute, then capture again. If the server still does not respond, " +
			"kill its process and start it with its existing data directory.",
		warning: neverEmptyWarning,
	},
	// CaptureAtOtherAddress applies when the capture may have used the wrong address.
	{
		kind: actions.CaptureAtOtherAddress, phase: phaseReachCluster, isPassive: true,
		do: "If the servers are running, capture on one of their machines, or pass the advertised address of a node. " +
			"The default port is 5122.",
		command:    "restate-lint capture --address http://HOST:5122/ | sh",
		outputFile: "capture.tar",
	},
	// CaptureThroughSocket applies when the cluster uses TLS and restatectl does not support it.
	{
		kind: actions.CaptureThroughSocket, phase: phaseReachCluster, isPassive: true,
		do:         "Capture on a node, through the Unix socket in its data directory.",
		command:    "restate-lint capture --address unix:DATA-DIRECTORY/fabric.sock | sh",
		outputFile: "capture.tar",
	},
	// StartPossiblePeers applies to a server that has not found its cluster, and to a lost
	// metadata quorum if the capture does not show which nodes are down.
	{
		kind: actions.StartPossiblePeers, phase: phaseReachCluster,
		do:      "If the cluster has other nodes that are down, start them with their existing data directories.",
		warning: neverEmptyWarning,

		effect: leavesOutcomeOpen,
	},
	// ConfigurePeerAddresses applies to a server that has not found its cluster, although the
	// cluster may be running.
	{
		kind: actions.ConfigurePeerAddresses, phase: phaseReachCluster,
		do: "If the cluster has other nodes that are running, check that this server can reach them, and " +
			"list all metadata servers in metadata-client.addresses of this server. Then restart this server.",
	},
	// ProvisionCluster creates a new cluster.
	{
		kind: actions.ProvisionCluster, phase: phaseReachCluster,
		do:           "If the cluster has never been provisioned, provision it now.",
		command:      "restatectl provision{}",
		warning:      "This command creates a new, empty cluster. Never run it if the cluster, or any of its data, already exists.",
		verification: "`restatectl status` shows all nodes.",

		vary: varyProvision,
	},
	// JoinCluster applies to servers whose logs show that they never joined a cluster. Args.Text
	// names them.
	{
		kind: actions.JoinCluster, phase: phaseReachCluster,
		do: "To join an existing cluster, list all its metadata servers in metadata-client.addresses, and restart {}. " +
			"Only if there is no cluster yet, create one with `restatectl provision`.",
		warning: "Never run `restatectl provision` for an existing cluster, even if an error message suggests it: " +
			"it creates a new, empty cluster.",
	},
	// StartOtherMembers applies to Args.Nodes, the members of the metadata store for which the
	// others wait after a full restart.
	{
		kind: actions.StartOtherMembers, phase: phaseReachCluster,
		do: "Start {nodes}, the other {member|members} of the metadata store, with {its|their} existing data {directory|directories}. " +
			"A StatefulSet needs podManagementPolicy: Parallel for that, because no pod becomes ready without a quorum.",
		warning: "Do not run `restatectl provision`, even if an error message suggests it. " + neverEmptyWarning,
	},
	// RestoreMemberAddresses applies if members of the metadata store run and have no quorum.
	{
		kind: actions.RestoreMemberAddresses, phase: phaseReachCluster,
		do: "If the members run and still have no quorum, make a majority of them reachable at the addresses that they advertised " +
			"before the restart. New addresses in metadata-client.addresses do not help. Afterwards, advertise stable DNS names.",
		warning: "Do not run `restatectl provision`, even if an error message suggests it.",
	},

	// RecaptureNodes rules out that a finding stems from a nodes configuration that is older than
	// the other documents.
	{
		kind: actions.RecaptureNodes, phase: phaseInvestigate, isPassive: true,
		do: "Check a full capture and follow its report, because nodes_config may be stale. " +
			"If you cannot, export nodes_config again and recheck before you go on.",
		command: checkCaptureCommand,

		isDone: areNodesCurrent,
	},
	// Recapture has the operator export or copy some input again.
	{kind: actions.Recapture, phase: phaseInvestigate, isPassive: true, isGeneral: true, isIndependent: true},
	// Inspect has the operator look something up, without changing anything.
	{kind: actions.Inspect, phase: phaseInvestigate, isPassive: true, isGeneral: true, isIndependent: true},
	// ProbeNodes checks whether the unresponsive Args.Nodes are running behind a network partition.
	{
		kind: actions.ProbeNodes, phase: phaseInvestigate, isPassive: true,
		do: "Query {nodes} from your machine and from another node. A node that responds is running, but isolated: " +
			"restore connectivity first.",
		command: probeCommand,
		warning: noRestartWarning,

		vary:   varyProbe,
		effect: probesNodes, isDone: areNodesProbed, forbidsRestart: ofAnyNode,
	},
	// PreserveSnapshots applies to a capture that contains only partition snapshots.
	{
		kind: actions.PreserveSnapshots, phase: phaseInvestigate, isPassive: true,
		do: "If all disks of the cluster are lost, no repair is known. Keep these snapshots unchanged, and any disk that is left.",
	},
	// CollectDataDirs applies to the log servers Args.Nodes, whose data directories are missing
	// from the captured ones.
	{
		kind: actions.CollectDataDirs, phase: phaseInvestigate, isPassive: true,
		do: "Add {a copy|copies} of the data {directory|directories} of {nodes}, and check again. " +
			"If {that disk is|those disks are} permanently lost, no repair is known: keep all remaining disks and snapshots.",

		effect: leavesOutcomeOpen,
	},

	// RestoreMetadataStore applies to an unresponsive external metadata store. Args.Text names the
	// store.
	{
		kind: actions.RestoreMetadataStore, phase: phaseRestoreConnectivity,
		do:           "Restore the metadata store ({}), or the network connection to it.",
		warning:      "Do not restart any node until the metadata store responds: the node would fail to start.",
		verification: "`restatectl metadata get --key nodes_config` prints the nodes configuration.",

		effect: leavesOutcomeOpen, forbidsRestart: ofAnyNode,
	},
	// RestoreNetwork applies to a network partition between the components Args.Groups. Args.Nodes
	// are the nodes that it impairs.
	{
		kind: actions.RestoreNetwork, phase: phaseRestoreConnectivity,
		do:           "Restore network connectivity. {network partition}",
		warning:      noRestartWarning,
		verification: "The report on a new capture shows no network partition.",

		effect: effects(restoresNodes, leavesOutcomeOpen), forbidsRestart: ofAnyNode,
	},

	// EndMetadataMigration applies while all nodes run in metadata migration mode.
	{
		kind: actions.EndMetadataMigration, phase: phaseFixConfiguration,
		do: "When the migration is complete, restart the nodes without --metadata-migration-mode.",

		takesDown: restartsNodes,
		requires:  restartPreconditions, effect: leavesOutcomeOpen,
	},
	// SetPartitionCount applies to a cluster that was provisioned with 0 partitions.
	{
		kind: actions.SetPartitionCount, phase: phaseFixConfiguration,
		do:           "Set the number of partitions. Replace COUNT with that number.",
		command:      "restatectl config set --num-partitions COUNT",
		warning:      "The number of partitions cannot be changed afterwards.",
		verification: verifyAllHaveLeaders,

		requires: requires(metadataIsWritable), effect: leavesOutcomeOpen,
	},
	// CheckSnapshotDestination applies when the snapshot repository may belong to another cluster.
	{
		kind: actions.CheckSnapshotDestination, phase: phaseFixConfiguration,
		do: "Check that the nodes can reach the snapshot repository (worker.snapshots.destination): partitions need it to start. " +
			"Also check whether the repository holds snapshots of another cluster. If so, give this cluster its own repository, and restart the nodes.",
		warning:      "Do not delete any snapshot: another cluster may need it.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  restartPreconditions, effect: leavesOutcomeOpen,
	},
	// ChangeSnapshotDestination applies when the snapshot repository is known to belong to another
	// cluster.
	{
		kind: actions.ChangeSnapshotDestination, phase: phaseFixConfiguration,
		do:           "Point worker.snapshots.destination to a new bucket or prefix that only this cluster uses. Then restart the nodes.",
		warning:      "Do not delete any snapshot: the other cluster needs it.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  requires(livenessIsKnown, restartIsAllowed), effect: effects(sharesRepository, leavesOutcomeOpen),
	},
	// FixClock applies to Args.Nodes, which their peers consider dead because of clock skew.
	{
		kind: actions.FixClock, phase: phaseFixConfiguration,
		do:             "Synchronize the {clock|clocks} of {nodes}, for example with NTP.",
		verifiesAtPeer: true,

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// DiagnoseDeadVerdict applies to Args.Nodes, which their peers consider dead for an unknown
	// reason, although connections succeed.
	{
		kind: actions.DiagnoseDeadVerdict, phase: phaseFixConfiguration, isPassive: true,
		do: "Capture again in a minute. If peers still consider {nodes} dead, compare the clocks of all nodes: " +
			"an offset of two seconds has this effect. If the clocks agree, look for pauses in the server {log|logs}.",
		verifiesAtPeer: true,

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// ProbeOtherServers checks whether other servers also provisioned their own clusters. Args.Text
	// is the address of one of them.
	{
		kind: actions.ProbeOtherServers, phase: phaseFixConfiguration, isPassive: true,
		do:      "Check whether the other servers also provisioned their own clusters.",
		command: probeCommand,
		warning: "Do not change this cluster until you have checked: it may be the wrong cluster.",
	},
	// StopForeignNodes applies to Args.Nodes, which have the data of another cluster. The plan then
	// has no steps for other problems.
	{
		kind: actions.StopForeignNodes, phase: phaseFixConfiguration,
		do: "Stop {nodes}, and keep the data {directory|directories}. Start a node again only with its own data directory. " +
			"Then ask Restate's developers whether foreign records have reached the logs: no tested repair is known for that.",
		warning: "Keep all disks and snapshots. Create no snapshot and trim no log: either would make foreign data permanent.",

		requires: requires(livenessIsKnown), effect: leavesOutcomeOpen, takesDown: stopsNodesTogether,
		isExclusive: true,
	},
	// CompareLogMetadata applies when Args.Nodes agree with each other against the log metadata. Any
	// other step would rest on a document that may be wrong.
	{
		kind: actions.CompareLogMetadata, phase: phaseFixConfiguration, isPassive: true,
		do: "Export the log metadata again, and compare it with this capture. If the sequencer is the same, find out " +
			"whether the metadata was edited or restored, and ask Restate's developers: no tested repair is known.",
		command: "restatectl metadata get --key bifrost_config",
		warning: "Keep {nodes} running: stopping them can cause an outage. Trim no log until the cause is known.",

		isExclusive: true,
	},
	// AttachOwnDisks applies to the voters Args.Nodes, which run on empty data directories.
	{
		kind: actions.AttachOwnDisks, phase: phaseFixConfiguration,
		do: "Stop {nodes}, attach {its|their} old {disk|disks}, and start {it|them} again. " +
			"If the disks of most metadata servers are lost, no repair is known.",
		warning: "Do not run `restatectl provision`, even if a server asks for it: it would create a new, empty " +
			"cluster. Keep all disks and snapshots, and keep the other nodes running.",
		verification: "`restatectl metadata-server list-servers` shows {nodes} as Member.",

		effect: restoresNodes,
	},
	// KeepOneCluster applies when servers that were meant to form one cluster may have provisioned
	// several.
	{
		kind: actions.KeepOneCluster, phase: phaseFixConfiguration,
		do: "Keep the cluster that has your data. " +
			"On all other servers, set auto-provision = false and restart with an empty data directory, so that they join that cluster.",
		warning:      "Back up each data directory before you empty it.",
		verification: "`restatectl status` shows all nodes.",

		isExclusive: true,
	},
	// FixAddressPlaceholder applies to a node whose advertised address contains the unexpanded
	// placeholder Args.Text.
	{
		kind: actions.FixAddressPlaceholder, phase: phaseFixConfiguration,
		do: "Correct the advertised-address of {nodes}, then restart the {node|nodes}. " +
			"The {address contains an unexpanded placeholder|addresses contain unexpanded placeholders}: {}.",
		verification: verifyNoFault,

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		requires:        restartPreconditions, effect: restoresNodes,
	},
	// EditConfiguration changes a configuration file, a manifest or the machines. It needs no restart
	// now.
	{kind: actions.EditConfiguration, phase: phaseFixConfiguration, isPassive: true, isGeneral: true, isIndependent: true},
	// ManageServices changes deployments, invocations or subscriptions.
	{kind: actions.ManageServices, phase: phaseFixConfiguration, isGeneral: true, isIndependent: true},
	// ChooseRelease has the operator pick the release for an upgrade or a rollback.
	{kind: actions.ChooseRelease, phase: phaseFixConfiguration, isPassive: true, isGeneral: true, isIndependent: true},
	// CheckVqueues has the operator find out, between the stop and the start of a node, whether its
	// partitions have migrated to vqueues.
	{kind: actions.CheckVqueues, phase: phaseFixConfiguration, isPassive: true, isGeneral: true, isIndependent: true},

	// ConnectLogServers applies to Args.Nodes, whose sequencers cannot reach their log servers.
	{
		kind: actions.ConnectLogServers, phase: phaseFixReachability,
		do: "Restore network connectivity between {nodes} and the log servers. " +
			"All log servers are running, but too few are reachable to write records.",
		verification: verifyAllHaveLeaders,

		effect: leavesOutcomeOpen,
	},
	// FixNodeReachability applies to Args.Nodes, to which peers cannot connect. If exactly one link
	// is broken, Args.OtherNodes are its ends.
	{
		kind: actions.FixNodeReachability, phase: phaseFixReachability,
		do:           "Check the advertised-address{} and the network link of {nodes}.",
		verification: verifyNoFault,

		warnKeepRunning: true,
		vary:            varyReachability, effect: restoresNodes,
	},
	// DiagnoseHangingNode applies to Args.Nodes, which accept connections and do not respond in
	// time.
	{
		kind: actions.DiagnoseHangingNode, phase: phaseFixReachability, isPassive: true,
		do: "Capture the cluster again. If requests to {nodes} still time out, check {that machine|those machines} for a slow disk, " +
			"low memory or an attached debugger.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// DiagnoseFlakyNode applies to Args.Nodes, which respond intermittently.
	{
		kind: actions.DiagnoseFlakyNode, phase: phaseFixReachability, isPassive: true,
		do: "Find out why requests to {nodes} fail intermittently. " +
			"Check for packet loss, which may affect only large packets, and for an overloaded machine.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// ConnectMetadataStore applies to Args.Nodes, which cannot reach the external metadata store.
	{
		kind: actions.ConnectMetadataStore, phase: phaseFixReachability,
		do:      "Restore network connectivity between {nodes} and the metadata store.",
		warning: "Do not restart a node that cannot reach the metadata store: the node would fail to start.",

		warnKeepRunning: true,
		effect:          restoresNodes, forbidsRestart: ofOwnNodes,
	},
	// ConnectIngresses repairs the links from Args.Nodes, whose ingress reads timed out, to the
	// partition leaders.
	{
		kind: actions.ConnectIngresses, phase: phaseFixReachability, isPassive: true,
		do: "Find out why {nodes} cannot reach every partition leader. Check for a broken network link and for an overloaded machine.",

		warnKeepRunning: true,
		effect:          leavesOutcomeOpen,
	},
	// CaptureOnNode applies to Args.Nodes, which only the machine that ran restatectl cannot reach.
	{
		kind: actions.CaptureOnNode, phase: phaseFixReachability, isPassive: true,
		do: "Capture again, this time on a node of the cluster. If {nodes} {responds|respond} there, " +
			"then the problem is the connection from your machine to {it|them}.",
		command:    "restate-lint capture | ssh NODE sh",
		outputFile: "capture.tar",

		effect: restoresNodes,
	},
	// ReadCaptureError applies to Args.Nodes, to which a request failed for an unknown reason.
	{
		kind: actions.ReadCaptureError, phase: phaseFixReachability, isPassive: true,
		do: "Read the error that restatectl reported for {nodes} in capture.json. Then capture again.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},

	// StopRequests keeps client requests away from Args.Nodes, which their peers cannot reach.
	{
		kind: actions.StopRequests, phase: phaseMitigate, isPassive: true,
		do: "Until connectivity is restored, send no client requests to {nodes}: the requests would hang.",
	},
	// RedirectRequests routes client requests around a broken link. Args.OtherNodes are the two
	// ends of the link, and Args.Nodes are the unaffected nodes with an ingress, if any.
	{
		kind: actions.RedirectRequests, phase: phaseMitigate, isPassive: true,
		do: "Until connectivity is restored, send client requests only to {nodes}. " +
			"{link start} and {link end} cannot forward requests to each other, so requests to them may hang.",

		vary: instructionIf(hasNoNodes, "Until connectivity is restored, expect some client requests to hang: "+
			"{link start} and {link end} cannot forward requests to each other."),
	},
	// UseWorkingIngresses routes client requests to Args.Nodes, whose ingress reads succeeded, and
	// away from Args.OtherNodes, whose reads timed out.
	{
		kind: actions.UseWorkingIngresses, phase: phaseMitigate, isPassive: true,
		do: "Until connectivity is restored, send client requests only to {nodes}. " +
			"Test requests through {other nodes} timed out.",
	},
	// ExpectTimeouts replaces UseWorkingIngresses if no ingress is known to reach all leaders.
	// Args.Text names the partitions that responded through each ingress.
	{
		kind: actions.ExpectTimeouts, phase: phaseMitigate, isPassive: true,
		do: "Until connectivity is restored, let clients retry through another node. " +
			"No node is known to reach all partitions. These responded: {}.",
	},
	// RestoreWritable applies to the read-only log servers Args.Nodes, without which no new log
	// segment can be written.
	{
		kind: actions.RestoreWritable, phase: phaseMitigate,
		do:      "{nodes} {is|are} read-only, which now leaves too few writable log servers. Make {nodes} writable again.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write",

		requires: requires(metadataIsWritable), effect: effects(restoresNodes, matchesLogServers), isDone: areLogServersMatched,
	},
	// MoveToWritableServers applies to the stopped logs Args.Logs, after RestoreWritable.
	{
		kind: actions.MoveToWritableServers, phase: phaseMitigate,
		do:           "Reconfigure {log names}, so that new records go to the writable log servers.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,

		vary: varyReconfigure, requires: sealPreconditions, effect: movesLogs,
	},
	// UnfreezeLeadership applies to Args.Partitions, whose leader election is frozen.
	{
		kind: actions.UnfreezeLeadership, phase: phaseMitigate,
		do:      "Unfreeze leader election for {partition}.",
		command: "restatectl partitions {} unfreeze{partition args}",

		vary: varyLeadershipCommand, requires: requires(metadataIsWritable), effect: unfreezesLeaders,
	},
	// KillInvocation applies to Args.Partitions, whose processors an invocation crashes repeatedly.
	// Args.Invocations has the invocations.
	{
		kind: actions.KillInvocation, phase: phaseMitigate,
		do: "Kill the invocation that repeatedly crashes {partition}, according to a server log. " +
			"If the command does not respond, stop the invocation's service and retry. " +
			"If that does not help, send the server log to Restate's developers.",
		command:      killInvocationCommand + "{}",
		warning:      keepDataDirsWarning,
		verification: verifyAllHaveLeaders,

		effect: leavesOutcomeOpen,
		vary:   varyKillInvocations, isSingular: true,
	},

	// KillHungProcess applies to the unresponsive Args.Nodes, which did not refuse connections, so
	// their processes may still be running.
	{
		kind: actions.KillHungProcess, phase: phaseStartNodes,
		do:      "Query {any} from another node. " + killHungInstruction,
		command: probeCommand,

		vary: varyHungProcess,
	},
	// StopUnjoinedServer applies to Args.Nodes, which are down and share an address at which a
	// server runs that has not joined the cluster.
	{
		kind: actions.StopUnjoinedServer, phase: phaseStartNodes,
		do: "{nodes} count as down, but a Restate process is running at their shared address and cannot join the cluster. " +
			"Stop that process. " +
			"Then set its node-name to {}, depending on which node's data directory it uses. " +
			"Only one of these nodes can run at that address.",
		warning: "Do not run `restatectl provision`, even if the server asks for it: it would create a new, empty cluster.",

		vary: varyUnjoinedServer,
	},
	// StartAnyNode applies when starting any one of Args.Nodes with its data ends the outage.
	// Args.OtherNodes, which may include them, all run after the step.
	{
		kind: actions.StartAnyNode, phase: phaseStartNodes, startsNodes: true,
		do:      "Start {any} with its existing data directory: {that|one of them} is enough to end the outage.",
		warning: neverEmptyWarning,

		vary: varyStartAny, effect: effects(restoresOtherNodes, leavesOutcomeOpen),
	},
	// StartNodes starts Args.Nodes, and then Args.OtherNodes, which are down and have their data.
	{
		kind: actions.StartNodes, phase: phaseStartNodes, startsNodes: true,
		do:      "Start {nodes} with {its|their} existing data {directory|directories}. If {it|one} exits, read its server log.",
		warning: neverEmptyWarning,

		vary:   varyStart,
		effect: effects(restoresNodes, restoresOtherNodes), isDone: areNodesRestored,
	},
	// RestoreMetadataRole applies to the voters Args.Nodes, which run without the metadata-server role.
	// Measured with Restate 1.8.1: waiting did not restore the quorum, and the restarts did.
	{
		kind: actions.RestoreMetadataRole, phase: phaseStartNodes,
		do:           "Give {nodes} the metadata-server role back, and restart {it|them}.",
		verification: "`restatectl status` shows {nodes} as Member.",

		vary: varyMetadataRole, requires: requires(livenessIsKnown, restartIsAllowed), effect: leavesOutcomeOpen, takesDown: restartsNodes,
	},
	// AwaitStartup applies to Args.Nodes, which are running but not serving yet.
	{
		kind: actions.AwaitStartup, phase: phaseStartNodes, isPassive: true, recaptures: true,
		do: "Capture again in a minute. If {nodes} {is|are} still starting, " +
			"look for the cause in {its server log|their server logs}.",
		warning: "Do not restart a node that is starting.",

		effect: leavesOutcomeOpen, forbidsRestart: ofOwnNodes,
	},
	// StartIfExited applies to the unresponsive Args.Nodes, each of which may still be running.
	{
		kind: actions.StartIfExited, phase: phaseStartNodes, startsNodes: true,
		do:      "If the process on {any} has exited, start it with its existing data directory.",
		warning: neverEmptyWarning,

		effect: restoresNodes, isDone: areNodesRestored,
	},
	// The next four actions replace the start of Args.Nodes, whose server logs end with a fatal
	// error. FixLoggedError applies if none of the others does.
	{
		kind: actions.FixClusterName, phase: phaseStartNodes, startsNodes: true,
		do:      "{nodes} {has|have} the wrong cluster name. Set cluster-name to the name of this cluster{}, and start the {node|nodes}.",
		warning: neverEmptyWarning,

		vary: varyClusterName, effect: restoresNodes,
	},
	{
		kind: actions.StartPreviousRelease, phase: phaseStartNodes, startsNodes: true,
		do:      "Start {nodes} again with the release that {it|they} ran before. Then upgrade one minor release at a time.",
		warning: neverEmptyWarning,

		vary: varyPreviousRelease, effect: restoresNodes,
	},
	{
		kind: actions.SetAsideCorruptData, phase: phaseStartNodes,
		do:      "Keep a copy of the data {directory|directories} of {nodes}, and replace the {node|nodes}: {its|their} files are damaged.",
		warning: neverEmptyWarning,

		effect: leavesOutcomeOpen,
		vary:   quoteExitErrors,
	},
	{
		kind: actions.FixLoggedError, phase: phaseStartNodes, startsNodes: true,
		do: "Fix the error with which {nodes} exited, " +
			"then start {it with its|them with their} existing data {directory|directories}.",
		warning: neverEmptyWarning,

		vary: quoteExitErrors, effect: restoresNodes,
	},
	// AddMetadataAddresses applies to Args.OtherNodes, which may be running and waiting for a
	// metadata server that is down.
	{
		kind: actions.AddMetadataAddresses, phase: phaseStartNodes, isFallback: true,
		do: "{other nodes} may be unable to rejoin the cluster while {nodes} {is|are} down. " +
			"If you cannot start {nodes}, add all metadata servers to metadata-client.addresses on {other nodes}, and restart {other nodes}.",
	},

	// PreservePartitionStores applies to Args.Nodes, whose disks may have the only copies of some
	// records of Args.Partitions, in replicas that do not run.
	{
		kind: actions.PreservePartitionStores, phase: phaseBackUp, isPassive: true,
		do:      "Back up the data on {nodes}. Some records of {partition} may exist nowhere else.",
		warning: keepDataDirsWarning,
	},

	// RestoreNodeName applies to a server that was restarted under another node name. Args.Nodes
	// is its new entry, and Args.OtherNodes its original entry, which must not be empty.
	{
		kind: actions.RestoreNodeName, phase: phaseUseOldDisks,
		do: "It seems that {other nodes} was restarted with a different node-name, and so registered as a new node, {nodes}. " +
			"With the data directory of {other nodes} in base-dir, set node-name = {} on {nodes} and restart it, " +
			"so that it becomes {other nodes} again.",
		verification: "`restatectl status` shows an UPTIME for {other nodes}, and shows {nodes} as offline.",

		vary: varyNodeName, requires: restartPreconditions, effect: usesOldDisks, takesDown: restartsNodes,
	},
	// RestoreOldDisk applies to Args.Nodes, which started without their log data.
	{
		kind: actions.RestoreOldDisk, phase: phaseUseOldDisks,
		do:      "Reattach the {disk|disks} of {nodes}, make {it|them} read-write, and then start the {node|nodes}.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write --force",
		warning: onlyWithDataWarning,
		risk:    actions.RiskCommand,

		requires: requires(metadataIsWritable), effect: usesOldDisks,
	},
	// EnableLogServerReads applies to the disabled log servers Args.Nodes, whose data may be
	// intact.
	{
		kind: actions.EnableLogServerReads, phase: phaseUseOldDisks,
		do: "Make {nodes} read-only, then start {it|them} with {its|their} existing data {directory|directories}. " +
			"Keep the {node|nodes} until the logs are trimmed.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",
		warning: onlyWithDataWarning,
		risk:    actions.RiskCommand,

		requires: requires(metadataIsWritable), effect: usesOldDisks,
	},
	// StartRemovedNode applies to the absent Args.Nodes, whose disks only sealed segments need. Measured
	// with Restate 1.8.1: it restored all writes after snapshots and trims had failed.
	{
		kind: actions.StartRemovedNode, phase: phaseUseOldDisks,
		do: "Start {nodes} from {its old disk|their old disks}, with the old configuration and force-node-id = {}. " +
			returningIDInstruction,
		warning: "Never use an empty disk: it hides the loss, and can drop acknowledged writes. " +
			"Before you remove the {node|nodes} again, ask `restate-lint removable {ids}`.",
		verifiesAtPeer: true,

		vary: varyNodeNumbers, requires: requires(metadataIsWritable, idsAreNoSequencers, oldNamesAreFree),
		effect: effects(usesOldDisks, leavesOutcomeOpen),
	},

	// EnableOldDisks lets Args.Nodes, which are disabled or marked as emptied, join a cold start.
	// The logs may need them for a write quorum: with a read-only member, no partition got a leader
	// (Restate 1.8.1).
	{
		kind: actions.EnableOldDisks, phase: phaseColdStart,
		do: "Make the old {disk|disks} of {nodes} count again, but start no node yet. " +
			"Skip a node if its disk is gone.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write --force",
		warning: onlyWithDataWarning,
		risk:    actions.RiskCommand,

		requires: requires(metadataIsWritable), effect: confirms,
	},
	// The next five actions are the steps of coldStart, which describes their arguments.
	{
		kind: actions.StopCluster, phase: phaseColdStart, isFixed: true,
		do: "Export the log metadata, if the metadata store responds. " +
			"Then stop every node, all at the same time, and let none restart by itself.",
		command:    "restatectl metadata get --key bifrost_config",
		outputFile: "bifrost_config.saved",
		warning: "This causes downtime: all partitions are unavailable until the worker role is back. " +
			"Do not start a node that is down, or reconfigure a log: either can lose acknowledged writes.",

		takesDown: stopsCluster,
	},
	{
		kind: actions.BackUpCluster, phase: phaseColdStart, isFixed: true, isPassive: true,
		do: "Copy every data directory, including {that|those} of {nodes}. " +
			"Also copy the metadata store and the snapshot repository: only all copies together can undo a mistake.",
	},
	{
		kind: actions.StartWithoutWorkers, phase: phaseColdStart, isFixed: true, startsNodes: true,
		do: "Remove the worker role from every node, and start the nodes that still have a role. " +
			"Start {nodes} from {its old disk|their old disks}, with the old node-name and force-node-id = {}, " +
			"and also without the worker role.",
		warning: "Never use an empty disk. Until the worker role is back, reconfigure no log and follow no other report.",

		vary: varyStartWithoutWorkers, effect: leavesOutcomeOpen,
	},
	{
		kind: actions.PassGeneration, phase: phaseColdStart, isFixed: true,
		do: "Restart {nodes}, still without the worker role, until {its|each} generation is above that of " +
			"the old sequencer: {}. This command shows the generations.",
		command: "restatectl nodes list",
		warning: "At the old generation, a node begins its open segments anew, which loses acknowledged writes.",

		vary: varyGenerations,
	},
	{
		kind: actions.RestoreWorkerRole, phase: phaseColdStart, isFixed: true,
		check: "Check that every node that you started is alive. " +
			"If not, repair it first: records that only missing nodes have can be lost for good.",
		checkCommand: "restatectl sql 'SELECT plain_node_id, state FROM nodes'",
		do:           "Give the worker role back to the nodes that had it, and restart them.",
		verification: verifyAllHaveLeaders,
	},

	// RecallDrainedWorker applies to the draining Args.Nodes, which may have given up the last
	// usable replica of a partition.
	{
		kind: actions.RecallDrainedWorker, phase: phaseSnapshotBeforeRestart,
		do: "Reactivate {nodes} as {a worker|workers}, so that the partitions resume. " +
			"{nodes} {was|were} drained, but probably still {has|have} the partition data.",
		command:      "restatectl nodes set-worker-state --nodes {ids} --worker-state active",
		verification: verifyAllHaveLeaders,

		requires: requires(hasDrainCommands, metadataIsWritable), effect: effects(matchesWorkers, leavesOutcomeOpen),
	},
	// AbandonSnapshots applies to Args.Partitions, whose snapshots are newer than their logs. It
	// stops all workers together, changes their snapshot destination, and snapshots all partitions.
	// Measured with Restate 1.8.1: while workers restarted one at a time, replicas moved to the
	// others and imported the old snapshots, which lost 21 of 82 acknowledged writes.
	{
		kind: actions.AbandonSnapshots, phase: phaseSnapshotBeforeRestart,
		do: "Stop using the existing snapshots of {partition}: the logs seem to have been restored from an older backup. " +
			"Stop all workers gracefully, at the same time. On each, set worker.snapshots.destination to the same new, empty location. " +
			"Then start them all, and only then create snapshots with this command. The first attempt may fail while the partitions start.",
		command: "restatectl snapshots create",
		warning: "Do not restart single workers, add a worker or delete a partition store before this step is done: " +
			"a new replica would start from the wrong snapshot, and lose acknowledged writes.",
		verification: verifySnapshotted,

		requires: requires(livenessIsKnown, restartIsAllowed), effect: effects(sharesRepository, snapshotsAllPartitions),
		takesDown: stopsWorkers, forbidsRestart: ofAnyNode,
	},
	// CreateMissingSnapshots applies to Args.Partitions, whose snapshots are missing, unusable or
	// outdated. An empty list means all partitions.
	{
		kind: actions.CreateMissingSnapshots, phase: phaseSnapshotBeforeRestart,
		do:           "Create {a snapshot|snapshots} of {partition}.",
		command:      "restatectl snapshots create{partition args}",
		warning:      "Until then, keep the nodes that host {partition} running: they hold the only copies.",
		verification: verifySnapshotted,

		vary: varySnapshotWarning, requires: requires(snapshotsMatchLogs, repositoryIsShared),
		effect: createsSnapshots, isDone: areSnapshotsCreated,
	},

	// EnableScheduler applies to the Args.Nodes that run with worker.disable-scheduler.
	{
		kind: actions.EnableScheduler, phase: phaseRepairNodes,
		do:           "Remove worker.disable-scheduler from the configuration of {nodes}, then restart one node at a time.",
		verification: "Requests get a response again.",

		takesDown: restartsNodes,
		requires:  restartPreconditions, effect: leavesOutcomeOpen,
	},
	// DiagnoseCrashLoop applies to the crash-looping Args.Nodes.
	{
		kind: actions.DiagnoseCrashLoop, phase: phaseRepairNodes, isPassive: true,
		do: "Look for the cause of the crash loop in the server {log|logs} of {nodes}. " +
			"If there is no error, look for a second server with the same node id.",
		verification: "`restatectl status` shows an UPTIME for {nodes} that keeps increasing.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// RenewGeneration restarts Args.Nodes, whose generations their peers consider shut down. Measured
	// with Restate 1.8.1: an id that was removed at generation 3 needed three restarts.
	{
		kind: actions.RenewGeneration, phase: phaseRepairNodes,
		do:             "Restart {nodes}. " + returningIDInstruction,
		verifiesAtPeer: true,

		warnKeepRunning: true, takesDown: restartsNodes,
		requires: restartPreconditions, effect: restoresNodes,
	},
	// FreeDiskSpace applies to the log servers Args.Nodes, which reject writes.
	{
		kind: actions.FreeDiskSpace, phase: phaseRepairNodes,
		do: "Free disk space on {nodes}, or move the data to a larger disk. Then restart the {node|nodes}: " +
			"a log server rejects writes until it is restarted.",
		verification: "`restatectl sql 'SELECT plain_node_id, accepting_writes FROM loglet_workers'` shows true for {nodes}.",

		warnKeepRunning: true, takesDown: restartsNodes,
		requires: restartPreconditions, effect: restoresNodes,
	},
	// AddLogServerRole applies to Args.Nodes, which are in active nodesets and lack the log-server
	// role.
	{
		kind: actions.AddLogServerRole, phase: phaseRepairNodes,
		do:           "Add log-server to the roles of {nodes}, and restart the {node|nodes}.",
		verification: "`restatectl status` shows the log-server role for {nodes}.",

		warnKeepRunning: true, takesDown: restartsNodes,
		requires: append(requires(takenIDsAreUnreferenced), restartPreconditions...), effect: restoresNodes,
		isDone: haveLogServerRole,
	},
	// ReplaceRetainedVolume applies to the new Args.Nodes: see onRetainedVolumes. Measured with Restate
	// 1.7.12: after a removal, the next id exits in the same way.
	{
		kind: actions.ReplaceRetainedVolume, phase: phaseRepairNodes,
		do: "Set the {volume|volumes} of {nodes} aside, and start {it|each} with an empty volume. " +
			"{It has|They have} no log records, and probably {exits|exit} on the volume of a removed node.",
		warning:        "Keep the old volume while a nodeset references the removed node.",
		verifiesAtPeer: true,

		vary: quoteExitErrors, requires: requires(votesAreRemoved), effect: restoresNodes, then: rejoinActions,
	},
	// ReleaseNodeName removes the new ids Args.Nodes: see oldNamesAreFree.
	{
		kind: actions.ReleaseNodeName, phase: phaseRepairNodes,
		do: "Keep {nodes} stopped, and remove {this id|these ids}. " +
			"{It has|They have} no log records, and probably {holds the name of a removed node|hold the names of removed nodes}.",
		command: "restatectl nodes remove --nodes {ids}",
		warning: "Keep the {volume|volumes}: the next steps need {it|them}.",

		requires: requires(metadataIsWritable, votesAreRemoved), effect: confirms,
	},
	// RejoinMetadataStore applies to Args.Nodes, a single member of the metadata store that is on
	// standby and does not vote.
	{
		kind: actions.RejoinMetadataStore, phase: phaseRepairNodes,
		do:           "Remove the stale metadata membership of {nodes}, which then {rejoins|rejoin} as {a voter|voters}.",
		command:      "restatectl metadata-server remove-node {ids}",
		warning:      "Remove no other member: the metadata store could lose its quorum.",
		verification: "`restatectl status` shows {nodes} as Member.",

		requires: requires(hasDrainCommands, metadataIsWritable), effect: restoresNodes, isSingular: true,
	},
	// RestartWithChange restarts Args.Nodes one at a time, with another configuration or release. An
	// empty list means any node.
	{
		kind: actions.RestartWithChange, phase: phaseRepairNodes, isGeneral: true,

		requires: restartPreconditions, effect: leavesOutcomeOpen, takesDown: restartsNodes,
	},

	// EndSequencerBackoff applies to Args.Logs, whose sequencers are waiting to retry a write.
	{
		kind: actions.EndSequencerBackoff, phase: phaseResumeWrites,
		do:           "Reconfigure {log names} to resume writes now, or wait up to 75 seconds for the automatic retry.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,

		vary: varyReconfigure, requires: sealPreconditions, effect: movesLogs,
	},

	// CopyDataDirs applies when the nodes that are down may fail to start.
	{
		kind: actions.CopyDataDirs, phase: phaseHandlePermanentLoss, isPassive: true, isFallback: true,
		do: "If the nodes do not start, run `restate-lint check` on copies of all data directories. If most disks are lost, " +
			"no repair is known.",
		warning: "Keep all disks and snapshots unchanged. Do not run `restatectl provision`, even if an error suggests it.",
	},
	// RemoveReplacedNode is the alternative to RestoreNodeName if the data of the original entry,
	// Args.Nodes, no longer exists.
	{
		kind: actions.RemoveReplacedNode, phase: phaseHandlePermanentLoss, isPassive: true, givesUpDisk: true, recaptures: true,
		do:      "Keep the new node-name, and remove {nodes}. This command prints the steps.",
		command: removableCommand,

		effect: leavesOutcomeOpen,
	},
	// RemoveLeftoverNode applies to Args.Nodes, which were registered while a server ran under a
	// wrong name.
	{
		kind: actions.RemoveLeftoverNode, phase: phaseHandlePermanentLoss, isPassive: true, recaptures: true,
		do:      "Remove {nodes}, which {was|were} registered while a server ran under the wrong node-name. This command prints the steps.",
		command: removableCommand,
	},
	// RemoveOutdatedNode applies to Args.Nodes, which are down and unneeded: see isTooOldToReturn.
	{
		kind: actions.RemoveOutdatedNode, phase: phaseHandlePermanentLoss, isPassive: true, recaptures: true,
		do: "Remove {nodes}: nothing depends on {it|them}, and {its|their} release is too old to rejoin this cluster. " +
			"This command prints the steps.",
		command: removableCommand,
	},
	// RemoveDisabledNode applies to Args.Nodes, which are down and cannot start because their log
	// servers are disabled.
	{
		kind: actions.RemoveDisabledNode, phase: phaseHandlePermanentLoss, isPassive: true, givesUpDisk: true, recaptures: true,
		do: "Remove {nodes}: {it|they} cannot start again, because {its log server is|their log servers are} disabled. " +
			"This command prints the steps.",
		command: removableCommand,
	},
	// RecreateLostNode applies to Args.Nodes, which a quorum needs and whose disks are lost.
	{
		kind: actions.RecreateLostNode, phase: phaseHandlePermanentLoss, givesUpDisk: true,
		do:      "Mark {nodes} as provisioning, then start {it|each} with the same node-name and an empty data directory.",
		command: allowEmptyDiskCommand,
		warning: "Do this only if the old disk is permanently lost. " +
			"Each record on that disk is then lost too, unless a running node has a copy.",
		verifiesAtPeer: true,
		risk:           actions.RiskCommand,

		requires: requires(metadataIsWritable, otherCopiesAreReadable), effect: recreatesNodes,
		isDone: areNodesRecreated, hidesDamage: true,
	},

	// DrainUnlocatedServers applies to the log servers Args.Nodes, which lack the location that the
	// log replication requires.
	{
		kind: actions.DrainUnlocatedServers, phase: phaseReopenLogs,
		do: "Make {nodes} read-only until {it has|they have} a location. " +
			"Restate cannot select a nodeset while a read-write log server has no zone.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",

		requires: requires(metadataIsWritable), effect: effects(drainsLogServers, matchesLogServers),
	},
	// LowerLogReplication sets the log replication to Args.Replication, which the log servers can
	// satisfy.
	{
		kind: actions.LowerLogReplication, phase: phaseReopenLogs,
		do:      "Lower the log replication.",
		command: "restatectl config set --log-replication {replication}",
		warning: "New records then have fewer copies. To keep the replication, add log servers instead.",
		risk:    actions.RiskRedundancy,

		vary: varyLowerReplication, requires: requires(metadataIsWritable, writableLogsCanBeSealed),
		effect: changesLogReplication, isDone: areLogServersMatched, isSingular: true,
	},
	// LowerPartitionReplication is like LowerLogReplication, for the partitions and the workers.
	{
		kind: actions.LowerPartitionReplication, phase: phaseReopenLogs,
		do:      "Lower the partition replication.",
		command: "restatectl config set --partition-replication {replication}",
		warning: "Each partition then has fewer replicas. To keep the replication, add workers instead.",
		risk:    actions.RiskRedundancy,

		vary: varyLowerReplication, requires: requires(metadataIsWritable), effect: matchesWorkers, isDone: areWorkersMatched,
		isSingular: true,
	},
	// ReopenLogs applies to Args.Logs, which are sealed and can get a new segment.
	{
		kind: actions.ReopenLogs, phase: phaseReopenLogs,
		do:           "Optionally, reconfigure {log names} to open a new segment now.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,

		vary: varyReconfigure, requires: sealPreconditions, effect: movesLogs,
	},
	// RepeatRequest applies when a request of the capture failed and leaves a claim unknown. It precedes
	// the drains and trims, which the missing evidence might forbid.
	{
		kind: actions.RepeatRequest, phase: phaseReopenLogs, isPassive: true,
		do:           "Repeat the request that failed. Once it succeeds, take a new capture.",
		verification: "The output has no error and no \"partial results\".",
	},
	// CheckFullCapture applies when the metadata alone does not show which repair is safe.
	{
		kind: actions.CheckFullCapture, phase: phaseReopenLogs, isPassive: true, recaptures: true,
		do:      "Check a full capture: the metadata does not show which repair is safe.",
		command: checkCaptureCommand,

		vary: warnOfMissingCopies, effect: leavesOutcomeOpen, endsPlan: true,
	},

	// StartNewerRelease applies when the schema registry has an encoding that requires Restate
	// 1.8.1 or later.
	{
		kind: actions.StartNewerRelease, phase: phaseRecoverPartitions,
		do:           "Upgrade all nodes to Restate 1.8.1 or later, and restart them with their existing data directories.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  restartPreconditions, effect: leavesOutcomeOpen,
	},
	// VerifyPartitionsActive applies when partitions are expected to start, or their state was not
	// captured.
	{
		kind: actions.VerifyPartitionsActive, phase: phaseRecoverPartitions, isPassive: true,
		do:      "Check that all partitions are active.",
		command: "restatectl partitions list",
	},
	// DiagnoseUnreadyReplicas applies to Args.Nodes, which host replicas that are needed and do not
	// become ready.
	{
		kind: actions.DiagnoseUnreadyReplicas, phase: phaseRecoverPartitions, isPassive: true,
		do: "Search the server {log|logs} of {nodes} for the error that keeps the replicas from starting. " +
			"Check in particular that the {node|nodes} can read the snapshot repository (worker.snapshots.destination).",
		verification: "`restatectl partitions list` shows the replicas on {nodes} as Active.",

		warnKeepRunning: true,
		effect:          leavesOutcomeOpen,
	},
	// UndoDowngrade applies when no node can start a partition, and the cluster has run a newer release.
	{
		kind: actions.UndoDowngrade, phase: phaseRecoverPartitions,
		do: "If the servers were downgraded, restart all nodes on the newer release.",

		takesDown: restartsNodes,
		requires:  restartPreconditions, effect: leavesOutcomeOpen,
	},
	// DiagnosePartitionStart applies to Args.Partitions, which no node can start.
	{
		kind: actions.DiagnosePartitionStart, phase: phaseRecoverPartitions, isPassive: true,
		do:      "Search the server logs for the error that keeps {partition} from starting.",
		warning: keepDataDirsWarning,

		effect: leavesOutcomeOpen,
	},
	// FixReplicaError applies to Args.Partitions, for which a server log shows why a replica does
	// not start. Args.Nodes, if not empty, is the node of that replica.
	{
		kind: actions.FixReplicaError, phase: phaseRecoverPartitions,
		do:           "Fix the error that keeps a replica of {partition} from starting.",
		warning:      keepDataDirsWarning,
		verification: "`restatectl partitions list` shows all replicas as Active.",

		effect: leavesOutcomeOpen,
		vary:   quoteReplicaErrors,
	},
	// AwaitNewLeaders applies to stalled partitions, whose leaders may be changing.
	{
		kind: actions.AwaitNewLeaders, phase: phaseRecoverPartitions, isPassive: true,
		do:      "Check the partitions again in a minute: a new leader may have taken over by then.",
		command: "restatectl partitions list",

		effect: leavesOutcomeOpen,
	},
	// RestartNodes applies to Args.Nodes, whose partitions are stalled.
	{
		kind: actions.RestartNodes, phase: phaseRecoverPartitions,
		do:           "Wait a minute for a new leader. If a partition is still stalled, restart {nodes}.",
		warning:      "Restart one node at a time, with its existing data directory.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  restartPreconditions, effect: leavesOutcomeOpen,
	},

	// ReactivateWorker applies to the draining workers Args.Nodes, which partitions still depend
	// on.
	{
		kind: actions.ReactivateWorker, phase: phasePrepareRemoval,
		do: "Reactivate {nodes} as {a worker|workers}: partitions still depend on {it|them}. " +
			"If you need to remove the {node|nodes}, start another worker first, then capture again.",
		command: "restatectl nodes set-worker-state --nodes {ids} --worker-state active",

		requires: requires(hasDrainCommands, metadataIsWritable), effect: effects(matchesWorkers, leavesOutcomeOpen),
	},
	// AddNode adds capacity before nodes are removed. Args.Text describes what would be missing.
	{
		kind: actions.AddNode, phase: phasePrepareRemoval,
		do: "Add a replacement node: {}.",

		requires: requires(localSegmentsAreTrimmed), effect: effects(matchesLogServers, matchesWorkers), isSingular: true,
	},
	// AddLogServer applies when there are too few log servers for the log replication.
	{
		kind: actions.AddLogServer, phase: phasePrepareRemoval,
		do: "Add log servers, until there are enough for the log replication. Give them other zones or regions if it constrains those.",

		effect: matchesLogServers, isDone: areLogServersMatched,
	},
	// AddWorker applies when there are too few workers for the partition replication.
	{
		kind: actions.AddWorker, phase: phasePrepareRemoval,
		do: "Add a worker, or as many as the partition replication needs. Give them other zones or regions if it constrains those.",

		requires: requires(localSegmentsAreTrimmed), effect: matchesWorkers, isDone: areWorkersMatched,
	},
	// ConfigureSnapshots applies when a snapshot is needed, and the workers have no snapshot destination
	// or different ones.
	{
		kind: actions.ConfigureSnapshots, phase: phasePrepareRemoval,
		do: "Set worker.snapshots.destination to the same bucket URL on all workers, and restart them one at a time.",

		vary:     varyConfigureSnapshots,
		requires: restartPreconditions, effect: sharesRepository, isDone: isRepositoryShared, takesDown: restartsNodes,
	},
	// ReplicateLogs applies when new log segments would be stored on a single node. It sets the
	// log replication to Args.Replication.
	{
		kind: actions.ReplicateLogs, phase: phasePrepareRemoval,
		do:      "Switch to replicated logs.",
		command: "restatectl config set --log-provider replicated --log-replication {replication}",

		vary: varyReplicateLogs, requires: requires(metadataIsWritable, localLogsAreInPlace, writableLogsCanBeSealed),
		effect: setsLogReplication, isSingular: true,
	},
	// RaiseReplication sets the replication of the logs and the partitions to Args.Replication.
	{
		kind: actions.RaiseReplication, phase: phasePrepareRemoval,
		do:           "Raise the replication of the logs and the partitions.",
		command:      "restatectl config set --log-replication {replication} --partition-replication {replication}",
		verification: "`restatectl logs list` soon shows the new replication for each log.",

		requires: requires(metadataIsWritable, logsCanBeSealed, logServersSuffice, workersSuffice, partitionsCanBeRebuilt),
		effect:   effects(changesLogReplication, matchesWorkers), isSingular: true,
	},
	// RaisePartitionReplication sets the partition replication to Args.Replication.
	{
		kind: actions.RaisePartitionReplication, phase: phasePrepareRemoval,
		do:      "Raise the partition replication.",
		command: "restatectl config set --partition-replication {replication}",

		requires: requires(metadataIsWritable, workersSuffice, partitionsCanBeRebuilt), effect: matchesWorkers,
	},
	// AddMetadataMember adds Args.Nodes to the metadata store, in place of a member that is being
	// removed, or because the store has too few members.
	{
		kind: actions.AddMetadataMember, phase: phasePrepareRemoval,
		do:      "Add {nodes} to the metadata store.",
		command: "restatectl metadata-server add-node {ids}",

		requires: requires(hasDrainCommands, metadataIsWritable, nodesAreRunning),
		effect:   joinsMetadataStore, isDone: haveJoinedMetadataStore,
	},
	// AddMetadataServer applies when the last metadata server is to be removed.
	{
		kind: actions.AddMetadataServer, phase: phasePrepareRemoval,
		do: "Start another node with the metadata-server role. The last metadata server cannot be removed.",

		effect: confirms,
	},

	// RemoveMetadataMember applies to the metadata servers Args.Nodes, which are being removed, or
	// lost their data or their role.
	{
		kind: actions.RemoveMetadataMember, phase: phaseDrain,
		check: "Check that the other members of the metadata store are online. " +
			"If not, bring them back first: this step could break the quorum.",
		checkCommand: statusCommand,
		do:           "Remove {nodes} from the metadata store.",
		command:      "restatectl metadata-server remove-node {ids}",

		requires: requires(hasDrainCommands, metadataIsWritable, quorumSurvivesRemoval),
		effect:   leavesMetadataStore, isDone: haveLeftMetadataStore,
	},
	// DropMetadataRole applies to Args.Nodes, which have been stopped since the metadata was migrated
	// to an external store, and are still registered with the metadata-server role.
	{
		kind: actions.DropMetadataRole, phase: phaseDrain,
		do: "Start {nodes} once without the metadata-server role, and with the metadata-client settings of the other nodes. " +
			"If no other role is left, use http-ingress.",
		verification: "`restatectl nodes list` shows {nodes} without the metadata-server role.",

		requires: requires(metadataIsWritable), effect: confirms,
	},
	// DrainLogServer makes the log servers Args.Nodes read-only.
	{
		kind: actions.DrainLogServer, phase: phaseDrain,
		do:      "Keep new log segments off {nodes}.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",

		requires: requires(metadataIsWritable, logServersSuffice), effect: drainsLogServers,
	},
	// DrainFormerLogServer is DrainLogServer for nodes without the log-server role, for which
	// restatectl 1.7.12 needs --force.
	{
		kind: actions.DrainFormerLogServer, phase: phaseDrain,
		do:      "Make {nodes} read-only. Without the log-server role, {it is|they are} still selected for new log segments.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",

		requires: requires(metadataIsWritable, logServersSuffice), effect: drainsLogServers,
	},
	// DrainWorker moves all partitions off the workers Args.Nodes.
	{
		kind: actions.DrainWorker, phase: phaseDrain,
		do:      "Move the partitions off {nodes}.",
		command: "restatectl nodes set-worker-state --nodes {ids} --worker-state draining",

		requires: requires(hasDrainCommands, metadataIsWritable, localSegmentsAreTrimmed, partitionsCanBeRebuilt, sparesAreActive, workersSuffice),
		effect:   drainsWorkers,
	},
	// UnpinLeader applies to Args.Partitions, whose leader is pinned to a node that is being
	// removed or cannot lead them.
	{
		kind: actions.UnpinLeader, phase: phaseDrain,
		do:      "Unpin the {leader|leaders} of {partition}.",
		command: "restatectl partitions {} unpin{partition args}",

		vary: varyLeadershipCommand, requires: requires(metadataIsWritable), effect: unfreezesLeaders,
	},
	// UnfreezePlacement applies to Args.Partitions, whose placement is frozen.
	{
		kind: actions.UnfreezePlacement, phase: phaseDrain,
		do:      "Unfreeze the placement of {partition}, so that the replicas can move to other nodes.",
		command: "restatectl partitions placement unfreeze{partition args}",

		requires: requires(metadataIsWritable), effect: unfreezesPlacement,
	},
	// AwaitPartitionsMoved waits until no partition runs on Args.Nodes.
	{
		kind: actions.AwaitPartitionsMoved, phase: phaseDrain, isPassive: true,
		do:      "Wait until no partition runs on {nodes}.",
		command: "restatectl partitions list",

		requires: requires(workersAreLeaving, workersSuffice, placementIsFree), effect: confirms,
	},

	// MoveLogWrites gives Args.Logs a new segment, because the open one has an outdated replication
	// or provider, or members that are being removed, lost their data, or are not in the nodes
	// configuration. An empty list means all logs.
	{
		kind: actions.MoveLogWrites, phase: phaseMoveWrites,
		do:           "Give the logs a new segment.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,

		vary:     varyMoveLogWrites,
		requires: sealPreconditions, effect: movesLogs, isDone: areLogsMoved, isPerLog: true,
	},

	// LocateRecords applies to Args.Nodes, which have no records of the loglet Args.Text.
	{
		kind: actions.LocateRecords, phase: phaseTrim, isPassive: true,
		do: "Check which other nodes have the older log records that {nodes} lacks. " +
			"{nodes} either was down while these records were written, or lost its disk.",
		command: "restatectl replicated-loglet digest {}",
	},
	// TrimLogs snapshots Args.Partitions and trims their logs, Args.Logs. See TrimAction. Measured
	// with Restate 1.7.12 and 1.8.1: the first trim after a restart usually does nothing and reports
	// success, an idle partition creates no new snapshot, and each retained snapshot takes a round.
	{
		kind: actions.TrimLogs, phase: phaseTrim,
		do:           "Create snapshots and trim the logs.",
		command:      trimCommand,
		verification: verifySnapshotted,

		requires: requires(metadataIsWritable, logsAreComplete, snapshotsCanCoverLogs, onlyMembersHaveRecords,
			trimHasWriteQuorums, snapshotsMatchLogs, repositoryIsShared),
		effect: effects(createsSnapshots, trimsLogs), isDone: areLogsTrimmed, isPerLog: true, vary: varyTrim,
		then: ifTrimFails,
	},
	// SnapshotForStandIn and the next six actions replace the absent Args.Nodes for one trim: see
	// standInProcedure.
	{
		kind: actions.SnapshotForStandIn, phase: phaseTrim, isFixed: true,
		check: "Check that all partitions serve, and that no log's last segment names {any}. " +
			"If not, or if no segment does any more, skip the stand-in and check a new capture.",
		checkCommand: "restatectl partitions list; " + listNodesetsCommand,
		do:           "Create snapshots that cover the old segments, so that an empty stand-in can confirm their trim.",
		command:      "restatectl snapshots create",
		verification: "In `restatectl partitions list`, each leader's archived LSN reaches the end of those segments. " +
			"Repeat, while clients send requests, and start no stand-in until it does.",

		requires: requires(clusterServes, onlyOldSegmentsRemain), procedure: standInProcedure,
	},
	{
		kind: actions.StartStandIn, phase: phaseTrim, isFixed: true,
		do: "Start a stand-in for {|each of }{nodes}, with an empty disk, a new node-name, only the log-server role, " +
			"the old location if any, and force-node-id = {}. " + returningIDInstruction,
		verifiesAtPeer: true,

		vary: varyNodeNumbers, hidesDamage: true,
	},
	{
		kind: actions.TrimWithStandIn, phase: phaseTrim, isFixed: true,
		do: "Trim the logs. Stop after three attempts, and go on with the next step: " +
			"a trim that is stuck also reports success.",
		command:      trimCommand,
		verification: "`" + describeLogsCommand + "` no longer lists the old segments.",
	},
	{
		kind: actions.DrainStandIn, phase: phaseTrim, isFixed: true,
		do:      "Keep new log segments off the stand-{in|ins}.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only",
	},
	{
		kind: actions.MoveOffStandIn, phase: phaseTrim, isFixed: true,
		do:           "Give the logs a new segment, because any of them may have selected {any} meanwhile.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,
	},
	{
		kind: actions.TrimAfterStandIn, phase: phaseTrim, isFixed: true,
		do: "Trim again, while clients send requests, until no segment names {any}. " +
			"Stop after three attempts, plus one for each snapshot that a partition retains.",
		command:      trimCommand,
		verification: verifySnapshotted,
	},
	{
		kind: actions.RemoveStandIn, phase: phaseTrim, isFixed: true,
		check: "Check that no segment names {any}. If one does, the trim is stuck: stop here, " +
			"keep the stand-{in|ins} running, and read \"If the trim is stuck\" in docs/outages.md.",
		checkCommand: listNodesetsCommand,
		do:           "Stop the stand-{in|ins}, and remove {it|them}.",
		command:      "restatectl nodes remove --nodes {ids}",
	},
	// AcceptReference applies to the absent Args.Nodes instead: see hasNoSurvivingRecord.
	{
		kind: actions.AcceptReference, phase: phaseTrim, isPassive: true,
		do: "If segments still name {any}, start no stand-in: no remaining member has a record of one of them, " +
			"so its trim would be stuck. Once snapshots cover these segments, no new replica reads them. " +
			"The reference then means that the log cannot be trimmed and keeps growing. " +
			"To accept that, add a suppression with the rule nodeset-* and the entity {any} to .restate-lint.yaml.",
		warning: "Keep the snapshots, and give no new server the id of {any}.",
	},
	// CompactStorage frees the disk space of the trimmed Args.Logs, which a quiet node keeps.
	{
		kind: actions.CompactStorage, phase: phaseTrim,
		do:           "Free the disk space of the trimmed records. A node that gets few writes does not do that by itself.",
		command:      "restatectl storage compact",
		verification: "The command prints \"0 failed\".",

		requires: requires(logsAreTrimmed), effect: confirms,
	},

	// ReplaceRestoredNode applies to Args.Nodes, whose disks may have been restored from older
	// backups.
	{
		kind: actions.ReplaceRestoredNode, phase: phaseRejoin,
		do: "If the disk of {any} was restored from an older backup, start a new node to replace it, " +
			"then get the steps to remove the old node. A node that started with an empty disk can stay.",
		command: "restate-lint capture | sh | restate-lint removable {} -",
		warning: "Replace only one node at a time. After you stop a node, never start it again with the restored data directory.",

		vary: varyFirstNode,
	},
	// AllowEmptyDisk applies to the log servers Args.Nodes, which lost their data.
	{
		kind: actions.AllowEmptyDisk, phase: phaseRejoin, givesUpDisk: true,
		do:      "Allow {nodes} to start with an empty disk.",
		command: allowEmptyDiskCommand,
		warning: "Only after the logs are trimmed: earlier, this can lose records.",
		risk:    actions.RiskCommand,

		vary: varyEmptyDisk, requires: requires(metadataIsWritable, otherCopiesAreReadable), effect: allowsEmptyDisks, hidesDamage: true,
	},
	// StartEmpty starts Args.Nodes with an empty data directory.
	{
		kind: actions.StartEmpty, phase: phaseRejoin, givesUpDisk: true,
		do:             "Move the data {directory|directories} of {nodes} aside, and start the {node|nodes} with {an empty one|empty ones}.",
		verifiesAtPeer: true,

		vary: varyStartEmpty, requires: requires(otherCopiesAreReadable, votesAreRemoved, mayRejoinEmpty),
		effect: recreatesNodes, then: rejoinActions,
	},
	// JoinMetadataStore adds Args.Nodes to the metadata store after StartEmpty, or as its third
	// member.
	{
		kind: actions.JoinMetadataStore, phase: phaseRejoin,
		do:      "Add {nodes} to the metadata store again.",
		command: "restatectl metadata-server add-node {ids}",

		vary: varyJoin, requires: requires(hasDrainCommands, metadataIsWritable, nodesAreRunning),
		effect: joinsMetadataStore, isDone: haveJoinedMetadataStore,
	},
	// UseAllLogServers gives Args.Logs new segments that include the log servers that are back.
	{
		kind: actions.UseAllLogServers, phase: phaseRejoin,
		do:           "Spread the logs over all log servers again.",
		command:      "restatectl logs reconfigure{logs}",
		verification: verifyReconfigured,

		vary: varyReconfigure, requires: sealPreconditions, effect: movesLogs,
	},

	// AwaitActiveReplicas applies to Args.Partitions, whose new replicas have not caught up.
	// Measured with Restate 1.8.1: a new replica waited forever for a record that only lost log
	// servers had. It needs the snapshot of the trim, so this step comes after that.
	{
		kind: actions.AwaitActiveReplicas, phase: phaseRemove, isPassive: true,
		do:           "Wait until all replicas of {partition} are active. A draining worker gives up its replica before the new one has started.",
		command:      "restatectl partitions list",
		warning:      keepDataDirsWarning,
		verification: "Every replica has the status Active.",

		requires: requires(partitionsCanBeRebuilt), effect: confirms,
	},
	// ReplaceLostNode applies to Args.Nodes, which are down and can be replaced by new nodes.
	{
		kind: actions.ReplaceLostNode, phase: phaseRemove, isFallback: true,
		do: "Only if {any} cannot start because its disk is lost or corrupt: add a new node, " +
			"and get the steps to remove the old one.",
		command: removableCommand,

		vary: varyReplaceLostNode, effect: replacesNodes, isDone: areNodesRecreated,
	},
	// ContinueRemoval applies to Args.Nodes, which are down and were already drained.
	{
		kind: actions.ContinueRemoval, phase: phaseRemove, isPassive: true, recaptures: true,
		do: "Finish removing {nodes}, which {is|are} already drained. Keep the {disk|disks} until then. " +
			"This command prints the steps.",
		command: removableCommand,
	},
	// RecheckRemovable applies to Args.Nodes, which can be removed once nothing depends on them.
	{
		kind: actions.RecheckRemovable, phase: phaseRemove, isPassive: true, recaptures: true,
		do:      "Check whether {nodes} can be removed now.",
		command: removableCommand,
	},
	// StopNodes stops Args.Nodes, which are being removed and still running.
	{
		kind: actions.StopNodes, phase: phaseRemove,
		do: "Stop {nodes}.",

		takesDown: stopsNodes,
		requires:  requires(livenessIsKnown, nodesAreUnused), effect: confirms,
	},
	// RemoveNodes removes Args.Nodes from the nodes configuration.
	{
		kind: actions.RemoveNodes, phase: phaseRemove,
		do:      "Remove {nodes} from the cluster. Then delete {its volume|their volumes}: a new server cannot start on the old data.",
		command: "restatectl nodes remove --nodes {ids}",

		requires: requires(metadataIsWritable, nodesAreUnused), effect: confirms,
	},
	// CheckAgain ends a branch, and the plan for an outage.
	{
		kind: actions.CheckAgain, phase: phaseRecapture, isPassive: true, recaptures: true,
		do:      "Check a new capture, and follow its report.",
		command: checkCaptureCommand,

		vary: varyCheckAgain,
	},
	// CaptureAgain ends a plan whose further steps depend on a new capture.
	{kind: actions.CaptureAgain, phase: phaseRecapture, isPassive: true, recaptures: true, isGeneral: true},
	// NoKnownRepair states what no tested step repairs. Without wording, that is the lost data of
	// Args.Partitions. With RiskRestart, the plan restarts none of Args.Nodes, or no node at all.
	{
		kind: actions.NoKnownRepair, phase: phaseUnrepaired, isPassive: true,
		do: "No running replica has the missing records of {partition}.",

		vary: varyNoKnownRepair, effect: leavesOutcomeOpen,
	},
}
