package inspect

import (
	"cmp"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// ForEachNode returns a function for diagnosis.Faults that calls report for each node of the fault.
// The node is the result of NodeEntry, and so is never nil.
func ForEachNode(report func(*diagnosis.Pass, *snapshots.Node)) func(*diagnosis.Pass, *health.Condition) {
	return func(pass *diagnosis.Pass, fault *health.Condition) {
		for _, id := range fault.Nodes {
			report(pass, NodeEntry(pass, id))
		}
	}
}

// NodeEntry returns the entry of the given node in the stored nodes configuration, or else in the
// copy that the nodes have cached.
//
// A referenced node can be missing from both, because the SQL table "nodes" omits removed nodes,
// and the nodes configuration may be unavailable during an outage. NodeEntry then returns a
// placeholder that contains only the id and the position CapturePos. It never returns nil.
func NodeEntry(pass *diagnosis.Pass, id cluster.NodeID) *snapshots.Node {
	if node := cmp.Or(pass.Snapshot.Nodes.Get(id), pass.Snapshot.EffectiveMetadata().Nodes.Get(id)); node != nil {
		return node
	}
	return snapshots.NewNode(id, CapturePos(pass.Capture))
}

// CapturePos returns the position for a finding about the capture as a whole. It may be zero.
func CapturePos(capture *evidence.Capture) text.Position {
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

// RequireAssessment marks the rule as undecided, for lack of the nodes configuration, if the health
// of the cluster could not be assessed.
func RequireAssessment(pass *diagnosis.Pass) {
	pass.Require(pass.Health.IsAssessed(), documents.NodesConfig)
}

// TitleOf returns the sentence of a fault as the title of a finding.
func TitleOf(pass *diagnosis.Pass, fault *health.Condition) string {
	return strings.TrimSuffix(pass.Health.Describe(*fault).String(), ".")
}
