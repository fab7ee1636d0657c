package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Downtime is an interval in which a node was not working. It ends when the node responds again,
// or with the start of a process that is known to have worked. If the logs lack that start, it ends
// with the first sign of life of the new process. AtLeast is true if the downtime may have begun
// before From.
type Downtime struct {
	Interval
	ReadyTime Time  `json:"ready_time"` // when all of the node's roles had started again
	Cause     Cause `json:"cause"`
	// FirstFailedStart is the time of the first failed start, and FailedStarts counts those before
	// To.
	FirstFailedStart Time             `json:"first_failed_start,omitzero"`
	FailedStarts     int              `json:"failed_starts,omitempty"`
	Reason           serverlog.Reason `json:"reason,omitempty"`
	// QuotedFrom is the file and the line of the server log, if Reason is a quote from it.
	QuotedFrom string `json:"quoted_from,omitempty"`

	name string // display name of the node
	node cluster.NodeID
	// lastAlive is the earliest possible beginning if AtLeast is set, or 0 if that is unknown.
	lastAlive Time
	// unprovenStart is the time of the node's last start, if nothing shows whether that process worked
	// or failed. Otherwise it is 0.
	unprovenStart Time
	// runningBy is the time of the first sign of life of a process whose start no log shows, or 0. The
	// downtime may have ended at any earlier time.
	runningBy Time
	// mayHaveHung is true for a crash after which the node's connections stayed open until they timed
	// out. Its host may have lost power, or the process may have hung or been isolated until it ended.
	mayHaveHung bool
	// exit is why the process ended whose end began the downtime. firstStart and lastStart are why the
	// first and the last failed start with a known reason did.
	exit, firstStart, lastStart exitReason
}

// An exitReason is the logged reason for the end of one process, or the zero value if there is none.
type exitReason struct {
	startedAt  Time // identifies the process
	at         Time
	reason     serverlog.Reason
	quotedFrom string
	isPanic    bool
}

func (r exitReason) suffix() string { return reasonSuffix(r.reason, r.quotedFrom) }

// beginning returns the bounds of the time at which the downtime began.
func (d *Downtime) beginning() Window {
	if d.AtLeast {
		return Window{d.lastAlive, d.From}
	}
	return exactly(d.From)
}

// recordReason takes the reason for the end of a process from m, unless that process has one. A
// failed start must have been counted before.
func (d *Downtime) recordReason(m message) {
	r := exitReason{m.Process.FirstTime, m.Time, m.shownReason(), m.quotedFrom(), m.IsPanic}
	switch {
	case r.reason == "":
	case d.FailedStarts == 0 || r.at < d.FirstFailedStart:
		d.exit = cmp.Or(d.exit, r)
	case d.firstStart.reason == "" || r.at < d.firstStart.at:
		d.firstStart, d.lastStart = r, cmp.Or(d.lastStart, r)
	case r.at > d.lastStart.at && r.startedAt != d.lastStart.startedAt:
		d.lastStart = r
	}
	first := cmp.Or(d.exit, d.firstStart)
	d.Reason, d.QuotedFrom = first.reason, first.quotedFrom
}

// shownReason returns the reason of m for a report. A panic is quoted even if its reason is known.
func (m message) shownReason() serverlog.Reason {
	if !m.IsPanic {
		return m.Reason
	}
	meaning := wording.If(!m.IsReasonQuoted, ", which means that "+string(m.Reason))
	return serverlog.Reason("panic '" + m.Quote + "'" + meaning)
}

// quotedFrom returns the file and the line of m if shownReason has a quote, or refers to an address
// that only the line contains. Otherwise it returns "".
func (m message) quotedFrom() string {
	needsLine := m.IsReasonQuoted || m.IsPanic || m.Reason == serverlog.ReasonNoMetadataServer
	if !needsLine || m.Reason == "" {
		return ""
	}
	return m.Place()
}

