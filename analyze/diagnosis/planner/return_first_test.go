package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

var threeNodes = given.Removed(4, 5)

// lostVolumeWith is lostVolume in a cluster whose running nodes report setting.
func lostVolumeWith(setting given.Fact) given.Fact {
	return given.All(lostVolume, setting, given.Capture(func(c *evidence.Capture) {
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return s.Node == 3 })
	}))
}

// N3 has lost its volume. The rows have no snapshot repository unless they say so, and the
// workers must restart to get one. N3 returns before those restarts (returnFirst) if that avoids
// downtime and risks no record. Otherwise the logs are trimmed first (trimFirst).
func TestPlanReturnBeforeRestarts_Decisions(t *testing.T) {
	const (
		start   = actions.StartEmpty
		join    = actions.JoinMetadataStore
		spread  = actions.UseAllLogServers
		restart = actions.ConfigureSnapshots
		trim    = actions.TrimLogs
	)
	returnFirst, trimFirst := actionKinds{start, join, spread, restart, trim}, actionKinds{restart, trim, start, join}
	usual := given.All(threeNodes, lostVolumeWith(given.NoRepository))
	moved := given.Nodesets([]int{1, 2, 3}, []int{1, 2})
	noVote := given.Metadata("standby", 3)
	for _, row := range []struct {
		name        string
		fact        given.Fact
		change      change
		want        actionKinds
		hasDowntime bool
	}{
		{"three nodes", usual, nil, returnFirst, false},
		{"the open segments no longer name N3", given.All(usual, moved), nil, returnFirst, false},
		{"N3 is in no open segment, and is not a metadata voter", given.All(usual, moved, noVote), nil, returnFirst, false},
		{"N3 is back in the state provisioning, but still down",
			given.All(usual, moved, noVote, given.Storage("provisioning", 3)), nil, returnFirst, false},
		{"N3 runs again, but has not rejoined the metadata store",
			given.All(threeNodes, given.NoRepository, moved, noVote), nil, returnFirst[1:], false},
		{"five nodes", lostVolumeWith(given.NoRepository), nil, trimFirst, false},
		{"five nodes, three of them voters", given.All(lostVolumeWith(given.NoRepository), given.Metadata("standby", 4, 5)), nil,
			actionKinds{start, join, restart, trim}, false},
		{"the workers have a snapshot repository", given.All(threeNodes, lostVolumeWith(withDestination)), nil, trimFirst[1:], false},
		{"settings not captured", given.All(threeNodes, lostVolume), nil, trimFirst[1:], false},
		{"records may have no copy", usual, withCondition(health.LastCopiesMissing, 3), trimFirst, true},
		{"only replicas have the trimmed records", given.All(usual, given.TrimPoint(50)), nil, trimFirst, true},
		{"the only worker stops whether or not N3 returns first", given.All(lostVolumeWith(given.NoRepository),
			given.LacksRole(cluster.RoleWorker, 2, 3, 4, 5)), nil, trimFirst, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, row.fact, row.change).status
			plan := NewPlan(status, append(Goals(status), remedies.Goal{Actions: actions.Of(trim)})...)
			steps := lists.Filter(plan.Steps, func(step actions.Step) bool { return slices.Contains(returnFirst, step.Action) })
			got := lists.Map(steps, func(step actions.Step) actions.Kind { return step.Action })
			if !slices.Equal(got, row.want) {
				t.Errorf("the plan has the order %v, want %v", got, row.want)
			}
			causesDowntime := func(step actions.Step) bool { return step.Interruption.Quorum || len(step.Interruption.Partitions) > 0 }
			if got := slices.ContainsFunc(steps, causesDowntime); got != row.hasDowntime {
				t.Errorf("the plan causes downtime: %t, want %t", got, row.hasDowntime)
			}
		})
	}
}

// An early return hides the missing copies, so it needs the trim in the same plan.
func TestPlanReturnBeforeRestarts_NeedsTheTrim(t *testing.T) {
	status := modelOf(t, given.All(threeNodes, lostVolumeWith(given.NoRepository)), nil).status
	plan := NewPlan(status, append(Goals(status), remedies.Goal{Actions: actions.List{unrepairable(1)}})...)
	for _, step := range plan.Steps {
		if step.Action == actions.AllowEmptyDisk && step.Reason != nil {
			t.Errorf("step %d has the reason %q, although N1 must not restart for a trim", step.Number, step.Reason)
		}
	}
}
