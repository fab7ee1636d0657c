package serverlog

import (
	"encoding/json"
	"slices"
	"time"
	"unique"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Log holds the messages of one server: from one file as returned by [Read], or from all its
// files after [Merge].
type Log struct {
	// Source is the file. Its text is never shown, because it may contain secrets.
	Source *text.Source
	// Folder distinguishes files with the same name. It is never shown.
	Folder string
	// SkippedFiles are the files beside Source that are named like logs, but have no message. One may be
	// a rotated file of an idle server. They are named in the same way as Source.
	SkippedFiles []text.Untrusted
	// Labels are the space-separated names that a log collector attached to the server, such as its
	// host and container. It is empty if there are none.
	Labels string
	// Fingerprint distinguishes clusters with the same name. It is 0 if the log does not contain
	// it. Of several, it is the last one: see [SplitByCluster].
	Fingerprint cluster.Fingerprint
	// Precedes is set by [SplitByCluster] if Fingerprint is 0, and the server was already a member of
	// some cluster before another one was created. The log cannot belong to that newer cluster.
	// Precedes is the server's own join of the newer cluster. If the server never joined it, only the
	// Time and the Fingerprint are set.
	Precedes *Join
	// Lines counts the parsed messages, known or not. Warnings counts those at level WARN or ERROR.
	// Both are lower bounds if [Append] has joined copies that each contain lines that the other
	// lacks.
	Lines, Warnings int
	// FirstTime and LastTime are the timestamps of the earliest and the latest message.
	FirstTime, LastTime Time
	// HasSubsecondTimes is true if the timestamps have fractions of a second.
	HasSubsecondTimes bool
	// Processes are the runs of the server in chronological order, set by [Merge]. The first may
	// have started before the log begins.
	Processes []*Process
	// Messages are the known, relevant messages, in chronological order after [Merge]. If there
	// were too many, those before DroppedBefore were discarded; otherwise DroppedBefore is 0.
	Messages      []Message
	DroppedBefore Time
	// PeriodicDroppedBefore is the time before which periodic messages (see [Kind.IsPeriodic]) were
	// discarded because there were too many of them, or 0.
	PeriodicDroppedBefore Time
	// ClockLead is how far the server's clock was ahead of its peers. [Merge] has subtracted it
	// from all timestamps.
	ClockLead Time
	// Interleaved is true if several servers wrote to the log and their lines cannot be
	// distinguished. [Merge] leaves their node ids unknown.
	Interleaved bool

	// the node id that the server last logged as its own; 0 if none
	ownNodeID      cluster.NodeID
	lastRepeatable map[repetitionKey]int // index in Messages of the latest message with each key
	// lineTimes holds the sorted timestamps of the lines, whether or not their messages are known.
	// After the first maxLineTimes lines of a file, it keeps only a selection: the timestamps of
	// Messages, the last line before each server start, and the first line of each second, for up to
	// maxSampledSeconds seconds.
	lineTimes       []Time
	hasMicroseconds bool     // the timestamps are as precise as Restate wrote them
	isConcatenated  bool     // the file has further logs with the same labels
	joinedCopies    int      // the number of further copies that Append has joined into the log
	copyKeys        []string // see exclusiveKeys; nil unless Append has joined copies

	// hasCollapsedRetries is true if collapseRetries has removed a message.
	hasCollapsedRetries bool
}

// A repetitionKey is equal for messages that can be collapsed into one.
type repetitionKey struct {
	kind     Kind
	id       uint32
	peer     cluster.NodeID
	reason   Reason
	subject  string
	segments uint32
}

func (m *Message) repetitionKey() repetitionKey {
	if m.Kind == Panicked {
		return repetitionKey{kind: m.Kind}
	}
	return repetitionKey{m.Kind, m.ID, m.Peer.ID, m.Reason, m.Subject, m.Segments}
}

// IsStderrOnly reports whether the log contains only warnings and errors, as standard error does.
// Such a log shows neither its node id nor which partitions the node led.
func (l *Log) IsStderrOnly() bool { return l.Warnings == l.Lines }

// maxMessages is the number of messages, across all logs, that DropOldMessages keeps. An incident
// produces a few hundred.
const maxMessages = 25_000

// DropOldMessages bounds the memory that the given logs use. Call it before [Merge].
//
// If the logs hold 50,000 messages or more in total, it first collapses the retries of failing
// replicas. If 50,000 or more still remain, it keeps only the newest 25,000, plus the last earlier
// ServerStarting and JoinedCluster message of each log. Periodic messages (see [Kind.IsPeriodic])
// are counted separately, with the same limit, so that they never displace the messages of an
// incident.
func DropOldMessages(logs []*Log) {
	periodic, others := messageTimes(logs)
	if len(others) >= 2*maxMessages {
		for _, log := range logs {
			log.collapseRetries()
		}
		periodic, others = messageTimes(logs)
	}
	since, periodicSince := oldestKept(others), oldestKept(periodic)
	if since == 0 && periodicSince == 0 {
		return
	}
	for _, log := range logs {
		log.dropMessagesBefore(since, periodicSince)
	}
}

// messageTimes returns the times of the periodic messages in logs, and those of all other messages.
func messageTimes(logs []*Log) (periodic, others []Time) {
	for _, log := range logs {
		for i := range log.Messages {
			if message := &log.Messages[i]; message.Kind.IsPeriodic() {
				periodic = append(periodic, message.Time)
			} else {
				others = append(others, message.Time)
			}
		}
	}
	return periodic, others
}

// oldestKept takes the times of all messages, and returns the time before which messages must be
// dropped to keep at most maxMessages. It returns 0 if there are fewer than twice that many. It may
// reorder the slice.
func oldestKept(times []Time) Time {
	if len(times) < 2*maxMessages {
		return 0
	}
	slices.Sort(times)
	return times[len(times)-maxMessages] + 1
}

// dropMessagesBefore discards the messages that are older than the time since, and the periodic
// messages that are older than periodicSince. It keeps the last earlier ServerStarting and
// JoinedCluster messages, which identify the process.
func (l *Log) dropMessagesBefore(since, periodicSince Time) {
	last := make(map[Kind]Time)
	for i := range l.Messages {
		message := &l.Messages[i]
		identifiesProcess := message.Kind == ServerStarting || message.Kind == JoinedCluster
		if identifiesProcess && message.Time < since {
			last[message.Kind] = max(last[message.Kind], message.Time)
		}
	}
	l.deleteMessages(func(message Message) bool {
		if message.Kind.IsPeriodic() && message.Time < periodicSince {
			return true
		}
		return message.Time < since && message.Time != last[message.Kind]
	})
	l.DroppedBefore = max(l.DroppedBefore, since)
	l.PeriodicDroppedBefore = max(l.PeriodicDroppedBefore, periodicSince)
}

// deleteMessages removes the messages for which isDeleted returns true, and frees their memory.
func (l *Log) deleteMessages(isDeleted func(Message) bool) {
	l.Messages = slices.DeleteFunc(l.Messages, isDeleted)
	if len(l.Messages) < cap(l.Messages)/4 {
		l.Messages = slices.Clone(l.Messages) // frees the unused capacity
	}
	clear(l.lastRepeatable) // its indexes are no longer valid
}

// A Process is one run of a server, from its start to its exit.
type Process struct {
	// Node is the zero value if the node is not known. Its generation is 0 if only the id is known.
	Node cluster.GenerationalNodeID
	// Name is the node name, and Cluster the cluster name.
	Name, Cluster string
	// ConfigPath is the configuration file that the process read at startup. It is empty if the log
	// does not name one.
	ConfigPath string
	Release    cluster.Release
	// FirstTime and LastTime are the timestamps of the first and last line of the process.
	FirstTime, LastTime Time
	// HasStart is true if the log contains the start of the process.
	HasStart bool
	// HasExited is true if the log shows the end of the process: a complete shutdown, or a failed
	// start. Otherwise the process may have kept running after LastTime, because a server without
	// incidents may log nothing.
	HasExited bool
	// IsBlocked is true if the process failed to start because another one held its port or its
	// data directory. It never acted as the node, and may overlap in time with the process that
	// did.
	IsBlocked bool
	// AdvertisedAddress is the host and port that the process registered when it joined the cluster,
	// and ListenAddress those of its node port, unless that is a wildcard address. Either may be empty.
	AdvertisedAddress, ListenAddress string

	// members lists the members of the metadata store, if the process is one of them and is not known
	// to have had a quorum.
	members []cluster.NodeID
	// all roles were started at some time; the process is still trying to join a cluster
	rolesStarted, joining bool
}

// LacksQuorum reports whether the process is a member of an existing metadata store, and waited in
// vain for the other members until its log ends. Restate 1.8.1 then logs only that it cannot join.
func (p *Process) LacksQuorum() bool { return p.joining && len(p.members) > 1 }

// IsJoining reports whether the process was still trying to join a cluster when its log ends.
func (p *Process) IsJoining() bool { return p.joining }

// MovedFrom returns the addresses of an earlier process of the same node and of p, if they are
// known to differ, and empty strings otherwise.
func (p *Process) MovedFrom(earlier *Process) (from, to string) {
	from, to = earlier.AdvertisedAddress, p.AdvertisedAddress
	// A process that has not joined shows only where it listens. That says nothing about an
	// advertised host name.
	if to == "" && from == earlier.ListenAddress {
		to = p.ListenAddress
	}
	if from == "" || to == "" || from == to {
		return "", ""
	}
	return from, to
}

// A Message is a decoded log message. Its [Kind] determines which fields are set.
type Message struct {
	// Time is when the message was written. Repetitions are collapsed into one Message, with their
	// number in Count and the time of the last in LastTime.
	Time, LastTime Time
	// Process is the process that wrote the message, and Peer the other node that the message is
	// about.
	Process  *Process
	Peer     cluster.GenerationalNodeID
	Nodes    []cluster.NodeID
	Duration Time
	// Number is a metadata version, leader epoch, segment index or LSN, depending on Kind.
	Number uint64
	// Source is the file, and Offset the position of the message in it, in bytes. Line starts at 1,
	// and is counted during the read, because a stream cannot be read again.
	Source       *text.Source
	Offset, Line int64
	// ID is a partition id or a log id, depending on Kind.
	ID    uint32
	Count int32
	Kind  Kind
	// LacksWorkerRole is true if a RolesStarted message lists all roles, and worker is not among them.
	// LacksMetadataRole is the same for metadata-server.
	LacksWorkerRole, LacksMetadataRole bool
	// IsFounding is true if a JoinedCluster message is from the first start in a new cluster.
	// Provisioning writes version 1 of the nodes configuration, and every start raises that version,
	// so only the first start logs version 2.
	IsFounding bool
	// IsReasonQuoted is true if Reason is in the server's own words, because the error is not known.
	IsReasonQuoted bool
	// IsPanic is true if the Reason, the Quote and the position are those of a panic that ended the
	// process, or may have. [Merge] sets it, in a FatalError or in a final Panicked message.
	IsPanic bool
	// Segments is the least number of segments that log ID has had according to the message, or 0
	// if the message names no segment. AppendWaveFailed and SegmentSealed concern the last of them.
	Segments uint32
	// Reason explains a failure. Subject is the service address or invocation id concerned. Either
	// may be empty.
	Reason  Reason
	Subject string
	// Quote is the cause of a failure in the server's own words. It has at most about 200 printable
	// characters, and "…" replaces all but plain words, numbers and ids. It is empty if the message
	// states no cause. For a ProcessorFailed or a SnapshotFailed, it is computed lazily, and is
	// reliably set only in the results of [UnresolvedErrors].
	Quote string

	// rawError is the unmasked text of a ProcessorFailed, a SnapshotFailed or a Panicked, or the zero
	// value. Masking is slow, and a log can contain millions of failures, so UnresolvedErrors computes
	// the Quote only for the few that it returns.
	//
	// The text may contain secrets. It is stored behind a handle so that formatting a Message, even
	// with %+v, cannot print it, and so that the retries of one error share a single copy.
	rawError unique.Handle[record]
}

// A Time is an instant in nanoseconds since the Unix epoch, or a duration in nanoseconds. The
// instant 0 means unknown or not yet reached.
type Time int64

// Common durations.
const (
	Millisecond = Time(time.Millisecond)
	Second      = Time(time.Second)
	Minute      = Time(time.Minute)
	Hour        = Time(time.Hour)
)

// UTC converts the instant to a time.Time in UTC.
func (t Time) UTC() time.Time { return time.Unix(0, int64(t)).UTC() }

// Abs returns the absolute value of a duration.
func (t Time) Abs() Time { return max(t, -t) }

// MarshalJSON encodes the instant in RFC 3339 format with milliseconds, and 0 as null.
func (t Time) MarshalJSON() ([]byte, error) {
	if t == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(t.UTC().Format("2006-01-02T15:04:05.000Z"))
}

// UnmarshalJSON decodes an RFC 3339 timestamp, and null as 0.
func (t *Time) UnmarshalJSON(text []byte) error {
	at := time.Unix(0, 0) // decoding null leaves this value unchanged
	err := at.UnmarshalJSON(text)
	*t = Time(at.UnixNano())
	return err
}
