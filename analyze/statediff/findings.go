package statediff

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A ChangeKind classifies how a finding differs between two states.
type ChangeKind string

// The kinds of finding changes.
const (
	FindingNew ChangeKind = "new"
	// FindingEscalated is more severe than before, or no longer suppressed.
	FindingEscalated ChangeKind = "escalated"
	// FindingNewlyVisible is new, but its rule was undecided before, so the problem may be older.
	FindingNewlyVisible ChangeKind = "newly-visible"
	// FindingDowngraded is less severe than before, or newly suppressed.
	FindingDowngraded ChangeKind = "downgraded"
	// FindingSealedEmpty is about segments with an absent member that were not trimmed, but sealed
	// as empty and replaced. Any records of them are lost, but they may really have been empty.
	FindingSealedEmpty ChangeKind = "sealed-empty"
	// FindingUndecided is no longer reported, but the later state is no evidence of a repair.
	FindingUndecided ChangeKind = "undecided"
	// FindingSuperseded is no longer reported, but a more severe problem may have replaced it.
	FindingSuperseded ChangeKind = "superseded"
	FindingResolved   ChangeKind = "resolved"
)

// ChangeKinds lists every ChangeKind in display order.
var ChangeKinds = []ChangeKind{
	FindingNew, FindingEscalated, FindingNewlyVisible, FindingDowngraded,
	FindingSealedEmpty, FindingUndecided, FindingSuperseded, FindingResolved,
}

var changeKindLabels = map[ChangeKind]string{
	FindingEscalated:    "more severe",
	FindingNewlyVisible: "newly visible",
	FindingDowngraded:   "less severe",
	FindingSealedEmpty:  "sealed as empty (records may be lost)",
}

// Label returns the kind as it appears in text output, such as "more severe".
func (k ChangeKind) Label() string { return cmp.Or(changeKindLabels[k], string(k)) }

// IsDisappearance reports whether the kind describes a finding that only the earlier state has.
func (k ChangeKind) IsDisappearance() bool {
	return k == FindingSealedEmpty || k == FindingUndecided || k == FindingSuperseded || k == FindingResolved
}

// A FindingChange is a finding that occurs in only one of two states, or in both with different
// severity or suppression. A finding that affects a set is compared element by element, so it can
// have one change of each kind.
type FindingChange struct {
	Kind ChangeKind
	// Record is from the later state, or from the earlier state for a disappearance. It affects only
	// the elements that changed in this way.
	Record
	// IDRegisteredAgain is true if the finding is undecided because its node's id is registered
	// again, possibly by a server that lacks the records.
	IDRegisteredAgain bool
	// NodeName is the name that the finding's node has in the earlier state, or empty. In the later
	// state, the node may be removed, or another server may have its id.
	NodeName text.Untrusted
}

// Key returns a string that is unique among the changes of a Difference. It is the fingerprint,
// followed by the kind if the finding has a set.
func (c FindingChange) Key() string {
	if c.Affected.IsZero() {
		return c.Fingerprint
	}
	return c.Fingerprint + " " + string(c.Kind)
}

// IsRegression reports whether the finding is unsuppressed, and is new or more severe than before.
func (c FindingChange) IsRegression() bool {
	isWorse := c.Kind == FindingNew || c.Kind == FindingEscalated
	return isWorse && !c.Suppressed
}

// AffectedSets returns, by Record.Identity, the union of the sets that the findings of the
// state affect. A finding without a set counts as a set of one element with its severity, so that
// all findings can be compared in the same way.
func (state *State) AffectedSets() map[string]lint.Set {
	parts := make(map[string][]lint.Set, len(state.Findings))
	for _, f := range state.Findings {
		parts[f.Identity()] = append(parts[f.Identity()], f.elements())
	}
	sets := make(map[string]lint.Set, len(parts))
	for identity, list := range parts {
		sets[identity] = lint.Union(list...)
	}
	return sets
}

