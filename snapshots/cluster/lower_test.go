package cluster

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
)

// If the nodes cannot satisfy a replication, such as {node: 5} on three servers, a lower one is
// proposed. The proposal must be satisfiable, and no satisfiable alternative may be stricter. An
// alternative counts only if it raises no factor (the number for nodes, zones or regions), and lowers
// each unsatisfiable factor to at most the recommended one.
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

// A satisfiable factor is kept, even an implied one: {zone: 3} also asks for three nodes. Any other
// factor is lowered to two, or for logs to half of the available nodes, zones or regions, rounded
// up, if that is more. With only one available, it becomes one. A lowered plain number of copies
// gains a zone factor if every node has a zone. Results omit implied factors. Locations are
// REGION.ZONE.
func TestLowerReplication_KeepsSatisfiableFactors(t *testing.T) {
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
		"too few nodes": {
			asked: "9", members: sixInThreeZones, wantLogs: "{node: 3, zone: 2}", wantPartitions: "{zone: 2}",
		},
		"regions become zones": {
			asked: "{region: 2}", members: sixInThreeZones, wantLogs: "{zone: 2}", wantPartitions: "{zone: 2}",
		},
		"only regions lacking": {
			asked:          "{region: 2, node: 4}",
			members:        sixInThreeZones,
			wantLogs:       "{node: 4, zone: 2}",
			wantPartitions: "{node: 4, zone: 2}",
		},
		"only zones lacking": {
			asked:          "{zone: 4, node: 5}",
			members:        sixInThreeZones,
			wantLogs:       "{node: 5, zone: 2}",
			wantPartitions: "{node: 5, zone: 2}",
		},
		"only nodes lacking": {
			asked: "{zone: 3, node: 9}", members: sixInThreeZones, wantLogs: "{zone: 3}", wantPartitions: "{zone: 3}",
		},
		"two zones": {
			asked:          "{zone: 3}",
			members:        at("eu.a", "eu.a", "eu.b"),
			wantLogs:       "{node: 3, zone: 2}",
			wantPartitions: "{node: 3, zone: 2}",
		},
		"one zone": {
			asked: "{zone: 3}", members: at("eu.a", "eu.a", "eu.a"), wantLogs: "{node: 3}", wantPartitions: "{node: 3}",
		},
		"no locations": {
			asked: "5", members: at("", "", ""), wantLogs: "{node: 2}", wantPartitions: "{node: 2}",
		},
		"one located node": {
			asked: "5", members: at("", "", "eu.a"), wantLogs: "{node: 2}", wantPartitions: "{node: 2}",
		},
		"two nodes": {
			asked: "3", members: at("", ""), wantLogs: "{node: 2}", wantPartitions: "{node: 2}",
		},
		"one node": {
			asked: "2", members: at(""), wantLogs: "{node: 1}", wantPartitions: "{node: 1}",
		},
		"no node": {
			asked: "2", members: nil, wantLogs: "impossible", wantPartitions: "impossible",
		},
		// A nodeset takes 7 of these 8 servers, and so may miss one of the 4 zones.
		"logs get only the zones that every nodeset spans": {
			asked:          "{region: 4}",
			members:        at("eu.a", "eu.a", "eu.a", "eu.a", "eu.a", "eu.b", "eu.c", "us.a"),
			wantLogs:       "{node: 4, zone: 3, region: 2}",
			wantPartitions: "{zone: 4, region: 2}",
		},
		"a log server without a zone prevents selection by zone": {
			asked:          "{zone: 4}",
			members:        append(at("eu"), sixInThreeZones...),
			wantLogs:       "impossible",
			wantPartitions: "{node: 4, zone: 2}",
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
