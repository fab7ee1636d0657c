package diagnosis

import "restate-lint/analyze/lint"

// UnassessedErrorReason explains the obstacle health.UnassessedError.
const UnassessedErrorReason = "The capture has an error, and only a full capture shows its effect."

// HasUnassessedError reports whether a gate must answer "unknown" in place of a yes, even if the user
// assumes a healthy cluster. That is so if the capture lacks live state, and has an error whose effect
// the gate does not simulate, such as an address that no peer can reach. isSimulated selects the errors
// that the gate accounts for by itself.
//
// An error that a restart does not make worse never counts. Nor does an invalid configuration file,
// which affects only the next start of its own node.
func (r *Result) HasUnassessedError(isSimulated func(*lint.Finding) bool) bool {
	if r.Health.MissingLiveState() == "" {
		return false
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		isAboutFile := f.Rule == lint.RuleSettingUnusable || f.Rule == lint.RuleSettingsContradictory
		if f.Severity == lint.Error && !f.IsRestartSafe && !isAboutFile && !isSimulated(f) {
			return true
		}
	}
	return false
}
