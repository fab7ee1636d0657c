package remedies

import (
	"slices"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// The leader is far behind its follower, and the capture has no samples.
func TestRestoreLeaders_Decisions(t *testing.T) {
	idleFor := func(idle time.Duration) given.Fact {
		return given.Capture(func(c *evidence.Capture) {
			c.Live.Processors[0].IdleDuration, c.Live.Processors[0].ReportTime = idle, c.Live.Time
			c.Live.Processors[1].LastAppliedLSN = 500_000
		})
	}
	logsError := given.Capture(func(c *evidence.Capture) {
		c.UnresolvedErrors = []serverlog.Message{{Kind: serverlog.ProcessorFailed, Process: new(serverlog.Process)}}
	})
	for name, row := range map[string]struct {
		fact given.Fact
		want actions.Kind
	}{
		"it applies records":    {idleFor(time.Millisecond), actions.AwaitReplay},
		"it applies no records": {idleFor(time.Minute), actions.RestartNodes},
		"it logs an error":      {given.All(idleFor(time.Millisecond), logsError), actions.FixReplicaError},
	} {
		t.Run(name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, row.fact))
			list := newTriage(status, nil).restoreLeaders([]cluster.PartitionID{0})
			if got := kindsOf(list); !slices.Equal(got, actionKinds{row.want}) {
				t.Errorf("restoreLeaders(0) = %v, want %s", got, row.want)
			}
		})
	}
}
