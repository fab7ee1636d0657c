package nodes

import (
	"cmp"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// hasFault reports whether a node is part of a fault of one of the kinds.
func hasFault(pass *diagnosis.Pass, node *snapshots.Node, kinds ...health.Kind) bool {
	return slices.Contains(pass.Health.NodesWith(kinds...), node.ID)
}

// capturePos returns the position for a finding about the capture as a whole. It may be zero.
func capturePos(capture *evidence.Capture) text.Position {
	switch {
	case len(capture.Documents) > 0:
		return lint.DocumentPos(cmp.Or(capture.Document(documents.NodesConfig), capture.Documents[0]))
	case len(capture.Gaps) > 0:
		return text.Position{File: capture.Gaps[0].Source}
	case capture.Record != nil && capture.Record.Source != nil:
		return capture.Record.Source.Pos(0, "")
	}
	return text.Position{}
}

// rollingRestartSuffix returns the end of a sentence that asks to restart nodes one at a time, or
// "" for a single node.
func rollingRestartSuffix(nodes []*snapshots.Node) string {
	return wording.Plural(len(nodes), "", ", one at a time")
}
