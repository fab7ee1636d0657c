package cluster_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// membersAt returns active read-write members N1, N2, … at the given locations. "" means no
// location.
func membersAt(t *testing.T, locations ...string) []cluster.Member {
	t.Helper()
	var members []cluster.Member
	for i, text := range locations {
		location, err := cluster.ParseLocation(text)
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, cluster.Member{
			Node:     cluster.NodeID(i + 1),
			Class:    cluster.Registered,
			State:    cluster.StorageReadWrite,
			Location: location,
		})
	}
	return members
}

func emptyLocations(n int) []string { return make([]string, n) }

// automaticSize is the target size that leaves the size of a nodeset to Restate.
const automaticSize = 0

var sixInThreeZones = []string{"eu.a", "eu.a", "eu.b", "eu.b", "eu.c", "eu.c"}

// Restate aims for 2*copies-1 nodes, and at least copies+1. A target size can only raise that.
func TestSelectNodeset_SizeWithoutLocations(t *testing.T) {
	for name, test := range map[string]struct {
		servers    int
		copies     uint8
		targetSize int
		want       string
	}{
		"one copy takes two nodes":      {servers: 5, copies: 1, want: "size 2"},
		"one copy on a single node":     {servers: 1, copies: 1, want: "size 1"},
		"two copies":                    {servers: 5, copies: 2, want: "size 3"},
		"three copies":                  {servers: 9, copies: 3, want: "size 5"},
		"four copies":                   {servers: 9, copies: 4, want: "size 7"},
		"no more than there are":        {servers: 2, copies: 2, want: "size 2"},
		"a target above what is needed": {servers: 9, copies: 2, targetSize: 6, want: "size 6"},
		"a target below what is needed": {servers: 9, copies: 3, targetSize: 2, want: "size 5"},
		"never more than 128":           {servers: 200, copies: 100, want: "size 128"},
		"too few servers":               {servers: 3, copies: 5, want: "size 0, only 3 of 5 nodes"},
		"no server":                     {servers: 0, copies: 1, want: "size 0, only 0 of 1 node"},
		"empty replication":             {servers: 3, copies: 0, want: "size 0"},
	} {
		t.Run(name, func(t *testing.T) {
			servers := membersAt(t, emptyLocations(test.servers)...)
			selection := cluster.SelectNodeset(servers, cluster.Replication{Node: test.copies}, test.targetSize)
			if got := formatSelection(selection); got != test.want {
				t.Errorf("SelectNodeset() = %q, want %q", got, test.want)
			}
		})
	}
}

// At the largest scope of the replication, each zone or region contributes up to copies-factor+1
// nodes: 2 for {node: 3, zone: 2}. The nodeset is then filled up to 2*copies-1 nodes, if there are
// that many. The size 0 means that the selection fails, for which one server without the required
// label is enough. Locations are REGION.ZONE, and sixInThreeZones has two servers in each zone of
// one region.
func TestSelectNodeset_SizeWithLocations(t *testing.T) {
	sixAnd := func(location string) []string { return append([]string{location}, sixInThreeZones...) }
	for name, test := range map[string]struct {
		locations         []string
		replication, want string
	}{
		// The sizes that Restate 1.7.12 chose in a real cluster.
		"two nodes of each zone": {sixInThreeZones, "{node: 3, zone: 2}", "size 6"},
		"one node of each zone":  {sixInThreeZones, "{node: 2, zone: 2}", "size 3"},
		"replication by node":    {sixInThreeZones, "{node: 3}", "size 5"},
		"a factor of one region": {sixInThreeZones, "{region: 1, zone: 2, node: 3}", "size 5"},
		"uneven zones":           {[]string{"eu.a", "eu.a", "eu.b", "eu.b", "eu.a", "eu.c"}, "{node: 4, zone: 3}", "size 6"},

		"only part of a large zone":  {[]string{"eu.a", "eu.a", "eu.a", "eu.a", "eu.b"}, "{zone: 2}", "size 3"},
		"one zone name, two regions": {[]string{"eu.a", "us.a"}, "{zone: 2}", "size 2"},
		"regions need no zones":      {[]string{"eu", "us", "eu"}, "{region: 2}", "size 3"},
		"too few nodes":              {[]string{"eu.a", "eu.b"}, "{zone: 2, node: 3}", "size 0, only 2 of 3 nodes"},
		"too few zones":              {sixInThreeZones, "{zone: 4}", "size 0, only 3 of 4 zones"},
		"too few regions":            {sixInThreeZones, "{region: 2}", "size 0, only 1 of 2 regions"},
		"a node without a zone":      {sixAnd("eu"), "{zone: 2}", "size 0, unlocated [N1]"},
		"a node without a region":    {sixAnd(""), "{region: 1, node: 2}", "size 0, unlocated [N1]"},
	} {
		t.Run(name, func(t *testing.T) {
			servers, replication := membersAt(t, test.locations...), mustParseReplication(t, test.replication)
			if got := formatSelection(cluster.SelectNodeset(servers, replication, automaticSize)); got != test.want {
				t.Errorf("SelectNodeset(%q, %v) = %q, want %q", test.locations, replication, got, test.want)
			}
		})
	}
}

