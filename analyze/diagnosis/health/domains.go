package health

import (
	"maps"
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// CriticalDomains are the zones, or the regions, whose loss would cause an outage although the
// replication spreads copies over several of them.
type CriticalDomains struct {
	Scope cluster.Scope
	// Locations are the critical domains, in ascending order.
	Locations []cluster.Location
	// Total is the number of domains in which nodes are up. Needed is the fewest with which any
	// placement of nodes survives the loss of one.
	Total, Needed int
}

// minDomainsForQuorum is the fewest domains over which voters can keep a majority without any one.
const minDomainsForQuorum = 3

// survivesAtReplicationScope reports whether the cluster stays available without any one domain of
// each scope over which the replication of logs or partitions spreads copies. If not, it adds that
// as a condition.
func (a *assessor) survivesAtReplicationScope() sim.Tristate {
	status := a.status
	for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
		logCopies, _ := a.capture.Logs.ReplicatedProvider().Replication.Factor(scope)
		replicas := 0
		if table := a.capture.EffectiveMetadata().Partitions; table != nil {
			replicas, _ = table.Replication.Factor(scope)
		}
		if max(logCopies, replicas) < 2 {
			continue
		}
		domains := a.upNodesByDomain(scope)
		switch critical, doubtful := a.simulateDomains(domains); {
		case len(critical) > 0:
			needed := max(logCopies, 1) + 1 // one domain for each copy, and one to lose
			if status.Metadata.Members > 0 {
				needed = max(needed, minDomainsForQuorum)
			}
			found := &CriticalDomains{Scope: scope, Locations: critical, Total: len(domains), Needed: needed}
			status.add(Condition{Kind: CriticalDomain, Name: nameDomains(scope, critical), Domains: found})
			return sim.No
		case len(doubtful) > 0:
			status.add(Condition{Kind: CriticalDomain, Cause: causeUncertain, Name: nameDomains(scope, doubtful)})
			return sim.Unknown
		}
	}
	return sim.Yes
}

// nameDomains returns a phrase such as "zone eu.a or eu.b".
func nameDomains(scope cluster.Scope, domains []cluster.Location) string {
	return scope.String() + " " + wording.JoinOr(domains)
}

// criticalZone returns the first zone whose loss would cause an outage, whatever the replication.
// It returns "" if there is none, if the cluster has only one zone, or if the caller assumed
// failures.
func (a *assessor) criticalZone() string {
	if zones := a.upNodesByDomain(cluster.ZoneScope); len(zones) > 1 && !a.status.hasAssumedFailures {
		if critical, _ := a.simulateDomains(zones); len(critical) > 0 {
			return critical[0].String()
		}
	}
	return ""
}

// upNodesByDomain returns the nodes that are up in each zone or region.
func (a *assessor) upNodesByDomain(scope cluster.Scope) map[cluster.Location][]cluster.NodeID {
	domains := make(map[cluster.Location][]cluster.NodeID)
	for _, id := range a.upNodes(anyNode) {
		if domain, located := a.evidence.Node(id).Location.Domain(scope); located {
			domains[domain] = append(domains[domain], id)
		}
	}
	return domains
}

// simulateDomains returns, in ascending order, the domains whose loss would cause an outage, and
// the others whose loss could.
func (a *assessor) simulateDomains(
	domains map[cluster.Location][]cluster.NodeID,
) (critical, doubtful []cluster.Location) {
	for _, domain := range slices.SortedFunc(maps.Keys(domains), cluster.Location.Compare) {
		if loss := a.status.LossWithout(&a.budget, domains[domain]...); loss.IsCertain() {
			critical = append(critical, domain)
		} else if loss.Uncertain {
			doubtful = append(doubtful, domain)
		}
	}
	return critical, doubtful
}
