package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// An Incident is one thing that went wrong, with one impact and one cause. It is one of these:
//   - an outage;
//   - an error that no other error explains;
//   - a risk to data that no error reports, but the health of a capture or a server log shows;
//   - a return to older metadata, or the replacement of the cluster by another.
//
// Its Ending is Ongoing if the newest input shows the incident, and Resolved if the input shows its
// end. Otherwise it is Undecided, and LastSeen is the last time at which the input shows it.
type Incident struct {
	Period
	// Nodes are the nodes that caused the incident, and Partitions those that it affected. Both are
	// sorted, and empty if they are unknown.
	Nodes      []cluster.NodeID      `json:"nodes,omitempty"`
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// Errors lists the fingerprints of the errors that are a symptom, a cause or an effect of the
	// incident.
	Errors []string `json:"errors,omitempty"`
	// UndoneAt is the time of the earliest known event that a restore erased, or 0. The backup was
	// made before that time, so acknowledged writes may be lost at least since then.
	UndoneAt Time `json:"undone_at,omitzero"`

	errors []*ErrorPeriod // the periods of Errors, the most relevant first
	// symptom, if it is not empty, replaces Title in the headline. why states the cause in complete
	// sentences, and follows the symptom. details are the sentences below the headline.
	symptom, why, details string
	briefWhy              string // see Summary
	// subject names the partitions of an outage, and trigger the failure of nodes that began it.
	subject, trigger string
	firstTitle       string           // Title without Period.laterTitle, if the incident has that second stage
	resolution       string           // ErrorPeriod.Resolution, if the incident is a single error
	logged           *loggedOutage    // what the server logs show of an outage, or nil
	down             []cluster.NodeID // the nodes that were down when an outage was last seen
	// causes are the errors of the captures that explain an outage, apart from dead nodes.
	causes []*ErrorPeriod
	// remaining are the partitions that were unavailable in the last capture that shows an outage.
	remaining []cluster.PartitionID
	// firstExtent is the number of Partitions in the first capture that shows an outage.
	firstExtent int
	// restarted are the nodes that, according to the captures, restarted between the previous capture
	// with an outage and this one. If the list is not empty, it also contains anyNode.
	restarted []cluster.NodeID
	// run identifies a sequence of captured outages: two outages have the same run if no capture
	// between them showed a recovery. It is 0 for an outage that only the server logs show.
	run int
	// hasLastingCause is true for an outage that a restart cannot end: it is evident from the metadata
	// alone, or replicas are ahead of their logs.
	hasLastingCause bool
	// isLostDisk is true for a result of findLostDisks.
	isLostDisk bool
	// precedesSelection is true if the incident was last seen before the selected time.
	precedesSelection bool
	// isOvertaken is true for a logged outage that was last seen before another outage or a restore began.
	isOvertaken bool
	// discontinuity is the restore or the replacement with which the incident began, or nil.
	discontinuity *discontinuity
}

// narrowAndListIncidents returns the incidents of all sources, the worst first. It omits those that
// affect only partitions outside selection.
//
// As a side effect, it narrows the times of t.Errors and of the captured outages to the times in
// the server logs. See narrowAndJoinOutages.
func (t *Timeline) narrowAndListIncidents(selection Selection) []*Incident {
	incidents := slices.Concat(
		t.narrowAndJoinOutages(selection),
		errorIncidents(t.Errors),
		discontinuityIncidents(t.captured.discontinuities),
		lists.Map(t.captured.risks, func(risk *Incident) *Incident { return new(*risk) }),
	)
	incidents = addLoggedLosses(incidents, t.Events, t.captured.intact)
	incidents = addLostDisks(incidents, t.logged.lostDisks)
	incidents = slices.DeleteFunc(incidents, func(i *Incident) bool { return selection.excludesAll(i.Partitions) })
	for _, incident := range incidents {
		if incident.Ending == Ongoing && incident.Impact != ImpactOtherCluster && t.hasInputAfter(&incident.Period) {
			incident.Ending = Undecided
		}
		incident.Errors = lists.Map(incident.errors, func(p *ErrorPeriod) string { return p.Fingerprint })
	}
	sortWorstFirst(incidents)
	return incidents
}

