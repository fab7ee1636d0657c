package health

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
)

// A Kind classifies a Condition. The values appear in JSON reports.
type Kind string

// The kinds of outage.
const (
	// NoResponse means that no server returned metadata, for a reason that implies an outage. Cause
	// is the evidence.FailureReason.
	NoResponse Kind = "no-response"
	// ServersUnjoined means that server logs show servers that never joined a cluster.
	ServersUnjoined Kind = "servers-unjoined"
	// MembersWithoutQuorum means that server logs show Nodes as members of an existing metadata
	// store that have no quorum. Peers are the other members.
	MembersWithoutQuorum Kind = "members-without-quorum"
	// MigratingMetadata means that all nodes run in metadata migration mode.
	MigratingMetadata Kind = "migrating-metadata"
	// NoPartitions means that the partition table is empty.
	NoPartitions Kind = "no-partitions"
	// OneSidedOutage means that the responsive nodes see an outage, which may not exist for the
	// others.
	OneSidedOutage        Kind = "one-sided-outage"
	PartitionsUnavailable Kind = "partitions-unavailable"
	LogsUnwritable        Kind = "logs-unwritable"
	MetadataUnavailable   Kind = "metadata-unavailable"
)

// The kinds of condition that leave the availability unknown.
const (
	// NothingCaptured means that no server returned metadata, for a reason that says nothing about
	// the cluster. Cause is the evidence.FailureReason.
	NothingCaptured Kind = "nothing-captured"
	// NotAssessed means that the input lacks the complete nodes configuration of one cluster.
	NotAssessed Kind = "not-assessed"
	// ConfigurationOnly means that the input has only server configuration.
	ConfigurationOnly Kind = "configuration-only"
	// AvailabilityUnknown means that the capture does not show the state of the metadata store, or
	// of Logs or Partitions.
	AvailabilityUnknown Kind = "availability-unknown"
	// LogsNotCreated means that the cluster is new, and that Partitions have no logs yet.
	LogsNotCreated Kind = "logs-not-created"
	// DataDirsMissing means that a capture of data directories lacks those of Nodes.
	DataDirsMissing Kind = "data-directories-missing"
)

