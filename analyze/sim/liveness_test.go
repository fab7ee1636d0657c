package sim

import (
	"slices"
	"testing"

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
		"":        func(*ClusterEvidence) {},
		"sealed":  func(e *ClusterEvidence) { e.logState(0).sealedOn = []cluster.NodeID{1} },
		"backoff": func(e *ClusterEvidence) { e.sequencerInBackoff = map[cluster.LogID]bool{0: true} },
	} {
		s, err := load.ReadFS("generated", c.FS(), c.MetadataFiles()...)
		if err != nil {
			t.Fatal(err)
		}
		e := NewEvidence(s)
		disturb(e)
		if got := e.Scenarios().ToleratedFailures(0) > 0; got != (name == "") {
			t.Errorf("%q: got %t", name, got)
		}
	}
}

// N1 considers both its peers dead, although they served reads. That is a pause of N1 only with
// respect to the nodes that the last view has as alive.
func TestDropTransientVerdicts_NeedsBothNodesAliveAtEnd(t *testing.T) {
	for failed, want := range map[cluster.NodeID][2]Tristate{0: {Yes, Yes}, 1: {No, No}, 3: {Yes, No}} {
		s := readCapture(t, "progress/reads-time-out")
		e := NewEvidence(s)
		clear(e.observed.seenAlive)
		for i := range e.NodeStates {
			node := &e.NodeStates[i]
			node.FailureReason, e.links[0][i] = "", link{canConnect: Yes, considersAlive: No}
			if s.Live.Node(node.ID).State = evidence.Alive; node.ID == failed {
				s.Live.Node(node.ID).State = evidence.Dead
			}
		}
		e.dropTransientVerdicts()
		if got := [2]Tristate{e.links[0][1].considersAlive, e.links[0][2].considersAlive}; got != want {
			t.Errorf("%v is dead at the end: N1 considers its peers alive: %v, want %v", failed, got, want)
		}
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
		if e.hasLoggedClockOffset(id) != want {
			t.Errorf("%v: got %t", id, !want)
		}
	}
}

func TestEstimateClockLead_UnknownWithoutLiveState(t *testing.T) {
	e := &ClusterEvidence{Capture: evidence.FromMetadata(new(snapshots.Snapshot))}
	if lead, known := e.estimateClockLead(1); known || lead != 0 {
		t.Errorf("got %v, %t", lead, known)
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