// sortErrors sorts errors in place, in the order of the first incident that includes each error.
// Ties are broken by compareErrors.
func sortErrors(errors []*ErrorPeriod, incidents []*Incident) {
	weight := make(map[*ErrorPeriod]int)
	for i, incident := range slices.Backward(incidents) {
		for _, period := range incident.errors {
			weight[period] = len(incidents) - i
		}
	}
	slices.SortStableFunc(errors, func(a, b *ErrorPeriod) int {
		return cmp.Or(cmp.Compare(weight[b], weight[a]), compareErrors(a, b))
	})
}

// sameMoment is the largest difference in time at which two inputs still count as showing the same
// state. A full capture takes about that long.
const sameMoment = 10 * second

// hasInputAfter reports whether some capture or server log is newer than the last input that shows
// p. If so, p is not known to be ongoing.
//
// For an outage, the input of a cluster that may have replaced this one counts too. After a
// replacement, the servers write only about the new cluster. So an outage at the end of the old
// cluster's server logs need not be ongoing.
func (t *Timeline) hasInputAfter(p *Period) bool {
	if p.Impact == ImpactOutage && p.LastSeen != 0 && t.succeededAt > p.LastSeen {
		return true
	}
	if p.seen.Latest == 0 || t.captured.newest == 0 { // only the order of the captures is known
		return p.lastCapture != 0 && p.lastCapture < t.Captures.Count
	}
	return t.captured.newest > p.LastSeen+sameMoment || t.To > max(p.LastSeen+sameMoment, p.seen.Latest)
}

// errorIncidents returns an incident for each error that is neither a part of an outage nor the
// effect of another error.
func errorIncidents(errors []*ErrorPeriod) []*Incident {
	return lists.Map(lists.Filter(errors, func(p *ErrorPeriod) bool { return p.standsAlone }), (*ErrorPeriod).newIncident)
}

// newIncident returns the incident that consists of the error p and its effects.
func (p *ErrorPeriod) newIncident() *Incident {
	incident := &Incident{Period: p.Period, Partitions: p.partitions, details: p.describeEnding()}
	incident.errors, incident.resolution = append([]*ErrorPeriod{p}, p.effects...), p.Resolution
	incident.firstTitle = p.Title
	incident.Title += wording.If(p.laterTitle != "", ". Later: "+p.laterTitle)
	if p.Node != 0 {
		incident.Nodes = []cluster.NodeID{p.nodeID()}
	}
	if p.HasEnded() {
		incident.Ending = Resolved
	}
	if p.Impact == ImpactOutage { // the error has outlasted its outage
		incident.Impact = ImpactOther
	}
	// Blame the member only for a loss among its effects. Another loss at the same time may have
	// another cause.
	if p.isAboutMember {
		incident.RecordsLost = slices.ContainsFunc(p.effects, func(e *ErrorPeriod) bool { return e.RecordsLost })
	}
	return incident
}

// addLoggedLosses returns incidents, extended by the possible losses of records that the server
// logs show: the events in which a replica was ahead of its log. Such an event is merged into an
// incident in which the captures show the same loss, or else becomes a new incident.
//
// Server logs do not show a repair, so only a later capture without a risk to data can end a new
// incident. intact lists the times of such captures.
func addLoggedLosses(incidents []*Incident, events []Event, intact []Window) []*Incident {
	risks := lists.Filter(incidents, func(i *Incident) bool { return i.Impact == ImpactData && i.isLoss })
	for _, e := range lists.Filter(events, func(e Event) bool { return e.reason == serverlog.ReasonAheadOfLog }) {
		loss := lists.FindFirst(risks, func(i *Incident) bool {
			return i.possible().contains(e.Time) && intersects(i.Partitions, e.Partitions)
		})
		if loss == nil {
			loss = &Incident{Period: Period{Impact: ImpactData, Ending: Undecided, isLoss: true}}
			loss.Partitions = e.Partitions
			loss.Title = wording.Capitalize(wording.NounWithIDs("partition", e.Partitions)) +
				" may have lost records that replicas had applied"
			loss.endBy(intact, e.LastTime)
			risks = append(risks, loss)
			incidents = append(incidents, loss)
		}
		loss.Began.Latest = min(loss.Began.interval().end(), e.Time)
		loss.LastSeen = max(loss.LastSeen, e.LastTime)
	}
	return incidents
}

