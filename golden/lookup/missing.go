package lookup

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze/outcome"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/load"
)

// homesOf returns the directories among candidates, a result of listHomes, that are called source,
// and those in which a recorded capture uses a file with that source. A file without a source may
// be from any root.
func (s *Search) homesOf(source string, candidates []string) []string {
	if source == unknownSource {
		return s.dirs.roots
	}
	called := lists.Filter(candidates, func(dir string) bool { return s.dirs.isCalled(dir, source) })
	return lists.SortedUnion(called, s.seenHomes[source])
}

// FailedCaptures returns a comparison for each folder or file that has a golden file, or is in the
// series of one, and in which the search found nothing. An export that failed leaves such a folder.
func (s *Search) FailedCaptures() []*golden.Comparison {
	failed := make(map[string]bool) // by name, because arguments can overlap
	for _, name := range s.refused {
		failed[name] = true
	}
	for _, home := range s.listUsedHomes() {
		s.addFailures(failed, home, home, s.files.depth)
	}
	const reason = "a golden file expects a capture here, but there is no Restate metadata"
	comparisons := lists.Map(slices.Sorted(maps.Keys(failed)), func(name string) *golden.Comparison {
		return golden.UncheckedComparison(name, outcome.Unchecked(outcome.Unreadable, reason))
	})
	s.compared = append(s.compared, comparisons...)
	return comparisons
}

// listUsedHomes returns the roots, the checkouts, and the possible homes of any golden file.
func (s *Search) listUsedHomes() []string {
	if len(s.dirs.roots) == 0 || len(s.files.names) == 0 {
		return nil
	}
	sources := slices.Collect(maps.Keys(s.seenHomes))
	for _, name := range s.files.store.UnusedNames(s.compared) {
		sources = append(sources, s.files.originOf(name).source)
	}
	homes, candidates := slices.Concat(s.dirs.roots, s.dirs.checkouts), s.dirs.listHomes()
	for _, source := range lists.SortedUnion(sources) {
		homes = append(homes, s.homesOf(source, candidates)...)
	}
	return lists.SortedUnion(homes)
}

// addFailures adds to failed the names, relative to home, of the failed captures up to levels below
// dir.
func (s *Search) addFailures(failed map[string]bool, home, dir string, levels int) {
	entries, _ := os.ReadDir(dir) // the search reports an unreadable directory
	for _, entry := range entries {
		place := path.Join(dir, entry.Name())
		leadsToRoot := s.dirs.onArgumentPath[place]
		isLink := entry.Type()&fs.ModeSymlink != 0 // its target is known under its own name
		if !leadsToRoot && (isLink || !s.dirs.isSearched(place) || place == s.dirs.storeDir) {
			continue
		}
		name := relative(home, place)
		if s.dirs.isSearched(place) && !s.hasInput[place] && s.expects(home, name) {
			failed[name] = true
		} else if (entry.IsDir() || leadsToRoot) && levels > 1 {
			s.addFailures(failed, home, place, levels-1)
		}
	}
}

// expects reports whether the store expects the search to find a capture at name below home.
func (s *Search) expects(home, name string) bool {
	isRoot := s.dirs.isRoot(home)
	files := s.files.folderSeries[keyOf(name)]
	if len(files) > 0 && isRoot {
		return true
	}
	if s.files.has[name] {
		files = []string{name}
	}
	return slices.ContainsFunc(files, func(file string) bool {
		source := s.files.originOf(file).source
		isHome := s.dirs.isCalled(home, source) || slices.Contains(s.seenHomes[source], home)
		if !isHome && s.seenHomes[source] == nil && s.isInRenamedCheckout(home, file) {
			isHome = len(s.dirs.findOwners(file, source)) == 0
		}
		return isHome && (isRoot || !s.isSkipped(home, name, file))
	})
}

