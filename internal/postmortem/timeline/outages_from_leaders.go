package timeline

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A leadership is the interval in which one node leads a partition. Unless the leader logged its
// own election, From is only the latest possible start.
type leadership struct {
	Interval
	*nodeHistory
	epoch    uint64 // 0 for releases that do not log their leaders
	indirect bool   // known only from the previous leader or from the leader's later activity
	rivals   uint64 // how many campaigns lost to this leader; each used up an epoch
}

// directlyFollows reports whether the leader epochs prove that no other node led between the given
// earlier leadership and l. The epoch of l must be the next one, not counting the epochs that were
// used up by candidates who lost to l.
func (l leadership) directlyFollows(previous leadership) bool {
	return previous.epoch != 0 && previous.epoch < l.epoch && l.epoch <= previous.epoch+l.rivals+1
}

// skipsEpochsAfter reports whether at least two leader epochs between the given earlier leadership
// and l are unaccounted for. One is tolerated, because a failed election consumes an epoch. The
// epochs of candidates who lost to l are accounted for.
func (l leadership) skipsEpochsAfter(previous leadership) bool {
	return l.epoch > previous.epoch+l.rivals+2
}

// isOwnStop reports whether m shows that the leader's node stopped its partition processor.
func (l leadership) isOwnStop(m message) bool {
	return m.Kind == serverlog.ProcessorStopped && m.Process.Node.ID == l.ID
}

