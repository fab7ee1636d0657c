package nodes_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testpath"
)

// guidePath is the page whose example is NodeWithoutRoles. That rule is not shipped.
var guidePath = testpath.Module(".github/CONTRIBUTING.md")

// cutGuide splits the contributor guide around the content of its first code block in language.
func cutGuide(t *testing.T, language string) (before, block, after string) {
	t.Helper()
	guide, err := os.ReadFile(guidePath)
	if err != nil {
		t.Fatal(err)
	}
	const closing = "```\n"
	opening := "```" + language + "\n"
	before, rest, _ := strings.Cut(string(guide), opening)
	block, after, isFound := strings.Cut(rest, closing)
	if !isFound {
		t.Fatalf("CONTRIBUTING.md has no %s block", language)
	}
	return before + opening, block, closing + after
}

// The guide shows the whole file, in the package of the real rules. With -update, the test copies
// the file into the guide.
func TestContributing_ShowsExampleRule(t *testing.T) {
	source, err := os.ReadFile("example_rule_test.go")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Replace(string(source), "package nodes_test", "package nodes", 1)
	before, got, after := cutGuide(t, "go")
	if flag.Lookup("update").Value.String() == "true" && os.Getenv("CI") == "" {
		if err := os.WriteFile(guidePath, []byte(before+want+after), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("CONTRIBUTING.md differs from example_rule_test.go (-file +guide), run go generate ./rules:\n%s", diff)
	}
}

// The case in the guide must pass in the runner that tests the shipped rules.
func TestContributing_ExampleRulePassesItsCase(t *testing.T) {
	_, archive, _ := cutGuide(t, "txtar")
	t.Chdir(t.TempDir())
	dir := filepath.Join("testdata", NodeWithoutRoles.ID)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "guide.txtar"), []byte(archive), 0o600); err != nil {
		t.Fatal(err)
	}
	ruletest.Run(t, NodeWithoutRoles)
}
