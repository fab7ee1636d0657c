package timeline

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverlog"
)

// With a server log missing, the state of most partitions is unknown most of the time. That alone
// is no reason to suspect an outage. A doubt is a time in which the state of a partition is unknown
// while the cluster is disturbed, as by a node that has crashed. It ends when the partition is
// known to serve.
//
// This file finds the doubts, and decides which times of an outage are exact: a start, or an end
// that no election shows, extends through the doubts that touch it.

// maxAppendBackoff is the longest wait before the retry of a failed append. The wait doubles with
// each attempt, and reached 64 s on Restate 1.7.12 and 1.8.1.
const maxAppendBackoff = 65 * second

// findFailingWrites returns, in order, the times longer than briefDowntime in which writes kept
// failing.
func (cv *clusterView) findFailingWrites() []Interval {
	var spans []Interval
	for _, kind := range failedWriteKinds {
		for _, m := range lists.Filter(cv.logs.byKind[kind], cv.isFailedWrite) {
			spans = append(spans, Interval{From: m.Time - firstAppendWaveTimeout, To: m.LastTime + timeTolerance})
		}
	}
	return longerThanBrief(spans)
}

// findFailingProcessors returns the times in which a partition processor was failing.
func (cv *clusterView) findFailingProcessors() []Interval {
	isFailure := func(m message) bool { return m.Reason != serverlog.ReasonFastForward }
	return lists.Map(lists.Filter(cv.logs.byKind[serverlog.ProcessorFailed], isFailure), func(m message) Interval {
		return Interval{From: m.Time, To: m.LastTime + timeTolerance}
	})
}

// longerThanBrief merges spans in place, and returns the results that are longer than
// briefDowntime.
func longerThanBrief(spans []Interval) []Interval {
	return lists.Filter(sortAndMerge(spans), func(span Interval) bool { return span.length() > briefDowntime })
}

// findDisturbances returns, in order, the times in which an outage would be no surprise: for longer
// than briefDowntime, nodes were down or the cluster was in the given trouble. Each includes the
// recovery, because an append waits for its retry about as long as it has been failing.
//
// A stop on request is routine, as in a rolling restart or for a retired node. It counts only if
// the node then fails to start, or if it returns and there was other trouble meanwhile, or a long
// outage of one of the partitions.
func (cv *clusterView) findDisturbances(trouble []Interval, partitions []Partition) []Interval {
	trouble = slices.Clone(trouble)
	var restarts []Interval
	var allBack Time // when the last of restarts ended
	for _, d := range cv.downtimes {
		until := cmp.Or(max(d.To, d.ReadyTime), cv.node(d.node).RemovedBy)
		span := Interval{From: cmp.Or(d.lastAlive, d.From), To: until}
		switch {
		case d.Cause != Stopped || d.FailedStarts > 0:
			trouble = append(trouble, span)
		case d.To != 0:
			if min(allBack, span.To) > span.From+briefDowntime {
				trouble = append(trouble, span)
			}
			restarts, allBack = append(restarts, span), max(allBack, span.To)
		}
	}
	trouble = longerThanBrief(trouble)
	outages := longerThanBrief(slices.Concat(lists.Map(partitions, func(p Partition) []Interval { return p.Outages })...))
	restarts = lists.Filter(restarts, func(span Interval) bool {
		return firstOverlap(trouble, span) != nil || firstOverlap(outages, span) != nil
	})
	disturbances := sortAndMerge(append(trouble, restarts...))
	for i, span := range disturbances {
		disturbances[i].To = span.end() + min(max(span.length(), maxRecoveryTime), maxAppendBackoff)
		if disturbances[i].To > cv.logs.to {
			disturbances[i].To = 0
		}
	}
	return sortAndMerge(disturbances)
}

// applyDoubts sets partition.doubts, and extends the ends of its outages through them.
func (pa *partitionAnalyzer) applyDoubts(partition *Partition, disturbances []Interval) {
	var spans []Interval
	for _, unknown := range partition.Unknown {
		spans = append(spans, unknown.within(disturbances)...)
	}
	for _, outage := range partition.Outages {
		if outage.hasOpenEnd() {
			spans = append(spans, Interval{From: outage.To, To: zeroIfEndless(outage.endsBy)})
		}
		// An append counts as successful if no further failure is logged. A log that lacks lines
		// then proves nothing, however calm the cluster was.
		retry := Interval{From: outage.To, To: outage.To + timeTolerance}
		if outage.endsBy != 0 && firstOverlap(pa.logGaps, retry) != nil {
			spans = append(spans, pa.untilServed(Interval{From: outage.To}, partition))
		}
	}
	if len(spans) == 0 {
		return
	}
	for _, span := range sortAndMerge(append(spans, partition.Outages...)) {
		for span.From < span.end() {
			doubt := pa.untilServed(span, partition)
			partition.doubts, span.From = append(partition.doubts, doubt), doubt.end()
		}
	}
	for i := range partition.Outages {
		outage := &partition.Outages[i]
		if doubt := partition.doubtAt(outage.To); outage.endsBy != 0 && doubt != nil && doubt.end() > outage.endsBy {
			outage.endsBy, outage.AtLeast = doubt.end(), true
			partition.addUnknown(Interval{From: outage.To, To: doubt.To})
		}
	}
	partition.Unknown = sortAndMerge(partition.Unknown)
}

