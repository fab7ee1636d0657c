package timeline

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Partition is the availability history of one partition.
type Partition struct {
	ID cluster.PartitionID `json:"partition"`
	// Since is when the partition's first known leader took over, or 0 if no leader is known.
	Since Time `json:"since"`
	// Outages are the intervals in which the partition was unavailable. Unknown are the intervals in
	// which the logs do not show whether it served, for example because they do not identify its
	// leader.
	Outages []Interval `json:"outages"`
	Unknown []Interval `json:"unknown,omitempty"`

	// doubts are the times in which the partition was in doubt or unavailable, in order, and split
	// wherever it is known to have served. The list is empty if it was never in doubt.
	doubts []Interval
}

// Union returns a copy of p that also has the outages and the unknown intervals of others.
// Overlapping intervals are joined, and Since is the earliest of all, or 0 if one of the partitions
// has no known leader.
func (p Partition) Union(others ...*Partition) *Partition {
	outages := slices.Clone(p.Outages)
	unknown := slices.Clone(p.Unknown)
	for _, other := range others {
		outages = append(outages, other.Outages...)
		unknown = append(unknown, other.Unknown...)
		p.Since = min(p.Since, other.Since)
	}
	p.Outages = sortAndMerge(outages)
	p.Unknown = sortAndMerge(unknown)
	return &p
}

// A wait identifies what a partition was waiting for, in an outage that is not due to a failure of
// its leader.
type wait uint8

const (
	noWait           wait = iota
	waitForRetry          // its leader runs, but its log has no write quorum
	waitForSegment        // its log is being reconfigured
	waitForCampaign       // a node campaigns for its leadership
	waitForMigration      // the new leader is migrating it to Restate 1.8
)

var waitExplanations = map[wait]string{
	waitForRetry:    "its log was waiting to retry a failed append",
	waitForSegment:  "its log could not get a new segment",
	waitForCampaign: "the change of leader was slow",
}

// outage returns the interval between the given times, with the explanation that the partition was
// waiting for w.
func (w wait) outage(from, to Time) Interval {
	return Interval{From: from, To: to, Explanation: waitExplanations[w], wait: w}
}

const (
	// minOutage is the shortest outage that is reported. In a shorter one, most requests are merely
	// delayed.
	minOutage = 1100 * millisecond
	// firstAppendWaveTimeout is how long an append has already been waiting when the server logs
	// the first failed append wave.
	firstAppendWaveTimeout = 4300 * millisecond
	// slowReconfiguration is the longest that a log reconfiguration can take without counting as an
	// outage.
	slowReconfiguration = 500 * millisecond
)

// A partitionAnalyzer holds the inputs of analyzePartitions, and collects the migrations.
type partitionAnalyzer struct {
	*clusterView
	ids          []uint32 // of the partitions, sorted
	stoppages    []stoppage
	quorumDoubts []Interval
	served       []Window         // see captureFacts
	migrations   []unavailability // those that addElection has found so far
}

// analyzePartitions returns the partitions that the logs mention, sorted by id, with their outages.
// An outage follows from one of the stoppages, or from the failure or the slow election of a
// leader. migrations are the outages that were due to the migration to Restate 1.8.
//
// During quorumDoubts, the state of a partition is unknown until its messages or a capture show
// that it serves. failingWrites is the result of findFailingWrites. served lists the times of the
// captures that observed a working cluster.
func (cv *clusterView) analyzePartitions(
	stoppages []stoppage, quorumDoubts, failingWrites []Interval, served []Window,
) (partitions []Partition, migrations []unavailability) {
	pa := &partitionAnalyzer{clusterView: cv, stoppages: stoppages, quorumDoubts: quorumDoubts, served: served}
	partitions = []Partition{}
	pa.ids = slices.Collect(maps.Keys(cv.logs.byPartition))
	if len(cv.goneBy) > 0 { // a node without a log may lead a partition that its follower merely started
		for _, started := range cv.logs.byKind[serverlog.ProcessorStarted] {
			pa.ids = append(pa.ids, started.ID)
		}
	}
	pa.ids = lists.SortedUnion(pa.ids)
	for _, id := range pa.ids {
		partitions = append(partitions, pa.analyzePartition(id))
	}
	disturbances := cv.findDisturbances(slices.Concat(quorumDoubts, failingWrites, cv.findFailingProcessors()), partitions)
	for i := range partitions {
		pa.applyDoubts(&partitions[i], disturbances)
	}
	return partitions, pa.migrations
}

