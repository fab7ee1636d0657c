package sim

import (
	"testing"
	"time"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence"
)

// The connections of N1 to both its peers closed before a response. That is a fault of N1 only if
// both peers were there to respond.
func TestCommonSourceOfDrops_Decisions(t *testing.T) {
	for name, test := range map[string]struct {
		change func(peer *Node)
		want   int
	}{
		"both peers run":            {func(*Node) {}, 0},
		"a peer is down":            {func(peer *Node) { peer.Running = No }, -1},
		"a peer is unresponsive":    {func(peer *Node) { peer.Running = Unknown }, -1},
		"a peer has just restarted": {func(peer *Node) { peer.recentlyStarted = true }, -1},
	} {
		t.Run(name, func(t *testing.T) {
			e := NewEvidence(testcapture.ReadFile(t, captureDir+"progress/reads-time-out.txtar"))
			for i := range e.NodeStates {
				e.NodeStates[i].Running, e.NodeStates[i].recentlyStarted = Yes, false
				e.observed.nodes[i].droppedConnectionsFrom = nil
			}
			e.observed.nodes[1].droppedConnectionsFrom = []int{0}
			e.observed.nodes[2].droppedConnectionsFrom = []int{0}
			test.change(&e.NodeStates[2])
			if got := e.commonSourceOfDrops(); got != test.want {
				t.Errorf("commonSourceOfDrops() = %d, want %d", got, test.want)
			}
		})
	}
}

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
