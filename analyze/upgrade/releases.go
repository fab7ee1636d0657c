package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// A release is a minor release as far as upgrades are concerned.
type release struct {
	// newest is its newest patch, from the oldest release that can be upgraded to it, and back the oldest one that one can go back to.
	newest, from, back cluster.Release
	// proviso says on what the way back depends, behind the release that it leads to.
	proviso string
	// before are steps to do before the first node runs it.
	before []remediation.Step
}

// releases are all that is known, in order. The first one is known as a place to come from, or to go back to.
var releases = []release{
	{newest: version(5, 3)},
	{newest: version(6, 2), from: version(5, 0), back: version(5, 0)},
	{newest: version(7, 14), from: version(6, 0), back: version(6, 0), proviso: ", unless features of 1.7 are in use"},
	{
		newest: version(8, 1), from: version(7, 3), back: version(7, 3), proviso: ", with experimental-enable-vqueues = true on all nodes",
		before: []remediation.Step{{Do: say("Let probes ask /health of the admin port. Restate 1.8 has no /cluster-health.")}},
	},
}

var say = message.New

// vqueuesOn is what Restate 1.7 needs once 1.8 has run.
var vqueuesOn = remediation.Step{
	Do: say("Set experimental-enable-vqueues = true in restate.toml of all nodes. Restate 1.8 has migrated partitions to vqueues. " +
		"If your invocations have scopes, set experimental-enable-scoped-virtual-objects = true as well."),
	Warning: say("Do not start Restate 1.7 without this setting."),
}

func version(minor, patch int) cluster.Release {
	return cluster.Release{Major: 1, Minor: minor, Patch: patch}
}

func sameMinor(a, b cluster.Release) bool { return a.Major == b.Major && a.Minor == b.Minor }

// find returns what is known of a release: nothing, the zero value, of one that is newer than this program, or too old.
func find(r cluster.Release) release {
	if i := slices.IndexFunc(releases, func(known release) bool { return sameMinor(known.newest, r) }); i >= 0 {
		return releases[i]
	}
	return release{}
}

// ParseTarget reads a release that somebody aims at, such as "1.7.12" or "v1.7.12". "1.7" stands for the newest patch that is known, and
// "latest" for the newest release. One that is not out, or too old to be known, is an error.
func ParseTarget(text string) (cluster.Release, error) {
	if text == "latest" {
		return releases[len(releases)-1].newest, nil
	}
	digits := strings.TrimPrefix(text, "v")
	short := strings.Count(digits, ".") == 1
	if short {
		digits += ".0"
	}
	target, err := cluster.ParseRelease(digits)
	oldest, newest := releases[0].newest, releases[len(releases)-1].newest
	known := find(target).newest
	switch {
	case err != nil || target.IsZero():
		return target, fmt.Errorf("%q is not a release such as 1.7 or 1.7.12", text)
	case target.Compare(newest) > 0:
		return target, fmt.Errorf("Restate %s is not out, as far as this version of restate-lint knows. The newest release is %v", strings.TrimPrefix(text, "v"), newest) //nolint:staticcheck // a name
	case known.IsZero():
		return target, fmt.Errorf("this version of restate-lint knows releases from %d.%d on", oldest.Major, oldest.Minor)
	case short:
		return known, nil
	}
	return target, nil
}

// A gate is something that an upgrade has to take, or that forbids to go back.
type gate struct {
	id string
	// since is the release that the hurdle came with. An upgrade meets it on the way there, a rollback on the way to anything older.
	since    cluster.Release
	blocks   bool
	says     string
	seen     question
	steps    []remediation.Step // in a rollback, none means to stay
	evidence string
	oldest   cluster.Release // if the only remedy is to go back no further than this
}