// analyzePartition determines when partition id was unavailable, and when its state is unknown.
func (pa *partitionAnalyzer) analyzePartition(id uint32) Partition {
	partition := Partition{ID: cluster.PartitionID(id)}
	messages := pa.logs.byPartition[id]
	leaderships := slices.Concat(lists.Map(pa.logs.splitAtRestores(messages), pa.loggedLeaderships)...)
	failed := slices.IndexFunc(messages, func(m message) bool {
		return m.Kind == serverlog.ProcessorFailed && m.Reason != serverlog.ReasonFastForward
	})
	switch {
	case len(leaderships) > 0:
		first := leaderships[0]
		hasEarlierDowntime := countBefore(pa.downtimes, first.From) > 0
		mayHavePredecessor := first.epoch > firstEpoch
		hasLateLog := pa.lateLogsSince > pa.logs.from+timeTolerance && hasEarlierDowntime
		lacksProcess := len(pa.goneBy) > 0 || pa.beginsWithRestart || hasLateLog // which may have been that predecessor
		if mayHavePredecessor && (pa.logsCoverStart && hasEarlierDowntime || !pa.logsCoverStart && lacksProcess) {
			partition.Unknown = []Interval{{From: pa.logs.from, To: first.From}}
		}
	case failed >= 0 && pa.logsCoverStart && len(pa.logGaps) == 0 && !pa.logs.mayOmitLeaders:
		explanation := "the partition processor fails to start" + reasonSuffix(messages[failed].Reason, "")
		// Unless the cluster is new, the partition was already down when the logs began.
		partition.Outages = []Interval{
			{From: messages[failed].Time, Explanation: explanation, AtLeast: pa.beginsWithRestart},
		}
	default: // no leader is logged, as with releases up to 1.7.2
		if len(pa.goneBy) > 0 && !pa.logs.mayOmitLeaders && !pa.beginsMidRun { // no node with a log ever led it
			partition.Unknown = []Interval{{From: pa.logs.from}}
		} else if !pa.logsCoverStart {
			partition.Unknown = []Interval{{From: pa.logs.from, To: zeroIfEndless(pa.allLogsSince)}}
		}
		leaderships = pa.inferLeaderships(startingBetween(messages, pa.allLogsSince, endOfTime))
	}
	if len(leaderships) > 0 {
		partition.Since = leaderships[0].From
	}
	pa.addUnknownBeforeLeader(&partition)
	pa.addOutages(&partition, leaderships, messages)
	return partition
}

// addUnknownBeforeLeader adds the times in which partition may have had a leader, or lost one,
// before its first known leader took over: from a gap in the logs, and from the isolation of a node
// that lasted until the takeover.
func (pa *partitionAnalyzer) addUnknownBeforeLeader(partition *Partition) {
	if gap := firstOverlap(pa.logGaps, Interval{To: partition.Since}); gap != nil {
		partition.addUnknown(Interval{From: gap.From, To: partition.Since})
	}
	for _, n := range pa.sortedNodes {
		d := n.lastDowntime(partition.Since - briefDowntime)
		if d != nil && d.Cause == Isolated && d.end() > partition.Since {
			partition.addUnknown(Interval{From: d.From, To: partition.Since})
		}
	}
}

