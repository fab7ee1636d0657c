package cluster_test

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/base/lists"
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
	return membersAt(t, locations...), cluster.Replication{
		Node:   uint8(random.IntN(4)),
		Zone:   uint8(random.IntN(3)),
		Region: uint8(random.IntN(2) * random.IntN(3)),
	}
}

// toleratedByTrial returns how many of members may fail without the loss of the write quorum, or -1
// if there is none. It tries every set of failures, so the ids must be 1 to 7.
func toleratedByTrial(members []cluster.Member, replication cluster.Replication) int {
	checker, fewestFatal := cluster.NewChecker(members, replication), 8
	for failed := range uint(1 << 7) {
		if !checker.WriteQuorum(func(m cluster.Member) bool { return failed&(1<<(m.Node-1)) == 0 }) {
			fewestFatal = min(fewestFatal, bits.OnesCount(failed))
		}
	}
	return fewestFatal - 1
}

// ToleratedFailures is how many members of a nodeset may fail before it loses its write quorum.
// Only members in the pool count. toleratedByTrial finds that number by trying every set of
// failures.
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
			members := lists.Filter(servers, func(m cluster.Member) bool { return slices.Contains(nodeset, m.Node) })
			want := toleratedByTrial(members, replication)
			if got := pool.ToleratedFailures(nodeset, replication); got != want {
				t.Fatalf("ToleratedFailures(%v, %v) = %d in the pool %v, want %d", nodeset, replication, got, servers, want)
			}
		}
	}
}

// The order of the servers decides which nodeset is selected. Each must tolerate as many failures
// as the selection promises.
func TestSelection_ToleratedFailuresHoldForEveryNodeset(t *testing.T) {
	random := property.Rand(4)
	casesWithRedundancy := 0
	for range 500 {
		servers, replication := randomServers(t, random)
		targetSize := random.IntN(6)
		promised := cluster.SelectNodeset(servers, replication, targetSize).ToleratedFailures(replication)
		if promised > 0 {
			casesWithRedundancy++
		}
		for range 4 {
			random.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
			nodeset := cluster.SelectNodeset(servers, replication, targetSize).Nodeset()
			if actual := toleratedByTrial(nodeset, replication); actual < promised {
				t.Fatalf("ToleratedFailures(%v) = %d for %v, want at most the %d of the nodeset %v",
					replication, promised, servers, actual, cluster.IDs(nodeset))
			}
		}
	}
	if casesWithRedundancy < 50 {
		t.Errorf("%d random selections tolerate a failure, want at least 50", casesWithRedundancy)
	}
}

// randomZoneOutage returns a set of failed servers: most at one location, and a few elsewhere.
func randomZoneOutage(random *rand.Rand, servers []cluster.Member) map[cluster.NodeID]bool {
	failed := make(map[cluster.NodeID]bool)
	for _, server := range servers {
		failsWithZone := server.Location == servers[0].Location && random.IntN(4) > 0
		if failsWithZone || random.IntN(8) == 0 {
			failed[server.Node] = true
		}
	}
	return failed
}

// The order of the servers decides which nodeset is selected. If the selection promises a write
// quorum despite some failures, each nodeset must have it.
func TestSelection_AlwaysHasWriteQuorumHoldsForEveryNodeset(t *testing.T) {
	random := property.Rand(6)
	hardCases := 0 // the quorum survives only because of where the failures are
	for range 3000 {
		servers, replication := randomServers(t, random)
		targetSize := random.IntN(10)
		failed := randomZoneOutage(random, servers)
		responds := func(m cluster.Member) bool { return !failed[m.Node] }

		selection := cluster.SelectNodeset(servers, replication, targetSize)
		if !selection.AlwaysHasWriteQuorum(replication, responds) {
			continue
		}
		if len(failed) > selection.ToleratedFailures(replication) {
			hardCases++
		}
		for range 8 {
			random.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
			nodeset := cluster.SelectNodeset(servers, replication, targetSize).Nodeset()
			if !cluster.NewChecker(nodeset, replication).WriteQuorum(responds) {
				t.Fatalf("AlwaysHasWriteQuorum(%v) = true for %v without %v, want false because of the nodeset %v",
					replication, servers, failed, cluster.IDs(nodeset))
			}
		}
	}
	if hardCases < 30 {
		t.Errorf("%d random selections survive more failures than they tolerate in general, want at least 30", hardCases)
	}
}
