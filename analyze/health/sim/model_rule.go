package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// A ModelRule is a named entry of the model: an inference from observations, a case of the failover
// model, or a limit of what a capture can show. The model applies every rule to every release,
// including those that the rule was not measured on.
type ModelRule struct {
	// Name identifies the rule in JSON reports, in kebab case.
	Name string
	// Source is the observation or reasoning that the rule rests on.
	Source string
	// MeasuredOn lists the Restate releases on which the behavior was observed. It is empty for a
	// rule that follows from missing data or from reasoning alone.
	MeasuredOn []string
	// Doubt is a sentence that explains an unknown result to the operator. It is empty if the rule
	// never makes a result unknown. {nodes} stands for Reason.Nodes, as in package message.
	Doubt string
	// MayImprove is true for an exception by which a further node failure can improve a result.
	MayImprove bool
}

// The values of ModelRule.MeasuredOn.
var (
	on1712And181 = []string{"1.7.12", "1.8.1"}
	on181        = []string{"1.8.1"}
)

// A Reason is a rule that made a result unknown.
type Reason struct {
	Rule *ModelRule
	// Nodes are the nodes whose state is in doubt, in ascending order. It is nil if the rule is not
	// about particular nodes.
	Nodes []cluster.NodeID
}

// addReason adds rule and nodes to reasons, which has one element for each rule.
func addReason(reasons []Reason, rule *ModelRule, nodes ...cluster.NodeID) []Reason {
	i := slices.IndexFunc(reasons, func(r Reason) bool { return r.Rule == rule })
	if i < 0 {
		i = len(reasons)
		reasons = append(reasons, Reason{Rule: rule})
	}
	for _, id := range nodes {
		if at, found := slices.BinarySearch(reasons[i].Nodes, id); !found {
			reasons[i].Nodes = slices.Insert(reasons[i].Nodes, at, id)
		}
	}
	return reasons
}

// A decision is the result that a rule gave during a query.
type decision struct {
	rule   *ModelRule
	result Tristate
}

// decide returns result, and attributes it to rule if the query is being traced.
func (s *Scenario) decide(rule *ModelRule, result Tristate) Tristate {
	if s.decisions != nil {
		*s.decisions = append(*s.decisions, decision{rule, result})
	}
	return result
}

// trace returns the result of query, and the decisions that were made to compute it.
func (s *Scenario) trace(query func(*Scenario) Tristate) (result Tristate, decisions []decision) {
	traced := *s
	traced.decisions = &decisions
	result = query(&traced)
	return result, decisions
}

// WhyUnknown returns the reasons why ss.Unanimous(query) is Unknown, or nil if it is not. They are
// the rules that gave no answer within a scenario and, if the scenarios disagree, the doubts about
// nodes and links in which the scenarios differ.
func (ss Scenarios) WhyUnknown(query func(*Scenario) Tristate) (reasons []Reason) {
	lowest, highest := Yes, No
	for _, s := range ss {
		result, decisions := s.trace(query)
		lowest, highest = min(lowest, result), max(highest, result)
		for _, d := range decisions {
			if result == Unknown && d.result == Unknown && d.rule.Doubt != "" {
				reasons = addReason(reasons, d.rule)
			}
		}
	}
	if lowest != highest {
		for _, doubt := range ss[0].evidence.doubts {
			reasons = addReason(reasons, doubt.Rule, doubt.Nodes...)
		}
	}
	return reasons
}
