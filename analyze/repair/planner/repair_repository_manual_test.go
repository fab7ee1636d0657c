package planner_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/testpath"
)

func TestSnapshotTimeoutOption_IsInEveryCommandOfTheManual(t *testing.T) {
	commands := regexp.MustCompile("restatectl [^`\n]*(\\\\\n *)?snapshots create[^`\n]*")
	for _, pattern := range []string{"README.md", "docs/guides/*.md", "rules/docs/*.md"} {
		paths, _ := filepath.Glob(testpath.Module(pattern))
		if len(paths) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		for _, path := range paths {
			page, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, command := range commands.FindAllString(string(page), -1) {
				if !strings.Contains(command, planner.SnapshotTimeoutOption) {
					t.Errorf("%s has the command %q, want %s in it", path, command, planner.SnapshotTimeoutOption)
				}
			}
		}
	}
}
