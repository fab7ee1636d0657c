package health

import (
	"maps"
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// ObservedStates lists the states of a Status that the capture observed directly. All other states
// that are not Unknown are inferred. Its lists of ids are in ascending order.
type ObservedStates struct {
	// Metadata is true if requests to the metadata store confirm its state.
	Metadata bool `json:"metadata"`
	// Logs accepted and delivered records during the capture.
	Logs []cluster.LogID `json:"logs"`
	// Partitions applied records during the capture or, if they are unavailable, left a stored
	// record unapplied or responded to no read.
	Partitions []cluster.PartitionID `json:"partitions"`
}

// An Ingress is the result of the reads through the ingress of one node.
type Ingress struct {
	Node cluster.NodeID `json:"node"`
	// TimedOut lists, in ascending order, the partitions whose read timed out although they are not
	// unavailable. More partitions of the same leaders may be affected: the capture skips them.
	TimedOut []cluster.PartitionID `json:"timed_out"`
}

// HangingIngresses returns the nodes through which a read timed out that succeeded through another
// node, in ascending order.
func (st *Status) HangingIngresses() (nodes []cluster.NodeID) {
	for _, ingress := range st.Ingresses {
		if len(ingress.TimedOut) > 0 {
			nodes = append(nodes, ingress.Node)
		}
	}
	return nodes
}

// recordObservations sets Status.Observed and Status.Ingresses, after all states have been
// determined. Both describe the captured cluster, so they stay empty if failures are assumed.
func (a *assessor) recordObservations() {
	st, e := a.status, a.evidence
	if a.snapshot.Progress == nil || a.hasAssumedFailures {
		return
	}
	st.Observed = &ObservedStates{Logs: []cluster.LogID{}, Partitions: []cluster.PartitionID{}}
	if st.Metadata.State == Unavailable {
		st.Observed.Metadata = a.snapshot.Manifest.MetadataStoreUnresponsive()
	} else if st.Metadata.State != Unknown {
		st.Observed.Metadata = a.snapshot.Manifest.MetadataStoreResponded()
	}
	for _, partition := range e.EffectivePartitions {
		observed, state := e.ObservedAvailability(partition.ID), st.Partitions.State(partition.ID)
		if observed != sim.Unknown && state != Unknown && (observed == sim.No) == (state == Unavailable) {
			st.Observed.Partitions = append(st.Observed.Partitions, partition.ID)
		}
		if observed == sim.Yes && st.Logs.Total > 0 && st.Logs.State(partition.Log) != Unknown {
			st.Observed.Logs = append(st.Observed.Logs, partition.Log)
		}
	}
	slices.Sort(st.Observed.Logs)
	st.Observed.Logs = slices.Compact(st.Observed.Logs)
	st.Ingresses = a.summarizeIngresses()
}

// summarizeIngresses returns the ingresses whose reads show whether they reach the leaders, in
// ascending order of nodes. A partition that responded to no read shows nothing about an ingress.
func (a *assessor) summarizeIngresses() (list []Ingress) {
	timedOut := make(map[cluster.NodeID][]cluster.PartitionID)
	for _, partition := range a.evidence.EffectivePartitions {
		reads := a.evidence.IngressReads(partition.ID)
		if a.status.Partitions.State(partition.ID) == Unavailable || !slices.ContainsFunc(reads, hasResponded) {
			continue
		}
		for _, read := range reads {
			if read.Result != snapshots.ReadSkipped && timedOut[read.Node] == nil {
				timedOut[read.Node] = []cluster.PartitionID{}
			}
			if read.Result == snapshots.ReadTimedOut {
				timedOut[read.Node] = append(timedOut[read.Node], partition.ID)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(timedOut)) {
		list = append(list, Ingress{id, timedOut[id]})
	}
	return list
}

// describeHangingIngresses adds to the headline the ingresses that miss a leader, unless the fault
// of a node explains that.
func (a *assessor) describeHangingIngresses() {
	if nodes := a.status.HangingIngresses(); len(nodes) > 0 && len(a.status.Impaired) == 0 {
		a.status.addHeadline("Requests through {nodes} time out for some partitions.", message.Nodes(nodes...))
	}
}

// withdrawRefutedLeaderLoss marks a partition as unknown that is inferred to be unavailable
// although its log is writable and it responded to a read, if statuses of processors are lost or
// its running leader reported none. The model may then have guessed the wrong leader.
func (a *assessor) withdrawRefutedLeaderLoss() {
	st, e := a.status, a.evidence
	if a.snapshot.Progress == nil || a.hasAssumedFailures {
		return
	}
	rowsLost := slices.ContainsFunc(st.LostEvidence, func(lost LostEvidence) bool { return lost.kind == documents.LiveProcessors })
	st.Partitions.keepUnavailable(filter(st.Partitions.Unavailable, func(id cluster.PartitionID) bool {
		leader := e.PartitionState(id).Leader
		isGuess := rowsLost || st.IsUp(leader) && !e.IsInMinority(leader) && e.LeaderStatus(id) == nil
		return !isGuess || e.ObservedAvailability(id) == sim.No || !slices.ContainsFunc(e.IngressReads(id), hasResponded) ||
			st.Logs.State(a.snapshot.EffectiveMetadata().Partitions.Get(id).Log) == Unavailable
	}))
}

// lacksOnlyOwnRows reports whether lost is a part of a result that concerns only the partitions
// which the missing nodes lead or sequence, in a capture that observed the other partitions.
func (a *assessor) lacksOnlyOwnRows(lost *LostEvidence) bool {
	return a.snapshot.Progress != nil && len(lost.MissingNodes) > 0 &&
		(lost.kind == documents.LiveConfig || lost.kind == documents.ProgressSample)
}

// isLedByOthers reports whether the leader of partition id reported its status, and neither that
// leader nor the sequencer of its log is among nodes.
func (a *assessor) isLedByOthers(id cluster.PartitionID, nodes []cluster.NodeID) bool {
	e, log := a.evidence, a.snapshot.EffectiveMetadata().Partitions.Get(id).Log
	return e.LeaderStatus(id) != nil && !slices.Contains(nodes, e.PartitionState(id).Leader) &&
		!slices.Contains(nodes, e.TailSegment(log).Sequencer.ID)
}

func hasResponded(read snapshots.IngressRead) bool { return read.Result == snapshots.ReadResponded }

// hasIntactSamples reports whether some observer took all its progress samples, with the rows of
// every running node.
func hasIntactSamples(e *sim.Evidence) bool {
	hasTails := e.Snapshot.Live != nil && len(e.Snapshot.Live.Loglets) > 0
	return slices.ContainsFunc(e.Snapshot.Progress.CompleteObservers(hasTails), func(observer cluster.NodeID) bool {
		return !slices.ContainsFunc(e.Snapshot.FailedRequests(), func(failed snapshots.FailedRequest) bool {
			return failed.Kind == documents.ProgressSample && failed.Through == observer &&
				lacksRows(e, &failed, func(*sim.Node) bool { return true })
		})
	})
}
