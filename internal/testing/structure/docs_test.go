package structure

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// treeEntry matches a directory in the package tree of architecture.md: its indentation, its name,
// and the mark of a supported package.
var treeEntry = regexp.MustCompile(`(?m)^( *)([a-z]+)/ *(\*?)`)

// documentedPackages returns the directories in the package tree of architecture.md, and whether
// each is part of the supported API.
func documentedPackages(t *testing.T) map[string]bool {
	t.Helper()
	guide, err := os.ReadFile(root + "/docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	supported, parent := make(map[string]bool), ""
	for _, entry := range treeEntry.FindAllStringSubmatch(string(guide), -1) {
		dir := path.Join(parent, entry[2])
		if entry[1] == "" {
			dir, parent = entry[2], entry[2]
		}
		supported[dir] = entry[3] != ""
	}
	return supported
}

func TestArchitecture_ListsEveryPackage(t *testing.T) {
	documented := documentedPackages(t)
	for dir := range documented {
		if _, err := os.Stat(path.Join(root, dir)); err != nil {
			t.Error(err)
		}
	}
	forEachSourceFile(t, func(name string, _ []byte) {
		parts := strings.Split(path.Dir(name), "/")
		dir := path.Join(parts[:min(len(parts), 2)]...)
		if _, ok := documented[dir]; !ok && dir != "." {
			t.Errorf("architecture.md does not list %s", dir)
			documented[dir] = false
		}
	})
}

func TestSupportedPackages_HaveRunnableExamples(t *testing.T) {
	tree, checked := os.DirFS(root), 0
	runnable := regexp.MustCompile(`(?s)\nfunc Example.*\n\t// Output:`)
	for dir, supported := range documentedPackages(t) {
		if !supported {
			continue
		}
		checked++
		names, _ := fs.Glob(tree, dir+"/*_test.go")
		found := false
		for _, name := range names {
			source, err := fs.ReadFile(tree, name)
			found = found || err == nil && runnable.Match(source)
		}
		if !found {
			t.Errorf("%s is a supported package, but has no example with output", dir)
		}
	}
	if checked == 0 {
		t.Error("architecture.md marks no package as supported")
	}
}

var (
	relativeLink = regexp.MustCompile(`\]\(([^):#\s]*)(?:#([^)]+))?\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation  = regexp.MustCompile(`[^\w -]`)
)

// hasAnchor reports whether GitHub gives a heading of the Markdown page the given anchor.
func hasAnchor(page []byte, anchor string) bool {
	return slices.ContainsFunc(heading.FindAllStringSubmatch(string(page), -1), func(match []string) bool {
		return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(match[1]), ""), " ", "-") == anchor
	})
}

func TestDocumentation_LinksResolve(t *testing.T) {
	tree, checked := os.DirFS(root), 0
	err := fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" || strings.Contains(name, "/testdata/golden/") {
			return err
		}
		page, err := fs.ReadFile(tree, name)
		for _, link := range relativeLink.FindAllStringSubmatch(string(page), -1) {
			checked++
			target, anchor := path.Join(path.Dir(name), cmp.Or(link[1], path.Base(name))), link[2]
			if _, err := fs.Stat(tree, target); err != nil {
				t.Errorf("%s: %v", name, err)
			} else if linked, _ := fs.ReadFile(tree, target); anchor != "" && !hasAnchor(linked, anchor) {
				t.Errorf("%s: %s has no heading #%s", name, target, anchor)
			}
		}
		return err
	})
	if err != nil || checked == 0 {
		t.Fatalf("checked %d links: %v", checked, err)
	}
}
