package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// An Incident is one thing that went wrong, with one impact and one cause: an outage, an error that
// no other error explains, a risk that only the health of a capture or a server log shows, older
// metadata, or another cluster. Its Ending is Ongoing if the newest input shows it, Resolved if the
// input shows its end, and otherwise Undecided: it was last seen at LastSeen.
type Incident struct {
	Period
	// Nodes are the nodes that caused the incident, and Partitions those that it affected. Both are
	// sorted, and empty if they are unknown.
	Nodes      []cluster.NodeID      `json:"nodes,omitempty"`
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// Errors has the fingerprints of the errors that show, cause or follow from the incident.
	Errors []string `json:"errors,omitempty"`

	errors []*ErrorPeriod // the periods of Errors, the most relevant first
	// symptom replaces Title in the headline, unless it is empty. why then follows it, with the
	// cause in complete sentences. details are the sentences below the headline.
	symptom, why, details string
	resolution            string           // ErrorPeriod.Resolution, if the incident is such an error
	logged                *loggedOutage    // what the server logs show of an outage, or nil
	down                  []cluster.NodeID // the nodes that were down when an outage was last seen
	// causes are the errors of the captures that explain an outage, apart from dead nodes.
	causes []*ErrorPeriod
	// remaining are the partitions that were unavailable in the last capture that shows an outage.
	remaining []cluster.PartitionID
	// firstExtent is the number of Partitions in the first capture that shows an outage.
	firstExtent int
	// restarted are the nodes that the captures show as restarted between the previous sighting of
	// an outage and this one. If there are any, they include anyNode.
	restarted []cluster.NodeID
	// run is equal for outages between which no capture showed a recovery, and 0 without captures.
	run int
	// hasLastingCause is true for an outage that a restart does not end.
	hasLastingCause bool
	// precedesSelection is true if the incident was last seen before the selected time.
	precedesSelection bool
	// isRewind is true if rewound logs or the server logs prove a restore.
	isRewind bool
}

// narrowAndListIncidents returns the incidents of all sources, the worst first. It omits those that
// affect only partitions outside selection. It also narrows the times of t.Errors and of the
// captured outages to the logged ones, as narrowAndJoinOutages describes.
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
	slices.SortStableFunc(incidents, worstFirst)
	return incidents
}

// sortErrors sorts errors by the first of incidents that includes each, and then by relevance.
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

// sameMoment is how far apart two inputs may be to show the same state. A full capture takes about
// that long.
const sameMoment = 10 * second

// hasInputAfter reports whether a capture or a server log is newer than the last one that shows p.
// The input of a cluster that may have replaced this one counts too: its servers no longer write to
// the logs of this cluster, so the end of these logs does not show that p lasts.
func (t *Timeline) hasInputAfter(p *Period) bool {
	if p.Impact == ImpactOutage && p.LastSeen != 0 && t.succeededAt > p.LastSeen {
		return true
	}
	if p.seen.Latest == 0 || t.captured.newest == 0 { // only the order of the captures is known
		return p.lastCapture != 0 && p.lastCapture < t.Captures.Count
	}
	return t.captured.newest > p.LastSeen+sameMoment || t.To > max(p.LastSeen+sameMoment, p.seen.Latest)
}

// errorIncidents returns an incident for each error that no outage and no other error accounts for.
func errorIncidents(errors []*ErrorPeriod) (incidents []*Incident) {
	for _, p := range lists.Filter(errors, func(p *ErrorPeriod) bool { return p.standsAlone }) {
		incident := &Incident{Period: p.Period, Partitions: p.partitions, details: p.describeEnding()}
		incident.errors, incident.resolution = append([]*ErrorPeriod{p}, p.effects...), p.Resolution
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
		if p.isAboutMember { // a loss at the same time may have another cause
			incident.RecordsLost = slices.ContainsFunc(p.effects, func(e *ErrorPeriod) bool { return e.RecordsLost })
		}
		incidents = append(incidents, incident)
	}
	return incidents
}

// addLoggedLosses adds to incidents the replicas that events show ahead of their logs: to the
// incident in which captures show the same, or as one of their own. The server logs do not show a
// repair, so only the captures with the times intact can end such an incident.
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

