package health

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A Step is one thing to do, as data. Its words are made when it is printed.
type Step struct {
	Do Message `json:"do"`
	// Command is what to type; empty where there is no command for it.
	Command Message `json:"command"`
	// Warning says what must not be done meanwhile; empty where there is none.
	Warning Message `json:"danger"`
	// Verification is what shows that it worked; empty where the next step shows it, or an error would say so.
	Verification Message `json:"proof"`
	Risk         Risk    `json:"risk,omitempty"`
	// Need is its row in the table of actions; empty for a remedy that only one rule has.
	Need ActionID `json:"action,omitempty"`
	// About is what the action is done to.
	About Args `json:"-"`
}

// A Risk is what a danger lies in, where readers have to know that before they read on.
type Risk string

// The risks.
const (
	OfCommand Risk = "command" // whoever types it at the wrong moment loses something
	OfRestart Risk = "restart" // of nodes that run
)

// Same reports whether two steps do the same, and warn of the same.
func (s Step) Same(other Step) bool {
	return s.Need == other.Need && s.Do.Same(other.Do) && s.Command.Same(other.Command) && s.Warning.Same(other.Warning)
}

// Words are the parts of a step as they are printed. In the table of actions they still have their placeholders.
type Words struct {
	Do, Command, Danger, Proof string
	Risk                       Risk
}

// Words makes the words of a step, for whoever prints them.
func (s Step) Words() Words {
	return Words{s.Do.String(), s.Command.String(), s.Warning.String(), s.Verification.String(), s.Risk}
}

