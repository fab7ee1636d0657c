// Package serverlog reads what servers of Restate write into their logs. It knows the messages that tell of an incident, and counts all others.
package serverlog

import (
	"encoding/json"
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Log is what one server wrote: into one file as Read returns it, and into all of them after Join.
type Log struct {
	// Source is the file. None of its text is ever shown: nobody knows what is in there.
	Source *text.Source
	// Folder tells files of the same name apart. It is never shown.
	Folder string
	// Writer are the names that a tool gave the server, such as those of its host and container; empty where there is nothing of the kind.
	Writer string
	// Fingerprint tells clusters of the same name apart; 0 if the log does not have it.
	Fingerprint cluster.Fingerprint
	// Lines counts the messages of all kinds, and Warnings those that are warnings or errors.
	Lines, Warnings int
	// First and Last are when the log has its first and last message.
	First, Last Time
	// Exact is true if the times have fractions of a second.
	Exact bool
	// Processes are in their order, after Join. The first one may have begun before the log.
	Processes []*Process
	// Messages are the known ones that tell something. After Join they are in their order. Of very many, the newest are kept, and Since is when
	// they begin.
	Messages []Message
	Since    Time
	// Ahead is how far the clock was ahead of the others. Join corrects all times.
	Ahead Time
	// Mixed is true if several servers wrote it, and nothing tells their lines apart. Join leaves their nodes unknown.
	Mixed bool

	node     cluster.NodeID     // that it names last as its own; 0 if it names none
	repeated map[repetition]int // the place of the last message that may be repeated
}

// A repetition is what messages have in common of which one stands for all.
type repetition struct {
	kind   Kind
	id     uint32
	peer   cluster.NodeID
	reason Reason
	about  string
}

// OnlyWarns reports whether the log is standard error alone. That says neither who wrote it nor what it led.
func (l *Log) OnlyWarns() bool { return l.Warnings == l.Lines }

// mostMessages is about how many messages are kept of all logs together. An incident has some hundred.
const mostMessages = 25_000

// Forget drops the oldest messages if logs have too many, but for what they say of the processes that go on. It is for logs before Join.
func Forget(logs []*Log) {
	var times []Time
	for _, log := range logs {
		for i := range log.Messages {
			times = append(times, log.Messages[i].At)
		}
	}
	if len(times) < 2*mostMessages {
		return
	}
	slices.Sort(times)
	since := times[len(times)-mostMessages] + 1
	for _, log := range logs {
		last := make(map[Kind]Time)
		for i := range log.Messages {
			if m := &log.Messages[i]; m.At < since && (m.Kind == Starting || m.Kind == Joined) {
				last[m.Kind] = max(last[m.Kind], m.At)
			}
		}
		log.Messages = slices.DeleteFunc(log.Messages, func(m Message) bool { return m.At < since && m.At != last[m.Kind] })
		if len(log.Messages) < cap(log.Messages)/4 {
			log.Messages = slices.Clone(log.Messages)
		}
		log.Since = max(log.Since, since)
		clear(log.repeated)
	}
}

// A Process is one run of a server.
type Process struct {
	// Node is the zero value as long as it is not known, and has the generation 0 if only that is not known.
	Node cluster.GenerationalNodeID
	// Name is that of the node, and Cluster that of its cluster.
	Name, Cluster string
	// Config is the path of the configuration file that the process read when it started; empty if the log does not have it.
	Config  string
	Release cluster.Release
	// First and Last are when the log has its first and last message of the process. Before the next start, only known messages count.
	First, Last Time
	// Begins is true if the log has the process from its start on.
	Begins bool

	works, looks bool // it did all its work at some time; it still looks for its cluster
}

// A Message tells something. Which fields it has depends on its kind.
type Message struct {
	// At is when it was written. A message that was repeated stands for all Count of them, up to Last.
	At, Last Time
	// By is the writer, and Peer another node.
	By    *Process
	Peer  cluster.GenerationalNodeID
	Nodes []cluster.NodeID
	Wait  Time
	// Number is a version, an epoch or an LSN.
	Number uint64
	// Offset is the place of the message in the file, in bytes.
	Source *text.Source
	Offset int64
	// ID is that of a partition or of a log.
	ID    uint32
	Count int32
	Kind  Kind
	// Reason is why something failed, and About the address or the invocation that it is about; empty if there is none.
	Reason Reason
	About  string
}

// A Time is a moment, as nanoseconds since 1970 in UTC, or the distance between two. A moment is 0 where it is not known, or has not come.
type Time int64

// Distances in time.
const (
	Millisecond = Time(time.Millisecond)
	Second      = Time(time.Second)
	Minute      = Time(time.Minute)
	Hour        = Time(time.Hour)
)

// UTC returns the moment as one of the standard library.
func (t Time) UTC() time.Time { return time.Unix(0, int64(t)).UTC() }

// Abs is a distance without its sign.
func (t Time) Abs() Time { return max(t, -t) }

// MarshalJSON writes the moment as RFC 3339 has it, in milliseconds, and 0 as null.
func (t Time) MarshalJSON() ([]byte, error) {
	if t == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(t.UTC().Format("2006-01-02T15:04:05.000Z"))
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (t *Time) UnmarshalJSON(text []byte) error {
	at := time.Unix(0, 0) // null leaves it so
	err := at.UnmarshalJSON(text)
	*t = Time(at.UnixNano())
	return err
}
