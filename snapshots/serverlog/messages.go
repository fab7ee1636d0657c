package serverlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/text"
)

// A Kind is what a message tells.
type Kind uint8

// The kinds of messages.
const (
	Starting  Kind = iota + 1 // the first message of a process
	Joined                    // which node the process is
	NotJoined                 // the process has no cluster: that does not answer, or does not exist
	Up                        // the process does all its work
	Stopping                  // somebody stops the process
	Ending                    // it stops for whatever reason, and is wrong about others from then on
	Failed                    // why a process ends

	Died         // the writer takes Peer for dead, and heard of it last before Wait; Number is 1 if it had just heard of it again
	Left         // Peer is gone after it said good-bye
	Returned     // Peer has been alive for Wait
	PeerStopping // the good-bye of Peer
	Disconnected // a connection to Peer broke
	Lagged       // the writer stood still for Wait until now
	ClockAhead   // the clock of Peer is over a second ahead

	MajorityWon    // the writer leads the metadata store
	MembersChanged // a new configuration of the metadata store: Nodes are its members
	DiskReplaced   // Peer came back without its metadata

	Led              // the writer leads partition ID since epoch Number, and serves
	Conceded         // Peer leads partition ID since epoch Number
	NotLed           // there is no new leader for partition ID, for lack of the metadata store
	ProcessorStopped // the writer does not run partition ID any more
	ProcessorFailed  // why partition ID does not start: the writer tries again, until ProcessorStarted
	ProcessorStarted
	CaughtUp      // the writer took Wait to read the log of partition ID, up to its end
	Moved         // partition ID had its replicas on Nodes until now
	SnapshotAsked // somebody asked for a snapshot of partition ID
	SnapshotMade  // any snapshot of partition ID that exists now, up to the LSN Number

	WriteFailed  // records of log ID have too few copies, as Nodes do not take them; the next attempt follows after Wait
	AppendFailed // log ID takes no records
	Extending    // begins a new segment of log ID
	Extended     // ends the attempt, which took Wait: Number is the version of bifrost_config
	NotExtended  // the same without success
	Improving    // logs get new segments because there are better nodes for them
	Sealed       // ends segment Number of log ID
	SealAsked    // somebody sealed log ID
	TrimAsked    // somebody trimmed log ID up to the LSN Number, maybe with a snapshot
	FewServers   // log ID has no spare log server

	StoreClosed    // the log server of the writer takes no records until somebody restarts it
	ServiceFailed  // calls of the service at the address About failed, since nobody answered there
	MemoryExceeded // the writer may take more memory than it has, as it says at its start
	Panicked       // a part of the writer crashed; it is kept as the reason of what ends with it
)

// A form is what is known of a message. Its values stand behind a part of its text or, where that is one word, in a field.
type form struct {
	kind                      Kind
	peer, wait, number, nodes string
	begins, has               string // its key, in two parts
	clue                      string // what it contains if it tells something, where most do not
}