// The kinds of fault in a cluster that may be available.
const (
	// TooFewLogServers means that no new segment can be placed on the log servers that are up.
	TooFewLogServers Kind = "too-few-log-servers"
	// ReplicationTooHigh replaces TooFewLogServers if logs have stopped, and need more copies than the
	// cluster has log servers.
	ReplicationTooHigh Kind = "replication-too-high"
	LogsSealed         Kind = "logs-sealed"
	SchedulerDisabled  Kind = "scheduler-disabled"
	// StoreDefective means that the metadata store cannot supply metadata that the cluster has been
	// using. Cause is the integrity.StoreDefectKind.
	StoreDefective Kind = "store-defective"
	// DocumentUndecodable means that the store holds a change that the nodes rejected.
	DocumentUndecodable Kind = "document-undecodable"
	// RestartUnsafe accompanies StoreDefective and DocumentUndecodable.
	RestartUnsafe Kind = "restart-unsafe"
	// StartUnsafe means that starting or restarting a node can lose acknowledged writes of Logs. A
	// plan then contains only steps that preserve data, and no gate passes.
	//
	// Nodes depends on the cause. If a seal may miss records, they are the absent, disabled or emptied
	// nodes that the open segments reference. Otherwise they are the sequencer nodes whose registered
	// generation is lower than the one that an open segment records.
	StartUnsafe Kind = "start-unsafe"
	// SequencerNeeded means that only the running sequencers on Nodes are certain to know where Logs
	// end: a seal without them may miss acknowledged records. If any node stops before these logs have
	// new segments, the condition can turn into StartUnsafe.
	SequencerNeeded Kind = "sequencer-needed"
	// CertificatesExpired means that Nodes present expired TLS certificates. Established connections
	// keep working, but once either end restarts, peers cannot connect to these nodes (Restate
	// 1.7.12).
	CertificatesExpired Kind = "certificates-expired"
	// NodesDown means that nodes are unresponsive which the cluster depends on.
	NodesDown Kind = "nodes-down"
	// VoterUnreached means that the metadata store has no quorum, and that a node became a voter but
	// never finished its first start. There is one condition for each such node, with its registered
	// address in Name.
	VoterUnreached Kind = "voter-unreached"
	// CannotReplay means that Partitions serve requests now, but may not start again after a crash.
	// Their replicas may hold some records only in memory, and the only log servers that store these
	// records may be Nodes, which are down, cut off, absent or emptied. That is certain for the
	// Partitions that are not among UncertainPartitions.
	CannotReplay Kind = "cannot-replay"
	// CannotSeal means that Logs accept writes, but that a new leader could not seal their open
	// segments. Nodes are the nodeset members that the seal lacks, which are down or cut off.
	CannotSeal Kind = "cannot-seal"
	// NodesLostData means that log servers are down because they lost their data.
	NodesLostData   Kind = "nodes-lost-data"
	ReplicasUnready Kind = "replicas-unready"
	// IngressHangs means that reads through Nodes timed out, and no fault of a node explains that.
	IngressHangs  Kind = "ingress-hangs"
	NodesStarting Kind = "nodes-starting"
	// NodesRestarted means that the generations of Nodes rose during the capture, which therefore
	// does not show their present state.
	NodesRestarted Kind = "nodes-restarted"
	// NodesDeadAtEnd means that Nodes responded during the capture, but that the table of nodes, which
	// the capture reads last, lists them as dead or shutting down.
	NodesDeadAtEnd Kind = "nodes-dead-at-end"
	// ReplicasCatchingUp means that Partitions have no active spare replica, because their replicas
	// on Nodes have not started, are starting, or replay the log.
	ReplicasCatchingUp Kind = "replicas-catching-up"
	// ForeignDisks means that Nodes run on the data of another cluster, or of another history of
	// this one.
	ForeignDisks Kind = "foreign-disks"
	// OtherClusterAnswers means that Nodes are down, and that a server of another cluster responds
	// at their addresses.
	OtherClusterAnswers Kind = "other-cluster-answers"
	// MixedDisks means that the capture contains data of two clusters, and does not show which node
	// holds the foreign data. Nodes are the candidates, and the list is empty if none is known.
	MixedDisks Kind = "mixed-disks"
	// SequencerDisputed means that Nodes agree with each other on the sequencers of segments of
	// Logs, but not with the log metadata.
	SequencerDisputed Kind = "sequencer-disputed"
	// RemovedVoters means that removed nodes still count toward the metadata quorum.
	RemovedVoters Kind = "removed-voters"
	// SequencersBackingOff means that the sequencers of Logs are waiting to retry a write.
	SequencersBackingOff Kind = "sequencers-backing-off"
)

// The kinds of condition about data.
const (
	// UnderReplicated means that the copies of some records on Nodes are missing.
	UnderReplicated Kind = "under-replicated"
	RecordsLost     Kind = "records-lost"
	// ReplicasParked means that Partitions have a replica that is parked as ahead_of_log, and are
	// not known to be unavailable. Their logs may have lost records.
	ReplicasParked Kind = "replicas-parked"
	// LastCopiesMissing means that some records may have had all their copies on Nodes, which lost
	// them.
	LastCopiesMissing Kind = "last-copies-missing"
	// RecordsUnreadable means that some records may have all their remaining copies on Nodes, which
	// lack the log-server role, and so do not serve them.
	RecordsUnreadable Kind = "records-unreadable"
	// LocalLogsLeft means that Partitions moved away from the node that stores their logs.
	LocalLogsLeft Kind = "local-logs-left"
	// ReplicasAhead means that Partitions are unavailable, and that their replicas applied records
	// that their logs no longer have.
	ReplicasAhead  Kind = "replicas-ahead-of-log"
	SnapshotsAhead Kind = "snapshots-ahead-of-log"
	// CannotRebuild means that the logs of Partitions were trimmed beyond their usable snapshots.
	CannotRebuild Kind = "cannot-rebuild"
	// DisksNeeded means that the disks of Nodes may hold the only copy of some data.
	DisksNeeded Kind = "disks-needed"
	// PossiblyWiped means that Nodes store no records of some sealed segments, either because they
	// lost their disks or because they were down while the records were written. The copies are
	// missing in both cases, so this is not one of the suspected kinds (see Kind.IsSuspected).
	PossiblyWiped Kind = "possibly-wiped"
)

