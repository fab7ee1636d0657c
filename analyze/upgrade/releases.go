package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// A minorRelease holds the upgrade and rollback constraints of one minor release of Restate.
type minorRelease struct {
	// latestPatch is the newest known patch release. minUpgradeFrom is the oldest release that can
	// be upgraded to it directly, and minRollbackTo the oldest that it can be rolled back to.
	latestPatch, minUpgradeFrom, minRollbackTo cluster.Release
	// rollbackCondition is a clause with the conditions of a rollback. It is printed after the
	// rollback's target release.
	rollbackCondition string
	// preparationSteps must be done before the first node runs this release.
	preparationSteps []remediation.Step
}

// knownReleases lists the supported minor releases in ascending order. The first entry serves only
// as the source of an upgrade or the target of a rollback.
var knownReleases = []minorRelease{
	{latestPatch: release1x(5, 3)},
	{latestPatch: release1x(6, 2), minUpgradeFrom: release1x(5, 0), minRollbackTo: release1x(5, 0)},
	{
		latestPatch:       release1x(7, 14),
		minUpgradeFrom:    release1x(6, 0),
		minRollbackTo:     release1x(6, 0),
		rollbackCondition: " unless features of 1.7 are in use",
	},
	{
		latestPatch: release1x(8, 1), minUpgradeFrom: release1x(7, 3), minRollbackTo: release1x(7, 3),
		rollbackCondition: " if all nodes set experimental-enable-vqueues = true",
		preparationSteps: []remediation.Step{{Do: message.New("Point health probes at /health on the admin port. " +
			"Restate 1.8 has no /cluster-health.")}},
	},
}

// enableVqueuesStep is required before rolling back to Restate 1.7 after 1.8 has run.
var enableVqueuesStep = remediation.Step{
	Do: message.New("Set experimental-enable-vqueues = true in restate.toml on all nodes, because Restate 1.8 has migrated partitions to " +
		"vqueues. If your invocations use scopes, also set experimental-enable-scoped-virtual-objects = true."),
	Warning: message.New("Do not start Restate 1.7 without this setting."),
}

// release1x returns the release 1.minor.patch.
func release1x(minor, patch int) cluster.Release {
	return cluster.Release{Major: 1, Minor: minor, Patch: patch}
}

func isSameMinor(a, b cluster.Release) bool { return a.Major == b.Major && a.Minor == b.Minor }

// lookupRelease returns the entry of knownReleases for the minor release of r, or the zero value if
// r is too old or too new.
func lookupRelease(r cluster.Release) minorRelease {
	if i := slices.IndexFunc(knownReleases, func(known minorRelease) bool { return isSameMinor(known.latestPatch, r) }); i >= 0 {
		return knownReleases[i]
	}
	return minorRelease{}
}

// ParseTarget parses a target release such as "1.7.12" or "v1.7.12". "1.7" means its newest known
// patch, and "latest" the newest known release. A release that is newer or older than all known
// releases is an error.
func ParseTarget(text string) (cluster.Release, error) {
	if text == "latest" {
		return knownReleases[len(knownReleases)-1].latestPatch, nil
	}
	digits := strings.TrimPrefix(text, "v")
	short := strings.Count(digits, ".") == 1
	if short {
		digits += ".0"
	}
	target, err := cluster.ParseRelease(digits)
	oldest, newest := knownReleases[0].latestPatch, knownReleases[len(knownReleases)-1].latestPatch
	known := lookupRelease(target).latestPatch
	switch {
	case err != nil || target.IsZero():
		return target, fmt.Errorf("%q is not a release such as 1.7 or 1.7.12", text)
	case target.Compare(newest) > 0:
		return target, fmt.Errorf("this version of restate-lint does not know Restate %s. "+
			"The newest known release is %v", strings.TrimPrefix(text, "v"), newest)
	case known.IsZero():
		return target, fmt.Errorf("this version of restate-lint supports only Restate %d.%d and newer", oldest.Major, oldest.Minor)
	case short:
		return known, nil
	}
	return target, nil
}

