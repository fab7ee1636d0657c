package sim

import (
	"slices"
	"testing"
	"time"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

// A log server that has sealed the open segment, or a sequencer in backoff, can stop a log that has
// spare log servers.
func TestToleratedFailures_CountsOnlyForUndisturbedSegment(t *testing.T) {
	c := testcluster.Cluster{Nodes: 5, Logs: 1, Segments: 1}
	for name, disturb := range map[string]func(*ClusterEvidence){
		"undisturbed": func(*ClusterEvidence) {},
		"sealed":      func(e *ClusterEvidence) { e.logState(0).sealedOn = []cluster.NodeID{1} },
		"backoff":     func(e *ClusterEvidence) { e.sequencerInBackoff = map[cluster.LogID]bool{0: true} },
	} {
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS("generated", c.FS(), c.MetadataFiles()...)
			if err != nil {
				t.Fatal(err)
			}
			e := NewEvidence(s)
			disturb(e)
			if got, wantAny := e.Scenarios().ToleratedFailures(0), name == "undisturbed"; (got > 0) != wantAny {
				t.Errorf("ToleratedFailures(log 0) = %d, want more than 0: %t", got, wantAny)
			}
		})
	}
}

// N1 considers both its peers dead, although they served reads. That is a pause of N1 only with
// respect to the nodes that the last view has as alive.
func TestDropTransientVerdicts_NeedsBothNodesAliveAtEnd(t *testing.T) {
	for name, test := range map[string]struct {
		deadAtEnd cluster.NodeID
		want      [2]Tristate // whether N1 considers N2 and N3 alive
	}{
		"all are alive":        {want: [2]Tristate{Yes, Yes}},
		"the observer is dead": {deadAtEnd: 1, want: [2]Tristate{No, No}},
		"a peer is dead":       {deadAtEnd: 3, want: [2]Tristate{Yes, No}},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, captureDir+"progress/reads-time-out.txtar")
			e := NewEvidence(s)
			clear(e.observed.seenAlive)
			for i := range e.NodeStates {
				node := &e.NodeStates[i]
				node.FailureReason, e.links[0][i] = "", link{canConnect: Yes, considersAlive: No}
				s.Live.Node(node.ID).State = evidence.Alive
				if node.ID == test.deadAtEnd {
					s.Live.Node(node.ID).State = evidence.Dead
				}
			}
			e.dropTransientVerdicts()
			if got := [2]Tristate{e.links[0][1].considersAlive, e.links[0][2].considersAlive}; got != test.want {
				t.Errorf("N1 considers N2 and N3 alive: %v, want %v", got, test.want)
			}
		})
	}
}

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

// N1 cannot connect to N2. A link to a node that is down does not count as broken.
func TestHasBrokenLink_ConcernsBothRunningEnds(t *testing.T) {
	for running, want := range map[Tristate][]cluster.NodeID{Yes: {1, 2}, No: nil} {
		e := NewEvidence(readCapture(t, "network/cut-one-node-1-whole"))
		e.connectivity[0][1], e.Node(2).Running = No, running
		got := slices.DeleteFunc([]cluster.NodeID{1, 2, 3, 99}, func(id cluster.NodeID) bool { return !e.hasBrokenLink(id) })
		if !slices.Equal(got, want) {
			t.Errorf("N2 is running: %v. %v have a broken link, want %v", running, got, want)
		}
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
