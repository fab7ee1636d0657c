package timeline

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A builder indexes the messages of all nodes' logs and fills in a Timeline from them.
type builder struct {
	*Timeline                              // the result under construction
	droppedBefore     Time                 // older messages were dropped; 0 if all were kept
	messages          []message            // in chronological order
	byKind            messagesByKind       // the same messages, by kind
	byPartition       map[uint32][]message // messages about each partition and its log
	nodes             map[cluster.NodeID]*nodeHistory
	sortedNodes       []*nodeHistory             // sorted by id
	allLogsSince      Time                       // from this time on, every running node has a log
	logGaps           []Interval                 // gaps of all logs, merged
	areAllNodesNamed  bool                       // see namesAllNodes
	mayOmitLeaders    bool                       // some server runs a release that may not log its leaders
	unidentifiedLogs  int                        // number of logs whose node is not known
	warningOnlyLogs   int                        // how many of them have only warnings and errors
	unidentifiedUntil Time                       // when the last of them ends
	unidentified      []Interval                 // the times of up to maxNodes of them, apart from standard error
	rosters           []roster                   // of the captures, in order
	sealsByLog        map[uint32][]message       // the messages of the kind SegmentSealed
	jointPauses       map[message][]*nodeHistory // see findJointPauses
	doubtfulDeaths    []message                  // see mayFollowOwnPause
	migrations        []unavailability           // the elections that a migration prolonged
	quorumDoubts      []Interval                 // see findQuorumDoubts
}

type (
	message        struct{ *serverlog.Message }
	process        struct{ *serverlog.Process }
	messagesByKind map[serverlog.Kind][]message
)

func (m message) startTime() Time { return m.Time }
func (p process) startTime() Time { return p.FirstTime }

// isRestart reports whether the generation of p shows that its node has run before. N1 provisions
// the cluster, and begins with generation 2.
func (p process) isRestart() bool {
	return p.Node.Generation > 2 || p.Node.Generation == 2 && p.Node.ID != 1
}

// A nodeHistory holds the messages from and about one node, and what is inferred from them.
type nodeHistory struct {
	Node
	holders                   []holder  // the servers that had the id, in order
	processes                 []process // nil if the node has no log
	messages                  []message
	ownMessages, peerMessages messagesByKind // messages written by this node, and by peers about it
	// periods in which the node ran but its log lacks lines
	logGaps           []Interval
	absences          []absence // in order
	clockLead         Time      // how far the node's clock was ahead of its peers
	clockLeadSince    Time      // the start of the log that has clockLead
	lastResumed       Time      // when the node last detected that it had been paused
	goneBy            Time      // when a node without a log had left permanently, or 0
	lines, warnings   int
	hasSubsecondTimes bool // timestamps have fractions of a second
}

// maxNodes limits the nodes of a timeline, because each message may be compared with each node.
// Nodes that have a log take precedence.
const maxNodes = 1 << 10

func newBuilder(t *Timeline, logs []*serverlog.Log) *builder {
	b := &builder{
		Timeline:    t,
		nodes:       make(map[cluster.NodeID]*nodeHistory),
		byKind:      make(messagesByKind),
		byPartition: make(map[uint32][]message),
		sealsByLog:  make(map[uint32][]message),
	}
	b.registeredAt = make(map[nodeStart]Time)
	for _, log := range logs {
		b.droppedBefore = max(b.droppedBefore, log.DroppedBefore)
		b.periodicDroppedBefore = max(b.periodicDroppedBefore, log.PeriodicDroppedBefore)
		b.To = max(b.To, log.LastTime)
	}
	for _, log := range logs {
		b.addLog(log)
	}
	for _, log := range logs {
		first := log.FirstRun()
		if first == nil {
			continue
		}
		// A server that has not joined a cluster has no node id.
		mayBeJoining := first.HasStart && first.LastTime >= b.To-minute
		if !b.node(log.NodeID()).HasLog && log.LastTime >= b.droppedBefore && !mayBeJoining {
			b.unidentifiedLogs++
			b.unidentifiedUntil = max(b.unidentifiedUntil, log.LastTime)
			if log.IsStderrOnly() {
				b.warningOnlyLogs++
			} else if len(b.unidentified) < maxNodes {
				b.unidentified = append(b.unidentified, Interval{From: log.FirstTime, To: log.LastTime})
			}
		}
	}
	slices.SortStableFunc(b.messages, compareStartTimes)
	for _, m := range b.messages {
		b.indexMessage(m)
	}
	for _, node := range b.nodes {
		slices.SortFunc(node.processes, compareStartTimes)
		node.holders = node.findHolders()
	}
	return b
}

// completeNodes sorts and names the nodes.
func (b *builder) completeNodes() {
	for _, node := range lists.SortedEntries(b.nodes) {
		node.Since = b.From
		if node.HasLog && node.processes[0].HasStart {
			node.Since = node.processes[0].FirstTime
		}
		b.sortedNodes = append(b.sortedNodes, node)
	}
	b.labelHolders()
}

