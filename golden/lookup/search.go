package lookup

import (
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"

	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/load"
)

// A Search holds the captures of one run. Pass each to Record once it has been compared, and call
// FailedCaptures before Orphans. Only PathOf may be called concurrently.
type Search struct {
	// Captures are as from load.Loader, but have the names under which the store knows them. No two
	// have the same name.
	Captures []load.Capture

	files *index
	dirs  *directories
	// refused has the names of the directories that were not searched, because a golden file
	// expects a capture in the directory itself.
	refused []string
	// hasInput is the set of the paths that are or contain a capture or an unusable input.
	hasInput map[string]bool

	compared []*golden.Comparison
	// places is the set of the paths of the recorded captures.
	places map[string]bool
	// seenHomes has, for each Source, the homes in which recorded captures use a file with it.
	seenHomes map[string][]string
	// displaced has the captures that have no golden file, or the file of another cluster.
	displaced []comparedCapture
}

type comparedCapture struct {
	load.Capture
	isMissing bool // otherwise its golden file is of another cluster
}

// Find returns the search of the path arguments paths, which is never nil. A directory that is not
// a capture is searched as in load.Loader.Expand, unless a golden file expects a capture there.
// redactions are those of store. The error is that of load.Loader.Find.
func Find(store golden.Store, redactions golden.Redactions, loader load.Loader, paths []string) (*Search, error) {
	return newSearch(store, redactions).run(loader, loader.Find, paths)
}

// List is like Find, but may leave archives unopened, as load.Loader.List does.
func List(store golden.Store, redactions golden.Redactions, loader load.Loader, paths []string) (*Search, error) {
	return newSearch(store, redactions).run(loader, loader.List, paths)
}

func newSearch(store golden.Store, redactions golden.Redactions) *Search {
	return &Search{
		files:     newIndex(store),
		dirs:      newDirectories(store.Dir, redactions),
		hasInput:  make(map[string]bool),
		places:    make(map[string]bool),
		seenHomes: make(map[string][]string),
	}
}

// run sets s.Captures to what find returns for arguments, and returns s and the error of find.
func (s *Search) run(
	loader load.Loader, find func(...string) ([]load.Capture, error), arguments []string,
) (*Search, error) {
	var paths []string
	for _, argument := range arguments {
		s.dirs.addArgument(argument)
		expanded := loader.Expand(argument)
		if expanded != argument && s.refuseIfExpected(argument) {
			continue
		}
		s.dirs.addArgument(expanded)
		paths = append(paths, expanded)
	}
	captures, err := find(paths...)
	s.Captures = s.openUnknownArchives(captures)
	s.assignNames()
	for _, capture := range s.Captures {
		s.addInput(placesOf(capture)...)
	}
	if all, ok := errors.AsType[*multierror.Error](err); ok {
		for _, problem := range all.Errors {
			if pathErr, ok := errors.AsType[*load.PathError](problem); ok {
				place, _ := load.SearchRoot(pathErr.Path)
				s.addInput(place, place+".gz", place+".zst")
			}
		}
	}
	return s, err
}

// refuseIfExpected reports whether the store has a golden file for a capture at the path argument
// dir, and if so adds it to s.refused. The captures below such a directory may be old exports.
func (s *Search) refuseIfExpected(dir string) bool {
	place, _ := load.SearchRoot(dir)
	capture := load.Capture{Name: path.Base(place), FullName: place, Path: filepath.FromSlash(place)}
	name := s.bestMatch(capture).name
	if s.files.fileOf(name) == "" {
		return false
	}
	s.refused = append(s.refused, name)
	s.addInput(place)
	return true
}

// openUnknownArchives replaces each unopened archive that has no golden file by its captures,
// because those may have files under other names. An unusable archive stays, so that the caller
// gets its error.
func (s *Search) openUnknownArchives(captures []load.Capture) []load.Capture {
	if len(s.files.names) == 0 || !slices.ContainsFunc(captures, load.Capture.IsUnopened) {
		return captures
	}
	var all []load.Capture
	for _, capture := range captures {
		if !capture.IsUnopened() || s.files.fileOf(s.bestMatch(capture).name) != "" {
			all = append(all, capture)
			continue
		}
		inner, err := capture.Open()
		// The archive is freed with its last capture, and need not stay in memory until it is read.
		for _, opened := range inner {
			opened.Release()
		}
		for _, opened := range inner {
			opened.Retain() // for the caller's reading
		}
		if err != nil {
			inner = []load.Capture{capture}
		}
		all = append(all, inner...)
	}
	return all
}

