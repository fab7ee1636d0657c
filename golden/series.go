package golden

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"restate-lint/analyze/outcome"
)

// FailedCaptures returns a comparison for each folder or file that has a golden file, or is in the
// series of one, and in which the search found nothing. An export that failed leaves such a folder.
// paths are the arguments of the search, of which only those of the form DIR/... count, and
// found are the comparisons of all its inputs.
func (s Store) FailedCaptures(paths []string, found []*Comparison) (failed []*Comparison) {
	series, depth := s.seriesOfFolders()
	known := make(map[string]bool)
	for _, c := range found {
		// A name may begin above DIR in order to be unique.
		for name := c.Capture; name != ""; _, name, _ = strings.Cut(name, "/") {
			for folder := name; folder != path.Dir(folder); folder = path.Dir(folder) {
				known[folder] = true
			}
		}
	}
	isExpected := func(root, name string) bool {
		if dated, ok := parseDatedName(name); ok {
			return series[dated.series]
		}
		g, err := s.Read(name)
		return err == nil && searchedSources([]string{root + "..."})[g.Source]
	}
	const reason = "a golden file expects a capture here, but there is no Restate metadata"
	var visit func(root, dir string, levels int)
	visit = func(root, dir string, levels int) {
		entries, _ := os.ReadDir(filepath.Join(root, dir)) // the search reports an unreadable directory
		for _, entry := range entries {
			name := path.Join(dir, entry.Name())
			isLink := entry.Type()&fs.ModeSymlink != 0 // its target is known under its own name
			if !known[name] && !isLink && isExpected(root, name) {
				failed = append(failed, UncheckedComparison(name, outcome.Unchecked(outcome.Unreadable, reason)))
			} else if entry.IsDir() && levels > 1 {
				visit(root, name, levels-1)
			}
		}
	}
	for _, argument := range paths {
		if root, last := filepath.Split(argument); last == "..." && depth > 0 {
			visit(root, ".", depth)
		}
	}
	return failed
}

// seriesOfFolders returns the series of the dated golden files and of the dated folders above them,
// and the highest number of path elements in the name of any golden file.
func (s Store) seriesOfFolders() (series map[string]bool, depth int) {
	series = make(map[string]bool)
	all, _ := s.List() // an unreadable store is reported when its files are read
	for _, name := range all {
		depth = max(depth, strings.Count(name, "/")+1)
	}
	for _, names := range s.listSeries() {
		newest := names[len(names)-1].name
		for name := newest; name != path.Dir(name); name = path.Dir(name) {
			if dated, ok := parseDatedName(name); ok {
				series[dated.series] = true
			}
		}
	}
	return series, depth
}
