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
}

// directlyFollows reports whether l has the epoch after previous, so that no other node led in
// between.
func (l leadership) directlyFollows(previous leadership) bool {
	return previous.epoch != 0 && l.epoch == previous.epoch+1
}

// analyzePartition determines when partition id was unavailable, and when its state is unknown.
func (b *builder) analyzePartition(id uint32) Partition {
	p := Partition{ID: cluster.PartitionID(id)}
	messages := b.byPartition[id]
	leaderships := b.loggedLeaderships(messages)
	failed := slices.IndexFunc(messages, func(m message) bool {
		return m.Kind == serverlog.ProcessorFailed && m.Reason != serverlog.ReasonFastForward
	})
	switch {
	// a node went down before the first known leader
	case len(leaderships) > 0 && b.logsCoverStart && countBefore(b.downtimes, leaderships[0].From) > 0 && leaderships[0].epoch > 2:
		p.Unknown = []Interval{{From: b.From, To: leaderships[0].From}}
	case len(leaderships) > 0:
	case failed >= 0 && b.logsCoverStart && len(b.logGaps) == 0 && !b.mayOmitLeaders:
		p.Outages = []Interval{{From: messages[failed].Time, Explanation: "the partition processor " +
			"fails to start" + reasonSuffix(messages[failed].Reason)}}
		return p
	default: // no leader is logged, as with releases up to 1.7.2
		if !b.logsCoverStart {
			p.Unknown = []Interval{{From: b.From, To: b.allLogsSince % endOfTime}}
		}
		leaderships = b.inferLeaderships(startingBetween(messages, b.allLogsSince, endOfTime))
	}
	withEnd := append(slices.Clone(leaderships), leadership{})
	for i, l := range leaderships {
		next := withEnd[i+1]
		l.To, p.Since = next.From, leaderships[0].From
		known := b.leaderCertainUntil(l, next, messages)
		add := func(s Interval, sure bool) {
			if sure {
				p.Outages = append(p.Outages, s)
			} else if s.length() >= minOutage {
				p.Unknown = append(p.Unknown, Interval{From: s.From, To: s.To})
			}
		}
		add(Interval{From: known, To: l.To}, false) // empty if the leadership is certain
		if b.hasDisabledScheduler(l) {
			until := min(known, l.end()) % endOfTime // 0 if the outage is ongoing
			add(Interval{From: l.From, To: until, Explanation: l.displayName + " leads it with worker.disable-scheduler"}, true)
		}
		for _, s := range b.leaderlessIntervals(l, messages) {
			add(s, !(s.To == l.To && next.indirect) && !(s.To == 0 && l.mayHaveEndedBefore(s.From, messages)) &&
				(next.directlyFollows(l) ||
					s.From < known && !b.mayHideLeader(s, l.nodeHistory) && b.isOutageExplained(s, l, next, messages)))
		}
		for _, m := range startingBetween(messages, l.From, l.end()) {
			switch {
			// an isolated leader is replaced by another node
			case l.ID == 0 || l.ID != m.Process.Node.ID || l.isDown(m.Time, 0):
			case m.Kind == serverlog.AppendWaveFailed:
				s := b.appendBackoffInterval(m, leaderships)
				add(s, (s.To != 0 || s.From >= b.allLogsSince) && !b.mayHideLeader(s, l.nodeHistory) &&
					(!b.logsCoverStart || next.epoch <= l.epoch+2))
			case m.IsRejectedWrite():
				add(b.rejectedWriteInterval(m, messages), true)
			case (m.Kind == serverlog.LogReconfigured || m.Kind == serverlog.ReconfigurationFailed) && m.Duration > slowReconfiguration:
				add(Interval{From: m.LastTime - m.Duration, To: m.LastTime, Explanation: "its log could not get a new segment"}, true)
			}
		}
	}
	p.Outages = slices.DeleteFunc(mergeOverlapping(p.Outages), func(s Interval) bool { return s.length() < minOutage })
	p.Unknown = mergeOverlapping(p.Unknown)
	return p
}

// mayHaveEndedBefore reports whether l is inferred, and its node stopped running the partition
// shortly before the given time. Another node may then have taken over without logging it.
func (l leadership) mayHaveEndedBefore(at Time, messages []message) bool {
	if l.epoch != 0 {
		return false
	}
	for _, m := range slices.Backward(startingBetween(messages, at-briefDowntime, at)) {
		if m.Process.Node.ID == l.ID && (m.Kind == serverlog.ProcessorStopped || m.Kind == serverlog.ProcessorStarted) {
			return m.Kind == serverlog.ProcessorStopped
		}
	}
	return false
}