// compareFindings sets Findings. All other fields of the difference must be complete.
func (c *comparer) compareFindings() {
	c.addLostFeatures()
	oldSets, newSets := c.before.AffectedSets(), c.after.AffectedSets()
	for _, f := range c.after.Findings {
		now := newSets[f.Identity()].Intersect(f.elements())
		c.addCurrent(f, oldSets[f.Identity()].Intersect(now), now)
	}

	var gone []disappearance
	for _, f := range c.before.Findings {
		remaining := newSets[f.Identity()].Intersect(f.elements())
		if set := f.elements().Without(remaining); !set.IsZero() && c.after.ranRule(f.Rule) {
			gone = append(gone, disappearance{f, set})
		}
	}
	c.addDisappeared(gone)

	slices.SortStableFunc(c.Findings, func(a, b FindingChange) int {
		byKind := slices.Index(ChangeKinds, a.Kind) - slices.Index(ChangeKinds, b.Kind)
		return cmp.Or(byKind, cmp.Compare(b.Severity, a.Severity))
	})
}

// ranRule reports whether the rule ran on the capture. For a golden file, it assumes so.
func (state *State) ranRule(id string) bool {
	_, ran := state.outcomes[id]
	return ran || state.outcomes == nil
}

// add adds a change of the given kind for the elements of f that are in set, if there are any.
func (c *comparer) add(kind ChangeKind, f Record, set lint.Set) {
	if part, ok := f.part(set); ok {
		c.Findings = append(c.Findings, FindingChange{Kind: kind, Record: part})
	}
}

// addCurrent adds the changes of f, a finding of the later state. now is the set of its elements,
// and earlier has those of them that the earlier state reports too.
func (c *comparer) addCurrent(f Record, earlier, now lint.Set) {
	var added, worse, better lint.Set
	for was, is := range lint.Align(earlier, now) {
		switch {
		case was == nil:
			added.Append(*is)
		case is.EffectiveSeverity() > was.EffectiveSeverity():
			worse.Append(*is)
		case is.EffectiveSeverity() < was.EffectiveSeverity():
			better.Append(*is)
		}
	}
	if c.before.outcomes[f.Rule].State == analyze.Undecided && !c.before.IsKnownAbsent(f.entity()) {
		c.add(FindingNewlyVisible, f, added)
	} else {
		c.add(FindingNew, f, added)
	}
	c.add(FindingEscalated, f, worse)
	c.add(FindingDowngraded, f, better)
}

// A disappearance is a finding of the earlier state, with the elements that the later state lacks.
type disappearance struct {
	Record
	gone lint.Set
}

// addDisappeared adds each element of list as undecided, superseded or resolved.
func (c *comparer) addDisappeared(list []disappearance) {
	if len(list) == 0 {
		return
	}
	loss := c.evidenceLoss()
	regressions := c.regressions()
	empty := c.sealedAsEmpty()
	var decided []disappearance
	for _, f := range list {
		if f.gone.Unit == lint.SegmentUnit {
			replaced := empty.Intersect(f.gone)
			c.add(FindingSealedEmpty, f.Record, f.gone.Intersect(replaced))
			f.gone = f.gone.Without(replaced)
		}
		if !c.canShowRepair() || c.lacksEvidenceFor(f.Record, loss) {
			c.add(FindingUndecided, f.Record, f.gone)
			continue
		}
		if c.isIDRegisteredAgain(&f.Record) {
			doubtful := c.after.withoutTrimmed(f.gone.Without(regressions.mayHide(f)))
			if part, ok := f.part(doubtful); ok {
				change := FindingChange{Kind: FindingUndecided, Record: part, IDRegisteredAgain: true}
				c.Findings = append(c.Findings, change)
			}
			f.gone = f.gone.Without(doubtful)
		}
		decided = append(decided, f)
	}
	// An id that is registered again also hides the effects of its absence.
	regressions = c.regressions()
	for _, f := range decided {
		hidden := regressions.mayHide(f)
		c.add(FindingSuperseded, f.Record, hidden)
		c.add(FindingResolved, f.Record, f.gone.Without(hidden))
	}
}

// An evidenceLoss describes what the earlier capture had, and the later one lacks.
type evidenceLoss struct {
	// isLessComplete is true if any fact or any kind of document is missing, or health became
	// unknown.
	isLessComplete bool
	// affectsRule is true for each rule that failed, or lacked such a document or a part of it.
	affectsRule map[string]bool
}

