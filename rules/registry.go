package rules

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"path"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/rules/logs"
	"restate-lint/rules/metadata"
	"restate-lint/rules/nodes"
	"restate-lint/rules/nodesets"
	"restate-lint/rules/partitions"
	"restate-lint/rules/services"
	"restate-lint/rules/settings"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/spelling"
)

// declared lists every rule, by subject.
var declared = slices.Concat(
	nodesets.Rules,
	logs.Rules,
	metadata.Rules,
	nodes.Rules,
	partitions.Rules,
	services.Rules,
	settings.Rules,
)

//go:embed docs
var docs embed.FS

// documented holds a copy of each declared rule, to which the rule's documentation from the folder
// docs and the evidence that it consults have been added.
var documented = lists.Map(declared, func(rule *lint.Rule) *lint.Rule {
	completed := lint.WithDocs(docs, *rule)
	completed.Consults = consultedBy(rule.ID)
	return completed
})

// All returns a copy of every rule, sorted by id. The caller may change the copies.
func All() []*lint.Rule {
	all := lists.Map(documented, (*lint.Rule).Clone)
	slices.SortFunc(all, func(a, b *lint.Rule) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// Find returns a copy of the rule with the given id, or nil.
func Find(id string) *lint.Rule {
	rule := lists.FindFirst(documented, func(r *lint.Rule) bool { return r.ID == id })
	if rule == nil {
		return nil
	}
	return rule.Clone()
}

// Matching filters the given list of rules, and returns the rules whose ids match the glob pattern,
// in the syntax of path.Match. It returns an error if the pattern is the id of a retired rule, is
// malformed, or matches no rule. In the last case, the error suggests a similar id if there is one.
func Matching(all []*lint.Rule, pattern string) (matching []*lint.Rule, err error) {
	if retired, ok := lint.FindRetired(pattern); ok {
		return nil, errors.New(retired.String())
	}
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%q is not a valid pattern", pattern)
	}
	matching = lists.Filter(all, func(rule *lint.Rule) bool { ok, _ := path.Match(pattern, rule.ID); return ok })
	if len(matching) == 0 {
		ids := lists.Map(all, func(rule *lint.Rule) string { return rule.ID })
		return nil, fmt.Errorf("%q is not a rule%s", pattern, spelling.DidYouMean(pattern, ids))
	}
	return matching, nil
}
