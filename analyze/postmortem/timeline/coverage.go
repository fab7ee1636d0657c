package timeline

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// findLogCoverage determines when a node may have run that no log covers. Call it after
// findDowntimes.
func (b *builder) findLogCoverage() {
	for _, node := range b.sortedNodes {
		if node.HasLog {
			b.beginsMidRun = b.beginsMidRun || !node.processes[0].HasStart
			b.lateLogsSince = max(b.lateLogsSince, node.logCoverageStart())
			continue
		}
		node.goneBy = b.departureOf(node)
		span := Interval{From: node.earliestStart(), To: max(0, node.goneBy-1)}
		b.unlogged = append(b.unlogged, span)
		b.allLogsSince = max(b.allLogsSince, span.end())
	}
	// A log without a node id may be that of a node that has left. Otherwise its writer may still
	// run.
	mayBeWriter := func(n *nodeHistory) bool { return n.goneBy != 0 && b.unidentifiedUntil <= n.goneBy+episodeGap }
	if b.unidentifiedLogs > 0 && !slices.ContainsFunc(b.sortedNodes, mayBeWriter) {
		b.lateLogsSince = endOfTime
	}
	if b.lateLogsSince != 0 {
		b.unlogged = append(b.unlogged, Interval{To: b.lateLogsSince + timeTolerance - 1})
	}
	b.unlogged = mergeOverlapping(b.unlogged)
	b.allLogsSince = max(b.allLogsSince, b.lateLogsSince)
	b.findInitialRestarts()
	b.hasLateLogs = b.lateLogsSince > b.From+timeTolerance
	b.logsCoverStart = b.allLogsSince <= b.From+timeTolerance
}

// findInitialRestarts sets beginsWithRestart and unloggedRestart.
func (b *builder) findInitialRestarts() {
	for _, n := range b.sortedNodes {
		if !n.HasLog || !n.processes[0].HasStart || !n.processes[0].isRestart() {
			continue
		}
		b.beginsWithRestart = true
		if at := n.processes[0].FirstTime; n.lastDowntime(at) == nil {
			b.unloggedRestart = min(cmp.Or(b.unloggedRestart, at), at)
		}
	}
}

// hasAllLogs reports whether the input has the log of each node that may have run during span.
func (t *Timeline) hasAllLogs(span Interval) bool {
	return t.logsCoverStart || firstOverlap(t.unlogged, span) == nil
}

// earliestStart returns a time before which n, which has no log, did not run, or 0. That is known
// if the first message about n is from a peer that had been running, and sees its first generation
// appear.
func (n *nodeHistory) earliestStart() Time {
	alive := n.peerMessages[serverlog.PeerAlive]
	if len(alive) == 0 || alive[0].Peer.Generation != 1 {
		return 0
	}
	since := alive[0].Time - alive[0].Duration - briefDowntime
	for _, messages := range n.peerMessages {
		if messages[0].Time < alive[0].Time-alive[0].Duration {
			return 0
		}
	}
	if !alive[0].Process.HasStart || since < alive[0].Process.FirstTime {
		return 0
	}
	return since
}

// departureOf returns when a node without a log had left permanently, or 0 if it may still run. If
// the logs are those of a minority, the node may be running where their writers cannot see it. A
// node whose gossip is only late still runs.
func (b *builder) departureOf(node *nodeHistory) Time {
	last := node.lastDowntime(endOfTime)
	if last == nil || last.To != 0 {
		return node.RemovedBy
	}
	if node.RemovedBy != 0 || last.Cause != Slow && b.hasLogsOfMajority() {
		return last.From
	}
	return 0
}

// hasLogsOfMajority reports whether most of the latest members of the metadata cluster have a log.
// If the logs name no members, as with an external store, all nodes count that did not shut down
// permanently.
func (b *builder) hasLogsOfMajority() bool {
	members := lists.Filter(b.sortedNodes, func(n *nodeHistory) bool {
		return !n.isDown(b.To, 0) || n.lastDowntime(b.To).Cause != Stopped
	})
	if changed := b.byKind[serverlog.MetadataMembersChanged]; len(changed) > 0 {
		members = lists.Map(changed[len(changed)-1].Nodes, b.node)
	}
	return len(lists.Filter(members, func(n *nodeHistory) bool { return n.HasLog })) >= cluster.Majority(len(members))
}
