package timeline

import (
	"cmp"
	"slices"
	"sort"

	"restate-lint/snapshots/evidence/serverlog"
)

// A Time is an instant in Unix nanoseconds, or a duration. The instant 0 means unknown or not yet
// reached.
type Time = serverlog.Time

const (
	millisecond = serverlog.Millisecond
	second      = serverlog.Second
	minute      = serverlog.Minute
	hour        = serverlog.Hour
	// timeTolerance is the largest difference between the timestamps that two nodes log for the
	// same event.
	timeTolerance = 3 * second
	// briefDowntime is the longest downtime that is shown as one event together with the node's
	// return.
	briefDowntime = 15 * second
	// endOfTime is later than any timestamp in a log.
	endOfTime Time = 1 << 62
)

// An Interval is a period in which something was unavailable. To is 0 if the period is ongoing at
// the end of the logs.
type Interval struct {
	From        Time   `json:"from"`
	To          Time   `json:"to"`
	Explanation string `json:"explanation,omitempty"`
	// AtLeast is true if the length is a lower bound.
	AtLeast bool `json:"at_least,omitempty"`

	// endsBy is 0 if To is the exact end. Otherwise To is the earliest possible end, and endsBy is the
	// latest, or endOfTime if the logs give no bound.
	endsBy Time
	// wait is what the partition waited for at the start of an outage, or noWait.
	wait wait
	// beginsWithLeader is true for an outage that begins with a logged event of the partition's
	// leader, or of a candidate.
	beginsWithLeader bool
	// mayBeRecovery is true for an outage that begins with a campaign or with the wait for a new
	// segment. Either may be the recovery from an earlier failure that the logs do not show.
	mayBeRecovery bool
	// followsUnknown is true if mayBeRecovery is true, and nothing shows that the partition was
	// serving before.
	followsUnknown bool
}

// hasOpenEnd reports whether the period may have ended much later than To.
func (i Interval) hasOpenEnd() bool { return i.endsBy > i.To+timeTolerance }

// hasOpenStart reports whether the period may have begun before From.
func (i Interval) hasOpenStart() bool { return i.followsUnknown || i.AtLeast && i.endsBy == 0 }

func (i Interval) end() Time                { return cmp.Or(i.To, endOfTime) }
func (i Interval) length() Time             { return i.end() - i.From }
func (i Interval) overlaps(o Interval) bool { return i.From <= o.end() && o.From <= i.end() }

// without returns the parts of i that none of the sorted, disjoint intervals covers.
func (i Interval) without(intervals []Interval) (parts []Interval) {
	for i.From < i.end() {
		covered := firstOverlap(intervals, Interval{From: i.From + 1, To: i.To})
		if covered == nil {
			return append(parts, i)
		}
		if i.From < covered.From {
			parts = append(parts, Interval{From: i.From, To: covered.From})
		}
		i.From = covered.end()
	}
	return parts
}

// within returns the parts of i that the sorted, disjoint intervals cover.
func (i Interval) within(intervals []Interval) (parts []Interval) {
	first, end := max(0, countBefore(intervals, i.From)-1), countBefore(intervals, max(i.From, i.end()))
	for _, other := range intervals[first:end] {
		if from, to := max(i.From, other.From), min(i.end(), other.end()); from < to {
			parts = append(parts, Interval{From: from, To: zeroIfEndless(to)})
		}
	}
	return parts
}

// zeroIfEndless is the inverse of Interval.end: it turns endOfTime into the 0 of an ongoing period.
func zeroIfEndless(end Time) Time { return end % endOfTime }

// sortAndMerge sorts intervals in place and returns a list in which overlapping ones are
// joined.
func sortAndMerge(intervals []Interval) []Interval {
	slices.SortStableFunc(intervals, compareStartTimes)
	list := []Interval{}
	for _, i := range intervals {
		if last := len(list) - 1; last < 0 || !list[last].overlaps(i) {
			list = append(list, i)
		} else if i.end() > list[last].end() {
			hasOpenStart := list[last].hasOpenStart()
			list[last].To, list[last].endsBy, list[last].AtLeast = i.To, i.endsBy, i.AtLeast || hasOpenStart
		}
	}
	return list
}

func (i Interval) startTime() Time { return i.From }

// countBefore returns how many of the chronologically sorted items start before the given time.
func countBefore[T interface{ startTime() Time }](items []T, at Time) int {
	return sort.Search(len(items), func(i int) bool { return items[i].startTime() >= at })
}

// startingBetween returns the subslice of the chronologically sorted items that start in [from,
// to).
func startingBetween[T interface{ startTime() Time }](items []T, from, to Time) []T {
	items = items[countBefore(items, from):]
	return items[:countBefore(items, to)]
}

// startingNear returns the subslice of the chronologically sorted items that start at most
// timeTolerance before or after the given time.
func startingNear[T interface{ startTime() Time }](items []T, at Time) []T {
	return startingBetween(items, at-timeTolerance, at+timeTolerance+1)
}

func compareStartTimes[T interface{ startTime() Time }](a, b T) int {
	return cmp.Compare(a.startTime(), b.startTime())
}

// firstOverlap returns the first of the sorted, disjoint intervals that overlaps target, or nil if
// none does.
func firstOverlap(intervals []Interval, target Interval) *Interval {
	i := sort.Search(len(intervals), func(i int) bool { return intervals[i].end() >= target.From })
	if i < len(intervals) && intervals[i].overlaps(target) {
		return &intervals[i]
	}
	return nil
}

// groupConsecutive groups the items that have the same key and follow each other with pauses of at
// most maxGap.
func groupConsecutive[T any, K comparable](items []T, maxGap Time, keyAndSpan func(T) (K, Interval)) (groups [][]T) {
	lastGroup := make(map[K]int)
	lastEnd := make(map[K]Time)
	for _, item := range items {
		key, span := keyAndSpan(item)
		if lastEnd[key] == 0 || span.From-lastEnd[key] > maxGap {
			lastGroup[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[lastGroup[key]] = append(groups[lastGroup[key]], item)
		lastEnd[key] = max(lastEnd[key], span.To)
	}
	return groups
}
