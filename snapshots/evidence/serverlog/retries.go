package serverlog

import (
	"cmp"
	"slices"
)

// maxRetryPause is the longest pause between two attempts of one series of retries. Measured with
// Restate 1.7.12 and 1.8.1: a replica behind a trim gap starts and fails every 2 to 3 s, without a
// back-off. After other failures, the back-off grows to half a minute.
const maxRetryPause = Minute

// isPartOfRetry reports whether a replica that keeps failing logs messages of kind k in each
// attempt.
func (k Kind) isPartOfRetry() bool {
	return k == ProcessorStarted || k == ProcessorStopped || k == ProcessorFailed
}

// changesRunningNodes reports whether m shows that the set of running nodes changed: its writer
// started, was paused or began to exit, or a peer that had been alive is gone. An outage may begin
// at such a message.
func (m *Message) changesRunningNodes() bool {
	switch m.Kind {
	case ServerStarting, JoinedCluster, ProcessPaused, ShuttingDown, FatalError, PeerLeft:
		return true
	}
	return m.Kind == PeerDead && m.Number == 0
}

// collapseRetries merges the repeated messages of replicas that keep failing and restarting.
// Otherwise these messages would exhaust the limit of DropOldMessages, and the beginning of the
// outage would be dropped. It also sorts the messages by time.
//
// Each series of equal starts, stops or failures of a replica becomes two messages. The first
// represents all repetitions but the last, with their number in Count. The last remains as it is,
// because the order of the last start and the last failure decides whether the replica has
// recovered. For example, 1,000 failed attempts and a successful one become:
//
//	start × 1,000, failure × 999, failure, start
//
// Starts are collapsed without regard to failures, because the failures are in another Log if
// standard error has a file of its own.
//
// A series ends after a pause of more than maxRetryPause, when the writer acts as the leader of the
// partition, and when the running nodes change. The caller can therefore still find the attempts
// that followed such an event by their Time.
func (l *Log) collapseRetries() {
	// Some log collectors export the newest line first.
	slices.SortStableFunc(l.Messages, func(a, b Message) int { return cmp.Compare(a.Time, b.Time) })

	const absorbed Kind = 0 // marks the messages to delete
	// The following integers are indexes in l.Messages.
	type series struct{ first, last int }
	latest := make(map[repetitionKey]series)
	nodesChangedAt, ledAt := 0, make(map[uint32]int) // ledAt is by partition
	for i := range l.Messages {
		switch message := &l.Messages[i]; {
		case message.changesRunningNodes():
			nodesChangedAt = i
		case message.Kind == BecameLeader, message.Kind == LogReconfigured:
			ledAt[message.ID] = i
		case message.Kind.isPartOfRetry():
			key := message.repetitionKey()
			s, isKnown := latest[key]
			previous := &l.Messages[s.last]
			isInterrupted := s.last < max(nodesChangedAt, ledAt[message.ID])
			if !isKnown || isInterrupted || message.Time > previous.LastTime+maxRetryPause {
				s.first = i
			} else if s.last != s.first {
				l.Messages[s.first].absorbRepetition(*previous, forever)
				previous.Kind, l.hasCollapsedRetries = absorbed, true
			}
			latest[key] = series{s.first, i}
		}
	}
	l.deleteMessages(func(message Message) bool { return message.Kind == absorbed })
}
