package planner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestRepositoryActions_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want actionKinds
	}{
		"settings not captured": {nil, nil},
		"no repository":         {given.NoRepository, actionKinds{actions.ConfigureSnapshots}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := kindsOf(RepositoryActions(modelOf(t, row.fact, nil).status)); !slices.Equal(got, row.want) {
				t.Errorf("RepositoryActions() = %v, want %v", got, row.want)
			}
		})
	}
}

func TestRepositoryIsShared_Decisions(t *testing.T) {
	with := func(destinations durability.Destinations) change {
		return func(m *model) { m.destinations = destinations }
	}
	checkPrecondition(t, repositoryIsShared, message.Args{}, actions.ConfigureSnapshots, []preconditionRow{
		{"shared", nil, with(durability.SharedDestination), sim.Yes},
		{"settings not captured", nil, nil, sim.Unknown},
		{"different endpoints", nil, with(durability.DifferentEndpoints), sim.Unknown},
		{"different destinations", nil, with(durability.DifferentDestinations), sim.No},
		{"none on some workers", nil, with(durability.PartlyUnknownDestinations), sim.No},
		{"none", given.NoRepository, nil, sim.No},
		{"none, configured", given.NoRepository, afterStep(actions.ConfigureSnapshots), sim.Yes},
	})
}

var withDestination = given.Setting(evidence.SettingSnapshotDestination, "s3://bucket")

func TestRoundIsVerified_Decisions(t *testing.T) {
	checkPrecondition(t, roundIsVerified, message.Args{}, "", []preconditionRow{
		{"the capture shows one destination", withDestination, nil, sim.Yes},
		{"a step has set the first destination", given.NoRepository, afterStep(actions.ConfigureSnapshots), sim.Unknown},
		{"a step has corrected one worker", given.OtherDestination(2, "s3://other"),
			afterStep(actions.ConfigureSnapshots, 2), sim.Unknown},
		{"a step has left a foreign repository", withDestination, afterStep(actions.ChangeSnapshotDestination), sim.Unknown},
		{"a step has abandoned the snapshots", withDestination, afterStep(actions.AbandonSnapshots), sim.Unknown},
	})
}

func TestNewPlan_VerifiesTheRoundOnceBeforeSnapshots(t *testing.T) {
	for name, list := range map[string]actions.List{
		"a trim":    actions.Of(actions.TrimLogs),
		"snapshots": actions.Of(actions.CreateMissingSnapshots),
		"both":      actions.Of(actions.CreateMissingSnapshots, actions.TrimLogs),
	} {
		t.Run(name, func(t *testing.T) {
			var verified []int
			plan := NewPlan(modelOf(t, given.NoRepository, nil).status, remedies.Goal{Actions: list})
			for _, step := range plan.Steps {
				if slices.Contains(step.Checks, actions.RoundIsVerified) {
					verified = append(verified, step.Number)
				}
			}
			if want := []int{2}; !slices.Equal(verified, want) {
				t.Errorf("the check precedes the steps %v, want %v, which follows the round", verified, want)
			}
		})
	}
}

func TestVaryConfigureSnapshots_NeverSetsAnInterval(t *testing.T) {
	for _, row := range []struct {
		name      string
		fact      given.Fact
		isWarning bool
	}{
		{"all workers restart", given.NoRepository, true},
		{"the last worker restarts", given.OtherDestination(2, "null"), true},
		{"the only worker restarts", given.All(given.NoRepository, given.LacksRole(cluster.RoleWorker, 2, 3, 4, 5)), false},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, row.fact, nil).status
			step := NewPlan(status, remedies.Goal{Actions: RepositoryActions(status)}).Steps[0]
			if got := step.FullInstruction(); strings.Contains(got, "interval") {
				t.Errorf("the instruction is %q, want no interval in it", got)
			}
			if got := step.Warning.String(); strings.Contains(got, "Do not set a snapshot interval") != row.isWarning {
				t.Errorf("the warning is %q, want it to forbid an interval: %t", got, row.isWarning)
			}
		})
	}
}

func TestRepositoryIsInUse_Decisions(t *testing.T) {
	used := given.All(withDestination, given.Snapshot(800))
	startedTogether := given.Capture(func(c *evidence.Capture) {
		for i := range c.Observations {
			c.Observations[i].Uptime = time.Hour
		}
	})
	onlyLeaderRestarted := given.Capture(func(c *evidence.Capture) {
		for i := range c.Observations {
			c.Observations[i].Uptime = time.Hour
			if c.Observations[i].Target.ID == 1 {
				c.Observations[i].Uptime = 5 * time.Minute
			}
		}
	})
	configured := afterStep(actions.ConfigureSnapshots)
	checkPrecondition(t, repositoryIsInUse, message.Args{}, "", []preconditionRow{
		{"a snapshot exists", given.All(used, startedTogether), nil, sim.Yes},
		{"a snapshot exists, but the uptimes are unknown", used, nil, sim.Unknown},
		{"no snapshot is known", withDestination, nil, sim.Unknown},
		{"no snapshot is known, but the log was trimmed", given.All(withDestination, given.TrimPoint(100)), nil, sim.Yes},
		{"only the leader has restarted", given.All(used, onlyLeaderRestarted), nil, sim.Unknown},
		{"a step has restarted all workers", given.NoRepository, configured, sim.Yes},
		{"a step has restarted the one without the setting", given.OtherDestination(2, "null"), configured, sim.Unknown},
		{"a step has abandoned the snapshots", withDestination, afterStep(actions.AbandonSnapshots), sim.Yes},
		{"the check of the destination asks for it", nil, nil, sim.Yes},
	})
}