// reasonSuffix returns reason preceded by a colon, or "" if reason is empty. quotedFrom is the place
// of a reason that is a quote.
func reasonSuffix(reason serverlog.Reason, quotedFrom string) string {
	return wording.If(reason != "", ": "+string(reason)) + wording.Parenthesize(quotedFrom)
}

// With default settings, a node declares a peer dead after one second without gossip.
const (
	// maxDetectionDelay is the longest time that a node can be down before a working peer logs that.
	maxDetectionDelay = 1600 * millisecond
	// pausedDetection is the highest normal gossip age in a PeerDead message. A higher age means that
	// the writer itself was paused, or has a higher gossip-failure-threshold.
	pausedDetection = 2500 * millisecond
)

// findDowntimes records in each node when it was down, and returns the downtimes of all nodes in
// order. Shutdowns and starts are taken from the node's own log, and crashes from the logs of its
// peers.
//
// jointPauses is the result of findJointPauses. doubtfulDeaths are the PeerDead messages that were
// ignored because mayFollowOwnPause is true for them.
func (ns *nodeStates) findDowntimes(
	jointPauses map[message][]cluster.NodeID,
) (downtimes []Downtime, doubtfulDeaths []message) {
	isShuttingDown := make(map[*serverlog.Process]bool)
	// If a log begins in the middle of a shutdown, only the message about its end shows that.
	for _, complete := range ns.logs.byKind[serverlog.ShutdownComplete] {
		p, began := complete.Process, complete.Time-complete.Duration
		if 0 < began && began < p.FirstTime && !p.HasStart {
			isShuttingDown[p] = true
			// If the log begins later than the others, the logs of the peers show this shutdown.
			if p.FirstTime <= ns.logs.from+briefDowntime {
				ns.node(p.Node.ID).beginDowntime(began, Stopped)
			}
		}
	}
	signs := ns.findSignsOfLife()
	for _, entry := range ns.logs.messages {
		signs = applySignsOfLife(signs, entry.Time)
		writer := ns.node(entry.Process.Node.ID)
		peer := ns.node(entry.Peer.ID)
		switch entry.Kind {
		case serverlog.ShutdownSignal, serverlog.PeerStopping:
			ns.node(cmp.Or(entry.Peer.ID, writer.ID)).beginDowntime(entry.Time, Stopped)
		case serverlog.ShuttingDown:
			isShuttingDown[entry.Process] = true
			writer.recordExit(entry)
		case serverlog.FatalError:
			writer.recordExit(entry)
		// A panic of the main thread ends a start without a fatal error. A start without a metadata
		// quorum has not ended its downtime, and is left to explainByFinalPanic.
		case serverlog.Panicked:
			p := entry.Process
			if entry.IsPanic && p.HasStart && !p.LacksQuorum() && !writer.hasLoggedWork(p.FirstTime, p.LastTime+1) {
				writer.recordExit(entry)
			}
		case serverlog.ProcessPaused:
			writer.recordPause(entry)
			for _, id := range jointPauses[entry] {
				ns.node(id).recordPause(entry)
			}
		case serverlog.PeerDead:
			switch {
			// An observer that was paused or is shutting down declares live peers dead.
			case entry.Time-writer.lastResumed < timeTolerance, isShuttingDown[entry.Process]:
			case writer.wasSilentBefore(entry) && writer.wasMissedBefore(entry):
				writer.recordPause(entry)
			case ns.mayFollowOwnPause(entry, writer, peer):
				doubtfulDeaths = append(doubtfulDeaths, entry)
			default:
				ns.handlePeerDead(entry, writer, peer)
			}
		case serverlog.ServerStarting:
			ns.recordStart(writer, entry.Process)
		case serverlog.RolesStarted:
			if downtime := writer.lastDowntime(endOfTime); downtime != nil && downtime.To != 0 {
				downtime.ReadyTime = cmp.Or(downtime.ReadyTime, entry.Time)
			}
		case serverlog.PeerAlive:
			peer.recordSeenAlive(entry.Time - entry.Duration)
		}
	}
	applySignsOfLife(signs, ns.logs.to)
	return ns.collectDowntimes(), doubtfulDeaths
}