// addOutages adds the outages and the unknown intervals of all leaderships and stoppages to
// partition, and merges those that overlap.
func (pa *partitionAnalyzer) addOutages(partition *Partition, leaderships []leadership, messages []message) {
	for i, leader := range leaderships {
		var next leadership // zero after the last
		if i+1 < len(leaderships) {
			next = leaderships[i+1]
		}
		leader.To = next.From
		pa.addLeaderOutages(partition, leader, next, messages)
		pa.addLogOutages(partition, leader, next, leaderships, messages)
	}
	pa.applyStoppages(partition, leaderships, messages)
	pa.addCampaigns(partition, messages)
	pa.applyQuorumDoubts(partition, messages)
	isTooShort := func(span Interval) bool {
		began := cmp.Or(earliestBeginning(startingNear(pa.downtimes, span.From)), span.From)
		return span.end()-min(began, span.From) < minOutage && !span.hasOpenEnd()
	}
	partition.Outages = slices.DeleteFunc(sortAndMerge(partition.Outages), isTooShort)
	isKnown := func(span Interval) bool {
		known := firstOverlap(partition.Outages, span)
		return known != nil && known.From < span.From+minOutage && span.end() < known.end()+minOutage
	}
	partition.Unknown = sortAndMerge(slices.DeleteFunc(partition.Unknown, isKnown))
	pa.markLowerBounds(partition, leaderships)
}

// markLowerBounds sets AtLeast in each outage of partition that may be the end of a longer one.
func (pa *partitionAnalyzer) markLowerBounds(partition *Partition, leaderships []leadership) {
	lacksEarlierLogs := pa.beginsMidRun || pa.beginsWithRestart || !pa.logsCoverStart
	for i := range partition.Outages {
		outage := &partition.Outages[i]
		hadLoggedLeader := countBefore(leaderships, outage.From) > 0 && leaderships[0].epoch != 0
		justBefore := exactly(outage.From - minOutage).interval()
		wasUnknown := lacksEarlierLogs && !hadLoggedLeader || firstOverlap(partition.Unknown, justBefore) != nil
		if outage.mayBeRecovery && wasUnknown {
			outage.AtLeast, outage.followsUnknown = true, true
		}
		if i > 0 && outage.From < min(partition.Outages[i-1].endsBy, partition.Outages[i-1].To+briefDowntime) {
			outage.AtLeast = outage.AtLeast || wasUnknown // it may continue the previous outage
		}
	}
}

// addOutage records span as an outage. If the outage may have lasted much longer, it also records
// that further time as unknown.
func (p *Partition) addOutage(span Interval) {
	p.Outages = append(p.Outages, span)
	if span.hasOpenEnd() {
		p.addUnknown(Interval{From: span.To, To: zeroIfEndless(span.endsBy)})
	}
}

// addPossibleOutage records span as an outage if isCertain is set, and otherwise as unknown.
func (p *Partition) addPossibleOutage(span Interval, isCertain bool) {
	if isCertain {
		p.addOutage(span)
	} else {
		p.addUnknown(span)
	}
}

// addUnknown records span as unknown, unless it is too short to hide an outage.
func (p *Partition) addUnknown(span Interval) {
	if span.length() >= minOutage {
		p.Unknown = append(p.Unknown, Interval{From: span.From, To: span.To})
	}
}