func TestSelectNodeset_CountsRepeatedCandidateOnce(t *testing.T) {
	candidates := []cluster.Member{readWrite(1), readWrite(2), readWrite(1)}
	if cluster.SelectNodeset(candidates, cluster.Replication{Node: 3}, automaticSize).Possible() {
		t.Error("SelectNodeset([N1 N2 N1], 3 copies).Possible() = true, want false")
	}
}

// formatSelection returns a text such as "size 0, only 2 of 3 nodes, unlocated [N2]".
func formatSelection(selection cluster.Selection) string {
	formatted := fmt.Sprint("size ", selection.Size)
	if selection.Shortfalls != nil {
		formatted += ", only " + strings.Join(cluster.FormatShortfalls(selection.Shortfalls), " and ")
	}
	if selection.Unlocated != nil {
		formatted += fmt.Sprint(", unlocated ", selection.Unlocated)
	}
	return formatted
}

// A replica set has one worker for each copy. The size 0 means that the selection fails.
func TestSelectReplicas(t *testing.T) {
	for name, test := range map[string]struct {
		locations         []string
		replication, want string
	}{
		"one for each copy": {emptyLocations(5), "2", "size 2"},
		"too few workers":   {emptyLocations(1), "2", "size 0, only 1 of 2 nodes"},
		"too few regions":   {[]string{"eu.a", "eu.b"}, "{region: 2}", "size 0, only 1 of 2 regions"},
		"regions and zones": {[]string{"eu.a", "eu.b", "us.a"}, "{region: 2, zone: 3}", "size 3"},
		"a worker without a zone is skipped": {
			[]string{"eu.a", "", "eu.b"}, "{zone: 2}", "size 2, unlocated [N2]",
		},
		"the skipped worker would be needed": {
			[]string{"eu.a", "eu", "eu.b"}, "{zone: 2, node: 3}", "size 0, only 2 of 3 nodes, unlocated [N2]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			workers, replication := membersAt(t, test.locations...), mustParseReplication(t, test.replication)
			if got := formatSelection(cluster.SelectReplicas(workers, replication)); got != test.want {
				t.Errorf("SelectReplicas(%q, %v) = %q, want %q", test.locations, replication, got, test.want)
			}
		})
	}
}