// forms are all known messages, by how they begin; "…" stands for a value. Of two that fit, the longer one counts. A comment names the releases
// that write it, if not all from 1.6 to 1.8 do.
var forms = map[string]form{
	"Starting Restate Server ":              {kind: Starting},
	"My Node ID is N":                       {kind: Joined},
	"Cluster has not been provisioned, yet": {kind: NotJoined},
	"Failed to join the ":                   {kind: NotJoined},
	"Restate node roles [":                  {kind: Up},
	"Received signal, starting shutdown":    {kind: Stopping},
	"** Shutdown requested":                 {kind: Ending},
	"Shutting down: task ":                  {kind: Failed},
	"Restate application failed":            {kind: Failed},

	"N… transitioned from ":                           {kind: Died},
	"Peer shutdown notification received":             {kind: PeerStopping, peer: "peer"},
	"Error while receiving network message from peer": {kind: Disconnected, peer: "peer"},
	"Severe lag (": {kind: Lagged, wait: "lag ("},
	"Gossip received is too far in the future": {kind: ClockAhead, peer: "peer"},

	"Won metadata cluster leadership":                 {kind: MajorityWon},
	"Applied new configuration":                       {kind: MembersChanged, nodes: "new_configuration"},
	"Run as member of the metadata cluster":           {kind: MembersChanged, nodes: "configuration"},
	"N…registered before with a different storage id": {kind: DiskReplaced, peer: "Node '"},
	"w…registered before with a different storage id": {kind: DiskReplaced, peer: "Node '"},

	"Processor became …eader of epoch e":                          {kind: Led, number: "of epoch "},    // from 1.7.4 on, with a small l in 1.8
	"Won the leadership campaign. Becoming the strong leader now": {kind: Led, number: "leader_epoch"}, // 1.6 to 1.7.2, if asked for

	"Every reign must end":                         {kind: Conceded, peer: "onceding to ", number: "at epoch "},
	"Failed obtaining new leader epoch":            {kind: NotLed},
	"Partition ":                                   {kind: ProcessorStarted, wait: " caught up in "}, // followers start and catch up as well
	"Partition processor stopped due to a log gap": {kind: ProcessorFailed},
	"Partition processor stopped":                  {kind: ProcessorStopped},
	"Partition processor exited unexpectedly":      {kind: ProcessorFailed},
	"A log trim gap was encountered":               {kind: ProcessorFailed},
	"Local partition store for partition":          {kind: ProcessorFailed}, // from 1.7.4 on
	"Encountered a data-loss gap in the log":       {kind: ProcessorFailed},
	"Partition configuration transitions: [":       {kind: Moved},                           // from 1.7.4 on
	"Transitioned from partition configuration v":  {kind: Moved, nodes: "old_replica_set"}, // up to 1.7.2
	"Create snapshot command received":             {kind: SnapshotAsked},
	"Got partition snapshot":                       {kind: SnapshotMade, number: "latest_snapshot_lsn"},

	"Append wave failed":                               {kind: WriteFailed, wait: "new wave after "},
	"Failed to append this batch":                      {kind: AppendFailed},
	"[Auto Recovery] Attempting to extend the chain":   {kind: Extending, wait: "It has been "},
	"[Auto Recovery] Reconfiguration complete":         {kind: Extended, number: "log_metadata_version"},
	"Reconfiguration complete":                         {kind: Extended, number: "log_metadata_version"},
	"Could not reconfigure the log":                    {kind: NotExtended, number: "log_metadata_version"},
	"[Auto Improvement] Bifrost will reconfigure logs": {kind: Improving},
	"Seal task completed":                              {kind: Sealed},
	"Force-sealing log ":                               {kind: SealAsked}, // from 1.7.4 on
	"Trim log command received":                        {kind: TrimAsked, number: "Lsn("},
	"The number of writeable log-servers is too small": {kind: FewServers},
	"Writes to log-server have been disabled":          {kind: StoreClosed}, // 1.8
	"Log-store is in failsafe mode":                    {kind: StoreClosed}, // up to 1.7.12

	"A panic occurred":           {kind: Panicked},
	"Invocation error, retrying": {kind: ServiceFailed, clue: "error when calling"},
	"[…] Invocation error":       {kind: ServiceFailed, clue: "error when calling"}, // behind the attempt
	"'…guarantees an OOM":        {kind: MemoryExceeded},
}

// byStart has the forms by their first byte, the longer ones first.
var byStart = func() (table [256][]*form) {
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(forms))) {
		f := forms[key]
		f.begins, f.has, _ = strings.Cut(key, "…")
		table[key[0]] = append(table[key[0]], &f)
	}
	return table
}()

// formOf finds the form of a message; nil if it is not known.
func formOf(message string) *form {
	if message == "" {
		return nil
	}
	for _, f := range byStart[message[0]] {
		if strings.HasPrefix(message, f.begins) && strings.Contains(message[:min(len(message), 200)], f.has) {
			return f
		}
	}
	return nil
}

// A Reason is why something failed, in words that fit behind a colon; empty if it is not known.
type Reason string

// The reasons that mean more than their words.
const (
	// OtherWasQuicker says that the log got its new segment from another node.
	OtherWasQuicker Reason = "another node was quicker"
	// Continues is no trouble: the partition goes on from a snapshot.
	Continues Reason = "the log was trimmed, and it continues from a snapshot"
	// noLog is an effect: whatever keeps the log from being created is the cause.
	noLog Reason = "its log does not exist yet"
	// Replaced says that a second process was started as the same node. Restate ends the first one then.
	Replaced Reason = "a second process was started as the same node"
	// People can repair these.
	DiskFull         Reason = "the disk is full"
	ForeignSnapshots Reason = "the snapshots belong to another cluster"
	NewerMetadata    Reason = "this release cannot read metadata that a newer one wrote"
)

