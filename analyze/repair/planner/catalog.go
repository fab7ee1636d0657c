package planner

import (
	_ "embed"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
)

// catalog lists all actions. Steps are ordered by phase, and within a phase as listed, so the order
// of these lists and of their entries matters. Each list has whole phases, in a file catalog_*.go.
// The comment on an entry says when the action applies, and which fields of message.Args it uses.
var catalog = slices.Concat(
	storeActions,
	accessActions,
	connectivityActions,
	nodeStartActions,
	nodeRepairActions,
	serviceActions,
	drainActions,
	trimActions,
	finishActions,
)

// Warnings that several actions share.
const (
	neverEmptyWarning   = "Never use an empty data directory: records would be lost."
	onlyWithDataWarning = "Do this only if you have the original data directory. Otherwise records are lost."
	keepRunningWarning  = "Keep {nodes} running until this step is done."
	noRestartWarning    = "Do not restart a running node while the network is split: " +
		"that can cause or widen an outage."
)

// Verifications that several actions share. Some restatectl commands exit with status 0 when they
// fail, so the operator has to read their output.
const (
	verifyReconfigured = "The output has no ERROR. The command exits with 0 even if it fails."
	verifySnapshotted  = `It prints "Snapshot created" for each partition. It exits with 0 even if it fails. ` +
		awaitUpload
	awaitUpload          = `If it prints "export in progress", retry later.`
	verifyNewReplication = "`restatectl logs list` soon shows the new replication for each log."
	verifyNoFault        = "The report on a new capture shows no fault of {nodes}."
	verifyAllHaveLeaders = "`restatectl partitions list` shows a leader for each partition."
	// verifyStarted is the default verification for a step that starts nodes with their data. Each
	// later step that needs those nodes begins with the check actions.StartsSucceeded, which tells the
	// operator to skip that step if they are not up.
	verifyStarted = "`restatectl status` shows an UPTIME for {nodes}. " +
		"If not, read {its server log|their server logs}, and skip each step that needs {any}."
	// The next three verifications are for starts on which all later steps depend.
	verifyAllStarted = "`restatectl status` shows an UPTIME for each node. " + ifNotStarted
	verifyAdded      = "`restatectl status` shows an UPTIME for each new node. " + ifNotStarted
	ifNotStarted     = "If not, read the node's server log before you go on."
	// verifyAllPeersAccept is the verification for a node that starts with a previously removed id.
	// Measured with Restate 1.7.12: a peer that had restarted accepted the id at once, and another
	// refused it, which looked like a broken link. Requests failed until the node was restarted once
	// more.
	verifyAllPeersAccept = "A new capture shows that all peers accept {nodes}: its report has no fault of " +
		"{that node|these nodes}, and no broken link to {it|them}. If it has, restart {the|that} node again. " +
		"Do not rely on one peer: those that have restarted accept the id sooner."
)

// Instructions and commands that are used more than once.
const (
	statusCommand    = "restatectl status"
	destinationQuery = `restatectl sql "SELECT plain_node_id, value FROM config ` +
		`WHERE key = 'worker.snapshots.destination'"`
	endpointQuery = `restatectl sql "SELECT plain_node_id, value FROM config ` +
		`WHERE key = 'worker.snapshots.aws-endpoint-url'"`
	livenessQuery       = "sql 'SELECT plain_node_id, state FROM nodes'"
	peerQuery           = "restatectl --address {} " + livenessQuery
	listLogsCommand     = "restatectl logs list"
	snapshotAllCommand  = "restatectl snapshots create " + SnapshotTimeoutOption
	snapshotCommand     = "restatectl snapshots create{partition args} " + SnapshotTimeoutOption
	trimCommand         = "restatectl snapshots create{partition args} --trim-log " + SnapshotTimeoutOption
	describeLogsCommand = "restatectl logs describe --all"
	// listNodesetsCommand also shows removed members, which describeLogsCommand omits.
	listNodesetsCommand = "restatectl sql 'SELECT log_id, base_lsn, nodeset FROM logs ORDER BY 1, 2'"
	probeCommand        = "restatectl --address {} status"
	probeInstruction    = "Query {nodes} from your machine and from another node. " +
		"A node that responds is running, but isolated: "
	killHungInstruction     = "If its process runs and does not respond, kill it."
	keepStoppedInstruction  = "keep {it|them} stopped, so that no supervisor restarts {it|them}."
	ifDiskIsLostInstruction = "Only if {any} cannot start because its disk is lost or corrupt: " +
		"keep what is left of that disk, and follow the steps that this command prints."
	killInvocationCommand  = "restate invocations kill "
	allowEmptyDiskCommand  = "restatectl nodes set-storage-state --nodes {ids} --storage-state provisioning --force"
	returningIDInstruction = "Peers reject a reused node id at first. " +
		"Restart {the|each} node until they accept it, which can take several restarts."
	checkCaptureCommand = "restate-lint check " + newCapture
	removableCommand    = "restate-lint removable {ids} " + newCapture
)

// provedActions lists the actions that an operator carried out in a recorded run on a real cluster,
// one on each line. A test of internal/testing/recording derives the file from the recordings.
//
//go:embed proved.txt
var provedActions string

// untestedNotice ends the instruction of an action for which IsUntested is true.
const untestedNotice = "This step is untested."

// IsPassive reports whether the action leaves the running cluster as it is: the operator only
// looks, waits, saves or edits files, or redirects clients.
func IsPassive(kind actions.Kind) bool {
	entry := definitions[kind]
	return entry != nil && entry.isPassive
}

// Recaptures reports whether step asks for a new capture, whose report can continue the repair.
func Recaptures(step actions.Step) bool {
	entry := definitionOf(step.Action)
	return entry.recaptures || entry.readsNewCapture
}

// IsUntested reports whether the action changes a cluster, and no recorded run has proved it. Its
// steps say so.
func IsUntested(kind actions.Kind) bool {
	return !definitionOf(kind).isPassive && !slices.Contains(strings.Fields(provedActions), string(kind))
}
