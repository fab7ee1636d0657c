package lookup

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// An argument is a searched directory, or a capture that lies in no searched directory.
type argument struct {
	place string
	// impliedRoot is the searched directory itself, or the parent of the capture.
	impliedRoot string
}

// listArguments returns the arguments for the searched places and for all captures that were found.
// Standard input and pipes have no place, and fit any root.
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

// chooseRoot sets the root to which all arguments lead, or returns an error if there is none.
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

// nameFrom is like relative, but resolves symbolic links until root is reached. A checkout may lie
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

// relative returns the path from dir to target, which are both places or both names. It returns "."
// if they are equal, and "" if target lies outside of dir.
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

// placeOf returns the place of a path as the user typed it.
func placeOf(typed string) string {
	place, _ := load.SearchRoot(typed)
	return place
}

// display returns place as a shell word, relative to the working directory if it lies in it.
func display(place string) text.Untrusted {
	return text.Untrusted(load.QuoteArg(cmp.Or(relative(placeOf("."), place), place)))
}
