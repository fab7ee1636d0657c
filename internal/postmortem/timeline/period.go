package timeline

import "cmp"

// A Period describes one fault of the cluster, and the time in which it existed. ErrorPeriod and
// Incident embed it.
type Period struct {
	// Title states what was wrong, as the first capture showed it, without a full stop.
	Title  string `json:"title"`
	Impact Impact `json:"impact"`
	// Suppressed is true if the configuration suppresses the fault in every capture.
	Suppressed bool `json:"suppressed,omitempty"`
	// Began bounds the time at which the fault began. It has no lower bound unless earlier input would
	// have shown the fault.
	Began Window `json:"began"`
	// LastSeen is the latest time at which the input shows the fault, or 0 if that is unknown.
	LastSeen Time `json:"last_seen"`
	// SeenAt lists, in order, the separate times at which the input shows a fault of availability, if
	// the cluster may have recovered between them. Otherwise it is nil.
	SeenAt []Window `json:"seen_at,omitempty"`
	// Ended is zero while Ending is Ongoing or Undecided.
	Ended  Window `json:"ended,omitzero"`
	Ending Ending `json:"ending"`
	// SealedEmpty counts the segments that were sealed as empty while a member was absent.
	SealedEmpty int `json:"sealed_empty,omitempty"`
	// RecordsLost is true if a capture in the period shows that records were lost.
	RecordsLost bool `json:"records_lost,omitempty"`

	last        *observation // the last capture that shows the fault, until releaseCapture
	lastCapture int          // the position of the last such capture in the series, from 1
	seen        Window       // from the first to the last input that shows the fault
	isLoss      bool         // replicas were ahead of their logs
	// isOnlyRewound is true for ImpactOlderMetadata if only the logs are known to have gone back.
	isOnlyRewound bool
	// laterTitle describes the findings that an error had at its last change, but not in its first
	// capture. It is empty if the error never changed. changed is the time of that change.
	laterTitle string
	changed    Window
	// unproven is the length of the part of Certain in which the fault may not have existed after all.
	// That is the end of the period, if trimmed segments stayed in the metadata. For a result of
	// joinRisks, it also includes the breaks between the risks.
	unproven Time
}

// impactLabel returns the impact of p as reports print it, in lower case.
func (p *Period) impactLabel() string {
	if p.isOnlyRewound {
		return "logs rewound"
	}
	return impacts[p.Impact].label
}

// seeIn records that now shows the fault.
func (p *Period) seeIn(now *observation) {
	p.last = now
	p.Ending = Ongoing
	p.seen.Earliest = cmp.Or(p.seen.Earliest, now.taken.Earliest)
}

// maxBridgedGap is the longest time between two sightings of a fault for which the fault is assumed
// to have lasted from one to the other.
const maxBridgedGap = minute

// seeAgain records a further sighting of the fault at the time next. earlier spans all previous
// sightings. The new one gets a separate entry in SeenAt if a node restarted in between
// (hasRestarted), or if more than maxBridgedGap has passed.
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

// releaseCapture copies the time and the number of the last capture that shows the fault into p,
// and drops the reference to that capture so that it can be freed.
func (p *Period) releaseCapture() {
	if p.last != nil {
		p.LastSeen, p.seen.Latest, p.lastCapture = p.last.taken.Earliest, p.last.taken.Latest, p.last.number
		p.last = nil
	}
}

// HasEnded reports whether the input shows the end of the period.
func (p *Period) HasEnded() bool { return p.Ending != Ongoing && p.Ending != Undecided }

// isSeenOnce reports whether only one capture shows the fault, so that LastSeen lies before the
// latest possible beginning. That capture took some seconds, and may have seen the fault at any
// moment within them.
func (p *Period) isSeenOnce() bool { return p.LastSeen != 0 && p.LastSeen < p.Began.Latest }

// possible returns the widest bounds of the period, from its earliest possible beginning to its
// latest possible end.
func (p *Period) possible() Window { return Window{p.Began.Earliest, p.Ended.Latest} }

// selectable returns the time that a Selection must overlap to include the period. That is the
// result of possible, except that a period without an earliest beginning counts from the first
// input that shows it.
func (p *Period) selectable() Window {
	firstShown := Window{}.including(p.seen.Earliest, p.Began.Latest).Earliest
	return Window{cmp.Or(p.Began.Earliest, firstShown), p.Ended.Latest}
}

// Certain returns the narrowest bounds of the period, from its latest possible beginning to its
// earliest possible end. The two are equal if the input proves no length.
func (p *Period) Certain() Window {
	from := cmp.Or(p.Began.Latest, p.seen.Earliest)
	if p.HasEnded() {
		return Window{from, max(from, p.Ended.Earliest)}
	}
	return Window{from, max(from, p.LastSeen)}
}

// ProvenLength returns the length that a report gives as the minimum for the period, or 0 if no
// length is proven. That is the length of Certain, without the part in which the affected segments
// may already have been trimmed. It is 0 if the fault was seen only at separate times (see SeenAt).
func (p *Period) ProvenLength() Time {
	if p.SeenAt != nil {
		return 0
	}
	return max(0, p.Certain().length()-p.unproven)
}

// minNotableOutage is the shortest outage that gets a row in the table of incidents.
const minNotableOutage = 5 * second
