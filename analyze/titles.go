package analyze

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// maxJoinedTitles is the largest number of different titles that are joined into the title of a
// group of findings. A group with more titles is summarized.
const maxJoinedTitles = 3

// byRule groups findings by rule, in the order of each rule's first finding. Notes form groups of
// their own, because output may hide them.
func (g grouper) byRule(findings []*lint.Finding) (groups []Group) {
	key := func(f *lint.Finding) string { return f.Rule + strconv.FormatBool(f.Severity == lint.Note) }
	for _, members := range lists.GroupBy(findings, key) {
		groups = append(groups, Group{g.title(members), members})
	}
	return groups
}

// title returns one title for a non-empty list of findings of one rule: a plural sentence
// ("N3 and N5 are dead"), a few titles joined, or the first title and a count.
func (g grouper) title(findings []*lint.Finding) string {
	first := findings[0]
	byPlural := lists.GroupBy(findings, g.pluralOf)
	isUnmergedElement := func(f *lint.Finding) bool { return f.Affected.IsZero() && isNamedByElements(f) }
	// With "Also affected", the problem of the first finding would seem to be that of all.
	wouldMixClaims := len(findings) > maxJoinedTitles && lists.All(findings, func(f *lint.Finding) bool { return g.pluralOf(f) != "" })
	switch {
	case len(findings) == 1:
		return first.Title
	case g.pluralOf(first) != "" && len(byPlural) == 1:
		return wording.Capitalize(formatSubjects(findings)) + " " + g.pluralOf(first)
	case (isNamedByElements(first) || first.IsAboutMember() || wouldMixClaims) && len(byPlural) > 1 && len(byPlural) <= maxJoinedTitles:
		return strings.Join(lists.Map(byPlural, g.title), ". ")
	case len(findings) > maxJoinedTitles || slices.ContainsFunc(findings, isUnmergedElement):
		return titleWithOthers(findings)
	}
	titles := lists.Map(findings, func(f *lint.Finding) string { return f.Title })
	return strings.Join(slices.Compact(titles), ". ")
}

// titleWithOthers returns the title of the first finding, followed by the subjects of the others,
// as in "Also affected: N4 and N5".
//
// If all findings have the same subject, it appends a count instead, as in "(and 2 similar
// findings)". It does the same if one of the other subjects is a document, or a part of one, that
// has no readable name and would be printed as its lint.Subject.Key.
func titleWithOthers(findings []*lint.Finding) string {
	firstSubject := formatSubjects(findings[:1])
	others := lists.Filter(findings[1:], func(f *lint.Finding) bool {
		return formatSubjects([]*lint.Finding{f}) != firstSubject
	})
	hasOnlyID := func(f *lint.Finding) bool {
		return !isNamedByElements(f) && f.Subject.Document != "" && f.Subject.DisplayName() == f.Subject.Key()
	}
	if len(others) == 0 || slices.ContainsFunc(others, hasOnlyID) {
		return findings[0].Title + " (and " + wording.Count(len(findings)-1, "similar finding") + ")"
	}
	return findings[0].Title + ". Also affected: " + formatSubjects(others)
}

// formatSubjects lists the subjects of findings compactly: "logs 0-2 and 7", "partition 3" or
// "N4 and N5".
func formatSubjects(findings []*lint.Finding) string {
	sets := make(map[lint.Unit][]lint.Set)
	var parts, others []string
	for _, f := range findings {
		if set := f.Elements(); isNamedByElements(f) {
			sets[set.Unit] = append(sets[set.Unit], set)
		} else {
			others = append(others, f.Subject.DisplayName())
		}
	}
	for _, unit := range []lint.Unit{lint.SegmentUnit, lint.LogUnit, lint.PartitionUnit} {
		if len(sets[unit]) > 0 {
			parts = append(parts, lint.Union(sets[unit]...).String())
		}
	}
	if len(others) > 0 {
		parts = append(parts, wording.JoinAnd(slices.Compact(others)))
	}
	return strings.Join(parts, "; ")
}

// isNamedByElements reports whether titles should describe f by listing its segments, logs or
// partitions, as in "logs 0-2". It is false if f has none of these. It is also false for a finding
// about a nodeset member, because the title of such a finding mentions the node instead.
func isNamedByElements(f *lint.Finding) bool { return !f.Elements().IsZero() && !f.IsAboutMember() }

// TitleOf returns one sentence that represents the given findings in the verdict of a report. There
// must be at least one finding, and all must come from one rule. If they report the same problem
// for several nodes or partitions, the sentence lists all of those. Otherwise it is the title of
// the first finding.
func (r *Result) TitleOf(findings []*lint.Finding) string {
	g := r.grouper
	first := findings[0]
	var partitions lint.Set
	for _, f := range findings {
		if f.Affected.Unit == lint.PartitionUnit && g.pluralOf(f) == g.pluralOf(first) {
			partitions = lint.Union(partitions, f.Active())
		}
	}
	if first.Subject.Node != nil && g.pluralOf(first) != "" && len(lists.GroupBy(findings, g.pluralOf)) == 1 {
		return g.title(findings)
	}
	if partitions.Len() < 2 || g.pluralOf(first) == "" {
		return first.Title
	}
	return wording.Capitalize(partitions.String()) + " " + g.pluralOf(first)
}

// FullTitleOf returns a title of one or more sentences that covers all the given findings. There
// must be at least one finding, and all must come from one rule.
//
// Logs and partitions with the same problem share a sentence. Some findings have a more detailed
// title, which says for example which node holds the only replica. If there are at most three such
// findings, their titles are kept as they are, and come first.
func (r *Result) FullTitleOf(findings []*lint.Finding) string {
	own, plain := lists.Split(findings, hasOwnWording)
	if len(own) > maxJoinedTitles {
		return r.grouper.title(findings)
	}
	titles := lists.Map(own, func(f *lint.Finding) string { return f.Title })
	if len(plain) > 0 {
		titles = append(titles, r.grouper.title(plain))
	}
	return strings.Join(slices.Compact(titles), ". ")
}

// PredicateOf returns a key that identifies what is wrong according to f, regardless of which
// segments, logs or partitions are affected. Two findings with the same rule, subject and key
// report the same problem.
//
// If f is about segments, or its title begins with the affected elements, as in "Logs 0-2 …", the
// key is the plural form of the title without its subject. For any other finding, the key is the
// whole title. That includes every finding without an affected set, such as "N3 is down".
func (r *Result) PredicateOf(f *lint.Finding) string {
	if f.Affected.Unit == lint.SegmentUnit || !hasOwnWording(f) {
		return r.grouper.pluralOf(f)
	}
	return f.Title
}

// hasOwnWording reports whether the title of f is worded individually. It returns false for a title
// of the standard form, which begins with the list of the affected elements, as in "Logs 0-2 …".
func hasOwnWording(f *lint.Finding) bool {
	return f.Affected.IsZero() || !strings.HasPrefix(f.Title, wording.Capitalize(f.Affected.String())+" ")
}
