package lookup

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/load"
)

// A claim is how well a golden file fits the path of a capture.
type claim int

const (
	// noClaim means that the file was accepted for another path, or that there is no file.
	noClaim claim = iota
	// weakClaim means that the home may have had another name, or that the file names none.
	weakClaim
	// strongClaim means that the home has the name that the file records.
	strongClaim
)

// A match is a name that a capture can have in the store.
type match struct {
	name string
	home string // to which name is relative; empty if name is not the end of the capture's path
}

// matchesOf returns the names of capture for which the store has a golden file, whatever its
// source, and whether or not canBeHome holds. The capture's own name comes first.
func (s *Search) matchesOf(capture load.Capture) (matches []match) {
	if s.files.fileOf(capture.Name) != "" {
		matches = append(matches, match{capture.Name, homeOf(capture)})
	}
	for _, place := range placesOf(capture) {
		parents := parentsOf(place)
		for _, home := range parents[:min(len(parents), s.files.depth)] {
			if name := relative(home, place); name != capture.Name && s.files.fileOf(name) != "" {
				matches = append(matches, match{name, home})
			}
		}
	}
	return matches
}

// claimOf returns the claim of capture to the golden file of m.
func (s *Search) claimOf(capture load.Capture, m match) claim {
	file := s.files.fileOf(m.name)
	if file == "" || m.home == "" {
		return noClaim
	}
	switch source := s.files.originOf(file).source; {
	case s.isNamed(capture, m, source):
		return strongClaim
	case source == unknownSource, source == workDirSource:
		return weakClaim
	case s.dirs.isCheckout(m.home) && source != stdinSource:
		isInCheckout := func(place string) bool { return relative(m.home, place) != "" }
		if !slices.ContainsFunc(s.dirs.findOwners(file, source), isInCheckout) {
			return weakClaim
		}
	}
	return noClaim
}

// isNamed reports whether source is what accepting capture under m records. Earlier versions
// recorded the directory on disk, which is not the home for a capture that was extracted, or is in
// a folder of an archive.
func (s *Search) isNamed(capture load.Capture, m match, source string) bool {
	return s.dirs.isCalled(m.home, source) || golden.SourceOf(m.name, capture.Path) == source
}

// bestMatch returns the name with the strongest claim of capture, and of equal ones its own. It
// returns the capture's own name if there is no claim.
func (s *Search) bestMatch(capture load.Capture) match {
	best := match{capture.Name, homeOf(capture)}
	others := lists.Filter(s.matchesOf(capture), func(m match) bool {
		return m.name != capture.Name && s.dirs.canBeHome(m.home)
	})
	if len(others) == 0 {
		return cmp.Or(s.matchOfRenamedCheckout(capture), best)
	}
	strongest := s.claimOf(capture, best)
	for _, m := range others {
		if c := s.claimOf(capture, m); c > strongest {
			best, strongest = m, c
		}
	}
	return best
}

// matchOfRenamedCheckout returns the name under which capture was accepted if it is the working
// directory, contains the store, and had another name then. Otherwise it returns the zero match.
func (s *Search) matchOfRenamedCheckout(capture load.Capture) match {
	if !s.isCheckoutWithStore(placesOf(capture)...) || s.files.fileOf(capture.Name) != "" {
		return match{}
	}
	names := lists.Filter(s.files.names, func(name string) bool {
		isOfWorkDir := s.files.originOf(name).source == workDirSource
		isBelow := func(place string) bool { return relative(s.dirs.workDir, place) != "" }
		return isOfWorkDir && !slices.ContainsFunc(s.dirs.findOwners(name, workDirSource), isBelow)
	})
	if len(names) != 1 {
		return match{}
	}
	return match{name: names[0]}
}

// isCheckoutWithStore reports whether the working directory is among places, and contains the
// store.
func (s *Search) isCheckoutWithStore(places ...string) bool {
	return slices.Contains(places, s.dirs.workDir) && relative(s.dirs.workDir, s.dirs.storeDir) != ""
}