// randomCluster returns up to maxNodes members, and a valid replication that they may not satisfy.
func randomCluster(random *rand.Rand, maxNodes int) ([]cluster.Member, cluster.Replication) {
	labels := []cluster.Location{{}, {Region: "r1"}, {Region: "r1", Zone: "a"}, {Region: "r1", Zone: "b"},
		{Region: "r2", Zone: "a"}, {Region: "r2", Zone: "c"}}
	if random.IntN(2) == 0 {
		labels = labels[2:] // give every node a location, or almost no selection succeeds
	}
	members := make([]cluster.Member, 1+random.IntN(maxNodes))
	for i := range members {
		members[i] = cluster.Member{
			Node:     cluster.NodeID(i + 1),
			Class:    cluster.Registered,
			State:    cluster.StorageReadWrite,
			Location: labels[random.IntN(len(labels))],
		}
	}
	replication := cluster.Replication{Node: uint8(1 + random.IntN(4))}
	if random.IntN(2) == 0 {
		replication.Zone = uint8(1 + random.IntN(int(replication.Node)))
	}
	if random.IntN(3) == 0 {
		replication.Region = uint8(1 + random.IntN(int(max(1, replication.Zone))))
	}
	return members, replication
}

// SelectNodeset computes the size with a formula. The reference picks node by node, like Restate.
func TestSelectNodeset_SizeMatchesGreedyReference(t *testing.T) {
	const maxNodes = 12
	random := property.Rand(2)
	compared := 0
	for range 20_000 {
		members, replication := randomCluster(random, maxNodes)
		targetSize := random.IntN(8)
		selection := cluster.SelectNodeset(members, replication, targetSize)
		if !selection.Possible() {
			continue
		}
		compared++
		if want := greedyNodesetSize(members, replication, targetSize); selection.Size != want {
			t.Fatalf("SelectNodeset(%v, %v, %d).Size = %d, want %d", members, replication, targetSize, selection.Size, want)
		}
	}
	if compared < 5_000 {
		t.Errorf("%d random clusters had a nodeset, want at least 5000", compared)
	}
}

// greedyNodesetSize picks nodes one at a time from the least-used domain, until the nodeset is
// large enough and every domain with nodes left has contributed its share.
func greedyNodesetSize(members []cluster.Member, replication cluster.Replication, targetSize int) int {
	largestScope, share := cluster.NodeScope, replication.Copies()
	for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
		if factor, constrained := replication.Factor(scope); constrained {
			largestScope, share = scope, replication.Copies()-factor+1
		}
	}
	left, taken := make(map[cluster.Location]int), make(map[cluster.Location]int)
	for _, member := range members {
		domain, _ := member.Location.Domain(largestScope)
		left[domain]++
	}
	for size := range len(members) {
		var leastUsed cluster.Location
		fewest := math.MaxInt
		for domain, nodes := range left {
			if nodes > 0 && taken[domain] < fewest {
				leastUsed, fewest = domain, taken[domain]
			}
		}
		if fewest >= share && size >= cluster.NodesetSize(replication, targetSize) {
			return size
		}
		left[leastUsed]--
		taken[leastUsed]++
	}
	return len(members)
}

// A selection is possible exactly if some subset of the workers, one for each copy, has the
// required location labels and satisfies the replication.
func TestSelectReplicas_MatchesExhaustiveSearch(t *testing.T) {
	const maxNodes = 7
	random := property.Rand(4)
	for range 5_000 {
		workers, replication := randomCluster(random, maxNodes)
		want := replicaSetExists(workers, replication)
		if got := cluster.SelectReplicas(workers, replication).Possible(); got != want {
			t.Fatalf("SelectReplicas(%v, %v).Possible() = %t, want %t", workers, replication, got, want)
		}
	}
}

// replicaSetExists reports whether some set of located workers, one for each copy, satisfies
// replication. It tries every subset.
func replicaSetExists(workers []cluster.Member, replication cluster.Replication) bool {
	located := lists.Filter(workers, func(worker cluster.Member) bool {
		_, hasZone := worker.Location.Domain(cluster.ZoneScope)
		_, hasRegion := worker.Location.Domain(cluster.RegionScope)
		return (hasZone || replication.Zone == 0) && (hasRegion || replication.Region == 0)
	})
	all := func(cluster.Member) bool { return true }
	for subset := range 1 << len(located) {
		var chosen []cluster.Member
		for i, worker := range located {
			if subset>>i&1 == 1 {
				chosen = append(chosen, worker)
			}
		}
		if len(chosen) == replication.Copies() && cluster.NewChecker(chosen, replication).WriteQuorum(all) {
			return true
		}
	}
	return false
}

