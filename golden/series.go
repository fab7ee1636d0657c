package golden

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/analyze/outcome"
	"restate-lint/internal/lists"
)

// FailedCaptures returns a comparison for each folder or file that has a golden file, or is in the
// series of one, and in which the search found nothing. An export that failed leaves such a folder.
// paths are the arguments of the search, of which only those of the form DIR/... count, and
// found are the comparisons of all its inputs.
func (s Store) FailedCaptures(paths []string, found []*Comparison) []*Comparison {
	series, depth := s.seriesOfFolders()
	search := &failureSearch{store: s, series: series, failed: make(map[string]bool)}
	searched := searchedSources(paths)
	for _, argument := range paths {
		dir, last := filepath.Split(argument)
		root, err := filepath.Abs(dir)
		if last != "..." || err != nil || depth == 0 {
			continue
		}
		search.root = root
		search.prefixes = []string{""}
		if len(paths) > 1 {
			search.prefixes = append(search.prefixes, trailingPaths(root)...)
		}
		search.setFound(found, searched)
		search.visit(".", depth)
	}
	const reason = "a golden file expects a capture here, but there is no Restate metadata"
	return lists.Map(slices.Sorted(maps.Keys(search.failed)), func(name string) *Comparison {
		return UncheckedComparison(name, outcome.Unchecked(outcome.Unreadable, reason))
	})
}

// A failureSearch holds the state of Store.FailedCaptures.
type failureSearch struct {
	store  Store
	series map[string]bool
	failed map[string]bool // by name, because arguments can overlap

	root string // the absolute path of the current DIR
	// prefixes are what may precede a path below root in the name of a capture. With several
	// arguments, a name begins above DIR if that makes it unique.
	prefixes []string
	// hasInput is the set of the paths below root that are or contain an input.
	hasInput map[string]bool
}

// trailingPaths returns "c/", "b/c/" and "a/b/c/" for the directory /a/b/c.
func trailingPaths(dir string) (paths []string) {
	tail := ""
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		tail = filepath.Base(dir) + "/" + tail
		paths = append(paths, tail)
	}
	return paths
}

// setFound sets hasInput from the comparisons of all inputs. searched is from searchedSources.
func (f *failureSearch) setFound(found []*Comparison, searched map[string]bool) {
	f.hasInput = make(map[string]bool)
	for _, c := range found {
		for _, prefix := range f.prefixes {
			name, hasPrefix := strings.CutPrefix(c.Capture, prefix)
			isFromOtherDir := searched[c.source] && c.source != f.sourceOf(prefix)
			if !hasPrefix || isFromOtherDir {
				continue
			}
			for ; name != path.Dir(name); name = path.Dir(name) {
				f.hasInput[name] = true
			}
		}
	}
}

// sourceOf returns the Source of the captures below root whose names have the given prefix.
func (f *failureSearch) sourceOf(prefix string) string {
	return SourceOf(strings.TrimSuffix(prefix, "/"), f.root)
}

// visit adds the failed captures in dir, a path below root, and up to levels deep.
func (f *failureSearch) visit(dir string, levels int) {
	entries, _ := os.ReadDir(filepath.Join(f.root, dir)) // the search reports an unreadable directory
	for _, entry := range entries {
		if entry.Type()&fs.ModeSymlink != 0 { // its target is known under its own name
			continue
		}
		below := path.Join(dir, entry.Name())
		if name := f.missingCaptureAt(below); name != "" {
			f.failed[name] = true
		} else if entry.IsDir() && levels > 1 {
			f.visit(below, levels-1)
		}
	}
}

// missingCaptureAt returns the name under which the store expects a capture at a path below root. It
// returns "" if the store expects none, or an input was found there.
func (f *failureSearch) missingCaptureAt(below string) string {
	// A compressed file that is no archive is reported without the extension of its compression.
	uncompressed := strings.TrimSuffix(strings.TrimSuffix(below, ".gz"), ".zst")
	if f.hasInput[below] || f.hasInput[uncompressed] {
		return ""
	}
	for _, prefix := range f.prefixes {
		if f.isExpected(prefix+below, f.sourceOf(prefix)) {
			return prefix + below
		}
	}
	return ""
}

// isExpected reports whether name is in a series, or has a golden file with the given Source.
func (f *failureSearch) isExpected(name, source string) bool {
	if dated, ok := parseDatedName(name); ok {
		return f.series[dated.series]
	}
	g, err := f.store.Read(name)
	return err == nil && g.Source == source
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
