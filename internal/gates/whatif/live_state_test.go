package whatif

import (
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
)

func drained(ids ...int) given.Fact {
	return given.All(given.Storage("read-only", ids...), given.Worker("draining", ids...),
		given.Metadata("standby", ids...))
}

// N5 is drained, so with live state every question has the answer yes.
func TestGates_LiveState_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want health.Answer
	}{
		"full capture":                {nil, health.Yes},
		"export":                      {given.OnlyMetadata, health.Undecided},
		"export, assumed healthy":     {given.All(given.OnlyMetadata, given.AssumedHealthy), health.Yes},
		"only the state of the nodes": {given.Without(given.ReplicasFile), health.Undecided},
		"only the state of replicas":  {given.Without(given.LivenessFile), health.Undecided},
		"nodes down, assumed healthy": {given.All(given.Down(1, 2), given.AssumedHealthy), health.No},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, drained(5), row.fact)
			stop, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if stop.Answer != row.want {
				t.Errorf("the answer on a stop is %s (%s), want %s", stop.Answer, stop.Obstacle, row.want)
			}
			change, err := NewReplicationReport("", capture, invariant.IdleRules(), cluster.Replication{Node: 2}, nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := change.Decide(); got != row.want {
				t.Errorf("the answer on the replication is %s (%s), want %s", got, change.Obstacle, row.want)
			}
			removal, err := removable.NewRemovalReport("", capture, invariant.IdleRules(), []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if got, reason := removal.Decide(); got != row.want {
				t.Errorf("the answer on a removal is %s (%s), want %s", got, reason, row.want)
			}
		})
	}
}