// addLostDisks merges two lists of incidents, and returns the result. lostDisks come from the
// server logs: in each of them, a node started without its data. incidents are those found so far.
//
// The captures may already have shown the same event, as an incident in which data was at risk on
// the same node at the same time. In that case, the time in the server log only makes the beginning
// of that incident more precise. But if the captures show the removal of the node, and it may have
// followed the loss, the incident gets both as stages. Every other element of lostDisks is appended.
func addLostDisks(incidents []*Incident, lostDisks []Incident) []*Incident {
	captured := lists.Filter(incidents, func(i *Incident) bool { return i.Impact == ImpactData })
	for _, lost := range lostDisks {
		same := lists.FindFirst(captured, func(i *Incident) bool {
			logged := Interval{From: lost.Began.Latest, To: lost.LastSeen + timeTolerance}
			return intersects(i.Nodes, lost.Nodes) && i.possible().interval().overlaps(logged)
		})
		switch {
		case same == nil:
			incidents = append(incidents, &lost)
		case len(same.errors) > 0 && same.errors[0].isAboutMember && same.Began.Latest >= lost.Began.Latest:
			same.firstTitle, same.laterTitle, same.changed = lost.Title, same.Title, same.Began
			same.Title, same.Began = lost.Title+". Later: "+same.Title, lost.Began
		default:
			same.Began = same.Began.narrowedTo(Window{Latest: lost.Began.Latest})
		}
	}
	return incidents
}

// endBy marks the incident as Resolved if one of the given healthy captures began after lastSeen.
// The end then lies between lastSeen and the first such capture.
func (i *Incident) endBy(captures []Window, lastSeen Time) {
	if later := startingBetween(captures, lastSeen+1, endOfTime); len(later) > 0 {
		i.Ending, i.Ended = Resolved, Window{lastSeen, later[0].Latest}
	}
}

// intersects reports whether two sorted lists have an element in common.
func intersects[T cmp.Ordered](a, b []T) bool {
	return slices.ContainsFunc(a, func(element T) bool { return lists.HasSorted(b, element) })
}

// discontinuityIncidents returns an incident for each restore and each replacement of the cluster.
// A restore is Resolved at once. A replacement is Ongoing until the replaced cluster returns,
// because its data is not served meanwhile.
func discontinuityIncidents(discontinuities []*discontinuity) (incidents []*Incident) {
	replacements := make(map[*discontinuity]*Incident)
	for _, d := range discontinuities {
		first := cmp.Or(d.undoes, d)
		incident := replacements[first]
		if incident == nil {
			incident = &Incident{Period: Period{Title: first.describe(), Began: first.when}, discontinuity: first}
			incident.LastSeen, incident.UndoneAt = first.when.Latest, first.undoneAt
			replacements[first] = incident
			incidents = append(incidents, incident)
		}
		incident.Impact, incident.Ending, incident.Ended = ImpactOtherCluster, Resolved, d.when
		switch {
		case d.undoes != nil:
			incident.details = d.describe() + "."
		case d.IsOtherCluster():
			incident.Ending, incident.Ended, incident.details = Ongoing, Window{}, statediff.LostWritesCaveat("")
		case d.rewind.IsDeletion:
			incident.Impact, incident.Ending, incident.Ended = ImpactData, Undecided, Window{}
			incident.details = statediff.LostWritesCaveat("")
		default:
			incident.Impact, incident.isOnlyRewound = ImpactOlderMetadata, !d.showsOlderMetadata()
		}
	}
	return incidents
}

// isBrief reports whether the incident is an outage that, as far as the input shows, was shorter
// than minNotableOutage, like an ordinary failover.
func (i *Incident) isBrief() bool {
	if i.mayBePart() && len(i.errors) == 0 {
		return i.HasEnded() && i.Certain().length() < minNotableOutage
	}
	if i.isDatedByLogs() && len(i.errors) == 0 {
		return i.HasEnded() && max(i.Certain().length(), i.possible().length()) < minNotableOutage
	}
	return i.Impact == ImpactOutage && i.possible().isBounded() && i.possible().length() < minNotableOutage
}