// hasDisabledScheduler reports whether the leader logged a disabled scheduler when it took over.
// The partition then runs no invocations until the leadership ends.
func (b *builder) hasDisabledScheduler(l leadership) bool {
	logged := startingBetween(b.byKind[serverlog.SchedulerDisabled], l.From-timeTolerance, l.From+timeTolerance)
	return l.ID != 0 && slices.ContainsFunc(logged, func(m message) bool { return m.Process.Node.ID == l.ID })
}

// leaderCertainUntil returns the time up to which the node of l is known to have led, or endOfTime
// if it led until next.
func (b *builder) leaderCertainUntil(l, next leadership, messages []message) Time {
	during := startingBetween(messages, l.From+timeTolerance, l.end())
	ofOther := func(m message) bool {
		return m.Kind == serverlog.PlacementImproving && (m.Process.Node.ID != l.ID || m.Process.FirstTime > l.From)
	}
	// A failed election consumes one epoch. Otherwise, a skipped epoch means an unlogged leader,
	// which may be the node that went down.
	skips := next.epoch > l.epoch+2 || next.epoch != 0 && len(startingBetween(l.Downtimes, l.From, l.end())) == 0 &&
		len(startingBetween(b.downtimes, l.From, l.end())) > 0
	leads := func(m message) bool {
		return m.isPartitionFailure() || m.Kind == serverlog.AppendWaveFailed && m.Process.Node.ID == l.ID
	}
	switch gap := firstOverlap(b.logGaps, l.Interval); {
	case next.directlyFollows(l):
	case l.From < b.allLogsSince || skips && !slices.ContainsFunc(during, leads) || slices.ContainsFunc(during, ofOther):
		return l.From
	case gap != nil:
		return max(l.From, gap.From)
	}
	return endOfTime
}

func (m message) isPartitionFailure() bool {
	return m.Kind == serverlog.ProcessorFailed || m.Kind == serverlog.ReconfigurationFailed
}

// isOutageExplained reports whether the logs account for the whole duration of s. If they do not,
// the line that ends the outage may be missing.
func (b *builder) isOutageExplained(s Interval, l, next leadership, messages []message) bool {
	end := cmp.Or(s.To, b.To)
	failoverTime := briefDowntime // upper bound for replacing a leader
	if next.epoch != 0 {          // an epoch is missing from the logs
		failoverTime = minOutage
	}
	explained := []Interval{{From: s.From, To: s.From + failoverTime}}
	for _, n := range b.sortedNodes {
		if downtime := n.lastDowntime(end); downtime != nil && downtime.end() > s.From &&
			(downtime.To != 0 || downtime.Cause != Isolated) && (n != l.nodeHistory || len(b.sortedNodes) < 3) {
			explained = append(explained, Interval{From: downtime.From, To: downtime.end() + failoverTime})
		}
	}
	for _, m := range startingBetween(messages, s.From, end+1) {
		if m.isPartitionFailure() {
			explained = append(explained, Interval{From: m.Time - briefDowntime, To: m.LastTime + 2*briefDowntime})
		} else if m.Kind == serverlog.LeaderElectionFailed || m.Kind == serverlog.LogReconfigured ||
			m.Kind == serverlog.ProcessorCaughtUp && m.Time == end {
			explained = append(explained, Interval{From: m.Time - max(m.Duration, briefDowntime), To: m.LastTime + failoverTime})
		}
	}
	return mergeOverlapping(explained)[0].To >= end && (b.logsCoverStart || s.From >= b.allLogsSince+timeTolerance)
}

// loggedLeaderships returns the leaderships that the messages name explicitly, one per epoch, in
// epoch order.
func (b *builder) loggedLeaderships(messages []message) (leaderships []leadership) {
	for _, m := range messages {
		if m.Kind == serverlog.BecameLeader {
			leaderships = append(leaderships, leadership{Interval{From: m.Time}, b.node(m.Process.Node.ID), m.Number, false})
		} else if m.Kind == serverlog.LeadershipConceded && m.Number != 0 && m.Peer.ID != 0 {
			leaderships = append(leaderships, leadership{Interval{From: m.Time}, b.node(m.Peer.ID), m.Number, true})
		}
	}
	slices.SortStableFunc(leaderships, func(a, b leadership) int { return cmp.Compare(a.epoch, b.epoch) })
	leaderships = slices.CompactFunc(leaderships, func(a, b leadership) bool { return a.epoch == b.epoch })
	for i := len(leaderships) - 2; i >= 0; i-- { // a paused node learns of its successor late
		leaderships[i].From = min(leaderships[i].From, leaderships[i+1].From)
	}
	return leaderships
}

