package timeline

import (
	"cmp"
	"time"
)

// A Window bounds the time at which something happened. Both bounds are inclusive, and each is 0
// (null in JSON) if it is unknown. They are equal if the time is exact.
type Window struct {
	Earliest Time `json:"earliest"`
	Latest   Time `json:"latest"`
}

func exactly(at Time) Window { return Window{at, at} }

// IsExact reports whether the window is one known instant.
func (w Window) IsExact() bool { return w.Earliest != 0 && w.Earliest == w.Latest }

func (w Window) startTime() Time { return w.Earliest }

func (w Window) interval() Interval { return Interval{From: w.Earliest, To: w.Latest} }

// isBounded reports whether both bounds are known.
func (w Window) isBounded() bool { return w.Earliest != 0 && w.Latest != 0 }

// isOneSecond reports whether both bounds are known, and are printed as the same time.
func (w Window) isOneSecond() bool { return w.isBounded() && w.Earliest/second == w.Latest/second }

// length returns the time between the bounds. It is 0 unless both are known and in order.
func (w Window) length() Time {
	if !w.isBounded() {
		return 0
	}
	return max(0, w.Latest-w.Earliest)
}

// contains reports whether the given time lies within w. Captures state their times in whole
// seconds, so a time less than a second outside w counts too.
func (w Window) contains(at Time) bool {
	return w.Earliest-second < at && at < w.interval().end()+second
}

// isWithin reports whether w lies entirely within outer, with the tolerance of contains.
func (w Window) isWithin(outer Window) bool {
	return outer.contains(w.Earliest) && outer.contains(w.interval().end())
}

// between returns the bounds of the time of a change that happened between two captures. before and
// after are the times at which these captures were taken.
func between(before, after Window) Window {
	if after.Latest != 0 && after.Latest <= before.Earliest { // the clocks disagree, or are too coarse
		return Window{Latest: after.Latest}
	}
	return Window{before.Earliest, after.Latest}
}

// narrowedTo returns the intersection of w and other. If they do not overlap, it returns w
// unchanged.
func (w Window) narrowedTo(other Window) Window {
	if !w.interval().overlaps(other.interval()) {
		return w
	}
	return Window{max(w.Earliest, other.Earliest), zeroIfEndless(min(w.interval().end(), other.interval().end()))}
}

// including returns the smallest window that contains w and those of times that are known.
func (w Window) including(times ...Time) Window {
	for _, at := range times {
		if at != 0 {
			w = Window{min(cmp.Or(w.Earliest, at), at), max(w.Latest, at)}
		}
	}
	return w
}

// timeOf converts at, and returns 0 for the zero time and any other that a Time cannot hold.
func timeOf(at time.Time) Time {
	if at.Unix() <= 0 || !at.Before(endOfTime.UTC()) {
		return 0
	}
	return Time(at.UnixNano())
}

// FormatWindow formats w for a column of times: "03:04:16", "03:02:04 to 03:07:03", "by 03:07:03",
// "after 03:02:04" or "undated".
func (t *Timeline) FormatWindow(w Window) string {
	switch {
	case w == Window{}:
		return "undated"
	case w.isOneSecond():
		return t.FormatTime(w.Latest)
	case w.Earliest == 0:
		return "by " + t.FormatTime(w.Latest)
	case w.Latest == 0:
		return "after " + t.FormatTime(w.Earliest)
	}
	return t.FormatTime(w.Earliest) + " to " + t.formatLatest(w)
}

// formatLatest formats the end of w, without the date if w begins on the same day.
func (t *Timeline) formatLatest(w Window) string {
	if isSameDay(w.Earliest, w.Latest) {
		return w.Latest.UTC().Format(time.TimeOnly)
	}
	return t.FormatTime(w.Latest)
}

func isSameDay(a, b Time) bool { return a/(24*hour) == b/(24*hour) }

// describeWindow formats w to follow a verb such as "began".
func (t *Timeline) describeWindow(w Window) string {
	switch {
	case w == Window{}:
		return "at an unknown time"
	case !w.isBounded():
		return t.FormatWindow(w)
	case w.isOneSecond():
		return "at " + t.FormatTime(w.Latest)
	}
	return "between " + t.FormatTime(w.Earliest) + " and " + t.formatLatest(w)
}

// Span returns the time that the server logs and the captures cover together. It is zero if neither
// has a time.
func (t *Timeline) Span() Window { return t.historySpan.withLogs(t.From, t.To) }

// withLogs returns w extended to include from and to, the times of the first and the last line of
// the server logs.
func (w Window) withLogs(from, to Time) Window {
	if to < from { // the selected time is outside the logs
		return w
	}
	return w.including(from, to)
}

// FormatSpan formats Span with its date, or returns "" if it is zero.
func (t *Timeline) FormatSpan() string {
	const layout = "2 January 2006, 15:04:05"
	span := t.Span()
	start := span.Earliest.UTC().Format(layout)
	switch {
	case span == Window{}:
		return ""
	case span.IsExact():
		return start + " UTC"
	case isSameDay(span.Earliest, span.Latest):
		return start + " to " + t.formatLatest(span) + " UTC"
	}
	return start + " to " + span.Latest.UTC().Format(layout) + " UTC"
}
