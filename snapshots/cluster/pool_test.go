package cluster_test

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

// randomServers returns up to seven log servers at random locations, and a replication property
// that they may or may not satisfy.
func randomServers(t *testing.T, random *rand.Rand) ([]cluster.Member, cluster.Replication) {
	choices := []string{"eu.a", "eu.b", "us.a", "eu.c", "us.b", "eu", ""}
	choices = choices[:1+random.IntN(len(choices))]
	locations := make([]string, 1+random.IntN(7))
	for i := range locations {
		locations[i] = choices[random.IntN(len(choices))]
	}
	return membersAt(t, locations...),
		cluster.Replication{Node: uint8(random.IntN(4)), Zone: uint8(random.IntN(3)), Region: uint8(random.IntN(2) * random.IntN(3))}
}

// toleratedByTrial tries every set of failures among members, whose ids must be 1 to 7.
func toleratedByTrial(members []cluster.Member, replication cluster.Replication) int {
	checker, fewestFatal := cluster.NewChecker(members, replication), 8
	for failed := range uint(1 << 7) {
		if !checker.WriteQuorum(func(m cluster.Member) bool { return failed&(1<<(m.Node-1)) == 0 }) {
			fewestFatal = min(fewestFatal, bits.OnesCount(failed))
		}
	}
	return fewestFatal - 1
}

func TestPool_ToleratedFailuresMatchExhaustiveSearch(t *testing.T) {
	random := property.Rand(2)
	for range 500 {
		servers, replication := randomServers(t, random)
		pool := cluster.NewPool(servers)
		for range 4 {
			nodeset := make([]cluster.NodeID, random.IntN(12)) // with duplicates, and with nodes outside the pool
			for i := range nodeset {
				nodeset[i] = cluster.NodeID(1 + random.IntN(8))
			}
			members := slices.DeleteFunc(slices.Clone(servers), func(m cluster.Member) bool { return !slices.Contains(nodeset, m.Node) })
			if got, want := pool.ToleratedFailures(nodeset, replication), toleratedByTrial(members, replication); got != want {
				t.Fatalf("%v of %v with %v tolerates %d failures, want %d", nodeset, servers, replication, got, want)
			}
		}
	}
}

func TestSelection_ToleratedFailuresHoldForEveryNodeset(t *testing.T) {
	random, redundant := property.Rand(4), 0
	for range 500 {
		servers, replication := randomServers(t, random)
		target := random.IntN(6)
		promised := cluster.SelectNodeset(servers, replication, target).ToleratedFailures(replication)
		if promised > 0 {
			redundant++
		}
		for range 4 {
			random.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
			if nodeset := cluster.SelectNodeset(servers, replication, target).Nodeset(); toleratedByTrial(nodeset, replication) < promised {
				t.Fatalf("%v of %v with %v tolerates fewer than %d failures", nodeset, servers, replication, promised)
			}
		}
	}
	if redundant < 50 {
		t.Errorf("only %d selections tolerate a failure", redundant)
	}
}

func TestSelection_AlwaysHasWriteQuorumHoldsForEveryNodeset(t *testing.T) {
	random, beyondCounting := property.Rand(6), 0
	for range 3000 {
		servers, replication := randomServers(t, random)
		target, failed := random.IntN(10), make(map[cluster.NodeID]bool)
		for _, server := range servers {
			if server.Location == servers[0].Location && random.IntN(4) > 0 || random.IntN(8) == 0 {
				failed[server.Node] = true
			}
		}
		responds := func(m cluster.Member) bool { return !failed[m.Node] }
		selection := cluster.SelectNodeset(servers, replication, target)
		if !selection.AlwaysHasWriteQuorum(replication, responds) {
			continue
		}
		if len(failed) > selection.ToleratedFailures(replication) {
			beyondCounting++
		}
		for range 8 {
			random.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
			if nodeset := cluster.SelectNodeset(servers, replication, target).Nodeset(); !cluster.NewChecker(nodeset, replication).WriteQuorum(responds) {
				t.Fatalf("%v of %v with %v has no write quorum without %v", nodeset, servers, replication, failed)
			}
		}
	}
	if beyondCounting < 30 {
		t.Errorf("only %d selections survive more failures than they tolerate in general", beyondCounting)
	}
}
