package analyze

import (
	"restate-lint/analyze/lint"
)

// A Model provides the knowledge about a cluster that is inferred from a capture, rather than read
// directly from its documents. It extends lint.Model with the methods that the engine and the
// golden files need. Package diagnosis implements it.
type Model interface {
	lint.Model
	// Causes maps each of the given findings to those among them that cause it, according to the
	// declarations in Rule.Explains of the given rules.
	Causes(rules []*lint.Rule, findings []*lint.Finding) CauseMap
	// AddFacts adds the facts that the model knows, such as the health of the cluster, to a table that
	// already contains the facts from the metadata. result must come from a check with this model.
	AddFacts(table FactTable, result *Result)
}

// A CauseMap maps a finding to the findings that explain it. A cause can be listed twice.
type CauseMap map[*lint.Finding][]*lint.Finding
