package timeline

import (
	"cmp"
	"slices"
)

// A Period is the time in which something was wrong with the cluster.
type Period struct {
	// Title states what was wrong, as the first capture showed it, without a full stop.
	Title  string `json:"title"`
	Impact Impact `json:"impact"`
	// Suppressed is true if the configuration suppresses the fault in every capture.
	Suppressed bool `json:"suppressed,omitempty"`
	// Began has no lower bound unless an earlier capture would have shown the fault.
	Began Window `json:"began"`
	// LastSeen is the latest time at which a capture shows the fault, or 0.
	LastSeen Time `json:"last_seen"`
	// Ended is zero while Ending is Ongoing or Undecided.
	Ended  Window `json:"ended,omitzero"`
	Ending Ending `json:"ending"`
	// SealedEmpty counts the segments that were sealed as empty while a member was absent.
	SealedEmpty int `json:"sealed_empty,omitempty"`
	// RecordsLost is true if a capture in the period shows that records were lost.
	RecordsLost bool `json:"records_lost,omitempty"`
}

// HasEnded reports whether the input shows the end of the period.
func (p *Period) HasEnded() bool { return p.Ending != Ongoing && p.Ending != Undecided }

// possible returns the longest time that the period can have taken.
func (p *Period) possible() Window { return Window{p.Began.Earliest, p.Ended.Latest} }

// certain returns the shortest time that the period can have taken.
func (p *Period) certain() Window { return Window{p.Began.Latest, max(p.LastSeen, p.Ended.Earliest)} }

// A rank is a class of periods. One ranking serves captures and server logs.
type rank int

// The ranks, the worst first.
const (
	rankLostData rank = iota
	rankPossiblyLostData
	rankLastingOutage
	rankLastingRisk
	rankLastingError
	rankEndedHarm // an outage or a risk
	rankEndedError
	rankSuppressed
)

// rank returns the class of the period. A period without a known end counts as lasting.
func (p *Period) rank() rank {
	switch {
	case p.Suppressed:
		return rankSuppressed
	case p.RecordsLost:
		return rankLostData
	case p.SealedEmpty > 0:
		return rankPossiblyLostData
	case p.HasEnded() && p.Impact == ImpactOther:
		return rankEndedError
	case p.HasEnded():
		return rankEndedHarm
	case p.Impact == ImpactOutage:
		return rankLastingOutage
	case p.Impact == ImpactData:
		return rankLastingRisk
	}
	return rankLastingError
}

// worstFirst orders periods by their rank, and those that have ended by their length.
func worstFirst(a, b *Period) int {
	byRank := cmp.Or(cmp.Compare(a.rank(), b.rank()), trueFirst(a.Ending == Ongoing, b.Ending == Ongoing))
	if byRank != 0 || a.rank() != rankEndedHarm {
		return byRank
	}
	return cmp.Or(
		cmp.Compare(b.certain().length(), a.certain().length()),
		cmp.Compare(b.possible().length(), a.possible().length()),
		trueFirst(a.Impact == ImpactOutage, b.Impact == ImpactOutage),
	)
}

// mostRelevantFirst orders the errors of one incident: the harm, then causes before their effects.
func mostRelevantFirst(a, b *ErrorPeriod) int {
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

// isPartOfIncident reports whether the incident of the error, if any, tells all its harm.
func (p *ErrorPeriod) isPartOfIncident() bool {
	return p.incident != nil && !p.outlastsIncident
}

// rankedAs returns the period by which the error is ranked.
func (p *ErrorPeriod) rankedAs() *Period {
	if p.isPartOfIncident() {
		return &p.incident.Period
	}
	alone := p.Period
	alone.Impact = ImpactOther
	return &alone
}

// rankHistory sorts Incidents and Errors, the worst first.
func (t *Timeline) rankHistory() {
	slices.SortStableFunc(t.Incidents, func(a, b *Incident) int { return worstFirst(&a.Period, &b.Period) })
	slices.SortStableFunc(t.Errors, func(a, b *ErrorPeriod) int {
		return cmp.Or(worstFirst(a.rankedAs(), b.rankedAs()), mostRelevantFirst(a, b))
	})
	for i, period := range t.Errors {
		if !slices.Contains(t.Errors[0].causes, period) {
			period.order = i
		}
	}
}
