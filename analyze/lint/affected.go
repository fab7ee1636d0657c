package lint

import (
	"cmp"

	"restate-lint/snapshots/base/lists"
)

// Active returns the segments, logs or partitions in f.Affected that are not suppressed. If the
// whole finding is suppressed, it returns all of f.Affected.
func (f *Finding) Active() Set {
	return f.Affected.Filter(func(r Range) bool { return r.Suppressed == nil || f.Suppressed != nil })
}

// IsAboutMember reports whether f is about a node as a member of nodesets: its subject is the node,
// and f.Affected is a set of segments whose nodesets list that node.
func (f *Finding) IsAboutMember() bool {
	return f.Subject.Node != nil && f.Affected.Unit == SegmentUnit
}

// AwaitsTrim reports whether f is about a nodeset member, and all affected segments lie below the
// trim point. Their records are no longer needed, but Restate has yet to remove the segments from
// the log metadata.
func (f *Finding) AwaitsTrim() bool { return f.IsAboutMember() && f.Affected.IsTrimmed() }

// Elements returns the segments, logs or partitions that f is about. If f.Subject is a single
// segment, log or partition, the result contains only that one. Otherwise the result is f.Active(),
// which is empty for a finding without an affected set.
func (f *Finding) Elements() Set {
	if unit, element := f.Subject.Element(); unit != "" {
		element.Severity = f.Severity
		return NewSet(unit, element)
	}
	return f.Active()
}

// SetAffected replaces f.Affected with the given set, which must not be empty. It also sets
// f.Severity to the severity of the most severe unsuppressed range, and marks f as suppressed if
// all ranges are suppressed.
func (f *Finding) SetAffected(set Set) {
	worst := set.Worst()
	f.Affected = set
	f.Severity = worst.Severity
	f.Suppressed = worst.Suppressed
}

// Part returns a copy of f that affects only the given set, which must be a non-empty subset of
// f.Affected. If the set is smaller than f.Affected, the copy loses the examples outside the set,
// and its title gets a suffix such as "(here: logs 0-2)".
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

// Suppress calls match for each segment, log or partition in f.Affected that is not suppressed yet,
// and suppresses the element if match returns non-nil. The argument of match is f.Subject with the
// ids of the element filled in.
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

// SetSeverity applies the function change to the severity of each range in f.Affected, and updates
// f.Severity to match. If f.Affected is empty, it applies the function to f.Severity directly.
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

// MarkTrimmed records that the segments in r lie below the trim point of their log, which means
// that their records are no longer needed. It therefore lowers r.Severity to Note.
//
// The argument rule is the id of the rule that reports the segments. If that rule is about absent
// nodeset members, the severity is only capped at Warning, and an unset severity (0) becomes
// Warning. The reason is that the repair is unfinished as long as the log metadata lists the
// segments: an export does not show the trim point, and a log server no longer reports it after a
// restart.
func (r *Range) MarkTrimmed(rule string) {
	limit := Note
	if IsAbsentMemberRule(rule) {
		limit = Warning
	}
	r.IsTrimmed = true
	r.Severity = min(cmp.Or(r.Severity, limit), limit)
}
