package lookup

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"restate-lint/analyze/outcome"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/load"
)

// FailedCaptures returns a comparison for each searched path that has a golden file, or is in the
// series of one, and holds no capture. An export that failed leaves such a path. compared has all
// captures and unusable inputs of the run.
func (s *Search) FailedCaptures(compared []*golden.Comparison) []*golden.Comparison {
	names := lists.Map(compared, func(c *golden.Comparison) string { return c.Capture })
	slices.Sort(names)
	failed := s.findFailedInSeries(names)
	for _, name := range s.stored {
		if !lists.HasSorted(names, name) && s.isSearched(name) && s.exists(name) {
			failed = append(failed, name)
		}
	}
	const reason = "a golden file expects a capture here, but there is no Restate metadata"
	return lists.Map(lists.SortedUnion(failed), func(name string) *golden.Comparison {
		return golden.UncheckedComparison(name, outcome.Unchecked(outcome.Unreadable, reason))
	})
}

// HasOnlyFailedCaptures reports whether typed, the path of a load.PathError, is no capture itself,
// but a searched directory that is empty except for some of FailedCaptures.
func (s *Search) HasOnlyFailedCaptures(typed string) bool {
	place, _ := load.SearchRoot(typed)
	isEmpty := slices.ContainsFunc(splitErrors(s.Unusable), func(err error) bool { return emptyPlace(err) == place })
	return typed != "" && isEmpty && slices.ContainsFunc(s.stored, func(name string) bool {
		return name != s.NameOfUnusable(typed) && contains(nameFrom(s.root, place), name) &&
			s.isSearched(name) && s.exists(name)
	})
}

// A datedFolder is a dated name of a golden file, or of a folder above one.
type datedFolder struct {
	time time.Time
	rest string // the path from there to the capture of the file
}

// findFailedInSeries returns the searched paths that differ only in their date from a datedFolder, and
// hold none of the named inputs. It adds the captures that a searched dated folder lacks.
func (s *Search) findFailedInSeries(inputs []string) (failed []string) {
	bySeries := make(map[string][]datedFolder)
	for _, name := range s.stored {
		for _, folder := range withParents(name) {
			if date, isDated := dated.Parse(folder); isDated {
				bySeries[date.Series] = append(bySeries[date.Series], datedFolder{date.Time, relative(folder, name)})
			}
		}
	}
	if len(bySeries) == 0 {
		return nil
	}
	hasInput := make(map[string]bool)
	for _, name := range slices.Concat(lists.Map(inputs, withParents)...) {
		hasInput[name] = true
	}
	isFailed := func(name string) bool { return !hasInput[name] && bySeries[seriesOf(name)] != nil }
	for _, dir := range s.searched {
		failed = append(failed, lists.Filter(s.walk(dir), isFailed)...)
		if folders := bySeries[seriesOf(dir)]; folders != nil {
			failed = append(failed, findAbsentFromDay(dir, folders, inputs)...)
		}
	}
	return failed
}

// findAbsentFromDay returns a name in the dated directory dir for each series that has begun by that
// date, and has none of inputs in dir. folders are those in the series of dir.
func findAbsentFromDay(dir string, folders []datedFolder, inputs []string) (absent []string) {
	day, _ := dated.Parse(dir)
	seen := lists.Map(lists.Filter(inputs, func(name string) bool { return contains(dir, name) }), seriesOf)
	for _, folder := range folders {
		if name := path.Join(dir, folder.rest); !folder.time.After(day.Time) && !slices.Contains(seen, seriesOf(name)) {
			absent, seen = append(absent, name), append(seen, seriesOf(name))
		}
	}
	return absent
}

// seriesOf returns the series of a dated name, and "" for any other.
func seriesOf(name string) string {
	date, _ := dated.Parse(name)
	return date.Series
}

// walk returns the names of the files and folders that a search of the directory dir visits, and
// of those in testdata. It omits symbolic links, whose targets have names of their own.
func (s *Search) walk(dir string) (names []string) {
	_ = fs.WalkDir(os.DirFS(path.Join(s.root, dir)), ".", func(rest string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case rest != "." && entry.IsDir() && load.IsNeverSearched(entry.Name()):
			return fs.SkipDir
		case entry.Type()&fs.ModeSymlink == 0:
			names = append(names, withoutCompression(path.Join(dir, rest)))
		}
		return nil //nolint:nilerr // the search has reported err
	})
	return names
}