// addLeaderOutages adds to partition.Outages the intervals in which the given leader did not serve
// the partition. It adds doubtful intervals to partition.Unknown. next is the following leadership.
func (pa *partitionAnalyzer) addLeaderOutages(partition *Partition, leader, next leadership, messages []message) {
	certainUntil := pa.leaderCertainUntil(leader, next, messages)
	partition.addUnknown(Interval{From: certainUntil, To: leader.To}) // empty if all is certain
	if hidden := firstOverlap(pa.unlogged, leader.Interval); hidden != nil && !next.directlyFollows(leader) {
		until := zeroIfEndless(min(leader.end(), max(leader.From, pa.allLogsSince)))
		partition.addUnknown(Interval{From: max(leader.From, hidden.From), To: until})
	}
	// Only the leader logs that it cannot write, even if the epochs prove that it led all the time.
	for _, unlogged := range leader.Interval.within(leader.unloggedTimes()) {
		partition.addUnknown(unlogged)
	}
	// The log that shows a crash may be missing. The crash may then be as early as the last
	// line.
	if later := startingBetween(leader.Downtimes, leader.From, endOfTime); len(later) > 0 && later[0].lastAlive != 0 {
		silence := Interval{From: later[0].lastAlive, To: min(later[0].From, leader.end())}
		if !pa.hasAllLogs(silence) || firstOverlap(pa.logGaps, silence) != nil {
			partition.addUnknown(silence)
		}
	}
	if pa.hasDisabledScheduler(leader) {
		partition.Outages = append(partition.Outages, Interval{
			From:             leader.From,
			To:               zeroIfEndless(min(certainUntil, leader.end())),
			Explanation:      leader.labelAt(leader.From) + " leads it with worker.disable-scheduler",
			beginsWithLeader: true,
		})
	}
	isCertain := func(span Interval) bool {
		switch {
		case span.To == leader.To && next.indirect: // the successor may have taken over earlier
			return false
		case span.To == 0 && leader.mayHaveEndedBefore(span.From, messages):
			return false
		case next.directlyFollows(leader):
			return true
		}
		return span.From < certainUntil && !pa.mayHideLeader(span, leader.nodeHistory) &&
			pa.isOutageExplained(span, leader, next, messages)
	}
	for _, span := range downtimesOfLeader(leader, messages) {
		partition.addPossibleOutage(span, isCertain(span))
	}
	for _, span := range timeAfterStepDown(leader, messages) {
		mayLackSuccessor := span.To == 0 && span.From >= pa.logs.to-briefDowntime // logs end at different times
		partition.addPossibleOutage(span, !mayLackSuccessor && isCertain(span))
	}
	for _, d := range startingBetween(leader.Downtimes, leader.From, leader.end()) {
		if d.Cause == Slow {
			partition.addUnknown(Interval{From: d.From, To: zeroIfEndless(min(d.end(), leader.end()))})
		}
	}
}

// addLogOutages adds to partition the intervals in which the given leader could not append to the
// partition's replicated log. next is the following leadership, and the parameter all lists every
// leadership of the partition.
func (pa *partitionAnalyzer) addLogOutages(
	partition *Partition, leader, next leadership, all []leadership, messages []message,
) {
	skipsEpochs := pa.logsCoverStart && next.skipsEpochsAfter(leader)
	for _, entry := range startingBetween(messages, leader.From, leader.end()) {
		isReconfiguration := entry.Kind == serverlog.LogReconfigured || entry.Kind == serverlog.ReconfigurationFailed
		switch {
		case leader.ID == 0, leader.ID != entry.Process.Node.ID:
		// Skip the message, because the leader's downtime already counts as the outage.
		case leader.isOutOfService(entry.Time) && !leader.keepsBackingOff(entry):
		case entry.Kind == serverlog.AppendWaveFailed:
			span := pa.appendBackoffInterval(entry, all)
			isCovered := span.To != 0 || span.From >= pa.allLogsSince
			// An isolated leader is replaced during its downtime or as it returns, if at all.
			contested := span
			if leader.isOutOfService(entry.Time) {
				contested.To = leader.lastDowntime(entry.Time).To + timeTolerance
				isCovered = pa.hasAllLogs(span)
			}
			isCertain := isCovered && !pa.mayHideLeader(contested, leader.nodeHistory) && !skipsEpochs
			partition.addPossibleOutage(span, isCertain)
		case entry.IsRejectedWrite():
			partition.Outages = append(partition.Outages, pa.rejectedWriteInterval(entry, messages))
		case isReconfiguration && entry.Duration > slowReconfiguration:
			span := waitForSegment.outage(entry.LastTime-entry.Duration, entry.LastTime)
			span.mayBeRecovery = true
			if caughtUp := caughtUpTime(messages, entry); caughtUp > span.To+timeTolerance {
				span.endsBy, span.AtLeast = caughtUp, true
			}
			partition.Outages = append(partition.Outages, span)
		}
	}
}

// keepsBackingOff reports whether the partition stays unavailable after a downtime of its leader,
// because the leader is still waiting to retry an append. The leader must have logged the given
// message during that downtime. The result is false unless it is an AppendWaveFailed message, and
// also if another node has become leader by the end of the downtime.
//
// Measured with Restate 1.8.1: two partitions stayed unavailable for 20 s after a network partition
// had healed.
func (l leadership) keepsBackingOff(wave message) bool {
	downtime := l.lastDowntime(wave.Time)
	return wave.Kind == serverlog.AppendWaveFailed && downtime.Cause.ProcessSurvives() &&
		downtime.end() < min(l.end(), wave.LastTime+wave.Duration)
}

