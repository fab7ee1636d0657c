package golden

import (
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
// name as DIR/.... captures are all captures found at paths, and verdicts are their verdicts.
//
// A golden with the Source of another directory is not an orphan, so several directories can share
// a store. Neither is a golden that serves as the baseline of a dated capture. A golden without a
// Source, or one that is unreadable, may be from any directory.
func (s Store) Orphans(paths []string, captures []load.Capture, verdicts []*Verdict) []string {
	searched := searchedSources(paths)
	if len(searched) == 0 {
		return nil
	}
	isInSearchedDir := make(map[string]bool)
	for _, capture := range captures {
		isInSearchedDir[capture.Name] = searched[SourceOf(capture)]
	}
	var baselines []string
	anyUnreadable := false
	for _, v := range verdicts {
		if name, ok := s.captureNameOf(v.Golden); ok {
			baselines = append(baselines, name)
		}
		// the directory may have had another name when its goldens were written
		if isInSearchedDir[v.Capture] {
			searched[v.source] = true
		}
		anyUnreadable = anyUnreadable || v.State == Unreadable
	}
	if anyUnreadable { // the baseline of an unreadable capture is unknown
		baselines = append(baselines, s.BaselineNames()...)
	}
	return slices.DeleteFunc(s.namesWithoutCapture(captures, baselines), func(name string) bool {
		g, err := s.Read(name)
		return err == nil && g.Source != "" && !searched[g.Source]
	})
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

// namesWithoutCapture returns the names of the goldens that belong to none of captures and are not
// among baselines.
func (s Store) namesWithoutCapture(captures []load.Capture, baselines []string) []string {
	inUse := make(map[string]bool)
	for _, capture := range captures {
		inUse[capture.Name] = true
	}
	for _, name := range baselines {
		inUse[name] = true
	}
	names, _ := s.List() // an unreadable store is reported when its goldens are read
	return slices.DeleteFunc(names, func(name string) bool { return inUse[name] })
}
