package serverlog

import (
	"cmp"
	"slices"
	"strings"
)

// This file gives a program that rewrites a log the words by which this package recognizes a message
// and its cause. They are constants, so they cannot contain the text of a user.

// Prefixes returns the beginnings of the known messages, grouped by the id in their fields. It omits
// the messages that have a variable part before the words that identify them.
func Prefixes() (withPartitionID, withLogID, others []string) {
	for _, pattern := range slices.Concat(patternsByFirstByte[:]...) {
		switch {
		case pattern.infix != "":
		case pattern.kind.hasPartitionID():
			withPartitionID = append(withPartitionID, pattern.prefix)
		case pattern.kind.hasLogID():
			withLogID = append(withLogID, pattern.prefix)
		default:
			others = append(others, pattern.prefix)
		}
	}
	return withPartitionID, withLogID, others
}

// A Cause is what the parser needs of an error. It is empty for a message whose cause the parser does
// not read, such as the error of a user's handler.
type Cause struct {
	// Label is the text that introduces the error in its kind of message.
	Label string
	// Phrase consists of constants, and is recognized like the error. It is empty for an unknown error.
	Phrase string
	// Quote is the free text of an unknown error, which may be secret.
	Quote string
}

// Failure returns the kind and the cause of the message, without what later lines add to it.
func (l Line) Failure() (Kind, Cause) {
	m := Message{Kind: l.kind}
	l.raw.decodeCause(&m)
	m.Kind = l.kind // which a lost race changes
	return l.kind, m.Cause()
}

// Cause returns the cause of m.
func (m *Message) Cause() Cause {
	cause := Cause{Label: " err="}
	switch m.Kind {
	case FatalError:
		cause.Label = " failed with: "
		if m.IsPanic { // the panic has a message of its own
			cause.Phrase = taskPanicked
			return cause
		}
	case Panicked:
		cause.Label = " panic.payload="
	case SnapshotFailed:
		cause.Label = " snapshot failed: "
	}
	for _, table := range [][]reasonEntry{reasonTable, writeReasonTable} {
		if i := slices.IndexFunc(table, func(e reasonEntry) bool { return e.reason == m.Reason }); i >= 0 {
			cause.Phrase = strings.Replace(table[i].contains, "…", " ", 1)
			return cause
		}
	}
	m.computeQuote()
	switch {
	case m.IsNameMismatch():
		cause.Phrase = otherClusterInDataDir
	case m.IsReasonQuoted:
		cause.Quote = cmp.Or(string(m.Reason), m.Quote)
	default:
		cause.Quote = m.Quote
	}
	return cause
}
