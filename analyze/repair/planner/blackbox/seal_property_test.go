package blackbox_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

// drawDamage returns the state of the node id. Half of the nodes work.
func drawDamage(t *rapid.T, id int) given.Fact {
	if rapid.Bool().Draw(t, "works") {
		return nil
	}
	states := []string{removed, dataLoss, stopped, disabled, provisioning, string(cluster.StorageGone), withoutRole}
	switch state := rapid.SampledFrom(states).Draw(t, "state"); state {
	case removed:
		return given.Removed(id)
	case stopped:
		return given.Down(id)
	case withoutRole: // a node without the role can run in any storage state
		fact := given.All(given.LacksRole(cluster.RoleLogServer, id),
			given.Storage(rapid.SampledFrom(cluster.StorageStates).Draw(t, "storage"), id))
		if rapid.Bool().Draw(t, "runs") {
			return fact
		}
		return given.All(fact, given.Down(id))
	default:
		return given.All(given.Storage(cluster.StorageState(state), id), given.Down(id))
	}
}

const withoutRole = "without the log-server role"

// drawOpenSegment returns a cluster with an open segment on some of its five nodes.
func drawOpenSegment(t *rapid.T) given.Fact {
	nodeset := rapid.Permutation([]int{1, 2, 3, 4, 5}).Draw(t, "nodes")[:rapid.IntRange(2, 5).Draw(t, "size")]
	replication := rapid.SampledFrom([]cluster.Replication{{Node: 2}, {Node: 2, Zone: 2}, {Node: 3}, {Node: 1}})
	facts := []given.Fact{
		given.OpenSegment(replication.Draw(t, "replication"), nodeset...),
		given.Sequencer(rapid.SampledFrom([]cluster.NodeID{1, 2}).Draw(t, "sequencer")),
		given.Location("eu.a", 1, 4), given.Location("eu.b", 2, 5), given.Location("eu.c", 3),
		given.Metadata("standby", 2, 3, 4, 5),
	}
	for id := 2; id <= 4; id++ {
		facts = append(facts, drawDamage(t, id))
	}
	inputs := []given.Fact{given.NoRepository, given.OnlyMetadata, nil} // a new repository takes restarts
	return given.All(append(facts, inputs[rapid.IntRange(0, len(inputs)-1).Draw(t, "input")])...)
}

// The invariant follows each branch of each plan with the exhaustive search for a short seal,
// and requires that no open segment can name a node that starts empty.
func TestPlan_LeadsToNoShortSeal(t *testing.T) {
	t.Parallel()
	all := rules.All()
	property.Check(t, func(random *rapid.T) {
		for range 3 {
			result := invariant.Check(random, given.Cluster(t, drawOpenSegment(random)), all, analyze.Options{})
			sequencer := result.Health.LatestSegment(0).Sequencer.ID
			isExposed := slices.Contains(result.Health.ExposedLogs(), 0)
			if answer := result.MayStop(new(sim.Budget), sequencer).Answer; isExposed && answer != health.No {
				random.Errorf("the answer to stopping the sequencer of an exposed log is %s, want no", answer)
			}
		}
	})
}