// A replication is weaker if it guarantees less at any scope, so two can be weaker than each other.
func TestReplicationIsWeakerThan(t *testing.T) {
	type factors = cluster.Replication
	for name, test := range map[string]struct {
		a, b factors
		want bool
	}{
		"equal":                      {factors{Node: 2}, factors{Node: 2}, false},
		"fewer copies":               {factors{Node: 1}, factors{Node: 2}, true},
		"more copies":                {factors{Node: 3}, factors{Node: 2}, false},
		"same copies, fewer zones":   {factors{Node: 3}, factors{Zone: 2, Node: 3}, true},
		"same zones, fewer copies":   {factors{Zone: 2, Node: 2}, factors{Zone: 2, Node: 3}, true},
		"one region is explicit":     {factors{Region: 1, Zone: 2, Node: 3}, factors{Zone: 2, Node: 3}, false},
		"one region is implied":      {factors{Zone: 2, Node: 3}, factors{Region: 1, Zone: 2, Node: 3}, false},
		"regions imply zones":        {factors{Region: 2}, factors{Zone: 2}, false},
		"zones do not imply regions": {factors{Zone: 2}, factors{Region: 2}, true},
		"zones imply copies":         {factors{Zone: 2}, factors{Node: 2}, false},
		"more copies, fewer zones":   {factors{Node: 4}, factors{Zone: 2}, true},
		"more zones, fewer copies":   {factors{Zone: 2}, factors{Node: 4}, true},
		"both empty":                 {factors{}, factors{}, false},
		"empty":                      {factors{}, factors{Node: 1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.a.IsWeakerThan(test.b); got != test.want {
				t.Errorf("%v.IsWeakerThan(%v) = %t, want %t", test.a, test.b, got, test.want)
			}
		})
	}
}

// Restate takes the nodes of a region in any order, and rejects its own choice if that spans too
// few zones. MayBeRejected must be true exactly if some order has that result.
func TestSelectNodeset_MayBeRejectedMatchesAllOrders(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	rejected := 0
	for range 300 {
		servers, replication := randomRegionalCluster(t, random)
		selection := cluster.SelectNodeset(servers, replication, automaticSize)
		spansTooFewZones := func(order []cluster.Member) bool {
			nodeset := cluster.SelectNodeset(order, replication, automaticSize).Nodeset()
			return len(cluster.NewChecker(nodeset, replication).Shortfalls()) > 0
		}
		want := selection.Possible() && holdsInSomeOrder(servers, 0, spansTooFewZones)
		if selection.MayBeRejected != want {
			t.Fatalf("SelectNodeset(%v, %v).MayBeRejected = %t, want %t", servers, replication, selection.MayBeRejected, want)
		}
		if want {
			rejected++
		}
	}
	if rejected == 0 {
		t.Error("no random selection may be rejected, want some")
	}
}

// Restate repeatedly takes the first candidate of a domain that has contributed the fewest nodes.
func TestPick_AgreesWithPickingOneAtATime(t *testing.T) {
	random := property.Rand(1)
	for range property.Cases(1000) {
		var locations []string
		for range 1 + random.IntN(15) {
			locations = append(locations, fmt.Sprintf("r%d.z%d", random.IntN(3), random.IntN(2)))
		}
		ranked, scope := membersAt(t, locations...), cluster.Scope(random.IntN(3))
		replication := cluster.Replication{Node: uint8(2 + random.IntN(3))}
		*replication.FactorByName(scope.String()) = 2
		selection := cluster.SelectNodeset(ranked, replication, random.IntN(10))
		random.Shuffle(len(ranked), func(i, k int) { ranked[i], ranked[k] = ranked[k], ranked[i] })

		domainOf := func(member cluster.Member) cluster.Location {
			domain, _ := member.Location.Domain(scope)
			return domain
		}
		var want []cluster.NodeID
		for rest, picks := slices.Clone(ranked), make(map[cluster.Location]int); len(want) < selection.Size; {
			next := slices.MinFunc(rest, func(a, b cluster.Member) int { return picks[domainOf(a)] - picks[domainOf(b)] })
			picks[domainOf(next)]++
			want = append(want, next.Node)
			rest = slices.DeleteFunc(rest, func(member cluster.Member) bool { return member == next })
		}
		slices.Sort(want)
		if got := cluster.IDs(selection.Pick(slices.Clone(ranked))); !slices.Equal(got, want) {
			t.Fatalf("with %v, Pick(%v) = %v, want %v", replication, ranked, got, want)
		}
	}
}

