// Package rules says what can be wrong with a Restate cluster, judged by a snapshot of its metadata.
//
// A rule is a value in a file of its own: its identity, and the function that checks it. Registering it is all that is needed.
// What it checks and why is in docs/<rule id>.md, and its cases are in testdata/<rule id>.
//
// A finding takes its steps from the table of actions in package condition. A remedy that no other rule has stays in the file of
// its rule, as a constant sentence with values: do("Set {} to 2.", setting).
package rules

import (
	"cmp"
	"embed"
	"fmt"
	"path"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/rules/spelling"
)

var registry []*lint.Rule

//go:embed docs
var docs embed.FS

// register adds a rule to All.
func register(rule lint.Rule) *lint.Rule { //nolint:unparam // a declaration needs a value
	registry = append(registry, lint.Documented(docs, rule))
	return registry[len(registry)-1]
}

// All returns every rule, sorted by id.
func All() []*lint.Rule {
	return slices.SortedFunc(slices.Values(registry), func(a, b *lint.Rule) int { return cmp.Compare(a.ID, b.ID) })
}

// Find returns the rule with the given id, or nil.
func Find(id string) *lint.Rule {
	return find(registry, func(r *lint.Rule) bool { return r.ID == id })
}

// Matching returns those of some rules whose ids match a pattern, and at least one. The error says which rule may be meant.
func Matching(all []*lint.Rule, pattern string) (matching []*lint.Rule, err error) {
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%q is not a pattern", pattern)
	}
	matching = those(all, func(rule *lint.Rule) bool { ok, _ := path.Match(pattern, rule.ID); return ok })
	if len(matching) == 0 {
		ids := mapped(all, func(rule *lint.Rule) string { return rule.ID })
		return nil, fmt.Errorf("%q is not a rule%s", pattern, spelling.DidYouMean(pattern, ids))
	}
	return matching, nil
}
