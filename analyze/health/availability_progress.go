package health

import (
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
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
	// unavailable and kept their leader. More partitions of the same leaders may be affected: the
	// capture skips them.
	TimedOut []cluster.PartitionID `json:"timed_out"`
	// ReachesAllLeaders is true if no read timed out, and the leader of every partition that is not
	// unavailable responded to one.
	ReachesAllLeaders bool `json:"reaches_all_leaders"`
}

func (i Ingress) hasTimeout() bool { return len(i.TimedOut) > 0 }

// HangingIngresses returns, in ascending order, the nodes whose ingress let a test read time out,
// although the partition responded through another node or applied records.
//
// It omits a node if a start explains the timeouts: either the node itself is starting or has just
// restarted, or some node is, and every partition that timed out is still settling (see
// sim.ClusterEvidence.IsSettling).
func (st *Status) HangingIngresses() (nodes []cluster.NodeID) {
	started := st.NodesWith(NodesStarting, NodesRestarted)
	for _, ingress := range lists.Filter(st.Ingresses, Ingress.hasTimeout) {
		isExplainedByStart := slices.Contains(started, ingress.Node) ||
			len(started) > 0 && lists.All(ingress.TimedOut, st.evidence.IsSettling)
		if !isExplainedByStart {
			nodes = append(nodes, ingress.Node)
		}
	}
	return nodes
}

// A Confirmation records which states of a Status were confirmed by direct observation. A capture
// can observe in two ways: progress samples show whether a partition applies records, and ingress
// reads are test requests through the ingress of each node.
type Confirmation struct {
	// Observed separates the observed states from the inferred ones. It is nil if the capture has
	// neither progress samples nor ingress reads, or if the caller assumed failures.
	Observed *ObservedStates
	// Ingresses are the results of the reads through each ingress, in ascending order of nodes.
	Ingresses []Ingress
	// IngressReadsFailed is true if a node with an ingress is up, and every read failed without
	// reaching a partition, for example because the port was wrong.
	IngressReadsFailed bool
}

// confirmStates compares the states in a.status with the progress samples and the ingress reads. It
// returns the zero value if the caller assumed failures.
func (a *assessor) confirmStates() (c Confirmation) {
	if a.status.hasAssumedFailures {
		return c
	}
	c.IngressReadsFailed = a.capture.IngressReadsFailed && len(a.upNodesWithRole(cluster.RoleHTTPIngress)) > 0
	if a.capture.Progress != nil {
		c.Observed, c.Ingresses = a.observedStates(), a.summarizeIngresses()
	}
	return c
}

// observedStates returns the parts of the cluster whose decided state an observation confirms.
func (a *assessor) observedStates() *ObservedStates {
	status := a.status
	confirmed := &ObservedStates{Logs: []cluster.LogID{}, Partitions: []cluster.PartitionID{}}
	if status.Metadata.State == Unavailable {
		confirmed.Metadata = a.capture.Record.MetadataStoreUnresponsive()
	} else if status.Metadata.State != Unknown {
		confirmed.Metadata = a.capture.Record.MetadataStoreResponded()
	}
	for _, partition := range a.evidence.EffectivePartitions {
		observed := a.evidence.ObservedAvailability(partition.ID)
		state := status.Partitions.State(partition.ID)
		agreeOnOutage := (observed == sim.No) == (state == Unavailable)
		if observed != sim.Unknown && state != Unknown && agreeOnOutage {
			confirmed.Partitions = append(confirmed.Partitions, partition.ID)
		}
		if observed == sim.Yes && status.Logs.Total > 0 && status.Logs.State(partition.Log) != Unknown {
			confirmed.Logs = append(confirmed.Logs, partition.Log)
		}
	}
	slices.Sort(confirmed.Logs)
	confirmed.Logs = slices.Compact(confirmed.Logs)
	return confirmed
}

// summarizeIngresses returns the ingresses whose reads show whether they reach the leaders, in
// ascending order of nodes.
func (a *assessor) summarizeIngresses() (list []Ingress) {
	reached, leaders := a.countReachedLeaders()
	for id, timedOut := range lists.SortedEntries(a.timeoutsByIngress()) {
		reachesAll := len(timedOut) == 0 && reached[id] == leaders
		list = append(list, Ingress{Node: id, TimedOut: timedOut, ReachesAllLeaders: reachesAll})
	}
	return list
}

// timeoutsByIngress returns the partitions whose reads timed out through each ingress. An ingress
// that was tested without a timeout has an empty list.
//
// A partition that neither responded to a read nor applied records shows nothing about an ingress.
// Neither does one that elected a leader during the capture: with Restate 1.8.1, a read at that
// time can time out on a working network.
func (a *assessor) timeoutsByIngress() map[cluster.NodeID][]cluster.PartitionID {
	timedOut := make(map[cluster.NodeID][]cluster.PartitionID)
	for _, partition := range a.evidence.EffectivePartitions {
		if a.status.Partitions.State(partition.ID) == Unavailable || a.capture.Leadership(partition.ID).HasChanged {
			continue
		}
		reads := a.evidence.IngressReads(partition.ID)
		wasSeenToWork := slices.ContainsFunc(reads, hasResponded) ||
			a.evidence.LeaderProgress(&partition).Trend == evidence.Advancing
		if !wasSeenToWork {
			continue
		}
		for _, read := range reads {
			if read.Result != evidence.ReadSkipped && timedOut[read.Node] == nil {
				timedOut[read.Node] = []cluster.PartitionID{}
			}
			if read.Result == evidence.ReadTimedOut {
				timedOut[read.Node] = append(timedOut[read.Node], partition.ID)
			}
		}
	}
	return timedOut
}

