package load

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/dated"
)

// A namedCapture is a capture together with the path from which its name is derived.
type namedCapture struct {
	capture      CaptureRef
	pathElements []string // elements of the absolute path
	nameLen      int      // number of trailing elements that form the name
}

// addCapture records the capture at loc. Its name will consist of at least the last nameLen
// elements of its path. If the same location was found before, the longer of the two names wins.
func (f *finder) addCapture(loc location, capture CaptureRef, nameLen int) {
	withoutVolume := loc.namePath[len(filepath.VolumeName(loc.namePath)):]
	elements := strings.FieldsFunc(withoutVolume, func(r rune) bool { return r == '/' })
	capture.Argument = loc.argument
	if capture.Parts == nil {
		capture.Path = loc.diskPath()
	}
	if capture.Path != "" {
		capture.FullName = loc.fullName()
	}
	named := f.captures[loc.absPath]
	if named == nil || len(named.pathElements) < len(elements) {
		named = &namedCapture{capture: capture, pathElements: elements}
		f.captures[loc.absPath] = named
	}
	if len(named.pathElements) == len(elements) {
		named.nameLen = min(max(named.nameLen, nameLen), len(elements))
	}
}

func (c *namedCapture) name() string {
	return cmp.Or(strings.Join(c.pathElements[len(c.pathElements)-c.nameLen:], "/"), ".")
}

// makeNamesUnique prepends parent directories to the names that several captures share, until they
// differ.
func (f *finder) makeNamesUnique() {
	for hasChanged := true; hasChanged; {
		hasChanged = false
		uses := make(map[string]int)
		for _, named := range f.captures {
			uses[named.name()]++
		}
		for _, named := range f.captures {
			if uses[named.name()] > 1 && named.nameLen < len(named.pathElements) {
				named.nameLen++
				hasChanged = true
			}
		}
	}
}

// sortedCaptures ends the search, and returns the captures with unique names. They are sorted by
// name, except that captures whose names differ only in a date are sorted by time.
func (f *finder) sortedCaptures() []CaptureRef {
	f.makeNamesUnique()
	for _, named := range f.captures {
		named.capture.Name = named.name()
	}
	byName := func(a, b *namedCapture) int { return cmp.Compare(a.capture.Name, b.capture.Name) }
	sorted := slices.SortedFunc(maps.Values(f.captures), byName)
	dated.SortSeries(sorted, func(named *namedCapture) string { return named.capture.Name })
	captures := make([]CaptureRef, 0, len(sorted))
	for _, named := range sorted {
		capture := named.capture
		capture.secondCaptures = slices.DeleteFunc(capture.secondCaptures, func(second secondCapture) bool {
			return f.captures[second.loc.absPath] != nil
		})
		if capture.shared != nil {
			capture.shared.users.Add(1)
		}
		captures = append(captures, capture)
	}
	if len(captures) > 0 {
		captures[0].notRead = f.notRead
	}
	return captures
}
