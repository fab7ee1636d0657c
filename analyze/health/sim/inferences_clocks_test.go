package sim

import (
	"testing"
	"time"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

func TestHasLoggedClockOffset_ConcernsWriterAndPeer(t *testing.T) {
	logged := func(kind serverlog.Kind, writer, peer cluster.NodeID) serverlog.Message {
		m := serverlog.Message{Kind: kind, Process: new(serverlog.Process)}
		m.Process.Node.ID, m.Peer.ID = writer, peer
		return m
	}
	e := &ClusterEvidence{Capture: evidence.FromMetadata(new(snapshots.Snapshot))}
	e.Capture.ServerLogs = []*serverlog.Log{{Messages: []serverlog.Message{
		logged(serverlog.PeerClockAhead, 1, 2), logged(serverlog.PeerDead, 1, 3),
	}}}
	for id, want := range map[cluster.NodeID]bool{1: true, 2: true, 3: false} {
		if got := e.hasLoggedClockOffset(id); got != want {
			t.Errorf("hasLoggedClockOffset(%v) = %t, want %t", id, got, want)
		}
	}
}

func TestEstimateClockLead_UnknownWithoutLiveState(t *testing.T) {
	e := &ClusterEvidence{Capture: evidence.FromMetadata(new(snapshots.Snapshot))}
	lead, known := e.estimateClockLead(1)
	if known {
		t.Error("estimateClockLead(N1) reports a known lead, want unknown")
	}
	if lead != 0 {
		t.Errorf("estimateClockLead(N1) = %v, want 0", lead)
	}
}

func TestShowsClockOffset_Decisions(t *testing.T) {
	now := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	recentRequest := given.All(given.Records(1, 1),
		given.Capture(func(c *evidence.Capture) { c.Live.Loglets[0].LastRequestTime = now }))
	for _, row := range []struct {
		name        string
		lead        time.Duration // of the status of N1
		fact        given.Fact
		missesPeers bool
		want        bool
	}{
		{"ahead", 2 * time.Second, nil, false, true},
		{"ahead of a late status, but not of that peer's log server", 2 * time.Second, given.All(given.Records(1, 2),
			given.Capture(func(c *evidence.Capture) { c.Live.Loglets[0].LastRequestTime = now.Add(2 * time.Second) })),
			false, false},
		{"ahead of peers that it considers dead", 2 * time.Second, nil, true, false},
		{"far ahead of peers that it considers dead", time.Minute, nil, true, true},
		{"as late as on a busy machine", -3 * time.Second, nil, false, false},
		{"behind", -time.Minute, nil, false, true},
		{"late, but its log server is on time", -time.Minute, recentRequest, false, false},
		{"late, and considers its peers dead", -time.Minute, nil, true, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, row.fact)
			e := NewEvidence(capture)
			capture.Live.Processors[0].ReportTime, capture.Live.Processors[1].ReportTime = now.Add(row.lead), now
			for i, observation := range capture.Observations {
				if row.missesPeers && observation.Target.ID != 1 {
					capture.Observations[i].State = evidence.Dead
				}
			}
			if got := e.showsClockOffset(1); got != row.want {
				t.Errorf("showsClockOffset(N1) = %t, want %t", got, row.want)
			}
		})
	}
}
