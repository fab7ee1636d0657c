package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// A logIndex holds the messages of all server logs of one cluster, indexed by time, kind, partition
// and node.
type logIndex struct {
	cluster               string
	from, to              Time                 // the times of the first and the last line
	droppedBefore         Time                 // older messages were dropped; 0 if all were kept
	periodicDroppedBefore Time                 // see serverlog.Log.PeriodicDroppedBefore
	messages              []message            // in chronological order
	byKind                messagesByKind       // the same messages, by kind
	byPartition           map[uint32][]message // messages about each partition and its log
	sealsByLog            map[uint32][]message // the messages of the kind SegmentSealed
	byNode                map[cluster.NodeID]*nodeLog
	// registeredAt is when each process entered its generation in the nodes configuration.
	registeredAt   map[nodeStart]Time
	mayOmitLeaders bool // some server runs a release that may not log its leaders
	unidentified   unidentifiedLogs
	logOf          map[*serverlog.Process]*serverlog.Log
	restores       []restore // in order
}

// unidentifiedLogs describes the server logs whose node is not known.
type unidentifiedLogs struct {
	count       int
	warningOnly int        // how many of them have only warnings and errors
	until       Time       // when the last of them ends
	spans       []Interval // the times of up to maxNodes such logs, except stderr-only ones
}

// A nodeStart identifies a process by its node and the time of its first line.
type nodeStart struct {
	node cluster.NodeID
	at   Time
}

type (
	message        struct{ *serverlog.Message }
	process        struct{ *serverlog.Process }
	messagesByKind map[serverlog.Kind][]message
)

func (m message) startTime() Time { return m.Time }
func (p process) startTime() Time { return p.FirstTime }

// isRestart reports whether the generation of p shows that its node has run before. A node normally
// begins with generation 1, but N1, which provisions the cluster, begins with generation 2.
func (p process) isRestart() bool {
	return p.Node.Generation > 2 || p.Node.Generation == 2 && p.Node.ID != 1
}

// A nodeLog holds the processes of one node, and the messages from and about that node.
type nodeLog struct {
	id        cluster.NodeID
	name      string    // the name of the last holder, or ""
	holders   []holder  // the servers that had the id, in order
	processes []process // nil if the input has no log of the node
	messages  []message // written by this node
	// ownMessages were written by this node, and peerMessages by its peers about it.
	ownMessages, peerMessages messagesByKind
	clockLead                 Time // how far the node's clock was ahead of its peers
	clockLeadSince            Time // the start of the log file in which clockLead was found
	lines, warnings           int
	lostFiles                 []Interval // see recordLostFiles
	hasSubsecondTimes         bool       // timestamps have fractions of a second
}

// maxNodes limits the nodes of a timeline, because each message may be compared with each node.
// Nodes that have a log take precedence.
const maxNodes = 1 << 10

// indexLogs returns the index of logs, which must be a result of serverlog.Merge.
func indexLogs(logs []*serverlog.Log) *logIndex {
	ix := &logIndex{
		byNode:       make(map[cluster.NodeID]*nodeLog),
		byKind:       make(messagesByKind),
		byPartition:  make(map[uint32][]message),
		sealsByLog:   make(map[uint32][]message),
		logOf:        make(map[*serverlog.Process]*serverlog.Log),
		registeredAt: make(map[nodeStart]Time),
	}
	for _, log := range logs {
		ix.droppedBefore = max(ix.droppedBefore, log.DroppedBefore)
		ix.periodicDroppedBefore = max(ix.periodicDroppedBefore, log.PeriodicDroppedBefore)
		ix.to = max(ix.to, log.LastTime)
	}
	for _, log := range logs {
		ix.addLog(log)
	}
	for _, log := range logs {
		first := log.FirstRun()
		if first == nil {
			continue
		}
		// A server that has not joined a cluster has no node id.
		mayBeJoining := first.HasStart && first.LastTime >= ix.to-minute
		if len(ix.node(log.NodeID()).processes) == 0 && log.LastTime >= ix.droppedBefore && !mayBeJoining {
			ix.unidentified.count++
			ix.unidentified.until = max(ix.unidentified.until, log.LastTime)
			if log.IsStderrOnly() {
				ix.unidentified.warningOnly++
			} else if len(ix.unidentified.spans) < maxNodes {
				ix.unidentified.spans = append(ix.unidentified.spans, Interval{From: log.FirstTime, To: log.LastTime})
			}
		}
	}
	slices.SortStableFunc(ix.messages, compareStartTimes)
	for _, m := range ix.messages {
		ix.indexMessage(m)
	}
	for _, node := range ix.byNode {
		slices.SortFunc(node.processes, compareStartTimes)
		node.holders = node.findHolders()
	}
	ix.restores = ix.findRestores()
	return ix
}

