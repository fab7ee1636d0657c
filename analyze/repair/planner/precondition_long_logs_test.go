package planner

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestReleaseCanTrim_Decisions(t *testing.T) {
	var (
		all       = given.All
		fixed     = all(given.LongLog, given.Release("1.8.1"))
		oldN5     = all(fixed, given.NodeRelease("1.7.14", 5))
		notAdmin  = given.LacksRole(cluster.RoleAdmin, 5)
		notWorker = given.LacksRole(cluster.RoleWorker, 5)
		beginsAt  = func(lsn cluster.LSN) given.Fact {
			return all(given.SealedOn(1, 2, 3), given.OnlyMetadata,
				given.Capture(func(c *evidence.Capture) { c.Logs.Get(0).Tail().BaseLSN = lsn }))
		}
	)
	checkPrecondition(t, releaseCanTrim, message.Args{}, "", []preconditionRow{
		{"a short log", nil, nil, sim.Yes},
		{"halfway to the limit", given.Applied(1 << 31), nil, sim.Yes},
		{"the open segment has passed the limit", given.LongLog, nil, sim.No},
		{"the open segment begins at the limit", beginsAt(1 << 32), nil, sim.No},
		{"the open segment begins below the limit", beginsAt(1<<32 - 1), nil, sim.Yes},
		{"Restate 1.8.0", all(given.LongLog, given.Release("1.8.0")), nil, sim.No},
		{"the nodes record no release", all(given.LongLog, given.Release("")), nil, sim.No},
		{"Restate 1.8.1", fixed, nil, sim.Yes},
		{"an older admin", all(oldN5, notWorker), nil, sim.No},
		{"an older worker", all(oldN5, notAdmin), nil, sim.No},
		{"an older log server", all(oldN5, notAdmin, notWorker), nil, sim.Yes},
		{"an older node is down", all(oldN5, given.Down(5)), nil, sim.Yes},
		{"a step starts the older node", all(oldN5, given.Down(5)), afterStep(actions.StartNodes, 5), sim.No},
	})
}

func TestTrimsAreOff_Decisions(t *testing.T) {
	checkPrecondition(t, trimsAreOff, message.Args{}, actions.TurnOffTrims, []preconditionRow{
		{"a short log", nil, nil, sim.Yes},
		{"a long log", given.LongLog, nil, sim.No},
		{"the release can trim it", given.All(given.LongLog, given.Release("1.8.1")), nil, sim.Yes},
		{"no worker trims", given.All(given.LongLog, given.Setting(evidence.SettingDurabilityMode, "none")), nil, sim.Yes},
		{"a step turns the trims off", given.LongLog, afterStep(actions.TurnOffTrims), sim.Yes},
	})
}

func TestTrimPanicAfterStop_Decisions(t *testing.T) {
	trimsOffExceptOnN4 := given.Reloaded(evidence.SettingDurabilityMode, "none", 1, 2, 3, 5)
	for _, row := range []struct {
		name  string
		facts given.Fact
		want  int
	}{
		{"a long log", given.LongLog, 1},
		{"a short log", given.All(), 0},
		{"the release can trim it", given.All(given.LongLog, given.Release("1.8.1")), 0},
		{"no worker trims", given.All(given.LongLog, given.Setting(evidence.SettingDurabilityMode, "none")), 0},
		{"the node is already down", given.All(given.LongLog, given.Down(5)), 0},
		{"the node is no worker", given.All(given.LongLog, given.LacksRole(cluster.RoleWorker, 5)), 0},
		{"the node is drained", given.All(given.LongLog, given.Worker("draining", 5)), 0},
		{"one worker trims", given.All(given.LongLog, trimsOffExceptOnN4), 1},
		{"that worker is down", given.All(given.LongLog, trimsOffExceptOnN4, given.Down(4)), 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := TrimPanicAfterStop(health.Assess(given.Cluster(t, row.facts)), 5); len(got) != row.want {
				t.Errorf("TrimPanicAfterStop(N5) = %v, want %d conditions", got, row.want)
			}
		})
	}
}

func TestNewPlan_WithholdsEveryTrimOfLongLog(t *testing.T) {
	for _, kind := range []actions.Kind{actions.TrimLogs, actions.SnapshotForStandIn, actions.CompactStorage} {
		t.Run(string(kind), func(t *testing.T) {
			status := health.Assess(given.Cluster(t, given.SealedOn(1, 2, 5), given.Removed(5), given.LongLog))
			goal := remedies.Goal{Actions: actions.List{kind.For(message.Nodes(5))}}
			text := strings.Join(actions.FormatSteps(NewPlan(status, goal).Steps, ""), "\n")
			if strings.Contains(text, "--trim-log") {
				t.Errorf("the plan has a trim:\n%s", text)
			}
			if !strings.Contains(text, "Restate 1.8.1") {
				t.Errorf("the plan does not name the release that the trim needs:\n%s", text)
			}
		})
	}
}
