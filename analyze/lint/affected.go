package lint

import (
	"cmp"

	"restate-lint/internal/lists"
)

// Active returns the unsuppressed part of Affected, or all of it if the finding is suppressed.
func (f *Finding) Active() Set {
	return f.Affected.Filter(func(r Range) bool { return r.Suppressed == nil || f.Suppressed != nil })
}

// IsAboutMember reports whether the subject of f is a node, and f affects the segments that have the
// node in their nodesets.
func (f *Finding) IsAboutMember() bool {
	return f.Subject.Node != nil && f.Affected.Unit == SegmentUnit
}

// AwaitsTrim reports whether f is about a nodeset member whose segments are all trimmed, and only
// have to leave their chains.
func (f *Finding) AwaitsTrim() bool { return f.IsAboutMember() && f.Affected.IsTrimmed() }

// Elements returns the segments, logs or partitions that f is about: its active set, or its subject.
// The result is empty for a finding about anything else.
func (f *Finding) Elements() Set {
	if unit, element := f.Subject.Element(); unit != "" {
		element.Severity = f.Severity
		return NewSet(unit, element)
	}
	return f.Active()
}

// SetAffected replaces f.Affected with set, which must not be empty. The finding takes the severity
// of the most severe unsuppressed range, and is suppressed if all ranges are.
func (f *Finding) SetAffected(set Set) {
	worst := set.Worst()
	f.Affected = set
	f.Severity = worst.Severity
	f.Suppressed = worst.Suppressed
}

// Part returns a copy of the finding that affects only set, which must be a non-empty subset of
// f.Affected. The title of a proper subset names it. The copy has no examples outside of set.
func (f *Finding) Part(set Set) *Finding {
	part := *f
	part.SetAffected(set)
	if set.Len() < f.Affected.Len() {
		part.Title += " (here: " + set.String() + ")"
		part.Evidence = lists.Filter(f.Evidence, func(e Evidence) bool {
			return !e.IsExample() || set.Find(&e.Subject) != nil
		})
	}
	return &part
}

// Suppress suppresses each element of f.Affected for which match returns non-nil. The subject that
// match receives is that of the finding, narrowed to the element.
func (f *Finding) Suppress(match func(Subject) *Suppression) {
	marked := Set{Unit: f.Affected.Unit}
	changed := false
	for element := range f.Affected.Elements {
		if element.Suppressed == nil {
			element.Suppressed = match(f.Subject.WithElement(marked.Unit, element))
			changed = changed || element.Suppressed != nil
		}
		marked.Append(element)
	}
	if changed {
		f.SetAffected(marked)
	}
}

// SetSeverity replaces the severity of the finding, or of each of its ranges, with the result of
// change.
func (f *Finding) SetSeverity(change func(Severity) Severity) {
	if f.Affected.IsZero() {
		f.Severity = change(f.Severity)
		return
	}
	f.SetAffected(f.Affected.Map(func(r *Range) { r.Severity = change(r.Severity) }))
}

// IsAbsentMemberRule reports whether the rule with this id reports the segments that reference a
// removed, disabled or unknown node.
func IsAbsentMemberRule(id string) bool {
	return id == RuleNodesetRemovedNode || id == RuleNodesetUnknownNode
}

// MarkTrimmed records that the segments of r, which the rule with the given id reports, lie below
// the trim point, and lowers their severity. A severity of 0 counts as the highest.
//
// Such segments are a note, because their records are no longer needed. With an absent member they
// are a warning, because the repair is unfinished while the chain lists them: an export does not
// show the trim point, and a log server no longer reports it after a restart.
func (r *Range) MarkTrimmed(rule string) {
	limit := Note
	if IsAbsentMemberRule(rule) {
		limit = Warning
	}
	r.IsTrimmed = true
	r.Severity = min(cmp.Or(r.Severity, limit), limit)
}
