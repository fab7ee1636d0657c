package upgrade

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
)

// Experimental options of Restate that this package treats specially.
const (
	compactSchemaOption = "experimental-enable-schema-bilrost-encoding"
	protocol7Option     = "experimental-enable-protocol-v7"
)

// compactSchemaID is the id of the hazard for a schema registry in the encoding of Restate 1.8.
const compactSchemaID = "schema-in-bilrost"

// delayedCallsID is the id of the hazard for delayed calls during the migration to vqueues.
const delayedCallsID = "delayed-calls-crash"

// A rollbackCondition says what a rollback from a minor release requires. Its text is appended to a
// phrase such as "possible to 1.7.12", and therefore begins with punctuation.
type rollbackCondition struct {
	full  string
	brief string // replaces full in the default text report; empty if full is short enough
}

// rollbackConditions holds the condition for rolling back from the minor release 1.x to an earlier
// minor release, keyed by x. Every known minor release has an entry.
var rollbackConditions = map[int]rollbackCondition{
	5: {},
	6: {},
	7: {full: ", unless features of 1.7 are in use"},
	8: {
		full: ". With migrated partitions, the rollback needs experimental-enable-vqueues = true on all nodes, " +
			"and also experimental-enable-scoped-virtual-objects = true if you use scopes",
		brief: ", but migrated partitions need experimental-enable-vqueues = true",
	},
}

// preparations holds the actions that the operator must take before the first node runs the minor
// release 1.x, keyed by x. Every known minor release has an entry.
var preparations = map[int]actions.List{
	5: nil,
	6: nil,
	7: nil,
	8: {actions.EditConfiguration.Described(
		"Point health probes at /health on the admin port: 1.8 has no /cluster-health.")},
}

// backUpAction returns the first action of an upgrade, which is to make a backup. hasBegun is true
// if some nodes are already upgraded, in which case the operator may have made the backup.
func backUpAction(hasBegun bool) actions.Action {
	verb := "Back up"
	if hasBegun {
		verb = "Unless you already have, back up"
	}
	return actions.Action{
		Kind: actions.Inspect,
		Do: message.New("{} all data directories, the snapshot repository, and any external metadata store. "+
			"A capture is not a backup.", verb),
		Warning: message.New("Starting one node from a backup can lose acknowledged writes."),
	}
}

// enableVqueues is required before rolling back to Restate 1.7 once a partition has migrated.
var enableVqueues = actions.Action{
	Kind: actions.EditConfiguration,
	Do: message.New("Set experimental-enable-vqueues = true in restate.toml on all nodes, " +
		"because Restate 1.8 has migrated partitions to vqueues. " +
		"If your invocations use scopes, also set experimental-enable-scoped-virtual-objects = true."),
	Warning: message.New("Do not start Restate 1.7 without this setting. `whatif` does not check it."),
}

// checkVqueues is the action that a rollback uses instead of enableVqueues if no partition is known
// to have migrated to vqueues. The operator has to check again after stopping each node, because a
// node on 1.8 migrates each partition that it comes to lead.
var checkVqueues = actions.Action{
	Kind: actions.CheckVqueues,
	Do: message.New("Whenever you have stopped a node that ran 1.8, keep it stopped while you check whether " +
		"a partition has the feature vqueues. " +
		"Only if one has, set experimental-enable-vqueues = true in restate.toml on all nodes."),
	Warning: message.New(
		"Do not set this option otherwise. It starts the migration to vqueues, which cannot be undone."),
	Command: message.New(`restatectl sql "SELECT partition_id, plain_node_id, enabled_features FROM partition_state"`),
}

// A hazard is a release-specific condition that blocks, or warns about, an upgrade or a rollback.
type hazard struct {
	id      string
	subject hazardSubject
	// since is the release that introduced the hazard. The hazard applies to an upgrade that
	// reaches this release, or to a rollback to an older one.
	since cluster.Release
	// fixed is the first target of an upgrade that no longer has the hazard, or zero if there is none.
	fixed     cluster.Release
	isBlocker bool
	message   string
	detect    detector
	// question replaces message if the capture lacks the evidence. It begins with "Whether". It is
	// empty if the detector always decides, or if listUncapturedUsages names the missing evidence.
	question string
	// isPrecaution and downtime are copied to the fields of the same names in Finding.
	isPrecaution bool
	downtime     string
	// plannedActions are what the operator does about the hazard. For a rollback hazard, nil means
	// that the only remedy is not to go back further than the release in the field since.
	plannedActions actions.List
	// isFollowUp is set if the steps are taken after the restarts.
	isFollowUp bool
	// isOptional is set for a change in behavior that neither needs a setting nor loses invocations.
	// The hazard's actions are then only advice, and do not become numbered steps of the plan.
	isOptional bool
	// isInSteps is set if plannedActions say all that message says.
	isInSteps     bool
	evidence      string
	oldestAllowed cluster.Release // set if the only remedy is to target this release or a newer one
}