// isSkipped reports whether name exists below home, and was accepted into the golden file through
// an argument of its own because no search returns it. That is a hidden path, a server
// configuration, or one file of a capture.
func (s *Search) isSkipped(home, name, file string) bool {
	place := path.Join(home, name)
	info, err := os.Lstat(place)
	if err != nil {
		return false
	}
	isVisited := func(root string) bool {
		elements := strings.Split(relative(root, place), "/")
		return isAtOrBelow(root, place) && !slices.ContainsFunc(elements, load.IsNeverSearched)
	}
	isPart := info.Mode().IsRegular() && !hasArchiveName(place) && s.places[path.Dir(place)]
	isSettings := s.files.originOf(file).hasOnlySettings
	return isPart || isSettings || !slices.ContainsFunc(s.dirs.roots, isVisited)
}

// isInRenamedCheckout reports whether home is a checkout, and has the folder with which the name of
// a golden file begins.
func (s *Search) isInRenamedCheckout(home, name string) bool {
	folder, _, hasFolder := strings.Cut(name, "/")
	return hasFolder && s.dirs.isCheckout(home) && exists(path.Join(home, folder))
}

// An Orphan is a golden file whose capture the search should have found, and did not.
type Orphan struct {
	// Name is the name of the capture.
	Name string
	// IsCertain is true if the capture has vanished from a searched directory. Otherwise the file
	// may belong to another directory, and must not be deleted.
	IsCertain bool
}

// Problem returns a sentence about o, without its name and without a full stop.
func (o Orphan) Problem() string {
	if o.IsCertain {
		return "the capture of this golden file no longer exists"
	}
	return "the capture of this golden file was not found. It may belong to another directory, so it is never " +
		"pruned: delete the file, or keep it in a separate directory of golden files"
}

// Deletable returns the names of those orphans that are certain, and the other orphans.
func Deletable(orphans []Orphan) (names []string, kept []Orphan) {
	for _, orphan := range orphans {
		if orphan.IsCertain {
			names = append(names, orphan.Name)
		} else {
			kept = append(kept, orphan)
		}
	}
	return names, kept
}

// Orphans returns the golden files, as they are now, whose captures have vanished from the searched
// directories. The file of another directory is not an orphan, so several can share a store.
//
// Old dated captures are expected to be deleted. The names of their golden files are returned as
// superseded if their series has a later capture, and not at all while they are the baseline of a
// capture.
func (s *Search) Orphans() (orphans []Orphan, superseded []string) {
	if len(s.dirs.roots) == 0 {
		return nil, nil
	}
	unused := golden.Store{Dir: s.files.store.Dir}.UnusedNames(s.compared)
	if len(unused) == 0 {
		return nil, nil
	}
	latestByName := latestOfSeries(lists.Map(s.compared, func(c *golden.Comparison) string { return c.Capture }))
	latestByPlace := latestOfSeries(slices.Collect(maps.Keys(s.places)))
	candidates, deeper := s.dirs.listHomes(), s.deeperMatches()
	for _, name := range unused {
		if _, isDeeper := deeper[name]; isDeeper {
			continue
		}
		isContinued := latestByName.continues(name)
		isFound := func(place string) bool { return s.places[place] || !isContinued && latestByPlace.continues(place) }
		switch fate := s.fateOf(name, candidates, isFound); {
		case isContinued && fate == vanished:
			superseded = append(superseded, name)
		case !isContinued && fate != accountedFor:
			orphans = append(orphans, Orphan{Name: name, IsCertain: fate == vanished})
		}
	}
	return orphans, superseded
}

// A fate is what has become of the capture of a golden file that the run does not use.
type fate int

const (
	accountedFor fate = iota // it was found under another name, or lies outside of the search
	notFound                 // it has vanished, or lies in a directory that is not known
	vanished
)

// fateOf returns the fate of the capture of the named golden file. candidates is the result of
// listHomes. isFound reports whether the run has the capture at a place, or continues its series.
func (s *Search) fateOf(name string, candidates []string, isFound func(place string) bool) fate {
	source := s.files.originOf(name).source
	switch {
	case source == stdinSource, source == workDirSource && s.isFoundAsWorkDir(name):
		return accountedFor
	case source == unknownSource:
		return s.fateAfterLoss(name, s.dirs.roots)
	}
	homes := s.homesOf(source, candidates)
	if len(homes) == 0 {
		return s.fateWithoutHome(name, isFound)
	}
	lost, _ := s.findLosses(name, homes, isFound)
	if len(lost) == 0 {
		return accountedFor
	}
	return s.fateAfterLoss(name, lost)
}

