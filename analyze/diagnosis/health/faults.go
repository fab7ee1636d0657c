package health

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// The kinds of impairment: the reasons why a running node is not dependable. A node can have
// several: see assessor.faultsOf.
const (
	// FaultGenerationReused means that the node runs under a generation whose shutdown its peers
	// have recorded, so that they refuse its connections until it restarts.
	FaultGenerationReused Kind = "generation-reused"
	// FaultClockSkew means that peers can connect to the node but consider it dead, and that
	// timestamps or a server log show clock skew.
	FaultClockSkew Kind = "clock-skew"
	// FaultConsideredDead means that peers can connect to the node but consider it dead, and that
	// the capture does not show why.
	FaultConsideredDead Kind = "considered-dead"
	// FaultPartitioned means that a network partition separates the node from the largest
	// component, or that no component is the largest.
	FaultPartitioned Kind = "partitioned"
	// FaultUnreachable means that the node is running but peers cannot connect to it: its
	// advertised address is wrong, or a link is broken.
	FaultUnreachable Kind = "unreachable"
	// FaultWritesRejected means that the node's log server rejects writes because its disk was full
	// or failed. It does so until it is restarted. The rule node-disk-full reports it.
	FaultWritesRejected Kind = "writes-rejected"
	// FaultReadOnlyOption means that the node's log server rejects writes because it runs with the
	// option log-server.read-only.
	FaultReadOnlyOption Kind = "read-only-option"
	// FaultUnprovisioned means that the node is a voter, but its metadata server has no data and
	// waits to be provisioned.
	FaultUnprovisioned Kind = "unprovisioned"
	// FaultNoLogServerRole means that the node is in the nodeset of an open segment, but runs
	// without the log-server role.
	FaultNoLogServerRole Kind = "no-log-server-role"
	// FaultMetadataStandby means that the node's metadata server lost its data and is on standby,
	// although its peers still count it as a member.
	FaultMetadataStandby Kind = "metadata-standby"
	// FaultStoreUnreachable means that the node cannot reach the external metadata store, while
	// other nodes can.
	FaultStoreUnreachable Kind = "store-unreachable"
	// FaultAwaitingStore means that the node has restarted, and has not joined the cluster because
	// it cannot read the metadata store, while other nodes can.
	FaultAwaitingStore Kind = "awaiting-store"
	// FaultHanging means that the node accepts connections, but some or all requests time out.
	FaultHanging Kind = "hanging"
	// FaultStalled means that the node responds, but its log server has not stored a record that it
	// had accepted 3 s earlier.
	FaultStalled Kind = "stalled"
	// FaultFlaky means that the node responds intermittently.
	FaultFlaky Kind = "flaky"
	// FaultUnreachableFromClient means that the node did not respond at its advertised address,
	// although the capturing machine has a route to it. Without a route, only evidence is lost.
	FaultUnreachableFromClient Kind = "unreachable-from-client"
	// FaultUnexplained means that a request to the node failed with an unrecognized error.
	FaultUnexplained Kind = "unexplained"
)

// A faultText holds the wording for a fault. See Kind.Describe and Kind.Label.
type faultText struct {
	fault       Kind
	description message.Template
	label       string
}

// faultTexts lists the wording of all faults, in the order in which the headline mentions them.
var faultTexts = []faultText{
	{FaultUnprovisioned, "{runs|run} without {its|their} data, and {waits|wait} to be provisioned", "empty disk"},
	{FaultGenerationReused, "{is|are} running, but rejected by {its|their} peers for using a stale generation",
		"reused node id"},
	{FaultClockSkew, "{is|are} running, but {its|their} peers consider {it|them} dead because of clock skew",
		"clock skew"},
	{FaultConsideredDead, "{accepts|accept} connections, but {its|their} peers consider {it|them} dead",
		"considered dead"},
	{FaultPartitioned, "{is|are} running, but affected by a network partition", "network partition"},
	{FaultUnreachable, "{is|are} running, but unreachable from other nodes", "unreachable"},
	{FaultWritesRejected, "{rejects|reject} log writes because {its disk|their disks} filled up or failed",
		"disk full"},
	{FaultReadOnlyOption, "{rejects|reject} log writes because of the option log-server.read-only", "read-only option"},
	{FaultNoLogServerRole, "{lacks|lack} the log-server role, but nodesets still reference {it|them}", "no log server"},
	{FaultMetadataStandby, "{is|are} on standby and {does|do} not vote in the metadata store", "metadata standby"},
	{FaultAwaitingStore, "{is|are} running, but cannot reach the metadata store to join the cluster", "not joined"},
	{FaultStoreUnreachable, "cannot reach the metadata store, although other nodes can", "no metadata access"},
	{FaultHanging, "{accepts|accept} connections, but requests to {it|them} time out", "timing out"},
	{FaultStalled, "{responds|respond}, but {takes|take} over 3 seconds to store log records", "stalled log server"},
	{FaultFlaky, "{responds|respond} only intermittently", "flaky"},
	{FaultUnreachableFromClient, "{is|are} running, but did not respond at {its|their} advertised {address|addresses}",
		"client cannot connect"},
	{FaultUnexplained, "failed to respond to {a request|requests} for an unknown reason", "request failed"},
}

// impairmentKinds returns the rows of kindTable for impaired nodes.
func impairmentKinds() []kindTraits {
	return lists.Map(faultTexts, func(known faultText) kindTraits {
		return kindTraits{
			kind: known.fault, topic: lint.TopicFault, service: Degraded, isFault: true,
			sentence: sayFault(known.description),
		}
	})
}

func (k Kind) text() faultText {
	if i := slices.IndexFunc(faultTexts, func(known faultText) bool { return known.fault == k }); i >= 0 {
		return faultTexts[i]
	}
	return faultText{}
}

// Describe returns a verb phrase for an impairment, to follow the names of the given number of
// nodes.
func (k Kind) Describe(nodes int) string {
	return k.text().description.Inflect(nodes)
}

// Label returns a name of up to three words for an impairment, or "" for any other kind.
func (k Kind) Label() string { return k.text().label }

// IsImpairment reports whether the kind is a reason why a running node is not dependable.
func (k Kind) IsImpairment() bool { return k.text().fault != "" }

// ImpairmentsOf returns the reasons why a node is in Impaired, the most urgent first.
func (st *Status) ImpairmentsOf(id cluster.NodeID) (kinds []Kind) {
	for i := range st.Conditions {
		if c := &st.Conditions[i]; c.Kind.IsImpairment() && slices.Contains(c.Nodes, id) {
			kinds = append(kinds, c.Kind)
		}
	}
	return kinds
}