func (s *Search) addInput(places ...string) {
	for _, place := range places {
		for ; !s.hasInput[place] && place != path.Dir(place); place = path.Dir(place) {
			s.hasInput[place] = true
		}
	}
}

// Record notes that capture, which is among s.Captures or was opened from one of them, has the
// comparison c.
func (s *Search) Record(capture load.Capture, c *golden.Comparison) {
	s.compared = append(s.compared, c)
	places := placesOf(capture)
	s.addInput(places...)
	for _, place := range places {
		s.places[place] = true
	}
	source, home := c.AcceptedSource, homeOf(capture)
	isOtherCluster := c.Difference != nil && c.IsOtherCluster()
	// Under another name, only the same cluster shows that home is the directory of the file.
	isHome := home != "" && source != "" && (!isOtherCluster || s.dirs.isCalled(home, source))
	if isHome && !slices.Contains(s.seenHomes[source], home) {
		s.seenHomes[source] = append(s.seenHomes[source], home)
	}
	isMissing := c.State == golden.Missing
	if isMissing || isOtherCluster {
		located := load.Capture{Name: capture.Name, FullName: capture.FullName, Path: capture.Path}
		s.displaced = append(s.displaced, comparedCapture{located, isMissing})
	}
}

// PathOf returns the path to pass to golden.Store.CompareResult for capture: one from which the
// Source of its golden file follows. It is empty for standard input and pipes.
func (s *Search) PathOf(capture load.Capture) string {
	home := homeOf(capture)
	if home == "" {
		if slices.Contains(placesOf(capture), s.dirs.workDir) { // it has the name of an earlier checkout
			return filepath.FromSlash(s.dirs.workDir)
		}
		return capture.Path
	}
	place := filepath.FromSlash(path.Join(home, capture.Name))
	if source := golden.SourceOf(capture.Name, capture.Path); source != golden.SourceOf(capture.Name, place) {
		accepted, err := s.files.store.Read(s.files.store.BaselineName(capture.Name))
		if err == nil && accepted.Source == source { // see Search.isNamed
			return capture.Path
		}
	}
	return place
}

// placesOf returns the paths that stand for capture in arguments and in the results of searches. A
// directory stands for its subdirectory "capture", and a search omits the extension of a compressed
// file. The result is empty for standard input and pipes.
func placesOf(capture load.Capture) []string {
	if capture.FullName == "" {
		return nil
	}
	places := []string{capture.FullName}
	onDisk := filepath.ToSlash(capture.Path)
	switch {
	case relative(capture.FullName, onDisk) != "":
		places = append(places, onDisk)
	case onDisk != capture.FullName: // inside an archive
		for _, part := range []string{"/capture", "/metadata"} {
			if strings.HasSuffix(capture.FullName+part, "/"+capture.Name) {
				places = append(places, capture.FullName+part)
			}
		}
	default:
		places = append(places, otherCompressions(onDisk)...)
	}
	return places
}

// otherCompressions returns the path of a compressed file without its extension, or the reverse.
// It returns nothing if both files exist.
func otherCompressions(file string) []string {
	extensions := []string{".gz", ".zst"}
	if extension := path.Ext(file); slices.Contains(extensions, extension) {
		plain := strings.TrimSuffix(file, extension)
		if path.Ext(plain) == ".tar" || exists(plain) {
			return nil
		}
		return []string{plain}
	}
	if exists(file) {
		return nil
	}
	return lists.Filter(lists.Map(extensions, func(extension string) string { return file + extension }), exists)
}

// homeOf returns the directory or archive to which the name of capture is relative, or "" if that
// name is not the end of its path.
func homeOf(capture load.Capture) string {
	for _, place := range placesOf(capture) {
		if strings.HasSuffix(place, "/"+capture.Name) {
			return path.Clean(strings.TrimSuffix(place, capture.Name))
		}
	}
	return ""
}
