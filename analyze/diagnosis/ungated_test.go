package diagnosis_test

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/cluster"
)

func TestIsClearCut_Decisions(t *testing.T) {
	type restart = diagnosis.UngatedRestart
	for _, row := range []struct {
		name   string
		change func(*restart)
		want   bool
	}{
		{"nothing to judge", func(*restart) {}, true},
		{"an obstacle", func(r *restart) { r.Obstacles = []health.Reason{{}} }, false},
		{"a pending step", func(r *restart) { r.PendingSteps = []actions.Step{{}} }, false},
		{"an unverifiable step", func(r *restart) { r.UnverifiableSteps = []actions.Step{{}} }, false},
		{"a stalled replica", func(r *restart) { r.Stalled = []health.Replica{{}} }, false},
		{"a possible outage", func(r *restart) { r.Price.Outage = sim.Unknown }, false},
		{"a spare that cannot take over", func(r *restart) { r.Price.UnreadySpares = []health.Replica{{}} }, false},
		{"a leaving node", func(r *restart) { r.LeavingNodes = []cluster.NodeID{4} }, false},
		{"a branch", func(r *restart) { r.Step.Branch = actions.DiskLost }, false},
		{"only a check asks for the restart", func(r *restart) { r.Step.IsUngated = false }, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := &restart{Step: actions.Step{IsUngated: true}}
			row.change(r)
			if got := r.IsClearCut(); got != row.want {
				t.Errorf("IsClearCut() = %t, want %t", got, row.want)
			}
		})
	}
}