// The kinds of condition about redundancy.
const (
	// SparesBehind means that the follower replicas on Nodes are not ready to lead Partitions, usually
	// because they lag behind their leaders, although Restate may elect them. A stop has to wait only
	// if one of these followers would have to take over.
	SparesBehind Kind = "spares-behind"
	// SinglePointOfFailure means that the layout of the cluster, and not a fault, makes nodes
	// critical.
	SinglePointOfFailure Kind = "single-point-of-failure"
	// CriticalNodes means that the loss of any one of Nodes would, or could, cause an outage.
	CriticalNodes Kind = "critical-nodes"
	SingleNode    Kind = "single-node"
	// CriticalDomain means that any one node can be lost, but not the zones or regions in Name,
	// over which the replication spreads copies.
	CriticalDomain Kind = "critical-domain"
	// SoleCopies means that the cluster stays available without any one node, but that records
	// which a new replica needs are, or may be, on only one node that is up.
	SoleCopies Kind = "sole-copies"
	// FaultTolerant means that any one node can be lost. Name, if set, is a zone whose loss would
	// cause an outage.
	FaultTolerant Kind = "fault-tolerant"
)

// The kinds of condition that limit the scope of the others.
const (
	// OnlyDataDirs means that the capture consists of data directories, so the cluster is probably
	// down.
	OnlyDataDirs Kind = "only-data-directories"
	// ClaimsUnknown means that the capture does not show whether data is safe, or which failures
	// the cluster tolerates.
	ClaimsUnknown Kind = "claims-unknown"
	// NodesUnconnected means that the capture got no connection to Nodes, although they are
	// running. It is unknown whether they accept the new connections that a failover needs.
	NodesUnconnected Kind = "nodes-unconnected"
	// RequestsFailed means that Requests of the capture have to be repeated.
	RequestsFailed Kind = "requests-failed"
	// ExternalStoreAssumed is described at evidence.MetadataStore.IsAssumed. No gate passes with
	// it.
	ExternalStoreAssumed Kind = "external-store-assumed"
	// NodesChangePending means that the metadata store contains a change to the entries of Nodes that
	// the running nodes have not adopted yet. The status describes the cluster after that change, so
	// no gate passes.
	NodesChangePending Kind = "nodes-change-pending"
	// StoreMayBeFull is described at Status.MayHaveFullStore. It occurs only in Decision.Causes, because
	// the rule metadata-oversize reports the size, and knows a limit that the user has declared.
	StoreMayBeFull Kind = "store-may-be-full"
	// TrimMayPanic means that a stop can open a new segment in a log with over 2^32 records. Before
	// Restate 1.8.1, a worker panics when it trims such a segment. Logs lists these logs, and Nodes the
	// workers that may trim them. The kind occurs only in Decision.Causes.
	TrimMayPanic Kind = "trim-may-panic"
	// LivenessUnknown means that the capture does not show which nodes run, so every registered node
	// is assumed to be up. Nodes is set only in Decision.Causes, to Status.AddressSharers.
	LivenessUnknown Kind = "liveness-unknown"
	// AllAvailable means that the cluster was observed, and that no other condition applies.
	AllAvailable Kind = "all-available"
)

// A Cause refines the Kind of a Condition. The values appear in JSON reports.
type Cause string

