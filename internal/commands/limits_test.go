package commands

import (
	"strings"
	"testing"

	"restate-lint/internal/testing/oversized"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
)

// BenchmarkRefusal in internal/testing/benchmarks runs the huge inputs.
func TestRun_RefusalNamesTheLimitOfTheReference(t *testing.T) {
	_, table, _ := strings.Cut(string(testpath.ReadFile(t, testpath.Module("docs/reference/inputs.md"))), "## Large inputs")
	_, table, _ = strings.Cut(table, "\n|")
	table, _, _ = strings.Cut(table, "\n\n")
	for i, input := range oversized.Inputs {
		t.Run(input.Name, func(t *testing.T) {
			if !oversized.HasFigure(table, input.Figure) {
				t.Errorf("the table in inputs.md lacks the limit %q", input.Figure)
			}
			if !input.IsHuge && sweep.Takes(i, 4) {
				t.Chdir(input.Write(t))
				code, out, errOut := runBuffered(strings.Fields(input.Command))
				input.CheckRefusal(t, code, out+errOut)
			}
		})
	}
}
