package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// maxStagesPerKind limits the later risks, and the outages, that the head of a report lists. The
// table of incidents has the others.
const maxStagesPerKind = 2

// summarizeRisk is summarizeWorst for a risk to data. The data was not safe until the last of the
// connected risks had ended, so the period includes them. A loss keeps its own period.
func (t *Timeline) summarizeRisk(worst *Incident) Summary {
	risks := t.risksConnectedTo(worst)
	period, first, last := joinRisks(risks), risks[0], lastToEnd(risks)
	later := withWorst(risks[1:], worst)
	if worst != first && !worst.HasEnded() {
		period.Title += ". Another risk followed: " + worst.Title
	}
	s := t.summarizePeriod(&period)
	var between []Stage
	for _, risk := range later {
		between = append(between, t.newStage("then", risk))
	}
	if outages := t.incidentsDuring(&period, ImpactOutage); len(outages) > 0 {
		s.Meanwhile = describeOutagesDuringRisk(outages)
		for _, outage := range outages[:min(len(outages), maxStagesPerKind)] {
			between = append(between, t.newStage("outage", outage))
		}
	}
	if period.HasEnded() || len(between) > 0 || first.laterTitle != "" {
		t.tellInOrder(&s, &period, first, between, wording.If(len(risks) == 1, last.resolution))
	}
	var sealed lint.Set
	for _, risk := range risks {
		for _, p := range risk.errors {
			sealed = lint.Union(sealed, p.sealed)
		}
	}
	omitted := len(risks) - 1 - len(later)
	s.addRemarks(
		wording.If(worst.RecordsLost, "Records were lost."),
		wording.If(!sealed.IsZero(), "Records may be lost: "+
			wording.CountWithVerb(sealed.Len(), "segment", "was", "were")+
			" sealed as empty while a member was absent."),
		wording.If(!period.HasEnded(), last.details),
		wording.If(omitted > 0, "That period includes "+wording.Count(omitted, "more risk")+"."),
		wording.If(len(certainTimes(risks)) > 1, "No capture shows a break between these risks."))
	return s
}

// withWorst returns the first maxStagesPerKind of risks. If that omits worst, worst replaces the
// last of them.
func withWorst(risks []*Incident, worst *Incident) []*Incident {
	shown := slices.Clone(risks[:min(len(risks), maxStagesPerKind)])
	if slices.Index(risks, worst) >= len(shown) {
		shown[len(shown)-1] = worst
	}
	return shown
}

// risksConnectedTo returns worst with the risks that overlap or follow it or each other, and those
// that it follows, in the order of their start.
func (t *Timeline) risksConnectedTo(worst *Incident) []*Incident {
	risks := lists.Filter(t.Incidents, func(i *Incident) bool {
		return i.Impact == ImpactData && !i.isLoss && !i.RecordsLost && i.Suppressed == worst.Suppressed
	})
	if !slices.Contains(risks, worst) {
		return []*Incident{worst}
	}
	slices.SortStableFunc(risks, func(a, b *Incident) int { return compareStartTimes(a.Certain(), b.Certain()) })
	var connected []*Incident
	for _, next := range risks {
		if !slices.ContainsFunc(connected, next.continuesRisk) {
			if slices.Contains(connected, worst) {
				break
			}
			connected = nil
		}
		connected = append(connected, next)
	}
	return connected
}

// continuesRisk reports whether the risk i, which began no sooner than earlier, overlaps it or
// follows without a break in the input: i had begun by the capture that shows the end of earlier.
// If that capture could not have shown i, as an export may not, a capture soon after it counts too.
func (i *Incident) continuesRisk(earlier *Incident) bool {
	begunBy := i.Certain().Earliest
	if begunBy <= max(earlier.Certain().Latest, earlier.Ended.Latest) {
		return true
	}
	mayHaveOverlapped := earlier.HasEnded() && i.Began.Earliest <= earlier.seen.Latest
	return mayHaveOverlapped && begunBy <= earlier.Ended.Latest+maxBridgedGap
}

