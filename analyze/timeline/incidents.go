package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
)

// An Incident is a period in which the health of the cluster was an outage, or had data at risk. Its
// errors can come and go meanwhile. Its Ending is Ongoing, Undecided or Resolved.
type Incident struct {
	Period
	// Errors has the fingerprints of the errors that show or cause the incident, the earliest first.
	Errors []string `json:"errors,omitempty"`

	members      []*ErrorPeriod // the periods of Errors
	firstCapture Window         // when the first capture that shows the incident was taken
	lastCapture  Window         // the same for the last one
	last         *observation   // the last one that shows the incident, until that has ended
	isExplained  bool           // last has an error of members
}

// shows reports whether the health of the observation has the impact, and whether the configuration
// suppresses all its causes.
func (o *observation) shows(impact Impact) (isShown, isSuppressed bool) {
	if impact == ImpactOutage {
		service := cmp.Or(o.state.HealthOf(statediff.ServiceFact), o.state.HealthOf(statediff.ConfiguredServiceFact))
		return service == statediff.Outage, false
	}
	data := o.state.HealthOf(statediff.DataFact)
	isShown = data == statediff.DataAtRisk || data == statediff.DataLost
	return isShown, o.state.Facts[statediff.Health][statediff.DataFact].Suppressed
}

// rulesOut reports whether the health of o excludes an impact that the observation other shows.
func (o *observation) rulesOut(impact Impact, other *observation) bool {
	switch {
	case o.showsLessThan(other):
		return false
	case impact == ImpactData:
		return o.state.HealthOf(statediff.DataFact).ShowsNoRisk()
	case o.state.IsServiceObserved():
		return o.state.IsServing()
	}
	configured := o.state.HealthOf(statediff.ConfiguredServiceFact)
	return configured == statediff.Available || configured == statediff.Degraded
}

// followIncident updates the incident of the given impact with now, after followErrors.
func (h *historian) followIncident(impact Impact, now *observation) {
	incident := h.lastIncidents[impact]
	isOpen := incident != nil && !incident.HasEnded()
	isShown, _ := now.shows(impact)
	canBegin := incident == nil || h.canReopen(now, impact == ImpactData)
	switch {
	case isShown && isOpen:
		incident.prolong(now, h.errorsWith(impact, now))
	case isShown && canBegin:
		h.beginIncident(impact, now)
	case !isOpen || !now.canEnd():
	case incident.isEndedBy(now):
		incident.Ending = Resolved
		incident.Ended = pair{incident.last, now}.findingsWindow()
		incident.release()
	case !now.showsLessThan(incident.last):
		incident.Ending = Undecided
	}
}

// errorsWith returns the errors of now that have the impact, the most relevant first. For an outage,
// it also returns the errors that cause it, unless they are about data.
func (h *historian) errorsWith(impact Impact, now *observation) (errors []*ErrorPeriod) {
	isCause := make(map[string]bool)
	for _, period := range h.open {
		for _, cause := range period.CausedBy {
			isCause[cause] = isCause[cause] || period.Impact == ImpactOutage
		}
	}
	for identity, period := range lists.SortedEntries(h.open) {
		causesOutage := period.Impact == ImpactOther && (isCause[identity] || period.isAboutService)
		isMember := period.Impact == impact || impact == ImpactOutage && causesOutage
		if isMember && period.last == now {
			errors = append(errors, period)
		}
	}
	slices.SortStableFunc(errors, mostRelevantFirst)
	return errors
}

// beginIncident adds the incident that now is the first to show.
func (h *historian) beginIncident(impact Impact, now *observation) {
	incident := &Incident{firstCapture: now.taken}
	incident.Impact = impact
	incident.Suppressed = true
	incident.Title = now.titleOf(impact)
	incident.Began = Window{Latest: now.taken.Latest}
	if before := h.lastWitness(func(o *observation) bool { return o.rulesOut(impact, now) }); before != nil {
		incident.Began = pair{before, now}.findingsWindow()
	}
	errors := h.errorsWith(impact, now)
	if len(errors) > 0 {
		lead := errors[0]
		incident.Title = lead.Title
		// A new error about data is the risk, and exports or modified_at may date it more exactly.
		if impact == ImpactData && lead.firstCapture == now.number {
			incident.Began = lead.Began
		}
	}
	incident.prolong(now, errors)
	h.lastIncidents[impact] = incident
	h.Incidents = append(h.Incidents, incident)
}

// A lossModel is an analyze.Model that can show a loss of data which no finding reports.
type lossModel interface {
	// DescribeDataLoss returns a sentence on what is lost or may be lost, or "".
	DescribeDataLoss() string
}

// titleOf returns the title of an incident that no error of the observation explains.
func (o *observation) titleOf(impact Impact) string {
	if impact == ImpactOutage {
		return "A part of the cluster is unavailable"
	}
	if model, ok := o.Model.(lossModel); ok {
		if loss := model.DescribeDataLoss(); loss != "" {
			return strings.TrimSuffix(loss, ".")
		}
	}
	for _, f := range o.state.Findings {
		if f.Severity > lint.Note && o.state.IsAboutData(f.Rule) {
			return f.Title()
		}
	}
	return "Some records may have too few copies"
}

// prolong records that now shows the incident, with the given errors.
func (i *Incident) prolong(now *observation, errors []*ErrorPeriod) {
	_, isSuppressed := now.shows(i.Impact)
	i.last = now
	i.Ending = Ongoing
	i.isExplained = len(errors) > 0
	i.Suppressed = i.Suppressed && isSuppressed
	if i.Impact == ImpactData && now.hasLostRecords() {
		i.RecordsLost = true
	}
	for _, period := range errors {
		if period.incident != i {
			period.incident = i
			i.members = append(i.members, period)
			i.Errors = append(i.Errors, period.Fingerprint)
		}
	}
}

// isEndedBy reports whether now, which does not show the incident, proves its end.
func (i *Incident) isEndedBy(now *observation) bool {
	if i.Impact == ImpactOutage && now.state.IsServiceObserved() {
		return now.state.IsServing()
	}
	if i.isExplained && lists.All(i.members, (*ErrorPeriod).HasEnded) {
		return true
	}
	// The health does not account for an error about which the capture cannot tell.
	isAccountedFor := func(p *ErrorPeriod) bool { return p.HasEnded() || p.last == now }
	return now.rulesOut(i.Impact, i.last) && lists.All(i.members, isAccountedFor)
}

// release frees the capture that the incident refers to.
func (i *Incident) release() {
	if i.last != nil {
		i.lastCapture = i.last.taken
		i.LastSeen = i.last.taken.Earliest
		i.last = nil
	}
}

// seen returns the time from the first to the last capture that shows the incident.
func (i *Incident) seen() Window { return Window{i.firstCapture.Earliest, i.lastCapture.Latest} }
