package health

import (
	"fmt"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/wording"
)

// SummarizeNodeTable describes a cluster from nothing but the table of nodes that restatectl
// printed, with advice if nodes are offline. It returns "" if the table allows no conclusion.
func SummarizeNodeTable(observations snapshots.Observations) string {
	const prefix = "restatectl says that "
	g := sim.NewGlimpse(observations)
	switch {
	case g.Needed() > 0:
		left, start := len(g.Members)-len(g.Lost), wording.Or(g.Lost)
		if g.Needed() > 1 {
			start = wording.And(g.Lost)
		}
		return fmt.Sprintf(prefix+"%s. %d of %d metadata servers %s: without a majority of them, nothing can be changed. "+
			"If offline nodes run, the network is cut: mend it, and restart nothing. Otherwise start %s with the existing data directory. "+
			"Never run restatectl provision, whatever an error suggests: it makes a second, empty cluster",
			wording.Say(g.Offline, "is offline", "are offline"), left, len(g.Members), wording.Agree(left, "answers", "answer"), start)
	case len(g.Offline) > 0:
		return prefix + wording.Say(g.Offline, "is offline", "are offline") + ". If " +
			wording.Agree(len(g.Offline), "it is", "they are") + " down, start " +
			wording.And(g.Offline) + " with the existing data directory"
	case len(g.Answered) > 0 && len(g.Unread) == 0:
		return prefix + wording.And(g.Answered) + " answered"
	}
	return ""
}
