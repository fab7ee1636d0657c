package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// An endingRow is a state with the goals of its check, and the actions of the plan that ends early.
// want is nil if the plan must not end early.
type endingRow struct {
	name   string
	fact   given.Fact
	change change
	goals  []remedies.Goal
	want   actionKinds
}

// needsRound is a cluster with a removed N5 in a sealed segment, and without a snapshot repository.
var needsRound = given.All(given.Removed(5), given.SealedOn(1, 2, 5), given.NoRepository)

// silentWhileDown removes the settings of the nodes that refuse connections.
var silentWhileDown = given.Capture(func(c *evidence.Capture) {
	c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool {
		return slices.ContainsFunc(c.Observations, func(o evidence.Observation) bool {
			return o.Target.ID == s.Node && o.Reason == evidence.ConnectionRefused
		})
	})
})

// repairing returns one goal of the stage Repair for each of list.
func repairing(list ...actions.Action) []remedies.Goal {
	return lists.Map(list, func(action actions.Action) remedies.Goal {
		return remedies.Goal{Actions: actions.List{action}}
	})
}

func later(action actions.Action) remedies.Goal {
	return remedies.Goal{Actions: actions.List{action}, Stage: remedies.Later}
}

func withLogStores(stores durability.LogStores) change {
	return func(m *model) { m.status.Evidence().Durability.LogStores = stores }
}

func kindsOfSteps(plan *Plan) actionKinds {
	return lists.Map(slices.Concat(plan.Steps, plan.LaterSteps), func(s actions.Step) actions.Kind { return s.Action })
}

func checkEndings(t *testing.T, common given.Fact, edit change, rows []endingRow) {
	t.Helper()
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(common, row.fact, silentWhileDown), edit)
			if row.change != nil {
				row.change(m)
			}
			whole := NewPlan(m.status, row.goals...)
			var got actionKinds
			if part := whole.UpToNextCapture(); part != whole {
				got = kindsOfSteps(part)
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("UpToNextCapture() of %v has the actions %v, want %v", kindsOfSteps(whole), got, row.want)
			}
		})
	}
}

// N4 is down, unless the row says otherwise, and the cluster serves.
func TestUpToNextCapture_DecisionsAfterStarts(t *testing.T) {
	var (
		start    = actions.StartNodes.For(message.Nodes(4))
		replace  = actions.ReplaceLostNode.For(message.Nodes(4))
		trim     = actions.Action{Kind: actions.TrimLogs}
		snapshot = actions.Action{Kind: actions.CreateMissingSnapshots}
		round    = actions.Action{Kind: actions.ConfigureSnapshots}
		revive   = actions.StartRemovedNode.For(message.Nodes(5))
		usual    = repairing(start, trim)
		ends     = actionKinds{actions.StartNodes, actions.CheckAgain}
		loglets  = map[cluster.NodeID][]cluster.LogletID{2: {0}}
	)
	checkEndings(t, given.All(needsRound, given.Down(4)), nil, []endingRow{
		{"a round and a trim follow", nil, nil, usual, ends},
		{"only a trim follows", withDestination, nil, usual, ends},
		{"only a round follows", nil, nil, repairing(start, round), ends},
		{"a fork follows", nil, nil, repairing(start, revive), ends},
		{"the node is starting", nil, nil, repairing(actions.AwaitStartup.For(message.Nodes(4)), trim),
			actionKinds{actions.AwaitStartup, actions.CheckAgain}},
		{"the node may never return", nil, nil, repairing(start, replace, revive),
			actionKinds{actions.StartNodes, actions.ReplaceLostNode, actions.CheckAgain}},
		{"an urgent step follows", nil, nil, repairing(start, actions.RejoinMetadataStore.For(message.Nodes(2)), trim),
			actionKinds{actions.StartNodes, actions.RejoinMetadataStore, actions.CheckAgain}},
		{"a warning needs the first snapshots", nil, nil, append(repairing(start, round), later(snapshot)), ends},

		{"nothing follows", nil, nil, repairing(start), nil},
		{"only a warning needs the trim", nil, nil, append(repairing(start), later(trim)), nil},
		{"no step starts the node", nil, nil, repairing(trim), nil},

		{"a log store is damaged", nil, withLogStores(durability.LogStores{Damaged: loglets}), usual, nil},
		{"a log store may have been emptied", nil, withLogStores(durability.LogStores{PossiblyEmptied: loglets}), usual, nil},
		{"a log store is short", nil, withLogStores(durability.LogStores{Short: loglets}), usual, nil},
		{"a log store is damaged, and no trim follows", nil, withLogStores(durability.LogStores{Damaged: loglets}),
			repairing(start, round), ends},

		{"an error needs snapshots", nil, nil, repairing(start, snapshot), nil},
		{"a warning needs snapshots, and one exists", given.Snapshot(800), nil,
			append(repairing(start, round), later(snapshot)), nil},
		{"a warning needs snapshots, and the log was trimmed", given.TrimPoint(50), nil,
			append(repairing(start, round), later(snapshot)), nil},

		{"no repair is known for something", nil, nil,
			repairing(start, trim, actions.NoKnownRepair.Described("Records are lost.")), nil},

		{"the node is provisioning", given.Storage("provisioning", 4), nil, usual, nil},
		{"another server has its address", given.SameAddress(3, 4), nil, usual, nil},
		{"a server that has not joined has its address", nil, nil,
			repairing(actions.StopUnjoinedServer.For(message.Nodes(4)), start, trim), nil},
		{"a start is unsafe", nil, withCondition(health.StartUnsafe, 4), usual, nil},
		{"an empty start has begun", nil, nil, repairing(start, actions.KeepStopped.For(message.Nodes(3)), trim), nil},
	})
}

