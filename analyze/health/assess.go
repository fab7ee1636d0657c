package health

import (
	"slices"
	"sync"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/wording"
)

// Assess returns the status of a captured cluster. The nodes assumedDown are treated as failed, in
// addition to those that the capture shows as down. Ids that are not registered are ignored.
//
// Additional failures never improve the status, with one measured exception. A partition whose log
// is writable but cannot be sealed becomes unavailable if the cluster controller can replace its
// dead replicas, and stays available if the controller cannot, for lack of a metadata quorum or of
// workers.
func Assess(s *snapshots.Snapshot, assumedDown ...cluster.NodeID) *Status {
	return AssessEvidence(sim.NewEvidence(s), assumedDown...)
}

// AssessEvidence is like Assess, but reuses the evidence that was already derived from a capture.
func AssessEvidence(e *sim.Evidence, assumedDown ...cluster.NodeID) *Status {
	return newCaptureFacts(e).assess(assumedDown)
}

// Reassess returns the status of the same capture with the nodes assumedDown treated as failed,
// instead of those that st assumes. The result equals that of AssessEvidence, which is slower. st
// must not have been decoded from a report.
func (st *Status) Reassess(assumedDown ...cluster.NodeID) *Status {
	return st.facts.assess(assumedDown)
}

// captureFacts are the inputs of an assessment that do not depend on assumed failures.
type captureFacts struct {
	evidence     *sim.Evidence
	storeDefects []snapshots.StoreDefect
	// failedRequests include those that failed without reporting an error.
	failedRequests []snapshots.FailedRequest
	// sealedLogs need a new segment for their next write, and the sequencers of backoffLogs are
	// waiting to retry one. Both are in ascending order.
	sealedLogs, backoffLogs []cluster.LogID
	copies                  func() *logCopies
}

func newCaptureFacts(e *sim.Evidence) *captureFacts {
	return &captureFacts{
		evidence:       e,
		storeDefects:   e.Snapshot.StoreDefects(),
		failedRequests: slices.Concat(e.Snapshot.FailedRequests(), silentFailures(e)),
		sealedLogs:     logsWhere(e.Snapshot, func(id cluster.LogID) bool { return e.TailSegment(id).Kind == snapshots.SealMarker }),
		backoffLogs:    logsWhere(e.Snapshot, e.IsSequencerInBackoff),
		copies:         sync.OnceValue(func() *logCopies { return findLogCopies(e) }),
	}
}

func (facts *captureFacts) assess(assumedDown []cluster.NodeID) *Status {
	e := facts.evidence
	st := &Status{
		Service:          ServiceUnknown,
		Data:             DataUnknown,
		Basis:            MetadataOnly,
		Unresponsive:     []cluster.NodeID{},
		Impaired:         []Impairment{},
		Metadata:         Metadata{State: Unknown},
		Logs:             newGroup[cluster.LogID](),
		Partitions:       newGroup[cluster.PartitionID](),
		SnapshotCoverage: SnapshotCoverage{Missing: []cluster.PartitionID{}, Unknown: []cluster.PartitionID{}},
		SealedLogs:       facts.sealedLogs,
		StoreDefects:     facts.storeDefects,
		evidence:         e,
		facts:            facts,
	}
	_, listed := e.EffectiveNodes.UnreadableIDs()
	switch {
	case len(st.StoreDefects) > 0 && (e.Snapshot.Nodes == nil || st.HasStoreDefect(snapshots.StoreForeign)):
		st.describeStoreDefects()
	case e.Snapshot.Nodes == nil:
		st.assessWithoutNodes(e.Snapshot)
		st.LostEvidence = st.findLostEvidence()
	case e.Snapshot.ClusterMismatch() != nil:
		st.Headline = message.New("The capture mixes documents of two clusters, so neither cluster can be assessed.")
		st.details.MixedClusters = true
	case !listed:
		st.Headline = message.New("The nodes configuration is only partly readable. Capture the cluster again.")
	default:
		st.assessCluster(e, assumedDown)
	}
	return st
}

