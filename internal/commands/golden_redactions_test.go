package commands

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The nodes of two accepted captures are named like db1.corp.example. Whatever happens next, no
// command prints or writes such a name.
func TestGolden_NeverShowsRedactedNames(t *testing.T) {
	healthy, removed, _ := readExports(t)
	export := func(t *testing.T, from twoDocuments, dir string, edits ...string) {
		nodes := regexp.MustCompile(`"n(\d)"`).ReplaceAllString(from[nodesFile], `"db$1.corp.example"`)
		twoDocuments{nodesFile: strings.NewReplacer(edits...).Replace(nodes), logsFile: from[logsFile]}.writeTo(t, dir)
	}
	redact := func(t *testing.T, match string) {
		content := []byte("redactions: [{match: '"+match+"', placeholder: '[host]', reason: r}]")
		if err := errors.Join(os.MkdirAll("goldens", 0o700), os.WriteFile("goldens/redactions.yaml", content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	const correct, typo = `db\d\.corp\.example`, `db\d\.crop\.example`
	badID := []string{`"db1.corp.example": 1`, `"db1.corp.example": "x"`}
	badAddress := []string{`"name": "db1.`, `"name": "db2.`, "http://127.0.0.1:", "db3.corp.example:x"}
	commands := []string{"golden accept --allow-new-errors", "golden review"}
	for _, format := range []string{"text", "json", "markdown", "github", "junit"} {
		commands = append(commands, "golden check --all --format "+format)
	}
	for name, test := range map[string]struct {
		match, argument string
		from            twoDocuments
		edits           []string // of captures/a
		remove          string
		want            int
	}{
		"typo":                       {match: typo, from: removed, want: 2},
		"typo, one capture":          {match: typo, from: removed, argument: "captures/a", want: 2},
		"typo, orphan":               {match: typo, from: removed, remove: "captures/b", want: 2},
		"typo, no golden file":       {match: typo, from: removed, remove: "goldens/captures/a.golden.json", want: 2},
		"typo, mistake":              {match: typo, from: healthy, edits: badID, want: 2},
		"typo, mistake, one capture": {match: typo, from: healthy, edits: badAddress, argument: "captures/a", want: 2},
		"one cluster moved":          {match: correct, from: healthy, edits: []string{".example", ".internal"}, want: 2},
		"mistake":                    {match: correct, from: healthy, edits: badID, want: 3},
		"mistake and error":          {match: correct, from: healthy, edits: badAddress, want: 3},
		"mistake, no logs":           {match: correct, from: healthy, edits: badID, remove: "captures/a/" + logsFile, want: 3},
		"anchored pattern":           {match: "^" + correct + "$", from: healthy, edits: badID, want: 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			export(t, healthy, "captures/a")
			export(t, healthy, "captures/b")
			redact(t, correct)
			mustExit(t, "golden accept", 0)
			mustExit(t, "golden check captures/a", 0)
			redact(t, test.match)
			export(t, test.from, "captures/a", test.edits...)
			if err := os.RemoveAll(test.remove); err != nil {
				t.Fatal(err)
			}
			for _, command := range commands {
				var out strings.Builder
				code := Run(strings.Fields(command+" "+test.argument), Environment{
					Stdin: strings.NewReader("a\na\n"), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
				})
				files, _ := filepath.Glob("goldens/captures/*")
				for _, file := range files {
					content, _ := os.ReadFile(file)
					out.Write(content)
				}
				if code != test.want || regexp.MustCompile(`db\d|reused`).MatchString(out.String()) {
					t.Errorf("%s exits with %d, want %d, no name and no reused id:\n%s", command, code, test.want, &out)
				}
			}
		})
	}
}