// A gate is a release-specific condition that blocks, or warns about, an upgrade or a rollback.
type gate struct {
	id string
	// since is the release that introduced the gate. The gate applies to an upgrade that reaches
	// this release, or to a rollback to an older one.
	since     cluster.Release
	isBlocker bool
	message   string
	detect    detector
	// for a rollback gate, nil means that the only remedy is to stay on the release since
	steps         []remediation.Step
	evidence      string
	oldestAllowed cluster.Release // set if the only remedy is to target this release or a newer one
}

// upgradeGates are the gates that apply to upgrades.
var upgradeGates = []gate{
	{
		id: "local-metadata-store", since: release1x(6, 0), isBlocker: true, detect: dataDirContains("local-metadata-store"),
		message: "A data directory still contains the old local metadata store. Restate 1.6 does not start with that store.",
		steps: []remediation.Step{
			{Do: message.New("Start the node once with Restate 1.5 and metadata-server.type = \"replicated\". " +
				"This migrates the metadata.")},
			{Do: message.New("Move the local-metadata-store directory out of the data directory.")},
		},
		evidence: "restatedev/restate #4040, #4041",
	},
	{
		id: "snapshots-to-files", since: release1x(6, 0), isBlocker: true,
		detect:   settingContains("worker.snapshots.destination", "file://"),
		message:  "Snapshots can no longer be written to file://. Without snapshots, logs are not trimmed.",
		steps:    []remediation.Step{{Do: message.New("Set worker.snapshots.destination to an object store in restate.toml.")}},
		evidence: "Restate release notes 1.6.0",
	},
	{
		id: "vqueues-migration", since: release1x(8, 0), detect: detectUnmigratedPartitions,
		message: "Each partition migrates to vqueues once, when it gets its first leader on 1.8. " +
			"The partition is unavailable during the migration, which takes long if it stores many invocations.",
		steps: []remediation.Step{
			{
				Do:      message.New("Count the invocations to migrate."),
				Command: message.New(`restate sql "SELECT status, count(*) FROM sys_invocation_status WHERE vqueue_id IS NULL GROUP BY status"`),
			},
			{
				Do: message.New("If a partition has more than 10 million invocations, upgrade in two stages. " +
					"First run 1.7.11 or newer with experimental-enable-vqueues = true and " +
					"experimental-enable-vqueues-migration-skip-completed = true on all nodes. " +
					"Continue to 1.8 when most completed invocations have expired."),
				Command: message.New(`restate sql "SELECT count(*), max(completed_at + completion_retention) FROM sys_invocation_status WHERE vqueue_id IS NULL AND status = 'completed'"`),
			},
		},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "invocations-limit", since: release1x(8, 0), detect: detectCustomInvocationLimit,
		message: "Since 1.8, worker.invoker.concurrent-invocations-limit applies to the whole node instead of each partition.",
		steps: []remediation.Step{{Do: message.New("Multiply the limit by the number of partitions on a node, or remove the setting. " +
			"The default is 24000.")}},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "old-protocols", since: release1x(8, 0), detect: detectOldProtocols,
		message: "Invocations that started with service protocol 3 or older fail on 1.8 (RT0020).",
		steps: []remediation.Step{{
			Do:      message.New("List the invocations that use service protocol 3 or older. Wait for them to complete, or cancel them."),
			Command: message.New(`restate sql "SELECT id, target FROM sys_invocation_status WHERE pinned_service_protocol_version <= 3"`),
		}},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "grace-period", since: release1x(8, 2), detect: detectReplicatedPartitions,
		message: "When a node fails, its partitions get new replicas after 5 minutes instead of within seconds.",
		steps: []remediation.Step{{Do: message.New("If you need new replicas immediately, set admin.reconfiguration-grace-period = " +
			"\"0s\" in restate.toml.")}},
		evidence: "restatedev/restate #5667",
	},
	{
		id: "journal-v1-option", since: release1x(8, 2), detect: settingEnabled("experimental-enable-retire-journal-v1"),
		message:  "With experimental-enable-retire-journal-v1, " + journalV1Consequence,
		steps:    drainOldInvocationsSteps,
		evidence: "restatedev/restate #3184",
	},
	{
		id: "journal-v1", since: release1x(9, 0), detect: detectOldProtocols,
		message:  "On 1.9, " + journalV1Consequence,
		steps:    drainOldInvocationsSteps,
		evidence: "restatedev/restate #3184",
	},
}