// isFinalShutdown reports whether the incident is only the stop of the cluster with which the server
// logs end. It is not if a capture shows the outage too.
func (i *Incident) isFinalShutdown() bool {
	return i.logged != nil && i.logged.isShutdown && len(i.errors) == 0
}

// A rank is the severity class of an incident, by which reports sort the incidents.
type rank int

// The ranks, the worst first.
const (
	rankLostData rank = iota
	rankPossiblyLostData
	rankOngoing
	rankLastSeen
	rankRewind      // a proven restore, which has probably lost writes
	rankEndedHarm   // an outage or a risk to data that has ended
	rankSeenEarlier // last seen before the selected time
	rankEndedError
	rankBrief
	rankSuppressed
)

func (i *Incident) rank() rank {
	// The server logs may simply end during a failover, or with the stop of the cluster. Such an outage
	// counts only with the length that they show.
	mayBeFailover := i.logged != nil && len(i.logged.stoppages) == 0 && len(i.errors) == 0 &&
		i.Certain().length() <= briefDowntime
	// So does a brief restart whose end a missing log hides.
	mayBeRestart := i.logged != nil && i.Ending == Undecided && len(i.errors) == 0 && i.Certain().length() < minNotableOutage
	mayLast := !mayBeFailover && !mayBeRestart && !i.isFinalShutdown()
	switch {
	case i.Suppressed:
		return rankSuppressed
	case i.RecordsLost:
		return rankLostData
	case i.SealedEmpty > 0:
		return rankPossiblyLostData
	case i.Ending == Ongoing && mayLast:
		return rankOngoing
	case i.Ending == Undecided && i.precedesSelection:
		return rankSeenEarlier
	case i.Ending == Undecided && mayLast && !i.isOvertaken:
		return rankLastSeen
	case i.discontinuity != nil && i.discontinuity.isRewind():
		return rankRewind
	case i.isBrief():
		return rankBrief
	case i.Impact == ImpactOutage, i.Impact == ImpactData:
		return rankEndedHarm
	}
	return rankEndedError
}

// sortWorstFirst sorts the incidents by worstFirst. An outage whose end no input shows ranks as if it
// might still last, unless another outage or a restore began after it was last seen. In that case,
// sortWorstFirst sets its isOvertaken, and it ranks by its known length.
func sortWorstFirst(incidents []*Incident) {
	var latest Time
	for _, i := range incidents {
		if !i.Suppressed && (i.Impact == ImpactOlderMetadata || i.Impact == ImpactOutage && !i.isBrief()) {
			latest = max(latest, i.Began.Earliest)
		}
	}
	for _, i := range incidents {
		i.isOvertaken = i.logged != nil && i.LastSeen < latest
	}
	slices.SortStableFunc(incidents, worstFirst)
}

// worstFirst orders incidents by their rank. Among incidents with an undecided end, the one that
// was seen last comes first. Among outages and risks that have ended, the longest comes first.
func worstFirst(a, b *Incident) int {
	order := cmp.Compare(a.rank(), b.rank())
	switch a.rank() {
	case rankLastSeen, rankSeenEarlier:
		order = cmp.Or(order, cmp.Compare(b.LastSeen, a.LastSeen))
	case rankEndedHarm, rankBrief:
		shownFor := func(i *Incident) Time {
			return max(i.Certain().length(), Window{i.Began.Latest, i.LastSeen}.length())
		}
		order = cmp.Or(order, cmp.Compare(shownFor(b), shownFor(a)))
	}
	return cmp.Or(order,
		cmp.Compare(impacts[a.Impact].order, impacts[b.Impact].order),
		cmp.Compare(len(b.Partitions), len(a.Partitions)),
		cmp.Compare(a.Began.Latest, b.Began.Latest),
	)
}

// compareErrors orders the errors of one incident by relevance. It puts unsuppressed errors first,
// then those that do harm to availability or data, then root causes, then errors about absent
// members.
func compareErrors(a, b *ErrorPeriod) int {
	return cmp.Or(
		trueFirst(!a.Suppressed, !b.Suppressed),
		trueFirst(a.Impact != ImpactOther, b.Impact != ImpactOther),
		trueFirst(len(a.CausedBy) == 0, len(b.CausedBy) == 0),
		trueFirst(a.isAboutMember, b.isAboutMember),
	)
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
