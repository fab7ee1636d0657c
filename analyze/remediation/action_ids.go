package remediation

// The actions of the catalog, grouped by topic. The catalog gives their order. Each comment
// describes when the action applies, and which fields of message.Args it uses.
const (
	// The general actions have no wording in the catalog, so a need for one must have its own.
	// NoKnownRepair is the exception.

	// Inspect has the operator look something up, without changing anything.
	Inspect ActionID = "inspect"
	// Recapture has the operator export or copy some input again.
	Recapture ActionID = "recapture"
	// CaptureAgain ends a plan whose further steps depend on a new capture.
	CaptureAgain ActionID = "capture-again"
	// EditConfiguration changes a configuration file, a manifest or the machines. It needs no restart
	// now.
	EditConfiguration ActionID = "edit-configuration"
	// ManageServices changes deployments, invocations or subscriptions.
	ManageServices ActionID = "manage-services"
	// ChooseRelease has the operator pick the release for an upgrade or a rollback.
	ChooseRelease ActionID = "choose-release"
	// CheckVqueues has the operator find out, between the stop and the start of a node, whether its
	// partitions have migrated to vqueues.
	CheckVqueues ActionID = "check-vqueues"
	// RestartWithChange restarts Args.Nodes one at a time, with another configuration or release. An
	// empty list means any node.
	RestartWithChange ActionID = "restart-with-change"
	// StopWorkers stops all workers, and leaves them stopped.
	StopWorkers ActionID = "stop-workers"
	// NoKnownRepair states what no tested step repairs. Without wording, that is the lost data of
	// Args.Partitions. With RiskRestart, the plan restarts none of Args.Nodes, or no node at all.
	NoKnownRepair ActionID = "no-known-repair"

	// CaptureSeparately applies to a capture that mixes documents of two clusters.
	CaptureSeparately ActionID = "capture-separately"
	// SaveCachedMetadata saves Args.Document from the servers' memory when its stored copy is
	// unreadable.
	SaveCachedMetadata ActionID = "save-cached-metadata"
	// RepairStoredDocument has the stored copy of Args.Document repaired.
	RepairStoredDocument ActionID = "repair-stored-document"

	// startAllServers applies when no server responded to the capture.
	startAllServers ActionID = "start-all-servers"
	// killHungServer applies when the server accepted the connection and did not respond.
	killHungServer ActionID = "kill-hung-server"
	// captureAtOtherAddress applies when the capture may have used the wrong address.
	captureAtOtherAddress ActionID = "capture-at-other-address"
	// RepeatRequest applies when a request of the capture failed and leaves a claim unknown.
	RepeatRequest ActionID = "repeat-request"
	// captureThroughSocket applies when the cluster uses TLS and restatectl does not support it.
	captureThroughSocket ActionID = "capture-through-socket"
	// saveNodeState and reconnectOriginalStore apply to a metadata store that is outdated, belongs
	// to another cluster, or lacks a document.
	saveNodeState          ActionID = "save-node-state"
	reconnectOriginalStore ActionID = "restore-store-contents"
	// shrinkStoredDocument applies to Args.Document if it is too large for the nodes to read.
	// Args.Text is its key in the metadata store.
	shrinkStoredDocument ActionID = "shrink-stored-document"
	// makeRoomForLogMetadata applies to a store that rejects the log metadata as too large.
	makeRoomForLogMetadata ActionID = "make-room-for-log-metadata"
	// compactEtcd, defragmentEtcd and disarmEtcdAlarm apply to an etcd with the alarm NOSPACE.
	compactEtcd     ActionID = "compact-etcd"
	defragmentEtcd  ActionID = "defragment-etcd"
	disarmEtcdAlarm ActionID = "disarm-etcd-alarm"
	// restoreContentEncoding applies to a metadata bucket whose objects lost that header.
	restoreContentEncoding ActionID = "restore-content-encoding"
	// EndMetadataMigration applies while all nodes run in metadata migration mode.
	EndMetadataMigration ActionID = "end-metadata-migration"
	// SetPartitionCount applies to a cluster that was provisioned with 0 partitions.
	SetPartitionCount ActionID = "set-partition-count"
	// EnableScheduler applies to the Args.Nodes that run with worker.disable-scheduler.
	EnableScheduler ActionID = "enable-scheduler"
	// joinExistingCluster applies to an unprovisioned server.
	joinExistingCluster ActionID = "join-existing-cluster"
	// startRemainingNodes applies to a server that waits for a metadata quorum.
	startRemainingNodes ActionID = "start-remaining-nodes"
	// ConnectRemainingNodes applies to a server that waits for a metadata quorum whose other
	// members may be running.
	ConnectRemainingNodes ActionID = "connect-remaining-nodes"
	// startPossiblePeers applies to a server that has not found its cluster.
	startPossiblePeers ActionID = "start-possible-peers"
	// configurePeerAddresses applies to a server that has not found its cluster, although the
	// cluster may be running.
	configurePeerAddresses ActionID = "configure-peer-addresses"
	// provisionCluster creates a new cluster.
	provisionCluster ActionID = "provision-cluster"
	// joinCluster applies to servers whose logs show that they never joined a cluster. Args.Text
	// names them.
	joinCluster ActionID = "join-cluster"
	// startOtherMembers applies to Args.Nodes, the members of the metadata store for which the
	// others wait after a full restart.
	startOtherMembers ActionID = "start-other-members"
	// restoreMemberAddresses applies if members of the metadata store run and have no quorum.
	restoreMemberAddresses ActionID = "restore-member-addresses"

	// RecaptureNodes rules out that a finding stems from a nodes configuration that is older than
	// the other documents.
	RecaptureNodes ActionID = "recapture-nodes"
	// CheckNodesOnline applies when a later step depends on nodes that were not seen running.
	CheckNodesOnline ActionID = "check-nodes-online"
	// ProbeNodes checks whether the unresponsive Args.Nodes are running behind a network partition.
	ProbeNodes ActionID = "probe-nodes"
	// preserveSnapshots applies to a capture that contains only partition snapshots.
	preserveSnapshots ActionID = "preserve-snapshots"
	// CollectDataDirs applies to the log servers Args.Nodes, whose data directories are missing
	// from the captured ones.
	CollectDataDirs ActionID = "collect-data-dirs"

	// RestoreMetadataStore applies to an unresponsive external metadata store. Args.Text names the
	// store.
	RestoreMetadataStore ActionID = "restore-metadata-store"
	// RestoreNetwork applies to a network partition between the components Args.Groups. Args.Nodes
	// are the nodes that it impairs.
	RestoreNetwork ActionID = "restore-network"

	// RestoreNodeName applies to a server that was restarted under another node name. Args.Nodes
	// is its new entry, and Args.OtherNodes its original entry, which must not be empty.
	RestoreNodeName ActionID = "restore-node-name"
	// RemoveReplacedNode is the alternative to RestoreNodeName if the data of the original entry,
	// Args.Nodes, no longer exists.
	RemoveReplacedNode ActionID = "remove-replaced-node"
	// RemoveLeftoverNode applies to Args.Nodes, which were registered while a server ran under a
	// wrong name.
	RemoveLeftoverNode ActionID = "remove-leftover-node"
	// CheckSnapshotDestination applies when the snapshot repository may belong to another cluster.
	CheckSnapshotDestination ActionID = "check-snapshot-destination"
	// ChangeSnapshotDestination applies when the snapshot repository is known to belong to another
	// cluster.
	ChangeSnapshotDestination ActionID = "change-snapshot-destination"
	// RestoreOldDisk applies to Args.Nodes, which started without their log data. It belongs to the
	// branch DiskKept.
	RestoreOldDisk ActionID = "restore-old-disk"
	// EnableLogServerReads applies to the disabled log servers Args.Nodes, whose data may be
	// intact.
	EnableLogServerReads ActionID = "enable-log-server-reads"
	// FixClock applies to Args.Nodes, which their peers consider dead because of clock skew.
	FixClock ActionID = "fix-clock"
	// DiagnoseDeadVerdict applies to Args.Nodes, which their peers consider dead for an unknown
	// reason, although connections succeed.
	DiagnoseDeadVerdict ActionID = "diagnose-dead-verdict"
	// probeOtherServers checks whether other servers also provisioned their own clusters. Args.Text
	// is the address of one of them.
	probeOtherServers ActionID = "probe-other-servers"
	// StopForeignNodes applies to Args.Nodes, which have the data of another cluster. The plan then
	// has no steps for other problems.
	StopForeignNodes ActionID = "stop-foreign-nodes"
	// keepOneCluster applies when servers that were meant to form one cluster may have provisioned
	// several.
	keepOneCluster ActionID = "keep-one-cluster"
	// FixAddressPlaceholder applies to a node whose advertised address contains the unexpanded
	// placeholder Args.Text.
	FixAddressPlaceholder ActionID = "fix-address-placeholder"

	// ConnectLogServers applies to Args.Nodes, whose sequencers cannot reach their log servers.
	ConnectLogServers ActionID = "connect-log-servers"
	// FixNodeReachability applies to Args.Nodes, to which peers cannot connect. If exactly one link
	// is broken, Args.OtherNodes are its ends.
	FixNodeReachability ActionID = "fix-node-reachability"
	// diagnoseHangingNode applies to Args.Nodes, which accept connections and do not respond in
	// time.
	diagnoseHangingNode ActionID = "diagnose-hanging-node"
	// DiagnoseFlakyNode applies to Args.Nodes, which respond intermittently.
	DiagnoseFlakyNode ActionID = "diagnose-flaky-node"
	// ConnectMetadataStore applies to Args.Nodes, which cannot reach the external metadata store.
	ConnectMetadataStore ActionID = "connect-metadata-store"
	// captureOnNode applies to Args.Nodes, which only the machine that ran restatectl cannot reach.
	captureOnNode ActionID = "capture-on-node"
	// readCaptureError applies to Args.Nodes, to which a request failed for an unknown reason.
	readCaptureError ActionID = "read-capture-error"

	// StopRequests keeps client requests away from Args.Nodes, which their peers cannot reach.
	StopRequests ActionID = "stop-requests"
	// RedirectRequests routes client requests around a broken link. Args.OtherNodes are the two
	// ends of the link, and Args.Nodes are the unaffected nodes with an ingress, if any.
	RedirectRequests ActionID = "redirect-requests"
	// UseWorkingIngresses routes client requests to Args.Nodes, whose ingress reads succeeded, and
	// away from Args.OtherNodes, whose reads timed out.
	UseWorkingIngresses ActionID = "use-working-ingresses"
	// ExpectTimeouts replaces UseWorkingIngresses if no ingress is known to reach all leaders.
	// Args.Text names the partitions that responded through each ingress.
	ExpectTimeouts ActionID = "expect-timeouts"
	// ConnectIngresses repairs the links from Args.Nodes, whose ingress reads timed out, to the
	// partition leaders.
	ConnectIngresses ActionID = "connect-ingresses"
	// RestoreWritable applies to the read-only log servers Args.Nodes, without which no new log
	// segment can be written.
	RestoreWritable ActionID = "restore-writable"
	// moveToWritableServers applies to the stopped logs Args.Logs, after RestoreWritable.
	moveToWritableServers ActionID = "move-to-writable-servers"
	// UnfreezeLeadership applies to Args.Partitions, whose leader election is frozen.
	UnfreezeLeadership ActionID = "unfreeze-leadership"
	// KillInvocation applies to Args.Partitions, whose processors an invocation crashes repeatedly.
	// Args.Invocations has the invocations.
	KillInvocation ActionID = "kill-invocation"

	// KillHungProcess applies to the unresponsive Args.Nodes, which did not refuse connections, so
	// their processes may still be running.
	KillHungProcess ActionID = "kill-hung-process"
	// stopUnjoinedServer applies to Args.Nodes, which are down and share an address at which a
	// server runs that has not joined the cluster.
	stopUnjoinedServer ActionID = "stop-unjoined-server"
	// StartAnyNode applies when starting any one of Args.Nodes with its data ends the outage.
	StartAnyNode ActionID = "start-any-node"
	// StartNodes starts Args.Nodes, and then Args.OtherNodes, which are down and have their data.
	StartNodes ActionID = "start-nodes"
	// AwaitStartup applies to Args.Nodes, which are running but not serving yet.
	AwaitStartup ActionID = "await-startup"
	// FindOfflineNodes applies when the metadata quorum is lost and the capture does not show which
	// nodes are down.
	FindOfflineNodes ActionID = "find-offline-nodes"
	// StartIfExited applies to the unresponsive Args.Nodes, each of which may still be running.
	StartIfExited ActionID = "start-if-exited"
	// StartOtherNodes follows StartAnyNode and starts the rest of Args.Nodes.
	StartOtherNodes ActionID = "start-other-nodes"
	// The next five actions replace the start of Args.Nodes, whose server logs end with a fatal
	// error. fixLoggedError applies if none of the others does.
	freeDiskAndStart     ActionID = "free-disk-and-start"
	fixClusterName       ActionID = "fix-cluster-name"
	startPreviousRelease ActionID = "start-previous-release"
	setAsideCorruptData  ActionID = "set-aside-corrupt-data"
	fixLoggedError       ActionID = "fix-logged-error"
	// AddMetadataAddresses applies to Args.OtherNodes, which may be running and waiting for a
	// metadata server that is down.
	AddMetadataAddresses ActionID = "add-metadata-addresses"
	// VerifyNodesOnline checks that the started nodes stay up. Args.Nodes, which may be empty, must
	// not be stopped in the meantime.
	VerifyNodesOnline ActionID = "verify-nodes-online"

	// PreservePartitionStores applies to Args.Nodes, whose disks may have the only copies of some
	// records of Args.Partitions, in replicas that do not run.
	PreservePartitionStores ActionID = "preserve-partition-stores"
	// RecallDrainedWorker applies to the draining Args.Nodes, which may have given up the last
	// usable replica of a partition.
	RecallDrainedWorker ActionID = "recall-drained-worker"
	// ShareSnapshotRepository applies when a snapshot is needed, and the workers have no snapshot
	// destination or different ones.
	ShareSnapshotRepository ActionID = "share-snapshot-repository"
	// AbandonSnapshots applies to Args.Partitions, whose snapshots are newer than their logs. It
	// stops all workers together, changes their snapshot destination, and snapshots all partitions.
	AbandonSnapshots ActionID = "abandon-snapshots"
	// CreateMissingSnapshots applies to Args.Partitions, whose snapshots are missing, unusable or
	// outdated. An empty list means all partitions.
	CreateMissingSnapshots ActionID = "create-missing-snapshots"

	// DiagnoseCrashLoop applies to the crash-looping Args.Nodes.
	DiagnoseCrashLoop ActionID = "diagnose-crash-loop"
	// RenewGeneration restarts Args.Nodes, whose generations their peers consider shut down.
	RenewGeneration ActionID = "renew-generation"
	// FreeDiskSpace applies to the log servers Args.Nodes, which reject writes.
	FreeDiskSpace ActionID = "free-disk-space"
	// AddLogServerRole applies to Args.Nodes, which are in active nodesets and lack the log-server
	// role.
	AddLogServerRole ActionID = "add-log-server-role"
	// RejoinMetadataStore applies to Args.Nodes, a single member of the metadata store that is on
	// standby and does not vote.
	RejoinMetadataStore ActionID = "rejoin-metadata-store"

	// EndSequencerBackoff applies to Args.Logs, whose sequencers are waiting to retry a write.
	EndSequencerBackoff ActionID = "end-sequencer-backoff"

	// CopyDataDirs applies when the nodes that are down may fail to start.
	CopyDataDirs ActionID = "copy-data-dirs"
	// PreserveRemainingData applies when a majority of the metadata servers may be permanently
	// lost. It warns against provisioning.
	PreserveRemainingData ActionID = "preserve-remaining-data"
	// RemoveDisabledNode applies to Args.Nodes, which are down and cannot start because their log
	// servers are disabled.
	RemoveDisabledNode ActionID = "remove-disabled-node"
	// ReplaceLostNode applies to Args.Nodes, which are down and can be replaced by new nodes.
	ReplaceLostNode ActionID = "replace-lost-node"
	// RecreateLostNode applies to Args.Nodes, a single node that a quorum needs and whose disk may
	// be lost. The same applies to Args.OtherNodes, which are recreated one at a time.
	RecreateLostNode ActionID = "recreate-lost-node"

	// DrainUnlocatedServers applies to the log servers Args.Nodes, which lack the location that the
	// log replication requires.
	DrainUnlocatedServers ActionID = "drain-unlocated-servers"
	// LowerLogReplication sets the log replication to Args.Replication, which the log servers can
	// satisfy.
	LowerLogReplication ActionID = "lower-log-replication"
	// LowerPartitionReplication is like LowerLogReplication, for the partitions and the workers.
	LowerPartitionReplication ActionID = "lower-partition-replication"
	// ReopenLogs applies to Args.Logs, which are sealed and can get a new segment.
	ReopenLogs ActionID = "reopen-logs"

	// StartNewerRelease applies when the schema registry has an encoding that requires Restate
	// 1.8.1 or later.
	StartNewerRelease ActionID = "start-newer-release"
	// VerifyPartitionsActive applies when partitions are expected to start, or their state was not
	// captured.
	VerifyPartitionsActive ActionID = "verify-partitions-active"
	// DiagnoseUnreadyReplicas applies to Args.Nodes, which host replicas that are needed and do not
	// become ready.
	DiagnoseUnreadyReplicas ActionID = "diagnose-unready-replicas"
	// UndoDowngrade applies when no node can start a partition, and the cluster has run a newer release.
	UndoDowngrade ActionID = "undo-downgrade"
	// DiagnosePartitionStart applies to Args.Partitions, which no node can start.
	DiagnosePartitionStart ActionID = "diagnose-partition-start"
	// FixReplicaError applies to Args.Partitions, for which a server log shows why a replica does
	// not start. Args.Nodes, if not empty, is the node of that replica.
	FixReplicaError ActionID = "fix-replica-error"
	// AwaitNewLeaders applies to stalled partitions, whose leaders may be changing.
	AwaitNewLeaders ActionID = "await-new-leaders"
	// RestartNodes applies to Args.Nodes, whose partitions are stalled.
	RestartNodes ActionID = "restart-nodes"

	// ReactivateWorker applies to the draining workers Args.Nodes, which partitions still depend
	// on.
	ReactivateWorker ActionID = "reactivate-worker"
	// AddNode adds capacity before nodes are removed. Args.Text describes what would be missing.
	AddNode ActionID = "add-node"
	// AddLogServer applies when there are too few log servers for the log replication.
	AddLogServer ActionID = "add-log-server"
	// AddWorker applies when there are too few workers for the partition replication.
	AddWorker ActionID = "add-worker"
	// ConfigureSnapshots applies when a trim is needed, and no snapshot repository is configured.
	ConfigureSnapshots ActionID = "configure-snapshots"
	// ReplicateLogs applies when new log segments would be stored on a single node. It sets the
	// log replication to Args.Replication.
	ReplicateLogs ActionID = "replicate-logs"
	// RaiseReplication sets the replication of the logs and the partitions to Args.Replication.
	RaiseReplication ActionID = "raise-replication"
	// RaisePartitionReplication sets the partition replication to Args.Replication.
	RaisePartitionReplication ActionID = "raise-partition-replication"
	// ReconfigurePartitions gives Args.Partitions, which must not be empty, replica sets with the
	// configured replication.
	ReconfigurePartitions ActionID = "reconfigure-partitions"
	// AddMetadataMember adds Args.Nodes to the metadata store, in place of a member that is being
	// removed, or because the store has too few members.
	AddMetadataMember ActionID = "add-metadata-member"
	// AddMetadataServer applies when the last metadata server is to be removed.
	AddMetadataServer ActionID = "add-metadata-server"

	// RemoveMetadataMember applies to the metadata servers Args.Nodes, which are being removed, or
	// lost their data or their role.
	RemoveMetadataMember ActionID = "remove-metadata-member"
	// DropMetadataRole applies to Args.Nodes, which have been stopped since the metadata was migrated
	// to an external store, and are still registered with the metadata-server role.
	DropMetadataRole ActionID = "drop-metadata-role"
	// DrainLogServer makes the log servers Args.Nodes read-only.
	DrainLogServer ActionID = "drain-log-server"
	// DrainFormerLogServer is DrainLogServer for nodes without the log-server role, for which
	// restatectl 1.7.12 needs --force.
	DrainFormerLogServer ActionID = "drain-former-log-server"
	// DrainWorker moves all partitions off the workers Args.Nodes.
	DrainWorker ActionID = "drain-worker"
	// UnpinLeader applies to Args.Partitions, whose leader is pinned to a node that is being
	// removed or cannot lead them.
	UnpinLeader ActionID = "unpin-leader"
	// UnfreezePlacement applies to Args.Partitions, whose placement is frozen.
	UnfreezePlacement ActionID = "unfreeze-placement"
	// AwaitPartitionsMoved waits until no partition runs on Args.Nodes.
	AwaitPartitionsMoved ActionID = "await-partitions-moved"
	// AwaitActiveReplicas applies to Args.Partitions, whose new replicas have not caught up.
	AwaitActiveReplicas ActionID = "await-active-replicas"

	// MoveLogWrites gives Args.Logs a new segment, because the open one has an outdated replication
	// or provider, or members that are being removed, lost their data, or are not in the nodes
	// configuration. An empty list means all logs.
	MoveLogWrites ActionID = "move-log-writes"

	// locateRecords applies to Args.Nodes, which have no records of the loglet Args.Text.
	locateRecords ActionID = "locate-records"
	// CheckSnapshotRepository applies when the capture does not show whether the workers share a
	// snapshot repository.
	CheckSnapshotRepository ActionID = "check-snapshot-repository"
	// StartStandIn starts an empty log server under each of the ids Args.Nodes, which are not in the
	// nodes configuration, so that their segments have a write quorum again. Measured with Restate
	// 1.7.12 and 1.8.1, for removed nodes: the trim then succeeds, and no acknowledged write is
	// lost. See segmentPrecondition for the open segments that a stand-in would damage.
	StartStandIn ActionID = "start-stand-in"
	// TrimLogs snapshots Args.Partitions and trims their logs, Args.Logs. See TrimNeed.
	TrimLogs ActionID = "trim-logs"
	// RepeatTrim trims the logs of Args.Partitions a second time. Measured with Restate 1.7.12 and
	// 1.8.1: the first trim of a segment that a node has not read since its start usually does
	// nothing, and reports success.
	RepeatTrim ActionID = "repeat-trim"
	// VerifyLogsTrimmed checks that Args.Logs were trimmed. An idle partition creates no new
	// snapshot, so one attempt may not be enough.
	VerifyLogsTrimmed ActionID = "verify-logs-trimmed"
	// CompactStorage frees the disk space of the trimmed Args.Logs, which a quiet node keeps.
	CompactStorage ActionID = "compact-storage"

	// ReplaceRestoredNode applies to Args.Nodes, whose disks may have been restored from older
	// backups.
	ReplaceRestoredNode ActionID = "replace-restored-node"
	// AllowEmptyDisk applies to the log servers Args.Nodes, which lost their data.
	AllowEmptyDisk ActionID = "allow-empty-disk"
	// StartEmpty starts Args.Nodes with an empty data directory.
	StartEmpty ActionID = "start-empty"
	// AwaitWritable waits until the log servers Args.Nodes accept writes.
	AwaitWritable ActionID = "await-writable"
	// JoinMetadataStore adds Args.Nodes to the metadata store after StartEmpty, or as its third
	// member.
	JoinMetadataStore ActionID = "join-metadata-store"
	// UseAllLogServers gives Args.Logs new segments that include the log servers that are back.
	UseAllLogServers ActionID = "use-all-log-servers"

	// ContinueRemoval applies to Args.Nodes, which are down and were already drained.
	ContinueRemoval ActionID = "continue-removal"
	// RemoveStandIn follows StartStandIn. The stand-ins Args.Nodes join new nodesets within seconds,
	// so the operator keeps them, or drains them before they stop.
	RemoveStandIn ActionID = "remove-stand-in"
	// RecheckRemovable applies to Args.Nodes, which can be removed once nothing depends on them.
	RecheckRemovable ActionID = "recheck-removable"
	// StopNodes stops Args.Nodes, which are being removed and still running.
	StopNodes ActionID = "stop-nodes"
	// RemoveNodes removes Args.Nodes from the nodes configuration.
	RemoveNodes ActionID = "remove-nodes"
)
