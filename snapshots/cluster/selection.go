package cluster

import (
	"cmp"
	"slices"
)

// MaxNodesetSize is the most members that Restate gives to a nodeset, and the highest target size it reads.
const MaxNodesetSize = 128

// Selection says what Restate can choose out of a set of candidates by their number and their locations.
type Selection struct {
	// Size is the number of nodes that are chosen; 0 when the choice fails.
	Size int
	// Missing has every constrained scope at which the candidates have fewer domains than the replication property asks
	// for, from small to big. If it is not empty, the choice fails.
	Missing []Shortfall
	// Unlocated are the candidates without a label that the choice looks at, in the order of the candidates. A single
	// one makes the choice of a nodeset fail; the choice of a replica set passes them over.
	Unlocated []NodeID

	candidates []Member
	across     Scope // the biggest one that the property constrains
}

// Possible reports whether the choice succeeds.
func (selection Selection) Possible() bool { return selection.Size > 0 }

// SelectNodeset says which choice Restate has for the nodeset of a new segment. The candidates are the log servers that
// take new segments, which are those in StorageReadWrite (Restate 1.2 to 1.7; roles are not looked at); their classes
// and states play no part here. The target is the configured size, 0 for automatic.
//
// As in Restate, every candidate must have a label at the biggest scope of the property, and the nodeset takes as many
// nodes of each domain of that scope as one of them may have to hold. If both zones and regions are constrained, the
// nodes that Restate happens to take may touch fewer zones than there are; then it refuses what is called possible here.
func SelectNodeset(candidates []Member, replication Replication, target int) Selection {
	candidates = Distinct(candidates)
	copies := replication.Copies()
	if copies == 0 {
		return Selection{}
	}
	across, factor := NodeScope, copies
	for _, scope := range scopes[1:] {
		if given, constrained := replication.Factor(scope); constrained {
			across, factor = scope, given
		}
	}
	selection := Selection{Missing: shortfalls(candidates, replication), candidates: candidates, across: across}
	perDomain := make(map[Location]int)
	for _, candidate := range candidates {
		domain, located := candidate.Location.Domain(across)
		if across != NodeScope && !located {
			selection.Unlocated = append(selection.Unlocated, candidate.Node)
			continue
		}
		perDomain[domain]++
	}
	if len(selection.Missing) > 0 || len(selection.Unlocated) > 0 {
		return selection
	}
	if across != NodeScope {
		for _, nodes := range perDomain {
			selection.Size += min(nodes, max(copies-factor+1, 1))
		}
	}
	selection.Size = min(max(selection.Size, min(NodesetSize(replication, target), len(candidates))), MaxNodesetSize)
	return selection
}

// Nodeset is one that Restate might choose, in ascending order. It takes members in turn from the domain that has given fewest, as Restate
// does, but in the order of the candidates.
func (selection Selection) Nodeset() (chosen []Member) {
	picks := make(map[Location]int)
	domainOf := func(member Member) Location { // one for all at the scope of nodes
		domain, _ := member.Location.Domain(selection.across)
		return domain
	}
	rest := slices.Clone(selection.candidates)
	for len(rest) > 0 && len(chosen) < selection.Size {
		next := slices.MinFunc(rest, func(a, b Member) int { return picks[domainOf(a)] - picks[domainOf(b)] })
		picks[domainOf(next)]++
		chosen = append(chosen, next)
		rest = slices.DeleteFunc(rest, func(member Member) bool { return member == next })
	}
	slices.SortFunc(chosen, func(a, b Member) int { return cmp.Compare(a.Node, b.Node) })
	return chosen
}

// NodesetSize is the number of nodes that Restate wants in a nodeset when there are enough: the target, if it is no less
// than what the number of copies needs to make up for the loss of some of them.
func NodesetSize(replication Replication, target int) int {
	copies := replication.Copies()
	return min(max(target, 2*copies-1, copies+1), MaxNodesetSize)
}

// SelectReplicas says which choice Restate has for the replica set of a partition: as many nodes as there are copies,
// spread as the property asks for. The candidates are the nodes with RoleWorker in WorkerActive (Restate 1.4 to 1.7).
// Those without a label at a constrained scope are passed over.
func SelectReplicas(candidates []Member, replication Replication) Selection {
	var selection Selection
	var located []Member
	for _, candidate := range Distinct(candidates) {
		if replication.locates(candidate.Location) {
			located = append(located, candidate)
		} else {
			selection.Unlocated = append(selection.Unlocated, candidate.Node)
		}
	}
	selection.Missing = shortfalls(located, replication)
	if len(selection.Missing) == 0 {
		selection.Size = replication.Copies()
	}
	return selection
}

// locates reports whether a location has a label at every scope that the property constrains.
func (replication Replication) locates(location Location) bool {
	_, inZone := location.Domain(ZoneScope)
	_, inRegion := location.Domain(RegionScope)
	return (inZone || replication.Zone == 0) && (inRegion || replication.Region == 0)
}

// Weaker reports whether the property promises less than the other at some scope: fewer copies, or copies in fewer
// zones or regions. Each of two properties may be weaker than the other.
func (replication Replication) Weaker(other Replication) bool {
	mine, others := replication.implied(), other.implied()
	return mine.Node < others.Node || mine.Zone < others.Zone || mine.Region < others.Region
}

// implied returns for each scope the number of domains that are certain to hold a copy: copies in two regions are copies
// in two zones, whether the property mentions zones or not.
func (replication Replication) implied() Replication {
	region := max(replication.Region, uint8(min(replication.Copies(), 1)))
	zone := max(replication.Zone, region)
	return Replication{Node: max(replication.Node, zone), Zone: zone, Region: region}
}

// LowerForLogs is the nearest log replication that the log servers can meet; false where there is none. Factors that can be met
// stay. The others are lowered until one domain may be lost: two of three zones, three of five nodes, at least two. Where all
// log servers have a zone, the result names zones even if only nodes were asked for: fewer copies should not lie together.
func LowerForLogs(replication Replication, servers []Member) (Replication, bool) {
	lowered := lower(replication, servers, MostCopies)
	return lowered, SelectNodeset(servers, lowered, 0).Possible()
}

// LowerForPartitions is the same for workers. It lowers to two, as Restate recommends no more.
func LowerForPartitions(replication Replication, workers []Member) (Replication, bool) {
	lowered := lower(replication, workers, mostForPartitions)
	return lowered, SelectReplicas(workers, lowered).Possible()
}

// MostCopies is how many copies of a record so many log servers or domains should hold at most: from three on, one of them may then be lost.
func MostCopies(have int) int { return max(min(have, 2), (have+1)/2) }

func mostForPartitions(have int) int { return min(have, 2) }

// lower replaces the factors for which there are too few domains.
func lower(replication Replication, members []Member, most func(have int) int) (lowered Replication) {
	nodes := len(members)
	zones, regions := len(DomainsAt(ZoneScope, members)), len(DomainsAt(RegionScope, members))
	everyZone := !slices.ContainsFunc(members, func(m Member) bool { return m.Location.Zone == "" })
	least := func(wanted, have int) int {
		if wanted > have {
			return most(have)
		}
		return wanted
	}
	// A factor of a bigger scope is one of each smaller scope as well: two regions are two zones.
	region := least(int(replication.Region), regions)
	zone := max(least(max(int(replication.Zone), int(replication.Region)), zones), region)
	copies := replication.Copies()
	if replication.Zone == 0 && replication.Region == 0 && everyZone && copies > nodes {
		zone = min(most(zones), most(nodes))
	}
	node := max(least(copies, nodes), zone, 1)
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
