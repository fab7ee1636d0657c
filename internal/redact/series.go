package redact

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"path/filepath"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A Series redacts many captures and server logs with one set of pseudonyms, so that a timeline of
// the copy tells the same story. It holds only two captures or one log in memory at a time.
//
// Call AddLog and Learn for all input before Write: whether a name is kept, and the form of its
// pseudonym, may depend on a later capture than the first that mentions the name.
type Series struct {
	producer string
	keep     []string
	names    *pseudonymizer
	logs     []load.LogFile
	settings Capture // see AddSettings
}

// NewSeries returns an empty series. The arguments are those of New.
func NewSeries(producer string, keep ...string) *Series {
	return &Series{producer: producer, keep: keep, names: newPseudonymizer()}
}

// AddLog adds a file with server logs, in or outside a capture. It is meant for load.Loader.OnLog.
func (s *Series) AddLog(file load.LogFile, logs []*serverlog.Log) {
	s.logs = append(s.logs, file)
	keepsNodes := slices.Contains(s.keep, KeepNodes)
	for _, log := range serverlog.Merge(logs) {
		for _, process := range log.Processes {
			host, _, _ := net.SplitHostPort(process.AdvertisedAddress) // empty if unknown
			s.names.learn("cluster", false, process.Cluster)
			s.names.learnHost(keepsNodes, host)
			s.names.learn("node", keepsNodes, process.Name)
		}
	}
}

// HasLooseLogs reports whether a server log lies outside all captures.
func (s *Series) HasLooseLogs() bool {
	return slices.ContainsFunc(s.logs, func(file load.LogFile) bool { return !file.IsInCapture })
}

// Learn records the names in a capture that will be passed to Write.
func (s *Series) Learn(capture *evidence.Capture) {
	s.names.learnNames(capture, s.keep)
	(&rewriter{pseudonymizer: s.names}).learnContainers(capture.Configs)
}

// AddSettings redacts the server configurations of one folder, as load.Find returns them, and returns
// the paths of the files that it has copied. It leaves out what it cannot read or verify. Call it
// after AddLog.
//
// The copies lie at the top of the archive, and have no notice. As in the original folder, check
// therefore reads them, and a timeline does not.
func (s *Series) AddSettings(settings []load.CaptureRef) (copied []string) {
	for _, original := range settings {
		if capture, err := load.Read(original); err == nil {
			s.Learn(capture)
		}
	}
	for _, original := range settings {
		files, _, _ := load.Extract(original) // with mounted files; redactCapture meets the same error
		if redacted, _ := s.redactCapture(original); redacted != nil {
			s.settings.OmittedFields += redacted.OmittedFields
			s.settings.Files = append(s.settings.Files, lists.Filter(redacted.Files, func(f load.File) bool {
				hasSameName := func(other load.File) bool { return other.Name == f.Name }
				return f.Name != load.RedactionNoticeFile && !slices.ContainsFunc(s.settings.Files, hasSameName)
			})...)
			for _, file := range files {
				copied = append(copied, filepath.Join(filepath.Dir(original.DisplayPath()), file.Name))
			}
		}
		original.Release()
	}
	return copied
}

var (
	// failedExport takes the place of a capture that cannot be read.
	failedExport = []load.File{{Name: "bifrost_config.json"}, {Name: "nodes_config.json"}}
	// cutOffArchive takes the place of a truncated archive. It is the beginning of a gzip file.
	cutOffArchive = []byte{0x1f, 0x8b, 8, 0}
)

// An UnreadableInput is an input that yields no capture. An empty archive takes its place in the copy,
// or a truncated one if IsTruncated is set.
type UnreadableInput struct {
	Name        string // only its date is used
	IsTruncated bool
}

