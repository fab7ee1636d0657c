package analyze

import (
	"path"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
)

// A Profile is a choice of rules and thresholds for one kind of work.
type Profile struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	// Rules and Skip are patterns of rule ids; no Rules means all.
	Rules []string `json:"rules,omitempty"`
	Skip  []string `json:"skip,omitempty"`
	// Documents keeps only the rules that need nothing but these; none means any.
	Documents []documents.Kind `json:"documents,omitempty"`
	// FailOn and Show are severities, FailOn also "never".
	FailOn          string `json:"fail_on"`
	Show            string `json:"show"`
	RequireComplete bool   `json:"require_complete"`
}

var profiles = []Profile{
	{
		Name:    "post-mortem",
		Summary: "for the dump of a dead cluster: everything that it can tell",
		FailOn:  "never",
		Show:    "note",
	},
	{
		Name:    "pre-upgrade",
		Summary: "before nodes are restarted: a warning is a reason to wait",
		Skip:    []string{"ghost-node", "node-keeps-restarting"},
		FailOn:  "warning",
		Show:    "warning",
	},
	{
		Name:            "ci",
		Summary:         "for a CI job: only what the metadata itself shows; a missing document fails",
		Documents:       []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata, documents.SchemaRegistry},
		Skip:            []string{"metadata-views-differ", "no-snapshot-repository"},
		FailOn:          "error",
		Show:            "warning",
		RequireComplete: true,
	},
}

// Profiles returns all profiles, in the order in which they are listed.
func Profiles() []Profile { return slices.Clone(profiles) }

// FindProfile returns the profile of a name, or nil.
func FindProfile(name string) *Profile {
	if i := slices.IndexFunc(profiles, func(p Profile) bool { return p.Name == name }); i >= 0 {
		return &profiles[i]
	}
	return nil
}

// Selects reports whether a rule belongs to the profile.
func (p *Profile) Selects(rule *lint.Rule) bool {
	matches := func(pattern string) bool { ok, _ := path.Match(pattern, rule.ID); return ok }
	if len(p.Rules) > 0 && !slices.ContainsFunc(p.Rules, matches) || slices.ContainsFunc(p.Skip, matches) {
		return false
	}
	return len(p.Documents) == 0 || !slices.ContainsFunc(rule.Requires, func(kind documents.Kind) bool { return !slices.Contains(p.Documents, kind) })
}
