package timeline

import (
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// This file derives outages from the state of the nodes, regardless of the leaders. A stoppage is a
// time in which no node worked, or in which most nodes were down and writes failed. findStoppages
// finds these times, and applyStoppages adds the resulting outages to each partition.

// A stoppage is a time in which too few nodes worked. It certainly lasted from From to To, and may
// have been longer.
type stoppage struct {
	Interval
	// isTotal is true if no node worked. Otherwise most nodes were down, and writes failed.
	isTotal bool
	// causes are the downtimes that began the stoppage, in order. The list is empty if the nodes went
	// down before the logs begin.
	causes []Downtime
}

// isTotalBy reports whether no node worked, and all downtimes that began s have the given cause.
func (s stoppage) isTotalBy(cause Cause) bool {
	return s.isTotal && lists.All(s.causes, func(d Downtime) bool { return d.Cause == cause })
}

// findStoppages returns the stoppages, sorted by their start. A total stoppage, in which no node
// worked, may overlap a partial one. capturedPartitions is the number of partitions that the
// captures show, or 0.
func (cv *clusterView) findStoppages(capturedPartitions int) (stoppages []stoppage) {
	var totalUntil, partialUntil Time
	for _, at := range cv.absences.begunBy {
		if at <= totalUntil {
			continue
		}
		c := cv.takeCensus(at)
		// Require a cause: logs that merely begin with the restart of all nodes do not show a downtime.
		if until := c.downUntil(c.nodes, len(c.nodes)); until != 0 && cv.areAllNodesNamed && len(c.causes) > 0 {
			stoppages, totalUntil = append(stoppages, cv.newStoppage(c, until, true)), until
		} else if until := cv.majorityDownUntil(c); at > partialUntil && cv.haveWritesFailed(at, until) &&
			!cv.mayBeOneOfThree(c) {
			stoppages, partialUntil = append(stoppages, cv.newStoppage(c, until, false)), until
		}
	}
	stoppages = append(stoppages, cv.findTotalIsolations()...)
	for i, s := range stoppages {
		if cv.mayLackRecovery(s, capturedPartitions) {
			stoppages[i].endsBy = endOfTime
		}
	}
	slices.SortStableFunc(stoppages, compareStartTimes)
	return stoppages
}

// findTotalIsolations returns the stoppages in which no running node could reach another. An
// isolation does not prove that a node did not work, because gossip can fail while requests
// succeed, as with clock skew. So such a stoppage also requires a failed write.
//
// Even an excerpt of the logs mentions all nodes then, because an isolated node declares each of its
// peers dead.
func (cv *clusterView) findTotalIsolations() (stoppages []stoppage) {
	var lastEnd Time
	for _, d := range cv.downtimes {
		if d.Cause != Isolated || d.From <= lastEnd {
			continue
		}
		c := cv.takeIsolationCensus(d.From)
		until := c.downUntil(c.nodes, len(c.nodes))
		hasFailed := func(kind serverlog.Kind) bool {
			return len(startingBetween(cv.logs.byKind[kind], d.From, until)) > 0
		}
		if len(c.causes) > 1 && slices.ContainsFunc(failedWriteKinds, hasFailed) {
			stoppages, lastEnd = append(stoppages, cv.newStoppage(c, until, true)), until
		}
	}
	return stoppages
}

// takeIsolationCensus is like takeCensus, but also counts a node as down if it is isolated from all
// running peers. The causes of the result are only these isolations.
func (cv *clusterView) takeIsolationCensus(at Time) census {
	c := cv.takeCensus(at)
	running := len(c.nodes) - len(c.down)
	c.causes = nil
	for _, id := range c.nodes {
		if isolation := cv.node(id).isolationFrom(running-1, at); isolation != nil {
			c.down[id], c.causes = isolation.end(), append(c.causes, *isolation)
		}
	}
	// A single node without a log is isolated too, if no other node could reach it.
	rest := lists.Filter(c.nodes, func(id cluster.NodeID) bool { return c.down[id] == 0 })
	if len(rest) == 1 && !cv.node(rest[0]).HasLog {
		c.down[rest[0]] = endOfTime
	}
	slices.SortStableFunc(c.causes, compareStartTimes)
	return c
}

// isolationFrom returns the downtime of n at the given time, if a network partition had cut n off
// from at least the given number of peers. Otherwise it returns nil.
func (n *nodeHistory) isolationFrom(peers int, at Time) *Downtime {
	d := n.lastDowntime(at)
	if d == nil || d.Cause != Isolated || d.end() <= at {
		return nil
	}
	if countNodePairs(firstMessagesBetween(n.ownMessages[serverlog.PeerDead], d.From-briefDowntime, d.end())) < peers {
		return nil
	}
	return d
}

// shuttingDownUntil returns the time of the last message about the shutdown that began the downtime
// d of n. It returns 0 if d did not begin with a logged shutdown. No new process of n can have
// worked before that time.
func (n *nodeHistory) shuttingDownUntil(d *Downtime) (until Time) {
	p := n.processAt(d.From)
	if p == nil || d.Cause != Stopped && d.Cause != Exited {
		return 0
	}
	if p.HasExited {
		return p.LastTime
	}
	for _, m := range startingBetween(n.ownMessages[serverlog.ProcessorStopped], d.From, d.From+briefDowntime) {
		if m.Process == p {
			until = m.Time
		}
	}
	return until
}

// A census records which nodes were down at one time, and for how long. See takeCensus.
type census struct {
	at    Time
	nodes []cluster.NodeID // all possible members of the cluster; 0 for an unidentified one
	// down maps each node that was certainly down to the time until which that is certain.
	down   map[cluster.NodeID]Time
	causes []Downtime // the downtimes that have just begun, or may have, in order
	// hasOpenStart is true if the input does not show when the last nodes went down.
	hasOpenStart bool
}

func (cv *clusterView) takeCensus(at Time) census {
	c := census{at: at, nodes: cv.unmentionedNodes(at), down: make(map[cluster.NodeID]Time)}
	witnessedUntil := cv.witnessedUntil(at)
	for _, n := range cv.sortedNodes {
		if !n.isMemberAt(at) {
			continue
		}
		c.nodes = append(c.nodes, n.ID)
		a := cv.absences.at(n.ID, at)
		if a == nil {
			continue
		}
		c.down[n.ID] = a.end()
		c.hasOpenStart = c.hasOpenStart || a.downtime == nil && at-a.From <= briefDowntime
		isRecent := a.downtime != nil && (a.downtime.AtLeast || at-a.From <= briefDowntime)
		if hasLeft := cv.goneBy[n.ID] != 0 && a.To == 0 && !isRecent; a.needsWitness && !hasLeft {
			c.down[n.ID] = min(a.end(), max(witnessedUntil, n.shuttingDownUntil(a.downtime)))
		}
		if isRecent {
			c.causes = append(c.causes, *a.downtime)
			c.hasOpenStart = c.hasOpenStart || a.downtime.AtLeast
		}
	}
	// Count each unidentified log as a further running node, unless it can belong to a known node that
	// has no log.
	unlogged := lists.Filter(c.nodes, func(id cluster.NodeID) bool { return c.down[id] == 0 && !cv.node(id).HasLog })
	c.nodes = append(c.nodes, make([]cluster.NodeID, max(0, len(cv.unidentifiedSurvivors(at))-len(unlogged)))...)
	slices.SortStableFunc(c.causes, compareStartTimes)
	return c
}

// witnessedUntil returns the time until which the return of a node would certainly appear in the
// logs, because some peer that works at the given time keeps running and logging. If there is no
// such peer, it returns the given time.
func (cv *clusterView) witnessedUntil(at Time) Time {
	until := at
	for _, n := range cv.sortedNodes {
		// A log may begin a little later, because a node with nothing to report logs nothing before the
		// failure of a peer.
		if n.logCoverageStart() > at+timeTolerance || cv.absences.at(n.ID, at) != nil || n.isDown(at, 0) ||
			n.isWaitingAt(at) {
			continue
		}
		end := endOfTime
		if next := startingBetween(cv.absences.byNode[n.ID], at, endOfTime); len(next) > 0 {
			end = next[0].From
		}
		if gap := firstOverlap(n.logGaps, Interval{From: at}); gap != nil {
			end = min(end, gap.From)
		}
		until = max(until, end)
	}
	for _, log := range cv.unidentifiedSurvivors(at) {
		if log.To == cv.logs.to {
			return endOfTime
		}
		until = max(until, log.To)
	}
	return until
}

// unidentifiedSurvivors returns the spans of the unidentified logs that cover the given time and
// continue after it. Each belongs to a node that kept running.
func (cv *clusterView) unidentifiedSurvivors(at Time) []Interval {
	return lists.Filter(cv.logs.unidentified.spans, func(log Interval) bool {
		return log.From <= at+timeTolerance && at+timeTolerance < log.To
	})
}

// downUntil returns the time until which at least count of the given nodes stayed down. It returns
// 0 if fewer were down at the time of the census.
func (c census) downUntil(nodes []cluster.NodeID, count int) Time {
	if count < 1 {
		return 0
	}
	ends := lists.Map(nodes, func(id cluster.NodeID) Time { return c.down[id] })
	slices.Sort(ends)
	return ends[len(ends)-count]
}

// majorityDownUntil returns the time until which too many nodes were down for a majority, or 0 if a
// majority may have worked at the time of c. It counts the metadata servers. If the logs do not
// list them, it counts all nodes, except those that were shut down permanently more than a minute
// ago.
func (cv *clusterView) majorityDownUntil(c census) Time {
	voters := cv.metadataMembersAt(c.at)
	if voters == nil {
		voters = lists.Filter(c.nodes, func(id cluster.NodeID) bool {
			last := cv.node(id).lastDowntime(c.at - minute)
			return last == nil || last.To != 0 || last.Cause != Stopped
		})
	}
	return c.downUntil(voters, len(voters)-cluster.Majority(len(voters))+1)
}

// mayBeOneOfThree reports whether only one node is down in c, and the input may omit a running
// node. An excerpt of a log mentions only the peers that failed. So what looks like one node of two
// may be one of three, and the other two still form a majority.
func (cv *clusterView) mayBeOneOfThree(c census) bool {
	return len(c.down) == 1 && !cv.areAllNodesNamed && cv.metadataMembersAt(c.at) == nil
}

// haveWritesFailed reports whether a write began to fail in [from, to).
func (cv *clusterView) haveWritesFailed(from, to Time) bool {
	return slices.ContainsFunc(failedWriteKinds, func(kind serverlog.Kind) bool {
		return slices.ContainsFunc(startingBetween(cv.logs.byKind[kind], from, to), cv.isFailedWrite)
	})
}

// newStoppage returns a stoppage that begins at the time of the census c, and certainly lasted
// until the given time. isTotal is true if no node worked.
func (cv *clusterView) newStoppage(c census, until Time, isTotal bool) stoppage {
	s := stoppage{Interval: Interval{From: c.at, To: zeroIfEndless(until)}, isTotal: isTotal, causes: c.causes}
	s.AtLeast = c.hasOpenStart
	s.Explanation = "most nodes were down"
	if !isTotal {
		return s
	}
	s.Explanation = "no node was working"
	if s.isTotalBy(Isolated) {
		s.Explanation = "no node could reach another"
	}
	return s
}

// mayLackRecovery reports whether no node worked during s, and the cluster may have partitions that
// the server logs never mention. Nothing then shows when these partitions served again. The result
// is false if s has no end, or if the nodes were only paused. capturedPartitions is the number of
// partitions that the captures show, or 0.
func (cv *clusterView) mayLackRecovery(s stoppage, capturedPartitions int) bool {
	if !s.isTotal || s.To == 0 || s.isTotalBy(Paused) {
		return false
	}
	isCountKnown := capturedPartitions > 0 || cv.wouldLogElections(Interval{From: s.To, To: s.To})
	return !isCountKnown || len(cv.logs.byPartition) < max(1, capturedPartitions)
}

// An idle leader does not log that it cannot write (Restate 1.8.1), and server logs do not list the
// nodesets. So while any replicated log may lack a write quorum, the absence of messages about a
// partition does not prove that it serves. Such times are called quorum doubts.

// findQuorumDoubts returns, in order, the times in which some replicated log may have had no write
// quorum. Either no majority of the nodes worked, or appends to some log failed because a node was
// down.
func (cv *clusterView) findQuorumDoubts() (doubts []Interval) {
	for _, at := range cv.absences.begunBy {
		c := cv.takeCensus(at)
		servers := lists.Filter(c.nodes, func(id cluster.NodeID) bool { return !cv.node(id).mayBeRetiredAt(at) })
		until := max(cv.majorityDownUntil(c), c.downUntil(servers, len(servers)-cluster.Majority(len(servers))+1))
		if until > at && len(c.down) < len(c.nodes) {
			doubts = append(doubts, Interval{From: at, To: zeroIfEndless(until)})
		}
	}
	for _, wave := range lists.Filter(cv.logs.byKind[serverlog.AppendWaveFailed], cv.isFailedWrite) {
		doubt := Interval{To: wave.LastTime + wave.Duration}
		for _, id := range wave.Nodes {
			if a := cv.absences.at(id, wave.Time); a != nil {
				doubt.From, doubt.To = max(doubt.From, a.From, wave.Time-briefDowntime), min(doubt.To, a.end())
			}
		}
		if doubt.To > cv.logs.to {
			doubt.To = 0
		}
		if doubt.From != 0 {
			doubts = append(doubts, doubt)
		}
	}
	return sortAndMerge(doubts)
}

// mayBeRetiredAt reports whether n had probably been taken out of service by the given time, so
// that the replicated logs had moved to other nodes. That is so if n never returns from a downtime
// that began on request, or more than a minute earlier. If another server takes over the id, that
// does not count as a return.
func (n *nodeHistory) mayBeRetiredAt(at Time) bool {
	last := n.lastDowntime(at)
	if last == nil {
		return false
	}
	isLastOfHolder := last.To == 0 || at < last.To && n.holderAt(last.To).since > last.From
	return isLastOfHolder && (last.Cause == Stopped || last.From < at-minute)
}

// maxStoppageIntervals limits the number of stoppages times the number of partitions. Beyond the
// limit, only the newest stoppages are added to each Partition. All stoppages still become
// incidents.
const maxStoppageIntervals = 1 << 18

// applyStoppages adds to partition the outages that the stoppages caused. If the messages of its
// leaders already show an outage that reaches the end of a stoppage, the end of that outage is
// used.
func (pa *partitionAnalyzer) applyStoppages(partition *Partition, leaderships []leadership, messages []message) {
	ofLeaders := sortAndMerge(partition.Outages)
	for _, s := range pa.stoppages[max(0, len(pa.stoppages)-maxStoppageIntervals/len(pa.ids)):] {
		for _, span := range pa.outagesIn(s, leaderships, messages) {
			known := firstOverlap(ofLeaders, Interval{From: min(span.end(), s.end()), To: span.To})
			if known != nil && known.From <= s.end() {
				span.To, span.endsBy, span.AtLeast = known.To, known.endsBy, known.AtLeast || s.AtLeast
				if !s.AtLeast && known.From < span.From+timeTolerance {
					continue
				}
			}
			partition.addOutage(span)
		}
	}
}

// outagesIn returns the intervals in which a partition was unavailable because of the stoppage s. A
// total stoppage stops every partition. A partial one counts only if the partition logged a failed
// write, or lost its leader.
func (pa *partitionAnalyzer) outagesIn(s stoppage, leaderships []leadership, messages []message) (spans []Interval) {
	if s.isTotal || pa.hasLostLeader(s, leaderships) {
		spans = append(spans, pa.untilRecovery(s, s.From, messages))
	}
	served, _ := pa.nextService(messages, s.From)
	for _, m := range firstMessagesBetween(messages, s.From, s.end()) {
		switch {
		case !pa.isFailedWrite(m):
		case m.Kind == serverlog.AppendWaveFailed:
			backoff := pa.appendBackoffInterval(m, leaderships)
			backoff.From = min(max(backoff.From, s.From), backoff.end())
			spans = append(spans, backoff)
		case served < m.Time:
			spans = append(spans, pa.untilRecovery(s, m.Time, messages))
		default:
			spans = append(spans, pa.untilRecovery(s, s.From, messages))
		}
	}
	return sortAndMerge(spans)
}

// hasLostLeader reports whether the shutdown or crash of a partition's leader is one of the causes
// of the stoppage s. It returns false unless the server logs show beyond doubt which node led the
// partition at the start of s.
func (pa *partitionAnalyzer) hasLostLeader(s stoppage, leaderships []leadership) bool {
	count := countBefore(leaderships, s.From)
	if count == 0 {
		return false
	}
	leader := leaderships[count-1]
	isCause := func(d Downtime) bool { return d.node == leader.ID && !d.Cause.ProcessSurvives() }
	return leader.epoch != 0 && slices.ContainsFunc(s.causes, isCause) &&
		pa.wouldLogElections(Interval{From: leader.From, To: s.From + timeTolerance})
}

// maxRecoveryTime is how long after the return of its nodes a partition may take to serve without
// logging a reason. It took up to 17 s on a busy host.
const maxRecoveryTime = 30 * second

// untilRecovery returns the outage of a partition that begins at the time from, during the stoppage
// s, and lasts until the partition's messages show it serving again. If the line that shows the
// recovery may be missing, the outage is certain only until the end of s, and has an open end.
func (pa *partitionAnalyzer) untilRecovery(s stoppage, from Time, messages []message) Interval {
	served, cutOff := pa.nextService(messages, from)
	span := Interval{From: from, To: zeroIfEndless(served), Explanation: s.Explanation, AtLeast: s.AtLeast}
	if cutOff < s.end() && !s.isTotal {
		span.To, span.endsBy, span.AtLeast = cutOff, endOfTime, true
		return span
	}
	if served <= s.end() {
		return span
	}
	if s.isTotalBy(Paused) {
		span.To = s.To // after a pause, the leaders simply continue
		return span
	}
	end := min(served, pa.logs.to)
	explained := partitionDelays(firstMessagesBetween(messages, s.To, end+1), end, briefDowntime)
	// The election may be missing from a log that ends before the others.
	mayLackElection := span.To == 0 && firstOverlap(sortAndMerge(explained), Interval{From: end}) == nil &&
		pa.mayHideLeader(Interval{From: s.To, To: end}, nil)
	explained = sortAndMerge(append(explained, Interval{To: s.To + maxRecoveryTime}))
	mayKeepLeader := s.isTotalBy(Isolated) // an isolated leader resumes without a message
	if mayKeepLeader || mayLackElection || min(cutOff, explained[0].To) < end ||
		!pa.wouldLogElections(Interval{From: s.To, To: span.To}) {
		span.To, span.endsBy, span.AtLeast = s.To, served, true
	}
	return span
}

// maxRecoveryMessages limits how many messages of a partition are searched for one recovery.
const maxRecoveryMessages = 1 << 8

// nextService returns the first time after the given time at which the messages of a partition show
// it serving, or endOfTime. The evidence is a new leader, or a new segment: a new leader first adds
// a segment to the log, and releases up to 1.7.2 log only that.
//
// If the search gives up after maxRecoveryMessages, cutOff is the time that it reached. Otherwise
// cutOff is endOfTime.
func (pa *partitionAnalyzer) nextService(messages []message, after Time) (served, cutOff Time) {
	later := startingBetween(messages, after, endOfTime)
	for i, m := range later {
		if i == maxRecoveryMessages {
			return endOfTime, m.Time
		}
		isSign := m.Kind == serverlog.BecameLeader || m.Kind == serverlog.LogReconfigured
		if !isSign || pa.node(m.Process.Node.ID).isDown(m.Time, 0) {
			continue
		}
		for _, next := range firstMessagesBetween(later[i:], m.Time, m.Time+briefDowntime) {
			if next.Kind == serverlog.BecameLeader {
				return next.Time, endOfTime
			}
		}
		mustBeElected := m.Process.FirstTime >= after && m.Process.Release.Has(cluster.LogsEveryLeader)
		if !mustBeElected || len(pa.logs.byKind[serverlog.BecameLeader]) == 0 {
			return caughtUpTime(messages, m), endOfTime
		}
	}
	return endOfTime, endOfTime
}

// applyQuorumDoubts marks the state of partition as unknown during each interval of
// pa.quorumDoubts, until its messages or a capture show that it serves.
func (pa *partitionAnalyzer) applyQuorumDoubts(partition *Partition, messages []message) {
	doubts := pa.quorumDoubts
	if excess := len(doubts) - max(1, maxStoppageIntervals/len(pa.ids)); excess > 0 {
		partition.addUnknown(Interval{From: doubts[0].From, To: doubts[excess-1].To})
		doubts = doubts[excess:]
	}
	for _, doubt := range doubts {
		lastFailure := doubt.From
		if failures := startingBetween(pa.downtimes, doubt.From, doubt.end()); len(failures) > 0 {
			lastFailure = failures[len(failures)-1].From
		}
		exited := lastFailure + briefDowntime // a log server stores records while it shuts down
		served, _ := pa.nextService(messages, exited)
		if captures := startingBetween(pa.served, exited, served); len(captures) > 0 {
			served = captures[0].Earliest
		}
		partition.addUnknown(Interval{From: doubt.From, To: zeroIfEndless(min(served, doubt.end()))})
	}
}
