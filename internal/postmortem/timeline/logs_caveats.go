package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence/serverlog"
)

// A caveat is one way in which the server logs are incomplete, such as missing lines, with all its
// occurrences. Each becomes a sentence in Timeline.Caveats.
type caveat struct {
	instances []caveatInstance
	// describe returns the text of the caveat, given the labels of one or more instances.
	describe func(labels []string) string
}

// A caveatInstance is one occurrence of a caveat: the affected time, and its description for the
// sentence.
type caveatInstance struct {
	span  Interval // zero if the caveat affects all times
	label string
}

// logCaveats lists the nodes whose logs are incomplete, by kind of caveat. Each entry is the name
// of a node, with the times if the caveat has any.
type logCaveats struct {
	goneBy                                       Time // when the last of the nodes in gone left the cluster
	missing, gone, withoutWarnings, wholeSeconds []string
	late, gaps, early                            []caveatInstance
}

func (cv *clusterView) findLogCaveats(logs []*serverlog.Log, span Window) (caveats logCaveats) {
	hasWarnings := slices.ContainsFunc(logs, func(log *serverlog.Log) bool { return log.Warnings > 0 })
	for _, node := range cv.sortedNodes {
		name := node.labelAt(endOfTime)
		suffix := func(at Time) string { return " (" + node.labelAt(at) + ")" }
		if cv.goneBy[node.ID] != 0 {
			caveats.gone = append(caveats.gone, name)
			caveats.goneBy = max(caveats.goneBy, cv.goneBy[node.ID])
		} else if !node.HasLog {
			caveats.missing = append(caveats.missing, name)
		} else if !node.processes[0].HasStart || node.logCoverageStart() > cv.logs.from+timeTolerance {
			before := Interval{To: node.logCoverageStart()}
			label := formatTimeIn(span, before.To) + suffix(before.To)
			caveats.late = append(caveats.late, caveatInstance{span: before, label: label})
		}
		for _, gap := range node.logGaps {
			if gap.To == 0 {
				label := formatTimeIn(span, gap.From) + suffix(gap.From)
				caveats.early = append(caveats.early, caveatInstance{span: gap, label: label})
			} else {
				label := formatTimeIn(span, gap.From) + " and " + formatTimeIn(span, gap.To) + suffix(gap.From)
				caveats.gaps = append(caveats.gaps, caveatInstance{span: gap, label: label})
			}
		}
		// A node without peers logs no warning, not even when it starts after a crash.
		isCalm := len(cv.sortedNodes) == 1 || hasWarnings && !cv.hadReasonToWarn(node)
		if node.warnings == 0 && node.lines >= minLinesToExpectWarning && !isCalm {
			caveats.withoutWarnings = append(caveats.withoutWarnings, name)
		}
		if !node.hasSubsecondTimes && node.lines >= minLinesToExpectWarning {
			caveats.wholeSeconds = append(caveats.wholeSeconds, name)
		}
	}
	return caveats
}

// hadReasonToWarn reports whether the log of n can be expected to contain a warning, because some
// node went down in the time that it covers. A requested shutdown of n itself does not count.
func (cv *clusterView) hadReasonToWarn(n *nodeHistory) bool {
	if !n.HasLog {
		return false
	}
	from, to := n.processes[0].FirstTime, n.processes[len(n.processes)-1].LastTime
	return slices.ContainsFunc(startingBetween(cv.downtimes, from, to+timeTolerance), func(d Downtime) bool {
		return d.node != n.ID || d.Cause != Stopped
	})
}

// missingLines returns three caveats: for the logs that lack lines in the middle, for those that
// end early, and for those that begin late.
func (d logCaveats) missingLines() []caveat {
	return []caveat{
		{instances: d.gaps, describe: func(gaps []string) string {
			return "Server log lines are missing between " + wording.JoinAnd(gaps) + mayMiss
		}},
		{instances: d.early, describe: func(ends []string) string {
			return wording.Plural(len(ends), "A server log ends", "Server logs end") + " early, at " +
				wording.JoinAnd(ends) + mayMiss
		}},
		{instances: d.late, describe: func(starts []string) string {
			return wording.Plural(len(starts), "A server log begins", "Server logs begin") + " late, at " +
				wording.JoinAnd(starts) + mayMiss
		}},
	}
}