// The values of Cause, grouped by the kind that they refine.
const (
	// PartitionsUnavailable
	causeSchemaUnreadable Cause = "schema-unreadable"
	causeNoIngress        Cause = "no-ingress"
	causeNoWorker         Cause = "no-worker"
	causeElectionFrozen   Cause = "election-frozen"
	causePlacementFrozen  Cause = "placement-frozen"
	causeForeignSnapshots Cause = "foreign-snapshots"
	// LogsNotCreated, which also uses causeNoWorker
	causeBeingCreated     Cause = "being-created"
	CauseInMemoryProvider Cause = "in-memory-provider"
	causeTooFewLogServers Cause = "too-few-log-servers"
	// MetadataUnavailable
	causeStoreUnreadable   Cause = "store-unreadable"
	causeStoreUnresponsive Cause = "store-unresponsive"
	// NotAssessed
	CauseMixedClusters  Cause = "mixed-clusters"
	causePartlyReadable Cause = "partly-readable"
	causeUnreadable     Cause = "unreadable"
	causeStoreDefective Cause = "store-defective"
	CauseOnlyRepository Cause = "only-repository"
	// AvailabilityUnknown and ClaimsUnknown
	causeLostEvidence         Cause = "lost-evidence"
	causeQuorumUnknown        Cause = "quorum-unknown"
	causeServicesUnknown      Cause = "services-unknown"
	causePartitionsUnobserved Cause = "partitions-unobserved"
	causeReleaseTooOld        Cause = "release-too-old"
	causeDamagedCapture       Cause = "damaged-capture"
	causeTooLarge             Cause = "too-large"
	causeNotUnderstood        Cause = "not-understood" // also of NotAssessed
	// StartUnsafe
	causeMemberMissing     Cause = "member-missing"
	causeGenerationSetBack Cause = "generation-set-back"
	// TooFewLogServers
	causeNoZone Cause = "no-zone"
	// NodesDown, whose empty cause means that the processes have exited
	causeAssumed             Cause = "assumed"
	causeUnconfirmed         Cause = "unconfirmed"
	causePossiblyPartitioned Cause = "possibly-partitioned"
	causeOffline             Cause = "offline"
	// faults of impaired nodes
	causeBrokenLink Cause = "broken-link"
	// IngressHangs
	causeAllReads Cause = "all-reads"
	// UnderReplicated
	causeUndetectedLoss Cause = "undetected-loss"
	// SinglePointOfFailure, whose empty cause is for partitions without redundancy
	causeOnlyMetadataServer Cause = "only-metadata-server"
	causeTwoVoters          Cause = "two-voters"
	causeOnlyIngress        Cause = "only-ingress"
	// CriticalNodes, CriticalDomain and SoleCopies
	causeUncertain Cause = "uncertain"
	causeAllNodes  Cause = "all-nodes"
)

// kindTraits is the meaning of one Kind.
type kindTraits struct {
	kind  Kind
	topic lint.Topic
	// service is the best availability of a cluster with the condition, or "" for any.
	service Service
	// isFault is true if the condition is a defect in its own right, and not the consequence of
	// another. Some rule then has to report it.
	isFault bool
	// suspicion is set only for a suspected kind. See suspectedKind.
	suspicion *suspicion
	// isTransient is true if the condition may end without an operator's help. No node should be
	// stopped until it has ended.
	isTransient bool
	// onlyAsMain is true if the headline omits the condition once it has stated a main
	// problem: an outage, or another condition with this trait.
	onlyAsMain bool
	// sentence is nil if other conditions say all that the headline needs.
	sentence sentenceFunc
	// title, if not empty, takes the place of the sentence in a list of problems.
	title message.Template
}

// kindTable defines the kinds, in the order in which the headline states them.
var kindTable = slices.Concat(
	wrongClusterKinds, outageKinds, unknownAvailabilityKinds, majorFaultKinds, impairmentKinds(), minorFaultKinds,
	dataKinds, redundancyKinds, scopeKinds)

// wrongClusterKinds precede even an outage, because all else may describe the wrong cluster.
var wrongClusterKinds = []kindTraits{selfProvisionedKind}

