package cluster

import (
	"cmp"
	"slices"
	"sort"
)

// MaxNodesetSize is the largest nodeset that Restate creates, and the largest target size that it
// accepts.
const MaxNodesetSize = 128

// A Selection is a prediction of what happens when Restate selects a nodeset or a replica set from
// some candidate nodes. SelectNodeset and SelectReplicas return one.
type Selection struct {
	// Size is the number of selected nodes, or 0 if the selection fails.
	Size int
	// Shortfalls lists the scopes at which the candidates cannot satisfy the replication property,
	// smallest scope first. Any shortfall makes the selection fail.
	Shortfalls []Shortfall
	// Unlocated lists the candidates that lack a required location label. A single one makes
	// nodeset selection fail, whereas replica set selection skips them.
	Unlocated []NodeID
	// MayBeRejected is true if some of the nodesets that Restate can select span too few zones.
	// Restate then rejects its own choice and tries no other, so the log stays sealed (1.8.1).
	MayBeRejected bool

	candidates   []Member
	largestScope Scope // the largest scope that the replication property constrains
}

// Possible reports whether the selection succeeds.
func (selection Selection) Possible() bool { return selection.Size > 0 }

// SelectNodeset predicts whether Restate can select a nodeset for a new segment, and how large that
// nodeset is. The candidates must be the nodes in the state StorageReadWrite, whatever their roles,
// which Restate 1.2 to 1.7 ignores. The caller must ensure that, because SelectNodeset checks
// neither Member.Class nor Member.State. target is the configured nodeset size, or 0 for automatic.
//
// As in Restate, every candidate needs a location label at the largest scope that the replication
// property constrains. If that scope is zone or region, the nodeset takes enough nodes from each
// zone or region for all the copies of a record that may be placed there. For example, two copies
// may lie in one zone with {node: 3, zone: 2}. So the nodeset takes at least two nodes from each
// zone that has two or more. Restate does not spread the nodes over the zones of a region: see
// Selection.MayBeRejected.
//
// Source: DomainAwareNodeSetSelector in crates/types/src/replication/nodeset_selector.rs of Restate
// 1.5.6. Selection.Pick and nodesetSize follow the same file.
func SelectNodeset(candidates []Member, replication Replication, target int) Selection {
	candidates = Distinct(candidates)
	copies := replication.Copies()
	if copies == 0 {
		return Selection{}
	}
	largestScope, factor := NodeScope, copies
	for _, scope := range scopes[1:] {
		if given, constrained := replication.Factor(scope); constrained {
			largestScope, factor = scope, given
		}
	}
	selection := Selection{
		Shortfalls:   shortfalls(candidates, replication),
		candidates:   candidates,
		largestScope: largestScope,
	}
	perDomain := make(map[Location]int)
	for _, candidate := range candidates {
		domain, located := candidate.Location.Domain(largestScope)
		if largestScope != NodeScope && !located {
			selection.Unlocated = append(selection.Unlocated, candidate.Node)
			continue
		}
		perDomain[domain]++
	}
	if len(selection.Shortfalls) > 0 || len(selection.Unlocated) > 0 {
		return selection
	}
	if largestScope != NodeScope {
		for _, nodes := range perDomain {
			selection.Size += min(nodes, max(copies-factor+1, 1))
		}
	}
	wanted := min(nodesetSize(replication, target), len(candidates))
	selection.Size = min(max(selection.Size, wanted), MaxNodesetSize)
	if largestScope == RegionScope && replication.Zone > 0 {
		selection.MayBeRejected = selection.fewestZones() < int(replication.Zone)
	}
	return selection
}

