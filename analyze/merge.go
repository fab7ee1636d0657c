package analyze

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// An origin records how a rule reported a finding.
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
func mergeFindings(
	findings []*lint.Finding, origins map[*lint.Finding]origin, causes CauseMap,
) ([]*lint.Finding, CauseMap) {
	m := newMerger(origins, causes)
	groups := lists.GroupBy(findings, m.groupOf)
	merged := make([]*lint.Finding, len(groups))
	mergedByGroup := make(map[int]*lint.Finding, len(groups))
	for i, members := range groups {
		first := members[0]
		merged[i] = first
		if plural := origins[first].plural; canMerge(first, plural) {
			merged[i] = merge(members, plural)
			origins[merged[i]] = origin{plural: plural, members: members}
		}
		mergedByGroup[m.groupOf(first)] = merged[i]
	}

	mergedCauses := make(CauseMap)
	for i, members := range groups {
		for _, cause := range causes[members[0]] {
			mergedCauses[merged[i]] = append(mergedCauses[merged[i]], mergedByGroup[m.groupOf(cause)])
		}
	}
	return merged, mergedCauses
}

// A merger gives the same group number to the findings that become one.
type merger struct {
	origins     map[*lint.Finding]origin
	causes      CauseMap
	isCause     map[*lint.Finding]bool
	groups      map[*lint.Finding]int
	groupsByKey map[string]int
}

func newMerger(origins map[*lint.Finding]origin, causes CauseMap) *merger {
	m := &merger{
		origins:     origins,
		causes:      causes,
		isCause:     make(map[*lint.Finding]bool),
		groups:      make(map[*lint.Finding]int, len(origins)),
		groupsByKey: make(map[string]int),
	}
	for _, list := range causes {
		for _, cause := range list {
			m.isCause[cause] = true
		}
	}
	return m
}

// groupOf returns the group number of f, which depends on those of its causes.
func (m *merger) groupOf(f *lint.Finding) int {
	if group, isKnown := m.groups[f]; isKnown {
		return group
	}
	own := len(m.groups)
	m.groups[f] = own // also ends the recursion if custom rules declare a cycle
	plural := m.origins[f].plural
	if !canMerge(f, plural) {
		return own
	}

	key := mergeKey(f, plural) + strconv.FormatBool(m.isCause[f])
	for _, group := range lists.SortedUnion(lists.Map(m.causes[f], m.groupOf)) {
		key += " " + strconv.Itoa(group)
	}
	if _, exists := m.groupsByKey[key]; !exists {
		m.groupsByKey[key] = own
	}
	m.groups[f] = m.groupsByKey[key]
	return m.groups[f]
}

// canMerge reports whether f is about one log or partition, and has a title for several of them.
func canMerge(f *lint.Finding, plural string) bool {
	unit, _ := f.Subject.Element()
	isLogOrPartition := unit == lint.LogUnit || unit == lint.PartitionUnit
	return isLogOrPartition && plural != "" && f.Affected.IsZero()
}

// mergeKey returns a key that is equal for the findings of one rule that say the same about
// different logs or partitions, and recommend the same kind of remediation.
func mergeKey(f *lint.Finding, plural string) string {
	unit, _ := f.Subject.Element()
	words := []string{f.Rule, f.Fault.Kind, string(unit), f.Subject.WithoutElement().Key(), plural}
	words = append(words, strconv.FormatBool(f.IsTransient))
	for i := range f.Actions {
		action := &f.Actions[i]
		words = append(words, string(action.Kind))
		words = action.Do.AppendTemplates(words)
		words = action.Command.AppendTemplates(words)
		words = action.Warning.AppendTemplates(words)
	}
	return strings.Join(words, "\x00")
}

// merge returns one finding that affects the logs or partitions of members, which must have the same
// mergeKey and be in canonical order. It has the details of the first member, and each as an example.
func merge(members []*lint.Finding, plural string) *lint.Finding {
	merged := *members[0]
	unit, _ := merged.Subject.Element()
	merged.Subject = merged.Subject.WithoutElement()
	merged.Evidence = merged.OtherEvidence()
	ranges := make([]lint.Range, len(members))
	for i, f := range members {
		_, ranges[i] = f.Subject.Element()
		ranges[i].Severity = f.Severity
		example := lint.Evidence{Subject: f.Subject, Message: f.Observed, Pos: f.Pos}
		if own := slices.IndexFunc(f.Evidence, lint.Evidence.IsExample); own >= 0 {
			example.Nodeset, example.Loglet = f.Evidence[own].Nodeset, f.Evidence[own].Loglet
		}
		merged.Evidence = append(merged.Evidence, example)
	}
	merged.SetAffected(lint.NewSet(unit, ranges...))
	if others := merged.Affected.Without(lint.NewSet(unit, ranges[0])); !others.IsZero() {
		merged.Title = wording.Capitalize(merged.Affected.String()) + " " + plural
		merged.Actions = mergedActions(members, others)
	}
	return &merged
}

// mergedActions returns the actions of members. The planner merges them across logs and partitions,
// unless they have their own wording. Such actions are taken from the first member alone, followed
// by the advice to repeat them for others, the logs or partitions of the remaining members.
func mergedActions(members []*lint.Finding, others lint.Set) actions.List {
	first := members[0]
	list := slices.Clone(first.Actions)
	wordingDiffers := false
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
