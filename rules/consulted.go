package rules

import (
	"slices"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// consulted lists, for each kind of request of the capture script, the rules that do not require its
// answer but can owe a finding to it, often by way of the cluster's status. A law in
// internal/testing/laws lets each request of the real captures fail, and names the rules that are missing.
var consulted = []struct {
	kind  documents.Kind
	rules []string
}{
	{documents.NodesConfig, []string{
		"fingerprint-mismatch", "log-store-foreign", "metadata-corrupt", "metadata-store-unusable",
	}},
	{documents.BifrostConfig, []string{"metadata-corrupt", "metadata-store-unusable", "role-missing"}},
	{documents.PartitionTable, []string{"metadata-corrupt", "metadata-store-unusable"}},
	{documents.EpochMetadata, []string{"trim-gap"}},
	{documents.SchemaRegistry, []string{"metadata-store-unusable"}},
	{documents.LiveNodes, []string{"no-snapshot-interval", "node-id-reused", "role-state-mismatch", "version-skew"}},
	{documents.LiveLogs, []string{"nodeset-removed-node", "nodeset-unknown-node", "single-point-of-failure"}},
	{documents.LiveProcessors, []string{"log-not-trimmed", "metadata-store-unusable"}},
	{documents.LiveLoglets, []string{
		"absent-node-referenced", "node-dead", "replica-not-ready", "trimmed-without-snapshot",
	}},
	{documents.LiveConfig, []string{
		"advertised-address-unreachable", "cluster-not-formed", "log-not-trimmed", "metadata-oversize",
		"metadata-store-unusable", "no-snapshot-interval", "node-dead", "replication-drift", "role-state-mismatch",
		"segment-replication-outdated", "settings-differ",
	}},
	{documents.ProgressSample, []string{"partition-not-working"}},
	{evidence.StatusRequest, []string{"replica-not-ready", "trim-gap"}},
	{evidence.MetadataServersRequest, []string{"node-metadata-standby", "node-unreachable", "role-state-mismatch"}},
	{evidence.LivenessProbe, []string{"log-trim-blocked", "replica-not-ready"}},
	{evidence.LinkProbe, []string{"node-dead", "node-unreachable"}},
	{evidence.SegmentProbe, []string{"log-records-lost", "log-server-data-loss", "segment-under-replicated"}},
	{documents.SnapshotRepository, []string{"log-not-trimmed", "snapshot-ahead-of-log"}},
	{documents.ClusterMarker, []string{"log-store-foreign"}},
	{documents.ServerConfigs, []string{
		"advertised-address-unreachable", "data-not-kept", "memory-above-limit", "metadata-oversize",
		"no-snapshot-interval", "node-unreachable", "replication-drift", "scheduler-disabled", "setting-unusable",
		"settings-contradictory", "settings-differ",
	}},
	{evidence.ServerLogRequest, []string{"metadata-store-unusable", "setting-not-applied", "snapshot-unusable"}},
}

// consultedBy returns lint.Rule.Consults for the rule with the given id.
func consultedBy(id string) (kinds []documents.Kind) {
	for _, request := range consulted {
		if slices.Contains(request.rules, id) {
			kinds = append(kinds, request.kind)
		}
	}
	return kinds
}
