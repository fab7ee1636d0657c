package rules

import (
	"cmp"
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

var _ = register(lint.Rule{
	ID:       "node-id-reused",
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Run: func(pass *lint.Pass) {
		nodes := pass.Snapshot.Nodes
		highest, ahead := make(map[cluster.NodeID]uint32), make(map[cluster.NodeID]lint.Finding)
		isAhead := func(generation cluster.GenerationalNodeID) bool {
			node := nodes.Get(generation.ID)
			if node == nil || node.Removed || generation.Generation <= max(node.Generation.Generation, highest[generation.ID]) {
				return false
			}
			highest[generation.ID] = generation.Generation
			return pass.Require(node.Generation.Generation > 0, documents.NodesConfig)
		}
		for _, epoch := range pass.Snapshot.Epochs {
			if leader := epoch.Leader; leader != nil && isAhead(leader.Node) {
				ahead[leader.Node.ID] = generationAheadFinding(nodes, leader.Node,
					fmt.Sprint("leader of partition ", epoch.Partition), leader.Pos)
			}
		}
		for _, reported := range cmp.Or(pass.Snapshot.Live, new(snapshots.LiveState)).Nodes {
			if generation := (cluster.GenerationalNodeID{ID: reported.ID, Generation: reported.Generation}); isAhead(generation) {
				ahead[generation.ID] = generationAheadFinding(nodes, generation, "node that the cluster knows", reported.Pos())
			}
		}
		reused := make(map[cluster.NodeID]bool)
		for log := range pass.Snapshot.Logs.All() {
			latest := make(map[cluster.NodeID]int) // the last segment that each node sequenced
			for i := range log.Segments {
				if log.Segments[i].Placement == nil {
					continue
				}
				sequencer := log.Segments[i].Sequencer
				if isAhead(sequencer) {
					ahead[sequencer.ID] = generationAheadFinding(nodes, sequencer,
						fmt.Sprintf("sequencer of log %d, segment %d", log.ID, log.Segments[i].Index), log.SequencerPos(i))
				}
				before, again := latest[sequencer.ID]
				latest[sequencer.ID] = i
				if again && log.Segments[before].Sequencer.Generation > sequencer.Generation &&
					!reused[sequencer.ID] && nodes.Class(sequencer.ID) == cluster.Active {
					reused[sequencer.ID] = true
					pass.Report(generationRegressionFinding(log, before, i, nodes.Get(sequencer.ID)))
				}
			}
		}
		for id, f := range ahead {
			if !reused[id] && !pass.Snapshot.Observations.RestartedDuringCapture(id) {
				pass.Report(f)
			}
		}
	},
})

// generationRegressionFinding returns the finding for a log in which the segment at index later has
// an older generation of node as its sequencer than the segment at index earlier.
func generationRegressionFinding(log *snapshots.Log, earlier, later int, node *snapshots.Node) lint.Finding {
	before, after := log.Segments[earlier].Sequencer, log.Segments[later].Sequencer
	return lint.Finding{
		Subject:  nodeSubject(node),
		Phrase:   fmt.Sprintf("counts its starts anew: log %d knows %v, and %v after it", log.ID, before, after),
		Observed: fmt.Sprintf("%v, then %v as sequencers of one log", before, after),
		Expected: "a number of starts that only grows",
		Why:      "Two processes can pass for this node. Somebody restored an old nodes configuration, or gave the id to a second machine.",
		Pos:      log.SequencerPos(later),
		Related: []lint.Related{
			{Message: fmt.Sprintf("an earlier segment names %v", before), Pos: log.SequencerPos(earlier)},
			{Message: fmt.Sprintf("%v is registered as %v", node.ID, node.Generation), Pos: node.GenerationPos},
		},
		Steps: []lint.Step{
			{Command: remediation.DrainLogServer.Command(message.Nodes(node.ID))},
			{Do: message.New("Join again under a new node name once nothing names {}.", node.ID)},
		},
	}
}

// generationAheadFinding returns the finding for a node generation that is newer than the one in
// the nodes configuration. role and pos describe the reference to that generation.
func generationAheadFinding(
	nodes *snapshots.NodesConfiguration, generation cluster.GenerationalNodeID, role string, pos text.Position,
) lint.Finding {
	node := nodes.Get(generation.ID)
	return lint.Finding{
		Subject:  nodeSubject(node),
		Phrase:   fmt.Sprintf("was started more often than the nodes configuration knows: %v, not %v", generation, node.Generation),
		Observed: fmt.Sprintf("%v as the %s", generation, role),
		Expected: fmt.Sprintf("at most %v", node.Generation),
		Why:      "The node restarted while the capture was made. Or somebody restored an old nodes configuration, and two processes can pass for this node.",
		Pos:      pos,
		Related:  lint.RelatedAt(node.Pos, "%v is registered as %v", node.ID, node.Generation),
		Steps:    []lint.Step{recaptureNodesStep},
	}
}
