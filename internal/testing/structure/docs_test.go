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

// foldersInTree returns the paths of the folders in the tree with which architecture.md begins. A line
// begins with its folders, and is indented by two spaces for each level.
func foldersInTree(t *testing.T) (dirs []string) {
	_, rest, _ := strings.Cut(readModuleFile(t, "docs/architecture.md"), "```text\n")
	tree, _, _ := strings.Cut(rest, "```")
	var parents []string
	for _, line := range regexp.MustCompile(`(?m)^( *)(\w+/(?:, \w+/)*)`).FindAllStringSubmatch(tree, -1) {
		parents = parents[:min(len(parents), len(line[1])/2)]
		names := strings.Split(line[2], ", ")
		for _, name := range names {
			dirs = append(dirs, path.Join(path.Join(parents...), name))
		}
		parents = append(parents, names[0])
	}
	return dirs
}

// The tree has every package of the first two levels.
func TestArchitecture_ListsEveryPackage(t *testing.T) {
	documented := append(foldersInTree(t), ".")
	for _, dir := range documented {
		if _, err := os.Stat(path.Join(root, dir)); err != nil {
			t.Error(err)
		}
	}
	forEachSourceFile(t, func(name string, _ []byte) {
		parts := strings.Split(path.Dir(name), "/")
		dir := path.Join(parts[:min(len(parts), 2)]...)
		if !slices.Contains(documented, dir) && path.Base(dir) != "internal" {
			t.Errorf("architecture.md does not list %s", dir)
			documented = append(documented, dir)
		}
	})
}

func TestPackages_AreIntroducedInDocFile(t *testing.T) {
	checked := map[string]bool{".": true}
	forEachSourceFile(t, func(name string, _ []byte) {
		dir := path.Dir(name)
		if checked[dir] {
			return
		}
		checked[dir] = true
		if want := "// Package " + path.Base(dir) + " "; !strings.Contains(readModuleFile(t, dir+"/doc.go"), want) {
			t.Errorf("%s/doc.go has no package comment, want one that begins with %q", dir, want)
		}
	})
}

var (
	relativeLink = regexp.MustCompile(`\]\(([^):#\s]*)(?:#([^)]+))?\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation  = regexp.MustCompile(`[^\w -]`)
)

// anchorOf returns the anchor that GitHub gives a heading with the given title.
func anchorOf(title string) string {
	return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}

// hasAnchor reports whether GitHub gives a heading of the Markdown page the given anchor.
func hasAnchor(page []byte, anchor string) bool {
	return slices.ContainsFunc(heading.FindAllStringSubmatch(string(page), -1), func(match []string) bool {
		return anchorOf(match[1]) == anchor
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
	if err != nil {
		t.Fatal(err)
	}
	if checked == 0 {
		t.Error("found no relative link, want at least one")
	}
}