// wasSilentBefore reports whether n may have been paused before it declared a peer dead in the
// message died: the gossip age is unusually high, and n logged no recognized message in that time.
func (n *nodeHistory) wasSilentBefore(died message) bool {
	return died.Duration > pausedDetection &&
		len(startingBetween(n.messages, died.Time-died.Duration+second, died.Time-second)) == 0
}

// wasMissedBefore reports whether n was probably paused itself when it missed the gossip of a peer.
// died is the PeerDead message in which n reports that silence. The result is true if, during the
// silence, some peer declared n dead after a shorter time without gossip.
//
// The log of n may not show the pause: Restate omits pauses of about five seconds or less, and
// writes the others to standard error.
func (n *nodeHistory) wasMissedBefore(died message) bool {
	earlier := firstMessagesBetween(n.peerMessages[serverlog.PeerDead], died.Time-died.Duration, died.Time)
	return slices.ContainsFunc(earlier, func(m message) bool { return m.Duration < died.Duration-second })
}

// mayFollowOwnPause examines died, a message in which observer declares peer dead. It reports
// whether an unlogged pause of the observer explains the message just as well as a failure of the
// peer. Such a message is evidence of neither.
func (ns *nodeStates) mayFollowOwnPause(died message, observer, peer *nodeHistory) bool {
	if !observer.wasSilentBefore(died) || peer.disconnectedBefore(died) != 0 {
		return false
	}
	declarations := firstMessagesBetween(peer.peerMessages[serverlog.PeerDead],
		died.Time-timeTolerance, died.Time+timeTolerance)
	return countNodePairs(declarations) < 2 || ns.hasLostMostPeers(observer, died.Time)
}

// disconnectedBefore returns the time at which a connection to n broke, about when the gossip from n
// stopped. It returns 0 if no connection broke. died is a peer's PeerDead message about n, which
// states the gossip age: the time since the last gossip.
//
// For a high gossip age it searches a longer time. The age counts the observer's ticks, which fall
// behind on a busy host: with Restate 1.8.1, an age of 45 s was logged 65 s after a crash. If they
// do not fall behind, the connection breaks just after the last gossip.
func (n *nodeHistory) disconnectedBefore(died message) Time {
	lastGossip := died.Time - died.Duration
	since, until := lastGossip-second, lastGossip
	if died.Duration > pausedDetection {
		since = min(since, max(lastGossip-died.Duration, n.lastWorkBefore(lastGossip)))
		until += second
	}
	disconnects := startingBetween(n.peerMessages[serverlog.PeerDisconnected], since, until)
	if len(disconnects) > 0 {
		return disconnects[0].Time
	}
	return 0
}

// collectDowntimes finalizes the downtimes of each node once all messages are processed, and
// returns copies of all downtimes in the order of time. If a node's last downtime ended with a
// start, but nothing proves that the new process worked, that downtime becomes ongoing again.
func (ns *nodeStates) collectDowntimes() (all []Downtime) {
	for _, n := range ns.sortedNodes {
		if last := n.lastDowntime(endOfTime); last != nil && last.unprovenStart != 0 {
			last.To = 0
		}
		for i := range n.Downtimes {
			n.Downtimes[i].node, n.Downtimes[i].name = n.ID, n.labelAt(n.Downtimes[i].From)
			n.explainByFinalPanic(&n.Downtimes[i])
			if ns.isOnlyLateGossip(n, &n.Downtimes[i]) {
				n.Downtimes[i].Cause = Slow
			}
		}
		all = append(all, n.Downtimes...)
	}
	slices.SortStableFunc(all, compareStartTimes)
	return all
}

