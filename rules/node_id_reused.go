package rules

import (
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

var _ = register(Rule{
	ID:       "node-id-reused",
	Severity: Error,
	Category: Nodes,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.BifrostConfig},
	Run: func(pass *Pass) {
		nodes := pass.Snapshot.Nodes
		ahead := make(map[cluster.NodeID]*aheadOfConfig)
		newer := func(id cluster.GenerationalNodeID, named func() Related) {
			node := nodes.Get(id.ID)
			switch {
			case node == nil || node.Removed || node.Generation.Generation >= id.Generation:
			case node.Generation.Generation == 0:
				pass.Lacks(snapshots.NodesConfig) // it does not say which one
			case ahead[id.ID] == nil || id.Generation > ahead[id.ID].highest.Generation:
				ahead[id.ID] = &aheadOfConfig{id, named()}
			}
		}
		for _, epoch := range pass.Snapshot.Epochs {
			if epoch.Leader != nil {
				newer(epoch.Leader.Node, func() Related {
					return Related{fmt.Sprintf("leader of partition %d", epoch.Partition), epoch.Leader.At}
				})
			}
		}
		if live := pass.Snapshot.Live; live != nil {
			for _, said := range live.Nodes {
				newer(cluster.GenerationalNodeID{ID: said.ID, Generation: said.Generation}, func() Related { return Related{"node that the cluster knows", said.At()} })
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
				newer(sequencer, func() Related {
					return Related{fmt.Sprintf("sequencer of log %d, segment %d", log.ID, log.Segments[i].Index), log.SequencerAt(i)}
				})
				before, again := latest[sequencer.ID]
				latest[sequencer.ID] = i
				if again && log.Segments[before].Sequencer.Generation > sequencer.Generation && !reused[sequencer.ID] && nodes.Class(sequencer.ID) == cluster.Active {
					reused[sequencer.ID] = true
					pass.Report(wentBack(log, before, i, nodes.Get(sequencer.ID)))
				}
			}
		}
		for id, a := range ahead {
			if !reused[id] && !pass.Snapshot.Sights.Restarted(id) {
				pass.Report(a.finding(nodes.Get(id)))
			}
		}
	},
})

// wentBack is about two segments of a log that name a node in the wrong order.
func wentBack(log *snapshots.Log, earlier, later int, node *snapshots.Node) Finding {
	before, after := log.Segments[earlier].Sequencer, log.Segments[later].Sequencer
	return Finding{
		Subject:  subjectNode(node),
		Says:     fmt.Sprintf("counts its starts anew: log %d knows %v, and %v after it", log.ID, before, after),
		Observed: fmt.Sprintf("%v, then %v as sequencers of one log", before, after),
		Expected: "a number of starts that only grows",
		Why:      "Two processes can pass for this node. Somebody restored an old nodes configuration, or gave the id to a second machine.",
		At:       log.SequencerAt(later),
		Related: []Related{
			{Message: fmt.Sprintf("an earlier segment names %v", before), At: log.SequencerAt(earlier)},
			{Message: fmt.Sprintf("%v is registered as %v", node.ID, node.Generation), At: node.GenerationAt},
		},
		Steps: []Step{
			{Command: fmt.Sprintf("restatectl nodes set-storage-state --nodes %v --storage-state read-only", node.ID)},
			{Do: "Join again under a new node name once nothing names " + node.ID.String() + "."},
		},
	}
}

// aheadOfConfig is the highest generation of a node that it has not reached, and what names it first.
type aheadOfConfig struct {
	highest cluster.GenerationalNodeID
	named   Related
}

func (a *aheadOfConfig) finding(node *snapshots.Node) Finding {
	return Finding{
		Subject:  subjectNode(node),
		Says:     fmt.Sprintf("was started more often than the nodes configuration knows: %v, not %v", a.highest, node.Generation),
		Observed: fmt.Sprintf("%v as the %s", a.highest, a.named.Message),
		Expected: fmt.Sprintf("at most %v", node.Generation),
		Why:      "The node restarted while the capture was made. Or somebody restored an old nodes configuration, and two processes can pass for this node.",
		At:       a.named.At,
		Related:  []Related{{Message: fmt.Sprintf("%v is registered as %v", node.ID, node.Generation), At: node.At}},
		Steps:    []Step{recapture},
	}
}
