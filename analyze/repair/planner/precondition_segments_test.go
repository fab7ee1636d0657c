package planner

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestReplicasShowTheirData_Decisions(t *testing.T) {
	restarted := given.Capture(func(c *evidence.Capture) {
		for i := range c.Live.Processors {
			p := &c.Live.Processors[i]
			p.Node.Generation++
			p.EffectiveMode, p.ReplayStatus = cluster.Follower, cluster.ReplayStarting
			p.LastAppliedLSN, p.DurableLSN, p.ArchivedLSN = 0, 0, 0
		}
	})
	checkPrecondition(t, replicasShowTheirData, message.Args{}, "", []preconditionRow{
		{"trimmed", given.TrimPoint(50), nil, sim.Yes},
		{"trimmed, log awaits its seal", given.All(given.TrimPoint(50), restarted), nil, sim.No},
		{"complete log awaits its seal", restarted, nil, sim.Yes},
	})
}

func TestLocalSegmentsAreTrimmed_Decisions(t *testing.T) {
	checkPrecondition(t, localSegmentsAreTrimmed, message.Args{}, actions.MoveLogWrites, []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"local segment", given.LocalSegment, nil, sim.No},
		{"local segment, trimmed", given.LocalSegment, afterTrim, sim.Yes},
	})
}

func TestLogsAreTrimmed_Decisions(t *testing.T) {
	checkPrecondition(t, logsAreTrimmed, message.Logs(0), actions.TrimLogs, []preconditionRow{
		{"trimmed", nil, afterTrim, sim.Yes},
		{"not trimmed", nil, nil, sim.No},
		{"sealed again", nil, both(afterTrim, afterMove), sim.No},
	})
}

func TestSealPreconditions_Decisions(t *testing.T) {
	seal := definitionOf(actions.MoveLogWrites)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		fails  *precondition
	}{
		{"one member down", given.Down(3), nil, nil},
		{"two members down", given.Down(2, 3), nil, logsCanBeSealed},
		{"two members down, one started", given.Down(2, 3), afterStep(actions.StartNodes, 2), nil},
		{"no metadata quorum", given.Down(3, 4, 5), nil, metadataIsWritable},
		{"the hosts of a majority are off", given.HostOff(3, 4, 5), nil, metadataIsWritable},
		{"a local log was left", nil, withCondition(health.LocalLogsLeft), localLogsAreInPlace},
		{"a replica is ahead of the log", given.FollowerAheadOfLog, nil, logsAreComplete},
		{"one log server is left", given.Storage("read-only", 2, 3, 4, 5), nil, segmentCanBePlaced},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := seal.firstFailed(modelOf(t, row.fact, row.change), message.Logs(0)); got != row.fails {
				t.Errorf("firstFailed(log 0) = precondition %d, want %d (-1 is none)",
					slices.Index(seal.requires, got), slices.Index(seal.requires, row.fails))
			}
		})
	}
}

// needsFourthMember is a log that serves, but cannot be sealed until N3 or N4 is back.
var needsFourthMember = given.All(given.Nodesets([]int{1, 2, 3, 4}), given.Down(3, 4))

func TestSealCanFinish_Decisions(t *testing.T) {
	checkPrecondition(t, sealCanFinish, message.Args{}, actions.StartNodes, []preconditionRow{
		{"one of four members down", given.All(given.Nodesets([]int{1, 2, 3, 4}), given.Down(4)), nil, sim.Yes},
		{"two of four down", needsFourthMember, nil, sim.No},
		{"two of four down, one started", needsFourthMember, afterStep(actions.StartNodes, 3), sim.Yes},
		{"the log has stopped already", given.Down(2, 3), nil, sim.Yes},
	})
}

func TestDrainCanFollow_Decisions(t *testing.T) {
	leaves := func(m *model) { m.leaving = nodeList{1} }
	checkPrecondition(t, drainCanFollow, message.Logs(7), actions.StartNodes, []preconditionRow{
		{"N1 leaves", nil, leaves, sim.Yes},
		{"N1 leaves, and another log cannot be sealed", needsFourthMember, leaves, sim.No},
		{"N1 is drained already", given.All(needsFourthMember, given.Storage("read-only", 1)), leaves, sim.Yes},
		{"no node leaves", needsFourthMember, nil, sim.Yes},
	})
}

func TestSealGuards_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		fact   given.Fact
		action actions.Action
		want   sim.Tristate
	}{
		{"the restart of a worker", nil, actions.RestartWithChange.For(message.Nodes(1)), sim.No},
		{"the restart of any node", nil, actions.RestartWithChange.For(message.Args{}), sim.No},
		{"the restart of a node without partitions", given.LacksRole("worker", 5),
			actions.RestartWithChange.For(message.Nodes(5)), sim.Yes},
		{"the repair of a missing member", nil, actions.SetAdvertisedHost.For(message.Nodes(4)), sim.Yes},
		{"the restart after which a server is a missing member again", nil,
			actions.RestoreNodeName.For(message.Args{Nodes: nodeList{5}, OtherNodes: nodeList{4}}), sim.Yes},
		{"the repair of another node", given.Down(5), actions.SetAdvertisedHost.For(message.Nodes(5)), sim.No},
		{"an unfreeze of the log's partition", nil, actions.UnfreezeLeadership.For(message.Partitions(0)), sim.No},
		{"the same after the log has stopped", given.Down(2), actions.UnfreezePlacement.For(message.Partitions(0)), sim.No},
		{"an unfreeze of another partition", nil, actions.UnfreezeLeadership.For(message.Partitions(1)), sim.Yes},
		{"a stop of all workers for another partition", nil, actions.AbandonSnapshots.For(message.Partitions(1)), sim.No},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(needsFourthMember, row.fact), nil)
			holds := func(guard *precondition) bool { return guard.holds(m, row.action.Args) == sim.Yes }
			if got := yesIf(lists.All(definitionOf(row.action.Kind).sealGuards(), holds)); got != row.want {
				t.Errorf("the guards hold: %v, want %v", got, row.want)
			}
		})
	}
}