// explainByFinalPanic gives the downtime d of n a reason, if a process crashed or failed to start in
// it, and the log of that process ends with a panic.
func (n *nodeHistory) explainByFinalPanic(d *Downtime) {
	since := cmp.Or(d.lastAlive, d.From) - timeTolerance
	if d.Cause != Crashed {
		since = d.From
	}
	for _, m := range firstMessagesBetween(n.ownMessages[serverlog.Panicked], since, d.end()) {
		isLaterProcess := m.Process.HasStart && m.Process.FirstTime >= d.From
		if !m.IsPanic || !isLaterProcess && d.Cause != Crashed {
			continue
		}
		if isLaterProcess && (d.FailedStarts == 0 || d.unprovenStart == m.Process.FirstTime) {
			to := d.To // a still later process may have ended the downtime
			d.recordFailedStart(m.Time)
			d.To = to
		}
		d.recordReason(m)
	}
}

// recordExit begins a downtime of n with the shutdown, the fatal error or the panic in entry.
func (n *nodeHistory) recordExit(entry message) {
	if entry.Process.IsBlocked {
		n.recordBlockedStart(entry)
		return
	}
	downtime := n.beginDowntime(entry.Time, Exited)
	downtime.recordReason(entry)
	// The log begins with a failed start, so the node may have been down for long.
	if downtime.From == entry.Time && downtime.Cause == Exited && len(n.Downtimes) == 1 {
		downtime.AtLeast = entry.Process.HasStart && entry.Process.Node.Generation == 0 &&
			!n.hasLoggedWork(0, entry.Time)
	}
	// the replacing process is already running
	if entry.Reason == serverlog.ReasonPreempted && downtime.To == 0 {
		downtime.To = min(entry.Process.LastTime, entry.Time+timeTolerance) + 1
		downtime.ReadyTime = downtime.To
	}
}

// recordSeenAlive ends the downtime of n when a peer saw it alive, if its own log lacks the start.
func (n *nodeHistory) recordSeenAlive(at Time) {
	if downtime := n.lastDowntime(endOfTime); downtime != nil && downtime.From <= at+timeTolerance {
		// The peer's message dates the start better than the first sign of life does.
		if at <= downtime.runningBy+timeTolerance {
			downtime.To, downtime.runningBy = min(downtime.To, max(at, downtime.From+1)), 0
		}
		downtime.To = cmp.Or(downtime.To, max(at, downtime.From+1))
		downtime.ReadyTime = cmp.Or(downtime.ReadyTime, downtime.To)
		downtime.unprovenStart = 0
	}
}

// beginDowntime starts a downtime of n, unless one is in progress, and returns the current
// downtime. A node that restarted but never started all its roles counts as still down.
func (n *nodeHistory) beginDowntime(at Time, cause Cause) *Downtime {
	last := n.lastDowntime(endOfTime)
	hasRecovered := last != nil && last.ReadyTime != 0 && at >= last.ReadyTime
	isLaterStop := last != nil && last.unprovenStart == 0 && cause == Stopped && at > last.end()+briefDowntime
	switch {
	case last == nil, hasRecovered, isLaterStop:
		n.Downtimes = append(n.Downtimes, Downtime{Interval: Interval{From: at}, Cause: cause})
	case at >= last.end(): // the node started, and failed before it was ready
		last.recordFailedStart(at)
	case last.AtLeast && at < last.From: // dates a crash that only the next start had revealed
		last.From = at
		last.AtLeast, last.lastAlive = false, 0
	}
	return &n.Downtimes[len(n.Downtimes)-1]
}

// recordFailedStart counts a failed start at the given time, and makes the downtime ongoing again,
// because the process that seemed to end it never worked.
func (d *Downtime) recordFailedStart(at Time) {
	d.To, d.unprovenStart, d.runningBy = 0, 0, 0
	d.FirstFailedStart = cmp.Or(d.FirstFailedStart, at)
	d.FailedStarts++
}