func (c *comparer) evidenceLoss() evidenceLoss {
	isMissing := func(kind documents.Kind) bool { return !c.after.mayHaveDocument(kind) }
	lacksInput := len(c.NoLongerCaptured) > 0 || slices.ContainsFunc(c.before.Documents, isMissing)
	loss := evidenceLoss{
		isLessComplete: lacksInput || c.HealthBecameUnknown(),
		affectsRule:    make(map[string]bool),
	}
	// A table that was partial before has lost nothing, as long as the same nodes respond.
	hasSameNodes := slices.Equal(c.before.reportingNodes(), c.after.reportingNodes()) &&
		!slices.ContainsFunc(c.Events, func(e Event) bool { return e.Fact == "liveness" })
	hadMoreOf := func(kind documents.Kind) bool {
		isEquallyPartial := hasSameNodes && slices.Contains(c.before.PartialTables, kind) && !isMissing(kind)
		return c.before.mayHaveDocument(kind) && !isEquallyPartial
	}
	for rule, o := range c.after.outcomes {
		couldNotRun := o.Incomplete && len(o.Lacked) == 0
		loss.affectsRule[rule] = couldNotRun || o.State == analyze.Crashed || slices.ContainsFunc(o.Lacked, hadMoreOf)
	}
	return loss
}

// lacksEvidenceFor reports whether the later state may lack the finding f only because it has less
// evidence than the earlier one. Most rules use optional evidence without asking for it. So a
// capture that is less complete in any way resolves only findings about segments, which rest on the
// nodes configuration and the log metadata alone.
func (c *comparer) lacksEvidenceFor(f Record, loss evidenceLoss) bool {
	if c.after.IsKnownAbsent(f.entity()) {
		// The removal of its subject resolves f, unless f is about references to an absent node.
		return loss.isLessComplete && c.before.IsKnownAbsent(f.entity())
	}
	if loss.affectsRule[f.Rule] {
		return true
	}
	return loss.isLessComplete && f.Affected.Unit != lint.SegmentUnit
}

// A regressionIndex holds what got worse between two states, because that can hide other findings.
// Many rules report nothing once a worse fault is present: a node that lost its log data is no
// longer reported after it was removed too early.
type regressionIndex struct {
	// isSevere is true if availability or data safety declined, a log server was replaced, or a
	// regression is an error.
	isSevere bool
	byEntity map[analyze.Entity]lint.Severity
	byUnit   map[lint.Unit]lint.Set
}

func (c *comparer) regressions() regressionIndex {
	index := regressionIndex{byEntity: make(map[analyze.Entity]lint.Severity), byUnit: make(map[lint.Unit]lint.Set)}
	isSevereDecline := func(e Event) bool { return e.isHealthDecline() && e.Fact != ToleranceFact }
	index.isSevere = len(c.ReplacedNodes) > 0 || slices.ContainsFunc(c.Events, isSevereDecline)
	sets := make(map[lint.Unit][]lint.Set)
	for _, change := range c.Findings {
		if !change.IsRegression() && !change.IDRegisteredAgain {
			continue
		}
		if entity := change.entity(); entity != analyze.WholeCluster {
			index.byEntity[entity] = max(index.byEntity[entity], change.Severity)
		}
		index.isSevere = index.isSevere || change.Severity == lint.Error
		sets[change.Affected.Unit] = append(sets[change.Affected.Unit], change.Affected)
	}
	for unit, list := range sets {
		index.byUnit[unit] = lint.Union(list...)
	}
	return index
}

// mayHide returns the elements of f.gone that a regression may have replaced.
//
// A severe regression can hide any finding but one about segments, which is derived from
// each segment alone. Another regression can replace only a finding that is not more severe, about
// the same node, segment, log, partition or deployment.
func (index regressionIndex) mayHide(f disappearance) lint.Set {
	gone := f.gone
	hidesAll := index.isSevere && gone.Unit != lint.SegmentUnit
	if hidesAll || index.byEntity[f.entity()] >= f.Severity {
		return gone
	}
	var hidden lint.Set
	for was, worse := range lint.Align(gone, index.byUnit[gone.Unit].Intersect(gone)) {
		if worse != nil && worse.Severity >= was.Severity {
			hidden.Append(*was)
		}
	}
	return hidden
}
