package statediff

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// A ChangeKind classifies how a finding differs between two states.
type ChangeKind string

// The kinds of finding changes, in display order.
const (
	FindingNew       ChangeKind = "new"
	FindingEscalated ChangeKind = "escalated" // more severe than before, or no longer suppressed
	// found now; the rule was undecided before, so the problem may be older
	FindingNewlyVisible ChangeKind = "newly-visible"
	FindingDowngraded   ChangeKind = "downgraded" // less severe than before, or newly suppressed
	// no longer found, but it could not be checked, so the problem may persist
	FindingUndecided ChangeKind = "undecided"
	// no longer found, but the cluster got worse, so a more severe problem may have replaced it
	FindingSuperseded ChangeKind = "superseded"
	FindingResolved   ChangeKind = "resolved"
)

// ChangeKinds lists every ChangeKind in display order.
var ChangeKinds = []ChangeKind{
	FindingNew, FindingEscalated, FindingNewlyVisible, FindingDowngraded, FindingUndecided, FindingSuperseded, FindingResolved,
}

var changeKindLabels = map[ChangeKind]string{
	FindingNew:          "new",
	FindingEscalated:    "more severe",
	FindingNewlyVisible: "newly visible",
	FindingDowngraded:   "less severe",
	FindingUndecided:    "undecided",
	FindingSuperseded:   "superseded",
	FindingResolved:     "resolved",
}

// Label returns the kind as it appears in text output, such as "more severe".
func (k ChangeKind) Label() string { return changeKindLabels[k] }

// IsDisappearance reports whether the kind describes a finding that only the earlier state has.
func (k ChangeKind) IsDisappearance() bool {
	return k == FindingUndecided || k == FindingSuperseded || k == FindingResolved
}

// A FindingChange is a finding that occurs in only one of two states, or in both with different
// severity or suppression. A finding that affects a set is compared element by element, so it can
// have one change of each kind.
type FindingChange struct {
	Kind ChangeKind
	// Record is from the later state, or from the earlier state for a disappearance. It affects only
	// the elements that changed in this way.
	Record
}

func newChange(kind ChangeKind, f *lint.Finding) FindingChange {
	return FindingChange{kind, RecordOf(f)}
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
	return (c.Kind == FindingNew || c.Kind == FindingEscalated) && !c.Suppressed
}

// AffectedSets returns, by Record.Identity, the union of the sets that the findings of the
// state affect. A finding without a set counts as a set of one element with its severity, so that
// all findings can be compared in the same way.
func (state *State) AffectedSets() map[string]lint.Set {
	parts := make(map[string][]lint.Set, len(state.Findings))
	for i := range state.Findings {
		f := &state.Findings[i]
		parts[f.Identity()] = append(parts[f.Identity()], f.elements())
	}
	sets := make(map[string]lint.Set, len(parts))
	for identity, list := range parts {
		sets[identity] = lint.Union(list...)
	}
	return sets
}

// addPart adds a change of the given kind for the elements of changed that f affects, if there are
// any.
func (d *Difference) addPart(kind ChangeKind, f *Record, changed lint.Set) {
	switch part := changed.Intersect(f.elements()); {
	case part.IsZero():
	case f.Affected.IsZero():
		d.Findings = append(d.Findings, FindingChange{kind, *f})
	default:
		part.Unit = f.Affected.Unit // differs only in a golden file that was edited by hand
		d.Findings = append(d.Findings, FindingChange{kind, f.WithAffected(part)})
	}
}

// addFindings adds the changes of findings. The events and NoLongerCaptured must be complete.
func (d *Difference) addFindings(before, after *State) {
	oldSets, newSets := before.AffectedSets(), after.AffectedSets()
	for i := range after.Findings {
		f := &after.Findings[i]
		now := newSets[f.Identity()].Intersect(f.elements())
		var added, worse, better lint.Set
		for was, is := range lint.Align(oldSets[f.Identity()].Intersect(now), now) {
			switch {
			case was == nil:
				added.Append(*is)
			case is.EffectiveSeverity() > was.EffectiveSeverity():
				worse.Append(*is)
			case is.EffectiveSeverity() < was.EffectiveSeverity():
				better.Append(*is)
			}
		}
		if before.outcomes[f.Rule].State == analyze.Undecided && !before.lacksSubjectOf(f) {
			d.addPart(FindingNewlyVisible, f, added)
		} else {
			d.addPart(FindingNew, f, added)
		}
		d.addPart(FindingEscalated, f, worse)
		d.addPart(FindingDowngraded, f, better)
	}
	regressions := d.regressions()
	for i := range before.Findings {
		f := &before.Findings[i]
		gone := f.elements().Without(newSets[f.Identity()].Intersect(f.elements()))
		switch _, ran := after.outcomes[f.Rule]; {
		case gone.IsZero():
		case !ran && after.outcomes != nil: // a rule that did not run resolves nothing
		case !d.canShowRepair(after), d.isUnchecked(f, before, after):
			d.addPart(FindingUndecided, f, gone)
		default:
			hidden := regressions.mayHide(f, gone)
			d.addPart(FindingSuperseded, f, hidden)
			d.addPart(FindingResolved, f, gone.Without(hidden))
		}
	}
	slices.SortStableFunc(d.Findings, func(a, b FindingChange) int {
		return cmp.Or(slices.Index(ChangeKinds, a.Kind)-slices.Index(ChangeKinds, b.Kind), -cmp.Compare(a.Severity, b.Severity))
	})
}

