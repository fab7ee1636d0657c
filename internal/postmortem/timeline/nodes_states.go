package timeline

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Node is the history of one node of the cluster.
type Node struct {
	ID cluster.NodeID `json:"node"`
	// Name is the name of the last server that used the id.
	Name string `json:"name"`
	// Since is the node's first start if its log contains that, and otherwise the start of the
	// timeline.
	Since Time `json:"since"`
	// HasLog is true if the input includes a log of this node.
	HasLog bool `json:"has_log"`
	// RemovedBy is the time of the first capture that shows the node as removed permanently, or 0.
	RemovedBy Time `json:"removed_by,omitzero"`
	// Downtimes are the intervals in which the node was down, paused or isolated, in chronological
	// order.
	Downtimes []Downtime `json:"downtimes"`

	loggedNames []string // the names of all servers that used the id, sorted
}

// nodeStates is the result of findNodeStates: when each node was down, and where its log has gaps.
type nodeStates struct {
	logs             *logIndex
	rosters          rosterList
	nodes            map[cluster.NodeID]*nodeHistory
	sortedNodes      []*nodeHistory // the same nodes, sorted by id
	areAllNodesNamed bool           // see namesAllNodes
	downtimes        []Downtime     // of all nodes, in chronological order
	doubtfulDeaths   []message      // see mayFollowOwnPause
	logGaps          []Interval     // of all nodes, merged
}

// A nodeHistory combines the log of one node with what findNodeStates infers from it. Later stages
// do not modify it.
type nodeHistory struct {
	Node
	nodeLog
	logGaps     []Interval // periods in which the node ran but its log lacks lines
	lastResumed Time       // when the node last detected that it had been paused
}

// findNodeStates infers the downtimes of the nodes and the gaps of their logs from the messages in
// logs. history adds the names of the nodes, their removals, and when captures saw them alive.
func findNodeStates(logs *logIndex, history history) *nodeStates {
	jointPauses := findJointPauses(logs, history.rosters)
	nodes := collectNodes(logs, jointPauses, history.removedBy)
	sorted := slices.SortedFunc(maps.Values(nodes), func(a, b *nodeHistory) int { return cmp.Compare(a.ID, b.ID) })
	labelHolders(sorted, &history.captured)
	ns := &nodeStates{
		logs:             logs,
		rosters:          history.rosters,
		nodes:            nodes,
		sortedNodes:      sorted,
		areAllNodesNamed: namesAllNodes(logs, history.rosters),
	}
	ns.downtimes, ns.doubtfulDeaths = ns.findDowntimes(jointPauses)
	ns.logGaps = ns.findLogGaps(ns.downtimes)
	ns.narrowUnobservedCrashes(ns.downtimes)
	return ns
}

// collectNodes returns a nodeHistory, still without downtimes, for each node that the logs mention.
// It adds the nodes that appear only in jointPauses, up to a total of maxNodes.
func collectNodes(
	logs *logIndex, jointPauses map[message][]cluster.NodeID, removedBy map[cluster.NodeID]Time,
) map[cluster.NodeID]*nodeHistory {
	nodes := make(map[cluster.NodeID]*nodeHistory)
	add := func(log nodeLog) {
		node := Node{ID: log.id, Name: log.name, Since: logs.from, Downtimes: []Downtime{}}
		node.HasLog, node.RemovedBy = len(log.processes) > 0, removedBy[log.id]
		if node.HasLog && log.processes[0].HasStart {
			node.Since = log.processes[0].FirstTime
		}
		log.holders = slices.Clone(log.holders) // labelHolders changes them
		nodes[log.id] = &nodeHistory{Node: node, nodeLog: log}
	}
	for _, log := range logs.byNode {
		add(*log)
	}
	for _, pause := range logs.byKind[serverlog.ProcessPaused] {
		for _, id := range jointPauses[pause] {
			if id != 0 && nodes[id] == nil && len(nodes) < maxNodes {
				add(nodeLog{id: id})
			}
		}
	}
	return nodes
}

// node returns the history of the node with the given id. For an unknown id it returns a new, empty
// value with the id 0, so the result is never nil.
func (ns *nodeStates) node(id cluster.NodeID) *nodeHistory {
	if n := ns.nodes[id]; n != nil {
		return n
	}
	return new(nodeHistory)
}