// mayHaveEndedBefore reports whether l may have ended shortly before the given time, because its
// node stopped running the partition then. It applies only to releases that do not log their
// leaders, on which another node can take over unnoticed. A later start of the partition's
// processor does not prove that the node leads again, because followers log their starts too.
func (l leadership) mayHaveEndedBefore(at Time, messages []message) bool {
	return l.epoch == 0 && slices.ContainsFunc(startingBetween(messages, at-briefDowntime, at), l.isOwnStop)
}

// hasDisabledScheduler reports whether the leader logged a disabled scheduler when it took over.
// The partition then runs no invocations until the leadership ends.
func (pa *partitionAnalyzer) hasDisabledScheduler(leader leadership) bool {
	disabled := pa.logs.byKind[serverlog.SchedulerDisabled]
	logged := startingBetween(disabled, leader.From-timeTolerance, leader.From+timeTolerance)
	return leader.ID != 0 && slices.ContainsFunc(logged, func(m message) bool { return m.Process.Node.ID == leader.ID })
}

// leaderCertainUntil returns the time up to which the node of the given leadership is known to have
// led. It returns endOfTime if the node led until the next leadership began.
func (pa *partitionAnalyzer) leaderCertainUntil(leader, next leadership, messages []message) Time {
	if next.directlyFollows(leader) {
		return endOfTime
	}
	during := startingBetween(messages, leader.From+timeTolerance, leader.end())
	showsOtherLeader := func(m message) bool {
		if m.Kind != serverlog.PlacementImproving {
			return false
		}
		return m.Process.Node.ID != leader.ID || m.Process.FirstTime > leader.From
	}
	explainsSkip := func(m message) bool {
		isOwnFailedAppend := m.Kind == serverlog.AppendWaveFailed && m.Process.Node.ID == leader.ID
		return m.isPartitionFailure() || isOwnFailedAppend
	}
	// A failed election consumes one epoch. Otherwise, a skipped epoch means an unlogged leader,
	// which may be the node that went down.
	mayHaveLostOtherLeader := next.epoch != 0 &&
		len(startingBetween(leader.Downtimes, leader.From, leader.end())) == 0 &&
		len(startingBetween(pa.downtimes, leader.From, leader.end())) > 0
	skipsLeader := next.skipsEpochsAfter(leader) || mayHaveLostOtherLeader
	switch {
	case leader.From < pa.lateLogsSince,
		skipsLeader && !slices.ContainsFunc(during, explainsSkip),
		slices.ContainsFunc(during, showsOtherLeader):
		return leader.From
	}
	if gap := firstOverlap(pa.logGaps, leader.Interval); gap != nil {
		return max(leader.From, gap.From)
	}
	return endOfTime
}

func (m message) isPartitionFailure() bool {
	return m.Kind == serverlog.ProcessorFailed || m.Kind == serverlog.ReconfigurationFailed
}

// isOutageExplained reports whether failovers, downtimes and other logged delays account for the
// whole duration of the outage span. If they do not, the line that ended the outage may be missing
// from the server logs.
func (pa *partitionAnalyzer) isOutageExplained(span Interval, leader, next leadership, messages []message) bool {
	end := cmp.Or(span.To, pa.logs.to)
	failoverTime := briefDowntime // upper bound for replacing a leader
	if next.epoch != 0 {          // an epoch is missing from the logs
		failoverTime = minOutage
	}
	explained := []Interval{{From: span.From, To: span.From + failoverTime}}
	for _, n := range pa.sortedNodes {
		downtime := n.lastDowntime(end)
		if downtime == nil || downtime.end() <= span.From {
			continue
		}
		isStillIsolated := downtime.To == 0 && downtime.Cause == Isolated
		isReplaceableLeader := n == leader.nodeHistory && len(pa.sortedNodes) >= 3
		if !isStillIsolated && !isReplaceableLeader {
			explained = append(explained, Interval{From: downtime.From, To: downtime.end() + failoverTime})
		}
	}
	explained = append(explained, partitionDelays(startingBetween(messages, span.From, end+1), end, failoverTime)...)
	first := firstOverlap(sortAndMerge(explained), span)
	return pa.hasAllLogs(span) && first != nil && first.To >= end
}

