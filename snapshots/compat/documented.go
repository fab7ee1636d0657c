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
	// since is the oldest release that supports the feature.
	since cluster.Release
	// consequence describes what an older release does. It may be empty.
	consequence string
	source      string
}

var documentedLimits = []documentedLimit{
	{id: "journal-v2", feature: "journal_v2", since: Release(6, 0), source: "Restate's source code"},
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
		source: "Restate's source code",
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
		id: "preflight-signals", feature: "preflight_signal_recording",
		option: "experimental-enable-preflight-signal-recording", since: Release(8, 1),
		consequence: "Signals are recorded for invocations that have not started. " +
			"Older releases can no longer open the partitions.",
		source: "Restate release notes 1.8.1",
	},
	{id: "byte-offsets", feature: "byte_offsets", since: Release(8, 2), source: "Restate's source code"},
	{
		id: "vq-lifecycle-refined", feature: "vq_lifecycle_refined", since: Release(8, 2),
		source: "Restate's source code",
	},
	{
		id: "output-blob", feature: "invocation_status_output_blob", since: Release(8, 2),
		source: "Restate's source code",
	},
	{
		id:          "journal-v1-retired",
		feature:     "journal_v1_retired",
		option:      "experimental-enable-retire-journal-v1",
		since:       Release(8, 2),
		consequence: "Partitions have retired journal v1. Older releases can no longer open them.",
		source:      "restatedev/restate #3184",
	},
	{
		id: "invocation-creation-seq", option: "experimental-enable-invocation-creation-seq", since: Release(9, 0),
		consequence: "Invocations have creation sequence numbers. Older releases can no longer open the partitions.",
		source:      "Restate's source code",
	},
}