// list returns the nodes, sorted by id.
func (ns *nodeStates) list() []Node {
	return append([]Node{}, lists.Map(ns.sortedNodes, func(n *nodeHistory) Node { return n.Node })...)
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

// unloggedTimes returns, in order, the times for which the input lacks the log of n.
func (n *nodeHistory) unloggedTimes() []Interval {
	if since := n.logCoverageStart(); since != 0 {
		return sortAndMerge(append([]Interval{{To: zeroIfEndless(since)}}, n.logGaps...))
	}
	return n.logGaps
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

// isOutOfService reports whether n is down at the given time, not counting a downtime in which its
// gossip was merely late.
func (n *nodeHistory) isOutOfService(at Time) bool {
	return n.isDown(at, 0) && n.lastDowntime(at).Cause != Slow
}

// downtimeSeenIn returns the downtime that explains why a capture taken at the given time shows n
// as dead, or nil.
func (n *nodeHistory) downtimeSeenIn(taken Window) *Downtime {
	d := n.lastDowntime(taken.Latest + second)
	if d == nil || max(d.end(), d.ReadyTime)+suspectTime < taken.Earliest {
		return nil
	}
	return d
}

// isCapturedAlive reports whether a capture that was taken entirely within span shows n alive.
func (ns *nodeStates) isCapturedAlive(n *nodeHistory, span Interval) bool {
	return slices.ContainsFunc(startingBetween(ns.rosters, span.From, span.end()), func(r roster) bool {
		return r.taken.Latest < span.end() && slices.Contains(r.alive, n.ID)
	})
}

// isCapturedDead reports whether a capture that began within span shows n dead.
func (ns *nodeStates) isCapturedDead(n *nodeHistory, span Interval) bool {
	return slices.ContainsFunc(startingBetween(ns.rosters, span.From, span.end()), func(r roster) bool {
		return slices.Contains(r.dead, n.ID)
	})
}

// unmentionedNodes returns the nodes that may have run at the given time according to the captures,
// although no server log mentions them.
func (ns *nodeStates) unmentionedNodes(at Time) (ids []cluster.NodeID) {
	for _, r := range ns.rosters.around(at) {
		for _, id := range r.registered {
			if ns.nodes[id] == nil && !lists.HasSorted(r.dead, id) {
				ids = append(ids, id)
			}
		}
	}
	return lists.SortedUnion(ids)
}

// findJointPauses attributes the pauses in unidentified logs to nodes. If as many processes resumed
// together as the captures have nodes, then every node was paused, no matter which log belongs to
// which node.
//
// For each such group, the result maps the message about the shortest pause to the nodes that
// reported no pause in an identified log.
func findJointPauses(logs *logIndex, rosters rosterList) map[message][]cluster.NodeID {
	jointPauses := make(map[message][]cluster.NodeID)
	resumption := func(m message) (serverlog.Kind, Interval) { return m.Kind, Interval{From: m.Time, To: m.Time} }
	for _, pauses := range groupConsecutive(logs.byKind[serverlog.ProcessPaused], second, resumption) {
		near := rosters.around(pauses[0].Time)
		nodes := lists.SortedUnion(lists.Map(near, func(r roster) []cluster.NodeID { return r.registered })...)
		if len(lists.GroupBy(pauses, func(m message) *serverlog.Process { return m.Process })) != len(nodes) {
			continue
		}
		shortest := slices.MinFunc(pauses, func(a, b message) int { return cmp.Compare(a.Duration, b.Duration) })
		for _, id := range nodes {
			if !slices.ContainsFunc(pauses, func(m message) bool { return m.Process.Node.ID == id }) {
				jointPauses[shortest] = append(jointPauses[shortest], id)
			}
		}
	}
	return jointPauses
}

// peerDiscovery is the time that a node needs, after its roles have started, to log every running
// peer as alive. Each peer counts as a suspect for 5 s first.
const peerDiscovery = 7 * second

// isMemberAt reports whether n may have been a part of the cluster at the given time.
func (n *nodeHistory) isMemberAt(at Time) bool {
	joinsLater := at < n.earliestStart()
	if n.logCoverageStart() == 0 {
		joinsLater = at < n.Since
	}
	wasRemoved := n.RemovedBy != 0 && n.RemovedBy <= at
	return !joinsLater && !wasRemoved
}

// metadataMembersAt returns the members of the metadata cluster as last logged before the given
// time, or else as first logged after it. It returns nil if the logs name none.
func (ns *nodeStates) metadataMembersAt(at Time) []cluster.NodeID {
	return votersAt(ns.logs.byKind[serverlog.MetadataMembersChanged], at)
}

// votersAt is metadataMembersAt for the given MetadataMembersChanged messages, which must be sorted.
func votersAt(changed []message, at Time) []cluster.NodeID {
	if len(changed) == 0 {
		return nil
	}
	return changed[max(0, countBefore(changed, at+1)-1)].Nodes
}

// namesAllNodes reports whether the input is certain to mention every node of the cluster. A log in
// which nothing happens mentions no peer, so that requires a capture, or the log of some process
// from its start.
func namesAllNodes(logs *logIndex, rosters rosterList) bool {
	isFromStart := func(m message) bool { return m.Process.HasStart }
	hasMetPeers := func(m message) bool { return m.Process.LastTime > m.Time+peerDiscovery }
	return len(rosters) > 0 ||
		slices.ContainsFunc(logs.byKind[serverlog.MetadataMembersChanged], isFromStart) ||
		slices.ContainsFunc(logs.byKind[serverlog.BecameLeader], isFromStart) ||
		slices.ContainsFunc(logs.byKind[serverlog.RolesStarted], hasMetPeers)
}

// runsFrom returns the first time, from at on, when n is in service, or endOfTime.
func (n *nodeHistory) runsFrom(at Time) Time {
	if n.isOutOfService(at) {
		return n.lastDowntime(at).end()
	}
	return at
}

// votesFrom returns the first time, from at on, when n runs with the metadata-server role, or
// endOfTime. A voter that has dropped the role stays a member, but does not vote.
func (n *nodeHistory) votesFrom(at Time) Time {
	at = n.runsFrom(at)
	for n.lacksMetadataRoleAt(at) {
		next := startingBetween(n.ownMessages[serverlog.ServerStarting], at+second, endOfTime)
		if len(next) == 0 {
			return endOfTime
		}
		at = next[0].Time
	}
	return at
}

// lacksMetadataRoleAt reports whether the last process of n to start by the given time logged that
// it is no metadata server.
func (n *nodeHistory) lacksMetadataRoleAt(at Time) bool {
	i := countBefore(n.processes, at+1)
	if i == 0 {
		return false
	}
	started := startingBetween(n.ownMessages[serverlog.RolesStarted], n.processes[i-1].FirstTime, endOfTime)
	return len(started) > 0 && started[0].Process == n.processes[i-1].Process && started[0].LacksMetadataRole
}

// majorityReturnsAt reports whether fewer than a majority of members can vote at the given time. If
// so, back is when enough of them have returned, or endOfTime if they never do.
func (ns *nodeStates) majorityReturnsAt(members []cluster.NodeID, at Time) (back Time, isLost bool) {
	// A start needs the store. So if more members have started without the role than the store can
	// spare, it has moved, as after a migration to an external one, and their roles do not matter.
	returnsAt := (*nodeHistory).votesFrom
	keepsRole := func(id cluster.NodeID) bool { return !ns.node(id).lacksMetadataRoleAt(ns.node(id).runsFrom(at)) }
	if len(lists.Filter(members, keepsRole)) < cluster.Majority(len(members)) {
		returnsAt = (*nodeHistory).runsFrom
	}
	var returns []Time // when each member that is down returns
	for _, id := range members {
		if back := returnsAt(ns.node(id), at); back > at {
			returns = append(returns, back)
		}
	}
	running := len(members) - len(returns)
	lacking := cluster.Majority(len(members)) - running
	if lacking <= 0 {
		return 0, false
	}
	slices.Sort(returns)
	return returns[lacking-1], true
}

// findMetadataQuorumLosses returns the intervals in which fewer than a majority of the metadata
// servers were running.
func (ns *nodeStates) findMetadataQuorumLosses() []Interval {
	var lost []Interval
	changed := ns.logs.byKind[serverlog.MetadataMembersChanged]
	for _, downtime := range ns.downtimes {
		i := countBefore(changed, downtime.From+1)
		if i == 0 || len(changed[i-1].Nodes) == 0 {
			continue
		}
		back, isLost := ns.majorityReturnsAt(changed[i-1].Nodes, downtime.From)
		if !isLost {
			continue
		}
		won := startingBetween(ns.logs.byKind[serverlog.MetadataLeaderElected], back, back+briefDowntime)
		if len(won) > 0 {
			back = won[0].Time
		}
		lost = append(lost, Interval{From: downtime.From, To: zeroIfEndless(back)})
	}
	return sortAndMerge(lost)
}

// maxRestartDelay is the longest pause between two starts of a crash-looping node. Kubernetes waits
// for up to five minutes.
const maxRestartDelay = 6 * minute

// findLostDisks returns an incident for each time that a node started without its data, according
// to its own log or that of a metadata server. intact lists the times of the captures that show no
// risk to data, which can end such an incident.
func (ns *nodeStates) findLostDisks(intact []Window) []Incident {
	reports := lists.Filter(ns.logs.messages, func(m message) bool {
		return m.Kind == serverlog.PeerDiskReplaced || m.Reason == serverlog.ReasonDataLost
	})
	nodeAndSpan := func(m message) (cluster.NodeID, Interval) {
		return cmp.Or(m.Peer.ID, m.Process.Node.ID), Interval{From: m.Time, To: m.LastTime}
	}
	return lists.Map(groupConsecutive(reports, maxRestartDelay, nodeAndSpan), func(same []message) Incident {
		id, first := nodeAndSpan(same[0])
		node := ns.node(id)
		risk := Incident{Period: Period{Impact: ImpactData, Ending: Undecided, Began: Window{Latest: first.From}}}
		risk.Title = cmp.Or(node.labelAt(first.From), same[0].Process.Name, "A node") + " lost the data on its disk"
		risk.isLostDisk = true
		risk.LastSeen = slices.Max(lists.Map(same, func(m message) Time { return m.LastTime }))
		if id != 0 {
			risk.Nodes = []cluster.NodeID{id}
		}
		// The disk was lost no earlier than the beginning of the preceding downtime, unless that downtime
		// is the exit which the loss itself caused.
		d := node.downtimeSeenIn(exactly(first.From))
		if d != nil && (d.Cause != Exited || d.From < first.From-timeTolerance) {
			risk.Began = risk.Began.narrowedTo(Window{Earliest: d.beginning().Earliest})
		}
		if risk.endBy(intact, risk.LastSeen); !risk.HasEnded() {
			risk.details = "Server logs do not show a repair: run restate-lint check on a full capture."
		}
		return risk
	})
}

// A clusterView combines all that is known about the nodes: their downtimes, how far the logs cover
// them, and when they certainly did not work. The stoppages, the outages of partitions, the events
// and the caveats on the logs are derived from it.
type clusterView struct {
	*nodeStates
	coverage
	absences absences
}

// wouldLogElections reports whether the input contains the log of every node that may have worked
// during span, so that no partition can have elected a leader unnoticed.
func (cv *clusterView) wouldLogElections(span Interval) bool {
	isAccountedFor := func(n *nodeHistory) bool {
		logged := min(n.logCoverageStart(), span.end())
		if logged <= span.From && n.HasLog || !n.isMemberAt(span.From) && !n.isMemberAt(span.end()) {
			return true
		}
		a := cv.absences.at(n.ID, span.From)
		return a != nil && a.end() >= logged && (n.HasLog || cv.goneBy[n.ID] != 0)
	}
	return lists.All(cv.sortedNodes, isAccountedFor) && firstOverlap(cv.logGaps, span) == nil &&
		len(cv.unmentionedNodes(span.From)) == 0
}

// failedWriteKinds are the messages that show that a partition cannot write.
var failedWriteKinds = []serverlog.Kind{
	serverlog.AppendWaveFailed, serverlog.ReconfigurationFailed, serverlog.LeaderElectionFailed,
}

// isFailedWrite reports whether m states that a partition cannot write, and comes from a node that
// was not out of service itself.
func (cv *clusterView) isFailedWrite(m message) bool {
	return slices.Contains(failedWriteKinds, m.Kind) && !cv.node(m.Process.Node.ID).isOutOfService(m.Time)
}
