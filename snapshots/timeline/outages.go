package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// A silence is a time in which one partition did not answer.
type silence struct {
	Interval
	id cluster.PartitionID
}

func silencesOf(partitions []Partition) (all []silence) {
	for _, p := range partitions {
		for _, s := range p.Silent {
			all = append(all, silence{s, p.ID})
		}
	}
	return all
}

// An outage is silences of different partitions that belong together.
type outage []silence

// groups puts silences together that are about the same by some measure, in the order of that.
func groups(silences []silence, by func(Interval) Time, about Time) (all []outage) {
	silences = slices.Clone(silences)
	slices.SortStableFunc(silences, func(a, b silence) int { return cmp.Compare(by(a.Interval), by(b.Interval)) })
	in := make(map[cluster.PartitionID]int) // the last group of each, counted from 1
	for _, s := range silences {
		if n := len(all); n == 0 || in[s.id] == n || by(s.Interval)-by(all[n-1][0].Interval) > about {
			all = append(all, nil)
		}
		all[len(all)-1], in[s.id] = append(all[len(all)-1], s), len(all)
	}
	return all
}

func idsOf(o outage) (ids []cluster.PartitionID) {
	for _, s := range o {
		ids = append(ids, s.id)
	}
	slices.Sort(ids)
	return ids
}

// span is from the begin of the first silence to the end of the last one. AtLeast is true if any may have lasted longer.
func (o outage) span() Interval {
	span := o[0].Interval
	for _, s := range o {
		span.extend(s.Interval)
	}
	span.AtLeast = slices.ContainsFunc(o, func(s silence) bool { return s.AtLeast })
	return span
}

// lengths are those of the shortest and the longest silence. One that lasts counts up to the end of the logs.
func (o outage) lengths(end Time) (least, most Time) {
	least = never
	for _, s := range o {
		least, most = min(least, cmp.Or(s.To, end)-s.From), max(most, cmp.Or(s.To, end)-s.From)
	}
	return least, most
}

// subject names the partitions: "partitions 1-3", "41 of 128 partitions".
func (o outage) subject(total int) string {
	if len(o) == 2 {
		return "partitions " + wording.And(idsOf(o))
	}
	if name := wording.Numbered("partition", idsOf(o)); strings.Count(name, ",") < 4 {
		return name
	}
	return fmt.Sprintf("%d of %s", len(o), wording.Count(total, "partition"))
}
