package commands

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testpath"
)

func TestDiff_OnlyNewKeepsTheReportInEveryFormat(t *testing.T) {
	t.Parallel()
	export := func(time string) string {
		return testpath.Module("snapshots/examples/history/prod-20261230T" + time + "Z")
	}
	full := testpath.Captures("exports/healthy-3node-1.7.12")
	partial := t.TempDir()
	for _, name := range []string{nodesFile, logsFile} {
		if err := os.WriteFile(filepath.Join(partial, name), testpath.ReadFile(t, full+"/metadata/"+name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, test := range map[string]struct {
		before, after, shown string
		want                 int
	}{
		"drain":         {export("101504"), export("101536"), "read-only", 0},
		"new error":     {export("101536"), export("101547"), "nodeset-removed-node", 1},
		"repair":        {export("101620"), export("101631"), "trimmed", 0},
		"less complete": {full, partial, "less complete", 1},
	} {
		for _, f := range format.AnswerFormats() {
			t.Run(name+"/"+f.Name, func(t *testing.T) {
				out := mustExit(t, "diff --no-config --only new --format "+f.Name+" "+test.before+" "+test.after, test.want)
				if !strings.Contains(out, test.shown) {
					t.Errorf("the report lacks %q:\n%s", test.shown, out)
				}
			})
		}
	}
}

func TestEditedParameter_CountsInEachCommand(t *testing.T) {
	healthy, _, _ := readExports(t)
	for parameter, edit := range map[string][2]string{
		"replication": {`{\"node\":2}`, `{\"node\":3}`},
		"sequencer":   {`\"N1:2\"`, `\"N1:1\"`},
	} {
		t.Run(parameter, func(t *testing.T) {
			t.Chdir(t.TempDir())
			const before, after = "captures/prod-2027-01-01", "captures/prod-2027-01-02"
			healthy.writeTo(t, before)
			mustExit(t, "golden accept", 0)
			edited := strings.Replace(healthy[logsFile], edit[0], edit[1], 1)
			twoDocuments{nodesFile: healthy[nodesFile], logsFile: edited}.writeTo(t, after)
			want := regexp.MustCompile(`log \d +segment edited: ` + parameter)
			for command, code := range map[string]int{
				"diff " + before + " " + after:            1,
				"diff --only new " + before + " " + after: 1,
				"timeline captures":                       0,
				"golden check":                            1,
				"golden check --only new":                 1,
				"golden accept":                           1,
			} {
				if out := mustNotWrite(t, command, code); !want.MatchString(out) {
					t.Errorf("%s does not print %q:\n%s", command, want, out)
				}
			}
			mustExit(t, "golden accept --allow-new-errors", 0)
			mustExit(t, "golden check", 0)
		})
	}
}