// Write writes the copy to w, as a tar archive. It verifies each capture as New does, releases it,
// and reports the number of finished captures to progress. A capture that repeats the one before it gets
// the same copy, because a pseudonym never changes. After an error, what was written must not be shared.
//
// unreadable has the other inputs. Like an unreadable capture, each is unreadable in the copy too.
func (s *Series) Write(
	w io.Writer, captures []load.CaptureRef, unreadable []UnreadableInput, progress func(done int),
) (Summary, error) {
	summary := Summary{HasSameSteps: true, OmittedFields: s.settings.OmittedFields, Originals: s.names.originals}
	archive := tar.NewWriter(w)
	if err := addToTar(archive, "", append(s.settings.Files, load.SeriesNotice(s.producer))...); err != nil {
		return summary, err
	}
	// A timeline orders undated captures by their arguments, and the copy has only one.
	byArgument := func(a, b load.CaptureRef) int { return cmp.Compare(a.Argument, b.Argument) }
	captures = slices.SortedStableFunc(slices.Values(captures), byArgument)
	names := lists.Map(captures, func(c load.CaptureRef) string { return c.Name })
	folders := capturePaths(append(names, lists.Map(unreadable, func(u UnreadableInput) string { return u.Name })...))
	isCopied, hasContent := make(map[string]bool), len(s.logs) > 0
	var repeats load.RepeatDetector
	var previous load.CaptureRef
	defer func() { previous.Release() }()
	var redacted *Capture
	for i, original := range captures {
		isRepeat := repeats.IsRepeat(original)
		previous.Release() // any earlier, and the comparison would open its archive again
		previous = original
		if !isRepeat {
			var err error
			if redacted, err = s.redactCapture(original); err != nil {
				return summary, fmt.Errorf("%v: %w", text.Untrusted(original.Name), err)
			}
		}
		files := failedExport
		if redacted != nil {
			files, hasContent = redacted.Files, true
			summary.add(redacted.Summary)
			for _, name := range redacted.logs {
				isCopied[original.FileID(name)] = true
			}
		}
		if err := addToTar(archive, folders[i], files...); err != nil {
			return summary, err
		}
		summary.Originals[folders[i]] = original.Name
		progress(i + 1)
	}
	if !hasContent {
		return summary, errors.New("no capture can be read; run `restate-lint timeline` on them to see why")
	}
	for i, folder := range folders[len(captures):] {
		file := load.File{Name: folder + ".tar.gz"}
		if unreadable[i].IsTruncated {
			file.Content = cutOffArchive
		}
		if err := addToTar(archive, "", file); err != nil {
			return summary, err
		}
	}
	err := s.writeLogs(archive, lists.Filter(s.logs, func(file load.LogFile) bool { return !isCopied[file.ID()] }))
	return summary, cmp.Or(err, archive.Close())
}

// redactCapture redacts one capture. It returns nil and no error if that is unreadable.
func (s *Series) redactCapture(original load.CaptureRef) (*Capture, error) {
	original = original.Preread()
	if _, err := load.Read(original); err != nil {
		return nil, nil //nolint:nilerr // a failed export is a part of the history
	}
	return s.names.redact(original, s.producer, s.keep)
}

// add includes the summary of a further capture in s.
func (s *Summary) add(other Summary) {
	s.OmittedFields += other.OmittedFields
	s.Stores += other.Stores
	s.OmitsHistory = s.OmitsHistory || other.OmitsHistory
	s.HasSameSteps = s.HasSameSteps && other.HasSameSteps
}

// writeLogs redacts the given files, which belong to no copied capture, and adds them to archive.
func (s *Series) writeLogs(archive *tar.Writer, files []load.LogFile) error {
	paths := logPaths(files)
	for i, source := range load.OpenLogs(files) {
		// A timeline reads logs of any size, so maxWork does not apply. It also uses what precedes an
		// error, which the search has reported.
		logs, _ := serverlog.Read(source)
		content, err := (&rewriter{pseudonymizer: s.names, work: math.MinInt}).redactLog(source, logs)
		if err != nil && len(content) == 0 {
			return fmt.Errorf("%v: %w", text.Untrusted(files[i].Name), safefile.StripPath(err))
		}
		if err := addToTar(archive, "", load.File{Name: paths[i], Content: content}); err != nil {
			return err
		}
		s.names.originals[paths[i]] = files[i].Name
	}
	return nil
}
