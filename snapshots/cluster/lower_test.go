package cluster_test

import (
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/draw"
	"restate-lint/snapshots/cluster"
)

// The lowered replication must be satisfiable, and no permissible proposal may be stricter. A
// proposal is permissible if no factor exceeds the requested one, and no lowered factor exceeds the
// recommendation for the available domains.
func TestLowerReplication_IsStrictestSatisfiable(t *testing.T) {
	proposals := 0
	rapid.Check(t, func(r *rapid.T) {
		labels := []cluster.Location{{Region: "r1", Zone: "a"}, {Region: "r1", Zone: "b"}, {Region: "r1", Zone: "c"},
			{Region: "r2", Zone: "a"}, {Region: "r3", Zone: "a"}, {}}
		if draw.Int(r, 0, 3, "unlocated") > 0 {
			labels = labels[:5]
		}
		var members []cluster.Member
		for i := range draw.Int(r, 1, 9, "nodes") {
			members = append(members, cluster.Member{Node: cluster.NodeID(i + 1), Class: cluster.Registered,
				State: cluster.StorageReadWrite, Location: draw.From(r, labels, "location")})
		}
		asked := cluster.Replication{Node: draw.Uint8(r, 0, 12, "node"), Zone: draw.Uint8(r, 0, 12, "zone"), Region: draw.Uint8(r, 0, 12, "region")}
		if asked.Validate() != nil {
			r.Skip("not a property")
		}
		for _, kind := range []struct {
			lower    func(cluster.Replication, []cluster.Member) (cluster.Replication, bool)
			possible func(cluster.Replication) bool
			most     func(int) int
		}{
			{cluster.LowerForLogs, func(p cluster.Replication) bool { return cluster.SelectNodeset(members, p, 0).Possible() }, cluster.MaxRecommendedCopies},
			{cluster.LowerForPartitions, func(p cluster.Replication) bool { return cluster.SelectReplicas(members, p).Possible() },
				func(available int) int { return min(available, 2) }},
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
			zones := len(cluster.DomainsAt(cluster.ZoneScope, members))
			regions := len(cluster.DomainsAt(cluster.RegionScope, members))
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
						stricter := cluster.Replication{Node: uint8(n), Zone: uint8(z), Region: uint8(g)}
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
	zones := func(names ...string) (members []cluster.Member) {
		for i, name := range names {
			location, err := cluster.ParseLocation(name)
			if err != nil {
				t.Fatal(err)
			}
			members = append(members, cluster.Member{Node: cluster.NodeID(i + 1), Class: cluster.Registered,
				State: cluster.StorageReadWrite, Location: location})
		}
		return members
	}
	six := zones("eu.a", "eu.a", "eu.b", "eu.b", "eu.c", "eu.c")
	for _, example := range []struct {
		asked            string
		members          []cluster.Member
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
		// a log server without a zone makes selection by zone fail
		{"{zone: 4}", append(zones("eu"), six...), "", "{node: 4, zone: 2}"},
	} {
		asked, err := cluster.ParseReplication(example.asked)
		if err != nil {
			t.Fatal(err)
		}
		show := func(lowered cluster.Replication, ok bool) string {
			if !ok {
				return ""
			}
			return lowered.String()
		}
		if got := show(cluster.LowerForLogs(asked, example.members)); got != example.logs {
			t.Errorf("%s of %d log servers: %q, want %q", example.asked, len(example.members), got, example.logs)
		}
		if got := show(cluster.LowerForPartitions(asked, example.members)); got != example.partitions {
			t.Errorf("%s of %d workers: %q, want %q", example.asked, len(example.members), got, example.partitions)
		}
	}
}
