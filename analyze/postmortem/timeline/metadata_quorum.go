package timeline

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// majorityReturnsAt reports whether fewer than a majority of members run at the given time. If so,
// back is when enough of them have returned, or endOfTime if they never do.
func (ns *nodeStates) majorityReturnsAt(members []cluster.NodeID, at Time) (back Time, isLost bool) {
	var returns []Time // when each member that is down returns
	for _, id := range members {
		if n := ns.node(id); n.isOutOfService(at) {
			returns = append(returns, n.lastDowntime(at).end())
		}
	}
	running := len(members) - len(returns)
	lacking := cluster.Majority(len(members)) - running
	if lacking <= 0 {
		return 0, false
	}
	slices.Sort(returns)
	return returns[lacking-1], true
}

// findMetadataQuorumLosses returns the intervals in which fewer than a majority of the metadata
// servers were running.
func (ns *nodeStates) findMetadataQuorumLosses() []Interval {
	var lost []Interval
	changed := ns.logs.byKind[serverlog.MetadataMembersChanged]
	for _, downtime := range ns.downtimes {
		i := countBefore(changed, downtime.From+1)
		if i == 0 || len(changed[i-1].Nodes) == 0 {
			continue
		}
		back, isLost := ns.majorityReturnsAt(changed[i-1].Nodes, downtime.From)
		if !isLost {
			continue
		}
		won := startingBetween(ns.logs.byKind[serverlog.MetadataLeaderElected], back, back+briefDowntime)
		if len(won) > 0 {
			back = won[0].Time
		}
		lost = append(lost, Interval{From: downtime.From, To: zeroIfEndless(back)})
	}
	return mergeOverlapping(lost)
}