// joinRisks returns the period from the first of risks, whose title it has, to the end of the last.
// risks must be in the order of their start.
func joinRisks(risks []*Incident) Period {
	period, last := risks[0].Period, lastToEnd(risks)
	period.Ending, period.LastSeen, period.seen.Latest = last.Ending, last.LastSeen, last.seen.Latest
	for _, risk := range risks {
		period.Began.Earliest = min(period.Began.Earliest, risk.Began.Earliest)
		period.Ended.Earliest = max(period.Ended.Earliest, risk.Ended.Earliest)
		period.Ended.Latest = max(period.Ended.Latest, risk.Ended.Latest)
	}
	if !period.HasEnded() {
		period.Ended = Window{}
	}
	certain := certainTimes(risks)
	period.unproven = max(0, period.Certain().Latest-certain[len(certain)-1].To)
	for i := 1; i < len(certain); i++ {
		if gap := certain[i].From - certain[i-1].To; gap > maxBridgedGap {
			period.unproven += gap
		}
	}
	return period
}

// certainTimes returns the disjoint times in which one of risks certainly existed, in order.
func certainTimes(risks []*Incident) []Interval {
	return mergeOverlapping(lists.Map(risks, func(i *Incident) Interval {
		shown := i.Certain()
		return Interval{From: shown.Earliest, To: max(shown.Earliest, shown.Latest-i.unproven)}
	}))
}

// lastToEnd returns the one of risks that is ongoing, or else has no known end, or else ended last.
func lastToEnd(risks []*Incident) *Incident {
	return slices.MinFunc(risks, func(a, b *Incident) int {
		return cmp.Or(
			trueFirst(a.Ending == Ongoing, b.Ending == Ongoing),
			trueFirst(!a.HasEnded(), !b.HasEnded()),
			cmp.Compare(b.Ended.Latest, a.Ended.Latest),
			cmp.Compare(b.LastSeen, a.LastSeen))
	})
}

// incidentsDuring returns the incidents with the given impact that may overlap period, the worst
// first. A period without a known end counts until it was last seen. The result omits suppressed
// incidents, and outages that are no longer than a failover.
func (t *Timeline) incidentsDuring(period *Period, impact Impact) []*Incident {
	during := period.selectable().interval()
	if period.Ending == Undecided {
		during.To = max(period.Certain().Latest, period.seen.Latest)
	}
	return lists.Filter(t.Incidents, func(i *Incident) bool {
		return i.Impact == impact && i.rank() < rankBrief && i.selectable().interval().overlaps(during)
	})
}

// describeOutagesDuringRisk returns the sentence that adds outages, the worst first, to the
// headline of a risk.
func describeOutagesDuringRisk(outages []*Incident) string {
	worst := outages[0]
	length := wording.If(worst.HasEnded(), worst.describeWholeLength())
	if len(outages) > 1 {
		return "The cluster also had " + wording.Count(len(outages), "outage") +
			wording.If(length != "", ", the longest of "+length) + "."
	}
	if worst.Ending == Ongoing {
		return "The cluster also has an outage."
	}
	return "The cluster also had an outage" + wording.If(length != "", " of "+length) + "."
}

// describeRiskDuring returns the sentence that adds the worst simultaneous risk to the headline of
// an outage, or "" if there is none.
func (t *Timeline) describeRiskDuring(outage *Incident) string {
	risk := lists.FindFirst(t.incidentsDuring(&outage.Period, ImpactData), func(risk *Incident) bool {
		// An end that is known only roughly may lie long before the outage.
		return risk.Ending == Ongoing || risk.Certain().Latest >= outage.selectable().Earliest
	})
	if risk == nil {
		return ""
	}
	isNamed := len(risk.errors) > 0 && slices.Contains(outage.namedCauses(), risk.errors[0])
	start := "Data was also at risk"
	if risk.Ending == Ongoing {
		start = "Data is also at risk"
	}
	return start + wording.If(!isNamed, ": "+risk.Title) + "."
}
