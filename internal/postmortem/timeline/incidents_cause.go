package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Cause classifies how a node's downtime began.
type Cause string

// The causes of a downtime.
const (
	Stopped  Cause = "stopped" // the operator stopped the node
	Crashed  Cause = "crashed"
	Exited   Cause = "exited" // the process exited by itself and logged why
	Paused   Cause = "paused"
	Isolated Cause = "isolated" // the node ran, but its peers could not reach it
	Slow     Cause = "slow"     // the node ran, and may have served, but gossip arrived too late
	// Unreachable is a node without a log that its peers could not reach. It may have been paused,
	// isolated or down.
	Unreachable Cause = "unreachable"
)

// A phrase is a verb phrase in its singular and its plural form, such as "was unreachable" and
// "were unreachable".
type phrase struct{ one, many string }

// causePhrases maps each cause to the phrase that follows the names of the nodes in an event.
var causePhrases = map[Cause]phrase{
	Stopped:     {"shut down on request", "shut down on request"},
	Crashed:     {"crashed", "crashed"},
	Exited:      {"exited", "exited"},
	Paused:      {"stalled", "stalled"},
	Isolated:    {"was isolated by a network partition", "were isolated by a network partition"},
	Slow:        {"lost contact with other nodes", "lost contact with other nodes"},
	Unreachable: {"was unreachable", "were unreachable"},
}

// phrase returns the phrase for the cause of d.
func (d *Downtime) phrase() phrase {
	return causePhrases[d.Cause].followedBy(wording.If(d.mayHaveHung, " or became unresponsive"))
}

// followedBy returns p with suffix appended to both forms.
func (p phrase) followedBy(suffix string) phrase { return phrase{p.one + suffix, p.many + suffix} }

// joinEffects joins two effect descriptions with a semicolon. Either may be empty.
func joinEffects(effect, other string) string { return strings.Trim(effect+"; "+other, "; ") }

// ProcessSurvives reports whether the node's process may have continued after a downtime with this
// cause, without a restart.
func (c Cause) ProcessSurvives() bool {
	return c == Paused || c == Isolated || c == Slow || c == Unreachable
}

// mayCauseOutage reports whether the event is of a kind that describeCause can present as the cause
// of an outage, such as a failed start or a broken link.
func (e Event) mayCauseOutage() bool {
	kinds := []string{kindStartFailed, kindBrokenLink, kindNoSpareLogServer, kindMigration}
	return e.reason.IsRejectedWrite() || slices.Contains(kinds, e.Kind) && !e.reason.IsContention()
}

// describeCause returns a sentence, without a final period, that states the cause of the given
// outage. suspects are the events for which mayCauseOutage is true.
func (t *Timeline) describeCause(worst *loggedOutage, suspects []Event) string {
	span, downtimes := worst.Interval, worst.causes
	wereNodesBackSoon := lists.All(downtimes, func(d Downtime) bool { return d.length() <= briefDowntime })
	for _, e := range suspects {
		failsPermanently := e.reason == serverlog.ReasonAheadOfLog && span.end() > e.Time+briefDowntime
		keepsFailing := e.Kind == kindStartFailed && e.LastTime-e.Time >= briefDowntime && wereNodesBackSoon
		switch {
		case e.Node != 0 || !span.overlaps(e.span()) || !worst.isConcernedBy(&e):
		// The errors in the following cases keep an outage going, whatever began it.
		case keepsFailing && len(e.Partitions) == 0:
			return e.Description // it begins with the name of a server
		case keepsFailing && len(downtimes) > 0, failsPermanently && len(downtimes) > 0:
			return t.describeNodeFailures(downtimes, span.From) + ", and " + e.Description
		case failsPermanently, keepsFailing, e.reason.IsRejectedWrite():
			return wording.Capitalize(e.Description)
		}
	}
	cause := t.describeTrigger(worst, suspects)
	failed := slices.IndexFunc(downtimes, func(d Downtime) bool {
		return d.FailedStarts > 0 && d.FirstFailedStart < span.end()
	})
	switch migration := worst.findCause(suspects, kindMigration, span); {
	case migration != nil:
		hasOtherTrigger := len(downtimes) > 0 || migration.Time > span.From
		cause += wording.If(hasOtherTrigger, ", and the migration to Restate 1.8 followed")
	case failed >= 0 && worst.isTotal():
		cause += ", and " + wording.If(len(downtimes) > 1, downtimes[failed].name+" ") + "then failed to start"
	case len(t.Nodes) == 1, worst.beginsWithAllNodes(): // neither a quorum nor a spare would have helped
	case len(startingNear(t.MetadataQuorumLosses, span.From)) > 0:
		lostAt := startingNear(t.MetadataQuorumLosses, span.From)[0].From
		for _, d := range startingBetween(downtimes, lostAt, lostAt+1) { // the trigger names only one kind of failure
			cause += wording.If(d.Cause != nearestCause(downtimes, span.From), ", "+d.name+" "+d.phrase().one)
		}
		cause += t.describeVotersDown(lostAt, downtimes) + ", and the metadata store lost its quorum"
	case worst.findCause(suspects, kindNoSpareLogServer, Interval{From: span.From - 5*minute, To: span.From}) != nil:
		cause += ", and there was no spare log server"
	}
	return cause
}

