package analyze

import (
	"slices"
	"strconv"

	"restate-lint/analyze/lint"
)

// mergeFindings replaces the findings about single logs and partitions with one finding for each
// cause. Findings merge if they have the same lint.Finding.MergeKey and the same merged causes, and
// if either all or none of them explain other findings. So every element of a merged finding
// belongs to the same problems.
//
// It returns the remaining findings, in the order of their first members, and their causes.
func mergeFindings(findings []*lint.Finding, causes causeMap) ([]*lint.Finding, causeMap) {
	type group struct {
		id      int
		members []*lint.Finding
		merged  *lint.Finding
	}
	isCause := make(map[*lint.Finding]bool)
	for _, list := range causes {
		for _, cause := range list {
			isCause[cause] = true
		}
	}
	groups, groupsByKey := make(map[*lint.Finding]*group, len(findings)), make(map[string]*group)
	var groupOf func(f *lint.Finding) *group
	groupOf = func(f *lint.Finding) *group {
		if groups[f] != nil {
			return groups[f]
		}
		own := &group{id: len(groups)}
		groups[f] = own // also ends the recursion if custom rules declare a cycle
		key, canMerge := f.MergeKey()
		if !canMerge {
			own.merged = f
			return own
		}
		var ids []int
		for _, cause := range causes[f] {
			ids = append(ids, groupOf(cause).id)
		}
		slices.Sort(ids)
		key += strconv.FormatBool(isCause[f])
		for _, id := range slices.Compact(ids) {
			key += " " + strconv.Itoa(id)
		}
		if groupsByKey[key] == nil {
			groupsByKey[key] = own
		}
		groups[f] = groupsByKey[key]
		return groups[f]
	}
	var ordered []*group
	for _, f := range findings {
		g := groupOf(f)
		if g.members = append(g.members, f); len(g.members) == 1 {
			ordered = append(ordered, g)
		}
	}
	merged, mergedCauses := make([]*lint.Finding, len(ordered)), make(causeMap)
	for i, g := range ordered {
		if g.merged == nil {
			g.merged = new(lint.Merge(g.members))
		}
		merged[i] = g.merged
	}
	for _, g := range ordered {
		for _, cause := range causes[g.members[0]] {
			mergedCauses[g.merged] = append(mergedCauses[g.merged], groups[cause].merged)
		}
	}
	return merged, mergedCauses
}
