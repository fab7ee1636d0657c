package sim

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// A prediction holds the inputs of isAlways and of its selector.
type prediction struct {
	candidates  []cluster.Member
	replication cluster.Replication
	targetSize  int
	claim       segmentClaim
	sequencer   cluster.NodeID
	previous    *snapshots.Placement
	isDown      map[cluster.NodeID]bool
}

func (p prediction) responds(m cluster.Member) bool { return !p.isDown[m.Node] }

// randomPrediction draws up to 30 candidates in up to 12 zones, which is within maxTieBreakers.
func randomPrediction(random *rand.Rand, replication cluster.Replication) prediction {
	p := prediction{
		replication: replication, targetSize: random.IntN(2) * random.IntN(9), claim: segmentClaim(random.IntN(3)),
		isDown: make(map[cluster.NodeID]bool),
	}
	nodes, regions, zones, oneDownIn := 1+random.IntN(30), 1+random.IntN(3), 1+random.IntN(4), 1+random.IntN(10)
	for _, i := range random.Perm(nodes) {
		member := cluster.Member{Node: cluster.NodeID(i + 1), Class: cluster.Registered, State: cluster.StorageReadWrite}
		if random.IntN(100) > 0 {
			member.Location = cluster.Location{Region: fmt.Sprint(random.IntN(regions)), Zone: fmt.Sprint(random.IntN(zones))}
		}
		p.candidates = append(p.candidates, member)
		p.isDown[member.Node] = random.IntN(oneDownIn) == 0
	}
	anyID := func() cluster.NodeID { return cluster.NodeID(random.IntN(nodes + 2)) } // or no candidate
	p.sequencer = anyID()
	if members := random.IntN(10); members > 0 {
		p.previous = new(snapshots.Placement)
		for range members {
			p.previous.Nodeset = append(p.previous.Nodeset, anyID())
		}
	}
	return p
}

// isAlwaysByFullSort is isAlways without its shortcuts. For every location, it sorts all candidates
// and runs the whole selection.
func (p prediction) isAlwaysByFullSort() bool {
	byLocation := slices.SortedStableFunc(slices.Values(p.candidates), func(a, b cluster.Member) int {
		return a.Location.Compare(b.Location)
	})
	onePerLocation := slices.CompactFunc(slices.Clone(byLocation), func(a, b cluster.Member) bool {
		return a.Location == b.Location
	})
	return lists.All(onePerLocation, func(preferred cluster.Member) bool {
		ranked := byLocation
		for _, comesFirst := range []func(cluster.Member) bool{ // from the weakest preference up
			func(m cluster.Member) bool { return m.Location == preferred.Location },
			func(m cluster.Member) bool { return p.responds(m) == (p.claim == segmentUnwritable) },
			func(m cluster.Member) bool { return p.previous != nil && slices.Contains(p.previous.Nodeset, m.Node) },
			func(m cluster.Member) bool { return m.Node == p.sequencer },
		} {
			ranked = append(lists.Filter(ranked, comesFirst), slices.DeleteFunc(slices.Clone(ranked), comesFirst)...)
		}
		nodeset := cluster.SelectNodeset(ranked, p.replication, p.targetSize).Nodeset()
		return p.claim.holds(cluster.NewChecker(nodeset, p.replication), p.responds)
	})
}

func TestIsAlways_AgreesWithSortingAllCandidates(t *testing.T) {
	for stream, replication := range []cluster.Replication{
		{Node: 1}, {Node: 2}, {Node: 3}, {Zone: 2}, {Zone: 3}, {Node: 3, Zone: 2},
		{Region: 2}, {Node: 4, Region: 2}, {Zone: 3, Region: 2}, {Node: 4, Zone: 3, Region: 1},
	} {
		t.Run(replication.String(), func(t *testing.T) {
			random, answers := property.Rand(uint64(stream)), make(map[bool]int)
			for range property.Cases(1000) {
				p := randomPrediction(random, replication)
				selector := selectorAmong(slices.Clone(p.candidates), p.replication, p.targetSize)
				got := selector.isAlways(p.claim, p.sequencer, p.previous, p.responds, nil)
				if want := p.isAlwaysByFullSort(); got != want {
					t.Fatalf("isAlways() = %t, want %t, for %+v after %+v", got, want, p, p.previous)
				}
				answers[got]++
			}
			if len(answers) < 2 {
				t.Errorf("the answers are %v, want both", answers)
			}
		})
	}
}

func TestIsAlways_ChargesEachSelection(t *testing.T) {
	const zones = 3
	for name, test := range map[string]struct {
		candidates  int
		replication cluster.Replication
		want        int
	}{
		"only nodes count, so one location is tried": {60, cluster.Replication{Node: 2}, 3 * contenderWork},
		"zones count, so each of them is tried":      {60, cluster.Replication{Zone: 2}, zones * 9 * contenderWork},
		"few candidates are passed over":             {5, cluster.Replication{Node: 2}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			var candidates []cluster.Member
			for i := range test.candidates {
				candidates = append(candidates, cluster.Member{
					Node: cluster.NodeID(i + 1), Class: cluster.Registered, State: cluster.StorageReadWrite,
					Location: cluster.Location{Region: "r", Zone: fmt.Sprint(i % zones)},
				})
			}
			var charged probe
			responds := func(cluster.Member) bool { return true }
			selectorAmong(candidates, test.replication, 0).isAlways(segmentWritable, NoNode, nil, responds, &charged)
			if charged.work != test.want {
				t.Errorf("isAlways() charged %d, want %d", charged.work, test.want)
			}
		})
	}
}

// drainingEvidence returns the evidence of a cluster in three zones, in which N1 drains and the
// last node is dead.
func drainingEvidence(t *testing.T, nodes, partitions int) *ClusterEvidence {
	t.Helper()
	files := testcluster.RunningCluster{Nodes: nodes, Partitions: partitions, Zones: 3, DeadNodes: 1, DrainingNodes: 1}.FS()
	names, err := fs.Glob(files, "*/*.json")
	if err != nil {
		t.Fatal(err)
	}
	capture, err := load.ReadFS("draining", files, names...)
	if err != nil {
		t.Fatal(err)
	}
	return NewEvidence(capture)
}

func TestNextSegmentWritable_ChargesThePrediction(t *testing.T) {
	e := drainingEvidence(t, 60, 1)
	simulator := NewSimulator(e.Scenarios().Without(2))
	scenario := simulator.baseline[0]
	scenario.nextSegmentWritable(&scenario.components[0], e.logState(0)) // fills the caches

	simulator.probe = probe{isRecording: true}
	scenario.nextSegmentWritable(&scenario.components[0], e.logState(0))
	if work, looks := simulator.probe.work, len(simulator.probe.nodes); work <= looks {
		t.Errorf("nextSegmentWritable(log 0) charged %d, want more than its %d looks", work, looks)
	}
}

func TestLossWithout_CoversEveryNodeOfALargeDrainingCluster(t *testing.T) {
	e := drainingEvidence(t, 150, 1024)
	simulator, budget := NewSimulator(e.Scenarios()), new(Budget)
	for _, id := range nodeIDs(e) {
		if simulator.LossWithout(budget, id).Incomplete {
			t.Fatalf("LossWithout(%v).Incomplete = true, want false", id)
		}
	}
}
