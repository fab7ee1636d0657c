package sim

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// randomLocatedCluster returns the evidence of a cluster in up to three regions of up to three zones,
// whose logs have random replication properties. A few nodes are absent, lack a label, or are not
// read-write.
func randomLocatedCluster(t *testing.T, random *rand.Rand) *ClusterEvidence {
	t.Helper()
	c := testcluster.Cluster{
		Seed: random.Uint64(), Nodes: 6 + random.IntN(9), RemovedNodes: random.IntN(3) / 2, AbsentNodes: random.IntN(3) / 2,
		Zones: 3, NodesetSize: 4 + random.IntN(8), Logs: 20, Segments: 1, SealedEvery: 19,
	}
	files := fstest.MapFS{"nodes.json": {Data: c.NodesConfig()}, "logs.json": {Data: c.LogsConfig()}}
	s, err := load.ReadFS("random", files, "nodes.json", "logs.json")
	if err != nil {
		t.Fatal(err)
	}
	r := randomCluster{Rand: random}
	regions, zones := []string{"eu", "us", "ap"}[:1+r.IntN(3)], []string{"a", "b", "c"}[:1+r.IntN(3)]
	for node := range s.Nodes.All() {
		if node.Removed {
			continue
		}
		node.Location = cluster.Location{Region: pick(r, regions...), Zone: pick(r, zones...)}
		switch r.IntN(30) {
		case 0:
			node.Location = pick(r, cluster.Location{}, cluster.Location{Region: "eu"})
		case 1, 2:
			node.StorageState = pick(r, cluster.StorageStates...)
		}
	}
	for log := range s.Logs.All() {
		if tail := log.Tail(); tail.Placement != nil {
			tail.Placement = new(*tail.Placement)
			tail.Placement.Replication = pick(r, []cluster.Replication{
				{Node: 2}, {Node: 3, Zone: 1}, {Zone: 2}, {Node: 3, Zone: 2}, {Zone: 3},
				{Node: 2, Region: 1}, {Region: 2}, {Node: 3, Region: 2}, {Node: 4, Zone: 3, Region: 2},
			}...)
		}
	}
	return NewEvidence(s)
}

// domainsOf returns the nodes of each zone and of each region.
func domainsOf(e *ClusterEvidence) (domains [][]cluster.NodeID) {
	for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
		for _, members := range cluster.DomainsAt(scope, e.EffectiveNodes.Members(nodeIDs(e))) {
			domains = append(domains, cluster.IDs(members))
		}
	}
	return domains
}

func effectsOf(loss Loss) map[Effect]bool {
	effects := make(map[Effect]bool)
	for effect := range loss.Effects {
		effects[effect] = true
	}
	return effects
}

// Each zone and region fails, alone and together with one more node. A scenario with a probe only
// counts the missing members, so it shows which proofs rest on their locations.
func TestToleratedFailuresForSeal_AgreesWithQuorumChecker(t *testing.T) {
	random, byZones, byRegions, unsealable := property.Rand(4), 0, 0, 0
	for round := range property.Cases(100) {
		e := randomLocatedCluster(t, random)
		for _, domain := range domainsOf(e) {
			another := nodeIDs(e)[random.IntN(len(e.NodeStates))]
			for _, failed := range [][]cluster.NodeID{domain, append(slices.Clone(domain), another)} {
				s := e.Scenarios().Without(failed...)[0]
				probed := NewSimulator(e.Scenarios()).baseline.Without(failed...)[0]
				for log := range e.Capture.Logs.All() {
					if got, want := s.LogOutlook(log.ID), probed.LogOutlook(log.ID); got != want {
						t.Fatalf("cluster %d without %v: LogOutlook(%d) = %+v, want %+v", round, failed, log.ID, got, want)
					}
					placement := log.Tail().Placement
					if !s.countsWriteQuorum(placement) {
						continue
					}
					isProven := s.toleratedFailuresForSeal(&s.components[0], placement) >= 0
					switch canSeal := s.HasFMajority(placement) == Yes; {
					case isProven && !canSeal:
						t.Fatalf("cluster %d without %v: the shortcut proves a seal of %v with %v, which has no f-majority",
							round, failed, e.EffectiveNodes.Members(placement.Nodeset), placement.Replication)
					case !canSeal:
						unsealable++
					case !isProven, probed.toleratedFailuresForSeal(&probed.components[0], placement) >= 0:
					case placement.Replication.Region == 0:
						byZones++
					case placement.Replication.Zone == 0:
						byRegions++
					}
				}
			}
		}
	}
	if min(byZones, byRegions, unsealable) < 20 {
		t.Errorf("zones proved %d seals and regions %d, and %d were impossible; want many of each", byZones, byRegions, unsealable)
	}
}

func TestLossWithoutDomain_AgreesWithLossWithout(t *testing.T) {
	random, skipped, stopped := property.Rand(5), 0, 0
	for round := range property.Cases(100) {
		e := randomLocatedCluster(t, random)
		simulator, reference := NewSimulator(e.Scenarios()), NewSimulator(e.Scenarios())
		for _, domain := range domainsOf(e) {
			loss := simulator.LossWithoutDomain(new(Budget), domain...)
			got, want := effectsOf(loss), effectsOf(reference.LossWithout(new(Budget), domain...))
			if !maps.Equal(got, want) {
				t.Fatalf("cluster %d: LossWithoutDomain(%v) has the effects %v, want %v", round, domain, got, want)
			}
			stopped += len(loss.Logs)
			if len(domain) > 3 && slices.Contains(simulator.isLogIndexed, false) {
				skipped++
			}
		}
	}
	if min(skipped, stopped) == 0 {
		t.Errorf("%d domains skipped a log, and %d logs stopped; want some of each", skipped, stopped)
	}
}

// The cluster map and the survey share their simulator with the assessment, and end when their
// budget is spent. Where they end must not depend on which logs the assessment could skip.
func TestLossWithoutDomain_LeavesWorkOfLaterSearchUnchanged(t *testing.T) {
	random := property.Rand(6)
	for round := range property.Cases(50) {
		e := randomLocatedCluster(t, random)
		workAfter := func(lossOfDomain func(*Simulator, *Budget, ...cluster.NodeID) Loss) int {
			simulator, budget := NewSimulator(e.Scenarios()), new(Budget)
			for _, domain := range domainsOf(e) {
				lossOfDomain(simulator, new(Budget), domain...)
			}
			simulator.LossWithout(budget, 1, 2)
			return budget.work
		}
		if got, want := workAfter((*Simulator).LossWithoutDomain), workAfter((*Simulator).LossWithout); got != want {
			t.Fatalf("cluster %d: LossWithout(N1, N2) takes %d units of work, want %d", round, got, want)
		}
	}
}
