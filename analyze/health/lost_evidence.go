package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// LostEvidence is a request of the capture that failed, and without which some claims are unknown.
type LostEvidence struct {
	// Request names the request, such as "`restatectl status`" or "the query for log server status".
	Request string `json:"request"`
	// Error is the beginning of the error output. It is empty if rows are missing without a
	// warning.
	Error string `json:"error,omitempty"`
	// MissingNodes are the running nodes whose rows the result lacks. It is empty if the whole
	// request failed.
	MissingNodes []cluster.NodeID `json:"missing_nodes,omitempty"`
	// OutputLost is true if the request reported no error, but its file is missing or damaged.
	OutputLost bool `json:"output_lost,omitempty"`
	// Command is the shell command that repeats the request.
	Command string `json:"command"`
	// Unknown are the claims that need the result, in the order of Claims.
	Unknown []Claim `json:"unknown"`

	kind            documents.Kind
	explained       bool // see isExplainedByFault
	mayRefuteOutage bool // see Requirement
}

// Describe returns a clause that names the request and how it failed.
func (l *LostEvidence) Describe() string {
	if len(l.MissingNodes) > 0 {
		return wording.JoinAnd(l.MissingNodes) + " did not respond to " + l.Request
	} else if l.OutputLost {
		return l.Request + " has no readable output"
	}
	return l.Request + " failed"
}

// IsExplainedByFault reports whether the result lacks only rows that a known fault of the cluster
// withheld, such as a broken link.
func (l *LostEvidence) IsExplainedByFault() bool { return l.explained }

// LostEvidenceFor returns the failed requests that leave claim unknown, or nil if there are none.
func (st *Status) LostEvidenceFor(claim Claim) (list []LostEvidence) {
	for _, lost := range st.LostEvidence {
		if slices.Contains(lost.Unknown, claim) {
			list = append(list, lost)
		}
	}
	return list
}

// LacksEvidence reports whether a failed request leaves claim unknown.
func (st *Status) LacksEvidence(claim Claim) bool { return st.LostEvidenceFor(claim) != nil }

// LacksRowsOf reports whether the lost evidence includes the rows of node id in table.
func (st *Status) LacksRowsOf(table documents.Kind, id cluster.NodeID) bool {
	return slices.ContainsFunc(st.LostEvidence, func(lost LostEvidence) bool {
		return lost.kind == table && (len(lost.MissingNodes) == 0 || slices.Contains(lost.MissingNodes, id))
	})
}

// DescribeLostEvidence returns a clause about the failed requests that leave claim unknown, such as
// "`restatectl status` failed". It returns "" if there are none.
func (st *Status) DescribeLostEvidence(claim Claim) string {
	lost := st.LostEvidenceFor(claim)
	// With clock skew, the rows of healthy nodes are missing. Naming them would suggest a second fault.
	hasClockSkew := len(st.NodesWith(FaultClockSkew))+len(st.NodesWith(FaultConsideredDead)) > 0
	onlyLacksRows := !slices.ContainsFunc(lost, func(l LostEvidence) bool { return len(l.MissingNodes) == 0 })
	if len(lost) > 0 && hasClockSkew && onlyLacksRows {
		return lost[0].Request + " returned only partial results"
	}
	return describeAll(lost)
}

func describeAll(lost []LostEvidence) string {
	switch len(lost) {
	case 0:
		return ""
	case 1:
		return lost[0].Describe()
	case 2:
		if len(lost[0].MissingNodes) > 0 && slices.Equal(lost[0].MissingNodes, lost[1].MissingNodes) {
			return lost[0].Describe() // the missing nodes are the common cause
		}
		return lost[0].Describe() + ", and " + lost[1].Describe()
	default:
		return lost[0].Describe() + ", and " + wording.Count(len(lost)-1, "other request") + " failed or returned partial results"
	}
}