// assignNames renames the captures whose golden files were accepted through another path, and the
// new captures below a home. If two captures would share a file, the stronger claim wins. A capture
// that loses its own name is named with more of its parent directories.
func (s *Search) assignNames() {
	wanted := lists.Map(s.Captures, s.bestMatch)
	s.nameNewCaptures(wanted)
	reserved := s.reserveKeys(wanted)
	if len(reserved) == 0 {
		return
	}
	names := make([]string, len(s.Captures))
	isTaken := make(map[string]bool)
	take := func(i int, m match) {
		home, isReserved := reserved[keyOf(m.name)]
		if names[i] == "" && !isTaken[m.name] && (!isReserved || home == m.home) {
			names[i], isTaken[m.name] = m.name, true
		}
	}
	for i, capture := range s.Captures {
		if wanted[i].name == capture.Name {
			take(i, wanted[i])
		}
	}
	for i := range s.Captures {
		if _, isReserved := reserved[keyOf(wanted[i].name)]; isReserved {
			take(i, wanted[i])
		}
	}
	for i, capture := range s.Captures {
		take(i, match{capture.Name, homeOf(capture)})
	}
	for i, capture := range s.Captures {
		home := homeOf(capture)
		for _, above := range parentsOf(cmp.Or(home, ".")) {
			take(i, match{relative(above, path.Join(home, capture.Name)), above})
		}
	}
	if slices.Contains(names, "") { // standard input has no other name
		return
	}
	for i, name := range names {
		s.Captures[i].Name = name
	}
}

// reserveKeys decides who gets each name or series (see keyOf) that a capture wants in place of its
// own name. wanted has a match for each of s.Captures. The result maps the key to the home of the
// captures with the strongest claim. It lacks a key to which two homes have an equal claim.
func (s *Search) reserveKeys(wanted []match) map[string]string {
	rivals := make(map[string][]int)
	for i, m := range wanted {
		if m.name != s.Captures[i].Name {
			rivals[keyOf(m.name)] = nil
		}
	}
	if len(rivals) == 0 {
		return nil
	}
	for i, m := range wanted {
		if others, isContested := rivals[keyOf(m.name)]; isContested {
			rivals[keyOf(m.name)] = append(others, i)
		}
	}
	reserved := make(map[string]string)
	for key, captures := range rivals {
		claims := make(map[string]claim)
		strongest := noClaim
		for _, i := range captures {
			c := s.claimOf(s.Captures[i], wanted[i])
			claims[wanted[i].home] = max(claims[wanted[i].home], c)
			strongest = max(strongest, c)
		}
		maps.DeleteFunc(claims, func(_ string, c claim) bool { return c < strongest })
		if homes := slices.Collect(maps.Keys(claims)); len(homes) == 1 {
			reserved[key] = homes[0]
		}
	}
	return reserved
}

// nameNewCaptures replaces each of wanted that has no golden file by the capture's path from the
// nearest home that holds accepted captures, or else from the highest home of another new capture.
// A search of that home then notices if the capture vanishes together with its own directory.
func (s *Search) nameNewCaptures(wanted []match) {
	isNew := func(m match) bool { return m.home != "" && s.files.fileOf(m.name) == "" }
	isNewHome := make(map[string]bool)
	for _, m := range lists.Filter(wanted, isNew) {
		isNewHome[m.home] = !s.dirs.isCheckout(m.home)
	}
	isAccepted := make(map[match]bool) // caches holdsAcceptedCaptures, by its arguments
	for i, own := range wanted {
		if !isNew(own) {
			continue
		}
		place := path.Join(own.home, own.name)
		for _, home := range append([]string{own.home}, parentsOf(own.home)...) {
			m, folder := match{relative(home, place), home}, match{home: home}
			includesCheckoutName := relative(home, s.dirs.workDir) != ""
			if includesCheckoutName || !isNew(m) {
				break
			}
			if s.dirs.isCheckout(home) { // it holds much else, so only a folder with accepted captures counts
				first, _, _ := strings.Cut(m.name, "/")
				folder.name = first + "/"
			}
			if _, isKnown := isAccepted[folder]; !isKnown {
				isAccepted[folder] = s.holdsAcceptedCaptures(home, folder.name)
			}
			if isAccepted[folder] || isNewHome[home] {
				wanted[i] = m
			}
			if isAccepted[folder] {
				break
			}
		}
	}
}

// holdsAcceptedCaptures reports whether home has the capture of a golden file whose name begins
// with prefix.
func (s *Search) holdsAcceptedCaptures(home, prefix string) bool {
	return slices.ContainsFunc(s.files.names, func(name string) bool {
		if !strings.HasPrefix(name, prefix) || !mayHold(home, name) {
			return false
		}
		return s.dirs.isCheckout(home) || s.dirs.isCalled(home, s.files.originOf(name).source)
	})
}
