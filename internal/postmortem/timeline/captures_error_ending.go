package timeline

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// An Ending says whether and how an error ended.
type Ending string

// The values of Ending.
const (
	Ongoing     Ending = "ongoing"   // no later capture has the evidence to show an end
	Undecided   Ending = "undecided" // no longer reported, but without evidence of a repair
	Trimmed     Ending = "trimmed"
	SealedEmpty Ending = "sealed-empty" // some segments were replaced, so records may be lost
	Downgraded  Ending = "downgraded"   // still reported, as a warning or a note
	Resolved    Ending = "resolved"     // in any other way
)

// addSealedSegments checks whether diff shows that further segments of the error p were sealed as
// empty, which may lose records. If so, it adds them to p.sealed and p.SealedEmpty, and returns an
// event. Otherwise it returns nil.
func (p *ErrorPeriod) addSealedSegments(diff *step) []Event {
	change := diff.change(p, statediff.FindingSealedEmpty)
	if change == nil {
		return nil
	}
	added := change.Affected.Without(p.sealed)
	if added.IsZero() {
		return nil
	}
	p.sealed = lint.Union(p.sealed, added)
	p.SealedEmpty = p.sealed.Len()
	e := p.newEvent(diff.window(), kindSealedEmpty, added.String()+" sealed as empty, not trimmed: records may be lost")
	return []Event{e}
}

// end handles an open error that is missing from the current observation, now. If that observation
// proves that the error is over, end closes the period and returns an "error ended" event.
// Otherwise it returns nil, and may mark the period as Undecided. changes are the events of the
// other changes in the observation, which may explain the end.
func (h *historian) end(period *ErrorPeriod, now *observation, changes []Event) []Event {
	captures := pair{period.last, now}
	doubts := lists.Map(period.sightings, func(o *observation) statediff.Doubt {
		return h.step(o, now).doubtAboutEnd(period)
	})
	isTrimmed := h.showsTrimmed(now, period.lastSegments)
	// No rule looks for an error that only a comparison shows, so a trim is enough to end it.
	isEndedByTrim := isTrimmed && period.baseline != nil
	if !slices.Contains(doubts, statediff.NoDoubt) && !isEndedByTrim {
		// The error stays Ongoing if its disappearance was to be expected: an export lacks what only full
		// captures showed, and a capture with older metadata lacks a newer error.
		isExpected := doubts[0] == statediff.DoubtContinuity ||
			now.showsLessThan(period.sightings[0]) && !doubts[0].HidesAbsence()
		if period.Ending == Ongoing && !isExpected {
			period.Ending = Undecided
			period.Resolution = doubts[0].Clause()
			period.doubt = doubts[0]
			period.vanished = captures.window()
		}
		return nil
	}
	if period.Ending == Undecided {
		changes = nil // the repair may lie in an earlier step
	}
	period.Ended = captures.findingsWindow()
	isMemberBack := period.isAboutMember && !isTrimmed && now.hasRegularMember(period, period.lastSegments)
	if isMemberBack && period.Ending == Ongoing {
		period.Ended = captures.nodesWindow()
	}
	period.setEnding(captures, changes, isTrimmed)
	period.release()
	delete(h.open, period.Fingerprint)
	h.hasEnded[period.Fingerprint] = true
	return []Event{period.newEvent(period.Ended, kindErrorEnded, "error ended: "+period.Resolution)}
}

// showsTrimmed reports whether segments is not empty, and all of them are known to be trimmed: each
// has either left its log's chain in now, or was below the trim point in some capture.
func (h *historian) showsTrimmed(now *observation, segments lint.Set) bool {
	rest := segments.Without(h.trimmed)
	if rest.IsZero() {
		return !segments.IsZero()
	}
	return now.hasTrimmed(rest)
}

// dateTrim updates untrimmedAt and firstTrimAfter from the last capture that shows the error. A
// trimmed segment can stay in its chain. So a capture proves that a segment is untrimmed only if
// the segment is open, or if a log server reported the trim point.
func (p *ErrorPeriod) dateTrim() {
	if p.lastSegments.IsZero() {
		return
	}
	chains := p.last.state.Chains
	isReported := func(r lint.Range) bool {
		log := chains[r.Log]
		return log != nil && log.TrimPoint.Report != nil && uint32(log.TrimPoint.Report.Loglet.Index()) <= r.Last
	}
	if p.last.hasOpen(p.lastSegments) || slices.ContainsFunc(p.lastSegments.Ranges, isReported) {
		p.untrimmedAt = p.last.taken.Earliest
	}
	for _, ranges := range lists.GroupBy(p.segments.Ranges, func(r lint.Range) cluster.LogID { return r.Log }) {
		oldest := cluster.NewLogletID(ranges[0].Log, cluster.SegmentIndex(ranges[0].First))
		if hasSegment(p.lastSegments, oldest) {
			p.firstTrimAfter = p.last.taken.Earliest
			break
		}
	}
}

