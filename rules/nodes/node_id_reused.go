package nodes

import (
	"cmp"
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// NodeIDReused reports that a node's id was given to another server, or its generation went
// backwards.
var NodeIDReused = &lint.Rule{
	ID:        "node-id-reused",
	Severity:  lint.Error,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	WithModel: diagnosis.Checks{Run: checkNodeIDReused},
}

func checkNodeIDReused(pass *diagnosis.Pass) {
	nodes := pass.Snapshot.Nodes
	highest := make(map[cluster.NodeID]uint32)
	ahead := make(map[cluster.NodeID]lint.Finding)
	// isAhead reports whether generation is newer than the registered one and all seen so far,
	// and records it in highest.
	isAhead := func(generation cluster.GenerationalNodeID) bool {
		node := nodes.Get(generation.ID)
		if node == nil || node.Removed || generation.Generation <= node.Generation.Generation ||
			generation.Generation <= highest[generation.ID] {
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
	for _, reported := range cmp.Or(pass.Capture.Live, new(evidence.LiveState)).Nodes {
		generation := cluster.GenerationalNodeID{ID: reported.ID, Generation: reported.Generation}
		if isAhead(generation) {
			ahead[generation.ID] = generationAheadFinding(nodes, generation,
				"generation in the live state", reported.Pos())
		}
	}
	// Any old segment may mean the earlier server, whose copies the present one may lack.
	trimAll := retire.TrimAction(pass.Snapshot)
	reused := make(map[cluster.NodeID]bool)
	type segmentRef struct {
		log   *snapshots.Log
		index int
	}
	var latest cluster.IDMap[cluster.NodeID, segmentRef] // the last segment that each node sequenced
	for log := range pass.Snapshot.Logs.All() {
		for i := range log.Segments {
			if log.Segments[i].Placement == nil {
				pass.Require(!log.Segments[i].IsUndecodable(), documents.BifrostConfig)
				continue
			}
			sequencer := log.Segments[i].Sequencer
			if isAhead(sequencer) {
				finding := generationAheadFinding(nodes, sequencer,
					fmt.Sprintf("sequencer of log %d, segment %d", log.ID, log.Segments[i].Index), log.SequencerPos(i))
				if !log.IsOpen(i) && pass.Health.Basis == health.Observed && len(pass.Health.StoreDefects) == 0 {
					finding.Actions = append(finding.Actions, trimAll)
				}
				ahead[sequencer.ID] = finding
			}
			before := latest.Get(sequencer.ID)
			latest.Set(sequencer.ID, segmentRef{log, i})
			wentBack := before.log == log && log.Segments[before.index].Sequencer.Generation > sequencer.Generation
			if wentBack && !reused[sequencer.ID] && nodes.Class(sequencer.ID) == cluster.Registered {
				reused[sequencer.ID] = true
				finding := generationRegressionFinding(log, before.index, i, nodes.Get(sequencer.ID))
				finding.Actions = actions.List{trimAll}
				pass.Report(finding)
			}
		}
	}
	for id, finding := range ahead {
		if !reused[id] && !pass.Capture.Observations.RestartedDuringCapture(id) &&
			pass.Require(!pass.Capture.ChangedDuringCapture(documents.NodesConfig), documents.NodesConfig) {
			pass.Report(finding)
		}
	}
}

// generationRegressionFinding returns the finding for a log in which the segment at index later has
// an older generation of node as its sequencer than the segment at index earlier.
func generationRegressionFinding(log *snapshots.Log, earlier, later int, node *snapshots.Node) lint.Finding {
	before := log.Segments[earlier].Sequencer
	after := log.Segments[later].Sequencer
	return lint.Finding{
		Subject: lint.NodeSubject(node),
		Title: node.String() +
			fmt.Sprintf(" went back to a lower generation: log %d references %v, and later %v", log.ID, before, after),
		Observed: fmt.Sprintf("%v, then %v as sequencers of one log", before, after),
		Expected: "a generation that only increases",
		Why: "A stale process may not be fenced off. " +
			"An old nodes configuration was restored, or the id was given to a second machine.",
		Pos: log.SequencerPos(later),
		Evidence: []lint.Evidence{
			{Message: fmt.Sprintf("an earlier segment references %v", before), Pos: log.SequencerPos(earlier)},
			{Message: fmt.Sprintf("%v is registered as %v", node.ID, node.Generation), Pos: node.GenerationPos},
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
		Subject: lint.NodeSubject(node),
		Title: node.String() + fmt.Sprintf(
			" has a generation (restart counter) of %d in the nodes configuration, but other metadata says %d",
			node.Generation.Generation, generation.Generation),
		Observed: fmt.Sprintf("%v as the %s", generation, role),
		Expected: fmt.Sprintf("at most %v", node.Generation),
		Why: "Either the node restarted during the capture, " +
			"or an old nodes configuration was restored and a stale process may not be fenced off.",
		Pos:      pos,
		Evidence: lint.EvidenceAt(node.Pos, "%v is registered as %v", node.ID, node.Generation),
		Actions:  actions.List{advice.RecaptureNodes},
	}
}