// toRelease are the hurdles of upgrades.
var toRelease = []gate{
	{
		id: "local-metadata-store", since: version(6, 0), blocks: true, seen: has("local-metadata-store"),
		says: "A data directory still has the old metadata store. Restate 1.6 does not start with it.",
		steps: []remediation.Step{
			{Do: say("Start the node once with Restate 1.5 and metadata-server.type = \"replicated\". It takes the metadata over.")},
			{Do: say("Move the directory local-metadata-store out of the data directory.")},
		},
		evidence: "restatedev/restate #4040, #4041",
	},
	{
		id: "snapshots-to-files", since: version(6, 0), blocks: true, seen: says("worker.snapshots.destination", "file://"),
		says:     "Snapshots can no longer be written to file://. Without them logs are not trimmed.",
		steps:    []remediation.Step{{Do: say("Set worker.snapshots.destination to an object store in restate.toml.")}},
		evidence: "Restate release notes 1.6.0",
	},
	{
		id: "vqueues-migration", since: version(8, 0), seen: toMigrate,
		says: "Each partition migrates once, when it gets its first leader on 1.8. Until then it answers no request. This takes long if it stores many invocations.",
		steps: []remediation.Step{
			{
				Do:      say("Count the invocations to migrate."),
				Command: say(`restate sql "SELECT status, count(*) FROM sys_invocation_status WHERE vqueue_id IS NULL GROUP BY status"`),
			},
			{
				Do: say("More than 10 million for a partition? Then upgrade in two steps. First run 1.7.11 or newer with experimental-enable-vqueues = true and " +
					"experimental-enable-vqueues-migration-skip-completed = true on all nodes. Go on when most of the completed invocations have expired."),
				Command: say(`restate sql "SELECT count(*), max(completed_at + completion_retention) FROM sys_invocation_status WHERE vqueue_id IS NULL AND status = 'completed'"`),
			},
		},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "invocations-limit", since: version(8, 0), seen: limitsInvocations,
		says:     "worker.invoker.concurrent-invocations-limit counts for the whole node from 1.8 on, no longer for each partition.",
		steps:    []remediation.Step{{Do: say("Multiply the value by the number of partitions on a node, or remove the setting. The default is 24000.")}},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "old-protocols", since: version(8, 0), seen: oldProtocols,
		says: "Invocations that started with service protocol 3 or older fail on 1.8 (RT0020).",
		steps: []remediation.Step{{
			Do:      say("Look for such invocations. Let them end, or cancel them."),
			Command: say(`restate sql "SELECT id, target FROM sys_invocation_status WHERE pinned_service_protocol_version <= 3"`),
		}},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "grace-period", since: version(8, 2), seen: replicated,
		says:     "If a node dies, its partitions get new copies after 5 minutes, no longer within seconds.",
		steps:    []remediation.Step{{Do: say("Do you need new copies at once? Then set admin.reconfiguration-grace-period = \"0s\" in restate.toml.")}},
		evidence: "restatedev/restate #5667",
	},
	{
		id: "journal-v1-option", since: version(8, 2), seen: sets("experimental-enable-retire-journal-v1"),
		says:     "With experimental-enable-retire-journal-v1, " + endsInvocations,
		steps:    unfinished,
		evidence: "restatedev/restate #3184",
	},
	{
		id: "journal-v1", since: version(9, 0), seen: oldProtocols,
		says:     "On 1.9, " + endsInvocations,
		steps:    unfinished,
		evidence: "restatedev/restate #3184",
	},
}

const endsInvocations = "every unfinished invocation that started with service protocol 3 or older ends for good."

var unfinished = endFirst(" AND pinned_service_protocol_version < 4")

// endFirst lists the unfinished invocations that are in the way.
func endFirst(which string) []remediation.Step {
	return []remediation.Step{{
		Do:      say("List the invocations that are in the way. Wait until they have ended, or cancel them."),
		Command: say(`restate sql "SELECT id, target, status, pinned_deployment_id FROM sys_invocation WHERE status != 'completed'{}"`, which),
	}}
}

