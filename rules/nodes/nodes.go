package nodes

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
)

// hasFault reports whether the health assessment lists the node under a fault of one of the given
// kinds.
func hasFault(pass *diagnosis.Pass, node *snapshots.Node, kinds ...health.Kind) bool {
	return slices.Contains(pass.Health.NodesWith(kinds...), node.ID)
}

// rollingRestartSuffix returns the end of a sentence that asks to restart nodes one at a time, or
// "" for a single node.
func rollingRestartSuffix(nodes []*snapshots.Node) string {
	return wording.Plural(len(nodes), "", ", one at a time")
}