// loggedLeaderships returns the leaderships that the messages of one partition state explicitly,
// one per epoch, sorted by epoch. A leadership begins at the message of the new leader or, if the
// logs lack that, at the message of its predecessor. No restore may lie between the messages.
func (pa *partitionAnalyzer) loggedLeaderships(messages []message) (leaderships []leadership) {
	rivals := make(map[uint64]uint64) // by the epoch of the winner
	for _, entry := range messages {
		logged := leadership{Interval: Interval{From: entry.Time}, epoch: entry.Number}
		switch {
		case entry.Kind == serverlog.BecameLeader:
			logged.nodeHistory = pa.node(entry.Process.Node.ID)
		case entry.Kind == serverlog.LeadershipConceded && entry.Number != 0 && entry.Peer.ID != 0:
			logged.nodeHistory = pa.node(entry.Peer.ID)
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
func (pa *partitionAnalyzer) inferLeaderships(messages []message) []leadership {
	var replicas []cluster.NodeID
	// Until a message lists the replica set, any node may be a replica.
	if pa.areAllNodesNamed {
		replicas = slices.AppendSeq(pa.unmentionedNodes(pa.logs.from), maps.Keys(pa.nodes))
	}
	if i := slices.IndexFunc(messages, func(m message) bool { return m.Kind == serverlog.ReplicaSetChanged }); i >= 0 {
		replicas = messages[i].Nodes
	}
	inference := leaderInference{clusterView: pa.clusterView, partitionMessages: messages, replicas: replicas}
	inference.replicasSince = pa.logs.from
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
	*clusterView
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
		in.add(max(entry.Process.FirstTime, in.logs.from), writer)
	case leader.ID != writer.ID && !leader.isDown(entry.Time, 0):
		successor := leadership{Interval: Interval{From: entry.Time}, nodeHistory: writer, indirect: true}
		in.leaderships = append(in.leaderships, successor)
	}
}

// addReplacedLeaders infers earlier leaders from a takeover. If entry shows that its writer is
// taking over the partition, the nodes that went down just before are recorded as its previous
// leaders. The parameter leader is the leader as known so far, or nil.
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

// caughtUpTime returns when a node began to serve a partition after it had added a segment to the
// partition's log. reconfigured is the node's message about that segment. The result is the time at
// which the node had caught up with the log or, if it did not have to catch up, the time of that
// message.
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
func (in *leaderInference) lastDowntimeOfAll(nodes []cluster.NodeID, at Time) *Downtime {
	for _, downtime := range slices.Backward(in.downtimes[:countBefore(in.downtimes, at+1)]) {
		if !slices.Contains(nodes, downtime.node) {
			continue
		}
		ran := func(id cluster.NodeID) bool {
			return !in.node(id).isDown(downtime.From, 0) || !in.node(id).isDown(at, briefDowntime)
		}
		if slices.ContainsFunc(nodes, ran) {
			return nil
		}
		return &downtime
	}
	return nil
}

// A partition does not serve while a node campaigns for its leadership: the old leader steps down
// when the candidate announces itself, often without a log line. Measured with Restate 1.7.12 and
// 1.8.1: during successful campaigns of 5 s or more, no request was both sent and answered.
//
// The first campaign on Restate 1.8 includes the migration of the partition to vqueues.

const (
	// maxConcessionDelay is the longest time between the victory of one candidate and the moment at
	// which a running rival logs its defeat. It took up to 9 s with Restate 1.8.1, and under 1 s after
	// campaigns of about 10 s.
	maxConcessionDelay = 10 * second
	// firstEpoch is the leader epoch of the first campaign for a partition. Nodes that start together
	// compete, so the first successful campaign may have any epoch up to maxStartupEpoch.
	firstEpoch, maxStartupEpoch = 2, 4
)

// An election is what the logs show about one leader epoch of a partition.
type election struct {
	// Interval runs from the start of the campaign until the winner served or was replaced.
	Interval
	node    cluster.NodeID     // the winner, or 0 if it is not identified
	process *serverlog.Process // nil if only the previous leader logged the election
	// wonAt is when the winner logged that it was becoming the leader, or 0.
	wonAt Time
	// hasServed is true if the winner logged that it became the leader.
	hasServed bool
	// isConceded is true if the previous leader logged that it stepped down.
	isConceded bool
	epoch      uint64
}

// electionsIn returns the elections in the messages of a partition, in the order of their epochs.
// No restore may lie between the messages.
func electionsIn(messages []message) []election {
	messages = lists.Filter(messages, func(m message) bool {
		return m.isVictory() || m.Number != 0 && m.Kind == serverlog.LeadershipConceded
	})
	slices.SortStableFunc(messages, func(a, b message) int { return cmp.Compare(a.Number, b.Number) })
	elections := lists.Map(lists.Runs(messages, func(a, b message) bool { return a.Number == b.Number }), newElection)
	replacedAt := endOfTime
	for i, e := range slices.Backward(elections) {
		elections[i].To = zeroIfEndless(min(e.end(), replacedAt))
		replacedAt = min(replacedAt, cmp.Or(e.To, e.From))
	}
	return elections
}

// newElection returns the election that the messages about one epoch describe.
func newElection(messages []message) election {
	e := election{Interval: Interval{From: endOfTime}, epoch: messages[0].Number}
	for _, m := range messages {
		e.From = min(e.From, m.Time-m.Duration)
		if m.Kind == serverlog.LeadershipConceded {
			e.node, e.isConceded = cmp.Or(e.node, m.Peer.ID), true
		} else {
			e.node, e.process = cmp.Or(e.node, m.Process.Node.ID), m.Process
		}
		switch m.Kind {
		case serverlog.BecomingLeader:
			e.wonAt = m.Time
		case serverlog.BecameLeader:
			e.To, e.hasServed = m.Time, true
		}
	}
	return e
}

// migration returns the time during the election e in which its winner logged that it was migrating
// the partition, or the zero value. migrations are all Migrating messages of the partition,
// including those of followers.
func (e election) migration(migrations []message) (logged Window) {
	count := countBefore(migrations, e.end()+1)
	for _, m := range migrations[max(0, count-maxMessagesPerQuery):count] {
		isWinner := m.Process == e.process || e.node != 0 && m.Process.Node.ID == e.node
		// A node that loses the epoch while it is becoming the leader does not log that, and may
		// migrate as a follower later.
		mayBeFollower := !e.hasServed && m.Time > max(e.From, e.wonAt, logged.Latest)+minNotableOutage
		if isWinner && m.LastTime >= e.From && !mayBeFollower {
			logged = logged.including(max(m.Time, e.From), min(m.LastTime, e.end()))
		}
	}
	return logged
}

// addCampaigns adds the slow campaigns in the messages of partition to its outages, and those whose
// result is not logged to its unknown intervals.
func (pa *partitionAnalyzer) addCampaigns(partition *Partition, messages []message) {
	ofKind := func(kind serverlog.Kind) []message {
		return lists.Filter(messages, func(m message) bool { return m.Kind == kind })
	}
	migrations, victories := ofKind(serverlog.Migrating), ofKind(serverlog.BecameLeader)
	for _, e := range slices.Concat(lists.Map(pa.logs.splitAtRestores(messages), electionsIn)...) {
		if e.length() >= minNotableOutage && !pa.precedesFirstLeader(e.From, e.epoch, victories) {
			pa.addElection(partition, e, e.migration(migrations))
		}
	}
	for _, lost := range ofKind(serverlog.CampaignLost) {
		began, highestOwnEpoch := lost.Time-lost.Duration, lost.Number-1
		if lost.Duration >= minNotableOutage && !pa.precedesFirstLeader(began, highestOwnEpoch, victories) {
			pa.addLostCampaign(partition, lost, victories)
		}
	}
}

// precedesFirstLeader reports whether a campaign belongs to the first start of the cluster, when
// the partition had never had a leader. Such a campaign is not an outage. The campaign began at the
// given time, for the given epoch. victories are the BecameLeader messages of the partition.
func (pa *partitionAnalyzer) precedesFirstLeader(began Time, epoch uint64, victories []message) bool {
	if countBefore(victories, began) > 0 {
		return false
	}
	areAllNodesNew := !pa.beginsMidRun && !pa.beginsWithRestart && pa.logs.unidentified.count == 0
	mayHaveHadLeader := epoch > maxStartupEpoch && !pa.hasAllLogs(Interval{From: began, To: began})
	return epoch <= firstEpoch || areAllNodesNew && !mayHaveHadLeader
}

// addElection adds the slow election e to the outages of partition, or to its unknown intervals if
// the logs do not show how it ended. migration is the result of e.migration.
func (pa *partitionAnalyzer) addElection(partition *Partition, e election, migration Window) {
	span := waitForCampaign.outage(e.From, e.To)
	span.beginsWithLeader, span.mayBeRecovery = true, !e.isConceded
	switch {
	case migration.length() >= minNotableOutage:
		span.wait = waitForMigration
		span.Explanation = cmp.Or(pa.node(e.node).labelAt(span.From), "The new leader") +
			" had to finish the migration to Restate 1.8 before it could lead"
		if !e.hasServed && migration.Latest+serverlog.MaxMigrationSilence < min(e.end(), pa.logs.to) {
			span.To, span.endsBy, span.AtLeast = migration.Latest, e.end(), true // the logs lack the end
		}
		partition.addOutage(span)
		pa.migrations = append(pa.migrations, unavailability{span, partition.ID})
	case e.hasServed:
		partition.addOutage(span)
	// The logs lack the end, but the campaign was already slow when it was won.
	case e.wonAt-e.From >= minNotableOutage:
		span.To, span.endsBy, span.AtLeast = min(e.wonAt, e.end()), e.end(), true
		partition.addOutage(span)
	// The winner would have logged that it began to serve, so the result is unknown.
	case e.process != nil, pa.node(e.node).HasLog && !pa.logs.mayOmitLeaders:
		partition.addUnknown(span)
	}
}

// addLostCampaign adds to partition the outage during the campaign that the given CampaignLost
// message reports. The loser learns of its defeat late, so the outage ends with the first victory
// for a higher epoch than the loser's, if the logs contain one. If they do not, and the loser was
// down during the campaign, the time counts as unknown instead. victories are the BecameLeader
// messages of the partition.
func (pa *partitionAnalyzer) addLostCampaign(partition *Partition, lost message, victories []message) {
	span := waitForCampaign.outage(lost.Time-lost.Duration, lost.Time)
	span.beginsWithLeader, span.mayBeRecovery = true, true
	for _, won := range firstMessagesBetween(victories, span.From-timeTolerance, endOfTime) {
		if won.Number > lost.Number {
			break
		}
		// The loser does not log its own epoch, but a campaign that began later has a higher one.
		if won.Number == lost.Number || won.Time-won.Duration > span.From {
			span.To = max(span.From, won.Time)
			partition.addOutage(span)
			return
		}
	}
	wasInterrupted := pa.node(lost.Process.Node.ID).isDown(lost.Time, lost.Duration)
	if wasInterrupted {
		partition.addUnknown(span)
		return
	}
	span.To = max(span.From+minNotableOutage, lost.Time-maxConcessionDelay)
	span.endsBy, span.AtLeast = lost.Time, true
	partition.addOutage(span)
}
