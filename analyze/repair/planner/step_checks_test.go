package planner

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Each plan starts the nodes that are down, and then takes the action of the row. Unless a row says
// otherwise, the open segment has two copies on N1, N2 and N3.
func TestPlan_ChecksTheStartsThatAStepNeeds_Decisions(t *testing.T) {
	var (
		move     = actions.MoveLogWrites.For(message.Logs(0))
		trim     = actions.TrimLogs.For(message.Args{Logs: []cluster.LogID{0}, Partitions: []cluster.PartitionID{0}})
		lower    = actions.LowerLogReplication.For(message.Args{Replication: cluster.Replication{Node: 1}})
		replace  = actions.ReplaceLostNode.For(message.Nodes(3, 4))
		twoOf4   = given.Nodesets([]int{1, 2, 3, 4})
		snapshot = actions.SnapshotReplicas.For(message.Args{Nodes: nodeList{5}, Partitions: []cluster.PartitionID{0}})
		grown    = given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(0, 0))
	)
	livenessChecks := []actions.Check{actions.StartsSucceeded, actions.NodesAreUp}
	for _, row := range []struct {
		name   string
		fact   given.Fact
		action actions.Action
		want   bool
	}{
		{"a seal that the other members can finish", given.Down(5), move, false},
		{"a seal that needs the started members", given.All(twoOf4, given.Down(3, 4)), move, true},
		{"the same with their hosts off", given.All(twoOf4, given.HostOff(3, 4)), move, true},
		{"a drain that the other members can seal for", given.Down(5), actions.DrainWorker.For(message.Nodes(1)), false},
		{"a drain whose seal needs the started members", needsFourthMember, actions.DrainWorker.For(message.Nodes(1)), true},
		{"a replication whose new segments may select the started node", given.Down(5),
			actions.LowerLogReplication.For(message.Args{Replication: cluster.Replication{Node: 5}}), true},
		{"a new replication, which seals all logs", given.All(twoOf4, given.Down(3, 4)), lower, true},
		{"a trim that needs the started member", given.All(given.SealedOn(1, 5), given.Down(5)), trim, true},
		{"a trim that has a write quorum", given.All(given.SealedOn(1, 2, 5), given.Down(5)), trim, false},
		{"the snapshot that protects against a failed start", given.All(grown, given.Down(5)), snapshot, false},
		{"the fallback for a failed start", given.All(twoOf4, given.Down(3, 4)), replace, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, row.fact, nil).status
			goal := remedies.Goal{Actions: append(remedies.StartActions(status, status.Unresponsive...), row.action)}
			steps := lists.Filter(NewPlan(status, goal).Steps, func(step actions.Step) bool {
				return step.Action == row.action.Kind
			})
			if len(steps) != 1 {
				t.Fatalf("the plan has %d steps for %s, want 1", len(steps), row.action.Kind)
			}
			if got := lists.Overlap(steps[0].Checks, livenessChecks); got != row.want {
				t.Errorf("the step has the checks %q; one is about nodes being up: %t, want %t", steps[0].Checks, got, row.want)
			}
		})
	}
}

// Restate selects a read-write log server for new segments even while it is down.
func TestNeededStarts_SpreadNeedsReturnedMember(t *testing.T) {
	r := run{model: *modelOf(t, given.Down(5), afterStep(actions.StartEmpty, 5))}
	r.done = []doneStep{{before: *modelOf(t, given.Down(5), nil)}}
	spread := queuedAction{Action: actions.UseAllLogServers.For(message.Logs(0))}
	if got, want := r.neededStarts(spread, nil), (nodeList{5}); !slices.Equal(got, want) {
		t.Errorf("neededStarts() = %v, want %v", got, want)
	}
}

// If the start fails, the operator skips the new segment too, so a new leader still needs the members.
func TestNeededStarts_IgnoresEffectsOfSkippedSteps(t *testing.T) {
	status := modelOf(t, needsFourthMember, nil).status
	steps := NewPlan(status,
		remedies.Goal{Actions: append(remedies.StartActions(status, 3, 4), actions.MoveLogWrites.For(message.Logs(0)))},
		remedies.Goal{Stage: remedies.Later, Actions: actions.List{actions.UnpinLeader.For(message.Partitions(0))}},
	).LaterSteps
	if len(steps) != 1 {
		t.Fatalf("the plan has %d later steps, want 1", len(steps))
	}
	if !slices.Contains(steps[0].Checks, actions.StartsSucceeded) {
		t.Errorf("the step has the checks %q, want %s among them", steps[0].Checks, actions.StartsSucceeded)
	}
}

// The operator who has skipped a step must also skip the steps that build on it.
func TestNeededStarts_IncludesThoseOfPrerequisites(t *testing.T) {
	r := run{model: *modelOf(t, given.Down(5), afterStep(actions.StartNodes, 5))}
	r.done = []doneStep{{before: model{neededStarts: nodeList{5}}}}
	move := queuedAction{Action: actions.MoveLogWrites.For(message.Logs(0))}
	if got, want := r.neededStarts(move, []int{0}), (nodeList{5}); !slices.Equal(got, want) {
		t.Errorf("neededStarts() = %v, want %v", got, want)
	}
}

// The steps of a fixed procedure have no preconditions from which a check could be derived.
func TestCatalog_SealAfterStandInChecksThatItIsUp(t *testing.T) {
	action := actions.MoveOffStandIn.For(message.Args{Nodes: nodeList{5}, Logs: []cluster.LogID{0}})
	step := definitionOf(action.Kind).instantiate(modelOf(t, given.Removed(5), nil), &action)
	got := lists.Map(step.Preconditions, func(check actions.Instruction) string { return check.Text.String() })
	if want := "Check that the stand-in is still up."; !slices.Contains(got, want) {
		t.Errorf("the step has the checks %q, want %q among them", got, want)
	}
}

func TestCatalog_EachStartSaysWhatToDoIfItFails(t *testing.T) {
	exempt := []actions.Kind{
		// These declare a start only so that the operator gets the settings for joining the cluster.
		actions.ReactivateWorker, actions.AllowEmptyDisk, actions.SetAsideCorruptData, actions.RestoreMemberAddresses,
		// These go on with a new capture, which shows whether the node is up.
		actions.IdentifyVolume, actions.ReplaceLostNode, actions.ReplaceRestoredNode, actions.AddMetadataAddresses,
		actions.AbandonSnapshots,
		// Peers reject a reused node id at first, so these say to restart the node until it is accepted.
		actions.StartRemovedNode, actions.StartStandIn, actions.RenewGeneration,
	}
	m := modelOf(t, given.Down(5), nil)
	for _, entry := range catalog {
		if entry.starts == noServer || slices.Contains(exempt, entry.kind) {
			continue
		}
		action := entry.kind.For(message.Args{Nodes: nodeList{5}, OtherNodes: nodeList{4}, Text: "text"})
		if got := entry.instantiate(m, &action).Text().Verification; !strings.Contains(got, "If not, read") {
			t.Errorf("action %s has the verification %q, want it to say what to do if the start fails", entry.kind, got)
		}
	}
}