// recordPause records a process pause that n detected itself and reported in m.
func (n *nodeHistory) recordPause(m message) {
	downtime := Downtime{Interval: Interval{From: m.Time - m.Duration, To: m.Time}, ReadyTime: m.Time, Cause: Paused}
	n.lastResumed = m.Time
	switch last := n.lastDowntime(endOfTime); {
	case last == nil || last.end() <= downtime.From:
	case last.runningBy != 0 && last.From < downtime.From: // the later process ran before its pause
		last.To, last.runningBy = downtime.From, downtime.From
	case last.Cause == Stopped || last.Cause == Exited: // a pause does not refute a logged stop
		return
	default: // peers noticed the pause first
		n.Downtimes = n.Downtimes[:len(n.Downtimes)-1]
		if last.To != 0 && last.Cause == Paused {
			downtime.From = min(downtime.From, last.From)
		}
	}
	n.Downtimes = append(n.Downtimes, downtime)
}

const (
	// minIsolation is the shortest time without any gossip that counts as a network partition. On
	// hosts that were short of CPU, gossip of Restate 1.7.12 was up to 3 s late.
	minIsolation = 3500 * millisecond
	// suspectTime is how long, by default, a peer that was dead must send gossip before it counts as
	// alive again.
	suspectTime = 5 * second
)

// mayBeLateGossip reports whether the downtime d may be only a delay of the gossip, during which
// the node kept serving.
func (d *Downtime) mayBeLateGossip() bool {
	return d.Cause == Slow || d.Cause == Unreachable && d.length() < minIsolation
}

// isOnlyLateGossip reports whether the downtime d of n was only a delay of the gossip: peers
// declared n dead, but gossip never stopped for as long as minIsolation. Such a node may have kept
// serving.
func (ns *nodeStates) isOnlyLateGossip(n *nodeHistory, d *Downtime) bool {
	if d.Cause != Isolated && d.Cause != Unreachable {
		return false
	}
	// Early gossip does not count, because peers keep forwarding the last message of n for a while.
	from, end := d.From+pausedDetection, cmp.Or(d.To, ns.logs.to)
	deaths := slices.Concat(startingBetween(n.peerMessages[serverlog.PeerDead], from, end),
		startingBetween(n.ownMessages[serverlog.PeerDead], from, end))
	relapses := slices.DeleteFunc(deaths, func(m message) bool { return m.Number == 0 })
	if d.Cause == Unreachable && len(relapses) == 0 { // the node may have been down
		return false
	}
	slices.SortFunc(relapses, compareStartTimes)
	silentSince := d.From
	for _, relapse := range relapses {
		if relapse.Time-suspectTime-silentSince >= minIsolation {
			return false
		}
		silentSince = relapse.Time
	}
	if d.To == 0 { // gossip that has just resumed is not logged yet
		end -= suspectTime
	}
	return end-silentSince < minIsolation
}

// recordStart ends the current downtime of node with the start of the given process. If the node
// was not known to be down, it first records a crash, if the start implies one. A process that
// lacks a metadata quorum does not end the downtime. Unless the node's log or a capture shows that
// the new process worked, the end is provisional until a peer sees the node alive.
func (ns *nodeStates) recordStart(node *nodeHistory, started *serverlog.Process) {
	at := started.FirstTime
	last := node.lastDowntime(endOfTime)
	if last != nil && last.unprovenStart != 0 {
		last.recordFailedStart(last.unprovenStart)
	}
	if last != nil && last.runningBy != 0 && last.ReadyTime == 0 {
		last.To = 0 // the process in between may never have worked, so its end is not a crash
	}
	if last == nil || last.To != 0 {
		last = ns.recordUnobservedCrash(node, at)
	}
	if last == nil || started.LacksQuorum() {
		return
	}
	last.To = at
	life := Interval{From: at}
	if next := startingBetween(node.processes, at+1, endOfTime); len(next) > 0 {
		life.To = next[0].FirstTime
	}
	if !node.hasLoggedWork(at, life.end()) && !ns.isCapturedAlive(node, life) {
		last.unprovenStart = at
	}
	// A restart does not end a network partition. The new process waits until it reaches its peers.
	if ready := startingBetween(node.ownMessages[serverlog.RolesStarted], at, life.end()); len(ready) > 0 &&
		last.Cause == Isolated && node.isWaitingAt(at+briefDowntime) {
		last.To = ready[0].Time
	}
}

