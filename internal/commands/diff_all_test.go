package commands_test

import (
	"regexp"
	"testing"

	"restate-lint/internal/testing/testpath"
)

func TestDiff_AllListsEveryNodesetInEveryFormat(t *testing.T) {
	t.Parallel()
	examples, many := testpath.Module("snapshots/examples")+"/", testpath.Captures("absent-members/every-fourth-log.tar.gz")
	rowPattern := regexp.MustCompile(`loglet \d+\\?_\d+`)
	for name, test := range map[string]struct {
		before, after string
		want          int
	}{
		"more than a short report has":     {examples + "removed-node/before", examples + "removed-node/after", 6},
		"more than a finding has, if new":  {examples + "healthy.tar.gz", many, 32},
		"more than a finding has, if gone": {many, examples + "healthy.tar.gz", 32},
	} {
		for _, format := range []string{"text", "markdown", "html"} {
			t.Run(name+"/"+format, func(t *testing.T) {
				_, report, _ := runCLI(t, nil, "diff", "--all", "--format", format, test.before, test.after)
				if got := len(rowPattern.FindAllString(report, -1)); got != test.want {
					t.Errorf("the report lists %d nodesets, want %d:\n%s", got, test.want, report)
				}
			})
		}
	}
}
