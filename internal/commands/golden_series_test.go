package commands

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcluster"
)

func TestGoldenCheck_PrintsEachChangeOfSeriesOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	history := testcluster.NewHistory()
	for i, step := range []string{"restart", "remove", "restart", "restart", "remove", "restart"} {
		history.Apply(step, 4+i/4, 0) // N4 leaves on the second day, and N5 on the fifth
		mustSucceed(t, os.CopyFS(fmt.Sprintf("captures/prod-2026-12-0%d", i+1), history.Export()))
		if i == 0 {
			mustExit(t, "golden accept", 0)
		}
	}
	for _, command := range []string{"golden check", "golden check --only new"} {
		t.Run(command, func(t *testing.T) {
			text := mustExit(t, command, 1)
			for _, phrase := range []string{
				"N4 was removed", "N5 was removed", "4 later captures differ", "6 captures: 1 matching, 5 different",
			} {
				if got := strings.Count(text, phrase); got != 1 {
					t.Errorf("the text has %q %d times, want once:\n%s", phrase, got, text)
				}
			}
			const last = `captures.5.findings.#(rule=="nodeset-removed-node")#|#`
			if got := gjson.Get(mustExit(t, command+" --format json", 1), last).Int(); got != 2 {
				t.Errorf("in JSON, the last capture has %d new findings about removed nodes, want 2", got)
			}
			if got := strings.Count(mustExit(t, command+" --format junit", 1), "<failure"); got != 5 {
				t.Errorf("JUnit has %d failures, want 5", got)
			}
		})
	}
}