var outageKinds = []kindTraits{
	{kind: NoResponse, topic: lint.TopicOutage, service: Outage, isFault: true, sentence: sayCaptureFailure},
	{kind: ServersUnjoined, topic: lint.TopicOutage, service: Outage, isFault: true,
		sentence: say("{} {has|have} not joined a cluster.")},
	{kind: MembersWithoutQuorum, topic: lint.TopicOutage, service: Outage, isFault: true,
		sentence: sayMembersWithoutQuorum},
	{kind: MigratingMetadata, topic: lint.TopicOutage, service: Outage, isFault: true,
		sentence: say("The cluster serves no requests: all nodes run in metadata migration mode.")},
	{kind: NoPartitions, topic: lint.TopicOutage, service: Outage, isFault: true, onlyAsMain: true,
		sentence: say("The cluster has no partitions, so it serves no requests.")},
	{kind: OneSidedOutage, topic: lint.TopicOutage, service: Outage, onlyAsMain: true, sentence: sayOneSidedOutage},
	{kind: PartitionsUnavailable, topic: lint.TopicOutage, service: Outage, isFault: true, onlyAsMain: true,
		sentence: sayPartitionsUnavailable},
	{kind: LogsUnwritable, topic: lint.TopicOutage, service: Outage, isFault: true,
		sentence: sayLogsUnwritable},
	{kind: ReplicationTooHigh, topic: lint.TopicOutage,
		sentence: say("The configured log replication needs {total} log servers, but the cluster has only {count}.")},
	{kind: MetadataUnavailable, topic: lint.TopicOutage, service: Outage, isFault: true, onlyAsMain: true,
		sentence: sayMetadataUnavailable},
}

var unknownAvailabilityKinds = []kindTraits{
	{kind: NothingCaptured, topic: lint.TopicUnknown, service: ServiceUnknown, sentence: sayNothingCaptured},
	{kind: NotAssessed, topic: lint.TopicUnknown, service: ServiceUnknown, sentence: sayNotAssessed},
	{kind: ConfigurationOnly, topic: lint.TopicUnknown, service: ServiceUnknown, sentence: sayConfigurationOnly},
	{kind: LogsNotCreated, topic: lint.TopicUnknown, service: ServiceUnknown, sentence: sayLogsNotCreated},
	{kind: DataDirsMissing, topic: lint.TopicUnknown, service: ServiceUnknown, onlyAsMain: true, sentence: say(
		"The input has only data directories, and lacks the log data of {nodes}.")},
	{kind: AvailabilityUnknown, topic: lint.TopicUnknown, service: ServiceUnknown, onlyAsMain: true,
		sentence: sayAvailabilityUnknown},
}

// majorFaultKinds are the faults that the headline states before the impaired nodes.
var majorFaultKinds = []kindTraits{
	{kind: ForeignDisks, topic: lint.TopicFault, service: Degraded, isFault: true,
		sentence: sayForeignDisks},
	{kind: MixedDisks, topic: lint.TopicFault,
		sentence: say("A node may have the data of another cluster, or of another history of this one.")},
	{kind: SequencerDisputed, topic: lint.TopicFault, service: Degraded, isFault: true,
		sentence: say("{nodes} agree with each other on a sequencer of {log names}, but not with the log metadata.")},
	{kind: TooFewLogServers, topic: lint.TopicFault, service: Degraded, onlyAsMain: true,
		sentence: sayTooFewLogServers},
	{kind: LogsSealed, topic: lint.TopicFault, service: Degraded, isFault: true, onlyAsMain: true,
		sentence: sayLogsSealed},
	{kind: OnlyDataDirs, topic: lint.TopicFault, onlyAsMain: true, sentence: sayOnlyDataDirs},
	{kind: SchedulerDisabled, topic: lint.TopicFault, isFault: true,
		sentence: say("{nodes} {runs|run} with the maintenance option worker.disable-scheduler.")},
	{kind: StoreDefective, topic: lint.TopicFault, service: Degraded, isFault: true, sentence: sayStoreDefect},
	{kind: DocumentUndecodable, topic: lint.TopicFault,
		sentence: say("Only running servers may still have the valid {document}.")},
	{kind: RestartUnsafe, topic: lint.TopicFault, sentence: say("Do not restart any node.")},
	{kind: CertificatesExpired, topic: lint.TopicFault, service: Degraded, isFault: true,
		sentence: say("The TLS {certificate|certificates} of {nodes} {has|have} expired.")},
	{kind: NodesDown, topic: lint.TopicFault, service: Degraded, isFault: true, sentence: sayNodesDown},
	{kind: VoterUnreached, topic: lint.TopicFault,
		sentence: say("{nodes} has a vote, but has never been reached at its registered address, {}.")},
	{kind: CannotReplay, topic: lint.TopicFault, sentence: sayCannotReplay},
	{kind: CannotSeal, topic: lint.TopicFault, sentence: sayCannotSeal},
	{kind: NodesLostData, topic: lint.TopicFault, service: Degraded, isFault: true,
		sentence: say("{nodes} {has|have} lost {its|their} log data.")},
	{kind: OtherClusterAnswers, topic: lint.TopicFault,
		sentence: say("The {address|addresses} of {nodes} {answers|answer} for another cluster.")},
	{kind: ReplicasUnready, topic: lint.TopicFault, service: Degraded, isFault: true,
		sentence: sayReplicasUnready},
}