// A hazardSubject distinguishes the findings of a hazard that is checked several times, for example
// once for each feature.
type hazardSubject struct {
	name    string // of a feature or an option
	release cluster.Release
}

// upgradeHazards are the hazards that apply to upgrades.
var upgradeHazards = []hazard{
	{
		id:        "local-metadata-store",
		since:     compat.Release(6, 0),
		isBlocker: true,
		detect:    detectLocalMetadataStore,
		question:  "Whether a data directory has the old local metadata store, with which Restate 1.6 does not start.",
		message: "A data directory still contains the old local metadata store. " +
			"Restate 1.6 does not start with that store.",
		plannedActions: actions.List{
			actions.ChooseRelease.Described("Start the node once with Restate 1.5 and " +
				"metadata-server.type = \"replicated\". This migrates the metadata."),
			actions.EditConfiguration.Described("Move the local-metadata-store directory out of the data directory."),
		},
		evidence: "restatedev/restate #4040, #4041; not measured",
	},
	{
		id: "snapshots-to-files", since: compat.Release(6, 0), isBlocker: true,
		question: "Whether snapshots are written to file://, which Restate 1.6 no longer supports.",
		detect:   detectSnapshotsInFiles,
		message:  "Snapshots can no longer be written to file://. Without snapshots, logs are not trimmed.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"Set worker.snapshots.destination to an object store in restate.toml. " +
				"That takes effect at the next restart of the node.")},
		evidence: "Restate release notes 1.6.0; not measured",
	},
	{
		id: "ipv6-advertised", since: cluster.PrefersIPv6.Since(), detect: detectIPv4Bindings, isInSteps: true,
		question: "Whether a node is bound to IPv4 and sets neither advertised-host nor advertised-address. " +
			"Restate 1.7 may then advertise an IPv6 address, at which the node does not listen.",
		message: "A node is bound to IPv4, and sets no advertised address. If its host has an IPv6 route, " +
			"Restate 1.7 advertises an IPv6 address, at which the node does not listen.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"On each node that is bound to IPv4 and has no advertised-address, set advertised-host " +
				"to its IPv4 address or to a name for it. Otherwise Restate 1.7 advertises an IPv6 address if the " +
				"host has one, and the other nodes cannot connect.")},
		evidence: "observed in an upgrade from 1.6.2 to 1.7.12",
	},
	{
		id: "retention-kept", since: compat.Release(7, 0), detect: detectRetentionDefaults, isFollowUp: true,
		message: "Services that were registered on 1.6 keep a retention of one day, " +
			"whatever the default settings of 1.7 say.",
		plannedActions: actions.List{actions.ManageServices.Described(
			"Check the retention of each service, and set it where one day is too short.")},
		evidence: "observed in an upgrade from 1.6.2 to 1.7.12",
	},
	{
		id: delayedCallsID, since: compat.Release(8, 0), detect: detectPendingMigration,
		isPrecaution: true, isOptional: true, // without a declaration, withholdGo makes it an unknown
		message: "A delayed call during the migration to vqueues can crash the cluster permanently.",
		plannedActions: actions.List{{
			Kind: actions.Inspect,
			Do: message.New("A delayed call is a send with a delay, from a service or through the ingress. " +
				"Run this query twice: a time that advances shows a sender. " +
				"The query misses calls that are no longer stored. Even if no time advances, " +
				"suspend all periodic tasks: one that falls due sends its next call."),
			Command: message.New(`restate sql "SELECT target_service_name, target_handler_name, count(*), ` +
				`max(scheduled_at) FROM sys_invocation_status WHERE scheduled_at IS NOT NULL GROUP BY 1, 2"`),
		}},
		evidence: "Restate's source code; observed in 5 of 6 upgrades from 1.7.12 to 1.8.1 on an overloaded machine",
	},
	{
		id: "vqueues-migration", since: compat.Release(8, 0), detect: detectPendingMigration, isInSteps: true,
		downtime: "Each partition is unavailable once, while it migrates to vqueues: " +
			"about 2 minutes for each million invocations that it stores.",
		message: "Each partition migrates to vqueues once, when it gets its first leader on 1.8. " +
			"The partition is unavailable during the migration, which takes long if it stores many invocations. " +
			"For an upgrade in two stages, first run 1.7.11 or newer with experimental-enable-vqueues = true and " +
			"experimental-enable-vqueues-migration-skip-completed = true on all nodes. " +
			"Do not send delayed calls during either stage, until all partitions have migrated. " +
			"Continue to 1.8 when most completed invocations have expired, at completed_at + completion_retention.",
		plannedActions: actions.List{{
			Kind: actions.Inspect,
			Do: message.New("Count the stored invocations, to estimate the downtime. " +
				"To shorten it, see `restate-lint explain upgrade-caveat`."),
			Command: message.New(`restate sql "SELECT status, count(*) FROM sys_invocation_status ` +
				`WHERE vqueue_id IS NULL GROUP BY status"`),
		}},
		evidence: "Restate release notes 1.8.0; measured in two upgrades from 1.7.12 to 1.8.1",
	},
	{
		id: "state-changes-dropped", since: compat.Release(8, 0), detect: detectPendingMigration, isFollowUp: true,
		isPrecaution: true, isOptional: true, // the step appears in Report.Reminders after the upgrade
		message: "The migration drops state changes from the admin API that are pending, " +
			"so do not make any until the upgrade is complete.",
		plannedActions: actions.List{actions.ManageServices.Described(
			`Search the server logs for "Ignoring inboxed state mutation", ` +
				"and repeat the state change for each object that is named.")},
		evidence: "observed in an upgrade from 1.7.12 to 1.8.1",
	},
	{
		id: "backing-off-hidden", since: compat.Release(8, 0), fixed: compat.Release(8, 2),
		detect: detectPendingMigration, isOptional: true,
		message: "After the migration, sys_invocation shows failing invocations as ready instead of backing-off, " +
			"and without last_failure.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"If alerts or queries look for backing-off or last_failure in sys_invocation, " +
				"point them at sys_vqueues.")},
		evidence: "observed in an upgrade from 1.7.12 to 1.8.1",
	},
	{
		id: "delayed-calls-order", since: compat.Release(8, 0), detect: detectPossibleServices, isOptional: true,
		message: "Unlike 1.7.12, Restate 1.8 runs delayed calls that fall due within one second " +
			"in the order in which they were sent.",
		evidence: "observed with 1.7.12 and 1.8.1",
	},
	{
		id: "invocations-limit", since: compat.Release(8, 0), detect: detectCustomInvocationLimit,
		message: "Since 1.8, worker.invoker.concurrent-invocations-limit applies to the whole node " +
			"instead of each partition.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"Multiply worker.invoker.concurrent-invocations-limit by the number of partitions on a " +
				"node, or remove the setting. The default is 24000.")},
		evidence: "Restate release notes 1.8.0; not measured",
	},
	{
		id: "old-protocols", since: compat.Release(8, 0), detect: detectOldProtocols,
		question: "Whether a deployment uses service protocol 3 or older, whose invocations fail on Restate 1.8.",
		message:  "Invocations that started with service protocol 3 or older fail on 1.8 (RT0020).",
		plannedActions: actions.List{{
			Kind: actions.ManageServices,
			Do: message.New("List the invocations that use service protocol 3 or older. " +
				"Wait for them to complete, or cancel them."),
			Command: message.New(`restate sql "SELECT id, target FROM sys_invocation_status ` +
				`WHERE pinned_service_protocol_version <= 3"`),
		}},
		evidence: "Restate release notes 1.8.0; not measured",
	},
	{
		id: "grace-period", since: compat.Release(8, 2), detect: detectReplicatedPartitions, isOptional: true,
		message: "When a node fails, its partitions get new replicas after 5 minutes instead of within seconds.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"If you need new replicas immediately, " +
				"set admin.reconfiguration-grace-period = \"0s\" in restate.toml.")},
		evidence: "restatedev/restate #5765; not measured",
	},
	{
		id: "invocation-status-column", since: compat.Release(8, 2), detect: detectPossibleServices, isOptional: true,
		message: "Until all nodes run 1.8.2 or newer, `restate invocations` fails, " +
			"and so does a query that shows the column status of sys_invocation.",
		evidence: "Restate release notes 1.8.2; not measured",
	},
	{
		id: "snapshots-end", since: cluster.DefaultSnapshotInterval.Since(), detect: detectZeroInterval,
		message: "From Restate 1.8.2 on, a snapshot-interval of zero turns automatic snapshots off, " +
			"even with snapshot-interval-num-records. The logs are then no longer trimmed.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"Remove worker.snapshots.snapshot-interval on all workers, or set it to a duration above zero.")},
		evidence: "Restate's source code; not measured",
	},
	{
		id:             "journal-v1-option",
		since:          compat.Release(8, 2),
		detect:         settingEnabled("experimental-enable-retire-journal-v1"),
		message:        "With experimental-enable-retire-journal-v1, " + journalV1Consequence,
		plannedActions: drainOldInvocations,
		evidence:       "restatedev/restate #3184; not measured",
	},
	{
		id: "journal-v1", since: compat.Release(9, 0), detect: detectOldProtocols,
		message:        "On 1.9, " + journalV1Consequence,
		plannedActions: drainOldInvocations,
		evidence:       "restatedev/restate #3184; not measured",
	},
}