// fewestZones returns the smallest number of zones that a nodeset can span if Restate spreads it
// evenly over the regions.
func (selection Selection) fewestZones() (zones int) {
	var addsZone [][]bool // by region, then by round
	for _, region := range DomainsAt(RegionScope, selection.candidates) {
		addsZone = append(addsZone, worstCasePicks(region))
	}
	// Each round picks one node from every region that has any left. In the worst case, a partial
	// last round begins with the picks that add no zone.
	for round, left := 0, selection.Size; left > 0; round++ {
		sameZone, newZone := 0, 0
		for _, picks := range addsZone {
			if round < len(picks) && picks[round] {
				newZone++
			} else if round < len(picks) {
				sameZone++
			}
		}
		zones += min(newZone, max(left-sameZone, 0))
		left -= sameZone + newZone
	}
	return zones
}

// worstCasePicks models how Restate picks the nodes of one region in the worst case. In that case,
// it picks the nodes without a zone first, and then uses up one zone after another, beginning with
// the largest. Element i of the result is true if pick i adds a new zone to the nodeset.
func worstCasePicks(region []Member) []bool {
	byZone := DomainsAt(ZoneScope, region)
	slices.SortFunc(byZone, func(a, b []Member) int { return len(b) - len(a) })
	picks := make([]bool, len(region))
	next := len(region) - len(slices.Concat(byZone...)) // nodes without a zone come first
	for _, zone := range byZone {
		picks[next] = true
		next += len(zone)
	}
	return picks
}

// Nodeset returns one nodeset that Restate might select, sorted by node id. It breaks ties by the
// order of the candidates.
func (selection Selection) Nodeset() []Member {
	return selection.Pick(slices.Clone(selection.candidates))
}

// Pick returns the nodeset that Restate selects if it prefers the candidates in the given order.
// The result is sorted by node id, and is nil if the selection fails. Like Restate, Pick works in
// rounds, and takes one node from every domain in each round.
//
// The argument lists candidates of the selection, the most preferred first, without duplicates. It
// may omit those that would not be picked. Pick reorders that slice, and the result is a prefix of
// it.
func (selection Selection) Pick(ranked []Member) (chosen []Member) {
	domainOf := func(member Member) Location { // at NodeScope, all members share the zero Location
		domain, _ := member.Location.Domain(selection.largestScope)
		return domain
	}
	for size := min(selection.Size, len(ranked)); len(chosen) < size; {
		roundStart := len(chosen)
		for i := roundStart; i < len(ranked) && len(chosen) < size; i++ {
			next, domain := ranked[i], domainOf(ranked[i])
			if !slices.ContainsFunc(chosen[roundStart:], func(m Member) bool { return domainOf(m) == domain }) {
				copy(ranked[len(chosen)+1:], ranked[len(chosen):i]) // keeps the order of the rest
				ranked[len(chosen)] = next
				chosen = ranked[:len(chosen)+1]
			}
		}
	}
	slices.SortFunc(chosen, func(a, b Member) int { return cmp.Compare(a.Node, b.Node) })
	return chosen
}

// HasFixedZoneShares reports whether each zone is certain to get the same number of members, in
// whichever order Restate prefers the candidates. Pick takes one node from each zone in turn, so that
// is the case if its last pass over the zones is complete. It is false unless zones are the largest
// scope that the replication property constrains.
func (selection Selection) HasFixedZoneShares() bool {
	if selection.largestScope != ZoneScope {
		return false
	}
	zones := DomainsAt(ZoneScope, selection.candidates)
	picked := 0
	for round := 0; picked < selection.Size; round++ {
		zones = slices.DeleteFunc(zones, func(zone []Member) bool { return len(zone) <= round })
		picked += len(zones)
	}
	return picked == selection.Size
}

// ToleratedFailures returns how many nodes may fail while every nodeset that Restate might select
// keeps its write quorum, or -1 if no write quorum is certain. replication must be the property
// that was passed to SelectNodeset.
func (selection Selection) ToleratedFailures(replication Replication) int {
	// Restate spreads a nodeset evenly over the domains of the largest constrained scope, so all
	// nodesets have domains of the same sizes there. It does not spread over the zones of a region.
	if replication.constrainsZonesAndRegions() {
		return -1
	}
	nodeset := selection.Nodeset()
	return NewPool(nodeset).ToleratedFailures(IDs(nodeset), replication)
}

