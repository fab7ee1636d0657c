package noderefs

import (
	"restate-lint/snapshots/base/wording"
)

// A Tally counts untrimmed segments by their state. A segment is Undetermined if the input does not
// show whether it is open or sealed.
type Tally struct{ Open, Undetermined, Sealed int }

// Tally counts the untrimmed segments of the list.
func (list Segments) Tally() Tally { return Tally{Open: list.Count(Open), Sealed: list.Count(Sealed)} }

// Total returns the number of counted segments.
func (t Tally) Total() int { return t.Open + t.Undetermined + t.Sealed }

// String returns a phrase such as "6 log segments (sealed)" or "3 log segments (1 open, 2 sealed)".
func (t Tally) String() string {
	state := func(count int, name string) string {
		return wording.If(count > 0, wording.If(count < t.Total(), wording.GroupDigits(count)+" ")+name)
	}
	states := wording.JoinNonEmpty(", ",
		state(t.Open, "open"), state(t.Undetermined, "possibly open"), state(t.Sealed, "sealed"))
	return wording.Count(t.Total(), "log segment") + wording.Parenthesize(states)
}
