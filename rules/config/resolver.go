package config

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A Resolver selects the configuration file of each capture, and reads each file once. The zero
// value searches for FileName. It must not be used concurrently.
type Resolver struct {
	// Path, if not empty, is the file for all captures, as with --config.
	Path string
	// IgnoreFiles gives all captures the default configuration, as with --no-config.
	IgnoreFiles bool
	// CustomRules are passed to Parse.
	CustomRules []*lint.Rule

	suppressors map[string]*Suppressor // by the path of the file; "" for none
	nearest     nearestFiles
}

// A Resolution is the configuration of one capture. Captures with the same Path share their File
// and their Suppressor.
type Resolution struct {
	// Path is the path of the configuration file. It is empty if no file applies, and File then holds
	// the default configuration.
	Path string
	// Origin describes how the file was selected, such as "nearest to the capture".
	Origin     string
	File       *File
	Suppressor *Suppressor
}

// AddCapture records the location of a capture on disk, so that the patterns in the configuration
// file can match the capture's path. Otherwise they could match only its name, which depends on the
// command line. Call AddCapture before checking the capture.
func (r Resolution) AddCapture(capture load.CaptureRef) { r.Suppressor.names.add(capture) }

// IsRebuilt reports whether the configuration file declares that the named capture's cluster is
// created from scratch in each run. The file does so with a pattern under the key "rebuilt".
//
// A pattern may match either the capture's path or just its name, and may omit the extension of an
// archive. For example, if two runs pass first/ci.tar and second/ci.tar, both captures are named
// ci.tar, and the pattern "ci" matches both.
func (r Resolution) IsRebuilt(capture string) bool { return r.Suppressor.isRebuilt(capture) }

func (s *Suppressor) isRebuilt(capture string) bool {
	return slices.ContainsFunc(s.file.Rebuilt, func(p Located[string]) bool {
		return matchPacked(p.Value, strings.Split(capture, "/")) || s.names.matches(p.Value, capture)
	})
}

// Resolve returns the configuration of the capture at capturePath, which is empty for a capture
// that is not on disk. Unless r.Path or r.IgnoreFiles is set, Resolve uses the nearest
// configuration file in or above the capture's directory, or else in or above the working
// directory.
//
// It returns an error if it finds a name such as .restate-lint.yml, or a FileName that is not a
// regular file. It also returns any error from Read, in which case only Path and Origin are set in
// the result.
func (r *Resolver) Resolve(capturePath string) (Resolution, error) {
	path, origin, err := r.selectFile(capturePath)
	if err != nil {
		return Resolution{}, err
	}
	suppressor, err := r.suppressorOf(path)
	if err != nil {
		return Resolution{Path: path, Origin: origin}, err
	}
	return Resolution{Path: path, Origin: origin, File: suppressor.file, Suppressor: suppressor}, nil
}

func (r *Resolver) selectFile(capturePath string) (path, origin string, err error) {
	switch {
	case r.IgnoreFiles:
		return "", "--no-config", nil
	case r.Path != "":
		return r.Path, "--config", nil
	}
	if r.nearest == nil {
		r.nearest = make(nearestFiles)
	}
	if dir := capturePath; dir != "" {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			dir = filepath.Dir(dir)
		}
		if path, err := r.nearest.find(dir); path != "" || err != nil {
			return path, "nearest to the capture", err
		}
	}
	path, err = r.nearest.find(".")
	if path == "" {
		return "", "none found", err
	}
	return path, "nearest to the working directory", nil
}

func (r *Resolver) suppressorOf(path string) (_ *Suppressor, err error) {
	if known := r.suppressors[path]; known != nil {
		return known, nil
	}
	file := &File{customRules: r.CustomRules}
	if path != "" {
		file, err = Read(path, cmp.Or(r.Path, relativeToWorkingDir(path)), r.CustomRules...)
		if err != nil {
			return nil, err
		}
	}
	if r.suppressors == nil {
		r.suppressors = make(map[string]*Suppressor)
	}
	suppressor := NewSuppressor(file, Today())
	for _, dir := range []string{filepath.Dir(path), "."} {
		if root, err := filepath.Abs(dir); err == nil {
			suppressor.names.roots = append(suppressor.names.roots, root)
		}
	}
	r.suppressors[path] = suppressor
	return suppressor, nil
}

// BundledNotice returns a warning if the configuration file in resolved was found in the capture's
// own directory. Such a file may come from an untrusted party, and can hide findings. BundledNotice
// returns nil for any other file, and for a file that the user selected with r.Path. remedy is the
// start of a sentence that explains how to ignore the file, such as "Use --no-config".
func (r *Resolver) BundledNotice(resolved Resolution, capture load.CaptureRef, remedy string) *analyze.ConfigNotice {
	isOneDirectory := capture.Path != "" && capture.Parts == nil
	if r.Path != "" || !isOneDirectory || resolved.Path != filepath.Join(capture.Path, FileName) {
		return nil
	}
	notice := analyze.NewConfigNotice(analyze.BundledWithCapture, resolved.File.Name)
	notice.Message = "is part of the capture " + text.Untrusted(capture.Name).String() +
		" and can hide its findings. " + remedy + " if you do not trust the capture"
	return &notice
}

// Remarks returns the notices about unused, expired and retired suppressions in all files that
// Resolve has read, in sorted order. Each notice contains the path of its configuration file,
// whereas Suppressor.Remarks gives only the base name. So use these notices in messages to the
// user, and not in reports.
func (r *Resolver) Remarks() (remarks []analyze.ConfigNotice) {
	for _, suppressor := range r.suppressors {
		for _, remark := range suppressor.Remarks() {
			remark.File = suppressor.file.Name
			remarks = append(remarks, remark)
		}
	}
	return analyze.SortConfigNotices(remarks)
}

// relativeToWorkingDir returns path relative to the working directory if it is below that
// directory, and unchanged otherwise.
func relativeToWorkingDir(path string) string {
	dir, _ := os.Getwd()
	if short, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}
