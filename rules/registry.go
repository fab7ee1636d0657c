// Package rules contains the checks that restate-lint runs on a capture of a Restate cluster. They
// are written against package lint, and callers pass them to analyze.Check.
//
// Each rule is a lint.Rule that registers itself, normally in its own file. The declaration
// includes the findings of other rules that it explains, so adding a rule does not change the
// engine. A rule's documentation is in docs/<rule id>.md, and its test cases are in testdata/<rule
// id>.
//
// A finding states its Actions as actions of package remediation, and the planner turns them into
// steps. Advice that only one rule gives is written in that rule's file, as a general action with a
// constant template: advise(actions.EditConfiguration, "Set {} to 2.", setting).
package rules

import (
	"cmp"
	"embed"
	"fmt"
	"path"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/internal/spelling"
	"restate-lint/rules/internal/kit"
	"restate-lint/rules/nodesets"
)

// declared lists every rule, by subject.
var declared = []*lint.Rule{
	nodesets.RemovedNode,
	nodesets.UnknownNode,
	AbsentNodeReferenced,
	AdvertisedAddressUnreachable,
	CaptureDamaged,
	ClusterNotFormed,
	DataNotKept,
	DeploymentAddressLocal,
	DeploymentProtocolUnsupported,
	DrainIncomplete,
	DuplicateAddress,
	EtcdMemberUnreachable,
	FingerprintMismatch,
	KeyRangesBroken,
	LocationInconsistent,
	LogNotTrimmed,
	LogNotWritable,
	LogRecordsLost,
	LogServerDataLoss,
	LogSingleCopy,
	LogStoreForeign,
	LogTrimBlocked,
	MemoryAboveLimit,
	MetadataAddressSingle,
	MetadataCorrupt,
	MetadataOversize,
	MetadataQuorum,
	MetadataStoreUnusable,
	MetadataViewsDiffer,
	NoPartitions,
	NoSnapshotInterval,
	NoSnapshotRepository,
	NodeClockSkew,
	NodeCrashLoop,
	NodeDead,
	NodeDiskFull,
	NodeFindsNoCluster,
	NodeFlaky,
	NodeHanging,
	NodeIDReused,
	NodeMetadataStandby,
	NodeMetadataUnreachable,
	NodeNameConflict,
	NodeNetworkPartition,
	NodeQueryFailed,
	NodeUnreachable,
	PartitionNotWorking,
	PartitionWithoutLog,
	PlannedClusterBroken,
	PodIPAdvertised,
	PolicyFrozen,
	ReleaseWithKnownFault,
	ReplicaNotReady,
	ReplicationDrift,
	ReplicationUnsatisfiable,
	RoleMissing,
	RoleStateMismatch,
	SchedulerDisabled,
	SchemaUnreadable,
	SecretsInSnapshot,
	SegmentReplicationOutdated,
	SegmentUnderReplicated,
	SettingIgnored,
	SettingNotApplied,
	SettingUnusable,
	SettingsContradictory,
	SettingsDiffer,
	SinglePointOfFailure,
	SnapshotAheadOfLog,
	SnapshotUnusable,
	SubscriptionDangling,
	TrimGap,
	TrimmedWithoutSnapshot,
	VersionSkew,
}

//go:embed docs
var docs embed.FS

// documented has a copy of each declared rule, with the text of its page.
var documented = kit.MapSlice(declared, func(rule *lint.Rule) *lint.Rule { return lint.WithDocs(docs, *rule) })

// All returns every rule, sorted by id.
func All() []*lint.Rule {
	return slices.SortedFunc(slices.Values(documented), func(a, b *lint.Rule) int { return cmp.Compare(a.ID, b.ID) })
}

// Find returns the rule with the given id, or nil.
func Find(id string) *lint.Rule {
	return kit.FindFirst(documented, func(r *lint.Rule) bool { return r.ID == id })
}

// Matching returns the rules in all whose ids match the glob pattern, in the syntax of path.Match.
// It returns an error if the pattern is malformed or matches no rule. In the second case, the error
// suggests a similar id if there is one.
func Matching(all []*lint.Rule, pattern string) (matching []*lint.Rule, err error) {
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%q is not a valid pattern", pattern)
	}
	matching = kit.Filter(all, func(rule *lint.Rule) bool { ok, _ := path.Match(pattern, rule.ID); return ok })
	if len(matching) == 0 {
		ids := kit.MapSlice(all, func(rule *lint.Rule) string { return rule.ID })
		return nil, fmt.Errorf("%q is not a rule%s", pattern, spelling.DidYouMean(pattern, ids))
	}
	return matching, nil
}
