package load

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// locate resolves a path argument to the location of a directory or a file. An archive counts as a
// directory, and the path may continue inside it. Standard input and pipes are buffered.
func (f *finder) locate(arg string) (loc location, isDir bool, err error) {
	if rest, ok := strings.CutPrefix(filepath.ToSlash(arg)+"/", stdinPath+"/"); ok && f.stdin != nil {
		in, err := readStream(stdinName, f.stdin, maxStdinSize)
		if err != nil {
			return loc, false, err
		}
		f.stdin = nil
		return resolveFile(in, rootLocation(stdinName, stdinPath), path.Clean(rest))
	}
	if err := addressError(arg); err != nil {
		return loc, false, err
	}
	arg, rest, info, err := splitArchivePath(arg)
	if err != nil {
		return loc, false, err
	}
	absolute, err := absolutePath(arg)
	loc = rootLocation(filepath.ToSlash(absolute), arg)
	switch {
	case err != nil:
		return loc, false, err
	case info.Mode().IsRegular():
		return resolveFile(singleFileFS{absolute, f.progress}, loc, rest)
	case info.Mode()&fs.ModeNamedPipe != 0 && isInheritedDescriptor(loc.absPath):
		in, err := readPipe(arg)
		if err != nil {
			return loc, false, err
		}
		return resolveFile(in, rootLocation(in.name, arg), rest)
	case !info.IsDir():
		return loc, false, errors.New("not a regular file")
	case loc.absPath == f.probed.absPath:
		loc.fsys = f.probed.fsys
		f.probed = location{} // each argument releases its own file system
	default:
		loc.fsys = archives.NewFS(newDiskFS(arg, f.progress))
	}
	return loc, true, nil
}

// absolutePath returns the absolute form of the path arg. It differs from filepath.Abs if the
// working directory was entered through a symbolic link: a leading ".." then means the parent of
// the link's target, as it does for the operating system.
func absolutePath(arg string) (string, error) {
	absolute, err := filepath.Abs(arg)
	if err != nil || !strings.HasPrefix(filepath.Clean(arg), "..") {
		return absolute, err
	}
	named, _ := os.Stat(arg)
	if found, _ := os.Stat(absolute); os.SameFile(named, found) {
		return absolute, nil
	}
	workDir, err := os.Getwd()
	return filepath.Join(realPath(workDir), arg), err
}

// addressPattern matches the address of a node, with or without a scheme.
var addressPattern = text.LazyRegexp(`^https?://|^[\w.-]+:\d{4,5}/?$`)

// NodeURL returns arg as a URL if it looks like the address of a node, such as "host:5122". It adds
// "http://" if the scheme is missing. It returns "" for any other argument.
func NodeURL(arg string) string {
	if !addressPattern().MatchString(arg) {
		return ""
	}
	return wording.If(!strings.Contains(arg, "://"), "http://") + arg
}

// addressError returns a *PathError if arg is the address of a node instead of an existing path.
func addressError(arg string) error {
	if _, err := os.Lstat(arg); err == nil || NodeURL(arg) == "" {
		return nil
	}
	return &PathError{
		Err: errors.New("restate-lint reads files, and does not connect to a cluster"),
		Hint: "take a capture with `restate-lint capture --address " +
			escape.Sanitize(wording.ShellQuote(NodeURL(arg))) + " | sh > NEW-CAPTURE`",
	}
}

// splitArchivePath splits a path that may continue inside an archive. For "a.tar/prod", it returns
// the file "a.tar", the rest "prod", and the FileInfo of "a.tar". If the whole path exists on disk,
// file is arg and rest is ".".
func splitArchivePath(arg string) (file, rest string, info fs.FileInfo, err error) {
	info, err = os.Stat(arg)
	if err == nil {
		return arg, ".", info, nil
	}
	file = filepath.Clean(arg)
	for info == nil && filepath.Dir(file) != file {
		rest = path.Join(filepath.Base(file), rest)
		file = filepath.Dir(file)
		info, _ = os.Stat(file) // the error about the whole path is the one to report
	}
	if info == nil || !info.Mode().IsRegular() {
		return "", "", nil, err
	}
	return file, rest, info, nil
}

// resolveFile resolves a path argument that names a regular file, or a path inside an archive. loc
// is the location of the file or archive, and the given file system contains it under its base
// name. rest is the remainder of the argument after that file, or "." if there is none.
//
// For an ordinary file, the result is the file itself, and rest must be ".". For a compressed file,
// the result is the decompressed content. For an archive, it is the file or directory that rest
// names inside the archive.
func resolveFile(file fs.FS, loc location, rest string) (_ location, isDir bool, err error) {
	name := path.Base(loc.absPath)
	contents, single, err := archives.NewFS(file).OpenArchive(name)
	switch {
	case errors.Is(err, archives.ErrNotArchive) && rest != ".":
		return loc, false, errNotDirectory
	case errors.Is(err, archives.ErrNotArchive):
		loc.fsys = file
		loc.dir = name
		return loc, false, nil
	case err != nil:
		return loc, false, err
	}
	loc.fsys = contents
	loc.archivePath = loc.absPath
	if rest != "." {
		loc = loc.child(rest)
	} else if single {
		loc.dir = cmp.Or(onlyEntry(contents), ".")
	}
	info, err := fs.Stat(contents, loc.dir)
	if err != nil { // the path may be in the part that could not be read
		return loc, false, cmp.Or(archiveError(contents, "."), err)
	}
	return loc, info.IsDir(), nil
}

// onlyEntry returns the name of the only entry in the root of fsys, or "" if there is not exactly
// one.
func onlyEntry(fsys fs.FS) string {
	entries, err := fs.ReadDir(fsys, ".")
	if err != nil || len(entries) != 1 {
		return ""
	}
	return entries[0].Name()
}

// cutEllipsis removes the suffix "/..." from a path argument and reports whether it was present.
func cutEllipsis(arg string) (dir string, ok bool) {
	dir, ok = strings.CutSuffix(filepath.ToSlash(arg), "/...")
	switch {
	case arg == "...":
		return ".", true
	case ok:
		return filepath.FromSlash(cmp.Or(dir, "/")), true
	}
	return arg, false
}

// recursivePattern returns the path argument DIR/... for dir.
func recursivePattern(dir string) string {
	dir = filepath.Clean(dir)
	if dir == "." {
		return "." + string(filepath.Separator) + "..."
	}
	return filepath.Join(dir, "...")
}

// QuoteArg quotes a path argument for use in a suggested shell command. Standard input stays "-".
func QuoteArg(arg string) string {
	if arg == stdinPath || strings.HasPrefix(filepath.ToSlash(arg), stdinPath+"/") {
		return wording.ShellQuote(arg)
	}
	return wording.ShellQuotePath(arg)
}
