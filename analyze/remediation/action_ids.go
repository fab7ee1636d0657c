package remediation

// The actions of the catalog, grouped by phase. Each comment describes when the action applies, and
// which fields of message.Args it uses.
const (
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
	// provisionCluster creates a new cluster. Args.Text is the --address option with a leading
	// space, or empty.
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
	// ProbeNodes checks whether the unresponsive Args.Nodes are running behind a network partition.
	ProbeNodes ActionID = "probe-nodes"
	// recoverFromSnapshots applies to a capture that contains only partition snapshots.
	recoverFromSnapshots ActionID = "recover-from-snapshots"
	// CollectDataDirs applies to the log servers Args.Nodes, whose data directories are missing
	// from the captured ones.
	CollectDataDirs ActionID = "collect-data-dirs"

	// RestoreMetadataStore applies to an unresponsive external metadata store. Args.Text names the
	// store.
	RestoreMetadataStore ActionID = "restore-metadata-store"
	// RestoreNetwork applies to a network partition between the components Args.Groups.
	RestoreNetwork ActionID = "restore-network"

	// RestoreNodeName applies to a server that was restarted under another node name. Args.Nodes
	// is its new entry, Args.OtherNodes its original entry, and Args.Text the original name.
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
	// RestoreOldDisk applies to Args.Nodes, which started without their log data.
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
	// StopForeignNodes applies to Args.Nodes, which have the data of another cluster.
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
	// expectTimeouts replaces UseWorkingIngresses if no ingress is known to reach all leaders.
	// Args.Text names the partitions that responded through each ingress.
	expectTimeouts ActionID = "expect-timeouts"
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
	// Args.Text is the invocation id.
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
	// AbandonSnapshots applies to Args.Partitions, whose snapshots are newer than their logs.
	AbandonSnapshots ActionID = "abandon-snapshots"
	// CreateMissingSnapshots applies to Args.Partitions, whose logs were trimmed beyond their
	// newest snapshots.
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
	// RejoinMetadataStore applies to a member of the metadata store that is on standby and does not
	// vote.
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
	// RecreateLostNode applies to Args.Nodes, which are down and without which some logs can be
	// neither written nor trimmed. Args.OtherNodes could be recreated instead.
	RecreateLostNode ActionID = "recreate-lost-node"

	// DrainUnlocatedServers applies to the log servers Args.Nodes, which lack the location that the
	// log replication requires.
	DrainUnlocatedServers ActionID = "drain-unlocated-servers"
	// LowerLogReplication sets the log replication to Args.Text, which the log servers can satisfy.
	LowerLogReplication ActionID = "lower-log-replication"
	// RepairLogMetadata applies to Args.Logs, which cannot be sealed because too many members of
	// their nodesets are not in the nodes configuration.
	RepairLogMetadata ActionID = "repair-log-metadata"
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
	// UndoDowngrade applies when no node can start a partition, possibly because of a downgrade.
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
	// ConfigureSnapshotsBeforeDrain is ConfigureSnapshots at an earlier point, before nodes are
	// drained.
	ConfigureSnapshotsBeforeDrain ActionID = "configure-snapshots-before-drain"
	// ReplicateLogs applies when new log segments would be stored on a single node.
	ReplicateLogs ActionID = "replicate-logs"
	// AddMetadataMember adds Args.Nodes to the metadata store, in place of a member that is being
	// removed.
	AddMetadataMember ActionID = "add-metadata-member"
	// AddMetadataServer applies when the last metadata server is to be removed.
	AddMetadataServer ActionID = "add-metadata-server"

	// RemoveMetadataMember applies to the metadata servers Args.Nodes, which are being removed or
	// lost their data.
	RemoveMetadataMember ActionID = "remove-metadata-member"
	// RemoveMetadataMemberLater applies to the metadata servers Args.Nodes, which can only leave after
	// other members are back online.
	RemoveMetadataMemberLater ActionID = "remove-metadata-member-later"
	// DrainLogServer makes the log servers Args.Nodes read-only.
	DrainLogServer ActionID = "drain-log-server"
	// DrainFormerLogServer is DrainLogServer for nodes without the log-server role, for which
	// restatectl 1.7.12 needs --force.
	DrainFormerLogServer ActionID = "drain-former-log-server"
	// DrainWorker moves all partitions off the workers Args.Nodes.
	DrainWorker ActionID = "drain-worker"
	// UnpinLeader applies to Args.Partitions, whose leader is pinned to a node that is being
	// removed.
	UnpinLeader ActionID = "unpin-leader"
	// UnfreezePlacement applies to Args.Partitions, whose placement is frozen on nodes that are
	// down or being removed.
	UnfreezePlacement ActionID = "unfreeze-placement"
	// AwaitPartitionsMoved waits until no partition runs on Args.Nodes.
	AwaitPartitionsMoved ActionID = "await-partitions-moved"
	// AwaitActiveReplicas applies to Args.Partitions, whose new replicas have not caught up.
	AwaitActiveReplicas ActionID = "await-active-replicas"

	// AllowEmptyDiskBeforeTrim applies to the log servers Args.Nodes, which lost their data and
	// without which some logs can be neither written nor trimmed.
	AllowEmptyDiskBeforeTrim ActionID = "allow-empty-disk-before-trim"
	// StartEmptyBeforeTrim starts Args.Nodes with an empty data directory.
	StartEmptyBeforeTrim ActionID = "start-empty-before-trim"
	// AwaitWritableBeforeTrim waits until the log servers Args.Nodes accept writes.
	AwaitWritableBeforeTrim ActionID = "await-writable-before-trim"
	// joinMetadataBeforeTrim adds Args.Nodes to the metadata store again.
	joinMetadataBeforeTrim ActionID = "join-metadata-before-trim"
	// reconfigureLogsBeforeTrim lets Args.Logs write to the restarted log servers.
	reconfigureLogsBeforeTrim ActionID = "reconfigure-logs-before-trim"

	// MoveLogWrites applies to Args.Logs, which write to nodes that are being removed, lost their
	// data, or are not in the nodes configuration.
	MoveLogWrites ActionID = "move-log-writes"

	// ConfigureSnapshots applies when no snapshot repository is configured.
	ConfigureSnapshots ActionID = "configure-snapshots"
	// locateRecords applies to Args.Nodes, which have no records of the loglet Args.Text.
	locateRecords ActionID = "locate-records"
	// TrimUnderReplicatedLogs applies to Args.Partitions, whose logs have old segments with missing
	// copies.
	TrimUnderReplicatedLogs ActionID = "trim-under-replicated-logs"
	// TrimLogs applies to Args.Partitions, whose logs have old segments that are otherwise intact.
	TrimLogs ActionID = "trim-logs"
	// ConfigureSnapshotsIfMissing applies when the capture does not show whether a snapshot
	// repository is configured.
	ConfigureSnapshotsIfMissing ActionID = "configure-snapshots-if-missing"
	// RepeatTrim trims the logs of Args.Partitions a second time. Measured with Restate 1.7.12 and
	// 1.8.1: the first trim of a segment that a node has not read since its start usually does
	// nothing, and reports success.
	RepeatTrim ActionID = "repeat-trim"
	// VerifyLogsTrimmed checks that Args.Logs were trimmed. An idle partition creates no new
	// snapshot, so one attempt may not be enough.
	VerifyLogsTrimmed ActionID = "verify-logs-trimmed"

	// ReplaceRestoredNode applies to Args.Nodes, whose disks may have been restored from older
	// backups. Args.Text is the id of the node to replace first.
	ReplaceRestoredNode ActionID = "replace-restored-node"
	// allowEmptyDiskAfterTrim applies to the log servers Args.Nodes, whose lost data is no longer
	// needed.
	allowEmptyDiskAfterTrim ActionID = "allow-empty-disk-after-trim"
	// StartEmptyAfterTrim starts Args.Nodes with an empty data directory.
	StartEmptyAfterTrim ActionID = "start-empty-after-trim"
	// AwaitWritableAfterTrim waits until the log servers Args.Nodes accept writes.
	AwaitWritableAfterTrim ActionID = "await-writable-after-trim"
	// JoinMetadataAfterTrim adds Args.Nodes to the metadata store again.
	JoinMetadataAfterTrim ActionID = "join-metadata-after-trim"
	// reconfigureLogsAfterTrim lets Args.Logs write to the restarted log servers.
	reconfigureLogsAfterTrim ActionID = "reconfigure-logs-after-trim"

	// ContinueRemoval applies to Args.Nodes, which are down and were already drained.
	ContinueRemoval ActionID = "continue-removal"
	// RecheckRemovable applies to Args.Nodes, which can be removed once nothing depends on them.
	RecheckRemovable ActionID = "recheck-removable"
	// StopNodes stops Args.Nodes, which are being removed and still running.
	StopNodes ActionID = "stop-nodes"
	// RemoveNodes removes Args.Nodes from the nodes configuration.
	RemoveNodes ActionID = "remove-nodes"
)
