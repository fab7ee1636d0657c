package health

import (
	"slices"

	"restate-lint/analyze/integrity"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// Assess returns the status of a captured cluster. The nodes assumedDown are treated as failed, in
// addition to those that the capture shows as down. Ids that are not registered are ignored.
//
// Additional failures never improve the status, with one measured exception. A partition whose log
// is writable but cannot be sealed becomes unavailable if the cluster controller can replace its
// dead replicas, and stays available if the controller cannot, for lack of a metadata quorum or of
// workers.
func Assess(s *evidence.Capture, assumedDown ...cluster.NodeID) *Status {
	return AssessEvidence(sim.NewEvidence(s), assumedDown...)
}

// AssessEvidence is like Assess, but reuses the evidence that was already derived from a capture.
func AssessEvidence(e *sim.ClusterEvidence, assumedDown ...cluster.NodeID) *Status {
	st := &Status{
		FaultTolerance:   ToleranceUnknown,
		Data:             DataUnknown,
		Basis:            MetadataOnly,
		Unresponsive:     []cluster.NodeID{},
		Metadata:         Metadata{State: Unknown},
		Logs:             newGroup[cluster.LogID](),
		Partitions:       newGroup[cluster.PartitionID](),
		SnapshotCoverage: SnapshotCoverage{Missing: []cluster.PartitionID{}, Unknown: []cluster.PartitionID{}},
		SealedLogs:       logsWhere(e.Capture, func(id cluster.LogID) bool { return e.TailSegment(id).Kind == snapshots.SealMarker }),
		StoreDefects:     integrity.StoreDefects(e.Capture),
		evidence:         e,
	}
	switch _, listed := e.EffectiveNodes.UnreadableIDs(); {
	case len(st.StoreDefects) > 0 && (e.Capture.Nodes == nil || st.HasStoreDefect(integrity.StoreForeign)):
		st.add(Condition{Kind: NotAssessed, Cause: causeStoreDefective})
		st.addStoreDefects()
	case e.Capture.Nodes == nil:
		st.addReasonWithoutNodes(e.Capture)
		st.Data = st.dataEvidence.conclude(st.assessPartitionData())
		st.addDataRisks()
		st.LostEvidence = st.findLostEvidence()
	case integrity.ClusterMismatch(e.Capture) != nil:
		st.add(Condition{Kind: NotAssessed, Cause: CauseMixedClusters})
	case HasUnparsedTopology(e.Capture):
		st.add(Condition{Kind: NotAssessed, Cause: causeNotUnderstood})
	case !listed:
		st.add(Condition{Kind: NotAssessed, Cause: causePartlyReadable})
	default:
		newAssessor(st, assumedDown).assess()
	}
	if len(st.LostEvidence) > 0 {
		st.add(Condition{Kind: RequestsFailed, Requests: st.LostEvidence})
	}
	st.conclude()
	st.Inconclusive = st.isInconclusive()
	return st
}

// HasUnparsedTopology reports whether a newer release wrote a value about nodes, logs or partitions
// that did not parse. A simulation would take it for an absent zone, replica or replication.
func HasUnparsedTopology(s *evidence.Capture) bool {
	return slices.ContainsFunc([]documents.Kind{
		documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata,
	}, s.HasUnparsedValue)
}

// newAssessor returns the assessor for a capture with a complete nodes configuration. It records in
// st which nodes are up, and how they are connected.
func newAssessor(st *Status, assumedDown []cluster.NodeID) *assessor {
	e := st.evidence
	if e.HasLivenessData {
		st.Basis = Observed
	}
	st.Scenarios, st.AssumedDown = e.Scenarios().Without(assumedDown...), assumedDown
	a := &assessor{
		snapshot:     e.Capture,
		evidence:     e,
		status:       st,
		unresponsive: make(nodeSet),
		copies:       findLogCopies(e),
		backingOff:   logsWhere(e.Capture, e.IsSequencerInBackoff),
	}
	for i := range e.NodeStates {
		if node := &e.NodeStates[i]; node.Running != sim.Yes || slices.Contains(assumedDown, node.ID) {
			a.unresponsive[node.ID], a.status.hasAssumedFailures = true, a.status.hasAssumedFailures || node.Running == sim.Yes
			st.Unresponsive = append(st.Unresponsive, node.ID)
		}
	}
	st.PossiblyRunning = a.nodesWhere(func(n *sim.Node) bool { return a.unresponsive[n.ID] && a.isPossiblyRunning(n) })
	groups := filter(e.ConnectedGroups(), func(group []cluster.NodeID) bool { return slices.ContainsFunc(group, st.IsUp) })
	for _, group := range groups {
		st.Components = append(st.Components, filter(group, st.IsUp))
	}
	a.isEvenSplit = len(groups) > 1 && e.CompareGroups(groups[0], groups[1]) == 0
	return a
}

// assess decides the states, and then derives the conditions from them. Each step uses the results
// of the steps before it, and none revises them.
func (a *assessor) assess() {
	st, e := a.status, a.evidence
	a.addImpairedNodes()
	st.LostEvidence = st.findLostEvidence()
	a.decideStates()
	st.PartitionsUnobserved = e.HasLivenessData && (e.Capture.Live == nil || len(e.Capture.Live.Processors) == 0) &&
		slices.ContainsFunc(e.EffectivePartitions, func(p snapshots.Partition) bool {
			return !e.RespondedToRead(p.ID) && e.ObservedAvailability(p.ID) == sim.Unknown
		})
	a.assessData()
	a.recordObservations()

	a.addOutages()
	a.addUnknownAvailability()
	a.addLogFaults()
	st.addStoreDefects()
	a.addNodeFaults()
	a.addUnprovenAllClear()
	if a.hasOnlyDataDirs() {
		st.add(Condition{Kind: OnlyDataDirs})
	}
	st.addDisputes()
	st.addMissingCopies(a.copies)
	st.addDataRisks()
	st.FaultTolerance = a.faultTolerance()
	a.addRedundancy()
	a.addScope()
}
