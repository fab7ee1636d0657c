package report

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// A ConfigError is a mistake in a configuration file or in the flags. It fails a run, so a report
// for a CI job has to show it.
type ConfigError struct {
	// Pos has the path of the file from the working directory. It is zero if the file is unknown.
	Pos text.Position
	// Message is one line that is safe to print. It begins with the position.
	Message string
}

// WithConfigFailure returns a copy of t whose Failures include one entry for all its ConfigErrors,
// or t itself if there are none.
func (t *Tally) WithConfigFailure() *Tally {
	if len(t.ConfigErrors) == 0 {
		return t
	}
	messages := lists.Map(t.ConfigErrors, func(e ConfigError) string { return e.Message })
	reason := wording.If(t.Captures == 0, "nothing was checked, because ") + ConfigMistake + ": " + strings.Join(messages, "; ")
	failed := *t
	failed.Failures = append(slices.Clip(t.Failures), analyze.CaptureFailure{
		Capture:   cmp.Or(t.ConfigErrors[0].Pos.File, "configuration"),
		Unchecked: *analyze.NotChecked(outcome.Unreadable, reason),
	})
	return &failed
}

// ConfigMistake is the clause for a run that has a ConfigError.
const ConfigMistake = "the configuration has a mistake"

// AddJobHeadline adds the first line of a report that is posted as the summary of a CI job. The
// line says whether the job passes, followed by the given description of the result. passes is true
// if all captures pass. If there are configErrors, the job fails nevertheless, and they are listed.
// The description should then include ConfigMistake.
func AddJobHeadline(p *page.Page, passes bool, description string, configErrors []ConfigError) {
	result := "failed"
	if passes && len(configErrors) == 0 {
		result = "passed"
	}
	p.AddHeading(1, "restate-lint ", result, ": ", description)
	messages := lists.Map(configErrors, func(e ConfigError) string { return e.Message })
	p.AddListSection("Correct the configuration or the flags, and run the check again", messages)
}
