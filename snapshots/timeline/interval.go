package timeline

import (
	"cmp"
	"slices"
	"sort"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// A Time is a moment, or the distance between two.
type Time = serverlog.Time

const (
	millisecond = serverlog.Millisecond
	second      = serverlog.Second
	minute      = serverlog.Minute
	hour        = serverlog.Hour
	// sameMoment is how far apart the clocks and the lines of two nodes may be about one thing.
	sameMoment = 3 * second
	// briefly is up to how long an absence is one event with the return.
	briefly = 15 * second
	// never is behind the end of all logs.
	never Time = 1 << 62
)

// An Interval is a time in which something did not work. To is 0 while it lasts.
type Interval struct {
	From Time   `json:"from"`
	To   Time   `json:"to"`
	Why  string `json:"why,omitempty"`
	// AtLeast is true if it may have lasted longer.
	AtLeast bool `json:"at_least,omitempty"`
}

func (i Interval) end() Time                { return cmp.Or(i.To, never) }
func (i Interval) length() Time             { return i.end() - i.From }
func (i Interval) has(at Time) bool         { return i.From <= at && at < i.end() }
func (i Interval) overlaps(o Interval) bool { return i.From <= o.end() && o.From <= i.end() }

// extend makes an interval last as long as another one, at least.
func (i *Interval) extend(o Interval) {
	if o.end() > i.end() {
		i.To, i.AtLeast = o.To, o.AtLeast
	}
}

// merged puts intervals together that overlap.
func merged(all []Interval) []Interval {
	slices.SortStableFunc(all, func(a, b Interval) int { return cmp.Compare(a.From, b.From) })
	list := []Interval{}
	for _, i := range all {
		if last := len(list) - 1; last >= 0 && list[last].overlaps(i) {
			list[last].extend(i)
		} else {
			list = append(list, i)
		}
	}
	return list
}

func (i Interval) begins() Time { return i.From }

// before counts the things that begin before a time. They are in the order of time.
func before[T interface{ begins() Time }](things []T, at Time) int {
	return sort.Search(len(things), func(i int) bool { return things[i].begins() >= at })
}

// within are the things that begin from a time on, up to another.
func within[T interface{ begins() Time }](things []T, from, to Time) []T {
	things = things[before(things, from):]
	return things[:before(things, to)]
}

func byBegin[T interface{ begins() Time }](a, b T) int { return cmp.Compare(a.begins(), b.begins()) }

// firstOverlap returns the first of some merged intervals that overlaps with another one; nil if there is none.
func firstOverlap(all []Interval, with Interval) *Interval {
	for i := max(before(all, with.From)-1, 0); i < len(all) && all[i].From <= with.end(); i++ {
		if all[i].overlaps(with) {
			return &all[i]
		}
	}
	return nil
}

// An Absence is a time in which a node did not work, until it started again. AtLeast is true if it may have begun earlier.
type Absence struct {
	Interval
	Up    Time  `json:"up"` // when it did all its work again
	Cause Cause `json:"cause"`
	// Failed is when a start failed first, and Starts how many did before To.
	Failed Time             `json:"failed,omitzero"`
	Starts int              `json:"failed_starts,omitempty"`
	Reason serverlog.Reason `json:"reason,omitempty"`

	name string // of the node
}

// because is why an absence began, to follow its verb. Where starts failed, the reason is theirs.
func (a *Absence) because() string {
	if a.Starts > 0 {
		return ""
	}
	return because(a.Reason)
}

// because is a reason behind a message; empty if it is not known.
func because(reason serverlog.Reason) string {
	if reason == "" {
		return ""
	}
	return ": " + string(reason)
}

// A Cause is how an absence began.
type Cause string

// The causes.
const (
	Stopped Cause = "stopped" // somebody stopped it
	Crashed Cause = "crashed"
	Ended   Cause = "ended" // it ended by itself, and said why
	Frozen  Cause = "frozen"
	CutOff  Cause = "cut off" // it ran, and the others did not reach it
	Slow    Cause = "slow"    // it ran, and the others heard too little of it
	// Unreached is for a node without a log that the others did not reach: it froze, was cut off, or did not come back.
	Unreached Cause = "unreached"
)

// verbs say how an absence began.
var verbs = map[Cause]string{
	Stopped: "stopped on purpose", Crashed: "crashed", Ended: "ended", Frozen: "froze",
	CutOff: "was cut off from the others", Slow: "was too slow for the others", Unreached: "could not be reached",
}

// Paused reports whether a process may have gone on with its work afterwards.
func (c Cause) Paused() bool { return c == Frozen || c == CutOff || c == Slow || c == Unreached }

// A Partition is when a partition answered.
type Partition struct {
	ID cluster.PartitionID `json:"partition"`
	// Since is when the logs have its first leader.
	Since Time `json:"since"`
	// Silent is when it did not answer, and Unknown when no log says who led it.
	Silent  []Interval `json:"silent"`
	Unknown []Interval `json:"unknown,omitempty"`
}
