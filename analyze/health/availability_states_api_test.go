package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/health"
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

func TestAssess_EveryUnknownStateHasAReason(t *testing.T) {
	unknown := 0
	gray, network := testpath.Captures("health/gray/*.txtar"), testpath.Captures("health/network/*.txtar")
	for _, s := range testcapture.FindAll(t, gray, network) {
		st := health.Assess(s)
		check := func(part string, id any, explains func(health.UnknownReason) bool) {
			unknown++
			i := slices.IndexFunc(st.UnknownReasons, explains)
			if i < 0 {
				t.Errorf("%s: %s %v is unknown, want a reason for it among %v", s.Name, part, id, st.UnknownReasons)
				return
			}
			if reason := st.UnknownReasons[i].Reason.String(); strings.Contains(reason, "{") {
				t.Errorf("%s: the reason for %s %v is %q, want no placeholder in it", s.Name, part, id, reason)
			}
		}
		if st.IsAssessed() && st.Metadata.State == health.Unknown {
			check("the metadata", "quorum", func(r health.UnknownReason) bool { return r.Metadata })
		}
		for _, id := range st.Logs.Unknown {
			check("log", id, func(r health.UnknownReason) bool { return slices.Contains(r.Logs, id) })
		}
		for _, id := range st.Partitions.Unknown {
			check("partition", id, func(r health.UnknownReason) bool { return slices.Contains(r.Partitions, id) })
		}
	}
	if unknown == 0 {
		t.Error("no capture has an unknown state")
	}
}
