package serverlog

import (
	"bytes"
	"maps"
	"slices"
	"strings"
)

// A Kind is what a message tells.
type Kind uint8

// The kinds of messages.
const (
	Starting      Kind = iota + 1 // the first message of a process
	Joined                        // which node the process is
	Unprovisioned                 // the process found no data in its directory
	NotJoined                     // the cluster does not answer, or does not exist
	Up                            // the process does all its work
	Stopping                      // somebody stops the process
	Ending                        // it stops for whatever reason, and is wrong about others from then on
	Ended                         // the last message of a process that stopped in order
	Failed                        // why a process ends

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
	kind               Kind
	peer, wait, number string
	begins, has        string // its key, in two parts
}

// forms are all known messages, by how they begin; "…" stands for a value. Of two that fit, the longer one counts. A comment names the releases
// that write it, if not all from 1.6 to 1.8 do.
var forms = map[string]form{
	"Starting Restate Server ":              {kind: Starting},
	"My Node ID is N":                       {kind: Joined},
	"Cluster has not been provisioned, yet": {kind: Unprovisioned},
	"Failed to join the ":                   {kind: NotJoined},
	"Restate node roles [":                  {kind: Up},
	"Received signal, starting shutdown":    {kind: Stopping},
	"** Shutdown requested":                 {kind: Ending},
	"Restate has gracefully shutdown in ":   {kind: Ended},
	"Shutting down: task ":                  {kind: Failed},
	"Restate application failed":            {kind: Failed},

	"N… transitioned from ":                           {kind: Died},
	"Peer shutdown notification received":             {kind: PeerStopping, peer: "peer"},
	"Error while receiving network message from peer": {kind: Disconnected, peer: "peer"},
	"Severe lag (": {kind: Lagged, wait: "lag ("},
	"Gossip received is too far in the future": {kind: ClockAhead, peer: "peer"},

	"Won metadata cluster leadership":                 {kind: MajorityWon},
	"Applied new configuration":                       {kind: MembersChanged},
	"Run as member of the metadata cluster":           {kind: MembersChanged},
	"N…registered before with a different storage id": {kind: DiskReplaced, peer: "Node '"},
	"w…registered before with a different storage id": {kind: DiskReplaced, peer: "Node '"},

	"Processor became leader of epoch e":                          {kind: Led, number: "of epoch "},    // 1.8
	"Processor became Leader of epoch e":                          {kind: Led, number: "of epoch "},    // 1.7.4 to 1.7.12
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
	"Partition configuration transitions: [":       {kind: Moved}, // from 1.7.4 on
	"Transitioned from partition configuration v":  {kind: Moved}, // up to 1.7.2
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
	"Invocation error, retrying": {kind: ServiceFailed},
	"[…] Invocation error":       {kind: ServiceFailed}, // behind the attempt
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
func formOf(message []byte) *form {
	if len(message) == 0 {
		return nil
	}
	for _, f := range byStart[message[0]] {
		if hasPrefix(message, f.begins) && bytes.Contains(message[:min(len(message), 200)], []byte(f.has)) {
			return f
		}
	}
	return nil
}
