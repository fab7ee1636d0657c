package analyze

import (
	"path"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/documents"
)

// A Profile is a named selection of rules and severity thresholds for one use case.
type Profile struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	// Rules and Skip are glob patterns of the rule ids to include and to exclude. An empty Rules
	// includes all.
	Rules []string `json:"rules,omitempty"`
	Skip  []string `json:"skip,omitempty"`
	// Documents, if not empty, restricts the profile to rules that require no other documents.
	Documents []documents.Kind `json:"documents,omitempty"`
	// FailOn is the lowest severity that fails the run, or "never". Show is the lowest severity
	// that is printed.
	FailOn          string `json:"fail_on"`
	Show            string `json:"show"`
	RequireComplete bool   `json:"require_complete"`
}

var builtinProfiles = []Profile{
	{
		Name:    "post-mortem",
		Summary: "analyze a failed cluster: show all findings, and never fail",
		FailOn:  "never",
		Show:    "note",
	},
}

// Profiles returns the built-in profiles in display order.
func Profiles() []Profile { return slices.Clone(builtinProfiles) }

// FindProfile returns the built-in profile with the given name, or nil.
func FindProfile(name string) *Profile {
	if i := slices.IndexFunc(builtinProfiles, func(p Profile) bool { return p.Name == name }); i >= 0 {
		return &builtinProfiles[i]
	}
	return nil
}

// Selects reports whether the profile includes the rule.
func (p *Profile) Selects(rule *lint.Rule) bool {
	matches := func(pattern string) bool {
		ok, _ := path.Match(pattern, rule.ID) // a malformed pattern matches nothing
		return ok
	}
	isIncluded := len(p.Rules) == 0 || slices.ContainsFunc(p.Rules, matches)
	if !isIncluded || slices.ContainsFunc(p.Skip, matches) {
		return false
	}
	isAllowed := func(kind documents.Kind) bool { return slices.Contains(p.Documents, kind) }
	return len(p.Documents) == 0 || lists.All(rule.Requires, isAllowed)
}
