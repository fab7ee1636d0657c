package lint

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"restate-lint/analyze/remediation"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// An Occurrence describes one element of the set that a finding affects.
type Occurrence struct {
	// Subject is the segment, log or partition, together with the subject of the finding.
	Subject  Subject
	Severity Severity
	// Title, Nodeset, Observed and Pos are as in a Finding about only this element.
	Title    string
	Nodeset  string
	Observed string
	Pos      text.Position
}

// AsOccurrence returns the finding's own subject and description as an occurrence.
func (f *Finding) AsOccurrence() Occurrence {
	return Occurrence{f.Subject, f.Severity, f.Title, f.Nodeset, f.Observed, f.Pos}
}

// MaxExamples limits Finding.Examples.
const MaxExamples = 12

// A source can describe each element of the set that a finding affects. It is immutable, so copies
// of a finding share it.
type source struct {
	// count is the number of elements, and element returns each as a range of length 1, in ascending
	// order. A corrupt chain can repeat an element.
	count   int
	element func(i int) Range
	// describe returns the finding about only element i.
	describe func(i int) Finding
	// needs returns the needs of the set active, whose first example is first.
	needs func(active Set, first *Finding) Needs
	// maxExamples is MaxExamples, or 1 for a finding without details.
	maxExamples int
}

// elements yields all elements.
func (s *source) elements(yield func(Range) bool) {
	for i := range s.count {
		if !yield(s.element(i)) {
			return
		}
	}
}

// Active returns the unsuppressed part of Affected, or all of it if the finding is suppressed.
func (f *Finding) Active() Set {
	return f.Affected.Filter(func(r Range) bool { return r.Suppressed == nil || f.Suppressed != nil })
}

// Occurrences yields an occurrence for each element of f.Active, in ascending order. A finding from
// a golden file yields none, and one without a set yields itself. The text of the
// occurrences is not escaped for printing.
func (f *Finding) Occurrences() iter.Seq[Occurrence] {
	switch {
	case f.Affected.IsZero():
		return slices.Values([]Occurrence{f.AsOccurrence()})
	case f.source == nil:
		return func(func(Occurrence) bool) {}
	}
	return func(yield func(Occurrence) bool) {
		for one := range f.source.describeAll(f.Active()) {
			if !yield(one.AsOccurrence()) {
				return
			}
		}
	}
}

// describeAll yields a finding for each element that is in set, with its severity in set.
func (s *source) describeAll(set Set) iter.Seq[*Finding] {
	return func(yield func(*Finding) bool) {
		ranges := set.Ranges
		for i := 0; i < s.count && len(ranges) > 0; i++ {
			element := s.element(i)
			for len(ranges) > 0 && ranges[0].end() < element.start() {
				ranges = ranges[1:]
			}
			if len(ranges) > 0 && ranges[0].start() <= element.start() {
				one := s.describe(i)
				if one.Severity = ranges[0].Severity; !yield(&one) {
					return
				}
			}
		}
	}
}

// SetAffected replaces f.Affected with set, which must not be empty. The finding takes the severity
// of the most severe unsuppressed range, and is suppressed if all ranges are. Its title, examples,
// details and needs then describe the active part of set, as far as they can: a finding from a
// golden file has only a title.
func (f *Finding) SetAffected(set Set) {
	worst := slices.MaxFunc(set.Ranges, compareWeight)
	f.Affected, f.Severity, f.Suppressed = set, worst.Severity, worst.Suppressed
	active := f.Active()
	if f.source != nil {
		f.describe(active)
	}
	switch {
	case active.Len() == 1 && len(f.Examples) > 0:
		f.Title = f.Examples[0].Title
	case active.Len() == 1:
		f.Title = wording.Capitalize(f.Affected.Unit.plural()) + " " + f.PluralPhrase + ": " + active.String()
	default:
		f.Title = wording.Capitalize(active.String()) + " " + f.PluralPhrase
	}
	f.Message = f.FullMessage()
}

// Part returns a copy of the finding that affects only set, which must be a non-empty subset of
// f.Affected, possibly with other severities.
func (f *Finding) Part(set Set) *Finding {
	part := *f
	part.SetAffected(set)
	return &part
}

// describe fills in the examples of the set active, the most severe first, and takes the details of
// the finding from the first example.
func (f *Finding) describe(active Set) {
	f.Examples = nil
	for severity := Error; severity >= Note; severity-- {
		for one := range f.source.describeAll(active.Filter(func(r Range) bool { return r.Severity == severity })) {
			if len(f.Examples) == 0 {
				f.Nodeset, f.Observed, f.Expected, f.Why, f.Pos = one.Nodeset, one.Observed, one.Expected, one.Why, one.Pos
				f.Related, f.Needs = one.Related, f.source.needs(active, one)
			}
			if f.Examples = append(f.Examples, one.AsOccurrence()); len(f.Examples) == f.source.maxExamples {
				return
			}
		}
	}
}

// Suppress suppresses each element of f.Affected for which match returns non-nil. The subject that
// match receives is as in an Occurrence.
func (f *Finding) Suppress(match func(Subject) *Suppression) {
	marked, changed := Set{Unit: f.Affected.Unit}, false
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
	changed := f.Affected.Map(func(r *Range) { r.Severity = change(r.Severity) })
	if !slices.Equal(changed.Ranges, f.Affected.Ranges) {
		f.SetAffected(changed)
	}
}

