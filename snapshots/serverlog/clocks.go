package serverlog

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
)

// sameClock is how far apart two logs may say the same thing although their clocks agree.
const sameClock = 700 * Millisecond

// A landmark stands in several logs: a node says that it works or stops, and others that they heard of it.
type landmark struct {
	node  cluster.GenerationalNodeID
	stops bool
}

// compareClocks finds out how far the clock of each node is ahead of the others, and corrects its times. Each is compared with all before it.
// The one in the middle is taken to be right.
func compareClocks(logs []*Log) {
	said := make(map[cluster.NodeID]map[landmark]Time)
	for _, log := range logs {
		if id := log.Processes[0].Node.ID; id != 0 {
			said[id] = log.landmarks(said[id])
		}
	}
	agreed, ahead := make(map[landmark]Time), make(map[cluster.NodeID]Time)
	for _, id := range slices.Sorted(maps.Keys(said)) {
		var differences []Time
		for mark, at := range said[id] {
			if there, known := agreed[mark]; known && mark.stops { // nothing else can be taken for it
				differences = append(differences, at-there, at-there)
			} else if known {
				differences = append(differences, at-there)
			}
		}
		most := middle(differences)
		near := slices.DeleteFunc(slices.Clone(differences), func(d Time) bool { return (d - most).Abs() >= sameClock })
		if len(agreed) > 0 && (len(near) < 2 || 2*len(near) <= len(differences)) {
			continue
		}
		ahead[id] = most
		for mark, at := range said[id] {
			agreed[mark] = cmp.Or(agreed[mark], at-most)
		}
	}
	right := middle(slices.Collect(maps.Values(ahead)))
	for _, log := range logs {
		if by, known := ahead[log.Processes[0].Node.ID]; known && (by-right).Abs() >= sameClock {
			log.correct(by - right)
		}
	}
}

// landmarks adds when a log has each first.
func (l *Log) landmarks(first map[landmark]Time) map[landmark]Time {
	if first == nil {
		first = make(map[landmark]Time)
	}
	for _, m := range l.Messages {
		mark := landmark{m.Peer, m.Kind == Stopping || m.Kind == PeerStopping}
		if m.Kind == Up || m.Kind == Stopping {
			mark.node = m.By.Node
		}
		// Without the start of its writer, a node may have returned before.
		if (mark.stops || m.Kind == Up || m.Kind == Returned && l.Processes[0].Begins) && mark.node.Generation != 0 {
			first[mark] = cmp.Or(first[mark], m.At-m.Wait)
		}
	}
	return first
}

// middle is the median; of two values in the middle the smaller one, and 0 of none.
func middle(all []Time) Time {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return slices.MinFunc(all[(len(all)-1)/2:len(all)/2+1], func(a, b Time) int { return cmp.Compare(a.Abs(), b.Abs()) })
}

func (l *Log) correct(ahead Time) {
	l.Ahead = ahead
	l.First, l.Last = l.First-ahead, l.Last-ahead
	for _, p := range l.Processes {
		p.First, p.Last = p.First-ahead, p.Last-ahead
	}
	for i := range l.Messages {
		l.Messages[i].At -= ahead
		l.Messages[i].Last -= ahead
	}
}