// minorFaultKinds are the faults that the headline states after the impaired nodes.
var minorFaultKinds = []kindTraits{
	{kind: IngressHangs, topic: lint.TopicFault, service: Degraded, isFault: true, sentence: sayIngressHangs},
	{kind: NodesStarting, topic: lint.TopicFault, isTransient: true, sentence: say("{nodes} {is|are} still starting.")},
	{kind: NodesRestarted, topic: lint.TopicFault, isTransient: true,
		sentence: say("{nodes} restarted during the capture.")},
	{kind: NodesDeadAtEnd, topic: lint.TopicFault, isTransient: true, sentence: sayNodesDeadAtEnd},
	{kind: ReplicasCatchingUp, topic: lint.TopicFault, isTransient: true,
		sentence: say("Replicas on {nodes} are still catching up, which leaves {partition} without a spare.")},
	crashLoopKind,
	{kind: RemovedVoters, topic: lint.TopicFault, isFault: true,
		sentence: say("{nodes} {was|were} removed, but still {counts|count} toward the metadata quorum.")},
	sequencersIsolatedKind,
	{kind: SequencersBackingOff, topic: lint.TopicFault, title: "Sequencers are waiting to retry their writes."},
}

var dataKinds = []kindTraits{
	{kind: UnderReplicated, topic: lint.TopicData, sentence: sayUnderReplicated,
		title: "Some log records have too few copies."},
	{kind: LastCopiesMissing, topic: lint.TopicData,
		sentence: say("Some records may have no copy left without {nodes}.")},
	{kind: RecordsUnreadable, topic: lint.TopicData,
		sentence: say("Some records may be unreadable until {nodes} {has|have} the log-server role again.")},
	{kind: RecordsLost, topic: lint.TopicData, isFault: true,
		sentence: sayRecordsLost},
	{kind: ReplicasParked, topic: lint.TopicData, isFault: true,
		sentence: say("{Partition} may have lost records: a replica has applied writes that its log does not have.")},
	{kind: LocalLogsLeft, topic: lint.TopicData, isFault: true,
		sentence: say("{Partition} moved away from {its local log|their local logs}, " +
			"so {its|their} earlier state is out of reach.")},
	{kind: ReplicasAhead, topic: lint.TopicData,
		sentence: say("The {log|logs} of {partition} {has|have} lost records that replicas had applied.")},
	{kind: SnapshotsAhead, topic: lint.TopicData, isFault: true,
		sentence: say("The {snapshot|snapshots} of {partition} {is|are} newer than the {log|logs} " +
			"and must not be used.")},
	{kind: CannotRebuild, topic: lint.TopicData, isFault: true,
		sentence: say("The {log|logs} of {partition} {was|were} trimmed without a usable snapshot.")},
	{kind: DisksNeeded, topic: lint.TopicData, title: "Some disks may have the only copy of data."},
	{kind: PossiblyWiped, topic: lint.TopicData, isFault: true, sentence: say("{nodes} may have lost records.")},
	{kind: StartUnsafe, topic: lint.TopicData, sentence: sayStartUnsafe,
		title: "A start can lose acknowledged writes."},
	{kind: SequencerNeeded, topic: lint.TopicData, sentence: saySequencerNeeded,
		title: "Some logs depend on their sequencers."},
}