// workKinds are messages that a node logs only after it has started its roles.
var workKinds = []serverlog.Kind{
	serverlog.RolesStarted, serverlog.PeerAlive, serverlog.BecameLeader, serverlog.ProcessorStarted,
	serverlog.ProcessorStopped, serverlog.LogReconfigured,
}

// hasLoggedWork reports whether the log of n shows that it worked at some time in [from, to).
func (n *nodeHistory) hasLoggedWork(from, to Time) bool {
	return slices.ContainsFunc(workKinds, func(kind serverlog.Kind) bool {
		return len(startingBetween(n.ownMessages[kind], from, to)) > 0
	})
}

// isWaitingAt reports whether the last process of n to start before the given time had not logged
// any work by then, and no peer had seen it alive. A process that waits to join the cluster
// receives no gossip, and so cannot observe other nodes.
func (n *nodeHistory) isWaitingAt(at Time) bool {
	i := countBefore(n.processes, at+1)
	if i == 0 || !n.processes[i-1].HasStart {
		return false
	}
	started := n.processes[i-1].FirstTime
	return !n.hasLoggedWork(started, at+1) &&
		len(startingBetween(n.peerMessages[serverlog.PeerAlive], started, at+1)) == 0
}

// recordUnobservedCrash handles a start of node at the given time, although nothing showed that the
// node was down. It appends a downtime with the cause Crashed, and returns it. It returns nil if
// the start does not imply a crash.
func (ns *nodeStates) recordUnobservedCrash(node *nodeHistory, at Time) *Downtime {
	i := countBefore(node.processes, at)
	isPreemption := func(m message) bool { return m.Reason == serverlog.ReasonPreempted }
	if i == 0 || slices.ContainsFunc(startingBetween(node.messages, at, at+minute), isPreemption) {
		return nil // the first start, or a second process next to a running one
	}
	previous := node.processes[i-1].Process
	downtime := Downtime{Interval: Interval{From: at, AtLeast: true}, Cause: Crashed}
	if !previous.HasStart || node.hasLoggedWork(previous.FirstTime, at) {
		downtime.lastAlive = min(previous.LastTime, at)
	}
	// If all nodes crashed at nearly the same time, their last messages are about lost connections.
	for _, m := range firstMessagesBetween(ns.logs.byKind[serverlog.PeerDisconnected], previous.LastTime-second, at) {
		involvesNode := m.Process == previous || m.Peer.ID == node.ID
		if involvesNode && m.Process.LastTime < m.Time+second && !ns.hasSurvivor(m.Time) {
			downtime.From = m.Time
			downtime.AtLeast, downtime.lastAlive = false, 0
			break
		}
	}
	node.Downtimes = append(node.Downtimes, downtime)
	return &node.Downtimes[len(node.Downtimes)-1]
}

// hasSurvivor reports whether a process that ran at the given time kept running long enough to
// detect a crash at that time.
func (ns *nodeStates) hasSurvivor(at Time) bool {
	return slices.ContainsFunc(ns.sortedNodes, func(n *nodeHistory) bool {
		p := n.processAt(at)
		return p != nil && p.LastTime > at+timeTolerance && !n.isDown(at, 0) && !n.isWaitingAt(at)
	})
}

