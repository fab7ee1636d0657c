package condition

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Need is a reason to do something to a cluster. The steps for several needs work in the order of these constants.
type Need int

// The needs, each with what it is about.
const (
	_                  Need = iota
	OneCluster              // nothing: the capture has documents of two
	Join                    // servers that look for a cluster
	AskThem                 // nodes that do not answer, and may run behind a cut
	NewCluster              // nothing but snapshots
	FindDisks               // log servers whose disks are missing among captured ones
	StoreBack               // where the metadata is kept, outside the cluster
	MendNetwork             // groups of nodes that run, and do not reach each other
	Rename                  // the name that a server had before, and who it is now
	Leftover                // a node that was a server under another name
	OwnSnapshots            // nothing: the snapshots may belong to another cluster
	TheirSnapshots          // nothing: they do
	OldDisk                 // nodes that came up without their log data
	ReadAgain               // a disabled node that may have its data
	SetClock                // nodes that others take for dead, though they reach them
	AskOthers               // the address of a server that may have a cluster of its own
	KeepOne                 // nothing: servers of one cluster may have made several
	FillIn                  // a node whose address has a placeholder, and that placeholder
	ReachServers            // nodes that do not reach the log servers of their logs
	Reach                   // nodes that others cannot connect to
	Unhang                  // nodes that take connections, and do not answer in time
	Steady                  // nodes that answer now and then
	ReachStore              // nodes that do not reach the metadata store outside the cluster
	FromANode               // nodes that only the machine with restatectl does not reach
	ReadComplaint           // nodes to which a request failed for an unknown reason
	SendElsewhere           // which requests hang, and where they do not
	UnfreezeLeadership      // the command for partitions whose leader election is frozen: it depends on the release
	EndInvocation           // partitions that invocations end again and again, and these invocations
	EndHanging              // silent nodes that did not refuse a connection: their processes may still run
	StartOne                // nodes that are down and have their data: one of them is enough to end the outage
	Start                   // nodes that are down and have their data
	SeeNodes                // nothing: the metadata store has no majority, and nobody knows who is down
	StartEnded              // nodes that do not answer: each may run
	StartOthers             // nothing: more nodes are down than one
	MoreAddresses           // nodes that may run, and wait for a metadata server that is down
	SeeBack                 // nodes that must not stop while others are down, if there are any
	SnapshotGap             // partitions whose logs were trimmed further than their newest snapshots reach: before a node that runs has to restart
	ReadNodeLog             // nodes that do not stay up
	FreeDisk                // log servers that take no writes
	AddRole                 // nodes without a log server that logs write to
	Rejoin                  // a metadata server without a vote
	EndWait                 // logs whose sequencer waits before it tries again
	CopyDisks               // nothing: nodes that are down may not start
	NeverProvision          // nothing: a majority of the metadata servers may be gone for good
	TakeOut                 // nodes that are down, and whose log servers are disabled
	Replace                 // nodes that are down, and others can do without them
	ComeBackEmpty           // nodes that are down, and without which logs can be neither written nor trimmed
	LowerReplication        // a log replication that the log servers can hold
	NoMembers               // logs that no step can bring back: too many log servers that they list never existed
	Reopen                  // logs that are sealed, and can get a new segment
	NewerRelease            // nothing: the schema is in an encoding that Restate reads since 1.8.1
	SeePartitions           // nothing: partitions are to start
	ReadyCopies             // nodes with copies of partitions that do not get ready, though a partition needs them
	OlderRelease            // nothing: no node can start a partition
	ReadServerLog           // a partition that no node can start
	SeeLeaders              // nothing: partitions hang
	RestartNodes            // nodes whose partitions hang
	KeepWorker              // workers that leave, and partitions cannot do without them
	MoreNodes               // what would be missing without the nodes that leave
	RepositoryFirst         // as SetRepository, before nodes leave
	ReplicateLogs           // nothing: new segments would be on a single node
	ReplaceMember           // a node that can keep the metadata instead of one that leaves
	LastMember              // nothing: the last metadata server is to leave
	LeaveMetadata           // a metadata server that leaves, or lost its data
	NoNewRecords            // log servers that leave
	NoNewPartitions         // workers that leave
	Unpin                   // the command for partitions whose leader is pinned to a node that leaves: it depends on the release
	UnfreezePlacement       // partitions that are frozen on such a node
	PartitionsMove          // nodes that partitions have to leave
	EmptyFirst              // log servers whose data is lost, and whose logs can be neither written nor trimmed without them
	StartFirst              // the same
	SeeFirst                // the same
	JoinFirst               // those that may become members of the metadata store
	UseFirst                // the logs that write to them
	WriteElsewhere          // logs that write to nodes that leave, are lost, or never existed
	SetRepository           // nodes that must not restart without need, if there are any: there is no place for snapshots
	SeeRecords              // a segment of which a node has no records
	NewCopies               // partitions whose logs have old segments with copies missing
	Trim                    // partitions whose logs have old segments that nothing else is wrong with
	PerhapsRepository       // nothing: it is not known whether there is a place for snapshots
	TrimAgain               // the same logs: an idle partition makes no new snapshot
	OlderCopy               // nodes whose disks were restored from older copies
	EmptyDisk               // log servers whose data is lost, and not needed any more
	StartEmpty              // the same
	SeeStarted              // the same
	JoinMetadata            // a metadata server that may become a member
	UseAgain                // logs that should write to a node again
	AskAgain                // a node that can leave once nothing needs it
	Stop                    // a node that leaves, and still runs
	Remove                  // nodes that leave
	Needed                  // no step: the nodes that must keep running until all is mended, if there are any
	Restarting              // no step: what stops while nodes restart
)