// AlwaysHasWriteQuorum reports whether every nodeset that Restate might select has a write quorum
// among its responding members. The predicate "responds" identifies the candidates that respond. A
// result of false means only that a write quorum is not certain. The replication property must be
// the one that was passed to SelectNodeset.
//
// Unlike ToleratedFailures, AlwaysHasWriteQuorum considers where the failed nodes are, so it also
// covers the loss of a whole zone.
func (selection Selection) AlwaysHasWriteQuorum(replication Replication, responds func(Member) bool) bool {
	if !selection.Possible() || replication.constrainsZonesAndRegions() {
		return false
	}
	sizes, failed := make(map[Location]int), make(map[Location]int)
	for _, candidate := range selection.candidates {
		domain, _ := candidate.Location.Domain(selection.largestScope)
		sizes[domain]++
		if !responds(candidate) {
			failed[domain]++
		}
	}
	// Restate picks one node from each domain in turn, so only the last, partial round is uncertain.
	pickedIn := func(rounds int) (nodes int) {
		for _, size := range sizes {
			nodes += min(size, rounds)
		}
		return nodes
	}
	fullRounds := sort.Search(selection.Size, func(rounds int) bool { return pickedIn(rounds+1) > selection.Size })
	nodes, domains := 0, 0
	for domain, size := range sizes {
		if responsive := min(size, fullRounds) - failed[domain]; responsive > 0 {
			nodes += responsive
			domains++
		}
	}
	return nodes >= replication.Copies() && domains >= int(max(replication.Zone, replication.Region))
}

// nodesetSize returns the nodeset size that Restate aims for if there are enough candidates. That
// is the configured target, but at least 2n-1 and at least n+1 for n copies, so that the nodeset
// tolerates node failures. The result never exceeds MaxNodesetSize.
func nodesetSize(replication Replication, target int) int {
	copies := replication.Copies()
	return min(max(target, 2*copies-1, copies+1), MaxNodesetSize)
}

// SelectReplicas predicts whether Restate can select a replica set for a partition. A replica set
// has one node for each copy, spread over zones and regions as the replication property requires.
// The candidates must be the nodes with RoleWorker in the state WorkerActive (Restate 1.4 to 1.7).
// Candidates that lack a location label at a constrained scope are skipped.
//
// Source: BalancedSpreadSelector in crates/types/src/replication/balanced_spread_selector.rs of
// Restate 1.6.0-dev.
func SelectReplicas(candidates []Member, replication Replication) Selection {
	var selection Selection
	var located []Member
	for _, candidate := range Distinct(candidates) {
		if replication.hasRequiredLabels(candidate.Location) {
			located = append(located, candidate)
		} else {
			selection.Unlocated = append(selection.Unlocated, candidate.Node)
		}
	}
	selection.Shortfalls = shortfalls(located, replication)
	if len(selection.Shortfalls) == 0 {
		selection.Size = replication.Copies()
	}
	return selection
}

func (replication Replication) constrainsZonesAndRegions() bool {
	return replication.Zone > 0 && replication.Region > 0
}

// hasRequiredLabels reports whether location has a label at every scope that the property
// constrains.
func (replication Replication) hasRequiredLabels(location Location) bool {
	_, inZone := location.Domain(ZoneScope)
	_, inRegion := location.Domain(RegionScope)
	lacksZone := replication.Zone > 0 && !inZone
	lacksRegion := replication.Region > 0 && !inRegion
	return !lacksZone && !lacksRegion
}

// IsWeakerThan reports whether the property guarantees less than other at some scope: fewer copies,
// zones or regions. Two properties can each be weaker than the other.
func (replication Replication) IsWeakerThan(other Replication) bool {
	mine, others := replication.impliedFactors(), other.impliedFactors()
	return mine.Node < others.Node || mine.Zone < others.Zone || mine.Region < others.Region
}