// addLostDisks adds each of lostDisks to incidents, or dates the incident in which captures show
// the same risk.
func addLostDisks(incidents []*Incident, lostDisks []Incident) []*Incident {
	captured := lists.Filter(incidents, func(i *Incident) bool { return i.Impact == ImpactData })
	for _, lost := range lostDisks {
		same := lists.FindFirst(captured, func(i *Incident) bool {
			logged := Interval{From: lost.Began.Latest, To: lost.LastSeen + timeTolerance}
			return intersects(i.Nodes, lost.Nodes) && i.possible().interval().overlaps(logged)
		})
		if same == nil {
			incidents = append(incidents, &lost)
		} else {
			same.Began = same.Began.narrowedTo(Window{Latest: lost.Began.Latest})
		}
	}
	return incidents
}

// endBy ends the incident with the first of the captures that began after the time lastSeen, if
// any.
func (i *Incident) endBy(captures []Window, lastSeen Time) {
	if later := startingBetween(captures, lastSeen+1, endOfTime); len(later) > 0 {
		i.Ending, i.Ended = Resolved, Window{lastSeen, later[0].Latest}
	}
}

// intersects reports whether two sorted lists have an element in common.
func intersects[T cmp.Ordered](a, b []T) bool {
	return slices.ContainsFunc(a, func(element T) bool { return lists.HasSorted(b, element) })
}

// discontinuityIncidents returns the restores and the replacements. A restore is over once it is
// done, but the data of a replaced cluster is not served until that cluster returns.
func discontinuityIncidents(discontinuities []*discontinuity) (incidents []*Incident) {
	replacements := make(map[*discontinuity]*Incident)
	for _, d := range discontinuities {
		first := cmp.Or(d.undoes, d)
		incident := replacements[first]
		if incident == nil {
			incident = &Incident{Period: Period{Title: first.describe(), Began: first.when}}
			incident.LastSeen = first.when.Latest
			replacements[first] = incident
			incidents = append(incidents, incident)
		}
		incident.Impact, incident.Ending, incident.Ended = ImpactOtherCluster, Resolved, d.when
		switch {
		case d.undoes != nil:
			incident.details = d.describe() + "."
		case d.IsOtherCluster():
			incident.Ending, incident.Ended, incident.details = Ongoing, Window{}, statediff.RewindCaveat
		case d.isRewind():
			incident.Impact, incident.isRewind = ImpactOlderMetadata, true
		default:
			incident.Impact = ImpactOlderMetadata
			incident.details = "The metadata store was restored, or " + d.capture + " is an outdated export."
		}
	}
	return incidents
}

// isBrief reports whether the incident is an outage that the input shows as no longer than a
// failover.
func (i *Incident) isBrief() bool {
	if i.isDatedByLogs() && len(i.errors) == 0 {
		return i.HasEnded() && max(i.Certain().length(), i.possible().length()) < minNotableOutage
	}
	return i.Impact == ImpactOutage && i.possible().isBounded() && i.possible().length() < minNotableOutage
}

// A rank is a class of incidents.
type rank int

// The ranks, the worst first.
const (
	rankLostData rank = iota
	rankPossiblyLostData
	rankOngoing
	rankLastSeen
	rankRewind      // a proven restore, which has probably lost writes
	rankEndedHarm   // an outage or a risk
	rankSeenEarlier // last seen before the selected time
	rankEndedError
	rankBrief
	rankSuppressed
)

func (i *Incident) rank() rank {
	// The server logs may simply end during a failover.
	mayBeFailover := i.logged != nil && len(i.logged.stoppages) == 0 && len(i.errors) == 0 &&
		i.Certain().length() <= briefDowntime
	switch {
	case i.Suppressed:
		return rankSuppressed
	case i.RecordsLost:
		return rankLostData
	case i.SealedEmpty > 0:
		return rankPossiblyLostData
	case i.Ending == Ongoing && !mayBeFailover:
		return rankOngoing
	case i.Ending == Undecided && i.precedesSelection:
		return rankSeenEarlier
	case i.Ending == Undecided && !mayBeFailover:
		return rankLastSeen
	case i.isRewind:
		return rankRewind
	case i.isBrief():
		return rankBrief
	case i.Impact == ImpactOutage, i.Impact == ImpactData:
		return rankEndedHarm
	}
	return rankEndedError
}

// worstFirst orders incidents by their rank. Of those that were last seen, the latest comes first,
// and of those that have ended, the longest.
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

// compareErrors orders the errors of one incident: the harm, then causes before their effects.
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