// back are the hurdles of rollbacks. The id is what --uses calls it.
var back = []gate{
	{
		id: "kafka-batch-ingestion", since: version(6, 0), blocks: true, seen: sets("experimental-kafka-batch-ingestion"),
		says:     "Kafka records are ingested in batches. Older releases cannot read them.",
		steps:    []remediation.Step{{Do: say("Switch batch ingestion off, and wait until all its records are processed.")}},
		evidence: "Restate release notes 1.6.0",
	},
	{
		id: "latest-json-v2", since: version(6, 0), blocks: true, seen: newPointers,
		says:     "The newest snapshots cannot be found by older releases.",
		evidence: "Restate release notes 1.7.0",
	},
	{
		id: "cluster-features", since: version(7, 0), blocks: true, seen: clusterFeatures,
		says:     "The cluster was provisioned by 1.7 or newer. Older releases drop its features: requests with an idempotency key can run twice.",
		evidence: "Restate release notes 1.7.0; restatedev/restate #4776, #4785",
	},
	{
		id: "multi-db-layout", since: version(7, 0), blocks: true, seen: databaseForEachPartition,
		says:     "Each partition has a database of its own. Older releases do not look there and start empty.",
		evidence: "restatedev/restate #4789",
	},
	{
		id: "protocol-7", since: version(7, 0), blocks: true, seen: sets("experimental-enable-protocol-v7"),
		says:     "Invocations use service protocol 7. Older releases cannot continue them.",
		steps:    endFirst(" AND pinned_service_protocol_version >= 7"),
		evidence: "Restate release notes 1.7.0; restatedev/restate #4601",
	},
	{
		id: "vqueues", since: version(7, 0), blocks: true, seen: migrated("vqueues", "experimental-enable-vqueues"),
		says:     "Partitions have migrated to vqueues. Older releases do not know them.",
		evidence: "Restate release notes 1.7.0; restatedev/restate #4655",
	},
	{
		id: "unique-random-seeds", since: version(7, 0), blocks: true, seen: migrated("unique_random_seeds", "experimental-enable-unique-random-seeds"),
		says:     "Invocations have unique random seeds. Older releases do not know them.",
		steps:    endFirst(""),
		evidence: "restatedev/restate #4750",
	},
	{
		id: "partition-policies", since: version(7, 3), seen: policies,
		says:     "Leaders or replicas of partitions are frozen or pinned. Older releases forget that.",
		steps:    []remediation.Step{{Do: say("Note the policies, and set them again after the next upgrade."), Command: say("restatectl partitions list")}},
		evidence: "Restate release notes 1.7.0, 1.7.3; restatedev/restate #5137",
	},
	{
		id: "vqueues-skip-completed", since: version(7, 5), blocks: true, seen: migrated("vqueues_skip_completed", "experimental-enable-vqueues-migration-skip-completed"),
		says:     "Only some invocations have migrated to vqueues. Older releases do not expect that.",
		evidence: "restatedev/restate #5210, #5211",
	},
	{
		id: "vqueue-cleanup", since: version(7, 10), blocks: true, seen: sets("experimental-enable-vqueue-obsolete-cleanup"),
		says:     "Old data of vqueues was cleaned up. Older releases cannot open the partitions any more.",
		evidence: "Restate release notes 1.7.10",
	},
	{
		id: "schema-in-bilrost", since: version(8, 0), blocks: true, seen: compactSchema,
		says:     "The service registry is kept in the encoding of 1.8. Older releases cannot read it: no partition would start.",
		evidence: "Restate 1.8.1 with this encoding, then all nodes on 1.7.12: no partition started until all ran 1.8.1 again",
	},
	{
		id: "schema-in-bilrost-soon", since: version(8, 0), blocks: true, seen: compactSoon,
		says: "The service registry gets the encoding of 1.8 when it changes next. Older releases cannot read it.",
		steps: []remediation.Step{
			{Do: say("Take experimental-enable-schema-bilrost-encoding out of restate.toml on all nodes, and restart them.")},
			{Do: say("Capture again, and ask again.")},
		},
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "state-mutation-cleanup", since: version(8, 0), blocks: true, seen: migrated("inconsistent_state_mutation_cleanup", "experimental-enable-inconsistent-state-mutation-cleanup"),
		says:     "Partitions have run the cleanup of state changes. Older releases cannot open them any more.",
		evidence: "Restate release notes 1.8.0",
	},
	{
		id: "preflight-signals", since: version(8, 1), blocks: true, seen: migrated("preflight_signal_recording", "experimental-enable-preflight-signal-recording"),
		says:     "Signals are recorded for invocations that have not started. Older releases cannot open the partitions any more.",
		evidence: "Restate release notes 1.8.1",
	},
	{
		id: "journal-v1-retired", since: version(8, 2), blocks: true, seen: migrated("journal_v1_retired", "experimental-enable-retire-journal-v1"),
		says:     "Partitions have retired journal v1. Older releases cannot open them any more.",
		evidence: "restatedev/restate #3184",
	},
	{
		id: "invocation-creation-seq", since: version(9, 0), blocks: true, seen: sets("experimental-enable-invocation-creation-seq"),
		says:     "Invocations are numbered in their order. Older releases cannot open the partitions any more.",
		evidence: "restatedev/restate, option experimental-enable-invocation-creation-seq",
	},
}

// features are what partitions can be migrated to. Each has the first release that knows it, and the hurdle of the way back that is about it.
var features = map[string]struct {
	since  cluster.Release
	hurdle string
}{
	"journal_v2":             {since: version(6, 0)},
	"vqueues":                {version(7, 0), "vqueues"},
	"unique_random_seeds":    {version(7, 0), "unique-random-seeds"},
	"vqueues_skip_completed": {version(7, 5), "vqueues-skip-completed"},
	"preflight_invocation_termination_retention": {since: version(7, 8)},
	"inconsistent_state_mutation_cleanup":        {version(8, 0), "state-mutation-cleanup"},
	"preflight_signal_recording":                 {version(8, 1), "preflight-signals"},
	"byte_offsets":                               {since: version(8, 2)},
	"vq_lifecycle_refined":                       {since: version(8, 2)},
	"invocation_status_output_blob":              {since: version(8, 2)},
	"journal_v1_retired":                         {version(8, 2), "journal-v1-retired"},
}

// Features returns the names that Request.Uses may have.
func Features() (names []string) {
	for _, h := range back {
		names = append(names, h.id)
	}
	return names
}
