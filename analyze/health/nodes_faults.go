package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// The kinds of impairment: the reasons why a running node is not dependable. A node can have
// several: see assessor.faultsOf.
const (
	// FaultGenerationReused means that the node runs under a generation whose shutdown its peers
	// have recorded, so that they refuse its connections until it restarts.
	FaultGenerationReused Kind = "generation-reused"
	// FaultClockSkew means that peers can connect to the node but consider it dead, and that
	// timestamps or a server log suggest clock skew. Overload can leave the same timestamps.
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
	// FaultWritesRejected means that the node's log server rejects writes because its disk was full or
	// failed. The server keeps rejecting them until it is restarted. The rule node-disk-full reports
	// this fault.
	FaultWritesRejected Kind = "writes-rejected"
	// FaultReadOnlyOption means that the node's log server rejects writes because it runs with the
	// option log-server.read-only.
	FaultReadOnlyOption Kind = "read-only-option"
	// FaultUnprovisioned means that the node is a voter, but its metadata server has no data and
	// waits to be provisioned.
	FaultUnprovisioned Kind = "unprovisioned"
	// FaultNoLogServerRole means that the node runs without the log-server role, although log
	// segments need it: see assessor.isMissedAsLogServer.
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
	// although the capturing machine has a route to it. A missing route is not a fault of the node,
	// and counts only as lost evidence.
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
	{FaultClockSkew, "{is|are} running, but {its|their} peers consider {it|them} dead because of clock skew or overload",
		"skew or overload"},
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

// faultsOf returns the faults of a running node, which can have several: each of its roles, and its
// connections, can fail independently. A failed request counts as a fault only if no other fault
// explains it. inOpenNodeset returns the members of all open segments. flakyCount is the number of
// flaky nodes in the cluster.
func (a *assessor) faultsOf(node *sim.Node, inOpenNodeset func() nodeSet, flakyCount int) (faults []Kind) {
	if node.Running != sim.Yes || node.ConsidersItselfDead {
		return nil
	}
	isolation := a.causeOfIsolation(node)
	if isolation != "" {
		faults = append(faults, isolation)
	}
	if a.capture.Live.RejectsWrites(node.ID) {
		faults = append(faults, a.causeOfRejectedWrites(node.ID))
	}
	// Isolation, rejected writes or flakiness would already explain a stall.
	if node.Stalled && len(faults) == 0 && !node.Flaky {
		faults = append(faults, FaultStalled)
	}
	if a.isMissedAsLogServer(node.ID, inOpenNodeset) {
		faults = append(faults, FaultNoLogServerRole)
	}
	if node.IsMetadataMember() && a.capture.Observations.IsStandby(node.ID) {
		faults = append(faults, FaultMetadataStandby)
	}
	if node.MetadataStoreUnreachable && isolation == "" {
		faults = append(faults, FaultStoreUnreachable)
	}
	if len(faults) > 0 {
		return faults
	}
	if fault := a.causeOfFailedRequests(node, flakyCount); fault != "" {
		return []Kind{fault}
	}
	return nil
}

// isMissedAsLogServer reports whether the given node lacks the log-server role, and should get it.
// That is so for a former log server whose copies an untrimmed segment needs, and for any member of an
// open segment, even if it has only taken the id of a log server. inOpenNodeset returns the members of
// all open segments.
//
// The result is false for a node whose storage state says that its disk is lost or unused, because
// the role does not bring its copies back. It is also false during a metadata migration, which takes
// the role from all nodes for a time.
func (a *assessor) isMissedAsLogServer(id cluster.NodeID, inOpenNodeset func() nodeSet) bool {
	member := a.evidence.EffectiveNodes.Member(id)
	if member.Role != cluster.LacksRole || a.evidence.MigratingMetadata {
		return false
	}
	return a.copies.awaitingRole[id] || !member.State.IsOutOfService() && inOpenNodeset()[id]
}

// causeOfFailedRequests returns the fault that failed requests to a node indicate, or "" if there
// is none. flakyCount is the number of flaky nodes in the cluster.
func (a *assessor) causeOfFailedRequests(node *sim.Node, flakyCount int) Kind {
	switch {
	case node.Flaky && node.FailureReason == evidence.TimedOut:
		return FaultHanging
	// several flaky nodes would indicate packet loss instead
	case node.Flaky && node.FailureReason == evidence.Unreachable && flakyCount == 1:
		return FaultUnreachable
	case node.Flaky:
		return FaultFlaky
	case node.UnreachableFromClient && !node.ClientHasNoRoute:
		return FaultUnreachableFromClient
	// a network partition would explain the failure
	case node.UnexplainedFailure && len(a.status.Components) < 2:
		return FaultUnexplained
	}
	return ""
}

// causeOfRejectedWrites returns the fault of a log server that reports that it accepts no writes.
func (a *assessor) causeOfRejectedWrites(id cluster.NodeID) Kind {
	for _, setting := range a.capture.Live.SettingsOf(evidence.SettingLogServerReadOnly) {
		if setting.Node == id && setting.Value == "true" {
			return FaultReadOnlyOption
		}
	}
	return FaultWritesRejected
}

// causeOfIsolation returns the most specific reason why peers cannot work with a node, or "" if
// they can.
func (a *assessor) causeOfIsolation(node *sim.Node) Kind {
	switch components := a.status.networkGroups; {
	case a.evidence.IsVoter(node.ID) && a.capture.Observations.IsUnprovisioned(node.ID):
		return FaultUnprovisioned
	case node.AwaitsStore:
		return FaultAwaitingStore
	case node.GenerationReused:
		return FaultGenerationReused
	case node.HasWrongAddress && a.evidence.HasLivenessData && len(a.evidence.NodeStates) > 1:
		return FaultUnreachable
	case node.ClockOffsetSeen:
		return FaultClockSkew
	case node.ClockSkewed:
		return FaultConsideredDead
	case a.status.isEvenSplit:
		return FaultPartitioned
	case len(components) > 1 && !slices.Contains(components[0], node.ID):
		// a single isolated node may have a wrong address
		if len(components) == 2 && len(components[1]) == 1 {
			return FaultUnreachable
		}
		return FaultPartitioned
	case !lists.All(a.status.UnreachablePeers(node.ID), a.status.isRejected):
		return FaultUnreachable
	}
	return ""
}

// membersOfOpenNodesets returns the nodes that are in the nodeset of some open segment.
func (a *assessor) membersOfOpenNodesets() nodeSet {
	members := make(nodeSet)
	for log := range a.capture.EffectiveMetadata().Logs.All() {
		if placement := a.evidence.TailSegment(log.ID).Placement; placement != nil {
			for _, id := range placement.Nodeset {
				members[id] = true
			}
		}
	}
	return members
}

// backoffLogs returns the logs whose sequencers are waiting to retry a write. It returns nil if the
// basis is SingleObserver.
func (a *assessor) backoffLogs() []cluster.LogID {
	if a.status.Basis == SingleObserver {
		return nil
	}
	return a.backingOff
}

// isolatedSequencers returns the nodes whose sequencers are waiting to retry a write, although all
// members of their nodesets have been up and healthy throughout. That suggests a network partition
// between the sequencer and the log servers. It omits nodes that are log servers themselves, whose
// backoff may stem from a recent outage of their peers.
func (a *assessor) isolatedSequencers() (nodes []cluster.NodeID) {
	for _, log := range a.backoffLogs() {
		tail := a.evidence.TailSegment(log)
		sequencer := a.evidence.Node(tail.Sequencer.ID)
		if sequencer == nil || sequencer.HasRole(cluster.RoleLogServer) {
			continue
		}
		explainsBackoff := func(id cluster.NodeID) bool {
			return a.isDownOrImpaired(id) || a.mayHaveRestartedDuringBackoff(id, sequencer.ID)
		}
		if !slices.ContainsFunc(tail.Placement.Nodeset, explainsBackoff) {
			nodes = append(nodes, sequencer.ID)
		}
	}
	return lists.SortedUnion(nodes)
}

// maxBackoff bounds how long after the return of a log server a sequencer may still be waiting to
// retry: up to 75 s, measured with Restate 1.8.1, and the duration of a capture.
const maxBackoff = 90 * time.Second

// mayHaveRestartedDuringBackoff reports whether a log server may have been down when a sequencer
// began to back off. That is ruled out if the log server never restarted, or has been up for longer
// than a backoff lasts or than the sequencer's node.
func (a *assessor) mayHaveRestartedDuringBackoff(logServer, sequencer cluster.NodeID) bool {
	if a.evidence.Node(logServer).Generation.Generation <= 1 {
		return false
	}
	sequencerUptime := cmp.Or(a.capture.Observations.Uptime(sequencer), maxBackoff)
	return a.capture.Observations.Uptime(logServer) < min(maxBackoff, sequencerUptime)
}

// unjoinedPeerAddresses returns the addresses of the other metadata servers in the settings of a
// single-node cluster that has auto-provision on. For any other cluster it returns nil. The other
// servers may have provisioned clusters of their own, or may not have started yet.
func (a *assessor) unjoinedPeerAddresses() (others []string) {
	isOn := func(s *evidence.Setting) bool { return s.Value == "true" }
	autoProvisions := slices.ContainsFunc(a.capture.Live.SettingsOf(evidence.SettingAutoProvision), isOn)
	if len(a.evidence.NodeStates) != 1 || !autoProvisions {
		return nil
	}
	ownAddress := strings.TrimSuffix(string(a.evidence.NodeStates[0].Address), "/")
	for _, setting := range a.capture.Live.SettingsOf(evidence.SettingMetadataAddresses) {
		for _, address := range setting.StringList() {
			if strings.TrimSuffix(address, "/") != ownAddress && message.IsShellSafeAddress(address) {
				others = append(others, address)
			}
		}
	}
	return others
}
