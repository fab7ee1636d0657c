package compat

import "restate-lint/snapshots/cluster"

// A documentedLimit is a rollback limit from Restate's release notes or source code. It covers
// releases that are not on npm, and uses of a feature that the measurement does not exercise.
type documentedLimit struct {
	id string
	// feature is the name of the feature that the limit applies to, and kind is the kind of that
	// feature. If kind is unset, PartitionFeature is assumed. option is the experimental option that
	// enables the feature. Either feature or option may be empty.
	feature, option string
	kind            Kind
	// since is the oldest release that supports the feature, or anyRelease.
	since cluster.Release
	// consequence describes what an older release does. It may be empty.
	consequence string
	source      string
}

// anyRelease is the value of documentedLimit.since for an option that writes nothing which an older
// release cannot read.
var anyRelease = Release(0, 0)

// onlyInSource is the source of the limits that no release note states, and that were not measured.
const onlyInSource = "Restate's source code"

var documentedLimits = []documentedLimit{
	{id: "journal-v2", feature: "journal_v2", since: Release(6, 0), source: onlyInSource},
	{
		id: "kafka-batch-ingestion", option: "experimental-kafka-batch-ingestion", since: Release(6, 0),
		consequence: "Kafka records are ingested in batches. Older releases cannot read them.",
		source:      "Restate release notes 1.6.0",
	},
	{
		id: "cluster-features", feature: "controlled-idempotent-sharding", kind: ClusterFeature, since: Release(7, 0),
		consequence: "The cluster was provisioned by 1.7 or newer. An older node erases the cluster's features as " +
			"soon as it joins. After that, requests with an idempotency key can run twice.",
		source: "Restate release notes 1.7.0; restatedev/restate #4776, #4785",
	},
	{
		id: "protocol-7", option: "experimental-enable-protocol-v7", since: Release(7, 0),
		consequence: "Invocations use service protocol 7. Older releases cannot decode them, even if they have " +
			"completed and are only retained, and the partition stops. Disabling the option does not convert them.",
		source: "Restate release notes 1.7.0; restatedev/restate #4601",
	},
	{
		id: "invoker-yield", option: "experimental-enable-invoker-yield", since: Release(7, 0),
		consequence: "If the invoker has ever run out of memory, the log has a record that older releases cannot decode.",
		source:      onlyInSource,
	},
	{
		id: "vqueues", feature: "vqueues", option: "experimental-enable-vqueues", since: Release(7, 3),
		consequence: "Partitions have migrated to vqueues. " +
			"Restate 1.6 does not run them, and a new replica on 1.7.2 cannot replay the migration.",
		source: "Restate release notes 1.7.0, 1.8.0; restatedev/restate #4655",
	},
	{
		id:          "unique-random-seeds",
		feature:     "unique_random_seeds",
		option:      "experimental-enable-unique-random-seeds",
		since:       Release(7, 0),
		consequence: "Invocations use unique random seeds, which older releases do not support.",
		source:      "restatedev/restate #4750",
	},
	{
		id: "vqueues-skip-completed", feature: "vqueues_skip_completed",
		option: "experimental-enable-vqueues-migration-skip-completed", since: Release(7, 5),
		consequence: "Only some invocations have migrated to vqueues. " +
			"Older releases do not support a partial migration.",
		source: "restatedev/restate #5210, #5211",
	},
	{
		id: "preflight-invocation-termination-retention", feature: "preflight_invocation_termination_retention",
		option: "experimental-enable-preflight-invocation-termination-retention",
		since:  Release(7, 8),
		source: onlyInSource,
	},
	{
		id: "vqueue-cleanup", option: "experimental-enable-vqueue-obsolete-cleanup", since: Release(7, 10),
		consequence: "Obsolete vqueue data was cleaned up. Older releases can no longer open the partitions.",
		source:      "Restate release notes 1.7.10",
	},
	{
		id: "state-mutation-cleanup", feature: "inconsistent_state_mutation_cleanup",
		option: "experimental-enable-inconsistent-state-mutation-cleanup", since: Release(8, 0),
		consequence: "Partitions have cleaned up inconsistent state mutations. Older releases can no longer open them.",
		source:      "Restate release notes 1.8.0",
	},
	{
		id: "invocation-source-ingestion", option: "experimental-enable-invocation-source-ingestion", since: Release(8, 0),
		consequence: "If a record has come through the ingestion API, older releases cannot decode its invocation, " +
			"and the replica fails.",
		source: onlyInSource,
	},
	{
		id:     "gcp-workload-identity-federation",
		option: "experimental-enable-gcp-workload-identity-federation", since: Release(8, 0),
		consequence: "If a deployment was registered with an identity provider, older releases call it with the " +
			"node's own Google credentials, and erase the provider.",
		source: onlyInSource,
	},
	{
		id: "preflight-signals", feature: "preflight_signal_recording",
		option: "experimental-enable-preflight-signal-recording", since: Release(8, 1),
		consequence: "Signals are recorded for invocations that have not started. " +
			"Older releases can no longer open the partitions.",
		source: "Restate release notes 1.8.1",
	},

	// Restate 1.8.2 is known only from its source code, so table.tsv has no rows for it.
	{
		id: "byte-offsets", feature: "byte_offsets",
		option: "experimental-enable-byte-offsets", since: Release(8, 2), source: onlyInSource,
	},
	{
		id: "vq-lifecycle-refined", feature: "vq_lifecycle_refined",
		option: "experimental-enable-vq-lifecycle-refined", since: Release(8, 2), source: onlyInSource,
	},
	{
		id: "write-blob-table", feature: "invocation_status_output_blob",
		option: "experimental-enable-write-blob-table", since: Release(8, 2), source: onlyInSource,
	},
	{id: "write-blob-table", feature: "journal-entry-blobs", kind: StorageFeature, since: Release(8, 2), source: onlyInSource},
	{
		id: "indexes", feature: "registry", kind: StorageFeature,
		option: "experimental-enable-indexes", since: Release(8, 2), source: onlyInSource,
	},
	{
		id: "protocol-8", option: "experimental-enable-protocol-v8", since: Release(8, 2),
		consequence: "Invocations may be pinned to service protocol 8. Disabling the option does not convert them.",
		source:      onlyInSource,
	},
	{
		id: "evenly-spaced-service-buckets", feature: "evenly-spaced-service-buckets", kind: ClusterFeature,
		since: Release(8, 2), consequence: "Older releases cannot decode the nodes configuration.", source: onlyInSource,
	},
	{
		id:          "journal-v1-retired",
		feature:     "journal_v1_retired",
		option:      "experimental-enable-retire-journal-v1",
		since:       Release(8, 2),
		consequence: "Partitions have retired journal v1. Older releases can no longer open them.",
		source:      "restatedev/restate #3184",
	},
	harmlessOption("evenly-spaced-service-buckets"), // it only sets the cluster feature, during provisioning
	harmlessOption("most-active-targets-table"),
	harmlessOption("query-engine-v2-default"),
	harmlessOption("query-operator-tables"),
	harmlessOption("vqueue-orphaned-active-marker-removal"),
}

// harmlessOption returns the entry for experimental-enable-NAME, which limits no rollback.
func harmlessOption(name string) documentedLimit {
	return documentedLimit{id: name, option: "experimental-enable-" + name, since: anyRelease, source: onlyInSource}
}