func (ix *logIndex) addLog(log *serverlog.Log) {
	for i := range log.Messages {
		entry := message{&log.Messages[i]}
		isOldRoutine := entry.Kind.IsPeriodic() && entry.Time < ix.periodicDroppedBefore
		isBlockedStartup := entry.Process.IsBlocked && entry.Kind != serverlog.FatalError
		if entry.Time >= ix.droppedBefore && !isOldRoutine && !isBlockedStartup {
			ix.messages = append(ix.messages, entry)
		}
	}
	for _, p := range log.Processes {
		ix.logOf[p] = log
		if p.LastTime < ix.droppedBefore {
			continue
		}
		ix.from = min(cmp.Or(ix.from, endOfTime), max(p.FirstTime, ix.droppedBefore))
		node := ix.getOrAddNode(p.Node.ID)
		node.name = cmp.Or(p.Name, node.name)
		ix.cluster = cmp.Or(ix.cluster, p.Cluster)
		if !log.IsStderrOnly() && !p.IsBlocked {
			node.processes = append(node.processes, process{p})
			ix.mayOmitLeaders = ix.mayOmitLeaders || !p.Release.Has(cluster.LogsEveryLeader)
		}
	}
	node := ix.node(log.NodeID())
	node.lines += log.Lines
	node.warnings += log.Warnings
	if node.clockLead == 0 {
		node.clockLead, node.clockLeadSince = log.ClockLead, max(log.Processes[0].FirstTime, ix.droppedBefore)
	}
	node.hasSubsecondTimes = node.hasSubsecondTimes || log.HasSubsecondTimes
}

func (ix *logIndex) indexMessage(entry message) {
	writer := ix.getOrAddNode(entry.Process.Node.ID)
	peer := ix.getOrAddNode(entry.Peer.ID)
	if writer.id != 0 && !entry.Process.IsBlocked {
		writer.messages = append(writer.messages, entry)
		writer.ownMessages[entry.Kind] = append(writer.ownMessages[entry.Kind], entry)
	}
	if peer.id != 0 {
		peer.peerMessages[entry.Kind] = append(peer.peerMessages[entry.Kind], entry)
	}
	ix.byKind[entry.Kind] = append(ix.byKind[entry.Kind], entry)
	switch entry.Kind {
	case serverlog.MetadataMembersChanged:
		for _, id := range entry.Nodes {
			ix.getOrAddNode(id)
		}
	case serverlog.JoinedCluster:
		ix.registeredAt[nodeStart{writer.id, entry.Process.FirstTime}] = entry.Time
	case serverlog.SegmentSealed:
		ix.sealsByLog[entry.ID] = append(ix.sealsByLog[entry.ID], entry)
	case serverlog.BecameLeader, serverlog.LeadershipConceded, serverlog.ProcessorStopped, serverlog.ProcessorFailed,
		serverlog.AppendWaveFailed, serverlog.LogReconfigured, serverlog.BecomingLeader, serverlog.Migrating,
		serverlog.ReconfigurationFailed, serverlog.PlacementImproving, serverlog.AppendFailed,
		serverlog.LeaderElectionFailed, serverlog.ReplicaSetChanged, serverlog.ProcessorCaughtUp,
		serverlog.CampaignLost:
		ix.byPartition[entry.ID] = append(ix.byPartition[entry.ID], entry)
	}
}

