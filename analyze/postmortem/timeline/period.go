package timeline

import "cmp"

// A Period is the time in which something was wrong with the cluster.
type Period struct {
	// Title states what was wrong, as the first capture showed it, without a full stop.
	Title  string `json:"title"`
	Impact Impact `json:"impact"`
	// Suppressed is true if the configuration suppresses the fault in every capture.
	Suppressed bool `json:"suppressed,omitempty"`
	// Began has no lower bound unless an earlier capture would have shown the fault.
	Began Window `json:"began"`
	// LastSeen is the latest time at which the input shows the fault, or 0.
	LastSeen Time `json:"last_seen"`
	// SeenAt has the separate times at which the input shows a fault of the service, in order, if
	// service may have resumed between them. Otherwise it is nil.
	SeenAt []Window `json:"seen_at,omitempty"`
	// Ended is zero while Ending is Ongoing or Undecided.
	Ended  Window `json:"ended,omitzero"`
	Ending Ending `json:"ending"`
	// SealedEmpty counts the segments that were sealed as empty while a member was absent.
	SealedEmpty int `json:"sealed_empty,omitempty"`
	// RecordsLost is true if a capture in the period shows that records were lost.
	RecordsLost bool `json:"records_lost,omitempty"`

	last        *observation // the last one that shows the fault, until releaseCapture
	lastCapture int          // the position of the last such capture in the series, from 1
	seen        Window       // from the first to the last input that shows the fault
	isLoss      bool         // replicas were ahead of their logs
	// laterTitle states the findings that an error had at its last change, and not in its first
	// capture. It is empty without a change. changed is the time of that change.
	laterTitle string
	changed    Window
	// unproven is how much of Certain may have been without harm: its end, if segments stayed in the
	// metadata after their trim, and in a result of joinRisks also the breaks.
	unproven Time
}

// seeIn records that now shows the fault.
func (p *Period) seeIn(now *observation) {
	p.last = now
	p.Ending = Ongoing
	p.seen.Earliest = cmp.Or(p.seen.Earliest, now.taken.Earliest)
}

// maxBridgedGap is the longest time between two sightings that counts toward the shortest possible
// length of their period.
const maxBridgedGap = minute

// seeAgain updates SeenAt with next, the time of a further sighting. earlier spans all sightings
// before it, and hasRestarted is true if a restart lies in between.
func (p *Period) seeAgain(earlier, next Window, hasRestarted bool) {
	lastShown := max(earlier.Earliest, earlier.Latest)
	switch isApart := hasRestarted || lastShown != 0 && next.Earliest > lastShown+maxBridgedGap; {
	case isApart && p.SeenAt == nil:
		p.SeenAt = []Window{earlier, next}
	case isApart:
		p.SeenAt = append(p.SeenAt, next)
	case p.SeenAt != nil:
		last := &p.SeenAt[len(p.SeenAt)-1]
		last.Latest = max(last.Latest, next.Latest)
	}
}

// releaseCapture keeps the time of the last capture that shows the fault, and frees that capture.
func (p *Period) releaseCapture() {
	if p.last != nil {
		p.LastSeen, p.seen.Latest, p.lastCapture = p.last.taken.Earliest, p.last.taken.Latest, p.last.number
		p.last = nil
	}
}

// HasEnded reports whether the input shows the end of the period.
func (p *Period) HasEnded() bool { return p.Ending != Ongoing && p.Ending != Undecided }

// isSeenOnce reports whether the fault was last seen in the capture that also bounds its start.
// That capture took some seconds, and saw the fault at any of them.
func (p *Period) isSeenOnce() bool { return p.LastSeen != 0 && p.LastSeen < p.Began.Latest }

// possible returns the longest time that the period can have taken.
func (p *Period) possible() Window { return Window{p.Began.Earliest, p.Ended.Latest} }

// selectable returns the time whose selection includes the period. That is possible, except that a
// period without an earliest start counts from the first input that shows it.
func (p *Period) selectable() Window {
	firstShown := Window{}.including(p.seen.Earliest, p.Began.Latest).Earliest
	return Window{cmp.Or(p.Began.Earliest, firstShown), p.Ended.Latest}
}

// Certain returns the shortest time that the period can have taken. Its bounds are equal if the
// input proves no length.
func (p *Period) Certain() Window {
	from := cmp.Or(p.Began.Latest, p.seen.Earliest)
	if p.HasEnded() {
		return Window{from, max(from, p.Ended.Earliest)}
	}
	return Window{from, max(from, p.LastSeen)}
}

// ProvenLength returns the lower bound that reports give for the length of the period, or 0. It
// omits the part of Certain in which the affected segments may already have been trimmed. Separate
// sightings prove no length.
func (p *Period) ProvenLength() Time {
	if p.SeenAt != nil {
		return 0
	}
	return max(0, p.Certain().length()-p.unproven)
}

// minNotableOutage is the shortest outage that gets a row in the table of incidents.
const minNotableOutage = 5 * second
