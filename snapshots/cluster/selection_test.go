package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"restate-lint/internal/testing/property"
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

func TestSelectNodeset(t *testing.T) {
	sixInThreeZones := []string{"eu.a", "eu.a", "eu.b", "eu.b", "eu.c", "eu.c"}
	for _, example := range []struct {
		name        string
		locations   []string
		replication string
		target      int
		want        string
	}{
		{"one copy takes two nodes", emptyLocations(5), "1", 0, "2"},
		{"one copy on a single node", emptyLocations(1), "1", 0, "1"},
		{"two copies", emptyLocations(5), "2", 0, "3"},
		{"three copies", emptyLocations(9), "3", 0, "5"},
		{"four copies", emptyLocations(9), "4", 0, "7"},
		{"no more than there are", emptyLocations(2), "2", 0, "2"},
		{"a target above what is needed", emptyLocations(9), "2", 6, "6"},
		{"a target below what is needed", emptyLocations(9), "3", 2, "5"},
		{"never more than 128", emptyLocations(200), "100", 0, "128"},
		{"too few nodes", emptyLocations(3), "5", 0, "0, missing [{node 3 5}]"},
		{"nobody", nil, "1", 0, "0, missing [{node 0 1}]"},

		// The sizes that Restate 1.7.12 chose in a real cluster.
		{"two nodes of each zone", sixInThreeZones, "{node: 3, zone: 2}", 0, "6"},
		{"one node of each zone", sixInThreeZones, "{node: 2, zone: 2}", 0, "3"},
		{"locations do not matter to flat replication", sixInThreeZones, "{node: 3}", 0, "5"},
		{"a factor of one region", sixInThreeZones, "{region: 1, zone: 2, node: 3}", 0, "5"},
		{"uneven zones", []string{"eu.a", "eu.a", "eu.b", "eu.b", "eu.a", "eu.c"}, "{node: 4, zone: 3}", 0, "6"},

		{"zones that are too big are not emptied", []string{"eu.a", "eu.a", "eu.a", "eu.a", "eu.b"}, "{zone: 2}", 0, "3"},
		{"too few zones", sixInThreeZones, "{zone: 4}", 0, "0, missing [{zone 3 4}]"},
		{"too few nodes for the zones", []string{"eu.a", "eu.b"}, "{zone: 2, node: 3}", 0, "0, missing [{node 2 3}]"},
		{"zones of one name in two regions are two", []string{"eu.a", "us.a"}, "{zone: 2}", 0, "2"},
		{"too few regions", sixInThreeZones, "{region: 2}", 0, "0, missing [{region 1 2}]"},
		{"a single node without a zone spoils it", append([]string{"eu"}, sixInThreeZones...), "{zone: 2}", 0, "0, unlocated [1]"},
		{"so does one without a location", append([]string{""}, sixInThreeZones...), "{region: 1, node: 2}", 0, "0, unlocated [1]"},
		{"a region is enough where regions count", []string{"eu", "us", "eu"}, "{region: 2}", 0, "3"},
	} {
		t.Run(example.name, func(t *testing.T) {
			replication, err := cluster.ParseReplication(example.replication)
			if err != nil {
				t.Fatal(err)
			}
			if got := formatSelection(cluster.SelectNodeset(membersAt(t, example.locations...), replication, example.target)); got != example.want {
				t.Errorf("got %s, want %s", got, example.want)
			}
		})
	}
	if got := formatSelection(cluster.SelectNodeset(membersAt(t, emptyLocations(3)...), cluster.Replication{}, 0)); got != "0" {
		t.Errorf("without a scope: got %s, want 0", got)
	}
	twice := append(membersAt(t, "", ""), membersAt(t, "")...)
	if got := cluster.SelectNodeset(twice, cluster.Replication{Node: 3}, 0).Possible(); got {
		t.Error("a candidate that is given twice was counted twice")
	}
}