// countPeersDeclaredDead returns how many peers n declared dead around the given time. Of two nodes
// that cannot reach each other, the isolated one has the higher count.
func (n *nodeHistory) countPeersDeclaredDead(at Time) int {
	return countNodePairs(firstMessagesBetween(n.ownMessages[serverlog.PeerDead], at-timeTolerance, at+timeTolerance))
}

// hasLostMostPeers reports whether n declared a majority of the nodes dead around the given time.
func (ns *nodeStates) hasLostMostPeers(n *nodeHistory, at Time) bool {
	return 2*n.countPeersDeclaredDead(at) > len(ns.sortedNodes)
}

// isCrashWitness reports whether observer can be believed when it declares a peer dead at the given
// time, so that a peer whose log has ended counts as crashed.
//
// An observer that lost most of its peers may be isolated itself. The only evidence against that is
// that the peers logged nothing more, but their lines may just be missing from the input. So such
// an observer is believed only if its own log contains broken connections from that time, which
// shows that lines from that time were kept.
func (ns *nodeStates) isCrashWitness(observer *nodeHistory, at Time) bool {
	return !ns.hasLostMostPeers(observer, at) ||
		len(startingBetween(observer.ownMessages[serverlog.PeerDisconnected], at-timeTolerance, at+briefDowntime)) > 0
}

// countObservers returns how many nodes would have noticed the death of node dead at the given
// time, and whether there are further nodes whose logs do not cover that time.
func (ns *nodeStates) countObservers(dead *nodeHistory, at Time) (count int, hasUnlogged bool) {
	for _, n := range ns.sortedNodes {
		switch p := n.processAround(at); {
		case p != nil && n == dead, n.isDown(at, 0):
		case p == nil:
			hasUnlogged = true
		// a process that just started does not know all peers yet
		case !p.HasStart || at-p.FirstTime >= briefDowntime/2 && !n.isWaitingAt(at):
			count++
		}
	}
	return min(count, maxMessagesPerQuery), hasUnlogged
}

// handlePeerDead processes the message died in which observer declares peer dead. It records a
// downtime if a majority of the possible observers agree, or if peer came back with a new
// generation.
func (ns *nodeStates) handlePeerDead(died message, observer, peer *nodeHistory) {
	last := peer.lastDowntime(endOfTime)
	isAlreadyDown := last != nil && last.To == 0 && last.ReadyTime == 0 && !last.AtLeast
	if peer.ID == 0 || isAlreadyDown {
		return
	}
	returns := firstMessagesBetween(peer.peerMessages[serverlog.PeerAlive], died.Time, ns.logs.nextRestore(died.Time))
	cause := ns.classifyDeath(died, observer, peer, returns)
	if cause == "" {
		return
	}
	at := peer.failureTime(died, cause)
	// A server sends no gossip while it opens its stores, which took 17 s after a crash. Its peers
	// may only now notice that its predecessor is gone.
	isStarting := last != nil && last.To != 0 && last.ReadyTime == 0 && at >= last.To
	if isStarting && peer.startedOtherGeneration(last.To, died.Peer.Generation) {
		disconnects := startingBetween(peer.peerMessages[serverlog.PeerDisconnected], last.To-timeTolerance, last.To)
		if last.AtLeast && len(disconnects) > 0 {
			peer.beginDowntime(disconnects[0].Time, cause)
		}
		return
	}
	// when the observer saw the peer alive again
	back := slices.IndexFunc(returns, func(r message) bool { return r.Process == died.Process })
	hasPeerSurvived := back >= 0 && returns[back].Peer == died.Peer
	if !hasPeerSurvived || !ns.hasLostMostPeers(observer, died.Time) {
		if d := peer.beginDowntime(at, cause); d.From == at && d.Cause == Crashed {
			lost := startingBetween(peer.peerMessages[serverlog.PeerDisconnected], at-second, died.Time+briefDowntime)
			d.mayHaveHung = len(lost) > 0 && lost[0].Time > died.Time
		}
		return
	}
	// The observer lost most peers, which never restarted, so it was the isolated node.
	downtime := observer.beginDowntime(at, Isolated)
	if downtime.To == 0 {
		downtime.To = returns[back].Time - returns[back].Duration
		downtime.ReadyTime = downtime.To
	}
}