// reasons are what error messages contain. The first one that fits counts, so causes stand before their effects.
var reasons = []struct {
	contains string
	reason   Reason
}{
	{"does not match expected", OtherWasQuicker},
	{"No space left on device", DiskFull},
	{"Read-only file system", "the disk can only be read"},
	{"Input/output error", "the disk is broken"},
	{"fingerprint mismatch", ForeignSnapshots},
	{"reusing a snapshot repository", ForeignSnapshots},
	{"unknown discriminant", NewerMetadata},
	{"failed to decode Bilrost", NewerMetadata},
	{"node has been preempted", Replaced},
	{"has lost its data", "its log server lost its data"},
	{"failed binding to address", "its address is already in use"},
	{"Address already in use", "its address is already in use"},
	{"lock hold by current process", "another process uses its data directory"},
	{"Resource temporarily unavailable", "another process uses its data directory"},
	{"Permission denied", "it may not open its files"},
	{"Too many open files", "it has too many open files"},
	{"Corruption:", "its files are damaged"},
	{"no snapshot repository is configured", "the log was trimmed, and there is no snapshot repository"},
	{"but no snapshot", "the log was trimmed, and no snapshot has the missing records"},
	{"will attempt to fast-forward", Continues},
	{"snapshot-related error", "the snapshot repository does not answer, or has no usable snapshot"},
	{"data-loss gap", "records of its log are lost"},
	{"store for partition", "its local store is ahead of the log, and has to be replaced"},
	{"not enough candidate nodes", "there are too few log servers for the configured replication"},
	{"cannot find the tail", "too few log servers answer"},
	{"no log exists", noLog},
}

// reasonOf finds the reason in an error message.
func reasonOf(message string) Reason {
	for i := range reasons {
		if strings.Contains(message, reasons[i].contains) {
			return reasons[i].reason
		}
	}
	return ""
}

var (
	behindReason = text.LazyRegexp(`(?s)(?:(://)|\n|","|"}| restate\.error\.code|\\n).*`)
	noReason     = text.LazyRegexp("^(([^:]|:[^ ])*(failed|error): )+|[^ -~]|[`$\\\\<>#]")
)

// reasonIn is what an error message says itself behind the parts that only say what failed. Addresses and paths are left out.
func reasonIn(message string) Reason {
	message = noReason().ReplaceAllString(behindReason().ReplaceAllString(message, "$1"), "")
	return Reason(strings.Replace(message[:min(len(message), 150)], "://", "://…", 1))
}

// Most of a large log tells nothing, and searching it takes a tenth of the time of reading it. So lines are read only around known texts, and
// around the ends of each buffer. That is enough to know who wrote, when, and at which levels.
const (
	around = 16 << 10
	stride = 7 // each text has at least ten bytes, so every seventh place has four of them
)

// A clue is a known text, and the place of four bytes in it.
type clue struct {
	text []byte
	at   int
	next *clue // with the same hash
}

func hashOfFour(text []byte) uint32 { return binary.LittleEndian.Uint32(text) * 2654435761 >> 18 }

var clues = sync.OnceValue(func() *[1 << 14]*clue {
	texts := []string{",27,91,48,109", " 27, 91, 48, 109"} // the end of a colour: journalctl writes such lines as numbers
	for _, f := range slices.Concat(byStart[:]...) {
		texts = append(texts, cmp.Or(f.clue, f.has, f.begins))
	}
	var table [1 << 14]*clue
	for _, text := range texts {
		for at := len(text) - 3 - stride; at <= len(text)-4; at++ {
			hash := hashOfFour([]byte(text[at:]))
			table[hash] = &clue{[]byte(text), at, table[hash]}
		}
	}
	return &table
})

// A prefilter finds the lines that need not be read. Its places are offsets in the file.
type prefilter struct {
	next        int64 // the line that comes next
	from, known int64 // nothing is known between them
}

// skip returns how many bytes of whole lines can be left out of a text that begins with the next line.
func (s *prefilter) skip(text []byte) int {
	if s.next > s.known {
		s.from, s.known = s.next, s.next+int64(untilKnown(text))
	}
	if s.next < s.from+around || s.next >= s.known-around {
		return 0
	}
	return bytes.LastIndexByte(text[:s.known-around-s.next], '\n') + 1
}

// untilKnown is about where a text has the first known one; its length if there is none.
func untilKnown(text []byte) int {
	table := clues()
	for at := 0; at+4 <= len(text); at += stride {
		for c := table[hashOfFour(text[at:at+4])]; c != nil; c = c.next {
			if at >= c.at && bytes.HasPrefix(text[at-c.at:], c.text) {
				return at
			}
		}
	}
	return len(text)
}