// A worker has not restarted since it got its destination.
func TestAdviseRepositoryRestarts_Decisions(t *testing.T) {
	atRisk := given.All(given.Removed(5), given.SealedOn(1, 2, 5))
	awaitsReturn := func(m *model) { m.awaitedEmptyStarts = nodeList{3} }
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		want   string
	}{
		{"the gate works", nil, nil, "ask `restate-lint whatif"},
		{"data is at risk", atRisk, nil, awaitUngatedPermission},
		{"an earlier step has the round", atRisk, afterStep(actions.ConfigureSnapshots), "as above"},
		{"a node would not start again", atRisk, advised(unrepairable(2)), "stop here"},
		{"the developers were asked", nil,
			both(advised(remedies.RepairDocumentActions("nodes_config")...), afterStep(actions.SaveCachedMetadata)),
			"stop here"},
		{"the log depends on its sequencer", given.Removed(3), nil, "stop here"},
		{"one of three nodes has lost its volume", given.All(threeNodes, lostVolume), awaitsReturn, "moving-the-logs-first"},
		{"the files of the survivors were edited after that loss", given.All(threeNodes, lostVolumeWith(withDestination)),
			awaitsReturn, "moving-the-logs-first"},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, row.fact, row.change)
			if got, _ := m.adviseRepositoryRestarts(actions.RepositoryIsInUse); !strings.Contains(got.String(), row.want) {
				t.Errorf("adviseRepositoryRestarts() = %q, want %q in it", got, row.want)
			}
		})
	}
}

func TestVaryConfigureSnapshots_Decisions(t *testing.T) {
	for _, row := range []struct {
		name string
		fact given.Fact
		want string
	}{
		{"no worker has a destination", given.NoRepository, "no other cluster"},
		{"the release has a default interval", given.All(given.NoRepository, given.Release("1.8.2")), "durability-mode"},
		{"one lacks the destination", given.OtherDestination(2, "null"), "destination of the other workers"},
		{"one has another destination", given.OtherDestination(2, "s3://other"), "N2 needs the same"},
		{"two destinations are equally common", given.Destinations("s3://a", "s3://a", "s3://b", "s3://b", "null"),
			"Keep a repository"},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, row.fact, nil).status
			got := NewPlan(status, remedies.Goal{Actions: RepositoryActions(status)}).Steps[0].FullInstruction()
			if !strings.Contains(got, row.want) {
				t.Errorf("the instruction is %q, want %q in it", got, row.want)
			}
		})
	}
}

func TestCatalog_GivesSnapshotsEnoughTime(t *testing.T) {
	for _, entry := range catalog {
		command := string(entry.command)
		if strings.Contains(command, "snapshots create") && !strings.HasSuffix(command, SnapshotTimeoutOption) {
			t.Errorf("action %s has the command %q, want it to end with %s", entry.kind, command, SnapshotTimeoutOption)
		}
	}
}

func TestMayReturnWithoutDestination_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		want   bool
	}{
		{"the repository is new", withDestination, nil, true},
		{"the repository is in use", given.All(withDestination, given.TrimPoint(100)), nil, false},
		{"a step has covered the node", withDestination, afterStep(actions.ConfigureSnapshots), false},
		{"no repository", given.NoRepository, nil, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, lostVolumeWith(row.fact), row.change)
			if got := m.mayReturnWithoutDestination(nodeList{3}); got != row.want {
				t.Errorf("mayReturnWithoutDestination(N3) = %t, want %t", got, row.want)
			}
		})
	}
}

func TestWarnOfKills_Decisions(t *testing.T) {
	halfway := given.OtherDestination(2, "null")
	for _, row := range []struct {
		name string
		fact given.Fact
		want bool
	}{
		{"no log was trimmed", halfway, false},
		{"the log was trimmed", given.All(halfway, given.TrimPoint(100)), true},
		{"a snapshot allows a trim at any time", given.All(halfway, given.Snapshot(800)), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, row.fact, nil)
			if got := m.warnOfKills(); strings.Contains(got, "already trimmed") != row.want {
				t.Errorf("warnOfKills() = %q, want trimmed records in it: %t", got, row.want)
			}
		})
	}
}

func TestAdviseRepositoryRestarts_KeepsTheOnlyReplicasRunning(t *testing.T) {
	trimmedBeyondSnapshot := given.All(given.TrimPoint(100), given.Snapshot(50))
	advice, _ := modelOf(t, trimmedBeyondSnapshot, nil).adviseRepositoryRestarts(actions.RepositoryIsShared)
	if !strings.Contains(advice.String(), "stop here") {
		t.Errorf("adviseRepositoryRestarts() = %q, want it to stop before any restart", advice)
	}
}

func TestAdviseRepositoryRestarts_WarnsOfOutage(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want bool
	}{
		"all nodes are up":     {nil, false},
		"another node is down": {given.Down(3), true},
	} {
		t.Run(name, func(t *testing.T) {
			advice, _ := modelOf(t, given.All(given.Removed(5), given.SealedOn(1, 2, 5), row.fact), nil).adviseRepositoryRestarts(actions.RepositoryIsShared)
			if got := strings.Contains(advice.String(), "can cause an outage"); got != row.want {
				t.Errorf("adviseRepositoryRestarts() = %q, want a warning of an outage: %t", advice, row.want)
			}
		})
	}
}