func TestHasFixedZoneShares(t *testing.T) {
	even := []string{"r.a", "r.a", "r.a", "r.b", "r.b", "r.b", "r.c", "r.c", "r.c"}
	byZone := cluster.Replication{Node: 3, Zone: 2}
	for name, test := range map[string]struct {
		locations   []string
		replication cluster.Replication
		target      int
		want        bool
	}{
		"two nodes from each zone":          {even, byZone, automaticSize, true},
		"one zone gets a third node":        {even, byZone, 7, false},
		"two zones compete for a last node": {even[2:], byZone, 6, false},
		"a small zone is used up":           {even[2:], byZone, 5, true},
		"zones do not matter to selection":  {even, cluster.Replication{Node: 2}, 3, false},
	} {
		t.Run(name, func(t *testing.T) {
			selection := cluster.SelectNodeset(membersAt(t, test.locations...), test.replication, test.target)
			if got := selection.HasFixedZoneShares(); got != test.want {
				t.Errorf("HasFixedZoneShares() = %t for a size of %d, want %t", got, selection.Size, test.want)
			}
		})
	}
}

// If Restate may reject its own choice of a nodeset, the proposed replication removes that risk.
func TestLowerForLogs_AvoidsRejectedNodesets(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	rejected := 0
	for range 300 {
		servers, replication := randomRegionalCluster(t, random)
		if !cluster.SelectNodeset(servers, replication, automaticSize).MayBeRejected {
			continue
		}
		rejected++
		lowered, ok := cluster.LowerForLogs(replication, servers)
		if !ok {
			t.Fatalf("LowerForLogs(%v, %v) found no replication, want one", replication, servers)
		}
		if cluster.SelectNodeset(servers, lowered, automaticSize).MayBeRejected {
			t.Errorf("LowerForLogs(%v, %v) = %v, want a replication that is never rejected", replication, servers, lowered)
		}
	}
	if rejected == 0 {
		t.Error("no random selection may be rejected, want some")
	}
}

// randomRegionalCluster returns two to six servers in up to two regions of three zones, and a
// replication that constrains both scopes.
func randomRegionalCluster(t *testing.T, random *rand.Rand) ([]cluster.Member, cluster.Replication) {
	t.Helper()
	locations := make([]string, 2+random.IntN(5))
	for i := range locations {
		locations[i] = fmt.Sprintf("r%d.z%d", random.IntN(2), random.IntN(3))
	}
	regions := 1 + random.IntN(2)
	return membersAt(t, locations...), cluster.Replication{Region: uint8(regions), Zone: uint8(regions + random.IntN(2))}
}

// holdsInSomeOrder reports whether holds is true for some permutation of members that leaves the
// first fixed of them in place. It restores the order before it returns.
func holdsInSomeOrder(members []cluster.Member, fixed int, holds func([]cluster.Member) bool) bool {
	if fixed == len(members) {
		return holds(members)
	}
	for i := fixed; i < len(members); i++ {
		members[fixed], members[i] = members[i], members[fixed]
		found := holdsInSomeOrder(members, fixed+1, holds)
		members[fixed], members[i] = members[i], members[fixed]
		if found {
			return true
		}
	}
	return false
}
