package analyze

import (
	"restate-lint/analyze/lint"
)

// A Model is all that the engine and golden files ask about a cluster beyond its documents.
type Model interface {
	lint.Model
	// Causes returns the findings that explain each of findings.
	Causes(rules []*lint.Rule, findings []*lint.Finding) CauseMap
	// AddFacts adds the facts that the model knows to table, which has those of the metadata. result
	// is that of the check with this model.
	AddFacts(table FactTable, result *Result)
}

// A CauseMap maps a finding to the findings that explain it. A cause can be listed twice.
type CauseMap map[*lint.Finding][]*lint.Finding