// collectCaveats returns each way in which the logs are incomplete. span is the time of the whole
// input, which decides whether a time is printed with its date.
func (cv *clusterView) collectCaveats(logs []*serverlog.Log, span Window) []caveat {
	caveats := cv.findLogCaveats(logs, span)
	all := caveats.missingLines()
	addUntil := func(until Time, parts ...string) {
		instance := caveatInstance{span: Interval{To: until}, label: strings.Join(parts, "")}
		all = append(all, caveat{instances: []caveatInstance{instance}, describe: firstLabel})
	}
	add := func(parts ...string) { addUntil(0, parts...) }
	if slices.ContainsFunc(logs, func(log *serverlog.Log) bool { return log.Interleaved }) {
		add("Several servers wrote to one file, and their lines cannot be told apart", mayMiss,
			" Save a separate file for each server.")
	} else if count := cv.logs.unidentified.count - cv.logs.unidentified.warningOnly; count > 0 {
		add(wording.CountWithVerb(count, "server log", "does not identify its node", "do not identify their nodes"),
			mayMiss, " A longer excerpt may include the node id.")
	}
	if count := cv.logs.unidentified.warningOnly; count > 0 {
		add(wording.CountWithVerb(count, "server log", "has", "have"), " only warnings and errors", mayMiss,
			" Restate logs starts, stops and leaders at the log level info, on standard output.",
			" Check the setting log-filter, and that standard output was saved.")
	}
	if cv.logs.unidentified.count == 0 && len(caveats.missing) > 0 {
		add(wording.ListWithVerb(caveats.missing,
			"has no server log in the input: the state of the partitions that it led is unknown.",
			"have no server logs in the input: the state of the partitions that they led is unknown."))
	}
	if cv.logs.unidentified.count == 0 && len(caveats.gone) > 0 {
		addUntil(caveats.goneBy, wording.ListWithVerb(caveats.gone,
			"has no server log in the input, but was", "have no server logs in the input, but were"),
			" gone by ", formatTimeIn(span, caveats.goneBy), ": earlier outages may be missing.")
	}
	if cv.logs.unidentified.count == 0 && cv.hasOnlyJoiners {
		add("The server logs mention only nodes that joined an existing cluster", mayMiss)
	}
	if cv.logs.droppedBefore != 0 {
		add("There are too many events. Events before ", cv.logs.droppedBefore.UTC().Format(time.DateTime),
			" are omitted; pass a shorter excerpt of the server logs to see them.")
	}
	if len(cv.sortedNodes) == maxNodes {
		add("The server logs mention ", wording.Count(maxNodes, "node"), " or more: further nodes are omitted.")
	}
	logsHave := func(names []string) string {
		return wording.Plural(len(names), "The server log of ", "The server logs of ") +
			wording.ListWithVerb(names, "has", "have")
	}
	if len(caveats.wholeSeconds) > 0 {
		add(logsHave(caveats.wholeSeconds), " timestamps in whole seconds: outages under 3 s may be missing.")
	}
	if len(caveats.withoutWarnings) > 0 {
		add(logsHave(caveats.withoutWarnings),
			" no warnings, as when log levels are stripped or standard error is not saved", mayMiss)
	}
	return append(all, cv.unexplainedSilences(span))
}

func firstLabel(labels []string) string { return labels[0] }

// mayMiss is appended to a caveat if the missing evidence could have shown an outage.
const mayMiss = ": outages may be missing."

// unexplainedSilences returns a caveat for the times in which a node received no gossip from a
// peer, although neither of them is known to have been down.
func (cv *clusterView) unexplainedSilences(span Window) caveat {
	d := caveat{describe: firstLabel}
	for _, died := range cv.doubtfulDeaths {
		writer, peer := cv.node(died.Process.Node.ID), cv.node(died.Peer.ID)
		if writer.isDown(died.Time, timeTolerance) || peer.isDown(died.Time, 0) {
			continue
		}
		d.instances = append(d.instances, caveatInstance{
			span: Interval{From: died.Time - died.Duration}, // the peer may have stayed down
			label: fmt.Sprintf("The server logs do not show why a node received no gossip for %s until %s%s",
				wording.Duration(died.Duration), formatTimeIn(span, died.Time), mayMiss),
		})
	}
	return d
}

// unexplainedUnknowns returns the intervals in which the state of a partition is unknown although
// the server logs are complete. No other caveat covers these intervals, so they need one of their
// own.
func (cv *clusterView) unexplainedUnknowns(partitions []Partition) (unexplained []unavailability) {
	for _, p := range partitions {
		for _, unknown := range p.Unknown {
			isBeforeLogs := cv.beginsMidRun && unknown.From <= cv.lateLogsSince
			if cv.hasAllLogs(unknown) && firstOverlap(cv.logGaps, unknown) == nil && !isBeforeLogs {
				for _, part := range unknown.without(p.Outages) {
					unexplained = append(unexplained, unavailability{part, p.ID})
				}
			}
		}
	}
	return unexplained
}

// minLinesToExpectWarning is the length from which a log normally contains a warning, unless
// warnings were filtered out.
const minLinesToExpectWarning = 50
