package timeline

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// whyAppendBackoff is the explanation for a partition that is unavailable although its leader runs,
// because its log has no write quorum.
const whyAppendBackoff = "its log was waiting to retry a failed append"

// whyNoNewSegment is the explanation for a partition that waits for a reconfiguration of its log.
const whyNoNewSegment = "its log could not get a new segment"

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

// A leadership is the interval in which one node leads a partition. Unless the leader logged its
// own election, From is only the latest possible start.
type leadership struct {
	Interval
	*nodeHistory
	epoch    uint64 // 0 for releases that do not log their leaders
	indirect bool   // known only from the previous leader or from the leader's later activity
	rivals   uint64 // the number of campaigns that were lost to this one, each with an epoch of its own
}

// directlyFollows reports whether l has the epoch after previous and its own rivals, so that no
// other node led in between.
func (l leadership) directlyFollows(previous leadership) bool {
	return previous.epoch != 0 && previous.epoch < l.epoch && l.epoch <= previous.epoch+l.rivals+1
}

// skipsEpochsAfter reports whether more epochs lie between previous and l than the one that a
// failed election consumes.
func (l leadership) skipsEpochsAfter(previous leadership) bool {
	return l.epoch > previous.epoch+l.rivals+2
}

// isOwnStop reports whether m shows that the leader's node stopped its partition processor.
func (l leadership) isOwnStop(m message) bool {
	return m.Kind == serverlog.ProcessorStopped && m.Process.Node.ID == l.ID
}

// analyzePartition determines when partition id was unavailable, and when its state is unknown.
func (b *builder) analyzePartition(id uint32) Partition {
	partition := Partition{ID: cluster.PartitionID(id)}
	messages := b.byPartition[id]
	leaderships := b.loggedLeaderships(messages)
	failed := slices.IndexFunc(messages, func(m message) bool {
		return m.Kind == serverlog.ProcessorFailed && m.Reason != serverlog.ReasonFastForward
	})
	switch {
	case len(leaderships) > 0:
		first := leaderships[0]
		hasEarlierDowntime := countBefore(b.downtimes, first.From) > 0
		mayHavePredecessor := first.epoch > firstEpoch
		if b.logsCoverStart && hasEarlierDowntime && mayHavePredecessor {
			partition.Unknown = []Interval{{From: b.From, To: first.From}}
		}
	case failed >= 0 && b.logsCoverStart && len(b.logGaps) == 0 && !b.mayOmitLeaders:
		explanation := "the partition processor fails to start" + reasonSuffix(messages[failed].Reason)
		// Unless the cluster is new, the partition was already down when the logs began.
		partition.Outages = []Interval{
			{From: messages[failed].Time, Explanation: explanation, AtLeast: b.beginsWithRestart},
		}
	default: // no leader is logged, as with releases up to 1.7.2
		if !b.logsCoverStart {
			partition.Unknown = []Interval{{From: b.From, To: zeroIfEndless(b.allLogsSince)}}
		}
		leaderships = b.inferLeaderships(startingBetween(messages, b.allLogsSince, endOfTime))
	}
	if len(leaderships) > 0 {
		partition.Since = leaderships[0].From
	}
	b.addOutages(&partition, leaderships, messages)
	return partition
}

// addOutages adds the outages and the unknown intervals of all leaderships and stoppages to
// partition, and merges those that overlap.
func (b *builder) addOutages(partition *Partition, leaderships []leadership, messages []message) {
	for i, leader := range leaderships {
		var next leadership // zero after the last
		if i+1 < len(leaderships) {
			next = leaderships[i+1]
		}
		leader.To = next.From
		b.addLeaderOutages(partition, leader, next, messages)
		b.addLogOutages(partition, leader, next, leaderships, messages)
	}
	b.applyStoppages(partition, leaderships, messages)
	b.addCampaigns(partition, messages)
	b.applyQuorumDoubts(partition, messages)
	isTooShort := func(span Interval) bool {
		began := cmp.Or(earliestBeginning(startingNear(b.downtimes, span.From)), span.From)
		return span.end()-min(began, span.From) < minOutage && !span.hasOpenEnd()
	}
	partition.Outages = slices.DeleteFunc(mergeOverlapping(partition.Outages), isTooShort)
	isKnown := func(span Interval) bool {
		known := firstOverlap(partition.Outages, span)
		return known != nil && known.From < span.From+minOutage && span.end() < known.end()+minOutage
	}
	partition.Unknown = mergeOverlapping(slices.DeleteFunc(partition.Unknown, isKnown))
	b.markLowerBounds(partition, leaderships)
}

