package health

import (
	"fmt"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/evidence"
)

// SummarizeNodeTable describes a cluster from nothing but the table of nodes that restatectl
// printed, with advice if nodes are offline. It returns "" if the table allows no conclusion.
func SummarizeNodeTable(observations evidence.Observations) string {
	const prefix = "restatectl reports that "
	summary := sim.NewStatusSummary(observations)
	switch {
	case summary.MissingForQuorum() > 0:
		left := len(summary.MetadataMembers) - len(summary.OfflineMembers)
		start := wording.JoinOr(summary.OfflineMembers)
		if summary.MissingForQuorum() > 1 {
			start = wording.JoinAnd(summary.OfflineMembers)
		}
		return fmt.Sprintf(prefix+"%s. %d of %d metadata servers %s: "+
			"without a quorum, the cluster cannot be reconfigured. "+
			"If the offline nodes are running, there is a network partition: "+
			"restore connectivity, and do not restart any node. "+
			"Otherwise start %s with the existing data directory. "+
			"Do not run `restatectl provision`, even if an error message suggests it: "+
			"it creates a second, empty cluster",
			wording.ListWithVerb(summary.Offline, "is offline", "are offline"), left, len(summary.MetadataMembers),
			wording.Plural(left, "responds", "respond"), start)
	case len(summary.Offline) > 0:
		return prefix + wording.ListWithVerb(summary.Offline, "is offline", "are offline") + ". If " +
			wording.Plural(len(summary.Offline), "it is", "they are") + " down, start " +
			wording.JoinAnd(summary.Offline) + " with the existing data directory"
	case len(summary.Responsive) > 0 && len(summary.Unreadable) == 0:
		return prefix + wording.JoinAnd(summary.Responsive) + " responded"
	}
	return ""
}