// Lines are steps as lines. The mark stands before what is not to be typed. A danger stands before the command, and what proves it behind.
func Lines(steps []Step, mark string) (lines []string) {
	for i := range steps {
		step := steps[i].Words()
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

// A ActionID is a reason to do something to a cluster, and names the action that it takes.
type ActionID string

// ActionSet are what has to be done, and to what.
type ActionSet map[ActionID]Args

// These two have no step. They say what others have to warn of.
const (
	Needed     ActionID = "needed"     // the nodes that must keep running until all is mended, if there are any
	Restarting ActionID = "restarting" // what stops while nodes restart
)

var warnings = map[ActionID]Template{
	Needed:     "Until then {nodes} must keep running.",
	Restarting: "While {any} restarts, {partition} {does|do} not answer.",
}

const (
	neverEmpty   = "Never start a node with an empty data directory: its records would be lost."
	onlyWithData = "Type this only with the old data in place. Without it, records are lost."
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
	setRepository = Words{
		Do:     "Set worker.snapshots.destination to an object store, such as s3://BUCKET/PREFIX, on all nodes and restart them one by one. Logs cannot be trimmed without snapshots.",
		Danger: "While {any} restarts, a part of the cluster stops.",
	}
	trim         = Words{Do: "Create snapshots and trim the logs.", Command: "restatectl snapshots create{partitions} --trim-log", Proof: snapshotted}
	startEmpty   = Words{Do: "Remove the data directory of {nodes} and start the node."}
	seeStarted   = Words{Do: "Wait until {nodes} is alive and read-write.", Command: "restatectl nodes list --extra"}
	useAgain     = Words{Do: "Let the logs write to all nodes again.", Command: "restatectl logs reconfigure{logs}", Proof: reconfigured}
	joinMetadata = Words{Do: "Let {nodes} keep the metadata again.", Command: "restatectl metadata-server add-node {ids}"}
)

// actions are the steps of all needs, in the order in which they work.
var actions []action

// An action is a row of that table. Its danger ends with the warnings.
type action struct {
	Words
	need     ActionID
	warnings []ActionID
}

// need adds a row to the table of actions.
func need(name ActionID, words Words, warnings ...ActionID) ActionID {
	actions = append(actions, action{words, name, warnings})
	return name
}

// The needs, in the order of their steps. subject.word has what stands for {nodes} and the like. A danger that names nodes is none if there are none.
var (
	// The capture has documents of two clusters.
	OneCluster = need("one-cluster", Words{Do: "Capture each cluster by itself, into an empty folder."})
	// For a document that the servers remember, and cannot read in the store.
	SaveMemory = need("save-memory", Words{
		Do: "Save the good {document} now. Only the memory of the running servers has it.", Command: "restatectl sql --json 'SELECT * FROM {table}' > {table}.json",
		Danger: "Do not restart the servers before the good {document} is saved: if all of them restart, it is lost.", Risk: OfRestart,
	})
	// For the same document.
	RepairDocument = need("repair-document", Words{Do: "Ask Restate's developers how to repair the {document} in the metadata store. Send them the saved file and this capture."})
	// No node told anything: see obstacles. The value is the option that names the address.
	startAll  = need("start-all", Words{Do: "If the servers are down, start all of them with their existing data directories.", Danger: neverEmpty})
	endSilent = need("end-silent", Words{Do: "Wait a minute, and capture again. If there is no answer, end the process, and start it with the existing data directory.", Danger: neverEmpty})
	askThere  = need("ask-there", Words{
		Do:      "If the servers run, capture on one of them, or name the address where other nodes reach one. Its port is 5122, unless somebody changed it.",
		Command: "restate-lint capture --address http://HOST:5122/ | sh > capture.tar",
	})
	askSocket = need("ask-socket", Words{
		Do:      "Capture on a node, through the socket in its data directory.",
		Command: "restate-lint capture --address unix:DATA-DIRECTORY/fabric.sock | sh > capture.tar",
	})
	joinElsewhere = need("join-elsewhere", Words{
		Do:     "Does its cluster run elsewhere? Then set metadata-client.addresses of this server to all metadata servers of the cluster, and restart it.",
		Danger: "Do not provision then.",
	})
	startRest = need("start-rest", Words{
		Do:     "Start the other nodes of the cluster with their existing data directories.",
		Danger: "Never run restatectl provision here, whatever an error suggests. " + neverEmpty, Proof: backAgain,
	})
	reachRest = need("reach-rest", Words{Do: "If they run, mend the network to them, and see whether metadata-client.addresses of this server names all metadata servers."})
	startAny  = need("start-any", Words{Do: "If the cluster has other nodes, start those that are down, with their existing data directories.", Danger: neverEmpty})
	nameRest  = need("name-rest", Words{Do: "If they run, set metadata-client.addresses of this server to all metadata servers of the cluster, and restart it."})
	provision = need("provision", Words{
		Do: "If there never was a cluster, create it now.", Command: "restatectl provision{}",
		Danger: "It makes a new, empty cluster. Never type it while there is another one, or what is left of one.", Proof: "restatectl status shows all nodes.",
	})
	// For servers that look for a cluster.
	Join = need("join", Words{
		Do:     "If the cluster runs elsewhere, set metadata-client.addresses of {} to all its metadata servers, not to itself alone, and restart it.",
		Danger: "restatectl provision makes a new, empty cluster. Run it only if there never was one, whatever an error suggests.",
	})
	// For nodes that do not answer, and may run behind a cut.
	AskThem = need("ask-them", Words{
		Do:      "{Does|Do} {nodes} run? Ask {it|them}, also from another node. If you get an answer, the network is cut: mend that first.",
		Command: "restatectl --address {} status", Danger: "Restart nothing before. Behind a cut, a restart stops more partitions.",
	})
	// There is nothing but snapshots.
	NewCluster = need("new-cluster", Words{Do: "If no disk of the cluster is left, restate-lint recover plans a new one that begins with these snapshots."})
	// For log servers whose disks are missing among captured ones.
	FindDisks = need("find-disks", Words{Do: "Copy the data directories of {nodes} as well, and check all of them together. If these disks are gone for good, see restate-lint recover --help."})
	// For where the metadata is kept, outside the cluster.
	StoreBack = need("store-back", Words{
		Do: "Bring back the metadata store ({}), or repair the way to it.", Proof: "restatectl metadata get --key nodes_config prints the nodes.",
		Danger: "Restart no node before. It would not come back.",
	})
	// For groups of nodes that run, and do not reach each other.
	MendNetwork = need("mend-network", Words{
		Do:     "Mend the network. {cut}",
		Danger: "Restart nothing before. Behind a cut, a restart stops more partitions.", Proof: backAgain,
	})
	// For a server that got another name, and the name that it had.
	Rename = need("rename", Words{
		Do:    "Set node-name = {} for the server of {nodes} again, and restart it with the same base-dir. Its old data is still there.",
		Proof: "restatectl status shows that node with an UPTIME, and the new one as offline.",
	}, Restarting)
	// For a node that was a server under another name.
	Leftover = need("leftover", Words{Do: "{nodes} was that server under its new name. Ask how to take it out.", Command: "restate-lint capture | sh | restate-lint removable {ids} -"})
	// The snapshots may belong to another cluster.
	OwnSnapshots = need("own-snapshots", Words{
		Do:     "See whether worker.snapshots.destination answers. If it does, and has snapshots of another cluster, give this one an empty destination of its own. Then restart its nodes.",
		Danger: "Delete no snapshot: another cluster may need them.", Proof: allLed,
	})
	// The snapshots belong to another cluster.
	TheirSnapshots = need("their-snapshots", Words{
		Do:     "Give this cluster an empty worker.snapshots.destination of its own, and restart its nodes.",
		Danger: "Delete no snapshot: the other cluster needs them.", Proof: allLed,
	})
	// For nodes that came up without their log data.
	OldDisk = need("old-disk", Words{
		Do:      "Look for the old disk of {nodes}. If you find it, put it back, type this, and start the node. Nothing is lost then: leave out the other steps.",
		Command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write --force",
		Danger:  onlyWithData,
		Risk:    OfCommand,
	})
	// For a disabled node that may have its data.
	ReadAgain = need("read-again", Words{
		Do:      "If the data of {nodes} is intact, let Restate read it again: type this, then start with the existing data directory. Nodes can leave once the logs are trimmed.",
		Command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only --force",
		Danger:  onlyWithData,
		Risk:    OfCommand,
	})
	// For nodes that others take for dead, though they reach them.
	SetClock = need("set-clock", Words{
		Do:    "Set the clock of {nodes}. The others reach it, and take it for dead.",
		Proof: "restatectl nodes list shows it as Alive.",
	}, Needed)
	// For the address of a server that may have a cluster of its own.
	AskOthers = need("ask-others", Words{
		Do: "See whether the other servers have clusters of their own, too.", Command: "restatectl --address {} status",
		Danger: "Change nothing in this cluster before. It may be the wrong one.",
	})
	// Servers of one cluster may have made several.
	KeepOne = need("keep-one", Words{
		Do:     "Keep the cluster that has your data. Set auto-provision = false on all other servers, and start these with empty data directories: they join it.",
		Danger: "Keep a copy of each data directory that you empty.", Proof: "restatectl status shows all nodes.",
	})
	// For a node whose address has a placeholder, and that placeholder.
	FillIn = need("fill-in", Words{
		Do: "Set advertised-address of {nodes}, and restart it: nobody filled in the placeholder {}.", Proof: backAgain,
	}, Needed)
	// For nodes that do not reach the log servers of their logs.
	ReachServers = need("reach-servers", Words{
		Do: "Mend the network between {nodes} and the log servers. All of them run, and too few take the records.", Proof: allLed,
	})
	// For nodes that others cannot connect to, and then the ends of the link, if only one is cut.
	Reach = need("reach", Words{
		Do:    "See why other nodes cannot connect to {nodes}: the advertised-address may be wrong, or the network between them cut.",
		Proof: backAgain,
	}, Needed)
	// For nodes that take connections, and do not answer in time.
	Unhang = need("unhang", Words{
		Do: "Capture again. If {nodes} still answers late, see what keeps the process or its machine busy: disk, memory, or a debugger.",
	}, Needed)
	// For nodes that answer now and then.
	Steady = need("steady", Words{
		Do: "See why requests to {nodes} fail now and then: the network may lose packets, perhaps only large ones, or the machine may be overloaded.",
	}, Needed)
	// For nodes that do not reach the metadata store outside the cluster.
	ReachStore = need("reach-store", Words{
		Do: "Mend the network between {nodes} and the metadata store.", Danger: "Do not restart a node that does not reach it: it would not come back.",
	}, Needed)
	// For nodes that only the machine with restatectl does not reach.
	FromANode = need("from-a-node", Words{
		Do: "See whether only this machine does not reach {nodes}: capture on a node of the cluster, too.", Command: "restate-lint capture | ssh NODE sh > capture.tar",
	})
	// For nodes to which a request failed for an unknown reason.
	ReadComplaint = need("read-complaint", Words{Do: "Read what restatectl said of {nodes}: it stands in capture.json. Then capture again."}, Needed)
	// For nodes that the others do not reach.
	SendNone = need("send-none", Words{Do: "Until then send no requests to {nodes}: they hang."})
	// For a third node that takes requests, if there is one, and then the two ends of a cut link.
	SendElsewhere = need("send-elsewhere", Words{Do: "Until then send requests to {nodes alone}. At {one end}, those for partitions that {other end} leads hang, and the other way round."})
	// For partitions whose leader election is frozen.
	UnfreezeLeadership = need("unfreeze-leadership", Words{Do: "Let other nodes lead {partition}.", Command: "restatectl partitions {} unfreeze{exactly}"})
	// For partitions that invocations end again and again, and these invocations.
	EndInvocation = need("end-invocation", Words{
		Do: "An invocation ends {partition} again and again, as a server log says. Kill it. If the command gets no answer, stop its service, and try again. " +
			"If that does not help, send the log to Restate's developers.",
		Command: killInvocation + "{}", Danger: "Do not delete any data directory: it may have the only copy.", Proof: allLed,
	})
	// For silent nodes that did not refuse a connection: their processes may still run.
	EndHanging = need("end-hanging", Words{Do: "See whether the process of {any} still runs. If it does, and another node gets no answer either, it hangs: end it."})
	// For nodes that are down and have their data: one of them is enough to end the outage.
	StartOne = need("start-one", Words{Do: "Start {any} with the existing data directory. One node is enough to end the outage.", Danger: neverEmpty})
	// For nodes that are down and have their data.
	Start = need("start", Words{Do: "Start {nodes} with the existing data directory.", Danger: neverEmpty})
	// For nodes that run, and do not serve yet.
	AwaitStart = need("await-start", Words{Do: "Capture again in a minute. If {nodes} {is|are} still starting then, read the server log: it says what is missing.", Danger: "Do not restart a node that is starting."})
	// The metadata store has no majority, and nobody knows who is down.
	SeeNodes = need("see-nodes", Words{
		Do: "See which nodes are offline. Start them with the existing data directories. Then capture again.", Command: "restatectl status", Danger: neverEmpty,
	})
	// For nodes that do not answer: each may run.
	StartEnded = need("start-ended", Words{
		Do: "If the process of {any} has ended, start it with the existing data directory.", Danger: neverEmpty,
	})
	// More nodes are down than one.
	StartOthers = need("start-others", Words{Do: "Start the other nodes that are down."})
	// For nodes that may run, and wait for a metadata server that is down.
	MoreAddresses = need("more-addresses", Words{
		Do: "Or set metadata-client.addresses of {then} to all metadata servers, and restart it: it may run, and wait for the one that is down.",
	})
	// For nodes that must not stop while others are down, if there are any.
	SeeBack = need("see-back", Words{Do: "See whether a node is still offline. If one ended again, its log says why.", Command: "restatectl status", Danger: "Do not stop {any} while another node is down."})
	// For partitions whose logs were trimmed further than their newest snapshots reach: before a node that runs has to restart.
	SnapshotGap = need("snapshot-gap", Words{
		Do:      "Create new snapshots of {partition}. Some records were trimmed, and no usable snapshot has them.",
		Command: "restatectl snapshots create{partitions}", Danger: "Do not stop the nodes that run {partition} before the snapshots exist. They have the only copies.",
		Proof: snapshotted,
	})
	// For nodes that do not stay up.
	ReadNodeLog = need("read-node-log", Words{
		Do:    "Read the log of {nodes}. It ends soon after each start, and says why there. If its log is fine, look for a second server with the same node id.",
		Proof: "Its UPTIME in restatectl status keeps growing.",
	}, Needed)
	// For log servers that take no writes.
	FreeDisk = need("free-disk", Words{
		Do:    "Free space on the disk of {nodes}, or move its data to a larger one. Then restart the server: its log server takes no writes before that.",
		Proof: "restatectl sql 'SELECT plain_node_id, accepting_writes FROM loglet_workers' says true for it.",
	}, Needed, Restarting)
	// For nodes without a log server that logs write to.
	AddRole = need("add-role", Words{
		Do:    "Restart {nodes} with the role log-server. Logs write to it.",
		Proof: "restatectl status shows the role.",
	}, Needed, Restarting)
	// For a metadata server without a vote.
	Rejoin = need("rejoin", Words{
		Do: "Take {nodes} out of the metadata store. It joins again by itself, and votes.", Command: "restatectl metadata-server remove-node {ids}",
		Danger: "Take no other node out before: the rest may have no majority.", Proof: "restatectl status shows it as Member.",
	})
	// For logs whose sequencer waits before it tries again.
	EndWait = need("end-wait", Words{
		Do:      "Give the waiting logs a new segment. Or wait: they try again by themselves within 75 seconds.",
		Command: "restatectl logs reconfigure{logs}", Proof: reconfigured,
	})
	// Nodes that are down may not start.
	CopyDisks = need("copy-disks", Words{Do: "If no node starts, copy all data directories. Then check the copies.", Danger: "Change nothing in a data directory before you have a copy."})
	// A majority of the metadata servers may be gone for good.
	NeverProvision = need("never-provision", Words{
		Do:     "If most disks are gone for good, keep all that is left: every data directory, and the snapshots. restate-lint recover plans with copies of them.",
		Danger: "Never run restatectl provision here, whatever an error suggests. It makes a new, empty cluster under the old name.",
	})
	// For nodes that are down, and whose log servers are disabled.
	TakeOut = need("take-out", Words{
		Do:      "{nodes} cannot start again: the log server is disabled. Ask how to take it out.",
		Command: "restate-lint capture | sh | restate-lint removable {ids} -",
	})
	// For nodes that are down, and others can do without them.
	Replace = need("replace", Words{
		Do:      "If a node is gone for good, or its data is damaged, start a new one in its place. Then ask how to take the old one out.",
		Command: "restate-lint capture | sh | restate-lint removable {ids} -",
	})
	// For nodes that are down, and without which logs can be neither written nor trimmed.
	ComeBackEmpty = need("come-back-empty", Words{
		Do:      "If the disk of {nodes} is gone for good, let the node come back empty: type this, then start a server with the same node-name and an empty data directory.",
		Command: allowEmpty, Risk: OfCommand, Danger: "Type this only if the disk is gone, and once all other nodes run that can. Records that only the missing nodes had are lost.", Proof: "restatectl nodes list --extra shows it as Alive and read-write.",
	})
	// For a log replication that the log servers can hold.
	LowerReplication = need("lower-replication", Words{Do: "Lower the log replication to what the log servers can hold.", Command: "restatectl config set --log-replication '{}'"})
	// For logs that no step can bring back: too many log servers that they list never existed.
	NoMembers = need("no-members", Words{Do: "Nothing here can reopen {log names}: the nodes that would have to confirm it never existed. Have the log metadata repaired together with Restate's developers."})
	// For logs that are sealed, and can get a new segment.
	Reopen = need("reopen", Words{Do: "The next write reopens the sealed logs. If nobody writes, reopen them yourself.", Command: "restatectl logs reconfigure{logs}", Proof: reconfigured})
	// The schema is in an encoding that Restate reads since 1.8.1.
	NewerRelease = need("newer-release", Words{Do: "Start all nodes with Restate 1.8.1 or newer again, with the existing data directories."})
	// Partitions are to start.
	SeePartitions = need("see-partitions", Words{Do: "Check that all partitions are active.", Command: "restatectl partitions list"})
	// For nodes with copies of partitions that do not get ready, though a partition needs them.
	ReadyCopies = need("ready-copies", Words{
		Do:    "See whether {nodes} can read the snapshots at worker.snapshots.destination: new copies of partitions start from them. The server log says what is wrong.",
		Proof: "restatectl partitions list shows these copies as Active.",
	}, Needed)
	// No node can start a partition.
	OlderRelease = need("older-release", Words{Do: "If the servers were downgraded, start the newer release on all nodes again."})
	// For a partition that no node can start.
	ReadServerLog = need("read-server-log", Words{
		Do:     "No node can start {partition}. Read the logs of the servers: they say why.",
		Danger: "Do not delete any data directory: it may have the only copy.",
	})
	// Partitions hang.
	SeeLeaders = need("see-leaders", Words{Do: "Check again after a minute: a new leader may have taken over.", Command: "restatectl partitions list"})
	// For nodes whose partitions hang.
	RestartNodes = need("restart-nodes", Words{
		Do:     "If a partition still has no leader that applies records, restart {nodes}.",
		Danger: "Restart one node at a time, with its existing data directory.", Proof: allLed,
	})
	// For workers that leave, and partitions cannot do without them.
	KeepWorker = need("keep-worker", Words{
		Do:      "Let {nodes} run partitions again: they need it. If it has to go, start another worker first, and capture again.",
		Command: "restatectl nodes set-worker-state --nodes {ids} --worker-state active",
	})
	// For what would be missing without the nodes that leave.
	MoreNodes = need("more-nodes", Words{Do: "Start another node that takes over: {}."})
	// For the same as SetRepository, before nodes leave.
	RepositoryFirst = need("repository-first", setRepository)
	// New segments would be on a single node.
	ReplicateLogs = need("replicate-logs", Words{Do: "Replicate the logs. Use more copies if you have the log servers.", Command: "restatectl config set --log-provider replicated --log-replication 1"})
	// For a node that can keep the metadata instead of one that leaves.
	ReplaceMember = need("replace-member", Words{Do: "Let another node keep the metadata.", Command: "restatectl metadata-server add-node {ids}"})
	// The last metadata server is to leave.
	LastMember = need("last-member", Words{Do: "Start another node with the role metadata-server. The last one cannot leave."})
	// For a metadata server that leaves, or lost its data.
	LeaveMetadata = need("leave-metadata", Words{
		Do: "Take {nodes} out of the metadata store.", Command: "restatectl metadata-server remove-node {ids}",
		Danger: "Look at restatectl status first: most of the other metadata servers must be Member. Otherwise the store stops for good.",
	})
	// For log servers that leave.
	NoNewRecords = need("no-new-records", Words{Do: "Put no new log segments on {nodes}.", Command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-only"})
	// For workers that leave.
	NoNewPartitions = need("no-new-partitions", Words{Do: "Move the partitions of {nodes} to other nodes.", Command: "restatectl nodes set-worker-state --nodes {ids} --worker-state draining"})
	// For partitions whose leader is pinned to a node that leaves.
	Unpin = need("unpin", Words{Do: "Let other nodes lead {partition}.", Command: "restatectl partitions {} unpin{exactly}"})
	// For partitions that are frozen on such a node.
	UnfreezePlacement = need("unfreeze-placement", Words{Do: "Let {partition} move to other nodes.", Command: "restatectl partitions placement unfreeze{exactly}"})
	// For nodes that partitions have to leave.
	PartitionsMove = need("partitions-move", Words{Do: "Wait until no partition runs on {nodes}.", Command: "restatectl partitions list"})
	// For log servers whose data is lost, and whose logs can be neither written nor trimmed without them.
	EmptyFirst = need("empty-first", Words{
		Do:      "If the old disk is gone for good, let {nodes} start with an empty one. Some logs cannot be written or trimmed without it.",
		Command: allowEmpty, Danger: "Do not remove another log server before the logs are trimmed. It may have the only copies.",
	})
	// For the same.
	StartFirst = need("start-first", startEmpty)
	// For the same.
	SeeFirst = need("see-first", seeStarted)
	// For those that may become members of the metadata store.
	JoinFirst = need("join-first", joinMetadata)
	// For the logs that write to them.
	UseFirst = need("use-first", useAgain)
	// For logs that write to nodes that leave, are lost, or never existed.
	WriteElsewhere = need("write-elsewhere", Words{Do: "Let the logs write to other nodes.", Command: "restatectl logs reconfigure{logs}", Proof: reconfigured})
	// For nodes that must not restart without need, if there are any: there is no place for snapshots.
	SetRepository = need("set-repository", setRepository)
	// For a segment of which a node has no records.
	SeeRecords = need("see-records", Words{
		Do:      "{nodes} has no records of some older log segments. It was down while the others wrote them, or lost its disk. See who has them:",
		Command: "restatectl replicated-loglet digest {}",
	})
	// For partitions whose logs have old segments with copies missing.
	NewCopies = need("new-copies", Words{
		Do: trim.Do, Command: trim.Command, Danger: "Do not remove another log server before the logs are trimmed. It may have the only copies.", Proof: trim.Proof,
	})
	// For partitions whose logs have old segments that nothing else is wrong with.
	Trim = need("trim", trim)
	// It is not known whether there is a place for snapshots.
	PerhapsRepository = need("perhaps-repository", Words{
		Do: "If it says that no snapshot repository is configured, set worker.snapshots.destination on all nodes. Restart them one by one, and trim again.",
	})
	// For the same logs: an idle partition makes no new snapshot.
	TrimAgain = need("trim-again", Words{
		Do:      "Check that each log has only one segment left. If not, send requests with different keys, and trim again: Restate trims a log up to the oldest snapshot that it keeps.",
		Command: "restatectl logs describe{log ids}",
	})
	// For nodes whose disks were restored from older copies.
	OlderCopy = need("older-copy", Words{
		Do:      "Start a new node in the place of {nodes}, whose disk was restored from an older copy. Then ask how to take the old one out.",
		Command: "restate-lint capture | sh | restate-lint removable {ids} -", Danger: "Once it is stopped, never start it again with this data directory.",
	})
	// For log servers whose data is lost, and not needed any more.
	EmptyDisk = need("empty-disk", Words{
		Do: "If the old disk is gone for good, let {nodes} start with an empty one.", Command: allowEmpty,
		Risk: OfCommand, Danger: "Type this only after the logs were trimmed. Before that, records can be lost.",
	})
	// For the same.
	StartEmpty = need("start-empty", startEmpty)
	// For the same.
	SeeStarted = need("see-started", seeStarted)
	// For a metadata server that may become a member.
	JoinMetadata = need("join-metadata", joinMetadata)
	// For logs that should write to a node again.
	UseAgain = need("use-again", useAgain)
	// For a node that can leave once nothing needs it.
	AskAgain = need("ask-again", Words{Do: "Capture the cluster again, and ask again. When {nodes} can leave, the answer has the command that removes it.", Command: "restate-lint capture | sh | restate-lint removable {ids} -"})
	// For a node that leaves, and still runs.
	Stop = need("stop", Words{Do: "Stop {nodes}."})
	// For nodes that leave.
	Remove = need("remove", Words{Do: "Remove {nodes} from the cluster.", Command: "restatectl nodes remove --nodes {ids}"})
)

// Add adds a need if there are nodes, logs or partitions that have it.
func (n ActionSet) Add(need ActionID, about Args) {
	if len(about.Nodes)+len(about.Logs)+len(about.Partitions) > 0 {
		n[need] = about
	}
}

// Steps are what to do, in the order of doing it.
func (n ActionSet) Steps(s *snapshots.Snapshot) (list []Step) {
	nodes := s.EffectiveMetadata().Nodes
	for i := range actions {
		about, needed := n[actions[i].need]
		if !needed {
			continue
		}
		step := actions[i].step(about, s)
		for _, warning := range actions[i].warnings {
			if len(n[warning].Nodes) > 0 {
				step.Warning = append(step.Warning, n[warning].say(warnings[warning], nodes)...)
			}
		}
		list = append(list, step)
	}
	return list
}

// step is an action done to something. Some have a part that depends on the cluster.
func (a action) step(about Args, s *snapshots.Snapshot) Step {
	nodes := s.EffectiveMetadata().Nodes
	switch a.need {
	case SeeBack, RepositoryFirst, SetRepository:
		if len(about.Nodes) == 0 { // the danger is one for these nodes
			a.Danger = ""
		}
	case Reach:
		if len(about.Then) > 0 {
			a.Do = "See why the connection between {then} fails: the network may be cut there, or an advertised-address wrong."
		}
	case SendElsewhere:
		if len(about.Nodes) == 0 {
			a.Do = "Until then some requests hang: at {one end} those for partitions that {other end} leads, and the other way round."
		}
	case AskThem:
		if node := nodes.Get(about.Nodes[0]); node != nil && askable().MatchString(string(node.Address)) {
			about.Text = string(node.Address)
		} else {
			a.Command = ""
		}
	case Unpin, UnfreezeLeadership:
		about.Text = "leadership"
		if release := s.Release(); !release.IsZero() && !release.AtLeast(1, 7, 3) {
			about.Text = "leader"
		}
	}
	say := func(row string) Message { return about.say(Template(row), nodes) }
	return Step{say(a.Do), about.say(Template(a.Command), nil), say(a.Danger), say(a.Proof), a.Risk, a.need, about}
}

// Command is what to type for a need, for a step that says in its own words what it is good for.
func (n ActionID) Command(about Args) Message {
	return ActionSet{n: about}.Steps(new(snapshots.Snapshot))[0].Command
}

// AddTrim adds what it takes to trim some logs, which are in ascending order: snapshots, and a place for them. The need is Trim or NewCopies. It
// trims all logs if none is named, or if the capture does not have all.
func (n ActionSet) AddTrim(need ActionID, s *snapshots.Snapshot, logs ...cluster.LogID) {
	var partitions []cluster.PartitionID
	if !s.Captured(documents.BifrostConfig) {
		logs = nil
	}
	for _, log := range logs {
		partitions = append(partitions, s.Partitions.IDOfLog(log))
	}
	n[need], n[TrimAgain] = Partitions(distinct(partitions)...), Logs(logs...)
	said := s.Live.SettingsOf(snapshots.SnapshotDestination)
	if slices.ContainsFunc(said, (*snapshots.Setting).Off) {
		n[SetRepository] = Args{}
	} else if len(said) == 0 && (s.Live == nil || !slices.ContainsFunc(s.Live.Processors, func(p snapshots.ProcessorStatus) bool { return p.ArchivedLSN > 0 })) {
		n[PerhapsRepository] = Args{}
	}
}
