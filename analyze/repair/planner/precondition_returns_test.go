package planner

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

var (
	goneMember  = given.Storage(cluster.StorageGone, 3)
	withoutRole = given.LacksRole(cluster.RoleLogServer, 3)
)

func TestReturnIsSafe_Decisions(t *testing.T) {
	stopped, onlyInSealedSegment := given.All(goneMember, given.Down(3)), given.Nodesets([]int{1, 3}, []int{1, 2})
	guard := func(kind actions.Kind) *precondition { return definitionOf(kind).returnGuard }
	checkPrecondition(t, guard(actions.StartNodes), message.Nodes(3), actions.MoveLogWrites, []preconditionRow{
		{"start, gone", stopped, nil, sim.No},
		{"start, gone, moved", stopped, afterMove, sim.Yes},
		{"start, gone, only in a sealed segment", given.All(stopped, onlyInSealedSegment), nil, sim.Yes},
		{"start, gone, without the role", given.All(stopped, withoutRole), nil, sim.Yes},
		{"start, read-write", given.Down(3), nil, sim.Yes},
	})
	checkPrecondition(t, guard(actions.AddLogServerRole), message.Nodes(3), actions.MoveLogWrites, []preconditionRow{
		{"role, gone", given.All(goneMember, withoutRole), nil, sim.No},
		{"role, gone, moved", given.All(goneMember, withoutRole), afterMove, sim.Yes},
		{"role, read-only", given.All(given.Storage(cluster.StorageReadOnly, 3), withoutRole), nil, sim.Yes},
	})
	checkPrecondition(t, guard(actions.RestartWithChange), message.Nodes(3), actions.MoveLogWrites, []preconditionRow{
		{"restart, gone, answers already", goneMember, nil, sim.Yes},
		{"restart, gone, down", stopped, nil, sim.No},
	})
}

// A new action cannot forget the proof: whatever starts, restarts or repairs a node must fail on a
// member of an open segment that is marked as gone.
func TestCatalog_ProvesEveryReturnOfLogServer(t *testing.T) {
	m := modelOf(t, given.All(goneMember, given.Down(3)), nil)
	args := message.Nodes(3)
	for i := range catalog {
		entry := &catalog[i]
		isRepair := slices.Contains(m.after(new(entry.kind.For(args))).repaired, 3)
		bringsBack := entry.starts != noServer && !entry.starts.isNew() || entry.takesDown == restartsNodes || isRepair
		// An old disk has the records, and a passive step only investigates.
		if !bringsBack || entry.asksForOldDisk() || entry.isPassive {
			continue
		}
		refuses := func(p *precondition) bool {
			return (p == entry.returnGuard || p == emptyStartIsSafe) && p.holds(m, args) == sim.No
		}
		if !slices.ContainsFunc(entry.preconditions(), refuses) {
			t.Errorf("%s brings N3 back without a proof", entry.kind)
		}
	}
}

func TestReturnIsSafe_StartsOnlyTheOtherNodesIfLogsCannotMove(t *testing.T) {
	m := modelOf(t, given.All(goneMember, given.Down(2, 3)), nil)
	guard := definitionOf(actions.StartNodes).returnGuard
	if got := guard.unrepaired(m, message.Nodes(2, 3)); got.Kind != actions.StartNodes || !slices.Equal(got.Args.Nodes, []cluster.NodeID{2}) {
		t.Errorf("the start of N2 and N3 becomes %s of %v, want the start of N2", got.Kind, got.Args.Nodes)
	}
	if got := guard.unrepaired(m, message.Nodes(3)); got.Kind != actions.NoKnownRepair {
		t.Errorf("the start of N3 becomes %s, want %s", got.Kind, actions.NoKnownRepair)
	}
}

func TestRoleNotice_AsksForRestartOfRunningNode(t *testing.T) {
	m := modelOf(t, given.All(withoutRole, goneMember), nil)
	notice := definitionOf(actions.RestoreOldDisk).roleNotice(m, new(actions.RestoreOldDisk.For(message.Nodes(3)))).String()
	if !strings.Contains(notice, "needs a restart") {
		t.Errorf("roleNotice() = %q, want it to ask for a restart", notice)
	}
}

func TestRoleNotice_Decisions(t *testing.T) {
	stopped := given.All(withoutRole, given.Down(3))
	tests := []struct {
		name string
		fact given.Fact
		kind actions.Kind
		want bool
	}{
		{"a stopped member", stopped, actions.StartNodes, true},
		{"a stopped member with the role", given.Down(3), actions.StartNodes, false},
		{"a stopped node in no nodeset", given.All(stopped, given.Nodesets([]int{1, 2})), actions.StartNodes, false},
		{"a stopped member that is gone", given.All(stopped, goneMember), actions.StartNodes, false},
		{"a worker with the id of a member", given.All(stopped, given.Storage(cluster.StorageProvisioning, 3)), actions.StartNodes, false},
		{"the old disk of a member that is gone", given.All(stopped, goneMember), actions.RestoreOldDisk, true},
		{"a disabled member", given.All(withoutRole, given.Storage(cluster.StorageDisabled, 3)), actions.EnableLogServerReads, true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			notice := definitionOf(test.kind).roleNotice(modelOf(t, test.fact, nil), new(test.kind.For(message.Nodes(3)))).String()
			if got := strings.Contains(notice, "log-server"); got != test.want {
				t.Errorf("roleNotice() = %q, want a notice: %t", notice, test.want)
			}
		})
	}
}
