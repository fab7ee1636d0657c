package planner

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

// The first row of each table for a precondition is allowed. Each other row changes one fact of it,
// or of the row that its name begins with. The comment on each precondition gives the behavior of
// Restate behind it.

// A change alters the model of a captured cluster. It may be nil.
type change func(*model)

type nodeList = []cluster.NodeID

func modelOf(t *testing.T, fact given.Fact, edit change) *model {
	t.Helper()
	m := capturedModel(health.Assess(given.Cluster(t, fact)))
	if edit != nil {
		edit(&m)
	}
	return &m
}

func both(first, second change) change { return func(m *model) { first(m); second(m) } }

func afterAction(action actions.Action) change { return func(m *model) { *m = m.after(&action) } }

func afterStep(kind actions.Kind, ids ...cluster.NodeID) change {
	return afterAction(kind.For(message.Nodes(ids...)))
}

func withCondition(kind health.Kind, ids ...cluster.NodeID) change {
	return func(m *model) {
		condition := health.Condition{Kind: kind, Nodes: ids, Partitions: []cluster.PartitionID{0}}
		m.status.Conditions = append(m.status.Conditions, condition)
		if kind.IsImpairment() {
			m.status.Impaired = append(m.status.Impaired, ids...)
		}
	}
}

func withService(service health.Service) change { return func(m *model) { m.status.Service = service } }

func diskGone(id cluster.NodeID) change { return func(m *model) { m.lostDisks = nodeList{id} } }

// idTaken registers a node that has never been a log server under the id of a former one.
func idTaken(id int) given.Fact {
	return given.All(given.LacksRole("log-server", id), given.Storage("provisioning", id))
}

var (
	afterTrim   = afterStep(actions.TrimLogs)
	afterMove   = afterAction(actions.MoveLogWrites.For(message.Logs(0)))
	notAssessed = given.Setting("cluster-name", "other")
	// onRetainedVolume is N5 on the volume of the removed N4, where it cannot start.
	onRetainedVolume = given.All(given.Removed(4), given.Storage("provisioning", 5), given.Down(5))
)

// A preconditionRow is a state, with the answer of a precondition in it.
type preconditionRow struct {
	name   string
	fact   given.Fact
	change change
	want   sim.Tristate
}

// checkPrecondition tests p for a step with args, in a subtest for each row. Unless remedy is
// empty, that action must be offered wherever p fails.
func checkPrecondition(t *testing.T, p *precondition, args message.Args, remedy actions.Kind, rows []preconditionRow) {
	t.Helper()
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, row.fact, row.change)
			got := p.holds(m, args)
			if got != row.want {
				t.Fatalf("holds() = %v, want %v", got, row.want)
			}
			if got == sim.No && remedy != "" {
				if offered := p.remedy(m, args); !offered.Has(remedy) {
					t.Errorf("remedy() = %v, want %s in it", kindsOf(offered), remedy)
				}
			}
			if got == sim.Unknown {
				if checks := (&definition{requires: requires(p)}).checks(m, args); len(checks) != 1 {
					t.Errorf("checks() = %v, want one check for the operator", checks)
				}
			}
		})
	}
}
