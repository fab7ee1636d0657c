package timeline

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// The first leader of a partition on Restate 1.8 migrates it to vqueues. The old leader concedes
// when the migration begins, and the new one serves when it ends. Followers migrate too, with the
// same messages, so only the migration of the elected node is an outage.

// An election is what the logs show about one leader epoch of a partition.
type election struct {
	// Interval runs from the election until the winner served or was replaced.
	Interval
	node    cluster.NodeID     // the winner, or 0 if it is not identified
	process *serverlog.Process // nil if only the previous leader logged the election
	// hasServed is true if the winner logged that it became the leader.
	hasServed bool
}

// electionsIn returns the elections in the messages of a partition, in the order of their epochs.
func electionsIn(messages []message) []election {
	messages = lists.Filter(messages, func(m message) bool {
		return m.Number != 0 && (m.Kind == serverlog.BecomingLeader || m.Kind == serverlog.BecameLeader ||
			m.Kind == serverlog.LeadershipConceded)
	})
	slices.SortStableFunc(messages, func(a, b message) int { return cmp.Compare(a.Number, b.Number) })
	elections := lists.Map(lists.Runs(messages, func(a, b message) bool { return a.Number == b.Number }), newElection)
	replacedAt := endOfTime
	for i, e := range slices.Backward(elections) {
		elections[i].To = zeroIfEndless(min(e.end(), replacedAt))
		replacedAt = min(replacedAt, e.From)
	}
	return elections
}

// newElection returns the election that the messages about one epoch describe.
func newElection(messages []message) election {
	e := election{Interval: Interval{From: endOfTime}}
	for _, m := range messages {
		e.From = min(e.From, m.Time-m.Duration)
		if m.Kind == serverlog.LeadershipConceded {
			e.node = cmp.Or(e.node, m.Peer.ID)
		} else {
			e.node, e.process = cmp.Or(e.node, m.Process.Node.ID), m.Process
		}
		if m.Kind == serverlog.BecameLeader {
			e.To, e.hasServed = m.Time, true
		}
	}
	return e
}

// lastMigrating returns when the winner of e last logged the migration that kept it from serving,
// or 0. migrations are the Migrating messages of the partition.
func (e election) lastMigrating(migrations []message) (last Time) {
	count := countBefore(migrations, e.end()+1)
	for _, m := range migrations[max(0, count-maxMessagesPerQuery):count] {
		isWinner := m.Process == e.process || e.node != 0 && m.Process.Node.ID == e.node
		if !isWinner || m.LastTime < e.From {
			continue
		}
		// A node that loses the epoch while it is becoming the leader does not log that, and may
		// migrate as a follower later. So after a silence, the migration counts only if the node
		// went on to serve, and if the migration may have been long enough to explain the delay.
		followsAtOnce := m.Time <= max(e.From, last)+minNotableOutage
		isLong := m.LastTime-m.Time >= minNotableOutage
		continuesEarlierMessage := last != 0
		logBeginsLate := m.Process.FirstTime > e.From
		explainsDelay := e.hasServed && (isLong || continuesEarlierMessage || logBeginsLate)
		if followsAtOnce || explainsDelay {
			last = max(last, m.LastTime)
		}
	}
	return last
}

// migrationOutages returns the intervals in which a migration kept a partition without a leader for
// longer than a handover. messages are those of the partition.
func (b *builder) migrationOutages(messages []message) (outages []Interval) {
	migrations := lists.Filter(messages, func(m message) bool { return m.Kind == serverlog.Migrating })
	if len(migrations) == 0 {
		return nil
	}
	for _, e := range electionsIn(messages) {
		last := e.lastMigrating(migrations)
		if min(last, e.end())-e.From < minNotableOutage {
			continue
		}
		span := e.Interval
		span.Explanation = cmp.Or(b.node(e.node).displayName, "The new leader") +
			" had to finish the migration to Restate 1.8 before it could lead"
		span.beginsWithLeader = true
		if last+serverlog.MaxMigrationSilence < min(e.end(), b.To) { // the logs lack the end
			span.To, span.endsBy, span.AtLeast = last, e.end(), true
		}
		outages = append(outages, span)
	}
	return outages
}

// migrationEvents returns an event for each group of migrations that began their outages together.
func (b *builder) migrationEvents() []Event {
	return lists.Map(groupOutages(b.migrations, Interval.startTime, timeTolerance), func(group outage) Event {
		ids := partitionIDs(group)
		e := new(nodeHistory).newEvent(group[0].From, kindMigration, "%s began the migration to Restate 1.8",
			wording.NounWithIDs("partition", ids))
		e.Partitions = ids
		return e
	})
}
