package nodes

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// NodeIDReused reports that a node's id was given to another server, or its generation went
// backwards.
var NodeIDReused = &lint.Rule{
	ID:        lint.RuleNodeIDReused,
	Severity:  lint.Error,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	WithModel: diagnosis.Checks{Run: checkNodeIDReused},
}

func checkNodeIDReused(pass *diagnosis.Pass) {
	checker := &generationChecker{
		pass:      pass,
		trimAll:   retire.TrimAction(pass.Snapshot),
		highest:   make(map[cluster.NodeID]uint32),
		ahead:     make(map[cluster.NodeID]lint.Finding),
		regressed: make(map[cluster.NodeID]bool),
	}
	checker.checkLeaders()
	checker.checkLiveNodes()
	for log := range pass.Snapshot.Logs.All() {
		checker.checkSequencers(log)
	}
	for id, finding := range checker.ahead {
		if checker.regressed[id] || pass.Capture.Observations.RestartedDuringCapture(id) {
			continue
		}
		if pass.Require(!pass.Capture.ChangedDuringCapture(documents.NodesConfig), documents.NodesConfig) {
			pass.Report(finding)
		}
	}
}

// A generationChecker finds references to node generations that are newer than the registered ones,
// or that decrease within a log.
type generationChecker struct {
	pass *diagnosis.Pass
	// trimAll is the action that trims all logs. In any old segment, the id may refer to the earlier
	// server, whose copies the present server may lack.
	trimAll actions.Action
	// highest maps a node to the highest generation seen so far, if that is newer than the registered
	// generation.
	highest map[cluster.NodeID]uint32
	// ahead holds the finding for each generation in highest. These findings are not reported yet.
	ahead map[cluster.NodeID]lint.Finding
	// regressed is the set of nodes that were reported for a decreasing generation.
	regressed map[cluster.NodeID]bool
	// lastSequenced maps a node to the last segment seen so far of which it was the sequencer.
	lastSequenced cluster.IDMap[cluster.NodeID, segmentRef]
}

type segmentRef struct {
	log   *snapshots.Log
	index int
}

// recordIfAhead stores the given generation in c.highest if it is newer than both the node's
// generation in the nodes configuration and every one seen so far. It reports whether the
// generation needs a finding.
func (c *generationChecker) recordIfAhead(generation cluster.GenerationalNodeID) bool {
	node := c.pass.Snapshot.Nodes.Get(generation.ID)
	if node == nil || node.Removed {
		return false
	}
	registered := node.Generation.Generation
	if generation.Generation <= registered || generation.Generation <= c.highest[generation.ID] {
		return false
	}
	c.highest[generation.ID] = generation.Generation
	return c.pass.Require(registered > 0, documents.NodesConfig)
}

func (c *generationChecker) checkLeaders() {
	for _, epoch := range c.pass.Snapshot.Epochs {
		if leader := epoch.Leader; leader != nil && c.recordIfAhead(leader.Node) {
			role := fmt.Sprint("leader of partition ", epoch.Partition)
			c.ahead[leader.Node.ID] = generationAheadFinding(c.pass.Snapshot.Nodes, leader.Node, role, leader.Pos)
		}
	}
}

func (c *generationChecker) checkLiveNodes() {
	if c.pass.Capture.Live == nil {
		return
	}
	for _, reported := range c.pass.Capture.Live.Nodes {
		generation := cluster.GenerationalNodeID{ID: reported.ID, Generation: reported.Generation}
		if c.recordIfAhead(generation) {
			const role = "generation in the live state"
			c.ahead[generation.ID] = generationAheadFinding(c.pass.Snapshot.Nodes, generation, role, reported.Pos())
		}
	}
}

// checkSequencers compares the sequencer of each segment with its registration, and with the
// previous segment of log that the same node sequenced.
func (c *generationChecker) checkSequencers(log *snapshots.Log) {
	for i := range log.Segments {
		if log.Segments[i].Placement == nil {
			c.pass.Require(!log.Segments[i].IsUndecodable(), documents.BifrostConfig)
			continue
		}
		sequencer := log.Segments[i].Sequencer
		if c.recordIfAhead(sequencer) {
			c.ahead[sequencer.ID] = c.sequencerAheadFinding(log, i)
		}
		previous := c.lastSequenced.Get(sequencer.ID)
		c.lastSequenced.Set(sequencer.ID, segmentRef{log, i})
		if previous.log == log && log.Segments[previous.index].Sequencer.Generation > sequencer.Generation {
			c.reportRegression(log, previous.index, i)
		}
	}
}

// sequencerAheadFinding returns the finding for log.Segments[i], whose sequencer has a newer
// generation than the nodes configuration records for that node.
func (c *generationChecker) sequencerAheadFinding(log *snapshots.Log, i int) lint.Finding {
	role := fmt.Sprintf("sequencer of log %d, segment %d", log.ID, log.Segments[i].Index)
	finding := generationAheadFinding(c.pass.Snapshot.Nodes, log.Segments[i].Sequencer, role, log.SequencerPos(i))
	if !log.IsOpen(i) && c.pass.Health.Basis == health.Observed && len(c.pass.Health.StoreDefects) == 0 {
		finding.Actions = append(finding.Actions, c.trimAll)
	}
	return finding
}

// reportRegression reports a generationRegressionFinding, at most once for each registered node.
func (c *generationChecker) reportRegression(log *snapshots.Log, earlier, later int) {
	nodes := c.pass.Snapshot.Nodes
	id := log.Segments[later].Sequencer.ID
	if c.regressed[id] || nodes.Class(id) != cluster.Registered {
		return
	}
	c.regressed[id] = true
	finding := generationRegressionFinding(log, earlier, later, nodes.Get(id))
	finding.Actions = actions.List{c.trimAll}
	c.pass.Report(finding)
}

// generationRegressionFinding returns the finding for a node whose generation decreases within one
// log. The node is the sequencer of both log.Segments[earlier] and log.Segments[later], and has a
// lower generation in the second.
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
		Title: node.String() +
			" seems to reuse its id: it was removed and came back, or the nodes configuration is outdated",
		Observed: fmt.Sprintf("%v as the %s", generation, role),
		Expected: fmt.Sprintf("at most %v", node.Generation),
		Why: "Other metadata has a higher generation (restart counter) for this id, so peers may reject the node. " +
			"A restart during the capture looks the same, and is harmless.",
		Pos:      pos,
		Evidence: lint.EvidenceAt(node.Pos, "%v is registered as %v", node.ID, node.Generation),
		Actions:  actions.List{advice.RecaptureNodes},
	}
}
