package sim

import (
	"maps"
	"math/rand/v2"
	"testing"

	"restate-lint/analyze/lint"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

func nodeIDs(e *ClusterEvidence) (ids []cluster.NodeID) {
	for i := range e.NodeStates {
		ids = append(ids, e.NodeStates[i].ID)
	}
	return ids
}

// availabilityOfAllParts evaluates every part, and uses no index.
func availabilityOfAllParts(ss Scenarios) map[Part]Availability {
	e, parts := ss[0].evidence, []Part{{Kind: MetadataPart}}
	for log := range e.Capture.EffectiveMetadata().Logs.All() {
		parts = append(parts, Part{LogPart, log.ID, e.PartitionOfLog(log.ID)})
	}
	for _, partition := range e.EffectivePartitions {
		parts = append(parts, Part{PartitionPart, partition.Log, partition.ID})
	}
	results := make(map[Part]Availability)
	for _, part := range parts {
		results[part] = ss.Availability(part)
	}
	return results
}

// exhaustiveEffects returns an effect for every part that may be unavailable in after.
func exhaustiveEffects(before map[Part]Availability, after Scenarios) map[Effect]bool {
	effects := make(map[Effect]bool)
	for part, result := range availabilityOfAllParts(after) {
		if result.Worst != Yes {
			effects[Effect{part, before[part].Unanimous, result}] = true
		}
	}
	return effects
}

// A query that tests a node without reporting it to the probe makes this test fail.
func TestLossWithout_AgreesWithExhaustiveSearch(t *testing.T) {
	foundByIndex := 0
	for seed := range property.Seeds(200) {
		e, random := randomEvidence(t, seed), rand.New(rand.NewPCG(seed, 1))
		ids, scenarios := nodeIDs(e), e.Scenarios()
		if seed%4 == 0 {
			scenarios = scenarios.Without(ids[1]).AfterRepair(&lint.Repair{Nodes: ids[:1]})
		}
		m := NewSimulator(scenarios)
		before := availabilityOfAllParts(scenarios)
		for _, failed := range failureSets(e) {
			if len(failed) == 0 || len(failed) > 2 && random.IntN(20) > 0 {
				continue
			}
			loss, got := m.LossWithout(new(Budget), failed...), make(map[Effect]bool)
			for effect := range loss.Effects {
				got[effect] = true
			}
			if want := exhaustiveEffects(before, scenarios.Without(failed...)); !maps.Equal(got, want) {
				t.Fatalf("seed %d: LossWithout(%v) has the effects %v, want %v", seed, failed, got, want)
			}
			if loss.IsCertain() && len(m.affectedParts(m.baseline.Without(failed...), failed)) < len(m.parts) {
				foundByIndex++
			}
		}
	}
	if foundByIndex == 0 {
		t.Error("the clusters do not exercise the index")
	}
}

func TestCandidatePool_SampleDecidesLikeAllCandidates(t *testing.T) {
	locations := []cluster.Location{{}, {Region: "r"}, {Region: "r", Zone: "a"}, {Region: "r", Zone: "b"}, {Region: "s", Zone: "a"}}
	random, possible := property.Rand(2), 0
	const rounds = 2000
	for range rounds {
		var pool candidatePool
		var usable []bool
		var all []cluster.Member
		for _, location := range locations[random.IntN(4):] {
			var candidates []candidate
			for range random.IntN(7) {
				member := cluster.Member{Node: cluster.NodeID(len(usable) + 1), Class: cluster.Registered, Location: location}
				candidates, usable = append(candidates, candidate{member, len(usable)}), append(usable, random.IntN(2) == 0)
				if usable[len(usable)-1] {
					all = append(all, member)
				}
			}
			pool = append(pool, candidates)
		}
		replication := cluster.Replication{Node: uint8(random.IntN(6)), Zone: uint8(random.IntN(4)), Region: uint8(random.IntN(3))}
		sample := pool.sample(replication, func(i int) bool { return usable[i] })
		decide := func(members []cluster.Member) [2]bool {
			return [2]bool{cluster.SelectNodeset(members, replication, 0).Possible(),
				cluster.SelectReplicas(members, replication).Possible()}
		}
		if got, want := decide(sample), decide(all); got != want {
			t.Fatalf("%v from %v: the sample %v gives %v, want %v", replication, all, sample, got, want)
		} else if want[0] {
			possible++
		}
	}
	if possible < rounds/10 {
		t.Errorf("only %d of %d selections are possible", possible, rounds)
	}
}

func TestLossWithout_IsIncompleteBeyondTheBudget(t *testing.T) {
	m, budget := NewSimulator(NewEvidence(readCapture(t, "network/cut-one-node-1-whole")).Scenarios()), &Budget{maxWork}
	within := m.LossWithout(budget, 1, 2) // spends the rest of the budget
	if !within.Metadata {
		t.Error("within the budget, LossWithout(N1, N2).Metadata = false, want true")
	}
	if within.Incomplete {
		t.Error("within the budget, LossWithout(N1, N2).Incomplete = true, want false")
	}
	beyond := m.LossWithout(budget, 3)
	if !beyond.Incomplete {
		t.Error("beyond the budget, LossWithout(N3).Incomplete = false, want true")
	}
	if !beyond.Uncertain {
		t.Error("beyond the budget, LossWithout(N3).Uncertain = false, want true")
	}
	if !beyond.LeavesUnknown() {
		t.Error("beyond the budget, LossWithout(N3).LeavesUnknown() = false, want true")
	}
}
