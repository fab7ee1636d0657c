package golden

import (
	"path/filepath"
	"strings"

	"restate-lint/internal/lists"
)

// SourceOf returns the value of Golden.Source for the capture with the given name and absolute
// path: the base name of the directory or archive to which the name is relative. For a capture
// found through DIR/..., that is the base name of DIR. Unlike a path, it is the same on every
// machine. For standard input, whose path is empty, SourceOf returns "-".
func SourceOf(name, path string) string {
	if path == "" {
		return "-"
	}
	// The name of a capture in an archive may continue beyond the archive's path.
	for name = filepath.FromSlash(name); name != filepath.Dir(name); name = filepath.Dir(name) {
		if dir, ok := strings.CutSuffix(path, string(filepath.Separator)+name); ok {
			return toValidUTF8(filepath.Base(dir))
		}
	}
	return toValidUTF8(filepath.Base(path))
}

// Orphans returns the names of the golden files whose captures have vanished from a directory that
// paths name as DIR/.... comparisons are those of all captures found at paths.
//
// Old dated captures are expected to be deleted. Their golden files are returned as superseded if
// their series has a later capture, and not at all while they are the baseline of a capture.
//
// A file with the Source of another directory is not an orphan, so several directories can share a
// store. A file without a Source, or one that is unreadable, may be from any directory.
func (s Store) Orphans(paths []string, comparisons []*Comparison) (orphans, superseded []string) {
	searched := searchedSources(paths)
	if len(searched) == 0 {
		return nil, nil
	}
	// A directory may have had another name when its golden files were written.
	for _, c := range lists.Filter(comparisons, func(c *Comparison) bool { return searched[c.source] }) {
		searched[c.acceptedSource] = true
	}
	unused := s.unusedNames(comparisons)
	if len(unused) == 0 {
		return nil, nil
	}
	captured := groupBySeries(lists.Map(comparisons, func(c *Comparison) string { return c.Capture }))
	for _, name := range unused {
		if g, err := s.Read(name); err == nil && g.Source != "" && !searched[g.Source] {
			continue
		}
		dated, _ := parseDatedName(name)
		if series := captured[dated.series]; len(series) > 0 && !dated.time.After(series[len(series)-1].time) {
			superseded = append(superseded, name)
		} else {
			orphans = append(orphans, name)
		}
	}
	return orphans, superseded
}

// searchedSources returns the set of the base names of the directories that paths name as DIR/....
func searchedSources(paths []string) map[string]bool {
	sources := make(map[string]bool)
	for _, path := range paths {
		dir, last := filepath.Split(path)
		if last != "..." {
			continue
		}
		if absolute, err := filepath.Abs(dir); err == nil {
			sources[toValidUTF8(filepath.Base(absolute))] = true
		}
	}
	return sources
}

// unusedNames returns the names of the golden files that are the baseline of no compared capture.
func (s Store) unusedNames(comparisons []*Comparison) []string {
	baselines := s.WithCachedBaselines()
	inUse := make(map[string]bool)
	for _, c := range comparisons {
		inUse[baselines.BaselineName(c.Capture)] = true
	}
	names, _ := s.List() // an unreadable store is reported when its files are read
	return lists.Filter(names, func(name string) bool { return !inUse[name] })
}
