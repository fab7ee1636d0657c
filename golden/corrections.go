package golden

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
)

// falseFindings lists, by file version, the rules that raised false alarms in files up to that
// version, with the highest severity of these alarms. To correct a rule without failing the golden
// files of unchanged captures, list it under fileVersion, and then raise fileVersion.
var falseFindings = map[int]map[string]lint.Severity{
	4: {
		"capture-damaged":      lint.Warning, // the folder "lost" of a store
		"data-not-kept":        lint.Error,   // a container that is no server
		"log-server-data-loss": lint.Note,    // a member that needs no copy
		"metadata-corrupt":     lint.Error,   // the keys that etcdctl prints
		"metadata-quorum":      lint.Error,   // workers that joined on Restate 1.3
		"node-name-conflict":   lint.Error,   // the name of a removed node
		"role-state-mismatch":  lint.Warning, // workers that joined on Restate 1.3
		"setting-ignored":      lint.Warning, // a container that is no server
		"settings-differ":      lint.Warning, // a worker setting on another node
	},
}

// isCorrection reports whether a correction of restate-lint explains the whole difference: only
// findings in falseFindings were resolved, and nothing changed but the health that follows from them.
func (d *Difference) isCorrection() bool {
	if d.Accepted.oldVersion == 0 || len(d.Findings) == 0 || d.mayHaveGotWorse() {
		return false
	}
	if slices.ContainsFunc(d.Events, func(e statediff.Event) bool { return e.Kind != statediff.Health.Kind }) {
		return false
	}
	return lists.All(d.Findings, func(c statediff.FindingChange) bool {
		for version, rules := range falseFindings {
			if d.Accepted.oldVersion <= version && c.Severity <= rules[c.Rule] {
				return c.Kind == statediff.FindingResolved
			}
		}
		return false
	})
}

// withCorrection returns the difference that remains if all changes in d are taken as accepted.
func (d *Difference) withCorrection() *Difference {
	corrected := *d.Accepted
	corrected.State = d.Accept(func(string) bool { return true }).State
	corrected.oldVersion = 0
	rest := Compare(&corrected, d.Current)
	rest.Outdated = "this version of restate-lint no longer reports " + d.Findings[0].Rule + " here"
	rest.needsRewrite = true
	return rest
}
