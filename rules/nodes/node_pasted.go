package nodes

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/rules/internal/advice"
)

// reportPastedDataLoss checks a capture that has pasted restatectl output in place of the metadata.
// It reports a finding for each node whose storage state in that output is data-loss.
//
// The output does not show which records such a node held. So the finding suggests no repair, and
// only asks the operator to export the metadata.
func reportPastedDataLoss(pass *diagnosis.Pass) {
	for _, node := range pass.Capture.Pasted.NodesWithLostData() {
		pass.ReportAs(lint.Predicate{One: "lost its log data", Many: "lost their log data"}, lint.Finding{
			Subject:  lint.Subject{Node: &node.ID},
			Observed: fmt.Sprintf("storage state %s", node.StorageState),
			Expected: "a log server with its data",
			Why: "Every segment with the node in its nodeset has lost a copy. " +
				"The node's log server refuses to start.",
			Pos:     node.StorageStatePos,
			Actions: advice.ExportMetadata(pass.Snapshot),
		})
	}
}

// reportPastedDownNodes reports the nodes that pasted restatectl output shows as offline or dead,
// if there is no nodes configuration with which the health of the cluster could be assessed.
func reportPastedDownNodes(pass *diagnosis.Pass) {
	capture := pass.Capture
	if capture.Pasted == nil || capture.Nodes != nil || capture.Record != nil {
		return
	}
	for _, observation := range capture.ReportedDown() {
		id := observation.Target.ID
		pass.ReportAs(lint.Predicate{One: "is down or unreachable", Many: "are down or unreachable"}, lint.Finding{
			Subject:  lint.Subject{Node: &id},
			Observed: string(observation.State),
			Expected: "a node that is up",
			Why:      "Pasted output does not show whether the cluster is available without the node.",
			Pos:      observation.Pos(),
			Actions: actions.List{{
				Kind: actions.Recapture,
				Do: message.New(
					"Take a full capture on a node, and run `restate-lint check` on it. " +
						"Do not restart any node until then."),
				Command: message.Verbatim("restate-lint capture | sh").RedirectTo("capture.tar"),
			}},
		})
	}
}