var redundancyKinds = []kindTraits{
	{kind: SinglePointOfFailure, topic: lint.TopicRedundancy, sentence: saySinglePointOfFailure},
	{kind: CriticalNodes, topic: lint.TopicRedundancy, sentence: sayCriticalNodes},
	{kind: SingleNode, topic: lint.TopicRedundancy, sentence: say("The cluster has only one node.")},
	{kind: CriticalDomain, topic: lint.TopicRedundancy, sentence: sayByCause(map[Cause]message.Template{
		"": "Losing {} would cause an outage.", causeUncertain: "Losing {} could cause an outage.",
	})},
	{kind: SoleCopies, topic: lint.TopicRedundancy, sentence: sayByCause(map[Cause]message.Template{
		"":             "Losing one node can leave some log records unreadable.",
		causeUncertain: "Losing one node might leave some log records unreadable.",
	})},
	{kind: SparesBehind, topic: lint.TopicRedundancy, sentence: saySparesBehind},
	{kind: FaultTolerant, topic: lint.TopicRedundancy, sentence: sayFaultTolerant},
}

var scopeKinds = []kindTraits{
	{kind: ClaimsUnknown, topic: lint.TopicScope, sentence: sayClaimsUnknown},
	{kind: NodesUnconnected, topic: lint.TopicScope, sentence: say("The capture got no connection to {nodes}, " +
		"so a failover, which needs new connections, may fail.")},
	{kind: RequestsFailed, topic: lint.TopicScope, title: "The capture is incomplete, because a request failed."},
	{kind: NodesChangePending, topic: lint.TopicScope, sentence: say(
		"The running nodes have not adopted the latest change of {nodes} yet. Capture again in a minute.")},
	{kind: ExternalStoreAssumed, topic: lint.TopicScope, sentence: say(
		"No member has the metadata-server role, " +
			"so this report assumes that the metadata was migrated to an external store.")},
	{kind: StoreMayBeFull, topic: lint.TopicScope, sentence: say(
		"The log metadata is at etcd's default request limit, so a new leader may get no log segment. " +
			"First create snapshots and trim the logs: `restate-lint check --steps` has the steps.")},
	{kind: TrimMayPanic, topic: lint.TopicScope, sentence: say(
		"A stop can give {log names} a new segment, whose next trim would make the leader panic. " +
			"First turn off the trims on {nodes}, and capture again.")},
	{kind: AllAvailable, topic: lint.TopicScope,
		sentence: say("All logs are writable and all partitions are available.")},
	{kind: LivenessUnknown, topic: lint.TopicScope, onlyAsMain: true, sentence: sayLivenessUnknown},
}

// kindIndex maps each kind to its index in kindTable.
var kindIndex = func() map[Kind]int {
	index := make(map[Kind]int, len(kindTable))
	for i := range kindTable {
		index[kindTable[i].kind] = i
	}
	return index
}()

// Kinds returns all kinds, the most urgent first.
func Kinds() []Kind { return lists.Map(kindTable, func(traits kindTraits) Kind { return traits.kind }) }

// traits returns the row of kindTable, or the zero value for an unknown kind.
func (k Kind) traits() kindTraits {
	if i, known := kindIndex[k]; known {
		return kindTable[i]
	}
	return kindTraits{}
}

// Topic returns the urgency of conditions of this kind.
func (k Kind) Topic() lint.Topic { return k.traits().topic }

// Degrades reports whether a cluster with a condition of this kind is at best Degraded.
func (k Kind) Degrades() bool { return k.traits().service == Degraded }

// IsFault reports whether conditions of this kind are defects in their own right, which a rule has
// to report. The other kinds are consequences, advice, or limits of the capture.
func (k Kind) IsFault() bool { return k.traits().isFault }

// IsConsequence reports whether conditions of this kind describe harm that results from some other
// fault, as UnderReplicated results from the removal of a node. It is false for the faults
// themselves, for transient conditions, for conditions about redundancy, and for limits of the
// capture.
func (k Kind) IsConsequence() bool {
	traits := k.traits()
	isHarm := traits.topic <= lint.TopicData && traits.topic != lint.TopicUnknown
	return isHarm && !traits.isFault && !traits.isTransient && k != OnlyDataDirs
}

