package lint

// The ids of those built-in rules that other code refers to, for example to declare that a rule
// explains their findings, or to treat them specially in a report. Each of these rules uses its
// constant as its Rule.ID.
const (
	RuleAbsentNodeReferenced       = "absent-node-referenced"
	RuleFingerprintMismatch        = "fingerprint-mismatch"
	RuleLogNotTrimmed              = "log-not-trimmed"
	RuleLogNotWritable             = "log-not-writable"
	RuleLogRecordsLost             = "log-records-lost"
	RuleLogServerDataLoss          = "log-server-data-loss"
	RuleLogTrimBlocked             = "log-trim-blocked"
	RuleMetadataQuorum             = "metadata-quorum"
	RuleMetadataStoreUnusable      = "metadata-store-unusable"
	RuleMetadataViewsDiffer        = "metadata-views-differ"
	RuleNodeCrashLoop              = "node-crash-loop"
	RuleNodeDead                   = "node-dead"
	RuleNodeIDReused               = "node-id-reused"
	RuleNodeNetworkPartition       = "node-network-partition"
	RuleNodeQueryFailed            = "node-query-failed"
	RuleNodeUnreachable            = "node-unreachable"
	RuleNodesetRemovedNode         = "nodeset-removed-node"
	RuleNodesetUnknownNode         = "nodeset-unknown-node"
	RulePartitionNotWorking        = "partition-not-working"
	RulePolicyFrozen               = "policy-frozen"
	RuleReleaseWithKnownFault      = "release-with-known-fault"
	RuleReplicaNotReady            = "replica-not-ready"
	RuleReplicationDrift           = "replication-drift"
	RuleReplicationUnsatisfiable   = "replication-unsatisfiable"
	RuleRoleStateMismatch          = "role-state-mismatch"
	RuleSchemaUnreadable           = "schema-unreadable"
	RuleSegmentReplicationOutdated = "segment-replication-outdated"
	RuleSegmentUnderReplicated     = "segment-under-replicated"
	RuleSinglePointOfFailure       = "single-point-of-failure"
	RuleSnapshotUnusable           = "snapshot-unusable"
	RuleTrimGap                    = "trim-gap"
	RuleVersionSkew                = "version-skew"
)
