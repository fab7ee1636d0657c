package upgrade

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// requiredDocuments are the documents on which a verdict rests. If one was never requested, it is
// listed as not checked. If its request failed, the verdict cannot be "go".
var requiredDocuments = []documents.Kind{
	documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata, documents.SchemaRegistry,
	documents.LiveNodes, documents.LiveProcessors, documents.LiveConfig,
}

var captureAgainSteps = []remediation.Step{{Do: message.New("Capture the cluster again, and rerun restate-lint upgrade.")}}

// isFailedEvidence reports whether gap is a damaged file, or a required document whose request
// failed or returned only a part.
func (e *evaluator) isFailedEvidence(gap documents.Gap) bool {
	switch {
	case gap.Damaged:
		return true
	case gap.KeyNotFound, gap.CompactEncoding, !slices.Contains(requiredDocuments, gap.Kind):
		return false
	// older nodes lack the table
	case gap.Kind == documents.LiveConfig && !e.oldest.AtLeast(1, 7, 0):
		return false
	}
	return !e.IsFullyCaptured(gap.Kind) && (gap.Cause != "" || e.Document(gap.Kind) != nil && gap.Source != "") ||
		gap.Cause != "" && e.IsFromCache(gap.Kind)
}

// checkEvidence reports as unknown that the capture tried to collect evidence and failed.
func (e *evaluator) checkEvidence() {
	var failed detection
	for _, gap := range e.Gaps {
		if e.isFailedEvidence(gap) {
			failed.add(text.Position{}, "%s", gap)
		}
	}
	if e.Document(documents.LiveConfig) != nil {
		if silent := nodesWithoutLiveSettings(e.Snapshot, func(n *snapshots.Node) bool {
			return n.Release.AtLeast(1, 7, 0) && !e.status.IsUnresponsive(n.ID)
		}); len(silent) > 0 {
			failed.add(text.Position{}, "%s has no rows of %s", documents.LiveConfig, wording.JoinAnd(silent))
		}
	}
	e.reportUnknown(upgradeBlockedID, failed, &gate{
		id: "failed-evidence", steps: captureAgainSteps,
		message: "A part of the capture failed or is damaged, so it may hide a blocker.",
	})
}
