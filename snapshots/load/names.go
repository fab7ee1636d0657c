package load

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
)

// A namedCapture is a capture together with the path from which its name is derived.
type namedCapture struct {
	capture      Capture
	pathElements []string // elements of the absolute path
	nameLen      int      // number of trailing elements that form the name
}

// addCapture records the capture at loc, whose name has at least nameLen path elements. If the same
// location was found before, the longer of the two names wins.
func (f *finder) addCapture(loc location, capture Capture, nameLen int) {
	elements := strings.FieldsFunc(strings.TrimPrefix(loc.namePath, filepath.ToSlash(filepath.VolumeName(loc.namePath))),
		func(r rune) bool { return r == '/' })
	if capture.Parts == nil {
		capture.Path = loc.diskPath()
	}
	p := f.captures[loc.absPath]
	if p == nil || len(p.pathElements) < len(elements) {
		p = &namedCapture{capture: capture, pathElements: elements}
		f.captures[loc.absPath] = p
	} else if len(p.pathElements) > len(elements) {
		return
	}
	p.nameLen = min(max(p.nameLen, nameLen), len(p.pathElements))
}

// sortedCaptures returns the captures sorted by name, after lengthening ambiguous names until they
// are unique.
func (f *finder) sortedCaptures() []Capture {
	for changed := true; changed; {
		changed = false
		byName := make(map[string][]*namedCapture)
		for _, p := range f.captures {
			p.capture.Name = cmp.Or(strings.Join(p.pathElements[len(p.pathElements)-p.nameLen:], "/"), ".")
			byName[p.capture.Name] = append(byName[p.capture.Name], p)
		}
		for _, sameName := range byName {
			for _, p := range sameName {
				if len(sameName) > 1 && p.nameLen < len(p.pathElements) {
					p.nameLen++
					changed = true
				}
			}
		}
	}
	captures := make([]Capture, 0, len(f.captures))
	for _, p := range f.captures {
		captures = append(captures, p.capture)
		if p.capture.shared != nil {
			p.capture.shared.users.Add(1)
		}
	}
	slices.SortFunc(captures, func(a, b Capture) int { return cmp.Compare(a.Name, b.Name) })
	return captures
}
