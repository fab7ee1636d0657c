package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
)

var exportCommand = regexp.MustCompile(`restatectl metadata get -k nodes_config > .*`)

// followExportHint runs the export command of report in the sandbox three times: it fails, prints
// document, and fails again. No attempt may change a file. It returns the path of the new export.
func (s *shellSandbox) followExportHint(report, document string) (exported string) {
	s.Helper()
	command := exportCommand.FindString(report)
	if command == "" {
		s.Fatalf("the report has no export command, want one:\n%s", report)
	}
	if got := strings.Count(strings.Join(strings.Fields(report), " "), snapshots.AddressHint); got != 1 {
		s.Errorf("the report mentions the address options %d times, want once:\n%s", got, report)
	}
	for second, restatectl := range []string{"false", "cat", "false"} {
		before := s.readAllFiles()
		fakes := fmt.Sprintf("restatectl() { %s; }; date() { echo 179890000%d; }; ", restatectl, second)
		s.run(document, "sh", "-c", fakes+command)
		for file, content := range s.readAllFiles() {
			if old, existed := before[file]; existed && content != old {
				s.Errorf("%q changed %s, want only a new file", command, file)
			} else if !existed && content == document {
				exported = filepath.Join(filepath.Dir(s.dir), file)
			}
		}
	}
	return exported
}

// newExportSandbox returns a sandbox with nothing but the two documents of a healthy cluster.
func newExportSandbox(t *testing.T) *shellSandbox {
	t.Helper()
	s := newShellSandbox(t)
	s.dir = filepath.Join(t.TempDir(), "export")
	if err := os.CopyFS(s.dir, os.DirFS(testpath.Module("snapshots/examples/removed-node/before"))); err != nil {
		t.Fatal(err)
	}
	return s
}

// The missing document lies beside the one that is passed.
func TestCheck_AdviceForMissingExportEndsInCleanCheck(t *testing.T) {
	s := newExportSandbox(t)
	report := s.runLinter("check", "bifrost_config.json")
	assertMentions(t, report, "Pass both documents")
	exported := s.followExportHint(report, readFile(t, "nodes_config.json"))
	assertMentions(t, s.runLinter("check", "bifrost_config.json", exported), "NO PROBLEMS FOUND")

	if err := os.Remove("nodes_config.json"); err != nil {
		t.Fatal(err)
	}
	assertMentions(t, s.runLinter("check", "."), "NO PROBLEMS FOUND") // in spite of the failed attempts
}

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
			s := newExportSandbox(t)
			check := func() string { return strings.Join(strings.Fields(s.runLinter("check", ".")), " ") }
			old := filepath.Join(s.dir, file)
			addFile(t, old, []byte(damaged))
			assertMentions(t, check(), snapshots.ReplacementHint)

			exported := s.followExportHint(s.runLinter("check", "."), string(intact))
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
