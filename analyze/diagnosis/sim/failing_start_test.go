package sim

import (
	"testing"
	"time"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/evidence"
)

func TestIsFailingToStart_Decisions(t *testing.T) {
	seen := func(edit func(*evidence.Observation)) given.Fact {
		return given.Capture(func(c *evidence.Capture) { edit(&c.Observations.ForTarget(2)[0]) })
	}
	notReady := seen(func(o *evidence.Observation) { o.Reason = evidence.NotReady })
	upForASecond := seen(func(o *evidence.Observation) { o.Uptime = time.Second })
	dataLoss := given.Storage("data-loss", 2)
	tests := []struct {
		name        string
		fact        given.Fact
		wantRunning Tristate
	}{
		{"read-write, not ready", notReady, Yes},
		{"data-loss, not ready", given.All(dataLoss, notReady), No},
		{"data-loss, up for a second", given.All(dataLoss, upForASecond), No},
		{"data-loss, up for a second, serves a segment", given.All(dataLoss, upForASecond, given.Records(5, 2)), Yes},
		{"data-loss, not ready, no log server", given.All(dataLoss, notReady, given.LacksRole("log-server", 2)), Yes},
		{"data-loss, marked while it was running", dataLoss, Yes},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := NewEvidence(given.Cluster(t, test.fact)).Node(2).Running; got != test.wantRunning {
				t.Errorf("N2.Running = %v, want %v", got, test.wantRunning)
			}
		})
	}
}