const journalV1Consequence = "every unfinished invocation that started with service protocol 3 or older is permanently terminated."

var drainOldInvocationsSteps = drainInvocationsSteps(" AND pinned_service_protocol_version < 4")

// drainInvocationsSteps returns a step that lists unfinished invocations, for the operator to await
// or cancel. sqlFilter is appended to the query's WHERE clause.
func drainInvocationsSteps(sqlFilter string) []remediation.Step {
	return []remediation.Step{{
		Do:      message.New("List the affected invocations. Wait for them to complete, or cancel them."),
		Command: message.New(`restate sql "SELECT id, target, status, pinned_deployment_id FROM sys_invocation WHERE status != 'completed'{}"`, sqlFilter),
	}}
}

// rollbackGates are the gates that apply to rollbacks. Their ids are the values of the --uses flag.
var rollbackGates = []gate{
	{
		id: "kafka-batch-ingestion", since: release1x(6, 0), isBlocker: true, detect: settingEnabled("experimental-kafka-batch-ingestion"),
		message:  "Kafka records are ingested in batches. Older releases cannot read them.",
		steps:    []remediation.Step{{Do: message.New("Disable batch ingestion, and wait until all batched records are processed.")}},
		evidence: "Restate release notes 1.6.0",
	},
	{
		id: "latest-json-v2", since: release1x(6, 0), isBlocker: true, detect: detectV2SnapshotPointers,
		message:  "The snapshot repository uses the V2 format of latest.json. Older releases cannot find the latest snapshots.",
		evidence: "Restate release notes 1.7.0",
	},
	{
		id: "cluster-features", since: release1x(7, 0), isBlocker: true, detect: detectClusterFeatures,
		message: "The cluster was provisioned by 1.7 or newer. " +
			"Older releases drop its features: requests with an idempotency key can run twice.",
		evidence: "Restate release notes 1.7.0; restatedev/restate #4776, #4785",
	},
	{
		id: "multi-db-layout", since: release1x(7, 0), isBlocker: true, detect: detectMultiDBLayout,
		message:  "Each partition has its own database. Older releases ignore these databases and start empty.",
		evidence: "restatedev/restate #4789",
	},
	{
		id: "protocol-7", since: release1x(7, 0), isBlocker: true, detect: settingEnabled("experimental-enable-protocol-v7"),
		message:  "Invocations use service protocol 7. Older releases cannot resume them.",
		steps:    drainInvocationsSteps(" AND pinned_service_protocol_version >= 7"),
		evidence: "Restate release notes 1.7.0; restatedev/restate #4601",
	},
	{
		id: "vqueues", since: release1x(7, 0), isBlocker: true, detect: featureOrSettingEnabled("vqueues", "experimental-enable-vqueues"),
		message:  "Partitions have migrated to vqueues, which older releases do not support.",
		evidence: "Restate release notes 1.7.0; restatedev/restate #4655",
	},
	{
		id: "unique-random-seeds", since: release1x(7, 0), isBlocker: true,
		detect:   featureOrSettingEnabled("unique_random_seeds", "experimental-enable-unique-random-seeds"),
		message:  "Invocations use unique random seeds, which older releases do not support.",
		steps:    drainInvocationsSteps(""),
		evidence: "restatedev/restate #4750",
	},
	{
		id: "partition-policies", since: release1x(7, 3), detect: detectPartitionPolicies,
		message: "Partition leaders or replicas are frozen or pinned. Older releases discard these policies.",
		steps: []remediation.Step{{
			Do:      message.New("Write down the partition policies, and set them again after the next upgrade."),
			Command: message.New("restatectl partitions list"),
		}},
		evidence: "Restate release notes 1.7.0, 1.7.3; restatedev/restate #5137",
	},
	{
		id: "vqueues-skip-completed", since: release1x(7, 5), isBlocker: true,
		detect:   featureOrSettingEnabled("vqueues_skip_completed", "experimental-enable-vqueues-migration-skip-completed"),
		message:  "Only some invocations have migrated to vqueues. Older releases do not support a partial migration.",
		evidence: "restatedev/restate #5210, #5211",
	},
	{
		id: "vqueue-cleanup", since: release1x(7, 10), isBlocker: true,
		detect:   settingEnabled("experimental-enable-vqueue-obsolete-cleanup"),
		message:  "Obsolete vqueue data was cleaned up. Older releases can no longer open the partitions.",
		evidence: "Restate release notes 1.7.10",
	},
	{
		id: "schema-in-bilrost", since: release1x(8, 0), isBlocker: true, detect: detectCompactSchema,
		message:  "The schema registry is stored in the encoding of 1.8. Older releases cannot read it, so no partition would start.",
		evidence: "Restate 1.8.1 with this encoding, then all nodes on 1.7.12: no partition started until all ran 1.8.1 again",
	},
	{
		id: "schema-in-bilrost-soon", since: release1x(8, 0), isBlocker: true, detect: detectPendingCompactSchema,
		message: "The next change to the schema registry will store it in the encoding of 1.8, which older releases cannot read.",
		steps: []remediation.Step{
			{Do: message.New("Remove experimental-enable-schema-bilrost-encoding from restate.toml on all nodes, and restart the nodes.")},
			{Do: message.New("Capture the cluster again, and rerun restate-lint upgrade.")},
		},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "state-mutation-cleanup", since: release1x(8, 0), isBlocker: true,
		detect:   featureOrSettingEnabled("inconsistent_state_mutation_cleanup", "experimental-enable-inconsistent-state-mutation-cleanup"),
		message:  "Partitions have cleaned up inconsistent state mutations. Older releases can no longer open them.",
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "preflight-signals", since: release1x(8, 1), isBlocker: true,
		detect:   featureOrSettingEnabled("preflight_signal_recording", "experimental-enable-preflight-signal-recording"),
		message:  "Signals are recorded for invocations that have not started. Older releases can no longer open the partitions.",
		evidence: "Restate release notes 1.8.1",
	},
	{
		id: "journal-v1-retired", since: release1x(8, 2), isBlocker: true,
		detect:   featureOrSettingEnabled("journal_v1_retired", "experimental-enable-retire-journal-v1"),
		message:  "Partitions have retired journal v1. Older releases can no longer open them.",
		evidence: "restatedev/restate #3184",
	},
	{
		id: "invocation-creation-seq", since: release1x(9, 0), isBlocker: true,
		detect:   settingEnabled("experimental-enable-invocation-creation-seq"),
		message:  "Invocations have creation sequence numbers. Older releases can no longer open the partitions.",
		evidence: "restatedev/restate, option experimental-enable-invocation-creation-seq",
	},
}

// partitionFeatures maps each partition feature to the first release that supports it and to the id
// of its rollback gate, if any.
var partitionFeatures = map[string]struct {
	since  cluster.Release
	gateID string
}{
	"journal_v2":             {since: release1x(6, 0)},
	"vqueues":                {release1x(7, 0), "vqueues"},
	"unique_random_seeds":    {release1x(7, 0), "unique-random-seeds"},
	"vqueues_skip_completed": {release1x(7, 5), "vqueues-skip-completed"},
	"preflight_invocation_termination_retention": {since: release1x(7, 8)},
	"inconsistent_state_mutation_cleanup":        {release1x(8, 0), "state-mutation-cleanup"},
	"preflight_signal_recording":                 {release1x(8, 1), "preflight-signals"},
	"byte_offsets":                               {since: release1x(8, 2)},
	"vq_lifecycle_refined":                       {since: release1x(8, 2)},
	"invocation_status_output_blob":              {since: release1x(8, 2)},
	"journal_v1_retired":                         {release1x(8, 2), "journal-v1-retired"},
}

// FeatureNames returns the valid values of Request.UsedFeatures, other than NoFeature.
func FeatureNames() (names []string) {
	for _, h := range rollbackGates {
		names = append(names, h.id)
	}
	return names
}
