// Package rules contains the checks that restate-lint runs on a capture of a Restate cluster. They
// are written against package lint, and callers pass them to analyze.Check.
//
// Each rule is a lint.Rule that registers itself, normally in its own file. The declaration
// includes the findings of other rules that it explains, so adding a rule does not change the
// engine. A rule's documentation is in docs/<rule id>.md, and its test cases are in testdata/<rule
// id>.
//
// A finding states its Actions as actions of package remediation, and the planner turns them into
// steps. Advice that only one rule gives is written in that rule's file, as a general action with a
// constant template: advise(actions.EditConfiguration, "Set {} to 2.", setting).
package rules

import (
	"cmp"
	"embed"
	"fmt"
	"path"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/internal/spelling"
)

var registry []*lint.Rule

//go:embed docs
var docs embed.FS

// register loads the rule's documentation and adds the rule to the list that All returns.
func register(rule lint.Rule) *lint.Rule {
	registry = append(registry, lint.WithDocs(docs, rule))
	return registry[len(registry)-1]
}

// All returns every rule, sorted by id.
func All() []*lint.Rule {
	return slices.SortedFunc(slices.Values(registry), func(a, b *lint.Rule) int { return cmp.Compare(a.ID, b.ID) })
}

// Find returns the rule with the given id, or nil.
func Find(id string) *lint.Rule {
	return findFirst(registry, func(r *lint.Rule) bool { return r.ID == id })
}

// Matching returns the rules in all whose ids match the glob pattern, in the syntax of path.Match.
// It returns an error if the pattern is malformed or matches no rule. In the second case, the error
// suggests a similar id if there is one.
func Matching(all []*lint.Rule, pattern string) (matching []*lint.Rule, err error) {
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%q is not a valid pattern", pattern)
	}
	matching = filter(all, func(rule *lint.Rule) bool { ok, _ := path.Match(pattern, rule.ID); return ok })
	if len(matching) == 0 {
		ids := mapSlice(all, func(rule *lint.Rule) string { return rule.ID })
		return nil, fmt.Errorf("%q is not a rule%s", pattern, spelling.DidYouMean(pattern, ids))
	}
	return matching, nil
}
