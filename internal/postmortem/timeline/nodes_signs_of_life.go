package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/evidence/serverlog"
)

// A signOfLife is evidence that a process of a node was running at some time within a window. It
// ends a downtime if no log contains the start of that process, as after a log rotation.
type signOfLife struct {
	Window
	node *nodeHistory
	// isWork is false if the process only wrote a line, and so may never have become ready.
	isWork bool
}

// startTime returns the time at which the sign takes effect.
func (s signOfLife) startTime() Time { return s.Latest }

// findSignsOfLife returns the signs of life of all nodes, in order.
func (ns *nodeStates) findSignsOfLife() (signs []signOfLife) {
	for _, n := range ns.sortedNodes {
		for _, p := range n.processes {
			if !p.HasStart && !p.IsJoining() && n.lastExitBefore(p.FirstTime) != 0 {
				signs = append(signs, signOfLife{Window: exactly(p.FirstTime), node: n})
			}
		}
		for _, m := range n.messages {
			if m.Kind.IsPartitionWork() {
				signs = append(signs, signOfLife{Window: exactly(m.Time), node: n, isWork: true})
			}
		}
	}
	for _, r := range ns.rosters {
		for _, id := range r.alive {
			// The clock of a capture is not that of the node, so a logged start nearby takes
			// precedence.
			n := ns.node(id)
			starts := startingBetween(n.ownMessages[serverlog.ServerStarting], r.taken.Earliest, r.taken.Latest+minute)
			if r.taken.isBounded() && len(starts) == 0 {
				signs = append(signs, signOfLife{Window: r.taken, node: n, isWork: true})
			}
		}
	}
	slices.SortStableFunc(signs, compareStartTimes)
	return signs
}

// lastExitBefore considers the last process of n that began before the given time. It returns the
// time at which that process exited, if its log shows an exit before the given time, and otherwise
// 0.
func (n *nodeHistory) lastExitBefore(at Time) Time {
	if i := countBefore(n.processes, at); i > 0 && n.processes[i-1].HasExited && n.processes[i-1].LastTime < at {
		return n.processes[i-1].LastTime
	}
	return 0
}

// applySignsOfLife calls endDowntime for each of the sorted signs up to the time until, and returns
// the remaining signs.
func applySignsOfLife(signs []signOfLife, until Time) []signOfLife {
	for ; len(signs) > 0 && signs[0].Latest <= until; signs = signs[1:] {
		signs[0].endDowntime()
	}
	return signs
}

// endDowntime ends the current downtime of the sign's node, unless the sign may still come from the
// process that was shutting down. It ignores downtimes that a process can survive, such as a pause.
func (s signOfLife) endDowntime() {
	d := s.node.lastDowntime(endOfTime)
	if d == nil || d.Cause.ProcessSurvives() {
		return
	}
	if d.To == 0 && s.node.isPastShutdown(d, s.Earliest) {
		d.To, d.runningBy = s.Latest, s.Latest
	}
	if d.runningBy != 0 && d.To != 0 && s.isWork {
		d.ReadyTime = cmp.Or(d.ReadyTime, s.Latest)
	}
}

// isPastShutdown reports whether the process of n whose shutdown or crash began the downtime d was
// certainly gone at the given time. A sign of life at that time must then come from a new process.
func (n *nodeHistory) isPastShutdown(d *Downtime, at Time) bool {
	if p := n.processAt(at); p != nil && p.HasExited && p.FirstTime <= d.From && d.Cause != Crashed {
		return false
	}
	return n.lastExitBefore(at) >= d.From || at > d.From+serverlog.MaxWindDown
}

// recordBlockedStart handles the fatal error of a process that could not start because another
// process was in its way, for example on its port. That counts as a failed start if n is already
// down, but it never begins a downtime.
func (n *nodeHistory) recordBlockedStart(failure message) {
	if d := n.lastDowntime(endOfTime); d != nil && d.To == 0 && !d.Cause.ProcessSurvives() {
		d.recordFailedStart(failure.Time)
		d.recordReason(failure)
		return
	}
	// The port may be held by any program, and not by a running process of n. So if n never logs
	// again, it may have crashed, and its state after the end of its log is unknown.
	if n.HasLog && failure.Reason == serverlog.ReasonAddressInUse {
		if logEnd := n.processes[len(n.processes)-1].LastTime; logEnd < failure.Time {
			n.logGaps = append(n.logGaps, Interval{From: logEnd})
		}
	}
}

// hasFailedStartAt reports whether a downtime of n counts a failed start at the given time.
func (n *nodeHistory) hasFailedStartAt(at Time) bool {
	d := n.lastDowntime(at)
	return d != nil && d.FailedStarts > 0 && d.FirstFailedStart <= at && at < d.end()
}
