package cases_test

import (
	"regexp"
	"testing"
)

var (
	redirection = regexp.MustCompile(`(?:restatectl|restate-lint|helm) [^\n>]* >\s*(\S+)`)
	// newFileName matches a name to which the shell adds the time, and the placeholder.
	newFileName = regexp.MustCompile(`\$\(date|^NEW-CAPTURE`)
)

// A shell empties the target of a redirection even if the command fails.
func checkNoRedirectionIntoFixedName(t *testing.T, r *checkedCapture) bool {
	matches := redirection.FindAllStringSubmatch(r.report(t, "text", short)+r.report(t, "text", everything), -1)
	for _, match := range matches {
		if !newFileName.MatchString(match[1]) {
			t.Errorf("the report has the command %q, want the time or a placeholder in the file name", match[0])
		}
	}
	return len(matches) > 0
}
