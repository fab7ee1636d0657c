package lint

import (
	"cmp"
	"slices"

	"restate-lint/internal/wording"
)

// A Clause summarizes a finding in the verdict of a report. The verdict includes the clause of
// every unsuppressed error and warning, whereas a finding without a clause appears there, by its
// title, only if it is the worst one.
//
// Clauses with the same Lead merge into one sentence, even across rules: "nodesets reference N4
// (removed) and N9 (not in the nodes configuration)".
type Clause struct {
	// Lead is the start of the sentence in lower case, such as "nodesets reference".
	Lead string
	// Item is one element of the list that follows Lead, such as "N4 (removed)".
	Item string
}

// IsZero reports whether the clause is absent.
func (c Clause) IsZero() bool { return c == Clause{} }

// MergeClauses returns one sentence, without a period, for each distinct lead among the clauses of
// findings. Each item is listed once, in the order of the findings' nodes.
func MergeClauses(findings []*Finding) (sentences []string) {
	node := func(f *Finding) int64 {
		if f.Subject.Node == nil {
			return -1
		}
		return int64(*f.Subject.Node)
	}
	type nodeClause struct {
		Clause
		node int64
	}
	var clauses []nodeClause
	listed := make(map[nodeClause]bool) // thousands of findings share a few clauses
	for _, f := range findings {
		if clause := (nodeClause{f.Clause, node(f)}); !f.Clause.IsZero() && !listed[clause] {
			listed[clause], clauses = true, append(clauses, clause)
		}
	}
	slices.SortStableFunc(clauses, func(a, b nodeClause) int { return cmp.Compare(a.node, b.node) })
	var leads []string
	items, seen := make(map[string][]string), make(map[Clause]bool)
	for _, c := range clauses {
		if items[c.Lead] == nil {
			leads = append(leads, c.Lead)
		}
		if !seen[c.Clause] {
			seen[c.Clause], items[c.Lead] = true, append(items[c.Lead], c.Item)
		}
	}
	for _, lead := range leads {
		sentences = append(sentences, lead+" "+wording.JoinAnd(items[lead]))
	}
	return sentences
}
