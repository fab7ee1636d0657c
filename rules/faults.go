package rules

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// forEachNode returns a function for diagnosis.Faults that calls report for each node of the fault. It
// suits the faults of an assessed cluster, whose nodes all have an entry.
func forEachNode(report func(*diagnosis.Pass, *snapshots.Node)) func(*diagnosis.Pass, *health.Condition) {
	return func(pass *diagnosis.Pass, fault *health.Condition) {
		for _, id := range fault.Nodes {
			report(pass, nodeEntry(pass, id))
		}
	}
}

// forEachPartition is like forEachNode, for the faults about the data of partitions.
func forEachPartition(report func(*diagnosis.Pass, *durability.Partition)) func(*diagnosis.Pass, *health.Condition) {
	return func(pass *diagnosis.Pass, fault *health.Condition) {
		for _, id := range fault.Partitions {
			report(pass, pass.Health.Evidence().Durability.Partition(id))
		}
	}
}

// nodeEntry returns the stored entry of a node, or else the one that the nodes have cached, or nil.
func nodeEntry(pass *diagnosis.Pass, id cluster.NodeID) *snapshots.Node {
	return cmp.Or(pass.Snapshot.Nodes.Get(id), pass.Snapshot.EffectiveMetadata().Nodes.Get(id))
}

// hasFault reports whether a node is part of a fault of one of the kinds.
func hasFault(pass *diagnosis.Pass, node *snapshots.Node, kinds ...health.Kind) bool {
	return slices.Contains(pass.Health.NodesWith(kinds...), node.ID)
}

// titleOf returns the sentence of a fault as the title of a finding.
func titleOf(pass *diagnosis.Pass, fault *health.Condition) string {
	return strings.TrimSuffix(pass.Health.Describe(*fault).String(), ".")
}

// capturePos returns the position for a finding about the capture as a whole. It may be zero.
func capturePos(s *snapshots.Snapshot) text.Position {
	switch {
	case len(s.Documents) > 0:
		return lint.DocumentPos(cmp.Or(s.Document(documents.NodesConfig), s.Documents[0]))
	case len(s.Gaps) > 0:
		return text.Position{File: s.Gaps[0].Source}
	case s.Manifest != nil && s.Manifest.Source != nil:
		return s.Manifest.Source.Pos(0, "")
	}
	return text.Position{}
}