// The suspected kinds. A kind is suspected if ordinary operation, such as a restart or a
// replacement, leaves the same evidence as the fault. Every other kind is called shown: the capture
// contains the fact itself, or the fact follows from the observed liveness and the quorum rules.
//
// A suspected condition does not make any node count as down or impaired, and does not change
// Status.Service. Its finding has the severity note. The verdict and the plan mention it only
// together with a shown fault that it may explain.
const (
	// SelfProvisioned means that the cluster's only node has auto-provision on, although it is
	// configured with the addresses of other metadata servers. It may have created a cluster of its
	// own by accident. Name is one of those addresses.
	SelfProvisioned Kind = "self-provisioned"
	// CrashLoop means that Nodes have restarted often: see sim.Node.RestartsOften.
	CrashLoop Kind = "crash-loop"
	// SequencersIsolated means that the sequencers on Nodes wait to retry a write, although their
	// log servers show no fault.
	SequencersIsolated Kind = "sequencers-isolated"
)

// A suspicion holds the wording of a suspected kind, and the faults that it may explain. The
// templates are clauses, which suspectedKind joins to "EVIDENCE: either FAULT, or ORDINARY."
type suspicion struct {
	// evidence is what the capture shows.
	evidence message.Template
	// fault is the harmful explanation of the evidence, and ordinary is the harmless one.
	fault, ordinary message.Template
	// effects are the kinds of condition that the suspected fault would cause. NodesDown counts as an
	// effect only if it shares a node with the suspected condition.
	effects []Kind
}

var (
	selfProvisionedKind = suspectedKind(kindTraits{kind: SelfProvisioned}, suspicion{
		evidence: "{nodes} is the only node, and has auto-provision on",
		fault:    "it provisioned its own cluster beside that of the other servers",
		ordinary: "they have not started yet",
		effects:  []Kind{PartitionsUnavailable, LogsUnwritable, TooFewLogServers},
	})
	crashLoopKind = suspectedKind(kindTraits{kind: CrashLoop, isTransient: true}, suspicion{
		evidence: "{nodes} {has|have} restarted often",
		fault:    "that is a crash loop",
		ordinary: "the restarts were planned",
		effects:  []Kind{NodesDown, PartitionsUnavailable, LogsUnwritable, MetadataUnavailable},
	})
	sequencersIsolatedKind = suspectedKind(kindTraits{kind: SequencersIsolated}, suspicion{
		evidence: "Writes from {nodes} failed, although the log servers are up",
		fault:    "{nodes} cannot reach enough log servers",
		ordinary: "they were unavailable for a moment",
		effects:  []Kind{SequencersBackingOff},
	})
)

// suspectedKind returns the row of kindTable for a suspected kind. It adds to traits the topic, the
// given suspicion, and a sentence that offers both explanations.
func suspectedKind(traits kindTraits, guess suspicion) kindTraits {
	traits.topic = lint.TopicFault
	traits.suspicion = &guess
	traits.sentence = say(guess.evidence + ": either " + guess.fault + ", or " + guess.ordinary + ".")
	return traits
}

// IsSuspected reports whether a fault of this kind can only be suspected, because ordinary
// operation, such as a planned restart, leaves the same evidence.
func (k Kind) IsSuspected() bool { return k.traits().suspicion != nil }

// isMereSuspicion reports whether condition is of a suspected kind, and the status contains none of
// the effects that the suspected fault would have. The headline omits such a condition.
func (st *Status) isMereSuspicion(condition *Condition) bool {
	guess := condition.Kind.traits().suspicion
	if guess == nil {
		return false
	}
	return !slices.ContainsFunc(st.Conditions, func(shown Condition) bool {
		concernsOtherNodes := shown.Kind == NodesDown && !lists.Overlap(shown.Nodes, condition.Nodes)
		return slices.Contains(guess.effects, shown.Kind) && !concernsOtherNodes
	})
}
