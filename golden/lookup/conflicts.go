package lookup

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// Conflicts returns a sanitized sentence for each reason why the recorded captures must not be
// accepted through these arguments. A capture would either replace the golden file of another
// cluster that still exists, or get a second file.
func (s *Search) Conflicts() (sentences []string) {
	printable := func(name string) text.Untrusted { return text.Untrusted(filepath.ToSlash(s.files.store.Path(name))) }
	argument := func(place string) text.Untrusted { return text.Untrusted(load.QuoteArg(s.dirs.display(place))) }
	for _, capture := range s.displaced {
		if owner := s.otherOwner(capture); owner != "" {
			sentences = append(sentences, fmt.Sprintf(
				"%v belongs to %v, and %v is another cluster. To give each its own file, accept both in one "+
					"command; to replace the file, delete it first",
				printable(s.files.fileOf(capture.Name)), argument(owner), argument(capture.FullName)))
		}
	}
	isNamed := make(map[string]bool)
	for name, home := range lists.SortedEntries(s.deeperMatches()) {
		if !isNamed[home] {
			isNamed[home] = true
			sentences = append(sentences, fmt.Sprintf(
				"%v was accepted for a directory called %v. If that is %v, pass that path too; "+
					"otherwise delete the file", printable(name), text.Untrusted(path.Base(home)), argument(home)))
		}
	}
	return sentences
}

// otherOwner returns the place of the capture for which the golden file of capture was accepted, if
// that is another cluster and still exists. Otherwise it returns "".
func (s *Search) otherOwner(capture comparedCapture) string {
	own := match{capture.Name, homeOf(capture.Capture)}
	if capture.isMissing || own.home == "" || s.claimOf(capture.Capture, own) == strongClaim {
		return ""
	}
	file := s.files.fileOf(capture.Name)
	source := s.files.originOf(file).source
	if source == unknownSource || source == workDirSource {
		return ""
	}
	for _, owner := range s.dirs.findOwners(file, source) {
		// With both as arguments, the owner keeps the file. That needs a path that exists.
		if exists(owner) && !s.places[owner] {
			return owner
		}
	}
	return ""
}

// deeperMatches maps the golden files that fit a capture without a file, but from a directory too
// deep for canBeHome, to that directory. It omits the files that have another possible home.
func (s *Search) deeperMatches() map[string]string {
	homes := make(map[string]string)
	var candidates []string
	for _, capture := range s.displaced {
		for _, m := range s.matchesOf(capture.Capture) {
			if !capture.isMissing || m.home == "" || s.dirs.canBeHome(m.home) {
				continue
			}
			if candidates == nil {
				candidates = s.dirs.listHomes()
			}
			file := s.files.fileOf(m.name)
			source := s.files.originOf(file).source
			isRival := func(owner string) bool { return !s.dirs.isSearched(owner) }
			hasOtherHome := len(s.homesOf(source, candidates)) > 0 ||
				slices.ContainsFunc(s.dirs.findOwners(file, source), isRival)
			if s.dirs.isCalled(m.home, source) && !hasOtherHome {
				homes[file] = m.home
			}
		}
	}
	return homes
}