// A Step is one thing to do, in the order of doing them.
type Step struct {
	Do string `json:"do"`
	// Command is what to type; empty where there is no command for it.
	Command string `json:"command"`
	// Danger says what must not be done meanwhile; empty where there is none.
	Danger string `json:"danger"`
	// Proof is what shows that it worked; empty where the next step shows it, or an error would say so.
	Proof string `json:"proof"`
	Risk  Risk   `json:"risk,omitempty"`
	// Need is what the step is for; 0 for one that nobody else has.
	Need Need `json:"-"`
	// About is what it is done to; empty where that is said in words alone.
	About About `json:"-"`
}

// Same reports whether two steps say the same.
func (s Step) Same(other Step) bool {
	return s.Do == other.Do && s.Command == other.Command && s.Danger == other.Danger && s.Proof == other.Proof
}

// A Risk is what a danger lies in, where readers have to know that before they read on.
type Risk string

// The risks.
const (
	OfCommand Risk = "command" // whoever types it at the wrong moment loses something
	OfRestart Risk = "restart" // of nodes that run
)

const (
	neverEmpty   = "Never start a node with an empty data directory: its records would be lost."
	onlyWithData = "Type this only with the old data in place. Without it, records are lost."
	untilThen    = "{needed}"
	whileDown    = "{restarting}"
)

// Some commands of restatectl exit with 0 when they fail.
const (
	reconfigured = "It prints \"Log reconfiguration\" for each log, and no ERROR."
	snapshotted  = "It prints \"Snapshot created\" for each partition. If it prints an ERROR, try again: another snapshot may still run."
	backAgain    = "restatectl status shows no node as offline."
	allLed       = "restatectl partitions list shows a leader for each partition."
)

const killInvocation = "restate invocations kill "

const allowEmpty = "restatectl nodes set-storage-state --nodes {ids} --storage-state provisioning --force"

// Steps that can be needed at two moments.
var (
	setRepository = Step{
		Do:     "Set worker.snapshots.destination to an object store, such as s3://BUCKET/PREFIX, on all nodes and restart them one by one. Logs cannot be trimmed without snapshots.",
		Danger: "While {any} restarts, a part of the cluster stops.",
	}
	trim         = Step{Do: "Create snapshots and trim the logs.", Command: "restatectl snapshots create{partitions} --trim-log", Proof: snapshotted}
	startEmpty   = Step{Do: "Remove the data directory of {nodes} and start the node."}
	seeStarted   = Step{Do: "Wait until {nodes} is alive and read-write.", Command: "restatectl nodes list --extra"}
	useAgain     = Step{Do: "Let the logs write to all nodes again.", Command: "restatectl logs reconfigure{logs}", Proof: reconfigured}
	joinMetadata = Step{Do: "Let {nodes} keep the metadata again.", Command: "restatectl metadata-server add-node {ids}"}
)

