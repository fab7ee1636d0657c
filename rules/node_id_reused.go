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
		isAhead := func(run cluster.GenerationalNodeID) bool {
			node := nodes.Get(run.ID)
			if node == nil || node.Removed || run.Generation <= max(node.Generation.Generation, highest[run.ID]) {
				return false
			}
			highest[run.ID] = run.Generation
			return pass.Requires(node.Generation.Generation > 0, documents.NodesConfig)
		}
		for _, epoch := range pass.Snapshot.Epochs {
			if leader := epoch.Leader; leader != nil && isAhead(leader.Node) {
				ahead[leader.Node.ID] = aheadOfConfig(nodes, leader.Node, fmt.Sprint("leader of partition ", epoch.Partition), leader.At)
			}
		}
		for _, said := range cmp.Or(pass.Snapshot.Live, new(snapshots.Live)).Nodes {
			if run := (cluster.GenerationalNodeID{ID: said.ID, Generation: said.Generation}); isAhead(run) {
				ahead[run.ID] = aheadOfConfig(nodes, run, "node that the cluster knows", said.At())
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
					ahead[sequencer.ID] = aheadOfConfig(nodes, sequencer, fmt.Sprintf("sequencer of log %d, segment %d", log.ID, log.Segments[i].Index), log.SequencerAt(i))
				}
				before, again := latest[sequencer.ID]
				latest[sequencer.ID] = i
				if again && log.Segments[before].Sequencer.Generation > sequencer.Generation && !reused[sequencer.ID] && nodes.Class(sequencer.ID) == cluster.Active {
					reused[sequencer.ID] = true
					pass.Report(wentBack(log, before, i, nodes.Get(sequencer.ID)))
				}
			}
		}
		for id, f := range ahead {
			if !reused[id] && !pass.Snapshot.Observations.Restarted(id) {
				pass.Report(f)
			}
		}
	},
})

// wentBack is about two segments of a log that name a node in the wrong order.
func wentBack(log *snapshots.Log, earlier, later int, node *snapshots.Node) lint.Finding {
	before, after := log.Segments[earlier].Sequencer, log.Segments[later].Sequencer
	return lint.Finding{
		Subject:  subjectNode(node),
		Phrase:   fmt.Sprintf("counts its starts anew: log %d knows %v, and %v after it", log.ID, before, after),
		Observed: fmt.Sprintf("%v, then %v as sequencers of one log", before, after),
		Expected: "a number of starts that only grows",
		Why:      "Two processes can pass for this node. Somebody restored an old nodes configuration, or gave the id to a second machine.",
		At:       log.SequencerAt(later),
		Related: []lint.Related{
			{Message: fmt.Sprintf("an earlier segment names %v", before), At: log.SequencerAt(earlier)},
			{Message: fmt.Sprintf("%v is registered as %v", node.ID, node.Generation), At: node.GenerationAt},
		},
		Steps: []lint.Step{
			{Command: remediation.DrainLogServer.Command(message.Nodes(node.ID))},
			{Do: say("Join again under a new node name once nothing names {}.", node.ID)},
		},
	}
}

// aheadOfConfig is about a generation that a node has not reached, and what names it first.
func aheadOfConfig(nodes *snapshots.NodesConfiguration, run cluster.GenerationalNodeID, as string, at text.Position) lint.Finding {
	node := nodes.Get(run.ID)
	return lint.Finding{
		Subject:  subjectNode(node),
		Phrase:   fmt.Sprintf("was started more often than the nodes configuration knows: %v, not %v", run, node.Generation),
		Observed: fmt.Sprintf("%v as the %s", run, as),
		Expected: fmt.Sprintf("at most %v", node.Generation),
		Why:      "The node restarted while the capture was made. Or somebody restored an old nodes configuration, and two processes can pass for this node.",
		At:       at,
		Related:  lint.See(node.At, "%v is registered as %v", node.ID, node.Generation),
		Steps:    []lint.Step{recapture},
	}
}
