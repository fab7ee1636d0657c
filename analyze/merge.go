package analyze

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
)

// An origin records how a rule reported a finding. The engine keeps it only until the result is final.
type origin struct {
	plural string // lint.Predicate.Many
	// members are the findings about single logs or partitions that were merged into the finding, or nil.
	members []*lint.Finding
}

// mergeFindings replaces the findings about single logs and partitions with one finding for each
// cause. Findings merge if they have the same mergeKey and the same merged causes, and
// if either all or none of them explain other findings. So every element of a merged finding
// belongs to the same problems.
//
// It returns the remaining findings, in the order of their first members, and their causes. It adds
// the merged findings to origins.
func mergeFindings(findings []*lint.Finding, origins map[*lint.Finding]origin, causes CauseMap) ([]*lint.Finding, CauseMap) {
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
		key, canMerge := mergeKey(f, origins[f].plural)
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
	merged, mergedCauses := make([]*lint.Finding, len(ordered)), make(CauseMap)
	for i, g := range ordered {
		if g.merged == nil {
			plural := origins[g.members[0]].plural
			g.merged = merge(g.members, plural)
			origins[g.merged] = origin{plural, g.members}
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

// mergeKey returns a key that is equal for the findings of one rule that say the same about
// different logs or partitions, and recommend the same kind of remediation. ok is false if f cannot
// be merged, because it has no plural or is about something else.
func mergeKey(f *lint.Finding, plural string) (key string, ok bool) {
	unit, _ := f.Subject.Element()
	if unit != lint.LogUnit && unit != lint.PartitionUnit || plural == "" || !f.Affected.IsZero() {
		return "", false
	}
	words := []string{f.Rule, f.Fault.Kind, string(unit), f.Subject.WithoutElement().Key(), plural}
	for i := range f.Actions {
		action := &f.Actions[i]
		words = action.Warning.AppendTemplates(action.Command.AppendTemplates(action.Do.AppendTemplates(append(words, string(action.Kind)))))
	}
	return strings.Join(words, "\x00"), true
}

// merge returns one finding that affects the logs or partitions of members, which must have the same
// mergeKey and be in canonical order. It has the details of the first member, and each as an example.
func merge(members []*lint.Finding, plural string) *lint.Finding {
	merged := *members[0]
	unit, _ := merged.Subject.Element()
	merged.Subject, merged.Evidence = merged.Subject.WithoutElement(), slices.DeleteFunc(slices.Clone(merged.Evidence), lint.Evidence.IsExample)
	ranges := make([]lint.Range, len(members))
	for i, f := range members {
		_, ranges[i] = f.Subject.Element()
		ranges[i].Severity = f.Severity
		example := lint.Evidence{Subject: f.Subject, Message: f.Observed, Pos: f.Pos}
		if own := slices.IndexFunc(f.Evidence, lint.Evidence.IsExample); own >= 0 {
			example.Nodeset = f.Evidence[own].Nodeset
		}
		merged.Evidence = append(merged.Evidence, example)
	}
	merged.SetAffected(lint.NewSet(unit, ranges...))
	if others := merged.Affected.Without(lint.NewSet(unit, ranges[0])); !others.IsZero() {
		merged.Title, merged.Actions = wording.Capitalize(merged.Affected.String())+" "+plural, mergedActions(members, others)
	}
	return &merged
}

// mergedActions returns the actions of members. The planner merges them across logs and partitions,
// unless they have their own wording. Those are taken from the first member alone, and others are
// the elements of the remaining members.
func mergedActions(members []*lint.Finding, others lint.Set) actions.List {
	first := members[0]
	list, wordingDiffers := slices.Clone(first.Actions), false
	for _, f := range members[1:] {
		for i, action := range f.Actions {
			if !action.IsWorded() {
				list = append(list, action)
			} else if !action.Do.Equal(first.Actions[i].Do) || !action.Command.Equal(first.Actions[i].Command) {
				wordingDiffers = true
			}
		}
	}
	if wordingDiffers {
		list = append(list, actions.Inspect.Described("These steps are for {}. Repeat them for {}.",
			first.Subject.DisplayName(), others.String()))
	}
	return list
}
