package statediff

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An OlderDocument is a document whose version is lower in the later state. Restate only raises
// versions, so the export is outdated, or the metadata store was restored from a backup.
type OlderDocument struct {
	Kind   documents.Kind  `json:"kind"`
	Before cluster.Version `json:"before"`
	After  cluster.Version `json:"after"`
}

// IsDiscontinuous reports whether the later state cannot have evolved from the earlier one: it is
// that of another cluster, a document is older, or logs have vanished.
func (d *Difference) IsDiscontinuous() bool {
	return d.IdentityWarning != "" || len(d.OlderDocuments) > 0 || d.LogsVanished
}

// warnings returns the sentences that say why the two states may not describe the same cluster, or
// the same servers, in the order of time.
func (d *Difference) warnings() []string {
	var warnings []string
	if d.IdentityWarning != "" {
		warnings = append(warnings, d.IdentityWarning)
	}
	for _, older := range d.OlderDocuments {
		warning := fmt.Sprintf("%s went back from version %d to %d.", older.Kind, older.Before, older.After)
		warnings = append(warnings, warning)
	}
	if len(d.OlderDocuments) > 0 {
		warnings = append(warnings,
			"This is an older export, and resolves nothing. Export again, unless the metadata store was restored.")
	}
	for _, id := range d.ReplacedNodes {
		warnings = append(warnings, fmt.Sprintf("%v has another name or a lower generation. "+
			"If a new server reused its id, that server lacks the older records.", id))
	}
	return warnings
}

// identityWarning returns a warning if the cluster fingerprints differ or, without both
// fingerprints, the names do. A cluster never changes its fingerprint, but a server that starts on
// an empty volume creates a new cluster. It returns "" if nothing indicates a different cluster.
func identityWarning(earlier, later *State) string {
	before, after := earlier.Facts[analyze.WholeCluster], later.Facts[analyze.WholeCluster]
	oldFingerprint, newFingerprint := before["fingerprint"].Text, after["fingerprint"].Text
	hasFingerprints := oldFingerprint != "" && newFingerprint != ""
	switch {
	case !hasFingerprints && isRenamed(before, after):
		return "This is a different cluster: the cluster name differs."
	case !hasFingerprints || isSameFingerprint(oldFingerprint, newFingerprint):
		return ""
	case later.hasNoServices() && !earlier.hasNoServices():
		return "This is a new, empty cluster. Do not delete the old volume: it holds the data of the old cluster."
	}
	return "This is a different cluster: the cluster fingerprint differs."
}

// hasNoServices reports whether the state proves that no service is registered.
func (state *State) hasNoServices() bool {
	return state.Facts.IsComplete("service") && !state.hasFact("service", "deployment")
}

// isRenamed reports whether an entity has a name in both states, and the names differ.
func isRenamed(before, after analyze.Facts) bool {
	oldName, newName := before["name"].Text, after["name"].Text
	return oldName != "" && newName != "" && oldName != newName
}

// isSameFingerprint reports whether two printed cluster fingerprints are equal as 64-bit floats, to
// which jq and yq may round them. The remaining 53 random bits still tell clusters apart.
func isSameFingerprint(a, b string) bool {
	first, isFirstValid := cluster.ParseFingerprint(a)
	second, isSecondValid := cluster.ParseFingerprint(b)
	if !isFirstValid || !isSecondValid { // redacted
		return a == b
	}
	return float64(first) == float64(second)
}

// olderDocuments returns the documents whose versions fell.
func olderDocuments(before, after Versions) []OlderDocument {
	var older []OlderDocument
	for _, document := range []OlderDocument{
		{documents.NodesConfig, before.Nodes, after.Nodes},
		{documents.BifrostConfig, before.Logs, after.Logs},
	} {
		if document.After != 0 && document.After < document.Before {
			older = append(older, document)
		}
	}
	return older
}

// isFromOlderDocument reports whether the event is an artifact of an older document. For example, a
// node that was removed seems to join.
func (d *Difference) isFromOlderDocument(e Event) bool {
	return slices.ContainsFunc(d.OlderDocuments, func(older OlderDocument) bool {
		if older.Kind == documents.NodesConfig {
			return e.Kind == "node" && e.Fact != "liveness"
		}
		return e.Kind == "log"
	})
}

// replacedNodes returns the log servers whose ids belong to other servers in the later state, in
// ascending order. A server that changes its name gets a new id, and its generation never falls.
func replacedNodes(before, after *State) []cluster.NodeID {
	var replaced []cluster.NodeID
	for entity, was := range before.Facts {
		if entity.Kind != "node" || cluster.StorageState(was["storage"].Text).IsProvisioning() {
			continue
		}
		now := after.Facts[entity]
		generation := now["generation"].Number
		generationFell := generation > 0 && generation < was["generation"].Number
		if generationFell || isRenamed(was, now) {
			replaced = append(replaced, cluster.NodeID(entity.ID))
		}
	}
	slices.Sort(replaced)
	return replaced
}

// absentMemberRules report the segments that reference a removed, disabled or unknown node.
var absentMemberRules = []string{"nodeset-removed-node", "nodeset-unknown-node"}

// IsAboutAbsentMember reports whether r is a finding of absentMemberRules about one node.
func (r Record) IsAboutAbsentMember() bool {
	return r.Subject.Node != nil && slices.Contains(absentMemberRules, r.Rule)
}

// isIDRegisteredAgain reports whether f, a finding of the earlier state, is about a server that was
// absent or was replaced, and whose id is registered in the later state. Restate counts the present
// server as a member of the old segments, and the metadata does not show whether it has their
// records (measured with 1.7.12 and 1.8.1).
func (c *comparer) isIDRegisteredAgain(f *Record) bool {
	if f.Subject.Node == nil {
		return false
	}
	id := *f.Subject.Node
	if _, isReplaced := slices.BinarySearch(c.ReplacedNodes, id); isReplaced {
		return true
	}
	// A disabled node never gave up its id, so enabling it is a repair.
	wasDisabled := cluster.StorageState(c.before.nodeFacts(id)["storage"].Text).HoldsNoData()
	return f.IsAboutAbsentMember() && !wasDisabled && c.after.nodeFacts(id) != nil
}

// withoutTrimmed returns set without the segments that the state shows to be trimmed.
func (state *State) withoutTrimmed(set lint.Set) lint.Set {
	if set.Unit != lint.SegmentUnit || state.untrimmed == nil {
		return set
	}
	return set.Intersect(*state.untrimmed)
}
