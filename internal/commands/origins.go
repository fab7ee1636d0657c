package commands

import (
	"cmp"
	"path/filepath"
	"strings"

	"restate-lint/analyze"
	"restate-lint/snapshots/load"
)

// originRoots are the absolute directories from which the origins of captures are computed. An
// empty one contains no capture.
type originRoots struct {
	// portable is --root, or else the git repository of the captures.
	portable string
	// workDir is set only without such a root, because paths from two directories could be equal.
	workDir string
}

// findOriginRoots returns the roots for the inputs found so far. root is the value of --root, and
// may be empty. If the inputs lie in several repositories, none of those is the root.
func (inv *invocation) findOriginRoots(root string) originRoots {
	if root != "" {
		return originRoots{portable: root}
	}
	var paths []string
	for _, capture := range inv.inputs {
		paths = append(paths, capture.Path)
	}
	for _, failure := range inv.unusable {
		paths = append(paths, unusableCapture(failure).Path)
	}
	hasSeveral := false
	for _, path := range paths {
		if path != "" {
			repository := enclosingRepository(path)
			if repository == "" { // a link may lead into one
				repository = enclosingRepository(resolvePath(path))
			}
			root = cmp.Or(root, repository)
			hasSeveral = hasSeveral || repository != "" && repository != root
		}
	}
	if root == "" || hasSeveral {
		return originRoots{workDir: absolutePath(".")}
	}
	return originRoots{portable: root}
}

// originOf returns the origin of capture, which is zero if capture lies outside the roots.
func (r originRoots) originOf(capture load.CaptureRef) analyze.Origin {
	root := cmp.Or(r.portable, r.workDir)
	if root == "" || capture.Path == "" {
		return analyze.Origin{}
	}
	place := capture.Path
	if inArchive := filepath.FromSlash(capture.FullName); strings.HasPrefix(inArchive, place) {
		place = inArchive
	}
	// A link below the root keeps its own name, but the root itself may be reached through a link.
	relative, _ := filepath.Rel(root, place)
	if !filepath.IsLocal(relative) {
		relative, _ = filepath.Rel(resolvePath(root), resolvePath(place))
	}
	if !filepath.IsLocal(relative) {
		return analyze.Origin{}
	}
	return analyze.Origin{Path: filepath.ToSlash(relative), IsPortable: r.portable != ""}
}

// unusableCapture returns a capture with only the path of an element of invocation.unusable.
func unusableCapture(failure analyze.CaptureFailure) load.CaptureRef {
	if failure.Path == "" || countStdinArguments([]string{failure.Path}) > 0 {
		return load.CaptureRef{}
	}
	path, _ := load.SearchRoot(failure.Path)
	return load.CaptureRef{Path: filepath.FromSlash(path)}
}