// inferLeaderships infers the leaders of a partition for releases that do not log them. Only the
// leader writes messages about the partition's log, and a node that reconfigures the log leads from
// then on.
func (b *builder) inferLeaderships(messages []message) (leaderships []leadership) {
	add := func(from Time, n *nodeHistory) {
		leaderships = append(leaderships, leadership{Interval: Interval{From: max(from, b.allLogsSince)}, nodeHistory: n})
	}
	// any node may be a replica until a message names the replica set
	replicas := slices.Collect(maps.Keys(b.nodes))
	if i := slices.IndexFunc(messages, func(m message) bool { return m.Kind == serverlog.ReplicaSetChanged }); i >= 0 {
		replicas = messages[i].Nodes
	}
	since := b.From // when the current replica set took effect
	for _, m := range messages {
		if m.Kind == serverlog.ReplicaSetChanged {
			leader := b.node(preferredLeader(m))
			// the replica set changed because the leader went down
			if downtime := leader.lastDowntime(m.Time); leaderships == nil && leader.isDown(m.Time, briefDowntime) &&
				downtime.From >= max(b.allLogsSince, since) {
				add(since, leader)
			}
			since = m.Time
		}
		by := b.node(m.Process.Node.ID)
		// An isolated node's messages do not reflect the cluster. But if it still tries to append,
		// it was the leader when it became isolated.
		if by.isDown(m.Time, 0) {
			if downtime := by.lastDowntime(m.Time); m.Kind == serverlog.AppendWaveFailed && leaderships == nil && downtime != nil {
				add(downtime.From, by)
			}
			continue
		}
		var leader *nodeHistory
		for i := len(leaderships) - 1; i >= 0 && leader == nil; i-- {
			if leaderships[i].From <= m.Time {
				leader = leaderships[i].nodeHistory
			}
		}
		replaces := m.Kind == serverlog.AppendFailed || m.Kind == serverlog.LeaderElectionFailed
		if m.Kind == serverlog.LogReconfigured && leader == nil {
			if downtime := b.lastDowntimeOfAll(replicas, m.Time-m.Duration); downtime != nil {
				add(downtime.From, b.node(downtime.node))
			} else {
				replaces = m.Duration > 0
			}
		}
		// the writer replaces a leader that just went down; after a network partition this takes
		// longer
		for _, downtime := range startingBetween(b.downtimes, m.Time-briefDowntime, m.Time+1) {
			n := b.node(downtime.node)
			if just := m.Time-downtime.From <= timeTolerance || leader == nil && downtime.Cause == Isolated; replaces &&
				just && (leader == nil || !leader.isDown(m.Time, 0)) && n != by && n != leader {
				add(downtime.From, n)
			}
		}
		switch {
		case m.Kind == serverlog.LogReconfigured:
			add(caughtUpTime(messages, m), by)
		case m.Kind != serverlog.AppendWaveFailed && m.Kind != serverlog.PlacementImproving:
		// the writer may have led since its last start
		case leader == nil && by.lastDowntime(m.Time) != nil:
			add(max(m.Process.FirstTime, by.lastDowntime(m.Time).To), by)
		case leader == nil:
			add(max(m.Process.FirstTime, b.From), by)
		case leader.ID != by.ID && !leader.isDown(m.Time, 0):
			leaderships = append(leaderships, leadership{Interval: Interval{From: m.Time}, nodeHistory: by, indirect: true})
		}
	}
	if downtime := b.lastDowntimeOfAll(replicas, b.To); downtime != nil && leaderships == nil {
		add(downtime.From, b.node(downtime.node))
	}
	return leaderships
}

// caughtUpTime returns when the node that logged a reconfiguration began to serve: after catching
// up with the log if it had to, and otherwise at once.
func caughtUpTime(messages []message, extended message) Time {
	for _, m := range firstMessagesBetween(messages, extended.Time, endOfTime) {
		if m.Kind == serverlog.ProcessorCaughtUp && m.Process == extended.Process && m.Time-m.Duration <= extended.Time {
			return m.Time
		}
	}
	return extended.Time
}

// preferredLeader returns the replica that leads while all replicas in a ReplicaSetChanged message
// run: the first one up to Restate 1.6, and the last one in 1.7.0 to 1.7.2. It returns 0 for
// unknown releases and for later ones, which log replicas sorted by id.
func preferredLeader(moved message) cluster.NodeID {
	if release := moved.Process.Release; len(moved.Nodes) == 0 || release.MayHave(cluster.SortedReplicasInLog) {
		return 0
	} else if release.Has(cluster.LastReplicaLeads) {
		return moved.Nodes[len(moved.Nodes)-1]
	}
	return moved.Nodes[0]
}

// lastDowntimeOfAll returns the downtime of the last of nodes to go down, provided that all of them
// were down until shortly before the given time. Otherwise it returns nil.
func (b *builder) lastDowntimeOfAll(nodes []cluster.NodeID, at Time) *Downtime {
	for _, downtime := range slices.Backward(b.downtimes[:countBefore(b.downtimes, at+1)]) {
		ran := func(id cluster.NodeID) bool {
			return !b.node(id).isDown(downtime.From, 0) || !b.node(id).isDown(at, briefDowntime)
		}
		if slices.Contains(nodes, downtime.node) && slices.ContainsFunc(nodes, ran) {
			break
		} else if slices.Contains(nodes, downtime.node) {
			return &downtime
		}
	}
	return nil
}

