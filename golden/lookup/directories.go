package lookup

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/load"
)

// directories decides which directories can be the homes of golden files in one run.
type directories struct {
	redactions golden.Redactions
	workDir    string
	storeDir   string
	// workDirPaths has workDir with and without symbolic links.
	workDirPaths []string
	// checkouts are the directories that may have had another name when a file was accepted: the
	// working directory and the parent of the store, each with and without symbolic links.
	checkouts []string
	// roots are the directories and archives that are searched.
	roots []string
	// onArgumentPath is the set of the arguments and of the directories above them.
	onArgumentPath map[string]bool
	// nearby returns the result of listNearby.
	nearby func() []string
}

func newDirectories(storeDir string, redactions golden.Redactions) *directories {
	d := &directories{redactions: redactions, onArgumentPath: make(map[string]bool)}
	d.workDir, _ = load.SearchRoot(".")
	d.storeDir, _ = load.SearchRoot(storeDir)
	d.workDirPaths = pathsOf(d.workDir)
	d.checkouts = lists.SortedUnion(slices.Concat(d.workDirPaths, pathsOf(path.Dir(d.storeDir))))
	d.nearby = sync.OnceValue(d.listNearby)
	return d
}

// pathsOf returns dir and, if it exists, its path without symbolic links.
func pathsOf(dir string) []string {
	resolved, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return []string{dir}
	}
	return []string{dir, filepath.ToSlash(resolved)}
}

// addArgument records a path argument of the run.
func (d *directories) addArgument(argument string) {
	place, isSearch := load.SearchRoot(argument)
	if isSearch && !d.isRoot(place) {
		d.roots = append(d.roots, place)
	}
	d.onArgumentPath[place] = true
	for _, dir := range parentsOf(place) {
		d.onArgumentPath[dir] = true
	}
}

// isCalled reports whether source is the base name of dir, as a golden file stores it.
func (d *directories) isCalled(dir, source string) bool {
	name := strings.ToValidUTF8(path.Base(dir), "\uFFFD")
	return name == source || d.redactions.Hides(name, source)
}

func (d *directories) isRoot(dir string) bool { return slices.Contains(d.roots, dir) }

func (d *directories) isCheckout(dir string) bool { return slices.Contains(d.checkouts, dir) }

// isSearched reports whether place is one of d.roots, or lies below one.
func (d *directories) isSearched(place string) bool {
	return slices.ContainsFunc(d.roots, func(root string) bool { return isAtOrBelow(root, place) })
}

// capturesDir is the conventional directory of all captures.
const capturesDir = "captures"

// canBeHome reports whether the base name of dir is enough to take it for a home. That holds for
// the arguments and the directories above them, and one level below a root, a checkout, or their
// capturesDir. A deeper directory may be a copy: backup/captures must not stand in for captures.
func (d *directories) canBeHome(dir string) bool {
	if d.onArgumentPath[dir] || d.isCheckout(dir) {
		return true
	}
	isBase := func(dir string) bool { return d.isRoot(dir) || d.isCheckout(dir) }
	parent := path.Dir(dir)
	return isBase(parent) || path.Base(parent) == capturesDir && isBase(path.Dir(parent))
}

// listHomes returns the existing directories and archives for which canBeHome holds, and which are
// searched or contain a root.
func (d *directories) listHomes() []string {
	var homes []string
	for _, root := range d.roots {
		homes = append(append(homes, root), parentsOf(root)...)
	}
	for _, base := range slices.Concat(d.roots, d.checkouts) {
		below := slices.Concat(d.entriesOf(base), d.entriesOf(path.Join(base, capturesDir)))
		homes = append(homes, lists.Filter(append(below, base), d.isSearched)...)
	}
	return lists.SortedUnion(homes)
}

// entriesOf returns the paths in dir that a search visits, apart from the store.
func (d *directories) entriesOf(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // the search reports an unreadable directory
	for _, entry := range entries {
		if place := path.Join(dir, entry.Name()); !load.IsNeverSearched(entry.Name()) && place != d.storeDir {
			paths = append(paths, place)
		}
	}
	return paths
}

