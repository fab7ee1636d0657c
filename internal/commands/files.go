package commands

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"restate-lint/internal/safefile"
	"restate-lint/snapshots/load"
)

// fileError prefixes err with the escaped file name, replacing the path that package os put in the
// error. It returns nil if err is nil.
func fileError(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", displayName(name), safefile.StripPath(err))
}

// readBoundedFile reads a file, and returns an error if it is larger than maxBytes.
func readBoundedFile(name string, maxBytes int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // opened read-only
	text, err := io.ReadAll(io.LimitReader(file, maxBytes+1))
	if int64(len(text)) > maxBytes {
		return nil, fmt.Errorf("%s is larger than %d MiB", name, maxBytes>>20)
	}
	return text, err
}

func pathExists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// checkOutsideCaptures returns a usage error if any of the output paths is inside one of the
// captures or is one of their files, after resolving symlinks.
func checkOutsideCaptures(captures []load.Capture, paths ...string) error {
	type input struct {
		capture string
		info    fs.FileInfo
	}
	var inputs []input
	for _, capture := range splitLooseCaptures(captures...) {
		// a capture file may be a symlink to another directory
		for _, file := range append([]string{"."}, capture.Files...) {
			if capture.Path == "" { // standard input, which may be redirected from a file
				if info, err := os.Stdin.Stat(); err == nil && info.Mode().IsRegular() {
					inputs = append(inputs, input{capture.Name, info})
				}
				break
			}
			if info, err := os.Stat(filepath.Join(capture.Path, filepath.FromSlash(file))); err == nil {
				inputs = append(inputs, input{capture.Name, info})
			}
		}
	}
	visited := make(map[string]bool) // paths already known to be outside all captures
	for _, path := range paths {
		// these differ if ".." follows a symlink
		for _, ancestor := range []string{resolvePath(path), resolvePath(filepath.Clean(path))} {
			for ; !visited[ancestor]; ancestor = filepath.Dir(ancestor) {
				visited[ancestor] = true
				info, err := os.Stat(ancestor)
				if i := slices.IndexFunc(inputs, func(in input) bool { return err == nil && os.SameFile(in.info, info) }); i >= 0 {
					return usageErrorf("%s is inside the capture %s, which is never modified; choose another path",
						displayName(path), displayName(inputs[i].capture))
				}
			}
		}
	}
	return nil
}

// splitLooseCaptures returns captures, with each capture of several loose files replaced by its
// parts.
func splitLooseCaptures(captures ...load.Capture) (split []load.Capture) {
	for _, capture := range captures {
		if capture.Parts == nil {
			split = append(split, capture)
		}
		split = append(split, capture.Parts...)
	}
	return split
}

// resolvePath returns the absolute path with symlinks resolved, even if its last elements do not
// exist yet.
func resolvePath(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
		// a dangling symlink
	} else if target, _ := os.Readlink(path); target != "" && errors.Is(err, fs.ErrNotExist) {
		if !filepath.IsAbs(target) {
			target = filepath.Join(resolvePath(filepath.Dir(path)), target)
		}
		return resolvePath(target)
	} else if dir := filepath.Dir(path); dir != path {
		return filepath.Join(resolvePath(dir), filepath.Base(path))
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	return absolute
}

// captureDir returns the directory that contains the files of a capture. For a capture in an
// archive, it returns the capture's path.
func captureDir(capture load.Capture) string {
	if len(capture.Files) == 1 && filepath.Base(capture.Path) == capture.Files[0] {
		return filepath.Dir(capture.Path)
	}
	return capture.Path
}