// isInconclusive decides Status.Inconclusive.
func (st *Status) isInconclusive() bool {
	// Any lost request counts: a missing uptime or replica set can hide a replica that is stuck
	// behind a trim gap.
	if st.Data == DataUnknown && len(st.LostEvidence) > 0 {
		return true
	}
	if st.Service != ServiceUnknown || slices.ContainsFunc(st.Conditions, func(c Condition) bool { return c.Cause == causeReleaseTooOld }) {
		return false
	}
	s := st.evidence.Capture
	hasFailures := len(s.FailedRequests()) > 0 || len(integrity.FailedRereads(s)) > 0
	return st.LacksEvidence(ClaimAvailable) || s.NoResponseReason() != "" ||
		s.WasRequested(documents.LiveProcessors) && (st.Basis == Observed && s.Logs != nil || hasFailures)
}

// findLostEvidence returns the failed requests of the capture whose evidence some claim needs, in
// the order of Requirements. Of several failed requests of one kind, it returns only the first.
func (st *Status) findLostEvidence() (list []LostEvidence) {
	e := st.evidence
	if e.Capture.NoResponseReason() != "" {
		return nil // the headline names the one cause of all failed requests
	}
	requests := slices.Concat(e.Capture.FailedRequests(), integrity.FailedRereads(e.Capture), silentFailures(e))
	for _, requirement := range Requirements {
		for _, kind := range requirement.Sources {
			failed := st.firstLoss(requests, kind, requirement)
			if failed == nil {
				continue
			}
			i := slices.IndexFunc(list, func(lost LostEvidence) bool { return lost.kind == kind })
			if i < 0 {
				i, list = len(list), append(list, newLostEvidence(e, failed))
			}
			list[i].mayRefuteOutage = list[i].mayRefuteOutage || requirement.mayRefuteOutage
			list[i].Unknown = filter(Claims, func(claim Claim) bool {
				needed := slices.Contains(requirement.NeededBy, claim) && !(claim == ClaimAvailable && list[i].explained)
				return needed || slices.Contains(list[i].Unknown, claim)
			})
		}
	}
	return list
}

// maxFailuresPerKind limits how many failed requests of one kind are examined. The capture script
// sends each probe to at most 100 nodes.
const maxFailuresPerKind = 128

// firstLoss returns the first of failures that has the given kind and loses the evidence of
// requirement, or nil.
func (st *Status) firstLoss(failures []evidence.FailedRequest, kind documents.Kind, requirement Requirement) *evidence.FailedRequest {
	examined := 0
	for i := range failures {
		if failures[i].Kind != kind {
			continue
		}
		if examined++; examined > maxFailuresPerKind || requirement.isLost(st, &failures[i]) {
			return &failures[i]
		}
	}
	return nil
}

// queryNames describe the queries of the tables whose names do not say what they contain.
var queryNames = map[documents.Kind]string{
	documents.LiveLoglets:    "the query for log server status",
	documents.LiveProcessors: "the query for partition status",
}

