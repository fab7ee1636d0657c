package health_test

import (
	"fmt"
	"testing"
	"time"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

// Partition 0 of a healthy cluster loses its leader. It is never reported as available, and its
// state is unknown for as long as its replicas may still be starting.
func TestAssess_PartitionWithoutActiveLeader(t *testing.T) {
	for _, c := range []struct {
		uptime time.Duration
		status cluster.ReplayStatus
		want   health.State
	}{
		{3 * time.Second, cluster.ReplayStarting, health.Unknown},
		{3 * time.Second, cluster.ReplayCatchingUp, health.Unknown},
		{3 * time.Second, cluster.ReplayActive, health.Unknown},
		{time.Hour, cluster.ReplayStarting, health.Unavailable},
		{time.Hour, cluster.ReplayActive, health.Unavailable},
	} {
		t.Run(fmt.Sprintf("%s after %v", c.status, c.uptime), func(t *testing.T) {
			s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
			for i := range s.Observations {
				if s.Observations[i].Uptime > 0 {
					s.Observations[i].Uptime = c.uptime
				}
			}
			replicas := s.Live.ProcessorsOf(0)
			for i := range replicas {
				replica := &replicas[i]
				replica.EffectiveMode, replica.ReplayStatus, replica.IdleDuration = cluster.Follower, c.status, 0
			}
			st := health.Assess(s)
			if got := st.Partitions.State(0); got != c.want {
				t.Errorf("partition 0 is %s, want %s: %s", got, c.want, facts.ConditionTexts(st))
			}
			if st.Service != health.ServiceUnknown && st.Service != health.Outage {
				t.Errorf("service is %s, want unknown or an outage", st.Service)
			}
		})
	}
}
