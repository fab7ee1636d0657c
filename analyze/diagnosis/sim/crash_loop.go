package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
)

// A crash loop is suspected if a node has at least crashLoopMinRestarts more generations than its
// peers, and its processes seem to have lived for less than crashLoopMaxUptime on average.
// Generations have no timestamps, so the uptime of the peers stands in for the time in which they
// were used. That is too short if the peers have restarted, or have replaced older nodes.
const (
	crashLoopMinRestarts = 5
	crashLoopMaxUptime   = time.Minute
)

// suspectCrashLoops sets Node.RestartsOften for the nodes that may exit soon after each start. A
// single restart during the capture is not enough, because the previous process may have run for
// days.
func (e *ClusterEvidence) suspectCrashLoops() {
	uptime := make(map[cluster.NodeID]time.Duration)
	generationAtStart := make(map[cluster.NodeID]uint32)
	generationAtEnd := make(map[cluster.NodeID]uint32)
	for i := range e.Capture.Observations {
		observation := &e.Capture.Observations[i]
		id := observation.Target.ID
		uptime[id] = max(uptime[id], observation.Uptime)
		if observation.AtCaptureEnd {
			generationAtEnd[id] = max(generationAtEnd[id], observation.Target.Generation)
		} else {
			generationAtStart[id] = max(generationAtStart[id], observation.Target.Generation)
		}
	}
	for i := range e.Capture.Observations {
		observation := &e.Capture.Observations[i]
		id := observation.Target.ID
		generation := observation.Target.Generation
		wasSuperseded := generation > 0 && generation < generationAtEnd[id]
		restartedRepeatedly := generationAtEnd[id] > generationAtStart[id]+1
		exitedSoon := restartedRepeatedly || isWithin(observation.Uptime, crashLoopMaxUptime)
		if node := e.Node(id); node != nil && wasSuperseded && exitedSoon {
			node.RestartsOften = true
		}
	}
	e.suspectFrequentlyRestarted(uptime)
}

// suspectFrequentlyRestarted marks the nodes that used many more generations than their peers in a
// short time. uptime has the longest observed uptime of each node.
func (e *ClusterEvidence) suspectFrequentlyRestarted(uptime map[cluster.NodeID]time.Duration) {
	neverRestarted := func(n Node) bool { return n.Generation.Generation == 1 && uptime[n.ID] > 0 }
	if len(e.NodeStates) > maxNodesForLinkMatrix || !slices.ContainsFunc(e.NodeStates, neverRestarted) {
		return
	}
	generationAlone := e.generationsAlone()
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		// maxima over the running peers
		var peerGeneration uint32
		var peerUptime time.Duration
		for j := range e.NodeStates {
			if other := &e.NodeStates[j]; j != i && uptime[other.ID] > 0 {
				peerGeneration = max(peerGeneration, other.Generation.Generation)
				peerUptime = max(peerUptime, uptime[other.ID])
			}
		}
		extraRestarts := int(node.Generation.Generation) - int(max(peerGeneration, generationAlone[node.ID]))
		// a node that has run for longer than all its peers made its restarts before they started
		isYoung := uptime[node.ID] < min(peerUptime, crashLoopMaxUptime)
		restartsOften := extraRestarts >= crashLoopMinRestarts &&
			peerUptime/time.Duration(extraRestarts) < crashLoopMaxUptime
		if isYoung && restartsOften {
			node.RestartsOften = true
		}
	}
}

// generationsAlone returns, for each node, the highest generation at which it opened a segment with
// only itself in the nodeset. Restarts up to that generation may predate all other nodes.
func (e *ClusterEvidence) generationsAlone() map[cluster.NodeID]uint32 {
	generations := make(map[cluster.NodeID]uint32)
	for log := range e.Capture.EffectiveMetadata().Logs.All() {
		for i := range log.Segments {
			placement := log.Segments[i].Placement
			sequencer := log.Segments[i].Sequencer
			if placement != nil && len(placement.Nodeset) == 1 && placement.Nodeset[0] == sequencer.ID {
				generations[sequencer.ID] = max(generations[sequencer.ID], sequencer.Generation)
			}
		}
	}
	return generations
}