// getOrAddNode returns the nodeLog for the given id. It first adds one if the id is new and not 0,
// unless the index already contains maxNodes nodes.
func (ix *logIndex) getOrAddNode(id cluster.NodeID) *nodeLog {
	if id != 0 && ix.byNode[id] == nil && len(ix.byNode) < maxNodes {
		ix.byNode[id] = &nodeLog{id: id, ownMessages: make(messagesByKind), peerMessages: make(messagesByKind)}
	}
	return ix.node(id)
}

// node returns the nodeLog for the given id. For an unknown id it returns a new, empty value with
// the id 0, so the result is never nil.
func (ix *logIndex) node(id cluster.NodeID) *nodeLog {
	if n := ix.byNode[id]; n != nil {
		return n
	}
	return new(nodeLog)
}

// processAt returns the node's process at the given time, or nil if no process has logged both
// before and after that time.
func (n *nodeLog) processAt(at Time) *serverlog.Process {
	for _, p := range slices.Backward(n.processes[:countBefore(n.processes, at+1)]) {
		if at < p.LastTime {
			return p.Process
		}
		if p.HasStart { // earlier processes had exited before this one started
			break
		}
	}
	return nil
}

// processAround is like processAt, but also accepts a process that was already running, and whose
// log begins just after the given time by declaring a peer dead. In an excerpt of a log, that is
// the first line of a node that had nothing to report before.
func (n *nodeLog) processAround(at Time) *serverlog.Process {
	if p := n.processAt(at); p != nil {
		return p
	}
	deaths := startingBetween(n.ownMessages[serverlog.PeerDead], at, at+timeTolerance)
	if len(deaths) > 0 && !deaths[0].Process.HasStart && deaths[0].Process.FirstTime > at {
		return deaths[0].Process
	}
	return nil
}

// startedOtherGeneration reports whether the node's log shows a start at the given time of a
// process that never had the given generation.
func (n *nodeLog) startedOtherGeneration(at Time, generation uint32) bool {
	return slices.ContainsFunc(startingBetween(n.processes, at, at+1), func(p process) bool {
		return p.HasStart && p.Node.Generation != generation
	})
}

// timeOfVersion returns the time of the last message of the given kind that contains the given
// number, or 0 if there is none. The number is a version of the log metadata or, for BecameLeader,
// a leader epoch of the partition with the given id.
//
// Messages with a Reason are skipped, because they contain the previous version. seenAt is the time
// of the capture that shows the number. Messages after the first restore since seenAt are skipped
// too, because a restore makes the numbers repeat.
func (ix *logIndex) timeOfVersion(kind serverlog.Kind, id cluster.PartitionID, number uint64, seenAt Time) Time {
	for _, m := range slices.Backward(startingBetween(ix.byKind[kind], 0, ix.nextRestore(seenAt))) {
		isOtherPartition := kind == serverlog.BecameLeader && m.ID != uint32(id)
		if m.Number == number && m.Reason == "" && !isOtherPartition {
			return m.Time
		}
	}
	return 0
}

// maxMessagesPerQuery limits how many messages are examined as evidence for one event.
const maxMessagesPerQuery = 64

// firstMessagesBetween returns at most maxMessagesPerQuery messages from the start of the interval
// [from, to).
func firstMessagesBetween(messages []message, from, to Time) []message {
	messages = startingBetween(messages, from, to)
	return messages[:min(len(messages), maxMessagesPerQuery)]
}

// countNodePairs returns the number of distinct pairs of writer and peer in messages.
func countNodePairs(messages []message) int {
	seen := make(map[[2]cluster.NodeID]bool)
	for _, m := range messages {
		seen[[2]cluster.NodeID{m.Process.Node.ID, m.Peer.ID}] = true
	}
	return len(seen)
}

// A holder is a server that used a node id from some time on. An id has several holders if a new
// server took it over with force-node-id after the node's removal, for example to stand in for a
// lost node.
type holder struct {
	since Time   // 0 for the first holder
	name  string // the node name, or "" if it is unknown
	label string // the name for events, with the id if the name alone is ambiguous
}

func (h holder) startTime() Time { return h.since }

