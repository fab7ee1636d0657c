package commands

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/load"
)

// originRoots holds the absolute directory relative to which reports identify captures (see
// analyze.CaptureOrigin). At most one of portable and workDir is set. If neither is, captures have
// no origin.
type originRoots struct {
	// portable is the value of --root, or else the root of the git repository of the captures.
	portable string
	// isExplicit is true if portable is --root.
	isExplicit bool
	// workDir is the working directory. It is set only if portable is empty, because two captures
	// could get the same path if the paths were relative to different directories.
	workDir string
}

// findOriginRoots returns the originRoots for the inputs found so far. root is the value of --root.
// If it is empty, the git repository that contains the inputs is used. If there is no such
// repository, or more than one, the working directory is used.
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

// originOf returns the path that identifies the capture in reports, relative to the root in r. The
// result is zero if the capture lies outside that root.
func (r originRoots) originOf(capture load.CaptureRef) analyze.CaptureOrigin {
	place := capture.Path
	if inArchive := filepath.FromSlash(capture.FullName); strings.HasPrefix(inArchive, place) {
		place = inArchive
	}
	relative := pathWithin(cmp.Or(r.portable, r.workDir), place)
	return analyze.CaptureOrigin{Path: relative, IsPortable: relative != "" && r.portable != ""}
}

// locate returns the paths by which reports refer to the given capture. If the capture does not
// exist on disk, only Origin is set, and only if inv.roots is set.
//
// Dir is relative to the working directory. It is absolute only if the capture lies outside that
// directory and the user gave an absolute path as an argument.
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

// packedFiles maps each source of the capture in dir that is compressed, or lies in an archive, to
// the file on disk that contains it. The result is the value of analyze.Location.PackedIn.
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

// pathOnDisk returns the file or directory on disk that holds the content of the given absolute
// path. That is the path itself if it exists, or else its compressed form (such as path + ".gz") or
// the archive that contains it. It returns "" if there is none.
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

// pathWithin returns path relative to root, with forward slashes, or "" if root is empty or does
// not contain path. It resolves symbolic links only if path does not lie below root as written. So
// a link below root keeps its own name, and root itself may be reached through a link.
func pathWithin(root, path string) string {
	relative, _ := filepath.Rel(root, path) // empty after an error
	if root != "" && !filepath.IsLocal(relative) {
		relative, _ = filepath.Rel(resolvePath(root), resolveExisting(path))
	}
	return wording.If(filepath.IsLocal(relative), filepath.ToSlash(relative))
}

// resolveExisting returns the absolute path with symbolic links resolved. Unlike resolvePath, it
// does not follow a final link whose target does not exist.
func resolveExisting(path string) string {
	if resolved := resolvePath(path); pathExists(resolved) {
		return resolved
	}
	return filepath.Join(resolvePath(filepath.Dir(path)), filepath.Base(path))
}

// enclosingRepository returns the root of the git repository that contains the absolute path. If
// there is none, it tries again with symbolic links resolved. It returns "" if that fails too.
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
	if len(failure.Mistakes) > 0 { // their positions are relative to the directory
		failure.Location = inv.locate(capture)
		return failure
	}
	capture.Files = nil // so that a single file is located, not its directory
	if file := pathOnDisk(capture.Path); capture.Path != "" && strings.HasPrefix(file, capture.Path) {
		capture.Path = file // a search lists a compressed file without its extension
	}
	failure.Location = inv.locate(capture)
	return failure
}

// An unusableInput is a path that should have yielded a capture. Its failure has no location yet.
type unusableInput struct {
	analyze.CaptureFailure
	// Path is the path as the user typed it. It is empty if the error does not refer to a path.
	Path string
}

// asCapture returns a CaptureRef in which only Path is set, to the absolute path of u, so that u
// can be located like a capture. The result is zero for standard input, and if u has no path.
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
