package lint

import "restate-lint/internal/wording"

// A RetiredRule is a built-in rule that no longer exists. Golden files and suppressions outlive
// releases, so they may still have its id.
type RetiredRule struct {
	ID string
	// Successors are the ids of the rules that cover its subject now. A rule about segments is first.
	Successors []string
	// IsMerged is true if the successors report the same problems about the same entities. Only then
	// does an accepted or suppressed finding of the rule count for them.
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