func formatSelection(selection cluster.Selection) string {
	text := fmt.Sprint(selection.Size)
	if selection.Shortfalls != nil {
		text += fmt.Sprintf(", missing %v", selection.Shortfalls)
	}
	if selection.Unlocated != nil {
		text += ", unlocated ["
		for i, node := range selection.Unlocated {
			if i > 0 {
				text += " "
			}
			text += fmt.Sprint(uint32(node))
		}
		text += "]"
	}
	return text
}

func TestSelectReplicas(t *testing.T) {
	for _, example := range []struct {
		name        string
		locations   []string
		replication string
		want        string
	}{
		{"as many as there are copies", emptyLocations(5), "2", "2"},
		{"too few workers", emptyLocations(1), "2", "0, missing [{node 1 2}]"},
		{"a worker without a zone is passed over", []string{"eu.a", "", "eu.b"}, "{zone: 2}", "2, unlocated [2]"},
		{"and is then missing", []string{"eu.a", "eu", "eu.b"}, "{zone: 2, node: 3}", "0, missing [{node 2 3}], unlocated [2]"},
		{"one region", []string{"eu.a", "eu.b"}, "{region: 2}", "0, missing [{region 1 2}]"},
		{"regions and zones", []string{"eu.a", "eu.b", "us.a"}, "{region: 2, zone: 3}", "3"},
	} {
		t.Run(example.name, func(t *testing.T) {
			replication, err := cluster.ParseReplication(example.replication)
			if err != nil {
				t.Fatal(err)
			}
			if got := formatSelection(cluster.SelectReplicas(membersAt(t, example.locations...), replication)); got != example.want {
				t.Errorf("got %s, want %s", got, example.want)
			}
		})
	}
}

func randomCluster(random *rand.Rand, most int) ([]cluster.Member, cluster.Replication) {
	labels := []cluster.Location{{}, {Region: "r1"}, {Region: "r1", Zone: "a"}, {Region: "r1", Zone: "b"},
		{Region: "r2", Zone: "a"}, {Region: "r2", Zone: "c"}}
	if random.IntN(2) == 0 {
		labels = labels[2:] // give every node a location, or almost no selection succeeds
	}
	members := make([]cluster.Member, 1+random.IntN(most))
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

// The reference follows Restate: it picks nodes one at a time from the least-used domain, until the
// nodeset is large enough and every domain with nodes left has contributed its share.
func TestSelectNodeset_SizeMatchesGreedyReference(t *testing.T) {
	random := property.Rand(2)
	possible := 0
	for range 20_000 {
		members, replication := randomCluster(random, 12)
		target := random.IntN(8)
		selection := cluster.SelectNodeset(members, replication, target)
		if !selection.Possible() {
			continue
		}
		possible++
		across, share := cluster.NodeScope, replication.Copies()
		for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
			if factor, constrained := replication.Factor(scope); constrained {
				across, share = scope, replication.Copies()-factor+1
			}
		}
		left, taken := make(map[cluster.Location]int), make(map[cluster.Location]int)
		for _, member := range members {
			domain, _ := member.Location.Domain(across)
			left[domain]++
		}
		size := 0
		for {
			var next cluster.Location
			found := false
			for domain, nodes := range left {
				if nodes > 0 && (!found || taken[domain] < taken[next]) {
					next, found = domain, true
				}
			}
			if !found || taken[next] >= share && size >= cluster.NodesetSize(replication, target) {
				break
			}
			left[next]--
			taken[next]++
			size++
		}
		if selection.Size != size {
			t.Fatalf("%v for %v, target %d: size %d, want %d", members, replication, target, selection.Size, size)
		}
	}
	if possible < 5_000 {
		t.Errorf("only %d of 20,000 clusters had a choice", possible)
	}
}

