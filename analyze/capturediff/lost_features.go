package capturediff

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

// addLostFeatures adds a finding to d if the cluster lost features. No rule can report that, because
// a single capture does not show it.
func addLostFeatures(d *statediff.Difference, before, after *snapshots.Snapshot) {
	hasStoredNodes := func(s *snapshots.Snapshot) bool {
		return s.IsFullyCaptured(documents.NodesConfig) && !s.IsFromCache(documents.NodesConfig)
	}
	if d.IdentityWarning != "" || !hasStoredNodes(before) || !hasStoredNodes(after) {
		return
	}
	if f := lostFeaturesFinding(before.Nodes, after.Nodes); f != nil {
		change := statediff.FindingChange{Kind: statediff.FindingNew, Record: statediff.RecordOf(f)}
		d.Findings = slices.Insert(d.Findings, 0, change)
	}
}

// lostFeaturesFinding returns the finding for the cluster features that before has and after lacks,
// or nil if there are none. Both must be nodes configurations from the metadata store of one
// cluster, before being the earlier one.
func lostFeaturesFinding(before, after *snapshots.NodesConfiguration) *lint.Finding {
	kept := slices.Sorted(slices.Values(after.Features))
	lost := lists.Filter(before.Features, func(name string) bool {
		_, found := slices.BinarySearch(kept, name)
		return !found
	})
	if len(lost) == 0 {
		return nil
	}
	f := &lint.Finding{
		Rule: "cluster-features-lost", Severity: lint.Error, Subject: lint.DocumentSubject(documents.NodesConfig, "features"),
		Title:    "The cluster lost " + wording.JoinAnd(lost) + ": requests with an idempotency key can run twice",
		Observed: wording.Count(len(after.Features), "feature"), Expected: "the features of the earlier capture",
		Why: "A node with Restate 1.6 or older erases the features when it joins. " +
			"Deduplication ends when the other nodes restart.",
		Pos: after.FeaturesPos,
		Steps: []actions.Step{{
			Action: actions.NoKnownRepair,
			Do: message.New("Avoid restarting nodes, and stop clients from repeating earlier requests. " +
				"No tested repair is known. Keep all disks and snapshots, " +
				"and ask Restate's developers how to restore the features."),
		}},
	}
	analyze.AssignFingerprints(f)
	return f
}
