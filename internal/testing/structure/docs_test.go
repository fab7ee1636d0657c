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

// quotedPackage matches the name of a package in the tables of architecture.md.
var quotedPackage = regexp.MustCompile("`((?:analyze|docs|golden|internal|rules|snapshots)(?:/[a-z]+)*)`")

// The tables list the packages of the first two levels, each on the right side of the core's border.
func TestArchitecture_ListsEveryPackage(t *testing.T) {
	guide, err := os.ReadFile(root + "/docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]bool{".": true}
	for header, isCore := range map[string]bool{"| core package |": true, "| other package |": false} {
		_, rest, _ := strings.Cut(string(guide), header)
		table, _, _ := strings.Cut(rest, "\n\n")
		for _, match := range quotedPackage.FindAllStringSubmatch(table, -1) {
			dir := match[1]
			documented[dir] = true
			if _, err := os.Stat(path.Join(root, dir)); err != nil {
				t.Error(err)
			}
			if slices.Contains(core, dir) != isCore {
				t.Errorf("architecture.md lists %s in the wrong table", dir)
			}
		}
	}
	forEachSourceFile(t, func(name string, _ []byte) {
		parts := strings.Split(path.Dir(name), "/")
		dir := path.Join(parts[:min(len(parts), 2)]...)
		if !documented[dir] && path.Base(dir) != "internal" {
			t.Errorf("architecture.md does not list %s", dir)
			documented[dir] = true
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