// setEnding sets p.Ending and p.Resolution for an error whose end the second of the given captures
// shows. isTrimmed is true if a trim ended the error. In that case setEnding also adjusts p.Ended,
// because the trim may have happened even before the first of the two captures.
func (p *ErrorPeriod) setEnding(captures pair, changes []Event, isTrimmed bool) {
	if isTrimmed {
		p.dateTrim()
		p.Ended.Earliest = p.untrimmedAt
		if captures.after.hasTrimmed(p.lastSegments) {
			p.Ended.Earliest = max(p.untrimmedAt, p.firstTrimAfter)
		}
		p.Ended = between(p.Ended, p.Ended)
		p.unproven = max(0, p.Ended.Earliest-p.untrimmedAt)
	}
	downgraded := captures.after.findingOf(p)
	switch {
	case p.SealedEmpty > 0:
		p.Ending = SealedEmpty
		p.Resolution = "no segment is affected any more, but not all were trimmed"
	case captures.after.hasTrimmed(p.segments), isTrimmed && downgraded == nil:
		count := p.segments.Len()
		p.Ending = Trimmed
		last := wording.Plural(count, "the segment", "the last of "+wording.Count(count, "segment"))
		p.Resolution = last + p.describeTrim(captures)
	case isTrimmed && p.isAboutMember:
		p.Ending = Downgraded
		p.Resolution = "only trimmed segments list it"
	case downgraded != nil:
		p.Ending = Downgraded
		p.Resolution = fmt.Sprintf("now a %v (%s)", downgraded.Severity, downgraded.Title())
	default:
		p.Ending = Resolved
		p.Resolution = "resolved" + wording.Parenthesize(strings.Join(markKeyChanges(changes, p.isOfSameNode), "; "))
	}
}

// describeTrim returns the verb phrase, such as " was trimmed", that follows "the last of 6
// segments" in the resolution of an error. A trimmed segment can stay in its chain for minutes, so
// the time at which it left the chain dates its trim only if a capture proves that it was needed
// until then.
func (p *ErrorPeriod) describeTrim(captures pair) string {
	hasOpen := captures.before.hasOpen(p.segments)
	isTrimDated := p.untrimmedAt != 0 && p.Ended.Earliest <= p.untrimmedAt
	switch {
	case isTrimDated || !captures.after.hasTrimmed(p.lastSegments):
		return " was trimmed" + wording.If(hasOpen, ", unless an open one was sealed as empty, which can lose records")
	case hasOpen:
		return " left the metadata, but an open one may have been sealed as empty, which can lose records"
	// A capture within the reported time of the end still lists the segment.
	case p.Ended.Earliest < captures.before.taken.Earliest:
		return " was trimmed (or earlier: exports show a trim late)"
	}
	return " left the metadata (its trim may be earlier)"
}

// describeEnding returns sentences that state how the error ended, or why its end is undecided. It
// returns "" for an ongoing error.
func (p *ErrorPeriod) describeEnding() string {
	mayHaveReturned := p.Ending == Undecided &&
		(p.doubt == statediff.DoubtIDRegisteredAgain || p.doubt == statediff.DoubtCopies)
	return wording.If(p.Resolution != "", wording.Capitalize(p.Resolution)+".") +
		wording.If(mayHaveReturned, " "+statediff.ReturnedDiskCaveat) +
		wording.If(p.Ending == Undecided && p.doubt == statediff.DoubtSnapshot, " They "+statediff.SnapshotBan)
}

// doubtAboutEnd returns the reason why the later capture of s does not prove that the error p has
// ended, or statediff.NoDoubt.
func (s *step) doubtAboutEnd(p *ErrorPeriod) statediff.Doubt {
	changes := s.findings[p.Fingerprint]
	if len(changes) == 0 && s.after.findingOf(p) == nil { // no rule looked for it
		return statediff.DoubtEvidence
	}
	return statediff.DoubtAboutError(changes)
}

// hasTrimmed reports whether all the given segments have been trimmed from the log metadata in o,
// so that their logs begin with later segments. It returns false for an empty set.
func (o *observation) hasTrimmed(segments lint.Set) bool {
	return !segments.IsZero() && lists.All(segments.Ranges, func(r lint.Range) bool {
		log := o.state.Chains[r.Log]
		return log != nil && log.Head() != nil && uint32(log.Head().Index) > r.Last
	})
}

// hasOpen reports whether o shows one of the given segments as open, and with an absent node in its
// nodeset.
func (o *observation) hasOpen(segments lint.Set) bool {
	for id := range o.state.OpenSegments {
		if hasSegment(segments, id) {
			return true
		}
	}
	return false
}
