package analyze

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// An origin holds extra details about a finding, which lint.Finding does not store. The engine
// needs them to merge findings and to build titles.
type origin struct {
	plural string // the end of a title for several subjects, such as "are down"; see lint.Predicate
	// members are the findings about single logs or partitions that were merged into the finding. It
	// is nil for a finding that mergeFindings left unchanged.
	members []*lint.Finding
}

// mergeFindings combines findings that report the same problem for different logs or partitions.
// For example, it replaces four findings about one log each with one finding that affects logs 0-3.
//
// Two findings are merged only if they have the same mergeKey, and the same causes once those have
// been merged too. In addition, a finding that explains other findings is never merged with one
// that explains none. These conditions ensure that all logs or partitions of a merged finding
// belong to the same problems.
//
// It returns the new list of findings and their causes. In that list, a merged finding stands where
// the first of its original findings stood. mergeFindings also adds an entry to the map origins for
// each merged finding.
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

// A merger decides which findings are merged, by assigning the same group number to them.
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

// groupOf returns the group number of f. It first computes the group numbers of the causes of f,
// because only findings with the same causes are merged.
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

// canMerge reports whether f can be merged with other findings. That requires that f is about a
// single log or partition, and that its rule supplied a plural form of the title (see
// lint.Predicate).
func canMerge(f *lint.Finding, plural string) bool {
	unit, _ := f.Subject.Element()
	isLogOrPartition := unit == lint.LogUnit || unit == lint.PartitionUnit
	return isLogOrPartition && plural != "" && f.Affected.IsZero()
}

// mergeKey returns a key that is equal for two findings if they come from the same rule, report the
// same problem for different logs or partitions, and recommend the same kind of remediation.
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

// merge combines the given findings into one that affects all their logs or partitions. They must
// have the same mergeKey, and be sorted by compareFindings. The result copies its details from the
// first finding, and its evidence contains an example for each of the findings.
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
			row := &f.Evidence[own]
			example.Nodeset, example.Loglet, example.Danger = row.Nodeset, row.Loglet, row.Danger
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

// mergedActions returns the remediation actions for the finding that results from merging the given
// findings. The argument others holds the logs or partitions of members[1:].
//
// Actions with the standard wording are collected from every finding, because they can be combined
// later, when the remediation plan is built. Actions with a custom wording cannot be combined, so
// they are taken only from the first finding. If the custom wording differs between the findings, a
// last action tells the operator to repeat the steps for the other logs or partitions.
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