// leaderlessIntervals returns the intervals of l in which its node was down or no longer ran the
// partition. A paused leader resumes unless it was replaced. A leader that shuts down serves until
// its processor stops.
func (b *builder) leaderlessIntervals(l leadership, messages []message) (intervals []Interval) {
	stopped := func(messages []message) int {
		return slices.IndexFunc(messages, func(m message) bool { return m.Kind == serverlog.ProcessorStopped && m.Process.Node.ID == l.ID })
	}
	for _, downtime := range startingBetween(l.Downtimes, l.From, l.end()) {
		if downtime.To == l.From {
			continue
		}
		s := Interval{
			From:        downtime.From,
			To:          l.To,
			Explanation: l.displayName + " " + causePhrases[downtime.Cause],
			AtLeast:     downtime.AtLeast,
		}
		if soon := startingBetween(messages, s.From, s.From+briefDowntime); downtime.Cause == Stopped && stopped(soon) >= 0 {
			s.From = soon[stopped(soon)].Time
		}
		if downtime.Cause.ProcessSurvives() && downtime.end()+timeTolerance < l.end() {
			s.To = downtime.To
		}
		intervals = append(intervals, s)
		if s.To == l.To {
			break
		}
	}
	// With an inferred leadership, the node may already have been a follower when its processor
	// stopped.
	if during := startingBetween(messages, l.From+1, cmp.Or(l.To, b.To-briefDowntime)); l.ID != 0 && l.epoch != 0 && stopped(during) >= 0 {
		intervals = append(intervals, Interval{
			From:        during[stopped(during)].Time,
			To:          l.To,
			Explanation: l.displayName + " gave up leadership",
		})
	}
	return intervals
}

// appendBackoffInterval returns the outage that the AppendWaveFailed message m implies. The outage
// ends with a new leader, with a new segment, or with the next retry, whose success is not logged.
// The interval is empty if the segment had been replaced before the append began.
func (b *builder) appendBackoffInterval(m message, leaderships []leadership) Interval {
	s := Interval{To: m.LastTime + m.Duration, Explanation: whyAppendBackoff, AtLeast: true}
	if s.To > b.To {
		s.To, s.AtLeast = 0, false // the retry is after the end of the logs and may fail too
	}
	for _, id := range m.Nodes {
		if n := b.node(id); n.isDown(m.Time, 0) {
			s.From = max(s.From, n.lastDowntime(m.Time).From)
		}
	}
	s.From = cmp.Or(s.From, m.Time-firstAppendWaveTimeout)
	if others := startingBetween(leaderships, s.From+1, s.end()); len(others) > 0 {
		s.To, s.AtLeast = others[0].From, false
	}
	if replaced := b.segmentReplacedAt(m, s.end()); replaced < s.end() {
		s.To, s.AtLeast = max(s.From, replaced), true
	}
	return s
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
	for _, messages := range [][]message{b.byPartition[wave.ID], b.byKind[serverlog.SegmentSealed]} {
		for _, m := range firstMessagesBetween(messages, wave.Time-minute, until) {
			if m.ID == wave.ID && m.Segments > wave.Segments {
				replaced = min(replaced, m.Time)
			}
		}
	}
	return replaced
}

// rejectedWriteInterval returns the outage of a sealed log whose new segment the metadata store
// rejects, according to m. It lasts until the log is reconfigured.
func (b *builder) rejectedWriteInterval(m message, messages []message) Interval {
	s := Interval{From: min(m.Time, m.LastTime-m.Duration), Explanation: "its log could not get a new segment"}
	later := startingBetween(messages, m.LastTime, m.LastTime+episodeGap)
	if i := slices.IndexFunc(later, func(m message) bool { return m.Kind == serverlog.LogReconfigured }); i >= 0 {
		s.To = later[i].Time
	} else if m.LastTime+episodeGap < b.To { // the retries ended without a trace
		s.To, s.AtLeast = m.LastTime, true
	}
	return s
}

// mayHideLeader reports whether another node could have led the partition during s without a trace,
// because a log has a gap there or the log of a running node ends earlier.
func (b *builder) mayHideLeader(s Interval, leader *nodeHistory) bool {
	// for an ongoing outage, it suffices that the logs cover its start
	s.To = cmp.Or(s.To, s.From+2*timeTolerance)
	return firstOverlap(b.logGaps, s) != nil || slices.ContainsFunc(b.sortedNodes, func(n *nodeHistory) bool {
		return n != leader && n.HasLog && n.processes[len(n.processes)-1].LastTime < s.To-timeTolerance && !n.isDown(s.To, 0)
	})
}