// markLowerBounds sets AtLeast in each outage of partition that may be the end of a longer one.
func (b *builder) markLowerBounds(partition *Partition, leaderships []leadership) {
	lacksEarlierLogs := b.beginsMidRun || b.beginsWithRestart || !b.logsCoverStart
	for i := range partition.Outages {
		outage := &partition.Outages[i]
		hadLoggedLeader := countBefore(leaderships, outage.From) > 0 && leaderships[0].epoch != 0
		justBefore := exactly(outage.From - minOutage).interval()
		wasUnknown := lacksEarlierLogs && !hadLoggedLeader || firstOverlap(partition.Unknown, justBefore) != nil
		if outage.mayBeRecovery && wasUnknown {
			outage.AtLeast, outage.followsUnknown = true, true
		}
	}
}

// addOutage records span as an outage, and the time by which it may have been longer as unknown.
func (p *Partition) addOutage(span Interval) {
	p.Outages = append(p.Outages, span)
	if span.hasOpenEnd() {
		p.addUnknown(Interval{From: span.To, To: zeroIfEndless(span.endsBy)})
	}
}

// addPossibleOutage records span as an outage if isCertain is set, and otherwise as unknown.
func (p *Partition) addPossibleOutage(span Interval, isCertain bool) {
	if isCertain {
		p.Outages = append(p.Outages, span)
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

// addLeaderOutages adds the intervals in which leader did not serve partition, or may not have.
func (b *builder) addLeaderOutages(partition *Partition, leader, next leadership, messages []message) {
	certainUntil := b.leaderCertainUntil(leader, next, messages)
	partition.addUnknown(Interval{From: certainUntil, To: leader.To}) // empty if all is certain
	if hidden := firstOverlap(b.unlogged, leader.Interval); hidden != nil && !next.directlyFollows(leader) {
		until := zeroIfEndless(min(leader.end(), max(leader.From, b.allLogsSince)))
		partition.addUnknown(Interval{From: max(leader.From, hidden.From), To: until})
	}
	if b.hasDisabledScheduler(leader) {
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
		return span.From < certainUntil && !b.mayHideLeader(span, leader.nodeHistory) &&
			b.isOutageExplained(span, leader, next, messages)
	}
	for _, span := range downtimesOfLeader(leader, messages) {
		partition.addPossibleOutage(span, isCertain(span))
	}
	for _, span := range timeAfterStepDown(leader, messages) {
		mayLackSuccessor := span.To == 0 && span.From >= b.To-briefDowntime // logs end at different times
		partition.addPossibleOutage(span, !mayLackSuccessor && isCertain(span))
	}
	for _, d := range startingBetween(leader.Downtimes, leader.From, leader.end()) {
		if d.Cause == Slow {
			partition.addUnknown(Interval{From: d.From, To: zeroIfEndless(min(d.end(), leader.end()))})
		}
	}
}

// addLogOutages adds the intervals in which leader could not append to the log of partition. all
// are the leaderships of that partition.
func (b *builder) addLogOutages(partition *Partition, leader, next leadership, all []leadership, messages []message) {
	skipsEpochs := b.logsCoverStart && next.skipsEpochsAfter(leader)
	for _, entry := range startingBetween(messages, leader.From, leader.end()) {
		isReconfiguration := entry.Kind == serverlog.LogReconfigured || entry.Kind == serverlog.ReconfigurationFailed
		switch {
		case leader.ID == 0, leader.ID != entry.Process.Node.ID:
		case leader.isOutOfService(entry.Time) && !leader.keepsBackingOff(entry): // the downtime is the outage
		case entry.Kind == serverlog.AppendWaveFailed:
			span := b.appendBackoffInterval(entry, all)
			isCovered := span.To != 0 || span.From >= b.allLogsSince
			// An isolated leader is replaced during its downtime or as it returns, if at all.
			contested := span
			if leader.isOutOfService(entry.Time) {
				contested.To = leader.lastDowntime(entry.Time).To + timeTolerance
				isCovered = b.hasAllLogs(span)
			}
			isCertain := isCovered && !b.mayHideLeader(contested, leader.nodeHistory) && !skipsEpochs
			partition.addPossibleOutage(span, isCertain)
		case entry.IsRejectedWrite():
			partition.Outages = append(partition.Outages, b.rejectedWriteInterval(entry, messages))
		case isReconfiguration && entry.Duration > slowReconfiguration:
			span := Interval{From: entry.LastTime - entry.Duration, To: entry.LastTime, Explanation: whyNoNewSegment}
			span.mayBeRecovery = true
			partition.Outages = append(partition.Outages, span)
		}
	}
}

// keepsBackingOff reports whether wave, which the leader logged during a downtime, is a failed
// append whose back-off outlasts that downtime, with no other leader by then. Measured with Restate
// 1.8.1: two partitions stayed unavailable for 20 s after a network partition had healed.
func (l leadership) keepsBackingOff(wave message) bool {
	downtime := l.lastDowntime(wave.Time)
	return wave.Kind == serverlog.AppendWaveFailed && downtime.Cause.ProcessSurvives() &&
		downtime.end() < min(l.end(), wave.LastTime+wave.Duration)
}

// mayHaveEndedBefore reports whether l is inferred, and its node stopped running the partition
// shortly before the given time. Another node may then have taken over without logging it. A later
// start of the processor proves nothing, because followers log their starts too.
func (l leadership) mayHaveEndedBefore(at Time, messages []message) bool {
	return l.epoch == 0 && slices.ContainsFunc(startingBetween(messages, at-briefDowntime, at), l.isOwnStop)
}

// hasDisabledScheduler reports whether the leader logged a disabled scheduler when it took over.
// The partition then runs no invocations until the leadership ends.
func (b *builder) hasDisabledScheduler(leader leadership) bool {
	disabled := b.byKind[serverlog.SchedulerDisabled]
	logged := startingBetween(disabled, leader.From-timeTolerance, leader.From+timeTolerance)
	return leader.ID != 0 && slices.ContainsFunc(logged, func(m message) bool { return m.Process.Node.ID == leader.ID })
}

// leaderCertainUntil returns the time up to which the node of leader is known to have led, or
// endOfTime if it led until next.
func (b *builder) leaderCertainUntil(leader, next leadership, messages []message) Time {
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
		len(startingBetween(b.downtimes, leader.From, leader.end())) > 0
	skipsLeader := next.skipsEpochsAfter(leader) || mayHaveLostOtherLeader
	switch {
	case leader.From < b.lateLogsSince,
		skipsLeader && !slices.ContainsFunc(during, explainsSkip),
		slices.ContainsFunc(during, showsOtherLeader):
		return leader.From
	}
	if gap := firstOverlap(b.logGaps, leader.Interval); gap != nil {
		return max(leader.From, gap.From)
	}
	return endOfTime
}

func (m message) isPartitionFailure() bool {
	return m.Kind == serverlog.ProcessorFailed || m.Kind == serverlog.ReconfigurationFailed
}

// isOutageExplained reports whether the logs account for the whole duration of span. If they do
// not, the line that ends the outage may be missing.
func (b *builder) isOutageExplained(span Interval, leader, next leadership, messages []message) bool {
	end := cmp.Or(span.To, b.To)
	failoverTime := briefDowntime // upper bound for replacing a leader
	if next.epoch != 0 {          // an epoch is missing from the logs
		failoverTime = minOutage
	}
	explained := []Interval{{From: span.From, To: span.From + failoverTime}}
	for _, n := range b.sortedNodes {
		downtime := n.lastDowntime(end)
		if downtime == nil || downtime.end() <= span.From {
			continue
		}
		isStillIsolated := downtime.To == 0 && downtime.Cause == Isolated
		isReplaceableLeader := n == leader.nodeHistory && len(b.sortedNodes) >= 3
		if !isStillIsolated && !isReplaceableLeader {
			explained = append(explained, Interval{From: downtime.From, To: downtime.end() + failoverTime})
		}
	}
	explained = append(explained, partitionDelays(startingBetween(messages, span.From, end+1), end, failoverTime)...)
	first := firstOverlap(mergeOverlapping(explained), span)
	return b.hasAllLogs(span) && first != nil && first.To >= end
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

// loggedLeaderships returns the leaderships that the messages name explicitly, one per epoch, in
// epoch order. The line of the leader itself dates a leadership, if the logs have that line.
func (b *builder) loggedLeaderships(messages []message) (leaderships []leadership) {
	rivals := make(map[uint64]uint64) // by the epoch of the winner
	for _, entry := range messages {
		logged := leadership{Interval: Interval{From: entry.Time}, epoch: entry.Number}
		switch {
		case entry.Kind == serverlog.BecameLeader:
			logged.nodeHistory = b.node(entry.Process.Node.ID)
		case entry.Kind == serverlog.LeadershipConceded && entry.Number != 0 && entry.Peer.ID != 0:
			logged.nodeHistory = b.node(entry.Peer.ID)
			logged.indirect = true
		case entry.Kind == serverlog.CampaignLost:
			rivals[logged.epoch]++
			continue
		default:
			continue
		}
		leaderships = append(leaderships, logged)
	}
	slices.SortStableFunc(leaderships, func(a, b leadership) int {
		return cmp.Or(cmp.Compare(a.epoch, b.epoch), trueFirst(!a.indirect, !b.indirect))
	})
	leaderships = slices.CompactFunc(leaderships, func(a, b leadership) bool { return a.epoch == b.epoch })
	from := endOfTime
	for i, leader := range slices.Backward(leaderships) {
		from = min(from, leader.From) // a paused node learns of its successor late
		leaderships[i].From, leaderships[i].rivals = from, rivals[leader.epoch]
	}
	return leaderships
}

// inferLeaderships infers the leaders of a partition for releases that do not log them. Only the
// leader writes messages about the partition's log, and a node that reconfigures the log leads from
// then on.
func (b *builder) inferLeaderships(messages []message) []leadership {
	var replicas []cluster.NodeID
	if b.areAllNodesNamed { // any node may be a replica until a message names the replica set
		replicas = slices.AppendSeq(b.unmentionedNodes(b.From), maps.Keys(b.nodes))
	}
	if i := slices.IndexFunc(messages, func(m message) bool { return m.Kind == serverlog.ReplicaSetChanged }); i >= 0 {
		replicas = messages[i].Nodes
	}
	inference := leaderInference{builder: b, partitionMessages: messages, replicas: replicas, replicasSince: b.From}
	for _, entry := range messages {
		if entry.Kind == serverlog.ReplicaSetChanged {
			inference.observeReplicaChange(entry)
		}
		inference.observeWriter(entry)
	}
	return inference.leaderships
}

// A leaderInference is the state of inferLeaderships for one partition.
type leaderInference struct {
	*builder
	partitionMessages []message
	replicas          []cluster.NodeID // the first known replica set
	replicasSince     Time             // when the current replica set took effect
	leaderships       []leadership
}

func (in *leaderInference) add(from Time, node *nodeHistory) {
	span := Interval{From: max(from, in.allLogsSince)}
	in.leaderships = append(in.leaderships, leadership{Interval: span, nodeHistory: node})
}

// leaderAt returns the leader that has been inferred for the given time, or nil.
func (in *leaderInference) leaderAt(at Time) *nodeHistory {
	for _, leader := range slices.Backward(in.leaderships) {
		if leader.From <= at {
			return leader.nodeHistory
		}
	}
	return nil
}

// observeReplicaChange infers the first leader if the replica set changed because it went down.
func (in *leaderInference) observeReplicaChange(entry message) {
	leader := in.node(preferredLeader(entry))
	if in.leaderships == nil && leader.isDown(entry.Time, briefDowntime) &&
		leader.lastDowntime(entry.Time).From >= max(in.allLogsSince, in.replicasSince) {
		in.add(in.replicasSince, leader)
	}
	in.replicasSince = entry.Time
}

// observeWriter infers whether the node that logged entry leads, and since when.
func (in *leaderInference) observeWriter(entry message) {
	writer := in.node(entry.Process.Node.ID)
	// An isolated node's messages do not reflect the cluster. But if it still tries to append,
	// it was the leader when it became isolated.
	if writer.isDown(entry.Time, 0) {
		if entry.Kind == serverlog.AppendWaveFailed && in.leaderships == nil {
			in.add(writer.lastDowntime(entry.Time).From, writer)
		}
		return
	}
	leader := in.leaderAt(entry.Time)
	in.addReplacedLeaders(entry, writer, leader)
	actsAsLeader := entry.Kind == serverlog.AppendWaveFailed || entry.Kind == serverlog.PlacementImproving
	switch {
	case entry.Kind == serverlog.LogReconfigured:
		in.add(caughtUpTime(in.partitionMessages, entry), writer)
	case !actsAsLeader:
	// the writer may have led since its last start
	case leader == nil && writer.lastDowntime(entry.Time) != nil:
		in.add(max(entry.Process.FirstTime, writer.lastDowntime(entry.Time).To), writer)
	case leader == nil:
		in.add(max(entry.Process.FirstTime, in.From), writer)
	case leader.ID != writer.ID && !leader.isDown(entry.Time, 0):
		successor := leadership{Interval: Interval{From: entry.Time}, nodeHistory: writer, indirect: true}
		in.leaderships = append(in.leaderships, successor)
	}
}

// addReplacedLeaders infers that the nodes that just went down had led, if entry shows that writer
// takes over. leader is the leader as known so far, or nil.
func (in *leaderInference) addReplacedLeaders(entry message, writer, leader *nodeHistory) {
	takesOver := entry.Kind == serverlog.AppendFailed || entry.Kind == serverlog.LeaderElectionFailed
	if entry.Kind == serverlog.LogReconfigured && leader == nil {
		if downtime := in.lastDowntimeOfAll(in.replicas, entry.Time-entry.Duration); downtime != nil {
			in.add(downtime.From, in.node(downtime.node))
			return
		}
		takesOver = entry.Duration > 0
	}
	if !takesOver {
		return
	}
	if leader != nil && leader.isDown(entry.Time, 0) {
		return // writer replaces the known leader
	}
	for _, downtime := range startingBetween(in.downtimes, entry.Time-briefDowntime, entry.Time+1) {
		node := in.node(downtime.node)
		mayBeSlowFailover := leader == nil && downtime.Cause == Isolated
		isRecent := entry.Time-downtime.From <= timeTolerance || mayBeSlowFailover
		if isRecent && node != writer && node != leader {
			in.add(downtime.From, node)
		}
	}
}

// caughtUpTime returns when the node that logged a reconfiguration began to serve: after catching
// up with the log if it had to, and otherwise at once.
func caughtUpTime(messages []message, reconfigured message) Time {
	for _, m := range firstMessagesBetween(messages, reconfigured.Time, endOfTime) {
		isOwnCatchUp := m.Kind == serverlog.ProcessorCaughtUp && m.Process == reconfigured.Process
		if isOwnCatchUp && m.Time-m.Duration <= reconfigured.Time {
			return m.Time
		}
	}
	return reconfigured.Time
}

// preferredLeader returns the replica that leads while all replicas in a ReplicaSetChanged message
// run: the first one up to Restate 1.6, and the last one in 1.7.0 to 1.7.2. It returns 0 for
// unknown releases and for later ones, which log replicas sorted by id.
func preferredLeader(moved message) cluster.NodeID {
	switch release := moved.Process.Release; {
	case len(moved.Nodes) == 0, release.MayHave(cluster.SortedReplicasInLog):
		return 0
	case release.Has(cluster.LastReplicaLeads):
		return moved.Nodes[len(moved.Nodes)-1]
	}
	return moved.Nodes[0]
}

// lastDowntimeOfAll returns the downtime of the last of nodes to go down, provided that all of them
// were down until shortly before the given time. Otherwise it returns nil.
func (b *builder) lastDowntimeOfAll(nodes []cluster.NodeID, at Time) *Downtime {
	for _, downtime := range slices.Backward(b.downtimes[:countBefore(b.downtimes, at+1)]) {
		if !slices.Contains(nodes, downtime.node) {
			continue
		}
		ran := func(id cluster.NodeID) bool {
			return !b.node(id).isDown(downtime.From, 0) || !b.node(id).isDown(at, briefDowntime)
		}
		if slices.ContainsFunc(nodes, ran) {
			return nil
		}
		return &downtime
	}
	return nil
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
			Explanation:      leader.labelAt(downtime.From) + " " + causePhrases[downtime.Cause].one,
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

// appendBackoffInterval returns the outage that the AppendWaveFailed message wave implies. The
// outage ends with a new leader, with a new segment, or with the next retry, whose success is not
// logged. The interval is empty if the segment had been replaced before the append began.
func (b *builder) appendBackoffInterval(wave message, leaderships []leadership) Interval {
	span := Interval{To: wave.LastTime + wave.Duration, Explanation: whyAppendBackoff, AtLeast: true}
	if span.To > b.To { // the retry is after the end of the logs and may fail too
		span.To = 0
		span.AtLeast = false
	}
	for _, id := range wave.Nodes {
		if n := b.node(id); n.isDown(wave.Time, 0) {
			span.From = max(span.From, n.lastDowntime(wave.Time).From)
		}
	}
	span.From = cmp.Or(span.From, wave.Time-firstAppendWaveTimeout)
	if others := startingBetween(leaderships, span.From+1, span.end()); len(others) > 0 {
		span.To = others[0].From
		span.AtLeast = false
	}
	if replaced := b.segmentReplacedAt(wave, span.end()); replaced < span.end() {
		span.To = max(span.From, replaced)
		span.AtLeast = true
	}
	if span.AtLeast {
		span.endsBy = span.To + timeTolerance
	}
	return span
}

// segmentReplacedAt returns the time of the first message that shows a later segment than the one
// in the AppendWaveFailed message wave, or endOfTime if there is none before until. The sequencer
// of a replaced segment keeps retrying its appends while the partition runs on the next segment.
// Observed on Restate 1.6.2, after an isolated node returned and reconfigured the log.
func (b *builder) segmentReplacedAt(wave message, until Time) Time {
	if wave.Segments == 0 {
		return endOfTime
	}
	replaced := endOfTime
	for _, messages := range [][]message{b.byPartition[wave.ID], b.sealsByLog[wave.ID]} {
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
func (b *builder) rejectedWriteInterval(m message, messages []message) Interval {
	span := Interval{From: min(m.Time, m.LastTime-m.Duration), Explanation: whyNoNewSegment}
	later := startingBetween(messages, m.LastTime, m.LastTime+episodeGap)
	if i := slices.IndexFunc(later, func(m message) bool { return m.Kind == serverlog.LogReconfigured }); i >= 0 {
		span.To = later[i].Time
	} else if m.LastTime+episodeGap < b.To { // the retries ended without a trace
		span.To, span.endsBy = m.LastTime, m.LastTime+timeTolerance
		span.AtLeast = true
	}
	return span
}

// mayHideLeader reports whether another node could have led the partition during span without a
// trace, because a log has a gap there or the log of a possible worker ends earlier.
func (b *builder) mayHideLeader(span Interval, leader *nodeHistory) bool {
	// for an ongoing outage, it suffices that the logs cover its start
	span.To = cmp.Or(span.To, span.From+2*timeTolerance)
	logEndsEarly := func(n *nodeHistory) bool {
		if n == leader || !n.HasLog || n.endsWithoutWorkerRole() {
			return false
		}
		return n.processes[len(n.processes)-1].LastTime < span.To-timeTolerance && !n.isDown(span.To, 0)
	}
	return firstOverlap(b.logGaps, span) != nil || slices.ContainsFunc(b.sortedNodes, logEndsEarly)
}

// endsWithoutWorkerRole reports whether the last process of n logged that it is not a worker. Such
// a node, for example a dedicated log server, leads no partition, however long it is silent.
func (n *nodeHistory) endsWithoutWorkerRole() bool {
	last := n.processes[len(n.processes)-1]
	started := startingBetween(n.ownMessages[serverlog.RolesStarted], last.FirstTime, endOfTime)
	return len(started) > 0 && started[len(started)-1].LacksWorkerRole
}
