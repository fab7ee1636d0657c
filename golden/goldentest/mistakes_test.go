package goldentest_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testpath"
)

// runCommand runs a command line in the working directory, and returns its exit code and all output.
func runCommand(commandLine string) (code int, output string) {
	var out strings.Builder
	code = commands.Run(strings.Fields(commandLine), commands.Environment{
		Stdin: strings.NewReader("q\n"), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
	})
	return code, out.String()
}

// listCommands returns the names of the subcommands that the help of a command lists.
func listCommands(parent string) (names []string) {
	_, help := runCommand(parent + " --help")
	help, _, _ = strings.Cut(help, "\nexamples:")
	for _, match := range regexp.MustCompile(`(?m)^  ([a-z]+) {2,}[a-z]`).FindAllStringSubmatch(help, -1) {
		names = append(names, strings.TrimSpace(parent+" "+match[1]))
	}
	return names
}

// readersOfExports has command lines for each command that reads exports. A line that begins with
// "first " has to print only the first mistake.
var readersOfExports = map[string][]string{
	"check": {
		"check captures/shop", "check --all captures/shop", "check --format line captures/shop", "first check captures/...",
	},
	"describe":      {"describe captures/shop", "describe --log 7 captures/shop"},
	"export":        {"first export captures/shop -o exported"},
	"whatif":        {"first whatif captures/shop", "first whatif --without N1 captures/shop"},
	"removable":     {"first removable N1 captures/shop", "first removable --survey captures/shop"},
	"upgrade":       {"first upgrade --from 1.7.12 --to 1.8 captures/shop"},
	"diff":          {"diff captures/prod captures/shop", "diff captures/shop captures/prod"},
	"timeline":      {"first timeline captures/shop"},
	"redact":        {"first redact captures/shop -o redacted.tar"},
	"golden check":  {"golden check captures/...", "golden check --quiet captures/...", "golden check --format json captures/..."},
	"golden accept": {"golden accept captures/..."},
	"golden review": {"golden review captures/..."},
}

func TestReadersOfExports_CoversEveryCommand(t *testing.T) {
	readsNoExport := []string{"capture", "rules", "explain", "golden", "config", "completion", "man"}
	listed := append(listCommands(""), listCommands("golden")...)
	for name := range readersOfExports {
		if !slices.Contains(listed, name) {
			t.Errorf("the help lists no command %q", name)
		}
	}
	for _, name := range listed {
		if readersOfExports[name] == nil && !slices.Contains(readsNoExport, name) {
			t.Errorf("readersOfExports has no command line for %q", name)
		}
	}
}

func TestRun_EveryCommandLocatesMistakes(t *testing.T) {
	const nodes, logs = "nodes_config.json", "bifrost_config.json"
	type edit struct{ file, old, with, position string }
	for name, test := range map[string]struct {
		edits []edit // in the order of their positions
		// except lists the starts of the command lines that have no reason to mention these mistakes.
		except []string
	}{
		"three mistakes": {edits: []edit{
			{logs, `{\"node\":2}`, "2", "3:62"}, {logs, "[1,2]}", "[1,N2]}", "5:90"}, {nodes, `"log-server"],`, `"log-server",],`, "4:77"},
		}},
		"both files begin with a mistake": {edits: []edit{
			{logs, `"version"`, "version", "1:2"}, {nodes, `"version"`, "version", "1:2"},
		}},
		"a duplicate key and an unknown state": {edits: []edit{
			{nodes, `"name": "n1",`, `"name": "n1", "name": "n9",`, "3:31"}, {nodes, "read-write", "readwrite", "5:44"},
		}, except: []string{"first export", "first redact", "describe --log"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, "captures")
			for _, file := range []string{nodes, logs} {
				content, err := os.ReadFile(testpath.Module("snapshots/examples/minimal/" + file))
				c.must(err)
				edited := string(content)
				for _, e := range test.edits {
					if e.file == file {
						edited = strings.Replace(edited, e.old, e.with, 1)
					}
				}
				c.write(c.capture("shop/"+file), edited)
			}
			assertLocated := func(t *testing.T, output string, edits []edit) {
				t.Helper()
				for _, e := range edits {
					if want := "captures/shop/" + e.file + ":" + e.position; !strings.Contains(output, want) {
						t.Errorf("the output lacks %s\n%s", want, output)
					}
				}
			}
			t.Run("goldentest", func(t *testing.T) {
				output, passed := c.goTest()
				if passed {
					t.Error("go test passes, want a failure")
				}
				assertLocated(t, output, test.edits)
			})
			t.Chdir(c.path("."))
			t.Run("annotations", func(t *testing.T) {
				_, output := runCommand("golden check --root . --format github captures/...")
				for _, e := range test.edits {
					want := "::error file=captures/shop/" + e.file + ",line=" + strings.Replace(e.position, ":", ",col=", 1)
					if !strings.Contains(output, want) {
						t.Errorf("the output lacks %s\n%s", want, output)
					}
				}
			})
			for _, lines := range readersOfExports {
				for _, line := range lines {
					if slices.ContainsFunc(test.except, func(start string) bool { return strings.HasPrefix(line, start) }) {
						continue
					}
					t.Run(line, func(t *testing.T) {
						edits := test.edits
						line, needsOnlyFirst := strings.CutPrefix(line, "first ")
						if needsOnlyFirst {
							edits = edits[:1]
						}
						code, output := runCommand(line)
						if code == 0 {
							t.Errorf("the exit code is 0, want a failure:\n%s", output)
						}
						assertLocated(t, output, edits)
					})
				}
			}
		})
	}
}
