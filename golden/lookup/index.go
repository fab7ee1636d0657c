package lookup

import (
	"path"
	"slices"
	"strings"

	"restate-lint/golden"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/documents"
)

// Values of golden.Golden.Source that name no directory.
const (
	unknownSource = ""
	workDirSource = "." // the capture was the working directory
	stdinSource   = "-"
)

// An index has the names in a store as they were before the run. It reads a file only when asked
// for its origin, which most runs never do.
type index struct {
	store golden.Store
	names []string
	has   map[string]bool
	// series has the names of the dated files by their series, and folderSeries also by the series
	// of the dated folders above them.
	series, folderSeries map[string][]string
	// depth is the highest number of path elements in a name.
	depth   int
	origins map[string]origin
}

// An origin is what a golden file says about its capture.
type origin struct {
	source string // unknownSource if the file cannot be read
	// hasOnlySettings is set if the capture was a server configuration, which a search skips.
	hasOnlySettings bool
}

func newIndex(store golden.Store) *index {
	x := &index{
		store:        store.WithCachedBaselines(),
		has:          make(map[string]bool),
		series:       make(map[string][]string),
		folderSeries: make(map[string][]string),
		origins:      make(map[string]origin),
	}
	x.names, _ = store.List() // an unreadable store is reported when its files are read
	for _, name := range x.names {
		x.has[name] = true
		x.depth = max(x.depth, strings.Count(name, "/")+1)
		for folder := name; folder != path.Dir(folder); folder = path.Dir(folder) {
			date, isDated := dated.Parse(folder)
			if !isDated {
				break
			}
			x.folderSeries[date.Series] = append(x.folderSeries[date.Series], name)
			if folder == name {
				x.series[date.Series] = append(x.series[date.Series], name)
			}
		}
	}
	return x
}

// fileOf returns the name of the golden file that the named capture is compared with. For a capture
// that precedes all files of its series, it returns one of those. Otherwise it returns "".
func (x *index) fileOf(name string) string {
	if x.has[name] {
		return name
	}
	if len(x.series) == 0 {
		return ""
	}
	series := x.series[keyOf(name)]
	if len(series) == 0 {
		return ""
	}
	if baseline := x.store.BaselineName(name); x.has[baseline] {
		return baseline
	}
	return series[0]
}

// originOf returns the origin of the golden file with the given name.
func (x *index) originOf(name string) origin {
	o, isKnown := x.origins[name]
	if isKnown {
		return o
	}
	if g, err := x.store.Read(name); err == nil {
		o.source = g.Source
		o.hasOnlySettings = slices.Equal(g.Documents, []documents.Kind{documents.ServerConfigs})
	}
	x.origins[name] = o
	return o
}

// keyOf returns what the captures that can share a golden file have in common: the series of a
// dated name, and otherwise the name itself.
func keyOf(name string) string {
	if date, isDated := dated.Parse(name); isDated {
		return date.Series
	}
	return name
}