// addExamples gives the changed parts of the findings of after examples of their own.
func (d *Difference) addExamples(after *State) {
	var parts []*lint.Finding
	for _, c := range d.Findings {
		if c.Finding != nil && !c.Affected.IsZero() && !c.Kind.IsDisappearance() {
			parts = append(parts, c.Finding)
		}
	}
	if len(parts) > 0 && after.model != nil {
		analyze.NewLocator(after.snapshot, after.model).AddExamples(parts)
	}
}

// isUnchecked reports whether the state after may lack the finding f only because it lacks the
// evidence. A rule knows if a document that it needs is incomplete. But most rules also use
// optional evidence, so a capture that is less complete in any way resolves only findings about
// segments, which rest on the nodes configuration and the log metadata alone.
func (d *Difference) isUnchecked(f *Record, before, after *State) bool {
	isLessComplete := len(d.NoLongerCaptured) > 0
	if after.lacksSubjectOf(f) { // its removal resolves f, unless f is about references to an absent node
		return before.lacksSubjectOf(f) && isLessComplete
	}
	outcome := after.outcomes[f.Rule]
	return outcome.Incomplete || outcome.State == analyze.Undecided || isLessComplete && f.Affected.Unit != lint.SegmentUnit
}

// lacksSubjectOf reports whether the state proves that the subject of f does not exist.
func (state *State) lacksSubjectOf(f *Record) bool {
	return state.IsKnownAbsent(outermostEntity(f))
}

// outermostEntity returns the log, partition, deployment or node that f is about, or else the whole
// cluster. A finding with a set is about the cluster: the absence of a node does not resolve the
// references to it.
func outermostEntity(f *Record) analyze.Entity {
	switch s := &f.Subject; {
	case !f.Affected.IsZero():
	case s.Log != nil:
		return analyze.NumberedEntity("log", *s.Log)
	case s.Partition != nil:
		return analyze.NumberedEntity("partition", *s.Partition)
	case s.Deployment != "":
		return analyze.NamedEntity("deployment", s.Deployment)
	case s.Node != nil && s.Document == "":
		return analyze.NumberedEntity("node", *s.Node)
	}
	return analyze.WholeCluster
}

// A regressionIndex holds what got worse between two states, because that can hide other findings.
// Many rules report nothing once a worse fault is present: a node that lost its log data is no
// longer reported after it was removed too early.
type regressionIndex struct {
	// hidesAny is true if the health got worse or an error is new.
	hidesAny bool
	byEntity map[analyze.Entity]lint.Severity
	byUnit   map[lint.Unit]lint.Set
}

func (d *Difference) regressions() regressionIndex {
	index := regressionIndex{d.HealthGotWorse(), make(map[analyze.Entity]lint.Severity), make(map[lint.Unit]lint.Set)}
	sets := make(map[lint.Unit][]lint.Set)
	for _, c := range d.Findings {
		if c.IsRegression() {
			entity := outermostEntity(&c.Record)
			index.byEntity[entity] = max(index.byEntity[entity], c.Severity)
			index.hidesAny = index.hidesAny || c.Severity == lint.Error
			sets[c.Affected.Unit] = append(sets[c.Affected.Unit], c.Affected.Filter(func(r lint.Range) bool { return r.Suppressed == nil }))
		}
	}
	delete(index.byEntity, analyze.WholeCluster)
	for unit, list := range sets {
		index.byUnit[unit] = lint.Union(list...)
	}
	return index
}

// mayHide returns the part of gone, the elements that disappeared from the finding f, that a
// regression may have replaced. Worse health or a new error can hide any finding but one about
// segments, which is derived from each segment alone. Another regression can replace only a finding
// that is not more severe, about the same node, segment, log, partition or deployment.
func (index regressionIndex) mayHide(f *Record, gone lint.Set) (hidden lint.Set) {
	if index.hidesAny && gone.Unit != lint.SegmentUnit || index.byEntity[outermostEntity(f)] >= f.Severity {
		return gone
	}
	for was, worse := range lint.Align(gone, index.byUnit[gone.Unit].Intersect(gone)) {
		if worse != nil && worse.Severity >= was.Severity {
			hidden.Append(*was)
		}
	}
	return hidden
}