// A replica set is possible exactly if some set of as many located workers as there are copies
// meets the property.
func TestSelectReplicas_MatchesExhaustiveSearch(t *testing.T) {
	random := property.Rand(4)
	for range 5_000 {
		members, replication := randomCluster(random, 7)
		exists := false
		for subset := range 1 << len(members) {
			var chosen []cluster.Member
			for i, member := range members {
				_, zone := member.Location.Domain(cluster.ZoneScope)
				_, region := member.Location.Domain(cluster.RegionScope)
				if subset>>i&1 == 1 && (zone || replication.Zone == 0) && (region || replication.Region == 0) {
					chosen = append(chosen, member)
				}
			}
			everybody := func(cluster.Member) bool { return true }
			if len(chosen) == replication.Copies() && cluster.NewChecker(chosen, replication).WriteQuorum(everybody) {
				exists = true
			}
		}
		if got := cluster.SelectReplicas(members, replication).Possible(); got != exists {
			t.Fatalf("%v for %v: possible %v, want %v", members, replication, got, exists)
		}
	}
}

func TestReplicationIsWeakerThan(t *testing.T) {
	for _, example := range []struct {
		mine, other string
		want        bool
	}{
		{"2", "2", false},
		{"1", "2", true},
		{"3", "2", false},
		{"3", "{zone: 2, node: 3}", true},
		{"{zone: 2, node: 2}", "{zone: 2, node: 3}", true},
		{"{region: 1, zone: 2, node: 3}", "{zone: 2, node: 3}", false},
		{"{zone: 2, node: 3}", "{region: 1, zone: 2, node: 3}", false},
		{"{region: 2}", "{zone: 2}", false},
		{"{zone: 2}", "{region: 2}", true},
		{"{zone: 2}", "2", false},
		{"4", "{zone: 2}", true},
		{"{zone: 2}", "4", true},
	} {
		mine, _ := cluster.ParseReplication(example.mine)
		other, _ := cluster.ParseReplication(example.other)
		if got := mine.IsWeakerThan(other); got != example.want {
			t.Errorf("%s weaker than %s: got %v, want %v", example.mine, example.other, got, example.want)
		}
	}
	if (cluster.Replication{}).IsWeakerThan(cluster.Replication{}) || !(cluster.Replication{}).IsWeakerThan(cluster.Replication{Node: 1}) {
		t.Error("a property without a scope is weaker than every other one, and not than itself")
	}
}

// Restate takes the nodes of a region in any order, so the oracle tries every order of candidates.
func TestSelectNodeset_MayBeRejectedMatchesAllOrders(t *testing.T) {
	random, rejected := rand.New(rand.NewPCG(1, 2)), 0
	for range 300 {
		locations := make([]string, 2+random.IntN(5))
		for i := range locations {
			locations[i] = fmt.Sprintf("r%d.z%d", random.IntN(2), random.IntN(3))
		}
		members, region := membersAt(t, locations...), 1+random.IntN(2)
		replication := cluster.Replication{Region: uint8(region), Zone: uint8(region + random.IntN(2))}
		selection, want := cluster.SelectNodeset(members, replication, 0), false
		var permute func(from int)
		permute = func(from int) {
			if from == len(members) {
				nodeset := cluster.SelectNodeset(members, replication, 0).Nodeset()
				want = want || len(cluster.NewChecker(nodeset, replication).Shortfalls()) > 0
			}
			for i := from; i < len(members) && !want; i++ {
				members[from], members[i] = members[i], members[from]
				permute(from + 1)
				members[from], members[i] = members[i], members[from]
			}
		}
		if selection.Possible() {
			permute(0)
		}
		if selection.MayBeRejected != want {
			t.Fatalf("%v on %v: MayBeRejected is %t, want %t", replication, locations, selection.MayBeRejected, want)
		} else if !want {
			continue
		}
		rejected++
		if lowered, ok := cluster.LowerForLogs(replication, members); !ok || cluster.SelectNodeset(members, lowered, 0).MayBeRejected {
			t.Errorf("%v on %v is lowered to %v, which may be rejected too", replication, locations, lowered)
		}
	}
	if rejected == 0 {
		t.Error("no selection was rejected")
	}
}