// partitionDelays returns the intervals in which messages show a partition failing or recovering,
// during an outage that lasts until end.
func partitionDelays(messages []message, end, failoverTime Time) (delays []Interval) {
	for _, m := range messages {
		endsWithCatchUp := m.Kind == serverlog.ProcessorCaughtUp && m.Time == end
		switch {
		case m.Reason == serverlog.ReasonAheadOfLog: // the server does not try again
			delays = append(delays, Interval{From: m.Time - briefDowntime, To: end})
		case m.isPartitionFailure():
			delays = append(delays, Interval{From: m.Time - briefDowntime, To: m.LastTime + 2*briefDowntime})
		case m.Kind == serverlog.BecameLeader, m.Kind == serverlog.CampaignLost:
			delays = append(delays, Interval{From: m.Time - m.Duration, To: m.Time})
		case m.Kind == serverlog.LeaderElectionFailed, m.Kind == serverlog.LogReconfigured, endsWithCatchUp,
			m.Kind == serverlog.Migrating:
			began := m.Time - max(m.Duration, briefDowntime)
			delays = append(delays, Interval{From: began, To: m.LastTime + failoverTime})
		}
	}
	return delays
}

// downtimesOfLeader returns the intervals of leader in which its node was down. A paused leader
// resumes unless it was replaced. A leader that shuts down serves until its processor stops.
func downtimesOfLeader(leader leadership, messages []message) (intervals []Interval) {
	for _, downtime := range startingBetween(leader.Downtimes, leader.From, leader.end()) {
		if downtime.To == leader.From || downtime.Cause == Slow {
			continue
		}
		span := Interval{
			From:             downtime.From,
			To:               leader.To,
			Explanation:      leader.labelAt(downtime.From) + " " + downtime.phrase().one,
			AtLeast:          downtime.AtLeast,
			beginsWithLeader: true,
		}
		if downtime.Cause == Stopped {
			soon := startingBetween(messages, span.From, span.From+briefDowntime)
			if i := slices.IndexFunc(soon, leader.isOwnStop); i >= 0 {
				span.From = soon[i].Time
			}
		}
		if span.From >= leader.end() { // it was replaced while it still served
			break
		}
		if downtime.Cause.ProcessSurvives() && downtime.end()+timeTolerance < leader.end() {
			span.To = downtime.To
		}
		intervals = append(intervals, span)
		if span.To == leader.To {
			break
		}
	}
	return intervals
}

// timeAfterStepDown returns the interval from the stop of the leader's processor to the next
// leadership, or nil if the processor did not stop.
func timeAfterStepDown(leader leadership, messages []message) []Interval {
	// With an inferred leadership, the node may already have been a follower when its processor
	// stopped.
	if leader.ID == 0 || leader.epoch == 0 {
		return nil
	}
	for _, m := range startingBetween(messages, leader.From+1, leader.end()) {
		if leader.isOwnStop(m) {
			explanation := leader.labelAt(m.Time) + " gave up leadership"
			return []Interval{{From: m.Time, To: leader.To, Explanation: explanation, beginsWithLeader: true}}
		}
	}
	return nil
}