// assessWithoutNodes handles a capture without a nodes configuration. The headline describes what
// the capture contains instead.
func (st *Status) assessWithoutNodes(s *snapshots.Snapshot) {
	if unjoined := serverlog.UnjoinedServers(s.ServerLogs); len(unjoined) > 0 {
		st.Service, st.Headline = Outage, message.New("{} not joined a cluster.", wording.ListWithVerb(unjoined, "has", "have"))
		st.details.UnjoinedServers = unjoined
	} else if reason := s.NoResponseReason(); reason != "" {
		st.assessFailedCapture(s, reason)
	} else if s.HasOnlyRepository() {
		st.Headline = message.New("The capture contains only partition snapshots, which do not show the state of the cluster.")
		st.details.OnlyRepository = true
	} else if s.HasOnlySettings() {
		st.Basis, st.Headline = ConfigFilesOnly, settingsHeadline(s)
	} else {
		st.Headline = message.New("The capture has no nodes configuration.")
	}
}

// assessCluster handles a capture with a complete nodes configuration. Each step uses the results
// of the steps before it.
func (st *Status) assessCluster(e *sim.Evidence, assumedDown []cluster.NodeID) {
	if e.HasLivenessData {
		st.Basis = Observed
	}
	failure := e.Sweep().Without(assumedDown...)
	st.details.Scenarios, st.details.AssumedDown = failure.Scenarios(), assumedDown
	a := &assessor{
		snapshot:     e.Snapshot,
		evidence:     e,
		status:       st,
		assumedDown:  assumedDown,
		failure:      failure,
		unresponsive: make(nodeSet),
	}
	for i := range e.NodeStates {
		if node := &e.NodeStates[i]; node.Running != sim.Yes || slices.Contains(assumedDown, node.ID) {
			a.unresponsive[node.ID], a.hasAssumedFailures = true, a.hasAssumedFailures || node.Running == sim.Yes
			st.Unresponsive = append(st.Unresponsive, node.ID)
		}
	}
	st.PossiblyRunning = a.nodesWhere(func(n *sim.Node) bool { return a.unresponsive[n.ID] && a.isPossiblyRunning(n) })
	groups := filter(e.ConnectedGroups(), func(group []cluster.NodeID) bool { return slices.ContainsFunc(group, st.IsUp) })
	for _, group := range groups {
		st.details.Components = append(st.details.Components, filter(group, st.IsUp))
	}
	a.isEvenSplit = len(groups) > 1 && e.CompareGroups(groups[0], groups[1]) == 0
	a.findImpairedNodes(assumedDown)
	st.LostEvidence = st.findLostEvidence()
	a.assessAvailability()
	a.explainUnknownStates()
	st.PartitionsUnobserved = e.HasLivenessData && st.Partitions.Total > 0 &&
		(e.Snapshot.Live == nil || len(e.Snapshot.Live.Processors) == 0) &&
		slices.ContainsFunc(e.EffectivePartitions, func(p snapshots.Partition) bool {
			return !e.RespondedToRead(p.ID) && e.ObservedAvailability(p.ID) == sim.Unknown
		})
	if living := a.upNodes(anyNode); !a.hasAssumedFailures && len(living) > 0 && a.isOutageOneSided() {
		st.Basis, st.Observer = SingleObserver, living[0]
		if e.Snapshot.Manifest != nil && a.status.IsUp(e.Snapshot.Manifest.Node) {
			st.Observer = e.Snapshot.Manifest.Node
		}
	}
	a.assessData()
	if st.Data == Safe && (st.LacksEvidence(ClaimDataSafe) || st.PartitionsUnobserved && a.hasUnobservedSnapshots()) {
		st.Data = DataUnknown
	}
	a.withdrawUnprovenOutage()
	a.withdrawRefutedLogOutage()
	a.withdrawUnsupportedStates()
	a.recordObservations()
	st.Service = a.overallService()
	a.recordDetails()
	a.writeHeadline()
	if st.Service == ServiceAvailable && e.Snapshot.HasDamagedFiles() {
		st.Service, st.Headline = ServiceUnknown, message.New("Part of the capture is unreadable. The rest shows no outage.")
		st.toleratesFailure = false
	}
}

// settingsHeadline returns the headline for a capture that has only server configuration.
func settingsHeadline(s *snapshots.Snapshot) message.Message {
	servers := 0
	for _, config := range s.Configs {
		if config.Container != nil {
			servers += config.Container.Replicas
		} else if !config.Mounted {
			servers++
		}
	}
	if servers == 0 {
		return message.New("These files do not start any Restate server.")
	}
	return message.New("This is the configuration of {}. Checking the state of the cluster requires a capture.",
		wording.Plural(servers, "a server", wording.Count(servers, "server")))
}
