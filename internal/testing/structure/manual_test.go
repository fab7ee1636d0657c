package structure

import (
	"io"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/commands"
)

// manualPages returns the paths of the pages for users, without the index.
func manualPages(t *testing.T) []string {
	t.Helper()
	pages := []string{"docs/concepts.md", "docs/limits.md"}
	for _, pattern := range []string{"docs/guides/*.md", "docs/reference/*.md"} {
		matches, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil {
			t.Fatal(err)
		}
		if len(matches) == 0 {
			t.Fatalf("%s matches no page, want at least one", pattern)
		}
		pages = append(pages, matches...)
	}
	return pages
}

func TestManual_IndexListsEveryPage(t *testing.T) {
	index := readModuleFile(t, "docs/README.md")
	forContributors, _ := fs.Glob(os.DirFS(root), "docs/contributing/*.md") // the pattern is valid
	for _, name := range append(manualPages(t), forContributors...) {
		if !strings.Contains(index, "]("+strings.TrimPrefix(name, "docs/")+")") {
			t.Errorf("docs/README.md has no link to %s", name)
		}
	}
}

func TestExplain_KnowsEveryTopicThatTheProgramNames(t *testing.T) {
	isPrinted := regexp.MustCompile(`\.go$|^README\.md$|^(docs|rules/docs|internal/commands/help)/.*\.(md|sh|txt)$`)
	concatenation := regexp.MustCompile(`"\s*\+\s*"`)
	reference := regexp.MustCompile(`(restate-lint\s+)?explain\s+([a-z][a-z0-9/-]*)`)
	checked := 0
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !isPrinted.MatchString(name) || strings.HasSuffix(name, "_test.go") ||
			strings.HasPrefix(name, "internal/testing/") {
			return err
		}
		// The planner appends the names of sections to its constant guideCommand.
		source := strings.ReplaceAll(readModuleFile(t, name), "guideCommand", `"restate-lint explain absent-nodes"`)
		for _, match := range reference.FindAllStringSubmatch(concatenation.ReplaceAllString(source, ""), -1) {
			program, topic := match[1], match[2]
			if program == "" && !strings.Contains(topic, "/") {
				continue // the ordinary verb
			}
			checked++
			var stderr strings.Builder
			environment := commands.Environment{Stdout: io.Discard, Stderr: &stderr, Getenv: os.Getenv}
			if code := commands.Run([]string{"explain", topic}, environment); code != 0 {
				t.Errorf("%s: explain %s exits with %d, want 0:\n%s", name, topic, code, &stderr)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if checked == 0 {
		t.Error("found no reference to a topic, want at least one")
	}
}

func TestManual_UsesNoTestData(t *testing.T) {
	testData := regexp.MustCompile(`\S+/testdata/\S*`)
	for _, name := range append(manualPages(t), "README.md") {
		for _, found := range testData.FindAllString(readModuleFile(t, name), -1) {
			t.Errorf("%s uses %s: examples belong in snapshots/examples", name, found)
		}
	}
}