// Partitions are unavailable, and the trim needs a round.
func TestUpToNextCapture_DecisionsInOutage(t *testing.T) {
	// The goal of an outage: the plan does not take its actions for those that can wait.
	ofOutage := func(list ...actions.Action) []remedies.Goal {
		return []remedies.Goal{{Actions: list, Fault: &health.Condition{Kind: health.PartitionsUnavailable}}}
	}
	var (
		restart = actions.RestartNodes.For(message.Nodes(1))
		trim    = actions.Action{Kind: actions.TrimLogs}
		round   = actions.Action{Kind: actions.ConfigureSnapshots}
		wait    = func(kind actions.Kind) []remedies.Goal { return ofOutage(kind.For(message.Partitions(0)), trim) }
		endsAt  = func(kind actions.Kind) actionKinds { return actionKinds{kind, actions.CheckAgain} }
		loglets = map[cluster.NodeID][]cluster.LogletID{2: {0}}
	)
	checkEndings(t, needsRound, withService(health.Outage), []endingRow{
		{"a restart may end the outage", nil, nil, ofOutage(restart, trim), endsAt(actions.RestartNodes)},
		{"a start may end it", given.Down(4), nil, ofOutage(actions.StartNodes.For(message.Nodes(4)), trim),
			endsAt(actions.StartNodes)},
		{"a step waits for new leaders", nil, nil, wait(actions.AwaitNewLeaders), endsAt(actions.AwaitNewLeaders)},
		{"a step waits for a migration", nil, nil, wait(actions.AwaitMigration), endsAt(actions.AwaitMigration)},
		{"a step waits for a replay", nil, nil, wait(actions.AwaitReplay), endsAt(actions.AwaitReplay)},

		{"no earlier step may end it", nil, nil, ofOutage(trim), nil},
		{"the trim needs no round", withDestination, nil, ofOutage(restart, trim), nil},
		{"a fork follows a start", given.Down(4), nil,
			ofOutage(actions.StartNodes.For(message.Nodes(4)), actions.StartRemovedNode.For(message.Nodes(5))), nil},
		{"the round is for snapshots that end it", nil, nil,
			ofOutage(actions.RejoinMetadataStore.For(message.Nodes(2)), actions.Action{Kind: actions.RecallDrainedWorker},
				actions.Action{Kind: actions.CreateMissingSnapshots}), nil},
		{"a log server was drained", nil, nil, ofOutage(restart, actions.DrainLogServer.For(message.Nodes(4)),
			actions.Action{Kind: actions.MoveLogWrites}, trim), nil},
		{"a log server has started empty", given.All(given.Storage("provisioning", 4), given.Down(4)), nil,
			ofOutage(actions.RecreateLostNode.For(message.Nodes(4)), trim), nil},
		{"a log store is damaged", nil, withLogStores(durability.LogStores{Damaged: loglets}), ofOutage(restart, trim), nil},
		{"no repair is known for something", nil, nil, ofOutage(restart, round,
			actions.Action{Kind: actions.NoKnownRepair, Do: message.New("Do not start N3."), Risk: actions.RiskCommand}), nil},
		{"the node to start is provisioning", given.All(given.Storage("provisioning", 4), given.Down(4)), nil,
			ofOutage(actions.StartNodes.For(message.Nodes(4)), trim), nil},
	})
}

// The plans of the tables above cannot isolate these states: other conditions hold in them too.
func TestMayBeForgotten_Decisions(t *testing.T) {
	trim := &placedStep{Step: actions.Step{Action: actions.TrimLogs}}
	for _, row := range []struct {
		name   string
		change change
		want   bool
	}{
		{"no step has changed a log server", nil, false},
		{"a log server has started empty", afterStep(actions.StartEmpty, 3), true},
		{"a log server was drained", afterStep(actions.DrainLogServer, 3), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := modelOf(t, needsRound, row.change).mayBeForgotten(trim); got != row.want {
				t.Errorf("mayBeForgotten(trim) = %t, want %t", got, row.want)
			}
		})
	}
}

func TestHasBegunEmptyStart_Decisions(t *testing.T) {
	for kind, want := range map[actions.Kind]bool{
		actions.StartNodes:         false,
		actions.KeepStopped:        true,
		actions.InspectVolume:      true,
		actions.MarkDataLoss:       true,
		actions.AllowEmptyDisk:     true,
		actions.SnapshotForStandIn: true,
		actions.StartStandIn:       true,
	} {
		t.Run(string(kind), func(t *testing.T) {
			r := run{model: *modelOf(t, needsRound, nil)}
			r.apply(queuedAction{Action: kind.For(message.Nodes(3)), follows: noStep}, nil)
			if got := r.hasBegunEmptyStart(); got != want {
				t.Errorf("hasBegunEmptyStart() = %t, want %t", got, want)
			}
		})
	}
}
