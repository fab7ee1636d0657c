package lint

import "restate-lint/snapshots/base/wording"

// A RetiredRule is a built-in rule that no longer exists. Stored golden files and suppressions may
// still refer to its id.
type RetiredRule struct {
	ID string
	// Successors are the ids of the rules that replace the retired rule. If one of them is about
	// segments, it is listed first.
	Successors []string
	// IsMerged is true if the successors report the same problems about the same entities as the
	// retired rule did. Only then does a golden file or a suppression that covers a finding of the
	// retired rule also cover the findings of the successors.
	IsMerged bool
}

// retiredRules lists every rule id that was removed. No id may be used again.
var retiredRules = []RetiredRule{
	{ID: "ghost-node", Successors: []string{RuleNodeDead}},
	{ID: "node-keeps-restarting", Successors: []string{RuleNodeCrashLoop}},
	{ID: "removed-too-early", Successors: []string{RuleNodesetRemovedNode, RuleAbsentNodeReferenced}, IsMerged: true},
	{ID: "unknown-node", Successors: []string{RuleNodesetUnknownNode, RuleAbsentNodeReferenced}, IsMerged: true},
}

// FindRetired returns the retired rule with the given id. ok is false if there is none.
func FindRetired(id string) (rule RetiredRule, ok bool) {
	for _, rule := range retiredRules {
		if rule.ID == id {
			return rule, true
		}
	}
	return RetiredRule{}, false
}

// String returns a clause such as "the rule ghost-node was replaced by node-dead".
func (r RetiredRule) String() string {
	return "the rule " + r.ID + " was replaced by " + wording.JoinAnd(r.Successors)
}