// newLostEvidence describes a failed request. The command is built from constants and checked
// values, because the commands in a capture record are untrusted.
func newLostEvidence(e *sim.ClusterEvidence, failed *evidence.FailedRequest) LostEvidence {
	lost := LostEvidence{kind: failed.Kind, Error: failed.ErrorText, OutputLost: failed.OutputLost}
	for _, id := range failed.MissingNodes {
		if node := e.Node(id); node != nil && node.Running == sim.Yes {
			lost.MissingNodes = append(lost.MissingNodes, id)
		}
	}
	lost.explained = isExplainedByFault(e, failed.Kind, lost.MissingNodes)
	address := "ADDRESS"
	if node := e.Node(failed.Through); node != nil && message.IsShellSafeAddress(string(node.Address)) {
		address = string(node.Address)
	}
	switch table, isTable := failed.Kind.Table(); {
	case failed.Kind == documents.LiveConfig: // the values may be secrets
		lost.Request, lost.Command = "the query for node settings", "restatectl sql 'SELECT DISTINCT plain_node_id FROM config'"
	case isTable:
		lost.Request = cmp.Or(queryNames[failed.Kind], "the query of the "+table+" table")
		lost.Command = "restatectl sql 'SELECT * FROM " + table + "'"
	case failed.Kind.IsStored():
		lost.Request, lost.Command = "the request for "+failed.Key, "restatectl metadata get --key "+failed.Key
	case failed.Kind == evidence.FinalVersionRequest:
		lost.Request, lost.Command = "the second request for "+failed.Key, "restatectl metadata get --key "+failed.Key
	case failed.Kind == evidence.StatusRequest:
		lost.Request, lost.Command = "`restatectl status`", "restatectl status"
	case failed.Kind == evidence.MetadataServersRequest:
		lost.Request, lost.Command = "`restatectl metadata-server list-servers`", "restatectl metadata-server list-servers"
	case failed.Kind == evidence.LivenessProbe:
		lost.Request = "the liveness query to " + failed.Through.String()
		lost.Command = "restatectl --address " + address + " sql 'SELECT plain_node_id, state FROM nodes'"
	case failed.Kind == evidence.LinkProbe:
		lost.Request = "the connectivity query to " + failed.Through.String()
		lost.Command = "restatectl --address " + address + " sql 'SELECT DISTINCT plain_node_id FROM config'"
	case failed.Kind == evidence.StoreProbe:
		lost.Request = "the metadata request through " + failed.Through.String()
		lost.Command = "restatectl --single-address " + address + " metadata get --key nodes_config"
	default:
		capture := message.New("restate-lint capture --snapshots BUCKET | sh").RedirectTo("capture.tar")
		lost.Request, lost.Command = "the listing of the snapshot repository", capture.SparingInputs(e.Capture.Snapshot).String()
	}
	return lost
}

// lostAvailabilityEvidence returns the failed requests without which the status cannot state that
// the cluster is available. If the caller assumed the failure of a running node, that statement is
// a prediction, which needs more evidence.
func (a *assessor) lostAvailabilityEvidence() []LostEvidence {
	if a.status.hasAssumedFailures {
		return filter(a.status.LostEvidenceFor(ClaimFaultTolerant), func(lost LostEvidence) bool { return !lost.explained })
	}
	return filter(a.status.LostEvidenceFor(ClaimAvailable), func(lost LostEvidence) bool { return !a.concernsNoLeader(&lost) })
}

// isExplainedByFault reports whether a result lacks only rows that a fault of the cluster withheld:
// the link to their node is broken, or the nodes consider each other dead because of clock skew.
// Such a result is an observation, from which the scenarios derive the availability.
func isExplainedByFault(e *sim.ClusterEvidence, table documents.Kind, missing []cluster.NodeID) bool {
	hasProgress := e.Capture.Progress != nil
	if len(missing) == 0 {
		// Only admin nodes serve SQL. Without one, the ingress reads take the place of these
		// tables.
		return hasProgress && (table == documents.LiveLoglets || table == documents.LiveConfig) &&
			!slices.ContainsFunc(e.NodeStates, func(n sim.Node) bool { return n.Running == sim.Yes && n.HasRole(cluster.RoleAdmin) })
	}
	if slices.ContainsFunc(e.NodeStates, func(n sim.Node) bool { return n.ClockSkewed }) {
		return true
	}
	// An unreliable connection is explanation enough for settings, but not for state that the same
	// fault may have changed, unless the capture observed that state in another way.
	anyFailureExplains := hasCompleteSamples(e.Capture) || table == documents.LiveConfig || len(e.ConnectedGroups()) > 1 ||
		e.Capture.Record != nil && len(e.UnreachablePeers(e.Capture.Record.Node)) > 0
	return !slices.ContainsFunc(missing, func(id cluster.NodeID) bool {
		return e.Node(id).FailureReason == "" || !anyFailureExplains && len(e.UnreachablePeers(id)) == 0
	})
}
