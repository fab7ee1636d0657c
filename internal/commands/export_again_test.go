package commands_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
)

var exportCommand = regexp.MustCompile(`restatectl metadata get -k nodes_config > (\S+)`)

func TestCheck_AdviceForDamagedExportEndsInCleanCheck(t *testing.T) {
	const file = "nodes_config.json"
	healthy := testpath.Module("snapshots/examples/removed-node/before")
	intact, err := os.ReadFile(filepath.Join(healthy, file))
	if err != nil {
		t.Fatal(err)
	}
	edited := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(string(intact)) }
	for name, damaged := range map[string]string{
		"cut off":        string(intact[:500]),
		"empty":          "",
		"null":           "null\n",
		"error message":  "Error: transport error\n",
		"missing key":    edited(`"roles"`, `"role"`),
		"wrong type":     edited(`"read-write"`, "7"),
		"duplicate key":  edited(`"version"`, `"version": 1, "version"`),
		"merge conflict": edited(`  "version"`, "<<<<<<< HEAD\n\"version\""),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(healthy)); err != nil {
				t.Fatal(err)
			}
			check := func() string {
				_, stdout, _ := runCLI(t, strings.NewReader(""), "check", dir)
				return strings.Join(strings.Fields(stdout), " ")
			}
			old := filepath.Join(dir, file)
			addFile(t, old, []byte(damaged))
			report := check()
			assertMentions(t, report, snapshots.ReplacementHint, "!> "+file)
			command := exportCommand.FindStringSubmatch(report)
			if command == nil {
				t.Fatalf("the report has no export command, want one:\n%s", report)
			}

			exported := filepath.Join(dir, command[1])
			addFile(t, exported, intact)
			assertMentions(t, check(), "!metadata get") // a check in between asks for no third file

			for _, move := range [][2]string{{old, filepath.Join(t.TempDir(), file)}, {exported, old}} {
				if err := os.Rename(move[0], move[1]); err != nil {
					t.Fatal(err)
				}
			}
			assertMentions(t, check(), "NO PROBLEMS FOUND")
		})
	}
}