// steps are what people do to heal a cluster and to change its nodes. Needs.word has what stands for {nodes} and the like. A danger that names nodes is none
// if there are none.
var steps = [...]Step{
	OneCluster: {Do: "Capture each cluster by itself, into an empty folder."},
	Join: {
		Do:     "If the cluster runs elsewhere, set metadata-client.addresses of {} to all its metadata servers, not to itself alone, and restart it.",
		Danger: "restatectl provision makes a new, empty cluster. Run it only if there never was one, whatever an error suggests.",
	},
	AskThem: {
		Do:      "{question}, also from another node. If you get an answer, the network is cut: mend that first.",
		Command: "{ask}", Danger: "Restart nothing before. Behind a cut, a restart stops more partitions.",
	},
	SetClock: {
		Do:     "Set the clock of {nodes}. The others reach it, and take it for dead.",
		Danger: untilThen, Proof: "restatectl nodes list shows it as Alive.",
	},
	MendNetwork: {
		Do:     "Mend the network. {}",
		Danger: "Restart nothing before. Behind a cut, a restart stops more partitions.", Proof: backAgain,
	},
	Unhang: {
		Do: "Capture again. If {nodes} still answers late, see what keeps the process or its machine busy: disk, memory, or a debugger.", Danger: untilThen,
	},
	Steady: {
		Do:     "See why requests to {nodes} fail now and then: the network may lose packets, perhaps only large ones, or the machine may be overloaded.",
		Danger: untilThen,
	},
	ReachStore: {
		Do: "Mend the network between {nodes} and the metadata store.", Danger: "Do not restart a node that does not reach it: it would not come back. " + untilThen,
	},
	FromANode: {
		Do: "See whether only this machine does not reach {nodes}: capture on a node of the cluster, too.", Command: "restate-lint capture | ssh NODE sh > capture.tar",
	},
	ReadComplaint: {Do: "Read what restatectl said of {nodes}: it stands in capture.json. Then capture again.", Danger: untilThen},
	SendElsewhere: {Do: "{}"},
	ReadNodeLog: {
		Do:     "Read the log of {nodes}. It ends soon after each start, and says why there. If its log is fine, look for a second server with the same node id.",
		Danger: untilThen, Proof: "Its UPTIME in restatectl status keeps growing.",
	},
	EndWait: {
		Do:      "Give the waiting logs a new segment. Or wait: they try again by themselves within 75 seconds.",
		Command: "restatectl logs reconfigure{logs}", Proof: reconfigured,
	},
	AskOthers: {
		Do: "See whether the other servers have clusters of their own, too.", Command: "restatectl --address {} status",
		Danger: "Change nothing in this cluster before. It may be the wrong one.",
	},
	KeepOne: {
		Do:     "Keep the cluster that has your data. Set auto-provision = false on all other servers, and start these with empty data directories: they join it.",
		Danger: "Keep a copy of each data directory that you empty.", Proof: "restatectl status shows all nodes.",
	},
	FillIn: {
		Do: "Set advertised-address of {nodes}, and restart it: nobody filled in the placeholder {}.", Danger: untilThen, Proof: backAgain,
	},
	ReachServers: {
		Do: "Mend the network between {nodes} and the log servers. All of them run, and too few take the records.", Proof: allLed,
	},
	Reach: {
		Do:     "See why other nodes cannot connect to {nodes}: the advertised-address may be wrong, or the network between them cut.",
		Danger: untilThen, Proof: backAgain,
	},
	FreeDisk: {
		Do:     "Free space on the disk of {nodes}, or move its data to a larger one. Then restart the server: its log server takes no writes before that.",
		Danger: untilThen + " " + whileDown, Proof: "restatectl sql 'SELECT plain_node_id, accepting_writes FROM loglet_workers' says true for it.",
	},
	AddRole: {
		Do:     "Restart {nodes} with the role log-server. Logs write to it.",
		Danger: untilThen + " " + whileDown, Proof: "restatectl status shows the role.",
	},
	StoreBack: {
		Do: "Bring back the metadata store ({}), or repair the way to it.", Proof: "restatectl metadata get --key nodes_config prints the nodes.",
		Danger: "Restart no node before. It would not come back.",
	},
	Rename: {
		Do:     "Set node-name = {} again, and restart it with the same base-dir. Its old data is still there.",
		Danger: whileDown, Proof: "restatectl status shows that node with an UPTIME, and the new one as offline.",
	},
	Leftover: {Do: "{nodes} was that server under its new name. Ask how to take it out.", Command: "restate-lint capture | sh | restate-lint removable {ids} -"},
	OwnSnapshots: {
		Do:     "See whether worker.snapshots.destination answers. If it does, and has snapshots of another cluster, give this one an empty destination of its own. Then restart its nodes.",
		Danger: "Delete no snapshot: another cluster may need them.", Proof: allLed,
	},
	TheirSnapshots: {
		Do:     "Give this cluster an empty worker.snapshots.destination of its own, and restart its nodes.",
		Danger: "Delete no snapshot: the other cluster needs them.", Proof: allLed,
	},
	FindDisks:  {Do: "Copy the data directories of {nodes} as well, and check all of them together. If these disks are gone for good, see restate-lint recover --help."},
	NewCluster: {Do: "If no disk of the cluster is left, restate-lint recover plans a new one that begins with these snapshots."},
	OldDisk: {
		Do:      "Look for the old disk of {nodes}. If you find it, put it back, type this, and start the node. Nothing is lost then: leave out the other steps.",
		Command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write --force",
		Danger:  onlyWithData,
		Risk:    OfCommand,
	},
	ReadAgain: {
		Do:      "If the data of {nodes} is intact, let Restate read it again: type this, then start with the existing data directory. Nodes can leave once the logs are trimmed.",
		Command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",
		Danger:  onlyWithData,
		Risk:    OfCommand,
	},
	Rejoin: {
		Do: "Take {nodes} out of the metadata store. It joins again by itself, and votes.", Command: "restatectl metadata-server remove-node {ids}",
		Danger: "Take no other node out before: the rest may have no majority.", Proof: "restatectl status shows it as Member.",
	},
	EndInvocation: {
		Do: "An invocation ends {partition} again and again, as a server log says. Kill it. If the command gets no answer, stop its service, and try again. " +
			"If that does not help, send the log to Restate's developers.",
		Command: killInvocation + "{}", Danger: "Do not delete any data directory: it may have the only copy.", Proof: allLed,
	},
	EndHanging: {Do: "See whether the process of {any} still runs. If it does, and another node gets no answer either, it hangs: end it."},
	StartOne:   {Do: "Start {any} with the existing data directory. One node is enough to end the outage.", Danger: neverEmpty},
	Start:      {Do: "Start {nodes} with the existing data directory.", Danger: neverEmpty},
	SeeNodes: {
		Do: "See which nodes are offline. Start them with the existing data directories. Then capture again.", Command: "restatectl status", Danger: neverEmpty,
	},
	StartEnded: {
		Do: "If the process of {any} has ended, start it with the existing data directory.", Danger: neverEmpty,
	},
	StartOthers: {Do: "Start the other nodes that are down."},
	MoreAddresses: {
		Do: "Or set metadata-client.addresses of {then} to all metadata servers, and restart it: it may run, and wait for the one that is down.",
	},
	SeeBack:   {Do: "See whether a node is still offline. If one ended again, its log says why.", Command: "restatectl status", Danger: "Do not stop {any} while another node is down."},
	CopyDisks: {Do: "If no node starts, copy all data directories. Then check the copies.", Danger: "Change nothing in a data directory before you have a copy."},
	NeverProvision: {
		Do:     "If most disks are gone for good, keep all that is left: every data directory, and the snapshots. restate-lint recover plans with copies of them.",
		Danger: "Never run restatectl provision here, whatever an error suggests. It makes a new, empty cluster under the old name.",
	},
	ComeBackEmpty: {
		Do:      "If the disk of {nodes} is gone for good, let the node come back empty: type this, then start a server with the same node-name and an empty data directory.",
		Command: allowEmpty, Risk: OfCommand, Danger: "Type this only if the disk is gone, and once all other nodes run that can. Records that only the missing nodes had are lost.", Proof: "restatectl nodes list --extra shows it as Alive and read-write.",
	},
	TakeOut: {
		Do:      "{nodes} cannot start again: the log server is disabled. Ask how to take it out.",
		Command: "restate-lint capture | sh | restate-lint removable {ids} -",
	},
	Replace: {
		Do:      "If a node is gone for good, or its data is damaged, start a new one in its place. Then ask how to take the old one out.",
		Command: "restate-lint capture | sh | restate-lint removable {ids} -",
	},
	LowerReplication: {Do: "Lower the log replication to what the log servers can hold.", Command: "restatectl config set --log-replication '{}'"},
	NoMembers:        {Do: "Nothing here can reopen {log names}: the nodes that would have to confirm it never existed. Have the log metadata repaired together with Restate's developers."},
	Reopen:           {Do: "The next write reopens the sealed logs. If nobody writes, reopen them yourself.", Command: "restatectl logs reconfigure{logs}", Proof: reconfigured},
	NewerRelease:     {Do: "Start all nodes with Restate 1.8.1 or newer again, with the existing data directories."},
	SeePartitions:    {Do: "Check that all partitions are active.", Command: "restatectl partitions list"},
	OlderRelease:     {Do: "If the servers were downgraded, start the newer release on all nodes again."},
	ReadServerLog: {
		Do:     "No node can start {partition}. Read the logs of the servers: they say why.",
		Danger: "Do not delete any data directory: it may have the only copy.",
	},
	SeeLeaders: {Do: "Check again after a minute: a new leader may have taken over.", Command: "restatectl partitions list"},
	RestartNodes: {
		Do:     "If a partition still has no leader that applies records, restart {nodes}.",
		Danger: "Restart one node at a time, with its existing data directory.", Proof: allLed,
	},
	ReadyCopies: {
		Do:     "See whether {nodes} can read the snapshots at worker.snapshots.destination: new copies of partitions start from them. The server log says what is wrong.",
		Danger: untilThen, Proof: "restatectl partitions list shows these copies as Active.",
	},
	SnapshotGap: {
		Do:      "Create new snapshots of {partition}. Some records were trimmed, and no usable snapshot has them.",
		Command: "restatectl snapshots create{partitions}", Danger: "Do not stop the nodes that run {partition} before the snapshots exist. They have the only copies.",
		Proof: snapshotted,
	},
	KeepWorker: {
		Do:      "Let {nodes} run partitions again: they need it. If it has to go, start another worker first, and capture again.",
		Command: "restatectl nodes set-worker-state --nodes {ids} --worker-state active",
	},
	MoreNodes:     {Do: "Start another node that takes over: {}."},
	ReplicateLogs: {Do: "Replicate the logs. Use more copies if you have the log servers.", Command: "restatectl config set --log-provider replicated --log-replication 1"},
	ReplaceMember: {Do: "Let another node keep the metadata.", Command: "restatectl metadata-server add-node {ids}"},
	LastMember:    {Do: "Start another node with the role metadata-server. The last one cannot leave."},
	LeaveMetadata: {
		Do: "Take {nodes} out of the metadata store.", Command: "restatectl metadata-server remove-node {ids}",
		Danger: "Look at restatectl status first: most of the other metadata servers must be Member. Otherwise the store stops for good.",
	},
	NoNewRecords:       {Do: "Put no new log segments on {nodes}.", Command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only"},
	NoNewPartitions:    {Do: "Move the partitions of {nodes} to other nodes.", Command: "restatectl nodes set-worker-state --nodes {ids} --worker-state draining"},
	Unpin:              {Do: "Let other nodes lead {partition}.", Command: "restatectl partitions {leadership} unpin{exactly}"},
	UnfreezeLeadership: {Do: "Let other nodes lead {partition}.", Command: "restatectl partitions {leadership} unfreeze{exactly}"},
	UnfreezePlacement:  {Do: "Let {partition} move to other nodes.", Command: "restatectl partitions placement unfreeze{exactly}"},
	PartitionsMove:     {Do: "Wait until no partition runs on {nodes}.", Command: "restatectl partitions list"},
	EmptyFirst: {
		Do:      "If the old disk is gone for good, let {nodes} start with an empty one. Some logs cannot be written or trimmed without it.",
		Command: allowEmpty, Danger: "Do not remove another log server before the logs are trimmed. It may have the only copies.",
	},
	StartFirst: startEmpty, SeeFirst: seeStarted, JoinFirst: joinMetadata, UseFirst: useAgain,
	WriteElsewhere:  {Do: "Let the logs write to other nodes.", Command: "restatectl logs reconfigure{logs}", Proof: reconfigured},
	RepositoryFirst: setRepository, SetRepository: setRepository,
	SeeRecords: {
		Do:      "{nodes} has no records of some older log segments. It was down while the others wrote them, or lost its disk. See who has them:",
		Command: "restatectl replicated-loglet digest {}",
	},
	NewCopies: {
		Do: trim.Do, Command: trim.Command, Danger: "Do not remove another log server before the logs are trimmed. It may have the only copies.", Proof: trim.Proof,
	},
	Trim: trim,
	PerhapsRepository: {
		Do: "If it says that no snapshot repository is configured, set worker.snapshots.destination on all nodes. Restart them one by one, and trim again.",
	},
	TrimAgain: {
		Do:      "Check that each log has only one segment left. If not, send requests with different keys, and trim again: Restate trims a log up to the oldest snapshot that it keeps.",
		Command: "restatectl logs describe{log ids}",
	},
	OlderCopy: {
		Do:      "Start a new node in the place of {nodes}, whose disk was restored from an older copy. Then ask how to take the old one out.",
		Command: "restate-lint capture | sh | restate-lint removable {ids} -", Danger: "Once it is stopped, never start it again with this data directory.",
	},
	EmptyDisk: {
		Do: "If the old disk is gone for good, let {nodes} start with an empty one.", Command: allowEmpty,
		Risk: OfCommand, Danger: "Type this only after the logs were trimmed. Before that, records can be lost.",
	},
	StartEmpty: startEmpty, SeeStarted: seeStarted, JoinMetadata: joinMetadata,
	UseAgain: useAgain,
	AskAgain: {Do: "Capture the cluster again, and ask again. When {nodes} can leave, the answer has the command that removes it.", Command: "restate-lint capture | sh | restate-lint removable {ids} -"},
	Stop:     {Do: "Stop {nodes}."},
	Remove:   {Do: "Remove {nodes} from the cluster.", Command: "restatectl nodes remove --nodes {ids}"},
}

// About is what an action is done to. The lists are in ascending order.
type About struct {
	Nodes []cluster.NodeID
	// Then are nodes that come after the others.
	Then       []cluster.NodeID
	Logs       []cluster.LogID
	Partitions []cluster.PartitionID
	// Text is what else belongs there, such as a replication.
	Text string
}

// Nodes are what an action is done to.
func Nodes(ids ...cluster.NodeID) About { return About{Nodes: ids} }

// Logs are what an action is done to.
func Logs(ids ...cluster.LogID) About { return About{Logs: ids} }

// Partitions are what an action is done to.
func Partitions(ids ...cluster.PartitionID) About { return About{Partitions: ids} }

// Needs are what has to be done, and to what.
type Needs map[Need]About

// Steps are what to do, in the order of doing it. The snapshot has the names of the nodes, since people look for machines by their names.
func (n Needs) Steps(s *snapshots.Snapshot) (list []Step) {
	for _, need := range slices.Sorted(maps.Keys(n)) {
		if int(need) >= len(steps) {
			break
		}
		step, about := steps[need], n[need]
		if len(about.Nodes) == 0 && slices.Contains([]Need{SeeBack, RepositoryFirst, SetRepository}, need) { // its danger is one for these nodes
			step.Danger = ""
		}
		for _, text := range []*string{&step.Do, &step.Command, &step.Danger} {
			*text = strings.TrimSpace(placeholder().ReplaceAllStringFunc(*text, func(name string) string { return n.word(name, about, s) }))
		}
		step.Need, step.About = need, about
		list = append(list, step)
	}
	return list
}

var placeholder = text.Pattern(`\{[a-z ]*\}`)

// word is what stands for a placeholder of a step.
func (n Needs) word(placeholder string, a About, s *snapshots.Snapshot) string {
	nodes := s.InUse().Nodes
	switch placeholder {
	case "{nodes}":
		if len(a.Then) > 0 {
			return wording.And(nodes.Names(a.Nodes)) + " first, then " + wording.And(nodes.Names(a.Then))
		}
		return wording.And(nodes.Names(a.Nodes))
	case "{}":
		return a.Text
	case "{any}":
		return wording.Or(nodes.Names(a.Nodes))
	case "{then}":
		return wording.And(nodes.Names(a.Then))
	case "{ids}":
		return wording.Joined(a.Nodes, ",")
	case "{question}":
		return wording.Agree(len(a.Nodes), "Does ", "Do ") + wording.And(nodes.Names(a.Nodes)) + " run? Ask " + wording.Agree(len(a.Nodes), "it", "them")
	case "{ask}":
		if node := nodes.Get(a.Nodes[0]); node != nil && askable().MatchString(string(node.Address)) {
			return "restatectl --address " + string(node.Address) + " status"
		}
	case "{logs}":
		return Arguments(" --log-id ", a.Logs)
	case "{log ids}":
		return Arguments(" ", a.Logs)
	case "{log names}":
		return wording.Numbered("log", a.Logs)
	case "{partitions}":
		return Arguments(" ", a.Partitions)
	case "{exactly}": // others may be frozen on purpose
		ranges := cluster.Ranges(a.Partitions)
		return " " + strings.Join(ranges[:min(len(ranges), mostRanges)], " ")
	case "{partition}":
		return wording.Numbered("partition", a.Partitions)
	case "{leadership}":
		return leadership(s)
	case untilThen:
		if needed := nodes.Names(n[Needed].Nodes); len(needed) > 0 {
			return "Until then " + wording.And(needed) + " must keep running."
		}
	case whileDown:
		return n[Restarting].whileDown(s)
	}
	return ""
}

// whileDown says which partitions stop while nodes restart one by one; empty if none does.
func (a About) whileDown(s *snapshots.Snapshot) string {
	if len(a.Partitions) == 0 {
		return ""
	}
	return "While " + wording.Or(s.InUse().Nodes.Names(a.Nodes)) + " restarts, " + wording.Numbered("partition", a.Partitions) +
		wording.Agree(len(a.Partitions), " does", " do") + " not answer."
}

// askable is an address that can be typed as it is.
var askable = text.Pattern(`^(https?://[A-Za-z0-9][A-Za-z0-9.-]*(:\d{1,5})?/?|unix:/[A-Za-z0-9._/-]+)$`)

// Lines are steps as lines. The mark stands before what is not to be typed. A danger stands before the command, and what proves it behind.
func Lines(steps []Step, mark string) (lines []string) {
	for _, step := range steps {
		if step.Do != "" {
			lines = append(lines, mark+step.Do)
		}
		if step.Danger != "" {
			lines = append(lines, mark+"! "+step.Danger)
		}
		if step.Command != "" {
			lines = append(lines, step.Command)
		}
		if step.Proof != "" {
			lines = append(lines, mark+"→ "+step.Proof)
		}
	}
	return lines
}

// AddTrim adds what it takes to trim some logs, which are in ascending order: snapshots, and a place for them. The need is Trim or NewCopies. It
// trims all logs if none is named, or if the capture does not have all.
func (n Needs) AddTrim(need Need, s *snapshots.Snapshot, logs ...cluster.LogID) {
	var partitions []cluster.PartitionID
	if !s.Captured(snapshots.BifrostConfig) {
		logs = nil
	}
	for _, log := range logs {
		partitions = append(partitions, s.Partitions.IDOfLog(log))
	}
	slices.Sort(partitions)
	n[need], n[TrimAgain] = Partitions(slices.Compact(partitions)...), Logs(logs...)
	said := s.Live.SettingsOf(snapshots.SnapshotDestination)
	if slices.ContainsFunc(said, (*snapshots.Setting).Off) {
		n[SetRepository] = About{}
	} else if len(said) == 0 && (s.Live == nil || !slices.ContainsFunc(s.Live.Processors, func(p snapshots.Processor) bool { return p.Archived > 0 })) {
		n[PerhapsRepository] = About{}
	}
}

// leadership is how restatectl calls what decides about the leaders of partitions. It has another name before Restate 1.7.3.
func leadership(s *snapshots.Snapshot) string {
	if release := s.Release(); !release.IsZero() && !release.AtLeast(1, 7, 3) {
		return "leader"
	}
	return "leadership"
}

// mostRanges bounds the arguments of a command.
const mostRanges = 24

// Arguments are ascending numbers as restatectl takes them, each range behind a prefix: " 0-3 7". Instead of very many ranges there is one, with
// numbers that are not in the list: use it where others do no harm.
func Arguments[ID ~uint32](prefix string, ids []ID) string {
	ranges := cluster.Ranges(ids)
	if len(ranges) > mostRanges {
		ranges = []string{fmt.Sprintf("%d-%d", ids[0], ids[len(ids)-1])}
	}
	if len(ranges) == 0 {
		return ""
	}
	return prefix + strings.Join(ranges, prefix)
}