// MergeKey returns a key that is equal for the findings of one rule that say the same about
// different logs or partitions, and recommend the same kind of remediation. ok is false if the
// finding cannot be merged, because it has no PluralPhrase or is about something else.
func (f *Finding) MergeKey() (key string, ok bool) {
	unit, _ := f.Subject.Element()
	if unit != LogUnit && unit != PartitionUnit || f.PluralPhrase == "" || !f.Affected.IsZero() {
		return "", false
	}
	words := []string{f.Rule, string(unit), f.Subject.withoutElement().Key(), f.PluralPhrase}
	for i := range f.Needs {
		need := &f.Needs[i]
		words = need.Warning.AppendTemplates(need.Command.AppendTemplates(need.Do.AppendTemplates(append(words, string(need.Action)))))
	}
	return strings.Join(words, "\x00"), true
}

// Merge returns one finding that affects the logs or partitions of members, which must have the
// same MergeKey. It reorders members and keeps them, so the caller must not modify them afterwards.
func Merge(members []*Finding) Finding {
	slices.SortStableFunc(members, func(a, b *Finding) int { return CompareSubjects(&a.Subject, &b.Subject) })
	merged := *members[0]
	unit, _ := merged.Subject.Element()
	merged.Subject, merged.Phrase = merged.Subject.withoutElement(), ""
	merged.source = &source{
		count: len(members), maxExamples: MaxExamples,
		element: func(i int) Range {
			_, element := members[i].Subject.Element()
			element.Severity = members[i].Severity
			return element
		},
		describe: func(i int) Finding { return *members[i] },
		needs:    func(active Set, first *Finding) Needs { return mergedNeeds(members, active, first) },
	}
	merged.SetAffected(collect(unit, merged.source.elements))
	return merged
}

// mergedNeeds returns the needs of those of members that are in active. The planner merges them
// across logs and partitions, unless they have their own wording. Those are taken from first alone.
func mergedNeeds(members []*Finding, active Set, first *Finding) Needs {
	_, element := first.Subject.Element()
	needs, others, wordingDiffers := slices.Clone(first.Needs), active.Without(Set{active.Unit, []Range{element}}), false
	for _, f := range members {
		if others.Find(&f.Subject) == nil {
			continue
		}
		for i, need := range f.Needs {
			if !need.IsWorded() {
				needs = append(needs, need)
			} else if !need.Do.Equal(first.Needs[i].Do) || !need.Command.Equal(first.Needs[i].Command) {
				wordingDiffers = true
			}
		}
	}
	if wordingDiffers {
		needs = append(needs, remediation.Inspect.Described("These steps are for {}. Repeat them for {}.",
			first.Subject.DisplayName(), others.String()))
	}
	return needs
}

// Segments lists the segments that one cause affects, for Pass.ReportSegments.
type Segments struct {
	// Count is the number of segments, which may be in any order.
	Count int
	// Segment returns the log and the index of segment i, and its severity, or 0 for the rule's.
	Segment func(i int) (cluster.LogletID, Severity)
	// Describe returns what applies to segment i alone: Phrase, Nodeset, Observed, Expected, Why,
	// Pos and Related. It is called only for segments that are printed, possibly after the rule has
	// returned.
	Describe func(i int) Finding
	// Needs returns the needs of a subset of the segments.
	Needs func(Set) Needs
}

// ReportSegments adds one finding that affects the segments, unless there are none. finding must
// have the cause as its Subject and a PluralPhrase, and may have a Clause.
func (p *Pass) ReportSegments(finding Finding, segments Segments) {
	if segments.Count == 0 {
		return
	}
	order := make([]int32, segments.Count)
	for i := range order {
		order[i] = int32(i)
	}
	compare := func(a, b int32) int {
		first, _ := segments.Segment(int(a))
		second, _ := segments.Segment(int(b))
		return cmp.Compare(first, second)
	}
	if !slices.IsSortedFunc(order, compare) { // a corrupt chain, or pasted output
		slices.SortStableFunc(order, compare)
	}
	element := func(i int) Range {
		id, severity := segments.Segment(int(order[i]))
		return Range{Log: id.Log(), First: uint32(id.Index()), Last: uint32(id.Index()), Severity: cmp.Or(severity, p.rule.Severity)}
	}
	subject := finding.Subject
	finding.source = &source{
		count: segments.Count, element: element, maxExamples: MaxExamples,
		describe: func(i int) Finding {
			one := segments.Describe(int(order[i]))
			one.Subject = subject.WithElement(SegmentUnit, element(i))
			one.fillDefaults()
			return one
		},
		needs: func(active Set, _ *Finding) Needs { return segments.Needs(active) },
	}
	if !p.WantsDetails() {
		finding.source.maxExamples, finding.source.needs = 1, func(Set, *Finding) Needs { return nil }
	}
	finding.SetAffected(collect(SegmentUnit, finding.source.elements))
	p.Findings = append(p.Findings, finding)
}