// failureTime estimates when the failure of n began that a peer reported in the message died.
func (n *nodeHistory) failureTime(died message, cause Cause) Time {
	at := died.Time - died.Duration
	if cause == Isolated { // peers keep forwarding its last gossip for a while
		at -= 200 * millisecond
	}
	return cmp.Or(n.disconnectedBefore(died), at) // a broken connection gives a more precise time
}

// classifyDeath returns why observer declared peer dead in the message died, or "" if the logs do
// not show that peer was down. returns are the later messages that declare peer alive. If the log
// of peer lacks that time, classifyDeath records the gap.
func (ns *nodeStates) classifyDeath(died message, observer, peer *nodeHistory, returns []message) Cause {
	at := died.Time
	hasRestarted := len(returns) > 0 && returns[0].Peer.Generation > died.Peer.Generation
	hasSurvived := len(returns) > 0 && returns[0].Peer == died.Peer
	running := peer.processAround(at)
	peerSawFailures := peer.hasSeenFailures(at)
	// A new generation proves a crash without other observers, even if the peer's log lacks the
	// start.
	if hasRestarted && peer.HasLog {
		lacksStart := !peerSawFailures && running == peer.processAt(returns[0].Time)
		if running == nil || lacksStart {
			return Crashed
		}
	}
	observers, hasUnloggedObservers := ns.countObservers(peer, at)
	declarations := firstMessagesBetween(peer.peerMessages[serverlog.PeerDead], at, at+timeTolerance)
	agreeing := max(countNodePairs(declarations), 1)
	isIsolated := func(m message) bool { return ns.node(m.Process.Node.ID).isolationFrom(1, at) != nil }
	switch {
	case 2*agreeing <= observers: // no majority
		// If the peer has left no trace since, it may have crashed, and the other logs lack that.
		if peer.HasLog && running == nil && len(returns) == 0 && !ns.hasLostMostPeers(observer, at) {
			ns.requireInAllLogs(died)
		}
		return ""
	case observers > 0 && len(declarations) > 0 && lists.All(declarations, isIsolated): // these declare every peer dead
		return ""
	case !peer.HasLog && !hasRestarted, running == nil && hasSurvived:
		return Unreachable
	case running == nil && hasRestarted, running == nil && ns.isCrashWitness(observer, at):
		return Crashed
	case !peer.hasMessageFrom(at):
		peer.recordLogGap(at)
		return ""
	}
	surplus := observer.countPeersDeclaredDead(at) - peer.countPeersDeclaredDead(at)
	isUndecidedTie := surplus == 0 && hasUnloggedObservers
	if !peerSawFailures || surplus > 0 || isUndecidedTie {
		return "" // the observer itself was paused or isolated
	}
	return Isolated
}

// hasSeenFailures reports whether n logged a dead peer or its own pause at or soon after the time.
func (n *nodeHistory) hasSeenFailures(at Time) bool {
	hasLogged := func(kind serverlog.Kind) bool {
		return len(startingBetween(n.ownMessages[kind], at-timeTolerance, at+minute)) > 0
	}
	return hasLogged(serverlog.PeerDead) || hasLogged(serverlog.ProcessPaused)
}

// hasMessageFrom reports whether n logged a message around the given time, or a later message whose
// duration reaches back to it.
func (n *nodeHistory) hasMessageFrom(at Time) bool {
	return slices.ContainsFunc(firstMessagesBetween(n.messages, at-timeTolerance, endOfTime), func(m message) bool {
		reachesBack := m.Time-m.Duration < at && m.Kind <= serverlog.ProcessPaused
		return m.Time < at+timeTolerance || reachesBack
	})
}
