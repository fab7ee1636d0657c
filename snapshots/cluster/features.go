package cluster

// A Feature is a capability or a behaviour that Restate gained in a particular release, and that
// all later releases keep. Code that depends on the release tests for a Feature with Release.Has,
// instead of comparing version numbers.
type Feature uint8

// The features, from the oldest to the newest.
const (
	// ReplicaSets means that the epoch metadata of a partition holds its replica set.
	ReplicaSets Feature = iota + 1
	// RecordsWorkerState means that a worker sets its state in the nodes configuration when it starts.
	RecordsWorkerState
	// DrainCommands means that restatectl can drain a worker, and remove a member of the metadata
	// store.
	DrainCommands
	// ReadOnlyAcceptsWrites means that a read-only log server accepts new records for the nodesets
	// that it already belongs to.
	ReadOnlyAcceptsWrites
	// SingleAddressOption means that restatectl supports the option --single-address.
	SingleAddressOption
	// CreatesFingerprint means that a starting node gives the cluster a fingerprint if it has none.
	CreatesFingerprint
	// IngressNeedsRole means that only nodes with the role http-ingress accept requests.
	IngressNeedsRole
	// DiscoveryNeedsProtocolV5 means that a deployment with an older service protocol than V5
	// cannot be registered.
	DiscoveryNeedsProtocolV5
	// RecordsRelease means that a node writes its release into the nodes configuration.
	RecordsRelease
	// RejectsOldProtocols means that new invocations of a deployment with an older service protocol
	// than V5 fail.
	RejectsOldProtocols
	// NodeTables means that the SQL tables "loglet_workers" and "config" exist. Each node contributes
	// its own rows to these tables.
	NodeTables
	// FeatureFlags means that the nodes configuration and the status of a partition each contain a
	// list of features.
	FeatureFlags
	// ConcurrencyRules means that partitions write the rule book (the metadata document rule_book) to
	// their logs.
	ConcurrencyRules
	// ConvertsLegacySchema means that a node converts a schema registry in the format of 1.4 when
	// it starts.
	ConvertsLegacySchema
	// LeadershipPolicy means that the leader election of a partition can be frozen or pinned.
	LeadershipPolicy
	// ReadsProveLeader means that a partition needs a working leader to respond to a read request
	// through the ingress. A response therefore proves that there is such a leader.
	ReadsProveLeader
	// LastReplicaLeads means that the last replica of a replica set is the preferred leader,
	// instead of the first. FirstReplicaLeads reverses that.
	LastReplicaLeads
	// PrefersIPv6 means that a node without a configured address advertises the address of its IPv6
	// route.
	PrefersIPv6
	// RocksDBMemoryMinimum means that a server raises a lower rocksdb-total-memory-size to 256 MiB.
	RocksDBMemoryMinimum
	// SortedReplicasInLog means that a server's log messages list the replicas of a partition sorted
	// by id, so that their order does not reveal the preferred leader.
	SortedReplicasInLog
	// LeadershipCommand means that the command `restatectl partitions leader` is named `partitions
	// leadership`.
	LeadershipCommand
	// LogsEveryLeader means that the server log has a line for each new partition leader.
	LogsEveryLeader
	// NodeTLS means that a node reads the section "tls" of its configuration, and can connect to a
	// peer at an https:// address.
	NodeTLS
	// DisableSchedulerOption means that the option worker.disable-scheduler exists.
	DisableSchedulerOption
	// ReportsStorageFeatures means that the table partition_state has the column
	// enabled_storage_features.
	ReportsStorageFeatures
	// VqueuesByDefault means that partitions use virtual queues (vqueues) and their scheduler by
	// default, without an option that enables them.
	VqueuesByDefault
	// ReadsCompactSchema means that nodes read the schema registry in its compact encoding.
	ReadsCompactSchema
	// RejectsLegacySchema means that nodes no longer read a schema registry in the format of 1.4.
	RejectsLegacySchema
	// NoClusterHealthPath means that the admin API no longer serves /cluster-health.
	NoClusterHealthPath
	// IgnoresAdaptiveWindow means that the option networking.http2-adaptive-window has no effect.
	IgnoresAdaptiveWindow
	// MetadataInGCS means that metadata-client.path may be a gs:// URL.
	MetadataInGCS
	// TrimsLongLogs means that a node can trim a log that has passed 2^32 records. On older releases,
	// a trim stops at that position, and panics if it reaches a segment that begins there or later.
	TrimsLongLogs
	// DefaultSnapshotInterval means that a snapshot interval is set by default, and that an interval
	// of zero turns automatic snapshots off.
	DefaultSnapshotInterval
	// AddressLists means that a node can advertise lists of addresses. Such a release decodes more
	// forms of addresses in the nodes configuration, and validates those in its settings.
	AddressLists
	// EvenlySpacedBuckets means that nodes can decode the cluster feature
	// evenly-spaced-service-buckets.
	EvenlySpacedBuckets
	// UnquotedZeroDuration means that a duration that may be zero also accepts the number 0.
	UnquotedZeroDuration
	// NoMetadataStoreFlag means that the server rejects the flag --metadata-store-address.
	NoMetadataStoreFlag
	// RaisesInvocationMemory means that a server raises a low per-invocation-memory-limit.
	RaisesInvocationMemory
	// UploadSizes means that the sizes of the parts in which a snapshot is uploaded are settings.
	UploadSizes
	// FlowPriorities means that the congestion control of a worker has two lists of flows as settings.
	FlowPriorities
	// MisdirectedRequests means that the setting reject-misdirected-requests exists.
	MisdirectedRequests
	// FirstReplicaLeads means that the first replica of a replica set is the preferred leader again.
	FirstReplicaLeads
	// WritesCompactSchema means that nodes write the schema registry in its compact encoding by
	// default, without an option that enables it.
	WritesCompactSchema
)