// Limits of listNearby.
const (
	maxNearbyDepth   = 4
	maxNearbyEntries = 50_000
)

// listNearby returns directories and files in which other runs may have found captures: those above
// and beside the roots and checkouts, and those below the working directory. It omits other
// checkouts, which have a store of their own.
func (d *directories) listNearby() (found []string) {
	examined := 0
	list := func(dir string) (subdirs []string) {
		if examined > maxNearbyEntries {
			return nil
		}
		entries, _ := os.ReadDir(dir) // an unreadable directory holds no capture that was accepted
		examined += len(entries)
		for _, entry := range entries {
			place := path.Join(dir, entry.Name())
			if place == d.storeDir || d.isOtherCheckout(place, entry.IsDir()) {
				continue
			}
			found = append(found, place)
			if entry.IsDir() && !load.IsNeverSearched(entry.Name()) {
				subdirs = append(subdirs, place)
			}
		}
		return subdirs
	}
	level := list(d.workDir)
	for _, dir := range slices.Concat(d.roots, d.checkouts) {
		found = append(found, parentsOf(dir)...)
		list(path.Dir(dir))
	}
	list(path.Dir(d.storeDir))
	for range maxNearbyDepth - 1 {
		level = slices.Concat(lists.Map(level, list)...)
	}
	return lists.SortedUnion(found)
}

// isOtherCheckout reports whether place lies beside the working directory, and has a store where
// the working directory has its own.
func (d *directories) isOtherCheckout(place string, isDir bool) bool {
	store := relative(d.workDir, d.storeDir)
	isBeside := func(workDir string) bool { return place != workDir && path.Dir(place) == path.Dir(workDir) }
	return isDir && slices.ContainsFunc(d.workDirPaths, isBeside) && store != "" && exists(path.Join(place, store))
}

// findOwners returns the nearby places that may hold the capture of the golden file with the given
// name and source.
func (d *directories) findOwners(name, source string) (places []string) {
	hasNoHome := source == unknownSource || source == workDirSource
	for _, dir := range d.nearby() {
		canBeOwner := hasNoHome && !hasArchiveName(dir) || d.isCalled(dir, source)
		if canBeOwner && mayHold(dir, name) {
			places = append(places, path.Join(dir, name))
		}
	}
	return places
}

// mayHold reports whether home has the capture with the given name or, as old captures are deleted,
// an entry of its series. An archive may hold any capture.
func mayHold(home, name string) bool {
	for _, element := range strings.Split(name, "/") {
		if info, err := os.Stat(home); err != nil || !info.IsDir() {
			return err == nil && hasArchiveName(home)
		}
		if dated.HasDate(element) {
			entries, _ := os.ReadDir(home) // as in listNearby
			isInSeries := func(entry os.DirEntry) bool { return keyOf(entry.Name()) == keyOf(element) }
			return slices.ContainsFunc(entries, isInSeries)
		}
		home = path.Join(home, element)
	}
	return exists(home) || len(otherCompressions(home)) > 0
}

// display returns place relative to the working directory, if it can be.
func (d *directories) display(place string) string {
	if short, err := filepath.Rel(d.workDir, place); err == nil {
		return filepath.ToSlash(short)
	}
	return place
}

// parentsOf returns the directories above place, the nearest first.
func parentsOf(place string) (parents []string) {
	for ; place != path.Dir(place); place = path.Dir(place) {
		parents = append(parents, path.Dir(place))
	}
	return parents
}

// relative returns place relative to dir, or "" if it does not lie below dir.
func relative(dir, place string) string {
	if name, isBelow := strings.CutPrefix(place, strings.TrimSuffix(dir, "/")+"/"); isBelow {
		return name
	}
	return ""
}

func isAtOrBelow(dir, place string) bool { return place == dir || relative(dir, place) != "" }

func exists(place string) bool {
	_, err := os.Lstat(place)
	return err == nil
}

func hasArchiveName(place string) bool { return archives.TrimExtensions(place) != place }