// fateWithoutHome is fateOf for a file whose source names no directory of the run. Its home is a
// checkout with another name, lies elsewhere, or has vanished as a whole.
func (s *Search) fateWithoutHome(name string, isFound func(place string) bool) fate {
	if s.hasHomeOutside(name, s.files.originOf(name).source) {
		return accountedFor
	}
	lost, isPresent := s.findLosses(name, s.dirs.checkouts, isFound)
	holdsOthers := func(home string) bool {
		return s.isInRenamedCheckout(home, name) && slices.Contains(s.listSeenHomes(), home)
	}
	switch {
	case slices.ContainsFunc(lost, holdsOthers):
		return s.fateAfterLoss(name, lost)
	case len(lost) > 0, !isPresent && s.mayHaveHomesBelowRoot():
		return notFound
	}
	return accountedFor
}

// findLosses returns those of homes in which the search should have found the capture with the
// given name. If the capture is present in any of homes, it returns none. isFound is as for fateOf.
func (s *Search) findLosses(name string, homes []string, isFound func(string) bool) (lost []string, isPresent bool) {
	for _, home := range homes {
		place := path.Join(home, name)
		switch {
		case isFound(place):
			return nil, true
		case !s.dirs.isSearched(place):
			if mayHold(home, name) {
				return nil, true
			}
		case !s.dirs.isRoot(home) && s.isSkipped(home, name, name):
			return nil, true
		default:
			lost = append(lost, home)
		}
	}
	return lost, false
}

// fateAfterLoss is fateOf for a capture that is missing from homes, which are only likely to be
// its own. The file is in doubt if another directory nearby fits it too.
func (s *Search) fateAfterLoss(name string, homes []string) fate {
	places := lists.Map(homes, func(home string) string { return path.Join(home, name) })
	for _, owner := range s.dirs.findOwners(name, s.files.originOf(name).source) {
		if !slices.Contains(places, owner) {
			return notFound
		}
	}
	return vanished
}

// isFoundAsWorkDir reports whether a recorded capture may be the one that was accepted under the
// given name while it was the working directory.
func (s *Search) isFoundAsWorkDir(name string) bool {
	for place := range s.places {
		if path.Base(place) == name || s.isCheckoutWithStore(place) {
			return true
		}
	}
	return false
}

// hasHomeOutside reports whether a directory that is not searched has the capture of the golden
// file with the given name and source. The name of a directory alone shows nothing.
func (s *Search) hasHomeOutside(name, source string) bool {
	isOutside := func(place string) bool {
		isHidden := slices.ContainsFunc(strings.Split(relative(s.dirs.workDir, place), "/"), load.IsNeverSearched)
		return !s.dirs.isSearched(place) || isHidden
	}
	return slices.ContainsFunc(s.dirs.findOwners(name, source), isOutside)
}

// listSeenHomes returns the homes of the golden files that recorded captures use.
func (s *Search) listSeenHomes() []string {
	return slices.Concat(slices.Collect(maps.Values(s.seenHomes))...)
}

// mayHaveHomesBelowRoot reports whether a directory below a root may have been a home: the root is
// the conventional directory of all captures, or a recorded capture has its home below a root.
func (s *Search) mayHaveHomesBelowRoot() bool {
	if slices.ContainsFunc(s.dirs.roots, func(root string) bool { return path.Base(root) == capturesDir }) {
		return true
	}
	return slices.ContainsFunc(s.listSeenHomes(), func(home string) bool {
		return s.dirs.isSearched(home) && !s.dirs.isRoot(home)
	})
}

// seriesEnds has the latest member of each dated series.
type seriesEnds map[string]dated.Name

func latestOfSeries(names []string) seriesEnds {
	ends := make(seriesEnds)
	for _, name := range names {
		date, isDated := dated.Parse(name)
		if isDated && date.Time.After(ends[date.Series].Time) {
			ends[date.Series] = date
		}
	}
	return ends
}

// continues reports whether name is dated, and its series has a member of that time or later.
func (ends seriesEnds) continues(name string) bool {
	date, isDated := dated.Parse(name)
	end, hasSeries := ends[date.Series]
	return isDated && hasSeries && !date.Time.After(end.Time)
}