// featureTable holds the first release with each feature, and the source of that fact.
var featureTable = [...]Release{
	ReplicaSets:              {1, 4, 0, ""},  // Restate's sources
	RecordsWorkerState:       {1, 4, 0, ""},  // Restate's sources; exports of 1.3.2 and 1.5.3
	DrainCommands:            {1, 4, 0, ""},  // Restate's sources; both fail on 1.3.2
	ReadOnlyAcceptsWrites:    {1, 4, 3, ""},  // Restate's nodeset checker
	SingleAddressOption:      {1, 4, 4, ""},  // as in docs/export-metadata.sh
	CreatesFingerprint:       {1, 5, 0, ""},  // Restate's sources; the first start of 1.5.3
	IngressNeedsRole:         {1, 5, 0, ""},  // release notes of 1.5.0
	DiscoveryNeedsProtocolV5: {1, 5, 0, ""},  // release notes of 1.5.0; restate#3184, #3877
	RecordsRelease:           {1, 6, 0, ""},  // exports of 1.5.3 and 1.6.2
	RejectsOldProtocols:      {1, 6, 0, ""},  // release notes of 1.6.0; error RT0020
	NodeTables:               {1, 7, 0, ""},  // captures of 1.6.2 and 1.7.12
	FeatureFlags:             {1, 7, 0, ""},  // Restate's sources; 1.6.2 has no such fields
	ConcurrencyRules:         {1, 7, 0, ""},  // Restate's sources; 1.6.2 cannot decode the record
	ConvertsLegacySchema:     {1, 7, 0, ""},  // restate#4855, #5223
	LeadershipPolicy:         {1, 7, 0, ""},  // Restate's sources
	ReadsProveLeader:         {1, 7, 0, ""},  // captures of running clusters
	LastReplicaLeads:         {1, 7, 0, ""},  // server logs of 1.6.2 and 1.7.2
	PrefersIPv6:              {1, 7, 0, ""},  // 1.6.2 advertised IPv4, and 1.7.12 IPv6
	RocksDBMemoryMinimum:     {1, 7, 0, ""},  // Restate's sources; the block cache of 1.6.2 and 1.7.2
	SortedReplicasInLog:      {1, 7, 3, ""},  // server logs of 1.7.2 and 1.7.4
	LeadershipCommand:        {1, 7, 3, ""},  // Restate's sources
	LogsEveryLeader:          {1, 7, 4, ""},  // server logs of 1.7.2 and 1.7.4
	NodeTLS:                  {1, 7, 4, ""},  // the settings of 1.7.2 and 1.7.4; 1.7.3 was not measured
	DisableSchedulerOption:   {1, 7, 6, ""},  // the settings that the servers list
	ReportsStorageFeatures:   {1, 7, 12, ""}, // captures of 1.7.12
	VqueuesByDefault:         {1, 8, 0, ""},  // release notes and captures of 1.8
	ReadsCompactSchema:       {1, 8, 0, ""},  // 1.7.12 failed to read what 1.8.1 wrote
	RejectsLegacySchema:      {1, 8, 0, ""},  // restate#4855, #5223
	NoClusterHealthPath:      {1, 8, 0, ""},  // the admin API of 1.8.1
	IgnoresAdaptiveWindow:    {1, 8, 0, ""},  // release notes of 1.8
	MetadataInGCS:            {1, 8, 0, ""},  // release notes of 1.8.0; 1.7.12 exits
	TrimsLongLogs:            {1, 8, 1, ""},  // restate#5589; the trim's task panicked on 1.7.12
	DefaultSnapshotInterval:  {1, 8, 2, ""},  // Restate's sources; not measured
	AddressLists:             {1, 8, 2, ""},  // Restate's sources
	EvenlySpacedBuckets:      {1, 8, 2, ""},  // Restate's sources
	UnquotedZeroDuration:     {1, 8, 2, ""},  // Restate's sources
	NoMetadataStoreFlag:      {1, 8, 2, ""},  // Restate's sources
	RaisesInvocationMemory:   {1, 8, 2, ""},  // Restate's sources
	UploadSizes:              {1, 8, 2, ""},  // Restate's sources
	FlowPriorities:           {1, 8, 2, ""},  // Restate's sources
	MisdirectedRequests:      {1, 8, 2, ""},  // Restate's sources
	FirstReplicaLeads:        {1, 8, 2, ""},  // Restate's sources; not measured
	WritesCompactSchema:      {1, 9, 0, ""},  // release notes of 1.8
}

// Since returns the first release that has the feature.
func (feature Feature) Since() Release { return featureTable[feature] }

// Has reports whether the release has the feature. It returns false for an unknown release (see
// IsZero), and for a pre-release of the first release with the feature.
func (release Release) Has(feature Feature) bool { return release.Compare(feature.Since()) >= 0 }

// MayHave reports whether the release may have the feature. It differs from Has only in that it
// returns true for an unknown release.
func (release Release) MayHave(feature Feature) bool { return release.IsZero() || release.Has(feature) }