func (b *builder) addLog(log *serverlog.Log) {
	for i := range log.Messages {
		entry := message{&log.Messages[i]}
		isOldRoutine := entry.Kind.IsPeriodic() && entry.Time < b.periodicDroppedBefore
		isBlockedStartup := entry.Process.IsBlocked && entry.Kind != serverlog.FatalError
		if entry.Time >= b.droppedBefore && !isOldRoutine && !isBlockedStartup {
			b.messages = append(b.messages, entry)
		}
	}
	for _, p := range log.Processes {
		if p.LastTime < b.droppedBefore {
			continue
		}
		b.From = min(cmp.Or(b.From, endOfTime), max(p.FirstTime, b.droppedBefore))
		node := b.getOrAddNode(p.Node.ID)
		node.Name = cmp.Or(p.Name, node.Name)
		b.Cluster = cmp.Or(b.Cluster, p.Cluster)
		if !log.IsStderrOnly() && !p.IsBlocked {
			node.processes = append(node.processes, process{p})
			node.HasLog = true
			b.mayOmitLeaders = b.mayOmitLeaders || !p.Release.Has(cluster.LogsEveryLeader)
		}
	}
	node := b.node(log.NodeID())
	node.lines += log.Lines
	node.warnings += log.Warnings
	if node.clockLead == 0 {
		node.clockLead, node.clockLeadSince = log.ClockLead, max(log.Processes[0].FirstTime, b.droppedBefore)
	}
	node.hasSubsecondTimes = node.hasSubsecondTimes || log.HasSubsecondTimes
}

func (b *builder) indexMessage(entry message) {
	writer := b.getOrAddNode(entry.Process.Node.ID)
	peer := b.getOrAddNode(entry.Peer.ID)
	if writer.ID != 0 && !entry.Process.IsBlocked {
		writer.messages = append(writer.messages, entry)
		writer.ownMessages[entry.Kind] = append(writer.ownMessages[entry.Kind], entry)
	}
	if peer.ID != 0 {
		peer.peerMessages[entry.Kind] = append(peer.peerMessages[entry.Kind], entry)
	}
	b.byKind[entry.Kind] = append(b.byKind[entry.Kind], entry)
	switch entry.Kind {
	case serverlog.MetadataMembersChanged:
		for _, id := range entry.Nodes {
			b.getOrAddNode(id)
		}
	case serverlog.JoinedCluster:
		b.registeredAt[nodeStart{writer.ID, entry.Process.FirstTime}] = entry.Time
	case serverlog.SegmentSealed:
		b.sealsByLog[entry.ID] = append(b.sealsByLog[entry.ID], entry)
	case serverlog.BecameLeader, serverlog.LeadershipConceded, serverlog.ProcessorStopped, serverlog.ProcessorFailed,
		serverlog.AppendWaveFailed, serverlog.LogReconfigured, serverlog.BecomingLeader, serverlog.Migrating,
		serverlog.ReconfigurationFailed, serverlog.PlacementImproving, serverlog.AppendFailed,
		serverlog.LeaderElectionFailed, serverlog.ReplicaSetChanged, serverlog.ProcessorCaughtUp,
		serverlog.CampaignLost:
		b.byPartition[entry.ID] = append(b.byPartition[entry.ID], entry)
	}
}

// getOrAddNode returns the node with the given id, and adds it if it is new and maxNodes allows.
func (b *builder) getOrAddNode(id cluster.NodeID) *nodeHistory {
	if id != 0 && b.nodes[id] == nil && len(b.nodes) < maxNodes {
		b.nodes[id] = &nodeHistory{
			Node:         Node{ID: id, Downtimes: []Downtime{}},
			ownMessages:  make(messagesByKind),
			peerMessages: make(messagesByKind),
		}
	}
	return b.node(id)
}

// node returns the node with the given id. For an unknown id it returns a throwaway value with the
// id 0.
func (b *builder) node(id cluster.NodeID) *nodeHistory {
	if n := b.nodes[id]; n != nil {
		return n
	}
	return new(nodeHistory)
}

// logCoverageStart returns the time from which the node's log shows which partitions it leads: 0 if
// the log begins with the node's first start, and endOfTime if there is no log.
func (n *nodeHistory) logCoverageStart() Time {
	if !n.HasLog {
		return endOfTime
	}
	if n.processes[0].HasStart && n.processes[0].Node.Generation == 1 {
		return 0
	}
	return n.processes[0].FirstTime
}

// processAt returns the node's process at the given time, or nil if no process has logged both
// before and after that time.
func (n *nodeHistory) processAt(at Time) *serverlog.Process {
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

// processAround is like processAt, but also returns a running process whose log begins just after
// the given time with the death of a peer. In an excerpt, that is the first line of a calm node.
func (n *nodeHistory) processAround(at Time) *serverlog.Process {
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
func (n *nodeHistory) startedOtherGeneration(at Time, generation uint32) bool {
	return slices.ContainsFunc(startingBetween(n.processes, at, at+1), func(p process) bool {
		return p.HasStart && p.Node.Generation != generation
	})
}

// lastDowntime returns the latest downtime of n that began at or before the given time, or nil if
// there is none.
func (n *nodeHistory) lastDowntime(at Time) *Downtime {
	if i := countBefore(n.Downtimes, at+1); i > 0 {
		return &n.Downtimes[i-1]
	}
	return nil
}

// isDown reports whether n is down at the given time, or returned less than grace before it.
func (n *nodeHistory) isDown(at, grace Time) bool {
	downtime := n.lastDowntime(at)
	return downtime != nil && downtime.end()+grace > at
}

// isOutOfService reports whether n is down at the given time, other than by late gossip alone.
func (n *nodeHistory) isOutOfService(at Time) bool {
	return n.isDown(at, 0) && n.lastDowntime(at).Cause != Slow
}