func TestMembersAreObserved_Decisions(t *testing.T) {
	checkPrecondition(t, membersAreObserved, message.Logs(0), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"only metadata", given.OnlyMetadata, nil, sim.Unknown},
		{"logs not captured", given.Without(given.LogsFile), nil, sim.Unknown},
	})
}

func TestTrimHasWriteQuorums_Decisions(t *testing.T) {
	down := given.All(given.SealedOn(1, 5), given.Down(5))
	acrossZones := given.All(given.SealedOn(1, 5), given.Location("eu.a", 1), given.Location("eu.b", 5),
		given.Capture(func(c *evidence.Capture) {
			c.Logs.Get(0).Segments[0].Placement.Replication = cluster.Replication{Zone: 2}
		}))
	checkPrecondition(t, trimHasWriteQuorums, message.Logs(0), "", []preconditionRow{
		{"both members run", given.SealedOn(1, 5), nil, sim.Yes},
		{"one down", down, nil, sim.No},
		{"one down, started", down, afterStep(actions.StartNodes, 5), sim.Yes},
		{"one cannot return", given.All(given.SealedOn(1, 5), given.Removed(5)), nil, sim.Yes},
		{"members in two zones", acrossZones, nil, sim.Yes},
		{"members in one zone", given.All(acrossZones, given.Location("eu.a", 5)), nil, sim.No},
		{"the member in the other zone cannot return", given.All(acrossZones, given.Removed(5)), nil, sim.Yes},
		{"members in one zone, one disabled",
			given.All(acrossZones, given.Location("eu.a", 5), given.Storage(cluster.StorageDisabled, 5)), nil, sim.No},
	})
}

func TestSnapshotsCanCoverLogs_Decisions(t *testing.T) {
	absent := given.All(given.SealedOn(4, 5), given.Removed(4, 5))
	stuck := given.All(absent, given.ReplicasBehind)
	checkPrecondition(t, snapshotsCanCoverLogs, message.Logs(0), "", []preconditionRow{
		{"replicas are past the records of absent nodes", absent, nil, sim.Yes},
		{"replicas wait", stuck, nil, sim.No},
		{"replicas wait, a member returned", stuck, afterStep(actions.StartNodes, 4), sim.Yes},
	})
}

func TestTakenIDsAreUnreferenced_Decisions(t *testing.T) {
	checkPrecondition(t, takenIDsAreUnreferenced, message.Nodes(3), actions.TrimLogs, []preconditionRow{
		{"the member lost its role", given.LacksRole("log-server", 3), nil, sim.Yes},
		{"id taken", idTaken(3), nil, sim.No},
		{"id taken, moved and trimmed", idTaken(3), both(afterMove, afterTrim), sim.Yes},
	})
	checkPrecondition(t, takenIDsAreUnreferenced, message.Nodes(3), "", []preconditionRow{
		{"id taken, trimmed, but still in the open segment", idTaken(3), afterTrim, sim.No},
	})
}

// During a network partition, the status can find that a seal cannot finish although the log is not
// known to accept writes.
func TestReplaceLostNode_AddsNoNodeWhileSealCannotFinish(t *testing.T) {
	for _, row := range []struct {
		name     string
		change   change
		addsNode bool
	}{
		{"a node is down", nil, true},
		{"a seal needs that node", withCondition(health.CannotSeal, 5), false},
	} {
		t.Run(row.name, func(t *testing.T) {
			step := FirstStep(modelOf(t, given.Down(5), row.change).status, actions.ReplaceLostNode.For(message.Nodes(5)))
			if got := strings.Contains(step.Do.String(), "add a new node"); got != row.addsNode {
				t.Errorf("%q adds a node: %t, want %t", step.Do, got, row.addsNode)
			}
		})
	}
}

// A drained node is otherwise on its way out, and is not started again.
func TestCannotSeal_StartsDrainedMembers(t *testing.T) {
	drained := given.All(given.Storage("read-only", 4, 5), given.Worker("draining", 4, 5), given.Metadata("standby", 4, 5))
	status := modelOf(t, given.All(given.Nodesets([]int{1, 2, 4, 5}), drained, given.Down(4, 5)), nil).status
	first := Steps(status)[0]
	if first.Action != actions.StartNodes {
		t.Errorf("step 1 is %s, want %s", first.Action, actions.StartNodes)
	}
}
