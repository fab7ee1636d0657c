package statediff

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// FeaturesFact is the fact of the cluster that lists its features, separated by spaces.
const FeaturesFact = "features"

// FeaturesLostRule is the rule id of the finding that Compare reports if a cluster lost features. A
// single capture does not show the loss, so no State has that finding.
const FeaturesLostRule = "cluster-features-lost"

// addFeatures adds FeaturesFact to the state. It does nothing unless s contains the complete nodes
// configuration from the metadata store, as opposed to a node's cached copy.
func (state *State) addFeatures(s *snapshots.Snapshot) {
	if !s.IsFullyCaptured(documents.NodesConfig) || s.IsFromCache(documents.NodesConfig) {
		return
	}
	names := strings.Join(lists.SortedUnion(s.Nodes.Features), " ")
	state.Facts.Of(analyze.WholeCluster).Add(FeaturesFact, cmp.Or(names, analyze.NoneText))
	state.featuresPos = s.Nodes.FeaturesPos
}

// features returns the cluster's features in sorted order, and whether the state records them.
func (state *State) features() (names []string, isKnown bool) {
	value := state.Facts[analyze.WholeCluster][FeaturesFact].Text
	if value == analyze.NoneText {
		return nil, true
	}
	return slices.Sorted(strings.FieldsSeq(value)), value != ""
}

// addLostFeatures reports lost features as a new error, in place of the event for their change.
func (c *comparer) addLostFeatures() {
	if c.after.isRebuilt {
		return
	}
	earlier, _ := c.before.features()
	kept, isKnown := c.after.features()
	lost := lists.Filter(earlier, func(name string) bool { return !lists.HasSorted(kept, name) })
	if !isKnown || len(lost) == 0 || c.IsOtherCluster() {
		return
	}
	names := lists.Map(lost, func(name string) text.Untrusted { return text.Untrusted(name) })
	f := &lint.Finding{
		Rule:     FeaturesLostRule,
		Severity: lint.Error,
		Subject:  lint.DocumentSubject(documents.NodesConfig, "features"),
		Title:    "The cluster lost " + wording.JoinAnd(names) + ": requests with an idempotency key can run twice",
		Observed: wording.Count(len(kept), "feature"),
		Expected: "the features of the earlier capture",
		Why: "A node with Restate 1.6 or older erases the features when it joins. " +
			"Deduplication ends when the other nodes restart.",
		Pos: c.after.featuresPos,
	}
	analyze.AssignFingerprints(f)
	c.Findings = append(c.Findings, FindingChange{Kind: FindingNew, Record: RecordOf(f), IsFromComparison: true})
	c.Events = slices.DeleteFunc(c.Events, func(e Event) bool { return e.Fact == FeaturesFact })
}

// IsFeatureLoss reports whether c is the finding of FeaturesLostRule that Compare created.
func (c FindingChange) IsFeatureLoss() bool {
	return c.Rule == FeaturesLostRule && c.Kind == FindingNew
}

// featureLossAdvice is printed with a loss of features. The check command cannot plan a repair for
// that loss, because a single capture does not show it.
const featureLossAdvice = "No tested repair is known for lost features. Avoid restarting nodes, and stop clients " +
	"from repeating earlier requests. Keep all disks and snapshots, and ask Restate's developers how to restore " +
	"the features."
