// Package actions declares what an operator can be asked to do: the ID of each action, the Need with
// which a rule asks for one, and the Step that a plan makes of it. All are plain values. Package
// remediation has the catalog, with the wording and the preconditions of each action, and the planner.
package actions

// An ID identifies an entry in the catalog of actions. Its value appears in JSON reports.
type ID string

// The actions of the catalog, grouped by topic. The catalog gives their order. Each comment
// describes when the action applies, and which fields of message.Args it uses.
const (
	// The general actions have no wording in the catalog, so a need for one must have its own.
	// NoKnownRepair is the exception.

	// Inspect has the operator look something up, without changing anything.
	Inspect ID = "inspect"
	// Recapture has the operator export or copy some input again.
	Recapture ID = "recapture"
	// CaptureAgain ends a plan whose further steps depend on a new capture.
	CaptureAgain ID = "capture-again"
	// EditConfiguration changes a configuration file, a manifest or the machines. It needs no restart
	// now.
	EditConfiguration ID = "edit-configuration"
	// ManageServices changes deployments, invocations or subscriptions.
	ManageServices ID = "manage-services"
	// ChooseRelease has the operator pick the release for an upgrade or a rollback.
	ChooseRelease ID = "choose-release"
	// CheckVqueues has the operator find out, between the stop and the start of a node, whether its
	// partitions have migrated to vqueues.
	CheckVqueues ID = "check-vqueues"
	// RestartWithChange restarts Args.Nodes one at a time, with another configuration or release. An
	// empty list means any node.
	RestartWithChange ID = "restart-with-change"
	// StopWorkers stops all workers, and leaves them stopped.
	StopWorkers ID = "stop-workers"
	// NoKnownRepair states what no tested step repairs. Without wording, that is the lost data of
	// Args.Partitions. With RiskRestart, the plan restarts none of Args.Nodes, or no node at all.
	NoKnownRepair ID = "no-known-repair"

	// CaptureSeparately applies to a capture that mixes documents of two clusters.
	CaptureSeparately ID = "capture-separately"
	// SaveCachedMetadata saves Args.Document from the servers' memory when its stored copy is
	// unreadable.
	SaveCachedMetadata ID = "save-cached-metadata"
	// RepairStoredDocument has the stored copy of Args.Document repaired.
	RepairStoredDocument ID = "repair-stored-document"

	// StartAllServers applies when no server responded to the capture.
	StartAllServers ID = "start-all-servers"
	// KillHungServer applies when the server accepted the connection and did not respond.
	KillHungServer ID = "kill-hung-server"
	// CaptureAtOtherAddress applies when the capture may have used the wrong address.
	CaptureAtOtherAddress ID = "capture-at-other-address"
	// RepeatRequest applies when a request of the capture failed and leaves a claim unknown.
	RepeatRequest ID = "repeat-request"
	// CaptureThroughSocket applies when the cluster uses TLS and restatectl does not support it.
	CaptureThroughSocket ID = "capture-through-socket"
	// SaveNodeState and ReconnectOriginalStore apply to a metadata store that is outdated, belongs
	// to another cluster, or lacks a document.
	SaveNodeState          ID = "save-node-state"
	ReconnectOriginalStore ID = "restore-store-contents"
	// ShrinkStoredDocument applies to Args.Document if it is too large for the nodes to read.
	// Args.Text is its key in the metadata store.
	ShrinkStoredDocument ID = "shrink-stored-document"
	// MakeRoomForLogMetadata applies to a store that rejects the log metadata as too large.
	MakeRoomForLogMetadata ID = "make-room-for-log-metadata"
	// CompactEtcd, DefragmentEtcd and DisarmEtcdAlarm apply to an etcd with the alarm NOSPACE.
	CompactEtcd     ID = "compact-etcd"
	DefragmentEtcd  ID = "defragment-etcd"
	DisarmEtcdAlarm ID = "disarm-etcd-alarm"
	// RestoreContentEncoding applies to a metadata bucket whose objects lost that header.
	RestoreContentEncoding ID = "restore-content-encoding"
	// EndMetadataMigration applies while all nodes run in metadata migration mode.
	EndMetadataMigration ID = "end-metadata-migration"
	// SetPartitionCount applies to a cluster that was provisioned with 0 partitions.
	SetPartitionCount ID = "set-partition-count"
	// EnableScheduler applies to the Args.Nodes that run with worker.disable-scheduler.
	EnableScheduler ID = "enable-scheduler"
	// JoinExistingCluster applies to an unprovisioned server.
	JoinExistingCluster ID = "join-existing-cluster"
	// StartRemainingNodes applies to a server that waits for a metadata quorum.
	StartRemainingNodes ID = "start-remaining-nodes"
	// ConnectRemainingNodes applies to a server that waits for a metadata quorum whose other
	// members may be running.
	ConnectRemainingNodes ID = "connect-remaining-nodes"
	// StartPossiblePeers applies to a server that has not found its cluster.
	StartPossiblePeers ID = "start-possible-peers"
	// ConfigurePeerAddresses applies to a server that has not found its cluster, although the
	// cluster may be running.
	ConfigurePeerAddresses ID = "configure-peer-addresses"
	// ProvisionCluster creates a new cluster.
	ProvisionCluster ID = "provision-cluster"
	// JoinCluster applies to servers whose logs show that they never joined a cluster. Args.Text
	// names them.
	JoinCluster ID = "join-cluster"
	// StartOtherMembers applies to Args.Nodes, the members of the metadata store for which the
	// others wait after a full restart.
	StartOtherMembers ID = "start-other-members"
	// RestoreMemberAddresses applies if members of the metadata store run and have no quorum.
	RestoreMemberAddresses ID = "restore-member-addresses"

	// RecaptureNodes rules out that a finding stems from a nodes configuration that is older than
	// the other documents.
	RecaptureNodes ID = "recapture-nodes"
	// CheckNodesOnline applies when a later step depends on nodes that were not seen running.
	CheckNodesOnline ID = "check-nodes-online"
	// ProbeNodes checks whether the unresponsive Args.Nodes are running behind a network partition.
	ProbeNodes ID = "probe-nodes"
	// PreserveSnapshots applies to a capture that contains only partition snapshots.
	PreserveSnapshots ID = "preserve-snapshots"
	// CollectDataDirs applies to the log servers Args.Nodes, whose data directories are missing
	// from the captured ones.
	CollectDataDirs ID = "collect-data-dirs"

	// RestoreMetadataStore applies to an unresponsive external metadata store. Args.Text names the
	// store.
	RestoreMetadataStore ID = "restore-metadata-store"
	// RestoreNetwork applies to a network partition between the components Args.Groups. Args.Nodes
	// are the nodes that it impairs.
	RestoreNetwork ID = "restore-network"

	// RestoreNodeName applies to a server that was restarted under another node name. Args.Nodes
	// is its new entry, and Args.OtherNodes its original entry, which must not be empty.
	RestoreNodeName ID = "restore-node-name"
	// RemoveReplacedNode is the alternative to RestoreNodeName if the data of the original entry,
	// Args.Nodes, no longer exists.
	RemoveReplacedNode ID = "remove-replaced-node"
	// RemoveLeftoverNode applies to Args.Nodes, which were registered while a server ran under a
	// wrong name.
	RemoveLeftoverNode ID = "remove-leftover-node"
	// CheckSnapshotDestination applies when the snapshot repository may belong to another cluster.
	CheckSnapshotDestination ID = "check-snapshot-destination"
	// ChangeSnapshotDestination applies when the snapshot repository is known to belong to another
	// cluster.
	ChangeSnapshotDestination ID = "change-snapshot-destination"
	// RestoreOldDisk applies to Args.Nodes, which started without their log data. It belongs to the
	// branch DiskKept.
	RestoreOldDisk ID = "restore-old-disk"
	// EnableLogServerReads applies to the disabled log servers Args.Nodes, whose data may be
	// intact.
	EnableLogServerReads ID = "enable-log-server-reads"
	// FixClock applies to Args.Nodes, which their peers consider dead because of clock skew.
	FixClock ID = "fix-clock"
	// DiagnoseDeadVerdict applies to Args.Nodes, which their peers consider dead for an unknown
	// reason, although connections succeed.
	DiagnoseDeadVerdict ID = "diagnose-dead-verdict"
	// ProbeOtherServers checks whether other servers also provisioned their own clusters. Args.Text
	// is the address of one of them.
	ProbeOtherServers ID = "probe-other-servers"
	// StopForeignNodes applies to Args.Nodes, which have the data of another cluster. The plan then
	// has no steps for other problems.
	StopForeignNodes ID = "stop-foreign-nodes"
	// KeepOneCluster applies when servers that were meant to form one cluster may have provisioned
	// several.
	KeepOneCluster ID = "keep-one-cluster"
	// FixAddressPlaceholder applies to a node whose advertised address contains the unexpanded
	// placeholder Args.Text.
	FixAddressPlaceholder ID = "fix-address-placeholder"

	// ConnectLogServers applies to Args.Nodes, whose sequencers cannot reach their log servers.
	ConnectLogServers ID = "connect-log-servers"
	// FixNodeReachability applies to Args.Nodes, to which peers cannot connect. If exactly one link
	// is broken, Args.OtherNodes are its ends.
	FixNodeReachability ID = "fix-node-reachability"
	// DiagnoseHangingNode applies to Args.Nodes, which accept connections and do not respond in
	// time.
	DiagnoseHangingNode ID = "diagnose-hanging-node"
	// DiagnoseFlakyNode applies to Args.Nodes, which respond intermittently.
	DiagnoseFlakyNode ID = "diagnose-flaky-node"
	// ConnectMetadataStore applies to Args.Nodes, which cannot reach the external metadata store.
	ConnectMetadataStore ID = "connect-metadata-store"
	// CaptureOnNode applies to Args.Nodes, which only the machine that ran restatectl cannot reach.
	CaptureOnNode ID = "capture-on-node"
	// ReadCaptureError applies to Args.Nodes, to which a request failed for an unknown reason.
	ReadCaptureError ID = "read-capture-error"

	// StopRequests keeps client requests away from Args.Nodes, which their peers cannot reach.
	StopRequests ID = "stop-requests"
	// RedirectRequests routes client requests around a broken link. Args.OtherNodes are the two
	// ends of the link, and Args.Nodes are the unaffected nodes with an ingress, if any.
	RedirectRequests ID = "redirect-requests"
	// UseWorkingIngresses routes client requests to Args.Nodes, whose ingress reads succeeded, and
	// away from Args.OtherNodes, whose reads timed out.
	UseWorkingIngresses ID = "use-working-ingresses"
	// ExpectTimeouts replaces UseWorkingIngresses if no ingress is known to reach all leaders.
	// Args.Text names the partitions that responded through each ingress.
	ExpectTimeouts ID = "expect-timeouts"
	// ConnectIngresses repairs the links from Args.Nodes, whose ingress reads timed out, to the
	// partition leaders.
	ConnectIngresses ID = "connect-ingresses"
	// RestoreWritable applies to the read-only log servers Args.Nodes, without which no new log
	// segment can be written.
	RestoreWritable ID = "restore-writable"
	// MoveToWritableServers applies to the stopped logs Args.Logs, after RestoreWritable.
	MoveToWritableServers ID = "move-to-writable-servers"
	// UnfreezeLeadership applies to Args.Partitions, whose leader election is frozen.
	UnfreezeLeadership ID = "unfreeze-leadership"
	// KillInvocation applies to Args.Partitions, whose processors an invocation crashes repeatedly.
	// Args.Invocations has the invocations.
	KillInvocation ID = "kill-invocation"

	// KillHungProcess applies to the unresponsive Args.Nodes, which did not refuse connections, so
	// their processes may still be running.
	KillHungProcess ID = "kill-hung-process"
	// StopUnjoinedServer applies to Args.Nodes, which are down and share an address at which a
	// server runs that has not joined the cluster.
	StopUnjoinedServer ID = "stop-unjoined-server"
	// StartAnyNode applies when starting any one of Args.Nodes with its data ends the outage.
	StartAnyNode ID = "start-any-node"
	// StartNodes starts Args.Nodes, and then Args.OtherNodes, which are down and have their data.
	StartNodes ID = "start-nodes"
	// AwaitStartup applies to Args.Nodes, which are running but not serving yet.
	AwaitStartup ID = "await-startup"
	// FindOfflineNodes applies when the metadata quorum is lost and the capture does not show which
	// nodes are down.
	FindOfflineNodes ID = "find-offline-nodes"
	// StartIfExited applies to the unresponsive Args.Nodes, each of which may still be running.
	StartIfExited ID = "start-if-exited"
	// StartOtherNodes follows StartAnyNode and starts the rest of Args.Nodes.
	StartOtherNodes ID = "start-other-nodes"
	// The next five actions replace the start of Args.Nodes, whose server logs end with a fatal
	// error. FixLoggedError applies if none of the others does.
	FreeDiskAndStart     ID = "free-disk-and-start"
	FixClusterName       ID = "fix-cluster-name"
	StartPreviousRelease ID = "start-previous-release"
	SetAsideCorruptData  ID = "set-aside-corrupt-data"
	FixLoggedError       ID = "fix-logged-error"
	// AddMetadataAddresses applies to Args.OtherNodes, which may be running and waiting for a
	// metadata server that is down.
	AddMetadataAddresses ID = "add-metadata-addresses"
	// VerifyNodesOnline checks that the started nodes stay up. Args.Nodes, which may be empty, must
	// not be stopped in the meantime.
	VerifyNodesOnline ID = "verify-nodes-online"

	// PreservePartitionStores applies to Args.Nodes, whose disks may have the only copies of some
	// records of Args.Partitions, in replicas that do not run.
	PreservePartitionStores ID = "preserve-partition-stores"
	// RecallDrainedWorker applies to the draining Args.Nodes, which may have given up the last
	// usable replica of a partition.
	RecallDrainedWorker ID = "recall-drained-worker"
	// ShareSnapshotRepository applies when a snapshot is needed, and the workers have no snapshot
	// destination or different ones.
	ShareSnapshotRepository ID = "share-snapshot-repository"
	// AbandonSnapshots applies to Args.Partitions, whose snapshots are newer than their logs. It
	// stops all workers together, changes their snapshot destination, and snapshots all partitions.
	AbandonSnapshots ID = "abandon-snapshots"
	// CreateMissingSnapshots applies to Args.Partitions, whose snapshots are missing, unusable or
	// outdated. An empty list means all partitions.
	CreateMissingSnapshots ID = "create-missing-snapshots"

	// DiagnoseCrashLoop applies to the crash-looping Args.Nodes.
	DiagnoseCrashLoop ID = "diagnose-crash-loop"
	// RenewGeneration restarts Args.Nodes, whose generations their peers consider shut down.
	RenewGeneration ID = "renew-generation"
	// FreeDiskSpace applies to the log servers Args.Nodes, which reject writes.
	FreeDiskSpace ID = "free-disk-space"
	// AddLogServerRole applies to Args.Nodes, which are in active nodesets and lack the log-server
	// role.
	AddLogServerRole ID = "add-log-server-role"
	// RejoinMetadataStore applies to Args.Nodes, a single member of the metadata store that is on
	// standby and does not vote.
	RejoinMetadataStore ID = "rejoin-metadata-store"

	// EndSequencerBackoff applies to Args.Logs, whose sequencers are waiting to retry a write.
	EndSequencerBackoff ID = "end-sequencer-backoff"

	// CopyDataDirs applies when the nodes that are down may fail to start.
	CopyDataDirs ID = "copy-data-dirs"
	// PreserveRemainingData applies when a majority of the metadata servers may be permanently
	// lost. It warns against provisioning.
	PreserveRemainingData ID = "preserve-remaining-data"
	// RemoveDisabledNode applies to Args.Nodes, which are down and cannot start because their log
	// servers are disabled.
	RemoveDisabledNode ID = "remove-disabled-node"
	// ReplaceLostNode applies to Args.Nodes, which are down and can be replaced by new nodes.
	ReplaceLostNode ID = "replace-lost-node"
	// RecreateLostNode applies to Args.Nodes, a single node that a quorum needs and whose disk may
	// be lost. The same applies to Args.OtherNodes, which are recreated one at a time.
	RecreateLostNode ID = "recreate-lost-node"

	// DrainUnlocatedServers applies to the log servers Args.Nodes, which lack the location that the
	// log replication requires.
	DrainUnlocatedServers ID = "drain-unlocated-servers"
	// LowerLogReplication sets the log replication to Args.Replication, which the log servers can
	// satisfy.
	LowerLogReplication ID = "lower-log-replication"
	// LowerPartitionReplication is like LowerLogReplication, for the partitions and the workers.
	LowerPartitionReplication ID = "lower-partition-replication"
	// ReopenLogs applies to Args.Logs, which are sealed and can get a new segment.
	ReopenLogs ID = "reopen-logs"

	// StartNewerRelease applies when the schema registry has an encoding that requires Restate
	// 1.8.1 or later.
	StartNewerRelease ID = "start-newer-release"
	// VerifyPartitionsActive applies when partitions are expected to start, or their state was not
	// captured.
	VerifyPartitionsActive ID = "verify-partitions-active"
	// DiagnoseUnreadyReplicas applies to Args.Nodes, which host replicas that are needed and do not
	// become ready.
	DiagnoseUnreadyReplicas ID = "diagnose-unready-replicas"
	// UndoDowngrade applies when no node can start a partition, and the cluster has run a newer release.
	UndoDowngrade ID = "undo-downgrade"
	// DiagnosePartitionStart applies to Args.Partitions, which no node can start.
	DiagnosePartitionStart ID = "diagnose-partition-start"
	// FixReplicaError applies to Args.Partitions, for which a server log shows why a replica does
	// not start. Args.Nodes, if not empty, is the node of that replica.
	FixReplicaError ID = "fix-replica-error"
	// AwaitNewLeaders applies to stalled partitions, whose leaders may be changing.
	AwaitNewLeaders ID = "await-new-leaders"
	// RestartNodes applies to Args.Nodes, whose partitions are stalled.
	RestartNodes ID = "restart-nodes"

	// ReactivateWorker applies to the draining workers Args.Nodes, which partitions still depend
	// on.
	ReactivateWorker ID = "reactivate-worker"
	// AddNode adds capacity before nodes are removed. Args.Text describes what would be missing.
	AddNode ID = "add-node"
	// AddLogServer applies when there are too few log servers for the log replication.
	AddLogServer ID = "add-log-server"
	// AddWorker applies when there are too few workers for the partition replication.
	AddWorker ID = "add-worker"
	// ConfigureSnapshots applies when a trim is needed, and no snapshot repository is configured.
	ConfigureSnapshots ID = "configure-snapshots"
	// ReplicateLogs applies when new log segments would be stored on a single node. It sets the
	// log replication to Args.Replication.
	ReplicateLogs ID = "replicate-logs"
	// RaiseReplication sets the replication of the logs and the partitions to Args.Replication.
	RaiseReplication ID = "raise-replication"
	// RaisePartitionReplication sets the partition replication to Args.Replication.
	RaisePartitionReplication ID = "raise-partition-replication"
	// ReconfigurePartitions gives Args.Partitions, which must not be empty, replica sets with the
	// configured replication.
	ReconfigurePartitions ID = "reconfigure-partitions"
	// AddMetadataMember adds Args.Nodes to the metadata store, in place of a member that is being
	// removed, or because the store has too few members.
	AddMetadataMember ID = "add-metadata-member"
	// AddMetadataServer applies when the last metadata server is to be removed.
	AddMetadataServer ID = "add-metadata-server"

	// RemoveMetadataMember applies to the metadata servers Args.Nodes, which are being removed, or
	// lost their data or their role.
	RemoveMetadataMember ID = "remove-metadata-member"
	// DropMetadataRole applies to Args.Nodes, which have been stopped since the metadata was migrated
	// to an external store, and are still registered with the metadata-server role.
	DropMetadataRole ID = "drop-metadata-role"
	// DrainLogServer makes the log servers Args.Nodes read-only.
	DrainLogServer ID = "drain-log-server"
	// DrainFormerLogServer is DrainLogServer for nodes without the log-server role, for which
	// restatectl 1.7.12 needs --force.
	DrainFormerLogServer ID = "drain-former-log-server"
	// DrainWorker moves all partitions off the workers Args.Nodes.
	DrainWorker ID = "drain-worker"
	// UnpinLeader applies to Args.Partitions, whose leader is pinned to a node that is being
	// removed or cannot lead them.
	UnpinLeader ID = "unpin-leader"
	// UnfreezePlacement applies to Args.Partitions, whose placement is frozen.
	UnfreezePlacement ID = "unfreeze-placement"
	// AwaitPartitionsMoved waits until no partition runs on Args.Nodes.
	AwaitPartitionsMoved ID = "await-partitions-moved"
	// AwaitActiveReplicas applies to Args.Partitions, whose new replicas have not caught up.
	AwaitActiveReplicas ID = "await-active-replicas"

	// MoveLogWrites gives Args.Logs a new segment, because the open one has an outdated replication
	// or provider, or members that are being removed, lost their data, or are not in the nodes
	// configuration. An empty list means all logs.
	MoveLogWrites ID = "move-log-writes"

	// LocateRecords applies to Args.Nodes, which have no records of the loglet Args.Text.
	LocateRecords ID = "locate-records"
	// CheckSnapshotRepository applies when the capture does not show whether the workers share a
	// snapshot repository.
	CheckSnapshotRepository ID = "check-snapshot-repository"
	// StartStandIn starts an empty log server under each of the ids Args.Nodes, which are not in the
	// nodes configuration, so that their segments have a write quorum again. Measured with Restate
	// 1.7.12 and 1.8.1, for removed nodes: the trim then succeeds, and no acknowledged write is
	// lost. See segmentPrecondition for the open segments that a stand-in would damage.
	StartStandIn ID = "start-stand-in"
	// TrimLogs snapshots Args.Partitions and trims their logs, Args.Logs. See TrimNeed.
	TrimLogs ID = "trim-logs"
	// RepeatTrim trims the logs of Args.Partitions a second time. Measured with Restate 1.7.12 and
	// 1.8.1: the first trim of a segment that a node has not read since its start usually does
	// nothing, and reports success.
	RepeatTrim ID = "repeat-trim"
	// VerifyLogsTrimmed checks that Args.Logs were trimmed. An idle partition creates no new
	// snapshot, so one attempt may not be enough.
	VerifyLogsTrimmed ID = "verify-logs-trimmed"
	// CompactStorage frees the disk space of the trimmed Args.Logs, which a quiet node keeps.
	CompactStorage ID = "compact-storage"

	// ReplaceRestoredNode applies to Args.Nodes, whose disks may have been restored from older
	// backups.
	ReplaceRestoredNode ID = "replace-restored-node"
	// AllowEmptyDisk applies to the log servers Args.Nodes, which lost their data.
	AllowEmptyDisk ID = "allow-empty-disk"
	// StartEmpty starts Args.Nodes with an empty data directory.
	StartEmpty ID = "start-empty"
	// AwaitWritable waits until the log servers Args.Nodes accept writes.
	AwaitWritable ID = "await-writable"
	// JoinMetadataStore adds Args.Nodes to the metadata store after StartEmpty, or as its third
	// member.
	JoinMetadataStore ID = "join-metadata-store"
	// UseAllLogServers gives Args.Logs new segments that include the log servers that are back.
	UseAllLogServers ID = "use-all-log-servers"

	// ContinueRemoval applies to Args.Nodes, which are down and were already drained.
	ContinueRemoval ID = "continue-removal"
	// RemoveStandIn follows StartStandIn. The stand-ins Args.Nodes join new nodesets within seconds,
	// so the operator keeps them, or drains them before they stop.
	RemoveStandIn ID = "remove-stand-in"
	// RecheckRemovable applies to Args.Nodes, which can be removed once nothing depends on them.
	RecheckRemovable ID = "recheck-removable"
	// StopNodes stops Args.Nodes, which are being removed and still running.
	StopNodes ID = "stop-nodes"
	// RemoveNodes removes Args.Nodes from the nodes configuration.
	RemoveNodes ID = "remove-nodes"
)
