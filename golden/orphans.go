package golden

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/load"
)

// SourceOf returns the value of Golden.Source for a capture: the base name of the directory or
// archive to which the capture's name is relative. For a capture found through DIR/..., that is the
// base name of DIR. A base name is the same on every machine, unlike a path. For standard input,
// SourceOf returns "-".
func SourceOf(capture load.Capture) string {
	if capture.Path == "" {
		return "-"
	}
	// the name of a capture in an archive may continue beyond the archive's path
	for name := filepath.FromSlash(capture.Name); name != filepath.Dir(name); name = filepath.Dir(name) {
		if dir, ok := strings.CutSuffix(capture.Path, string(filepath.Separator)+name); ok {
			return toValidUTF8(filepath.Base(dir))
		}
	}
	return toValidUTF8(filepath.Base(capture.Path))
}

// Orphans returns the names of the goldens whose captures have vanished from a directory that paths
// name as DIR/.... captures are all captures found at paths, and comparisons are their comparisons.
//
// Old dated captures are expected to be deleted. Their goldens are returned as superseded instead,
// if their series has a later capture, and not at all while they are the baseline of a capture.
//
// A golden with the Source of another directory is not an orphan, so several directories can share
// a store. A golden without a Source, or one that is unreadable, may be from any directory.
func (s Store) Orphans(paths []string, captures []load.Capture, comparisons []*Comparison) (orphans, superseded []string) {
	searched := searchedSources(paths)
	if len(searched) == 0 {
		return nil, nil
	}
	isInSearchedDir := make(map[string]bool)
	for _, capture := range captures {
		isInSearchedDir[capture.Name] = searched[SourceOf(capture)]
	}
	for _, v := range comparisons {
		// the directory may have had another name when its goldens were written
		if isInSearchedDir[v.Capture] {
			searched[v.source] = true
		}
	}
	captured := groupBySeries(slices.Collect(maps.Keys(isInSearchedDir)))
	for _, name := range s.unusedNames(captures) {
		if g, err := s.Read(name); err == nil && g.Source != "" && !searched[g.Source] {
			continue
		}
		d, _ := parseDatedName(name)
		if series := captured[d.series]; len(series) > 0 && !d.time.After(series[len(series)-1].time) {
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
		if dir, last := filepath.Split(path); last == "..." {
			if absolute, err := filepath.Abs(dir); err == nil {
				sources[toValidUTF8(filepath.Base(absolute))] = true
			}
		}
	}
	return sources
}

// unusedNames returns the names of the goldens that are the baseline of none of captures.
func (s Store) unusedNames(captures []load.Capture) []string {
	baselines, inUse := s.WithCachedBaselines(), make(map[string]bool)
	for _, capture := range captures {
		inUse[baselines.BaselineName(capture.Name)] = true
	}
	names, _ := s.List() // an unreadable store is reported when its goldens are read
	return slices.DeleteFunc(names, func(name string) bool { return inUse[name] })
}
