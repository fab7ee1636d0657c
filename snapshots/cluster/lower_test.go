package cluster

import (
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
)

// The lowered replication must be satisfiable, and no permissible proposal may be stricter. A
// proposal is permissible if no factor exceeds the requested one, and no lowered factor exceeds the
// recommendation for the available domains.
func TestLowerReplication_IsStrictestSatisfiable(t *testing.T) {
	proposals := 0
	property.Check(t, func(r *rapid.T) {
		labels := []Location{{Region: "r1", Zone: "a"}, {Region: "r1", Zone: "b"}, {Region: "r1", Zone: "c"},
			{Region: "r2", Zone: "a"}, {Region: "r3", Zone: "a"}, {}}
		if rapid.IntRange(0, 3).Draw(r, "unlocated") > 0 {
			labels = labels[:5]
		}
		var members []Member
		for i, location := range rapid.SliceOfN(rapid.SampledFrom(labels), 1, 9).Draw(r, "locations") {
			members = append(members, Member{Node: NodeID(i + 1), Class: Registered, State: StorageReadWrite, Location: location})
		}
		factor := rapid.Uint8Range(0, 12)
		asked := Replication{Node: factor.Draw(r, "node"), Zone: factor.Draw(r, "zone"), Region: factor.Draw(r, "region")}
		if asked.Validate() != nil {
			r.Skip("not a property")
		}
		for _, kind := range []struct {
			lower    func(Replication, []Member) (Replication, bool)
			possible func(Replication) bool
			most     func(int) int
		}{
			{LowerForLogs, func(p Replication) bool {
				selection := SelectNodeset(members, p, 0)
				return selection.Possible() && !selection.MayBeRejected
			}, MaxRecommendedCopies},
			{LowerForPartitions, func(p Replication) bool { return SelectReplicas(members, p).Possible() }, maxPartitionCopies},
		} {
			if kind.possible(asked) {
				continue
			}
			proposed, ok := kind.lower(asked, members)
			if !ok {
				continue
			}
			proposals++
			if proposed.Validate() != nil || !kind.possible(proposed) {
				r.Fatalf("%v is proposed for %v, and cannot be met", proposed, asked)
			}
			// Upper bounds for a permissible proposal, by scope.
			zones := len(DomainsAt(ZoneScope, members))
			regions := len(DomainsAt(RegionScope, members))
			limit := func(wanted, have int) int {
				if wanted > have {
					return kind.most(have)
				}
				return wanted
			}
			zone, region := max(int(asked.Zone), int(asked.Region)), int(asked.Region)
			node := asked.Copies()
			for n := 1; n <= node; n++ {
				for z := 1; z <= n && z <= zone; z++ {
					for g := 1; g <= z && g <= region; g++ {
						stricter := Replication{Node: uint8(n), Zone: uint8(z), Region: uint8(g)}
						above := !stricter.IsWeakerThan(proposed) && proposed.IsWeakerThan(stricter)
						within := g <= limit(region, regions) && (z <= limit(zone, zones) || z <= g) &&
							(n <= limit(node, len(members)) || n <= z)
						if above && within && kind.possible(stricter) {
							r.Fatalf("%v is proposed for %v, and %v could be met", proposed, asked, stricter)
						}
					}
				}
			}
		}
	})
	if proposals == 0 {
		t.Error("nothing was ever proposed")
	}
}

func TestLowerReplication_KeepsScopes(t *testing.T) {
	zones := func(names ...string) (members []Member) {
		for i, name := range names {
			location, err := ParseLocation(name)
			if err != nil {
				t.Fatal(err)
			}
			members = append(members, Member{Node: NodeID(i + 1), Class: Registered, State: StorageReadWrite, Location: location})
		}
		return members
	}
	six := zones("eu.a", "eu.a", "eu.b", "eu.b", "eu.c", "eu.c")
	for _, example := range []struct {
		asked            string
		members          []Member
		logs, partitions string
	}{
		{"9", six, "{node: 3, zone: 2}", "{zone: 2}"},
		{"{region: 2}", six, "{zone: 2}", "{zone: 2}"},
		{"{region: 2, node: 4}", six, "{node: 4, zone: 2}", "{node: 4, zone: 2}"},
		{"{zone: 4, node: 5}", six, "{node: 5, zone: 2}", "{node: 5, zone: 2}"},
		{"{zone: 3, node: 9}", six, "{zone: 3}", "{zone: 3}"},
		{"{zone: 3}", zones("eu.a", "eu.a", "eu.b"), "{node: 3, zone: 2}", "{node: 3, zone: 2}"},
		{"{zone: 3}", zones("eu.a", "eu.a", "eu.a"), "{node: 3}", "{node: 3}"},
		{"5", zones("", "", ""), "{node: 2}", "{node: 2}"},
		{"5", zones("", "", "eu.a"), "{node: 2}", "{node: 2}"},
		{"3", zones("", ""), "{node: 2}", "{node: 2}"},
		{"2", zones(""), "{node: 1}", "{node: 1}"},
		{"2", nil, "", ""},
		// a nodeset has 7 of these 8 servers, so it spans at least 3 of the 4 zones
		{"{region: 4}", zones("eu.a", "eu.a", "eu.a", "eu.a", "eu.a", "eu.b", "eu.c", "us.a"),
			"{node: 4, zone: 3, region: 2}", "{zone: 4, region: 2}"},
		// a log server without a zone makes selection by zone fail
		{"{zone: 4}", append(zones("eu"), six...), "", "{node: 4, zone: 2}"},
	} {
		asked, err := ParseReplication(example.asked)
		if err != nil {
			t.Fatal(err)
		}
		show := func(lowered Replication, ok bool) string {
			if !ok {
				return ""
			}
			return lowered.String()
		}
		if got := show(LowerForLogs(asked, example.members)); got != example.logs {
			t.Errorf("%s of %d log servers: %q, want %q", example.asked, len(example.members), got, example.logs)
		}
		if got := show(LowerForPartitions(asked, example.members)); got != example.partitions {
			t.Errorf("%s of %d workers: %q, want %q", example.asked, len(example.members), got, example.partitions)
		}
	}
}
