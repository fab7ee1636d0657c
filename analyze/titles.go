package analyze

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
)

// maxJoinedTitles is the number of different titles up to which a group lists them all.
const maxJoinedTitles = 3

// byRule groups findings by rule, in the order of each rule's first finding. Notes form groups of
// their own, because output may hide them.
func (g grouper) byRule(findings []*lint.Finding) (groups []Group) {
	key := func(f *lint.Finding) string { return f.Rule + strconv.FormatBool(f.Severity == lint.Note) }
	for _, members := range groupFindings(findings, key) {
		groups = append(groups, Group{g.title(members), members})
	}
	return groups
}

// groupFindings groups the findings with the same key, in order of their first occurrence.
func groupFindings(findings []*lint.Finding, key func(*lint.Finding) string) (groups [][]*lint.Finding) {
	index := make(map[string]int)
	for _, f := range findings {
		i, seen := index[key(f)]
		if !seen {
			i, index[key(f)], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	return groups
}

// title returns one title for a non-empty list of findings of one rule: a plural sentence
// ("N3 and N5 are dead"), a few titles joined, or the first title and a count.
func (g grouper) title(findings []*lint.Finding) string {
	first, groups := findings[0], groupFindings(findings, g.pluralOf)
	switch {
	case len(findings) == 1:
		return first.Title
	case g.pluralOf(first) != "" && len(groups) == 1:
		return wording.Capitalize(formatSubjects(findings)) + " " + g.pluralOf(first)
	case isNamedByElements(first) && len(groups) > 1 && len(groups) <= maxJoinedTitles:
		titles := make([]string, len(groups))
		for i, group := range groups {
			titles[i] = g.title(group)
		}
		return strings.Join(titles, ". ")
	case len(findings) > maxJoinedTitles ||
		slices.ContainsFunc(findings, func(f *lint.Finding) bool { return f.Affected.IsZero() && isNamedByElements(f) }):
		others := slices.DeleteFunc(slices.Clone(findings[1:]), func(f *lint.Finding) bool {
			return isNamedByElements(f) && formatSubjects([]*lint.Finding{f}) == formatSubjects(findings[:1])
		})
		if len(others) == 0 {
			return first.Title + " (and " + wording.Count(len(findings)-1, "similar finding") + ")"
		}
		return first.Title + ". Also affected: " + formatSubjects(others)
	}
	var titles []string
	for _, f := range findings {
		titles = append(titles, f.Title)
	}
	return strings.Join(slices.Compact(titles), ". ")
}

// formatSubjects lists the subjects of findings compactly: "logs 0-2 and 7", "partition 3" or "N4
// (restate-3) and N5".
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

// isNamedByElements reports whether a title names f by its segments, logs or partitions, and not by
// another subject.
func isNamedByElements(f *lint.Finding) bool { return !f.Elements().IsZero() && !f.IsAboutMember() }