// describeTrigger returns a clause that states what began the given outage, such as "n1 crashed".
// suspects is as for describeCause.
func (t *Timeline) describeTrigger(worst *loggedOutage, suspects []Event) string {
	span, downtimes := worst.Interval, worst.causes
	brokenLink := worst.findCause(suspects, kindBrokenLink, Interval{From: span.From, To: span.From + timeTolerance})
	switch {
	case len(downtimes) > 0:
		return t.describeNodeFailures(downtimes, span.From)
	case len(startingNear(worst.stoppages, span.From)) > 0:
		return "Most nodes were already down when the server logs began"
	case brokenLink != nil:
		return brokenLink.Description
	case len(worst.parts) > 1 && span.wait == waitForSegment:
		return "Their logs could not get a new segment"
	case len(worst.parts) > 1 && span.wait == waitForRetry:
		return "One log after another was waiting to retry a failed append"
	case span.beginsWithLeader && span.wait != waitForCampaign: // the name of a node must not be capitalized
		return span.Explanation
	}
	return wording.Capitalize(span.Explanation)
}

// findCause returns the first event in suspects that has the given kind, overlaps the given
// interval, and is relevant to the outage o. It returns nil if there is none.
func (o *loggedOutage) findCause(suspects []Event, kind string, during Interval) *Event {
	for i := range suspects {
		if e := &suspects[i]; e.Kind == kind && during.overlaps(e.span()) && o.isConcernedBy(e) {
			return e
		}
	}
	return nil
}

// describeNodeFailures describes the downtimes that began an outage. It considers those in near
// that have the same cause as the one closest to the given time, and states whether the nodes
// failed together or in sequence.
func (t *Timeline) describeNodeFailures(near []Downtime, at Time) string {
	cause := nearestCause(near, at)
	var failures nodeFailures
	for _, downtime := range near {
		if downtime.Cause == cause && !failures.hasNode(downtime.name) {
			failures = append(failures, downtime)
		}
	}
	what := failures[max(0, slices.IndexFunc(failures, func(d Downtime) bool { return d.mayHaveHung }))].phrase()
	verb := what.many
	if len(failures) > 1 && !failures.areSequential() {
		const maxNamed = 3 // the events have all names
		if len(failures) > maxNamed {
			return wording.Count(len(failures), "node") + " " + verb + failures.describeSpread()
		}
		return wording.JoinAnd(lists.SortedUnion(failures.names())) + " " + verb + failures.describeSpread()
	}
	failures, meanwhile := t.withPrecedingRestarts(failures)
	last := failures[len(failures)-1]
	if len(failures) == 1 {
		// After failed starts, the reason belongs to them and not to the first failure.
		reason := wording.If(last.FailedStarts == 0, reasonSuffix(last.Reason, last.QuotedFrom))
		return last.name + " " + what.one + meanwhile + reason
	}
	until := last.From
	if cause == Stopped && last.To != 0 {
		verb = "were restarted"
		until = last.To
	}
	within := wording.Duration(until - failures[0].From)
	return wording.JoinAnd(failures.names()) + " " + verb + " one after another within " + within
}

// nearestCause returns the cause of the downtime in near that began closest to the given time.
func nearestCause(near []Downtime, at Time) Cause {
	byDistance := func(x, y Downtime) int { return cmp.Compare((x.From - at).Abs(), (y.From - at).Abs()) }
	return slices.MinFunc(near, byDistance).Cause
}

// nodeFailures are downtimes of different nodes with the same cause, in chronological order.
type nodeFailures []Downtime

func (f nodeFailures) names() []string {
	return lists.Map(f, func(d Downtime) string { return d.name })
}

func (f nodeFailures) hasNode(name string) bool {
	return slices.ContainsFunc(f, func(d Downtime) bool { return d.name == name })
}

// describeSpread returns how far apart the nodes failed, as " within 10 s" or " at the same time".
func (f nodeFailures) describeSpread() string {
	spread := f[len(f)-1].From - f[0].From
	if spread > timeTolerance && !slices.ContainsFunc(f, func(d Downtime) bool { return d.AtLeast }) {
		return " within " + wording.Duration(spread)
	}
	return " at the same time"
}

// areSequential reports whether a node failed more than a second after the first, when the first or
// the previous node had already returned.
func (f nodeFailures) areSequential() bool {
	for i := 1; i < len(f); i++ {
		first, previous, current := f[0], f[i-1], f[i]
		if !current.AtLeast && current.From-first.From > second && min(first.end(), previous.end()) <= current.From {
			return true
		}
	}
	return false
}

// withPrecedingRestarts looks for nodes that the operator restarted just before the given failures.
// If the failures continue a rolling restart, extended begins with the downtimes of those nodes,
// and otherwise it equals failures. If another restart was still in progress at the last failure,
// meanwhile is a phrase such as " while n2 restarted". Otherwise it is "".
func (t *Timeline) withPrecedingRestarts(failures nodeFailures) (extended nodeFailures, meanwhile string) {
	last := failures[len(failures)-1]
	earlier := t.logged.downtimes[:countBefore(t.logged.downtimes, failures[0].From)]
	for _, downtime := range slices.Backward(earlier) {
		first := failures[0]
		if first.From-downtime.From > briefDowntime {
			break
		}
		if downtime.Cause != Stopped || downtime.To == 0 || failures.hasNode(downtime.name) {
			continue
		}
		if first.Cause == Stopped && first.From-downtime.To <= timeTolerance {
			failures = slices.Insert(failures, 0, downtime)
		} else if downtime.To > last.From && downtime.length() <= briefDowntime {
			meanwhile = " while " + downtime.name + " restarted"
		}
	}
	return failures, meanwhile
}