// appendBackoffInterval returns the outage that the given AppendWaveFailed message implies. The
// outage ends with a new leader, with a new segment, or with the next retry of the append, whose
// success is not logged. The interval is empty if the segment had been replaced before the append
// began.
func (pa *partitionAnalyzer) appendBackoffInterval(wave message, leaderships []leadership) Interval {
	span := waitForRetry.outage(0, wave.LastTime+wave.Duration)
	span.AtLeast = true
	if span.To > pa.logs.to { // the retry is after the end of the logs and may fail too
		span.To = 0
		span.AtLeast = false
	}
	// If one of the nodes that refused the append is down, appends may have succeeded until the last of
	// them failed. That node may run again without storing records, for example while it waits for a
	// metadata quorum, or because it has lost the log-server role.
	isAnyDown := false
	for _, id := range wave.Nodes {
		if d := pa.node(id).lastDowntime(wave.Time); d != nil {
			span.From, isAnyDown = max(span.From, d.From), isAnyDown || d.end() > wave.Time
		}
	}
	if !isAnyDown {
		span.From = wave.Time - firstAppendWaveTimeout
	}
	if others := startingBetween(leaderships, span.From+1, span.end()); len(others) > 0 {
		span.To = others[0].From
		span.AtLeast = false
	}
	replaced := pa.segmentReplacedAt(wave, span.end())
	if replaced < span.end() {
		span.To = max(span.From, replaced)
		span.AtLeast = true
	}
	if span.AtLeast {
		span.endsBy = span.To + timeTolerance
	}
	// The retry cannot have succeeded if all of those nodes were still down. The log of the leader
	// has then ended too early to show its failure.
	isStillDown := func(id cluster.NodeID) bool { return pa.node(id).isOutOfService(span.To) }
	if span.AtLeast && replaced > span.To && len(wave.Nodes) > 0 && lists.All(wave.Nodes, isStillDown) &&
		wave.Process.LastTime < span.To {
		span.endsBy, _ = pa.nextService(pa.logs.byPartition[wave.ID], span.To)
	}
	return span
}

// segmentReplacedAt returns the time of the first message that shows a later segment than the one
// in the AppendWaveFailed message wave, or endOfTime if there is none before until. The sequencer
// of a replaced segment keeps retrying its appends while the partition runs on the next segment.
// Observed on Restate 1.6.2, after an isolated node returned and reconfigured the log.
func (pa *partitionAnalyzer) segmentReplacedAt(wave message, until Time) Time {
	if wave.Segments == 0 {
		return endOfTime
	}
	replaced := endOfTime
	for _, messages := range [][]message{pa.logs.byPartition[wave.ID], pa.logs.sealsByLog[wave.ID]} {
		for _, m := range firstMessagesBetween(messages, wave.Time-minute, until) {
			if m.Segments > wave.Segments {
				replaced = min(replaced, m.Time)
			}
		}
	}
	return replaced
}

// rejectedWriteInterval returns the outage of a sealed log whose new segment the metadata store
// rejects, according to m. It lasts until the log is reconfigured.
func (pa *partitionAnalyzer) rejectedWriteInterval(m message, messages []message) Interval {
	span := waitForSegment.outage(min(m.Time, m.LastTime-m.Duration), 0)
	later := startingBetween(messages, m.LastTime, m.LastTime+episodeGap)
	if i := slices.IndexFunc(later, func(m message) bool { return m.Kind == serverlog.LogReconfigured }); i >= 0 {
		span.To = later[i].Time
	} else if m.LastTime+episodeGap < pa.logs.to { // the retries ended without a trace
		span.To, span.endsBy = m.LastTime, m.LastTime+timeTolerance
		span.AtLeast = true
	}
	return span
}

// mayHideLeader reports whether a node other than leader could have led the partition during span
// without the input showing it. That is so if some log has a gap in that time, or if the log of a
// node that may be a worker ends earlier.
func (pa *partitionAnalyzer) mayHideLeader(span Interval, leader *nodeHistory) bool {
	// for an ongoing outage, it suffices that the logs cover its start
	span.To = cmp.Or(span.To, span.From+2*timeTolerance)
	logEndsEarly := func(n *nodeHistory) bool {
		if n == leader || !n.HasLog || n.endsWithoutWorkerRole() {
			return false
		}
		return n.processes[len(n.processes)-1].LastTime < span.To-timeTolerance && !n.isDown(span.To, 0)
	}
	return firstOverlap(pa.logGaps, span) != nil || slices.ContainsFunc(pa.sortedNodes, logEndsEarly)
}

// endsWithoutWorkerRole reports whether the last process of n logged that it is not a worker. Such
// a node, for example a dedicated log server, leads no partition, however long it is silent.
func (n *nodeHistory) endsWithoutWorkerRole() bool {
	last := n.processes[len(n.processes)-1]
	started := startingBetween(n.ownMessages[serverlog.RolesStarted], last.FirstTime, endOfTime)
	return len(started) > 0 && started[len(started)-1].LacksWorkerRole
}
