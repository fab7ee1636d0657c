package lookup

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/load"
)

// An argument is a path from which chooseRoot derives the root, the directory that capture names
// are relative to. The path is either a searched directory, or a capture outside all searched
// directories.
type argument struct {
	place string
	// impliedRoot is the root to use if the argument lies outside the usual roots. It is the searched
	// directory itself, or the parent directory of the capture.
	impliedRoot string
}

// listArguments returns an argument for each searched directory, and for each capture in the list
// found that lies outside them. It omits captures from standard input or a pipe, which have no path
// and so fit any root.
func listArguments(searched []string, found []load.CaptureRef) (arguments []argument) {
	for _, dir := range searched {
		arguments = append(arguments, argument{place: dir, impliedRoot: dir})
	}
	for _, capture := range found {
		place := capture.FullName
		if onDisk := filepath.ToSlash(capture.Path); contains(place, onDisk) {
			place = onDisk // FullName omits a last element "capture" or "metadata"
		}
		if place != "" && !anyContains(searched, place) {
			arguments = append(arguments, argument{place: place, impliedRoot: path.Dir(capture.FullName)})
		}
	}
	return arguments
}

// chooseRoot sets s.root, the directory that capture names are relative to, and s.IsRootImplied. If
// the user has set s.Root, that is the root. Otherwise each of s.arguments selects a root: the
// directory of the golden files if the argument lies in it, or else the parent of that directory if
// the argument lies there, or else argument.impliedRoot.
//
// It returns an error if an argument lies outside s.Root, or if two arguments select different
// roots.
func (s *Search) chooseRoot() error {
	store := placeOf(filepath.Clean(s.Store.Dir))
	s.root = path.Dir(store)
	candidates := []string{store, s.root}
	if s.Root != "" {
		s.root = placeOf(s.Root)
		candidates = []string{s.root}
	}
	for i, arg := range s.arguments {
		root := arg.impliedRoot
		switch k := slices.IndexFunc(candidates, arg.liesIn); {
		case k >= 0:
			root = candidates[k]
		case s.Root != "":
			return fmt.Errorf("%v lies outside of %s %v", display(arg.place), s.RootOption, display(s.root))
		default:
			s.IsRootImplied = true
		}
		if i > 0 && resolveLinks(root) != resolveLinks(s.root) {
			return fmt.Errorf("golden files mirror one directory, but the arguments lead to both %v and %v. "+
				"Set %s to a directory that contains all captures, in every run",
				display(s.root), display(root), s.RootOption)
		}
		s.root = root
	}
	return nil
}

func (a argument) liesIn(root string) bool { return nameFrom(root, a.place) != "" }

// nameFrom returns the path from root to place, or "" if place lies outside root. Unlike relative,
// it resolves symbolic links, but only as far as is needed to reach root. So a checkout may lie
// below a link, whereas a link below root, such as captures -> /mnt/exports, keeps its own name.
func nameFrom(root, place string) string {
	if name := relative(root, place); name != "" || place == path.Dir(place) {
		return name
	}
	if parent := nameFrom(root, path.Dir(place)); parent != "" {
		return path.Join(parent, path.Base(place))
	}
	return relative(resolveLinks(root), resolveLinks(place))
}

func resolveLinks(place string) string {
	resolved, _ := filepath.EvalSymlinks(place) // a place that does not exist is not a link
	return cmp.Or(filepath.ToSlash(resolved), place)
}

// relative returns the path from dir to target. Both must use forward slashes, and must either both
// be absolute, or both be relative to the root. It returns "." if they are equal, and "" if target
// lies outside of dir.
func relative(dir, target string) string {
	if target == dir {
		return "."
	}
	if rest, ok := strings.CutPrefix(target, strings.TrimSuffix(dir, "/")+"/"); ok || dir == "." {
		return rest
	}
	return ""
}

func contains(dir, target string) bool { return relative(dir, target) != "" }

func anyContains(dirs []string, target string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return contains(dir, target) })
}

// placeOf converts a path, as the user typed it, to an absolute path with forward slashes.
func placeOf(typed string) string {
	place, _ := load.SearchRoot(typed)
	return place
}

// display formats an absolute path for a message. The result is quoted for a shell, and is relative
// to the working directory if the path lies in that directory.
func display(place string) string {
	return quote(cmp.Or(relative(placeOf("."), place), place))
}