// countReachedLeaders returns how many leaders responded through each ingress, and how many leaders
// there are. It ignores unavailable partitions. Each unknown leader counts separately.
func (a *assessor) countReachedLeaders() (reached map[cluster.NodeID]int, total int) {
	type leader struct {
		node      cluster.NodeID
		partition cluster.PartitionID // set only if node is unknown
	}
	ingresses := make(map[leader]nodeSet)
	for _, partition := range a.evidence.EffectivePartitions {
		if a.status.Partitions.State(partition.ID) == Unavailable {
			continue
		}
		key := leader{node: a.evidence.PartitionState(partition.ID).Leader}
		if key.node == sim.NoNode {
			key.partition = partition.ID
		}
		if ingresses[key] == nil {
			ingresses[key] = make(nodeSet)
		}
		for _, read := range lists.Filter(a.evidence.IngressReads(partition.ID), hasResponded) {
			ingresses[key][read.Node] = true
		}
	}
	reached = make(map[cluster.NodeID]int)
	for _, nodes := range ingresses {
		for id := range nodes {
			reached[id]++
		}
	}
	return reached, len(ingresses)
}

// advancesWithScheduler reports whether partition id applied records, and the missing settings
// cannot hide that its leader has the option that disables the scheduler. lost is the failed query
// for the nodes' settings. It cannot hide the option if it failed only for other nodes, or if the
// leader's release lacks the option.
func (a *assessor) advancesWithScheduler(id cluster.PartitionID, lost *LostEvidence) bool {
	facts := a.evidence
	if facts.ObservedAvailability(id) != sim.Yes {
		return false
	}
	partition := a.capture.EffectiveMetadata().Partitions.Get(id)
	leader := facts.Node(facts.LeaderProgress(partition).Leader)
	if leader == nil {
		return false
	}
	hasLeaderRows := len(lost.MissingNodes) > 0 && !slices.Contains(lost.MissingNodes, leader.ID)
	return hasLeaderRows || !leader.Releases.MayHave(cluster.DisableSchedulerOption)
}

// lacksOnlyOwnRows reports whether lost is a query for settings that lacks only the rows of some
// nodes, in a capture that sampled the progress of the partitions. Such a gap affects only the
// partitions whose leader or sequencer runs on these nodes.
func (a *assessor) lacksOnlyOwnRows(lost *LostEvidence) bool {
	return a.capture.Progress != nil && len(lost.MissingNodes) > 0 && lost.kind == documents.LiveConfig
}

// isUnaffectedBy reports whether the state of partition id is known although the settings of some
// nodes are missing. lost is the query for these settings, and lacksOnlyOwnRows must be true of it.
//
// The missing settings could only show that a scheduler is disabled. That is not suspected of a
// leader that was seen to work, unless some other node reports the option.
func (a *assessor) isUnaffectedBy(id cluster.PartitionID, lost *LostEvidence) bool {
	wasSeenToWork := a.evidence.ObservedAvailability(id) == sim.Yes || a.evidence.RespondedToRead(id)
	if wasSeenToWork && len(a.capture.Live.EnabledSettings(evidence.SettingDisableScheduler)) == 0 {
		return true
	}
	return a.advancesWithScheduler(id, lost) || a.isLedByOthers(id, lost.MissingNodes)
}

// concernsNoLeader reports whether lost lacks only the settings of some nodes, and the state of
// every partition is known without them (see isUnaffectedBy).
func (a *assessor) concernsNoLeader(lost *LostEvidence) bool {
	isUnaffected := func(p snapshots.Partition) bool { return a.isUnaffectedBy(p.ID, lost) }
	return a.lacksOnlyOwnRows(lost) && lists.All(a.evidence.EffectivePartitions, isUnaffected)
}

// isLedByOthers reports whether the leader of partition id reported its status, and neither that
// leader nor the sequencer of its log is among nodes.
func (a *assessor) isLedByOthers(id cluster.PartitionID, nodes []cluster.NodeID) bool {
	facts := a.evidence
	log := a.capture.EffectiveMetadata().Partitions.Get(id).Log
	return facts.LeaderStatus(id) != nil && !slices.Contains(nodes, facts.PartitionState(id).Leader) &&
		!slices.Contains(nodes, facts.TailSegment(log).Sequencer.ID)
}

func hasResponded(read evidence.IngressRead) bool { return read.Result == evidence.ReadResponded }

// hasCompleteSamples reports whether some observer took all its progress samples.
func hasCompleteSamples(capture *evidence.Capture) bool {
	hasLogletRows := capture.Live != nil && len(capture.Live.Loglets) > 0
	return len(capture.Progress.CompleteObservers(hasLogletRows)) > 0
}