// untilServed returns the part of span before partition is next known to have served. The evidence
// is the exact end of one of its outages, a capture, or one of its messages.
func (pa *partitionAnalyzer) untilServed(span Interval, partition *Partition) Interval {
	end := span.end()
	for _, outage := range partition.Outages[max(0, countBefore(partition.Outages, span.From)-1):] {
		if outage.From >= end {
			break
		}
		if outage.endsBy == 0 && outage.end() > span.From {
			end = min(end, outage.end())
		}
	}
	if captures := startingBetween(pa.served, span.From+1, end); len(captures) > 0 {
		end = captures[0].Earliest
	}
	for searched := span.From; searched < end; {
		var served Time
		served, searched = pa.nextService(pa.logs.byPartition[uint32(partition.ID)], searched+1)
		end = min(end, served)
	}
	return Interval{From: span.From, To: zeroIfEndless(end)}
}

// doubtAt returns the first of the doubts of p that includes the given time, or nil.
func (p *Partition) doubtAt(at Time) *Interval {
	return firstOverlap(p.doubts, Interval{From: at, To: at})
}

// doubtsBefore returns the doubts (see the top of this file) that directly precede the outage o in the
// partitions that it affects, sorted by their start. The outage may have begun at the start of a doubt,
// and what looks like its cause may be the operator's reaction to it.
//
// The result is empty if o is brief, has a known end, and the input has enough logs to rule out a longer
// fault. These are the logs of the nodes whose failure caused o, or all logs since the doubt began.
func (t *Timeline) doubtsBefore(o *loggedOutage) (doubts outage) {
	hasLog := func(d Downtime) bool {
		return slices.ContainsFunc(t.Nodes, func(n Node) bool { return n.ID == d.node && n.HasLog })
	}
	isQuick := o.length() < briefDowntime && !o.hasOpenEnd()
	if isQuick && len(o.causes) > 0 && lists.All(o.causes, hasLog) {
		return nil
	}
	ids, since := partitionIDs(o.parts), o.From
	for _, d := range o.causes { // the time of an unobserved crash has its own bounds
		since = earlierKnown(since, d.lastAlive)
	}
	for _, p := range t.Partitions {
		doubt := p.doubtAt(o.From)
		if doubt != nil && doubt.From < since-minNotableOutage && lists.HasSorted(ids, p.ID) &&
			(!isQuick || t.logged.lacksLinesAround(*doubt)) {
			doubts = append(doubts, unavailability{*doubt, p.ID})
		}
	}
	slices.SortStableFunc(doubts, compareStartTimes)
	return doubts
}

// latestEnd returns the value for o.endsBy: the latest possible end of the outage o, or 0 if its
// end is exact. If no election shows that end, the partitions that o is not known to affect may
// have failed too, for as long as they are in doubt.
func (t *Timeline) latestEnd(o *loggedOutage) Time {
	endsBy := o.endsBy
	for _, ofPartition := range lists.GroupBy(o.parts, unavailability.partition) {
		endsBy = max(endsBy, ofPartition[len(ofPartition)-1].endsBy)
	}
	for _, s := range o.stoppages {
		endsBy = max(endsBy, s.endsBy)
	}
	if endsBy <= o.end() {
		return 0
	}
	ids := partitionIDs(o.parts)
	for _, p := range t.Partitions {
		if doubt := p.doubtAt(o.To); doubt != nil && !lists.HasSorted(ids, p.ID) {
			endsBy = max(endsBy, doubt.end())
		}
	}
	return endsBy
}

// findWorstDoubt returns the longest doubt in the selected time, followed by the doubts of other
// partitions that overlap it. The result is empty unless that doubt is longer than briefDowntime
// and than every outage, and so may hide the main event.
//
// It ignores a doubt that the times in told include. It also ignores one during which no log is
// missing, no write fails and the metadata store has a quorum: only an idle partition can have
// failed then.
func (t *Timeline) findWorstDoubt(told []Interval) outage {
	longest := briefDowntime
	for _, i := range t.Incidents {
		if i.Impact == ImpactOutage {
			longest = max(longest, i.Certain().length())
		}
	}
	failures := longerThanBrief(slices.Concat(t.logged.failingWrites, t.MetadataQuorumLosses))
	var doubts outage
	for _, p := range t.Partitions {
		var parts []Interval
		for _, doubt := range (Interval{From: t.From, To: t.To}).within(p.doubts) {
			parts = append(parts, doubt.without(p.Outages)...)
		}
		for _, doubt := range parts {
			isSuspect := t.logged.lacksLinesAround(doubt) || firstOverlap(failures, doubt) != nil
			if doubt.length() > longest && isSuspect && len(longerThanBrief(doubt.without(told))) > 0 {
				doubts = append(doubts, unavailability{doubt, p.ID})
			}
		}
	}
	slices.SortStableFunc(doubts, func(a, b unavailability) int { return cmp.Compare(b.length(), a.length()) })
	return lists.Filter(doubts, func(u unavailability) bool { return u.overlaps(doubts[0].Interval) })
}
