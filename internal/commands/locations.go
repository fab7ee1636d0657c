package commands

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/load"
)

// originRoots are the absolute directories from which the origins of captures are computed. An
// empty one contains no capture.
type originRoots struct {
	// portable is --root, or else the git repository of the captures.
	portable string
	// isExplicit is true if portable is --root.
	isExplicit bool
	// workDir is set only without such a root, because paths from two directories could be equal.
	workDir string
}

// findOriginRoots returns the roots for the inputs found so far. root is the value of --root, and
// may be empty. If the inputs lie in several repositories, none of those is the root.
func (inv *invocation) findOriginRoots(root string) originRoots {
	if root != "" {
		return originRoots{portable: root, isExplicit: true}
	}
	var paths []string
	for _, capture := range inv.inputs {
		paths = append(paths, capture.Path)
	}
	for _, input := range inv.unusable {
		paths = append(paths, input.asCapture().Path)
	}
	hasSeveral := false
	for _, path := range paths {
		if path != "" {
			repository := enclosingRepository(path)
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
func (r originRoots) originOf(capture load.CaptureRef) analyze.CaptureOrigin {
	place := capture.Path
	if inArchive := filepath.FromSlash(capture.FullName); strings.HasPrefix(inArchive, place) {
		place = inArchive
	}
	relative := pathWithin(cmp.Or(r.portable, r.workDir), place)
	return analyze.CaptureOrigin{Path: relative, IsPortable: relative != "" && r.portable != ""}
}

// locate returns all paths by which reports refer to capture. One that does not exist has only an
// Origin, and only if inv.roots is set. Dir is absolute only if the capture lies outside the
// working directory, and an argument is absolute.
func (inv *invocation) locate(capture load.CaptureRef) (at analyze.Location) {
	if capture.Path == "" {
		return at
	}
	at.Origin = inv.roots.originOf(capture)
	place := pathOnDisk(capture.Dir())
	if place == "" {
		return at
	}
	local, _ := filepath.Rel(resolvePath(absolutePath(".")), resolveExisting(place)) // empty on another volume
	root := inv.roots.portable
	if !inv.roots.isExplicit {
		root, at.LocalPath = enclosingRepository(place), filepath.ToSlash(local)
	}
	at.Path = pathWithin(root, place)
	if !isDir(place) {
		at.Archive = cmp.Or(at.Path, filepath.Base(place))
		return at
	}
	at.Dir = filepath.ToSlash(local)
	if !filepath.IsLocal(local) && slices.ContainsFunc(inv.Args().Slice(), filepath.IsAbs) {
		at.Dir = filepath.ToSlash(place)
	}
	// This takes a system call for each file, so it is limited to the formats that link to files.
	if slices.ContainsFunc([]string{"github", "gitlab", "line", "sarif"}, inv.hasOutputFormat) {
		at.PackedIn = packedFiles(place, capture.Files)
	}
	return at
}

// packedFiles returns the value of analyze.Location.PackedIn for the sources of a capture in dir.
func packedFiles(dir string, sources []string) map[string]string {
	packedIn := make(map[string]string)
	for _, source := range sources {
		path := filepath.Join(dir, source)
		if file := pathOnDisk(path); file != path && file != "" {
			packedIn[source] = pathWithin(dir, file)
		}
	}
	return packedIn
}

// pathOnDisk returns the absolute path if it exists, or else the compressed file or the archive
// that has its content, or else "".
func pathOnDisk(path string) string {
	for _, extension := range append([]string{""}, archives.CompressedExtensions()...) {
		if pathExists(path + extension) {
			return path + extension
		}
	}
	if parent := filepath.Dir(path); parent != path && !isDir(parent) {
		return pathOnDisk(parent)
	}
	return ""
}

// pathWithin returns path relative to root, with forward slashes, or "" if root is empty or does not
// contain path. A link below root keeps its own name, but root may be reached through a link.
func pathWithin(root, path string) string {
	relative, _ := filepath.Rel(root, path) // empty after an error
	if root != "" && !filepath.IsLocal(relative) {
		relative, _ = filepath.Rel(resolvePath(root), resolveExisting(path))
	}
	return wording.If(filepath.IsLocal(relative), filepath.ToSlash(relative))
}

// resolveExisting is like resolvePath, but a link whose target does not exist keeps its own name.
func resolveExisting(path string) string {
	if resolved := resolvePath(path); pathExists(resolved) {
		return resolved
	}
	return filepath.Join(resolvePath(filepath.Dir(path)), filepath.Base(path))
}

// enclosingRepository returns the root of the git repository that contains the absolute path, or
// else of the one into which it leads through a link, or "".
func enclosingRepository(path string) string {
	for ancestor := path; ancestor != filepath.Dir(ancestor); ancestor = filepath.Dir(ancestor) {
		if pathExists(filepath.Join(ancestor, ".git")) {
			return ancestor
		}
	}
	if resolved := resolvePath(path); resolved != path {
		return enclosingRepository(resolved)
	}
	return ""
}

// withLocation returns failure with the location of capture.
func (inv *invocation) withLocation(failure analyze.CaptureFailure, capture load.CaptureRef) analyze.CaptureFailure {
	capture.Files = nil // a single file then stands for itself, and not for its directory
	if file := pathOnDisk(capture.Path); capture.Path != "" && strings.HasPrefix(file, capture.Path) {
		capture.Path = file // a search lists a compressed file without its extension
	}
	failure.Location = inv.locate(capture)
	return failure
}

// An unusableInput is a path that should have yielded a capture. Its failure has no location yet.
type unusableInput struct {
	analyze.CaptureFailure
	// Path is as the user typed it. It is empty if the error names no path.
	Path string
}

// asCapture returns a capture with only the path of u.
func (u unusableInput) asCapture() load.CaptureRef {
	if u.Path == "" || countStdinArguments([]string{u.Path}) > 0 {
		return load.CaptureRef{}
	}
	path, _ := load.SearchRoot(u.Path)
	return load.CaptureRef{Path: filepath.FromSlash(path)}
}

// unusableFailures returns the failures of inv.unusable, with their locations.
func (inv *invocation) unusableFailures() []analyze.CaptureFailure {
	return lists.Map(inv.unusable, func(u unusableInput) analyze.CaptureFailure {
		return inv.withLocation(u.CaptureFailure, u.asCapture())
	})
}
