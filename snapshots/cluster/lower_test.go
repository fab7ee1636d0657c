package cluster

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
)

// If the nodes cannot satisfy a replication, a lower one is proposed. The proposal must be
// satisfiable, and no other permissible and satisfiable proposal may be stricter.
func TestLowerReplication_IsStrictestSatisfiable(t *testing.T) {
	for name, test := range map[string]struct {
		lower         func(Replication, []Member) (Replication, bool)
		isSatisfiable func(Replication, []Member) bool
		recommended   func(domains int) (factor int)
	}{
		"logs":       {LowerForLogs, canSelectNodeset, MaxRecommendedCopies},
		"partitions": {LowerForPartitions, canSelectReplicas, maxPartitionCopies},
	} {
		t.Run(name, func(t *testing.T) {
			proposals := 0
			property.Check(t, func(t *rapid.T) {
				members, asked := drawServers(t), drawValidReplication(t)
				if test.isSatisfiable(asked, members) {
					return
				}
				proposed, ok := test.lower(asked, members)
				if !ok {
					return
				}
				proposals++
				if err := proposed.Validate(); err != nil {
					t.Fatalf("%v is lowered to the invalid %v: %v", asked, proposed, err)
				}
				if !test.isSatisfiable(proposed, members) {
					t.Fatalf("%v is lowered to %v, want a satisfiable replication", asked, proposed)
				}
				for _, other := range permissibleProposals(asked, members, test.recommended) {
					isStricter := proposed.IsWeakerThan(other) && !other.IsWeakerThan(proposed)
					if isStricter && test.isSatisfiable(other, members) {
						t.Fatalf("%v is lowered to %v, want the stricter %v", asked, proposed, other)
					}
				}
			})
			if proposals == 0 {
				t.Error("no random case led to a proposal, want some")
			}
		})
	}
}

func canSelectNodeset(replication Replication, servers []Member) bool {
	selection := SelectNodeset(servers, replication, 0)
	return selection.Possible() && !selection.MayBeRejected
}

func canSelectReplicas(replication Replication, workers []Member) bool {
	return SelectReplicas(workers, replication).Possible()
}

// drawServers draws one to nine read-write members. In most draws, all of them have a location.
func drawServers(t *rapid.T) (members []Member) {
	locations := []Location{{"r1", "a"}, {"r1", "b"}, {"r1", "c"}, {"r2", "a"}, {"r3", "a"}}
	if rapid.IntRange(0, 3).Draw(t, "unlocated") == 0 {
		locations = append(locations, Location{})
	}
	for _, location := range rapid.SliceOfN(rapid.SampledFrom(locations), 1, 9).Draw(t, "locations") {
		members = append(members, Member{Class: Registered, State: StorageReadWrite, Location: location})
	}
	return numbered(members...)
}

func drawValidReplication(t *rapid.T) Replication {
	factor := rapid.Uint8Range(0, 12)
	drawn := Replication{Node: factor.Draw(t, "node"), Zone: factor.Draw(t, "zone"), Region: factor.Draw(t, "region")}
	if drawn.Validate() != nil {
		t.Skip("invalid replication")
	}
	return drawn
}

// permissibleProposals returns the replications in which no factor exceeds that of asked, and no
// lowered factor exceeds the recommendation for the available domains, unless a larger scope
// implies it.
func permissibleProposals(asked Replication, members []Member, recommended func(domains int) int) (all []Replication) {
	limit := func(scope Scope, factor int) int {
		if available := len(DomainsAt(scope, members)); factor > available {
			return recommended(available)
		}
		return factor
	}
	maxRegions := max(1, limit(RegionScope, int(asked.Region))) // one region is always implied
	maxZones := limit(ZoneScope, int(max(asked.Zone, asked.Region)))
	maxNodes := limit(NodeScope, asked.Copies())
	for regions := 1; regions <= maxRegions; regions++ {
		for zones := regions; zones <= max(maxZones, regions); zones++ {
			for nodes := zones; nodes <= max(maxNodes, zones); nodes++ {
				all = append(all, Replication{Node: uint8(nodes), Zone: uint8(zones), Region: uint8(regions)})
			}
		}
	}
	return all
}

// A satisfiable factor is kept. Any other is lowered: for logs so that one domain may fail, and for
// partitions to two.
func TestLowerReplication_KeepsScopes(t *testing.T) {
	at := func(locations ...string) (members []Member) {
		for _, name := range locations {
			region, zone, _ := strings.Cut(name, ".")
			members = append(members, Member{Class: Registered, State: StorageReadWrite, Location: Location{region, zone}})
		}
		return numbered(members...)
	}
	format := func(lowered Replication, ok bool) string {
		if !ok {
			return "impossible"
		}
		return lowered.String()
	}
	sixInThreeZones := at("eu.a", "eu.a", "eu.b", "eu.b", "eu.c", "eu.c")
	for name, test := range map[string]struct {
		asked                    string
		members                  []Member
		wantLogs, wantPartitions string
	}{
		"too few nodes":        {"9", sixInThreeZones, "{node: 3, zone: 2}", "{zone: 2}"},
		"regions become zones": {"{region: 2}", sixInThreeZones, "{zone: 2}", "{zone: 2}"},
		"only regions lacking": {"{region: 2, node: 4}", sixInThreeZones, "{node: 4, zone: 2}", "{node: 4, zone: 2}"},
		"only zones lacking":   {"{zone: 4, node: 5}", sixInThreeZones, "{node: 5, zone: 2}", "{node: 5, zone: 2}"},
		"only nodes lacking":   {"{zone: 3, node: 9}", sixInThreeZones, "{zone: 3}", "{zone: 3}"},
		"two zones":            {"{zone: 3}", at("eu.a", "eu.a", "eu.b"), "{node: 3, zone: 2}", "{node: 3, zone: 2}"},
		"one zone":             {"{zone: 3}", at("eu.a", "eu.a", "eu.a"), "{node: 3}", "{node: 3}"},
		"no locations":         {"5", at("", "", ""), "{node: 2}", "{node: 2}"},
		"one located node":     {"5", at("", "", "eu.a"), "{node: 2}", "{node: 2}"},
		"two nodes":            {"3", at("", ""), "{node: 2}", "{node: 2}"},
		"one node":             {"2", at(""), "{node: 1}", "{node: 1}"},
		"no node":              {"2", nil, "impossible", "impossible"},
		"a nodeset of 7 of 8 servers may miss one of 4 zones": {
			"{region: 4}", at("eu.a", "eu.a", "eu.a", "eu.a", "eu.a", "eu.b", "eu.c", "us.a"),
			"{node: 4, zone: 3, region: 2}", "{zone: 4, region: 2}",
		},
		"a log server without a zone prevents selection by zone": {
			"{zone: 4}", append(at("eu"), sixInThreeZones...), "impossible", "{node: 4, zone: 2}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			asked, err := ParseReplication(test.asked)
			if err != nil {
				t.Fatal(err)
			}
			if got := format(LowerForLogs(asked, test.members)); got != test.wantLogs {
				t.Errorf("LowerForLogs(%v) = %s, want %s", asked, got, test.wantLogs)
			}
			if got := format(LowerForPartitions(asked, test.members)); got != test.wantPartitions {
				t.Errorf("LowerForPartitions(%v) = %s, want %s", asked, got, test.wantPartitions)
			}
		})
	}
}
