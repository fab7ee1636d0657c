package lookup

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"restate-lint/golden"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// CheckNoStoreAbove detects that a command was run too deep in a repository. It returns an error if
// a directory above the working directory contains a default store (golden.DefaultDir) with golden
// files for captures at or below the working directory. The error tells the user where to run the
// command. The search stops at the root of a git checkout, and skips unreadable stores.
func CheckNoStoreAbove() error {
	here := placeOf(".")
	for _, start := range slices.Compact([]string{here, resolveLinks(here)}) {
		for dir, up := start, ""; !isCheckout(dir) && dir != path.Dir(dir); {
			dir, up = path.Dir(dir), path.Join(up, "..")
			if !hasFilesFor(dir, start) {
				continue
			}
			if start != here { // `cd ..` would go back along the link
				up = dir
			}
			return fmt.Errorf("the golden files for this directory are in %v.\n"+
				"Run `cd %v` and repeat the command, with paths from there: this directory is %v.\n"+
				"To start a second store here, pass --dir %s",
				quote(path.Join(up, golden.DefaultDir)), quote(up), quote(relative(dir, start)), golden.DefaultDir)
		}
	}
	return nil
}

// findStoreBelow returns a remedy if a capture in lost has a golden file in a default store between
// the root and the capture, as package goldentest writes one. Otherwise it returns nil.
func (s *Search) findStoreBelow(lost []*golden.Comparison) *Remedy {
	if s.Store.Dir != golden.DefaultDir || s.Root != "" { // the user has chosen the store
		return nil
	}
	stores := make(map[string]golden.Store)
	for _, c := range lost {
		for _, dir := range withParents(path.Dir(c.Capture)) {
			store, isListed := stores[dir]
			if !isListed {
				store.Dir = path.Join(s.root, dir, golden.DefaultDir)
				if info, err := os.Stat(store.Dir); err != nil || !info.IsDir() || store.Dir == placeOf(s.Store.Dir) {
					store.Dir = ""
				}
				store = store.WithCachedBaselines()
				stores[dir] = store
			}
			if store.Dir == "" {
				continue
			}
			name := relative(dir, c.Capture)
			if _, err := os.Lstat(store.Path(store.BaselineName(name))); err == nil {
				problem := fmt.Sprintf("the golden file of %v is in %s.", text.Untrusted(c.Capture), display(store.Dir))
				return &Remedy{Problem: problem, Captures: []string{c.Capture}, Text: fmt.Sprintf(
					"%s\nRun `cd %s` and repeat the command, with paths from there.", problem, display(path.Dir(store.Dir)))}
			}
		}
	}
	return nil
}

// quote formats a path for a message, so that it can be pasted into a shell.
func quote(file string) string { return escape.Sanitize(load.QuoteArg(file)) }

func isCheckout(dir string) bool {
	_, err := os.Lstat(path.Join(dir, ".git")) // in a worktree or a submodule, .git is a file
	return err == nil
}

// hasFilesFor reports whether the directory golden.DefaultDir in dir contains a golden file for a
// capture at or below the absolute path place. Dates in the names of files and captures need not
// match.
func hasFilesFor(dir, place string) bool {
	store := golden.Store{Dir: path.Join(dir, golden.DefaultDir)}
	if info, err := os.Stat(store.Dir); err != nil || !info.IsDir() { // opening a named pipe would block
		return false
	}
	name := cmp.Or(relative(store.Dir, place), relative(dir, place))
	capture := strings.TrimSuffix(strings.TrimSuffix(name, "/metadata"), "/capture") // as in load.CaptureRef.FullName
	undated := func(name string) string { return cmp.Or(seriesOf(name), name) }
	names, _ := store.List()
	return slices.ContainsFunc(names, func(other string) bool {
		return contains(name, other) || contains(undated(name), undated(other)) || undated(capture) == undated(other)
	})
}