// impliedFactors returns the number of domains at each scope that are guaranteed to hold a copy.
// For example, copies in two regions are also in two zones.
func (replication Replication) impliedFactors() Replication {
	region := max(replication.Region, uint8(min(replication.Copies(), 1)))
	zone := max(replication.Zone, region)
	return Replication{Node: max(replication.Node, zone), Zone: zone, Region: region}
}

// LowerForLogs suggests a replication property for the logs of a cluster that has too few log
// servers for the configured property. It returns the closest property that the given servers can
// satisfy, and false if there is none.
//
// Factors that the servers can satisfy are kept. The others are lowered far enough that the cluster
// tolerates the loss of one domain (a node, zone or region). For example, with three zones the zone
// factor becomes two, and with five nodes the node factor becomes three. No factor is lowered below
// two unless there is only one domain.
//
// If the configured property counts only nodes and asks for more copies than there are servers, the
// result also constrains zones, because a smaller number of copies could otherwise all lie in one
// zone. That requires that every server has a zone, and that there are several zones. Finally, the
// zone factor is lowered until Restate never rejects a nodeset that it selects (see
// Selection.MayBeRejected).
func LowerForLogs(replication Replication, servers []Member) (Replication, bool) {
	lowered := lowerReplication(replication, servers, MaxRecommendedCopies)
	for SelectNodeset(servers, lowered, 0).MayBeRejected {
		lowered.Node = uint8(lowered.Copies())
		lowered.Zone--
		lowered = lowerReplication(lowered, servers, MaxRecommendedCopies) // drops implied factors
	}
	return lowered, SelectNodeset(servers, lowered, 0).Possible()
}

// LowerForPartitions returns the replication property for partitions that is closest to the given
// one and that the given workers can satisfy, and false if there is none. It works like
// LowerForLogs, but lowers an unsatisfiable factor to at most two, the most that Restate
// recommends.
func LowerForPartitions(replication Replication, workers []Member) (Replication, bool) {
	lowered := lowerReplication(replication, workers, maxPartitionCopies)
	return lowered, SelectReplicas(workers, lowered).Possible()
}

// MaxRecommendedCopies returns the highest log replication factor to recommend for the given number
// of log servers or domains. With three or more, that factor tolerates the loss of one.
func MaxRecommendedCopies(available int) int { return max(min(available, 2), (available+1)/2) }

func maxPartitionCopies(have int) int { return min(have, 2) }

// lowerReplication returns a replication property in which each factor that the given members
// cannot satisfy is lowered. If the members span only n nodes, zones or regions, and the factor for
// that scope is higher, the new factor is maxFactor(n).
func lowerReplication(replication Replication, members []Member, maxFactor func(have int) int) (lowered Replication) {
	nodes := len(members)
	zones, regions := len(DomainsAt(ZoneScope, members)), len(DomainsAt(RegionScope, members))
	allHaveZones := !slices.ContainsFunc(members, func(m Member) bool { return m.Location.Zone == "" })
	clamp := func(wanted, have int) int {
		if wanted > have {
			return maxFactor(have)
		}
		return wanted
	}
	// A factor at a larger scope also applies to smaller scopes: two regions imply two zones.
	region := clamp(int(replication.Region), regions)
	zone := max(clamp(max(int(replication.Zone), int(replication.Region)), zones), region)
	copies := replication.Copies()
	// More copies than nodes would have reached every zone. Fewer copies could all lie in one zone,
	// so the result asks for zones although replication did not.
	if replication.Zone == 0 && replication.Region == 0 && allHaveZones && copies > nodes {
		zone = min(maxFactor(zones), maxFactor(nodes))
	}
	node := max(clamp(copies, nodes), zone, 1)
	// Leave out the factors that the others imply.
	if region > 1 {
		lowered.Region = uint8(region)
	}
	if zone > max(region, 1) {
		lowered.Zone = uint8(zone)
	}
	if smallest := max(zone, region); node > smallest || smallest <= 1 {
		lowered.Node = uint8(min(node, 255))
	}
	return lowered
}
