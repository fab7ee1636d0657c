package sim

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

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
