package commands

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"restate-lint/golden/safefile"
	"restate-lint/snapshots/load"
)

// fileError says what is wrong with a file; nil if nothing is.
func fileError(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", shown(name), safefile.Reason(err))
}

// readFile reads a file that has at most so many bytes.
func readFile(name string, most int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read from
	text, err := io.ReadAll(io.LimitReader(file, most+1))
	if int64(len(text)) > most {
		return nil, fmt.Errorf("%s is larger than %d MiB", name, most>>20)
	}
	return text, err
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// apart refuses to write files into captures, whatever links lead there.
func apart(captures []load.Capture, paths ...string) error {
	type input struct {
		capture string
		info    fs.FileInfo
	}
	var inputs []input
	for _, capture := range captures {
		for _, file := range append([]string{"."}, capture.Files...) { // a file can be a link that leads elsewhere
			if capture.Path == "" { // it came from standard input, where a file may lie behind it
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
	free := make(map[string]bool) // the directories that are in no capture
	for _, path := range paths {
		for _, at := range []string{resolved(path), resolved(filepath.Clean(path))} { // two places if .. follows a link
			for ; !free[at]; at = filepath.Dir(at) {
				free[at] = true
				info, err := os.Stat(at)
				if i := slices.IndexFunc(inputs, func(in input) bool { return err == nil && os.SameFile(in.info, info) }); i >= 0 {
					return usagef("%s is in the capture %s, and nothing is written there; choose another place", shown(path), shown(inputs[i].capture))
				}
			}
		}
	}
	return nil
}

// checkOutsideCaptureDir is apart for what looks like a part of a capture: it is not put beside a single file of one, either.
func checkOutsideCaptureDir(capture load.Capture, path string) error {
	capture.Path = directoryOf(capture)
	return apart([]load.Capture{capture}, path)
}

// resolved is the absolute path without links, also if its last steps do not exist yet.
func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	} else if target, _ := os.Readlink(path); target != "" && errors.Is(err, fs.ErrNotExist) { // it leads to what is not there yet
		if !filepath.IsAbs(target) {
			target = filepath.Join(resolved(filepath.Dir(path)), target)
		}
		return resolved(target)
	} else if dir := filepath.Dir(path); dir != path {
		return filepath.Join(resolved(dir), filepath.Base(path))
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	return absolute
}

// directoryOf is the directory that the files of a capture are in. It is the capture's path where that leads to an archive.
func directoryOf(capture load.Capture) string {
	if len(capture.Files) == 1 && filepath.Base(capture.Path) == capture.Files[0] {
		return filepath.Dir(capture.Path)
	}
	return capture.Path
}
