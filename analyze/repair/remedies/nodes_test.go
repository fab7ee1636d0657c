package remedies

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

// actionsFor returns the actions for all conditions of the cluster that fact describes.
func actionsFor(t *testing.T, fact given.Fact) (list actions.List) {
	t.Helper()
	anyOrder := func(_, _ actions.Action) int { return 0 }
	for _, goal := range ForConditions(health.Assess(given.Cluster(t, fact)), anyOrder) {
		list = append(list, goal.Actions...)
	}
	return list
}

// A node that does not come back needs the same fallback whether or not its stop is proved. Unless a
// row says otherwise, the open segment has two copies on N1, N2 and N3.
func TestForConditions_FallbackForLostDisks_Decisions(t *testing.T) {
	oneCopy := given.OpenSegment(cluster.Replication{Node: 1}, 1, 2, 5)
	drained := given.All(given.Storage("read-only", 5), given.Metadata("standby", 5))
	for _, row := range []struct {
		name   string
		fact   given.Fact
		lost   []int
		action actions.Kind
		want   bool
	}{
		{"the other members can seal the log", nil, []int{3}, actions.ReplaceLostNode, true},
		{"so no node has to start empty", nil, []int{3}, actions.RecreateLostNode, false},
		{"too few members are left", nil, []int{2, 3}, actions.RecreateLostNode, true},
		{"a new node would not help then", nil, []int{2, 3}, actions.ReplaceLostNode, false},
		{"the metadata quorum is lost", nil, []int{2, 3, 4}, actions.CopyDataDirs, true},
		{"nothing can be reconfigured then", nil, []int{2, 3, 4}, actions.RecreateLostNode, false},
		{"no seal needs a drained node", drained, []int{5}, actions.RecreateLostNode, false},
		{"its removal goes on", drained, []int{5}, actions.ContinueRemoval, true},
		{"a seal needs the drained node", given.All(drained, oneCopy), []int{5}, actions.RecreateLostNode, true},
		{"its removal has to wait", given.All(drained, oneCopy), []int{5}, actions.ContinueRemoval, false},
	} {
		for name, lose := range map[string]func(...int) given.Fact{"killed": given.Down, "host off": given.HostOff} {
			t.Run(row.name+"/"+name, func(t *testing.T) {
				if got := actionsFor(t, given.All(row.fact, lose(row.lost...))).Has(row.action); got != row.want {
					t.Errorf("the actions include %s: %t, want %t", row.action, got, row.want)
				}
			})
		}
	}
}
