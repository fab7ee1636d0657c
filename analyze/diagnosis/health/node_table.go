package health

import (
	"fmt"
	"slices"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// SummarizeNodeTable describes a cluster from nothing but the table of nodes that restatectl
// printed, with advice if nodes are offline. It returns "" if the table allows no conclusion.
// observations must be sorted by target.
func SummarizeNodeTable(observations evidence.Observations) string {
	const prefix = "restatectl reports that "
	targets := func(match func(*evidence.Observation) bool) (ids []cluster.NodeID) {
		for i := range observations {
			if match(&observations[i]) {
				ids = append(ids, observations[i].Target.ID)
			}
		}
		return slices.Compact(ids)
	}
	isOffline := func(o *evidence.Observation) bool { return o.State == evidence.Dead || o.State == evidence.Offline }
	offline := targets(isOffline)
	responsive := targets(func(o *evidence.Observation) bool { return o.State == evidence.Alive })
	unreadable := targets(func(o *evidence.Observation) bool { return o.State == "" })
	members := targets(func(o *evidence.Observation) bool { return o.IsMetadataMember })
	offlineMembers := targets(func(o *evidence.Observation) bool { return o.IsMetadataMember && isOffline(o) })

	left := len(members) - len(offlineMembers)
	missingForQuorum := min(cluster.Majority(len(members))-left, len(offlineMembers))
	switch {
	case missingForQuorum > 0:
		start := wording.JoinOr(offlineMembers)
		if missingForQuorum > 1 {
			start = wording.JoinAnd(offlineMembers)
		}
		return fmt.Sprintf(prefix+"%s. %d of %d metadata servers %s: "+
			"without a quorum, the cluster cannot be reconfigured. "+
			"If the offline nodes are running, there is a network partition: "+
			"restore connectivity, and do not restart any node. "+
			"Otherwise start %s with the existing data directory. "+
			"Do not run `restatectl provision`, even if an error message suggests it: "+
			"it creates a second, empty cluster",
			wording.ListWithVerb(offline, "is offline", "are offline"), left, len(members),
			wording.Plural(left, "responds", "respond"), start)
	case len(offline) > 0:
		return prefix + wording.ListWithVerb(offline, "is offline", "are offline") + ". If " +
			wording.Plural(len(offline), "it is", "they are") + " down, start " +
			wording.JoinAnd(offline) + " with the existing data directory"
	case len(responsive) > 0 && len(unreadable) == 0:
		return prefix + wording.JoinAnd(responsive) + " responded"
	}
	return ""
}