// findHolders returns the servers that had the id of n, in order. There is at least one. The
// processes of n must be sorted.
func (n *nodeLog) findHolders() []holder {
	holders := []holder{{}}
	// hasJoined is whether the current holder has joined the cluster, perhaps before the logs begin.
	hasJoined := true
	for i, p := range n.processes {
		last := &holders[len(holders)-1]
		isRenamed := p.Name != "" && last.name != "" && p.Name != last.name
		isFirstStart := p.HasStart && p.Node.Generation == 1 && hasJoined
		if isRenamed || isFirstStart {
			holders = append(holders, holder{since: p.FirstTime, name: p.Name})
		} else {
			last.name = cmp.Or(last.name, p.Name)
		}
		hasJoined = i > 0 && hasJoined || p.Node.Generation != 0 || !p.HasStart
	}
	if at := n.unloggedSuccessorStart(); at != 0 {
		return append(holders, holder{since: at})
	}
	last := &holders[len(holders)-1]
	last.name = cmp.Or(last.name, n.name) // standard error may be the only log with the name
	return holders
}

// unloggedSuccessorStart detects a new holder of the id of n whose own log is missing. It returns
// the time at which a peer first saw generation 1 of n alive after the last logged process of n had
// exited, or 0 if no peer did.
func (n *nodeLog) unloggedSuccessorStart() Time {
	if len(n.processes) == 0 {
		return 0
	}
	last := n.processes[len(n.processes)-1]
	if !last.HasExited || last.Node.Generation == 0 {
		return 0
	}
	for _, m := range startingBetween(n.peerMessages[serverlog.PeerAlive], last.LastTime, endOfTime) {
		if at := m.Time - m.Duration; m.Peer.Generation == 1 && at > last.LastTime+timeTolerance {
			return at
		}
	}
	return 0
}

// holderAt returns the server that had the id of n at the given time, or the last one if that time
// is 0. It returns the zero value for a node that the logs do not mention.
func (n *nodeLog) holderAt(at Time) holder {
	if count := countBefore(n.holders, cmp.Or(at, endOfTime)+1); count > 0 {
		return n.holders[count-1]
	}
	return holder{}
}

// labelAt returns the name under which n appears in an event at the given time.
func (n *nodeHistory) labelAt(at Time) string { return n.holderAt(at).label }

// changesHolderIn reports whether the id of n belongs to servers with different names at the start
// and at the end of i. It is false for an ongoing interval.
func (n *nodeHistory) changesHolderIn(i Interval) bool {
	return i.To != 0 && n.holderAt(i.From).name != n.holderAt(i.To).name
}

// labelHolders sets the label, the display name in events, of every holder of the given nodes. It
// first fills in the names that the server logs lack from the captures.
func labelHolders(nodes []*nodeHistory, captured *captureFacts) {
	nodesPerName := make(map[string]int)
	for _, node := range nodes {
		if len(node.holders) == 0 { // only the captures mention the node
			node.holders = []holder{{}}
		}
		node.nameHolderFrom(captured.names[node.ID])
		node.Name = cmp.Or(node.Name, string(captured.nameOf(node.ID)))
		names := lists.SortedUnion(lists.Map(node.holders, func(h holder) string { return h.name }))
		node.loggedNames = lists.Filter(names, func(name string) bool { return name != "" })
		for _, name := range node.loggedNames {
			nodesPerName[name]++
		}
	}
	for _, node := range nodes {
		for i := range node.holders {
			h := &node.holders[i]
			switch {
			case len(captured.names) > 0, h.name == "": // the same form as in the events of the captures
				h.label = statediff.NodeLabel(node.ID, text.Untrusted(h.name))
			case nodesPerName[h.name] > 1, len(node.loggedNames) > 1:
				h.label = h.name + " (" + node.ID.String() + ")"
			default:
				h.label = h.name
			}
		}
	}
}

// nameHolderFrom fills in the name of each holder of n whose name the logs do not show. captured
// lists the names of the node in the captures. It does so only if exactly one of these names is not
// already used by a holder.
func (n *nodeHistory) nameHolderFrom(captured []text.Untrusted) {
	left := lists.Filter(lists.SortedUnion(captured), func(name text.Untrusted) bool {
		return !slices.ContainsFunc(n.holders, func(h holder) bool { return h.name == string(name) })
	})
	if len(left) != 1 {
		return
	}
	for i := range n.holders {
		n.holders[i].name = cmp.Or(n.holders[i].name, string(left[0]))
	}
}
