package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// An unavailability is an interval in which one partition did not serve requests.
type unavailability struct {
	Interval
	id cluster.PartitionID
}

func (u unavailability) partition() cluster.PartitionID { return u.id }

func unavailabilitiesOf(partitions []Partition) (all []unavailability) {
	for _, p := range partitions {
		for _, s := range p.Outages {
			all = append(all, unavailability{s, p.ID})
		}
	}
	return all
}

// An outage is a group of related unavailability intervals.
type outage []unavailability

// groupOutages sorts intervals by key and groups those whose key is within tolerance of the first
// in the group. A group holds at most one interval per partition, and an ongoing interval does
// not join a group that was over before it began.
func groupOutages(intervals []unavailability, key func(Interval) Time, tolerance Time) (all []outage) {
	lastGroup := make(map[cluster.PartitionID]int) // 1-based index of each partition's latest group
	startsGroup := func(next unavailability) bool {
		if len(all) == 0 || lastGroup[next.id] == len(all) {
			return true
		}
		group := all[len(all)-1]
		if key(next.Interval)-key(group[0].Interval) > tolerance {
			return true
		}
		return next.To == 0 && group.endedBefore(next.From)
	}
	byKey := func(a, b unavailability) int { return cmp.Compare(key(a.Interval), key(b.Interval)) }
	for _, next := range slices.SortedStableFunc(slices.Values(intervals), byKey) {
		if startsGroup(next) {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], next)
		lastGroup[next.id] = len(all)
	}
	return all
}

// endedBefore reports whether every interval of the outage ended before the given time.
func (o outage) endedBefore(at Time) bool {
	for _, s := range slices.Backward(o) {
		if s.end() >= at {
			return false
		}
	}
	return true
}

func partitionIDs(o outage) []cluster.PartitionID {
	return lists.SortedUnion(lists.Map(o, unavailability.partition))
}

// end returns the latest end of the intervals, which is endOfTime if one is ongoing.
func (o outage) end() Time {
	return slices.MaxFunc(o, func(a, b unavailability) int { return cmp.Compare(a.end(), b.end()) }).end()
}

// durationRange returns the shortest and the longest duration in the outage. An ongoing interval is
// measured up to end.
func (o outage) durationRange(end Time) (shortest, longest Time) {
	shortest = endOfTime
	for _, s := range o {
		length := cmp.Or(s.To, end) - s.From
		shortest = min(shortest, length)
		longest = max(longest, length)
	}
	return shortest, longest
}

func (t *Timeline) describeGroup(o outage) string {
	return describePartitions(partitionIDs(o), t.partitionCount(o[0].From))
}

// describePartitions names sorted partitions, as in "partitions 1-3" or "41 of 128 partitions".
// total is 0 if it is unknown.
func describePartitions(ids []cluster.PartitionID, total int) string {
	if len(ids) == 2 {
		return "partitions " + wording.JoinAnd(ids)
	}
	const maxRanges = 4
	if len(wording.FormatRanges(ids)) <= maxRanges {
		return wording.NounWithIDs("partition", ids)
	}
	if total < len(ids) {
		return wording.Count(len(ids), "partition")
	}
	return fmt.Sprintf("%d of %s", len(ids), wording.Count(total, "partition"))
}
