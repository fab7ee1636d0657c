package commands

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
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
		content := []byte("redactions: [{match: '" + match + "', placeholder: '[host]', reason: r}]")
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
		"anchored with \\A and \\z":  {match: `\A` + correct + `\z`, from: healthy, edits: badID, want: 3},
		"anchored after a flag":      {match: `(?i)^DB\d\.CORP\.EXAMPLE$`, from: healthy, edits: badID, want: 3},
		"anchored alternative":       {match: `none|(\A` + correct + `)`, from: healthy, edits: badID, want: 3},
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

// A placeholder may be the beginning of the names. Neither a new golden file nor one that still has
// the names reveals them.
func TestGolden_HidesNamesThatBeginWithPlaceholder(t *testing.T) {
	healthy, removed, _ := readExports(t)
	export := func(t *testing.T, from twoDocuments) {
		nodes := regexp.MustCompile(`"n(\d)"`).ReplaceAllString(from[nodesFile], `"db$1.corp.example"`)
		twoDocuments{nodesFile: nodes, logsFile: from[logsFile]}.writeTo(t, "captures/a")
	}
	redact := func(t *testing.T, match string) {
		content := []byte("redactions: [{match: '" + match + "', placeholder: db, reason: r}]")
		if err := errors.Join(os.MkdirAll("goldens", 0o700), os.WriteFile("goldens/redactions.yaml", content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for name, hasOldFile := range map[string]bool{"new file": false, "file with the names": true} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			export(t, healthy)
			if hasOldFile {
				mustExit(t, "golden accept", 0)
			} else {
				redact(t, `db\d\.crop\.example`)
				mustNotWrite(t, "golden accept", 2)
			}
			redact(t, `db\d\.corp\.example`)
			shown := mustExit(t, "golden accept", 0) + mustExit(t, "golden check", 0)
			export(t, removed)
			for _, format := range []string{"text", "json", "markdown", "github", "junit"} {
				shown += mustExit(t, "golden check --all --format "+format, 1)
			}
			for _, content := range readGoldens(t) {
				shown += content
			}
			if name := regexp.MustCompile(`.*(db\d|\d\.corp).*`).FindString(shown); name != "" {
				t.Errorf("the output or the golden file has a name: %s", name)
			}
		})
	}
}

// A prohibition names the nodes whose disks to keep. It has their placeholders or, if names are
// withheld, only their ids.
func TestGolden_RedactsProhibitionAndRepair(t *testing.T) {
	healthy, removed, _ := readExports(t)
	const correct, typo = `db\d\.corp\.example`, `db\d\.crop\.example`
	example, _ := filepath.Abs("../../snapshots/examples/unsafe-start.tar.gz")
	unsafeStart := os.DirFS(filepath.Join(testcapture.Extract(t, example), "capture"))
	states := map[string]func(*testing.T){
		"removed node": func(t *testing.T) { removed.writeTo(t, "captures/a") },
		"unsafe start": func(t *testing.T) {
			if err := errors.Join(os.RemoveAll("captures/a"), os.CopyFS("captures/a", unsafeStart)); err != nil {
				t.Fatal(err)
			}
		},
	}
	prepare := func(t *testing.T, match string) {
		files, _ := filepath.Glob("captures/a/*/*")
		for _, file := range append(files, "captures/a/"+nodesFile) {
			if content, err := os.ReadFile(file); err == nil {
				_ = os.WriteFile(file, regexp.MustCompile(`\bn(\d)\b`).ReplaceAll(content, []byte("db$1.corp.example")), 0o600)
			}
		}
		content := []byte("redactions: [{match: '" + match + "', placeholder: '[host]', reason: r}]")
		if err := errors.Join(os.MkdirAll("goldens", 0o700), os.WriteFile("goldens/redactions.yaml", content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	commands := []string{"golden check --format json", "golden check", "golden check --format markdown",
		"golden check --format github", "golden check --format junit", "golden accept", "golden review"}
	for state, enter := range states {
		for _, baseline := range []string{"missing", "different", "matching"} {
			for _, match := range []string{correct, `\A` + correct + `\z`, typo} {
				t.Run(state+"/"+baseline+"/"+match, func(t *testing.T) {
					t.Chdir(t.TempDir())
					if healthy.writeTo(t, "captures/a"); baseline == "matching" {
						enter(t)
					}
					if prepare(t, correct); baseline != "missing" {
						mustExit(t, "golden accept --allow-new-errors", 0)
					}
					enter(t)
					prepare(t, match)
					want := `"prohibition": "[^"]*any old disk of N4`
					if state == "unsafe start" && match == typo {
						want += `[^"]*Keep the disk of N2\.`
					} else if state == "unsafe start" {
						want += `[^"]*Keep the disk of \[host\] \(N2\)\.`
					}
					for i, command := range commands {
						var out strings.Builder
						Run(strings.Fields(command), Environment{
							Stdin: strings.NewReader("s\n"), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
						})
						if regexp.MustCompile(`db\d`).MatchString(out.String()) {
							t.Errorf("%s prints a name:\n%s", command, &out)
						}
						if i == 0 && !regexp.MustCompile(want).MatchString(out.String()) {
							t.Errorf("%s does not match %s:\n%s", command, want, &out)
						}
					}
				})
			}
		}
	}
}
