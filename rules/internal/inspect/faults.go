package inspect

import (
	"cmp"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// ForEachNode returns a function for diagnosis.Faults that calls report for each node of the fault.
// It suits the faults of an assessed cluster, whose nodes all have an entry.
func ForEachNode(report func(*diagnosis.Pass, *snapshots.Node)) func(*diagnosis.Pass, *health.Condition) {
	return func(pass *diagnosis.Pass, fault *health.Condition) {
		for _, id := range fault.Nodes {
			report(pass, NodeEntry(pass, id))
		}
	}
}

// NodeEntry returns the stored entry of a node, or else the one that the nodes have cached, or nil.
func NodeEntry(pass *diagnosis.Pass, id cluster.NodeID) *snapshots.Node {
	return cmp.Or(pass.Snapshot.Nodes.Get(id), pass.Snapshot.EffectiveMetadata().Nodes.Get(id))
}

// TitleOf returns the sentence of a fault as the title of a finding.
func TitleOf(pass *diagnosis.Pass, fault *health.Condition) string {
	return strings.TrimSuffix(pass.Health.Describe(*fault).String(), ".")
}
