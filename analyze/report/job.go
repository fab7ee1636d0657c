package report

import (
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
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

// AddJobHeadline adds the first line of a report that is posted as the summary of a CI job. The
// line says whether the job passes, followed by the given description of the result. passes is true
// if all captures pass. If there are configErrors, the job fails nevertheless, and they are listed.
func AddJobHeadline(p *page.Page, passes bool, description string, configErrors []ConfigError) {
	result := "failed"
	if len(configErrors) > 0 {
		description = "the configuration has a mistake"
	} else if passes {
		result = "passed"
	}
	p.AddHeading(1, "restate-lint ", result, ": ", description)
	messages := lists.Map(configErrors, func(e ConfigError) string { return e.Message })
	p.AddListSection("Correct the configuration or the flags, and run the check again", messages)
}