const journalV1Consequence = "every unfinished invocation that started with service protocol 3 or older is " +
	"permanently terminated."

var drainOldInvocations = actions.List{{
	Kind: actions.ManageServices,
	Do:   message.New("List the affected invocations. Wait for them to complete, or cancel them."),
	Command: message.New(`restate sql "SELECT id, target, status, pinned_deployment_id FROM sys_invocation ` +
		`WHERE status != 'completed' AND pinned_service_protocol_version < 4"`),
}}

// rollbackHazards are the hazards that apply to rollbacks. The operator can pass their ids to the
// flag --uses, to declare that a hazard applies. The table does not say which releases support a
// feature or an experimental option: package compat does.
var rollbackHazards = []hazard{
	{
		id: "latest-json-v2", since: compat.Release(6, 0), isBlocker: true, detect: detectV2SnapshotPointers,
		question: "Whether the snapshot repository uses the V2 format, in which older releases find no snapshots.",
		message: "The snapshot repository uses the V2 format of latest.json. " +
			"Older releases cannot find the latest snapshots.",
		evidence: "Restate release notes 1.7.0; not measured",
	},
	{
		id: "multi-db-layout", since: compat.Release(7, 0), isBlocker: true, detect: detectMultiDBLayout,
		question: "Whether each partition has its own database, which older releases would ignore.",
		message:  "Each partition has its own database. Older releases ignore these databases and start empty.",
		evidence: "restatedev/restate #4789; not measured",
	},
	{
		id: "kafka-clusters", since: compat.Release(7, 0), detect: detectRegisteredKafkaClusters,
		question: "Whether Kafka clusters were created through the admin API. Older releases would erase them.",
		message: "Older releases ignore Kafka clusters that were created through the admin API, so their " +
			"subscriptions stop. The next change to the schema registry erases these Kafka clusters permanently.",
		plannedActions: actions.List{actions.EditConfiguration.Described(
			"Copy each Kafka cluster with its properties into [[ingress.kafka-clusters]] in the " +
				"restate.toml that the older release will use.")},
		evidence: "observed in a rollback from 1.7.12 to 1.6.2",
	},
	{
		id: "partition-policies", since: compat.Release(7, 3), detect: detectPartitionPolicies,
		question: "Whether leaders or replicas are frozen or pinned. Older releases would discard that.",
		message:  "Partition leaders or replicas are frozen or pinned. Older releases discard these policies.",
		plannedActions: actions.List{{
			Kind:    actions.Inspect,
			Do:      message.New("Write down the partition policies, and set them again after the next upgrade."),
			Command: message.New("restatectl partitions list"),
		}},
		evidence: "Restate release notes 1.7.0, 1.7.3; restatedev/restate #5137; not measured",
	},
	{
		id: "tls", since: cluster.NodeTLS.Since(), isBlocker: true, detect: detectHTTPSPeers,
		question: "Whether a node advertises an https:// address, which needs a release with TLS.",
		message:  "The nodes use https:// addresses, which need TLS. The first release known to have TLS is 1.7.4.",
		plannedActions: actions.List{
			actions.ChooseRelease.Described("Stay on 1.7.4 or newer, or first take the cluster off TLS: " +
				"change tls.mode from require to prefer on all nodes, and then to allow, " +
				"with http:// in advertised-address and metadata-client.addresses."),
		},
		evidence: "nodes on 1.6.2 and 1.7.2 could not connect to peers at https://; 1.7.3 was not measured",
	},
	{
		id: "metadata-in-gcs", since: cluster.MetadataInGCS.Since(), isBlocker: true, detect: detectMetadataInGCS,
		question: "Whether the metadata is stored at gs://, with which older releases do not start.",
		message:  "The metadata is stored at gs://. Older releases support only s3://, and exit when they start.",
		evidence: "Restate release notes 1.8.0; observed with 1.7.12",
	},
	{
		id: compactSchemaID, since: compat.Release(8, 0), isBlocker: true, detect: detectCompactSchema,
		message: "The schema registry is stored in the encoding of 1.8. " +
			"Older releases cannot read it, so no partition would start.",
		evidence: "Restate 1.8.1 with this encoding, then all nodes on 1.7.12: " +
			"no partition started until all ran 1.8.1 again",
	},
	{
		id: "schema-in-bilrost-soon", since: compat.Release(8, 0), isBlocker: true, detect: detectPendingCompactSchema,
		question: "Whether a node is set to write the schema registry in an encoding that older releases cannot read.",
		message: "The next change to the schema registry will store it in the encoding of 1.8, " +
			"which older releases cannot read.",
		plannedActions: actions.List{
			actions.RestartWithChange.Described("Remove experimental-enable-schema-bilrost-encoding from " +
				"restate.toml on all nodes, and restart the nodes."),
			captureAgain[0],
		},
		evidence: "Restate release notes 1.8.0; not measured",
	},
}
