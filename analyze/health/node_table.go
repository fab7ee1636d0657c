package health

import (
	"fmt"

	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/evidence"
)

// SummarizeNodeTable describes a cluster from nothing but the table of nodes that restatectl
// printed, with advice if nodes are offline. It returns "" if the table allows no conclusion.
func SummarizeNodeTable(observations evidence.Observations) string {
	const prefix = "restatectl reports that "
	g := sim.NewStatusSummary(observations)
	switch {
	case g.MissingForQuorum() > 0:
		left, start := len(g.MetadataMembers)-len(g.OfflineMembers), wording.JoinOr(g.OfflineMembers)
		if g.MissingForQuorum() > 1 {
			start = wording.JoinAnd(g.OfflineMembers)
		}
		return fmt.Sprintf(prefix+"%s. %d of %d metadata servers %s: without a quorum, the cluster cannot be reconfigured. "+
			"If the offline nodes are running, there is a network partition: restore connectivity, and do not restart any node. "+
			"Otherwise start %s with the existing data directory. "+
			"Do not run `restatectl provision`, even if an error message suggests it: it creates a second, empty cluster",
			wording.ListWithVerb(g.Offline, "is offline", "are offline"), left, len(g.MetadataMembers),
			wording.Plural(left, "responds", "respond"), start)
	case len(g.Offline) > 0:
		return prefix + wording.ListWithVerb(g.Offline, "is offline", "are offline") + ". If " +
			wording.Plural(len(g.Offline), "it is", "they are") + " down, start " +
			wording.JoinAnd(g.Offline) + " with the existing data directory"
	case len(g.Responsive) > 0 && len(g.Unreadable) == 0:
		return prefix + wording.JoinAnd(g.Responsive) + " responded"
	}
	return ""
}
