package archives

import (
	"archive/tar"
	"archive/zip"
	"cmp"
	"compress/flate"
	"compress/gzip"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"restate-lint/snapshots/text"
)

var (
	errSizeLimit = text.Unsupportedf(
		"the archive expands beyond restate-lint's limit, and the rest was not read: extract it first")
	errTooManyMembers = text.Unsupportedf("the archive has more than 100,000 files: the rest was not read")
	errNestedTooDeep  = text.Unsupportedf("archives nested three levels deep are not opened")
	errSequential     = text.Unsupportedf("the archive can only be read sequentially")
	errLargeWindow    = text.Unsupportedf("decompression needs too much memory: extract the archive first")

	errFileAndDirectory = errors.New("both a file and a directory in the archive: the file was skipped")
	errOnlyExtension    = errors.New("has the extension of an archive, but is empty or damaged")
)

// A Problem describes a part of an archive that could not be read or was skipped.
type Problem struct {
	// Path is the path in the FS of the affected member, or of the archive itself.
	Path string
	// Err has a message for the user, which does not repeat the path. It matches
	// errors.ErrUnsupported if the archive may well be intact.
	Err error
}

// Problems returns the problems of the archives that t has open, and of those that t or one of its
// views has released. They are sorted by path.
func (t *FS) Problems() []Problem { return t.ProblemsAround(".") }

// ProblemsAround is like Problems, but only asks the archives that contain the directory dir or
// lie below it.
func (t *FS) ProblemsAround(dir string) []Problem {
	var problems []Problem
	for m, inArchive := range t.problemsByMount(dir) {
		for _, problem := range inArchive {
			if !m.isDir {
				problem.Path = "." // report the content under the name of the compressed file
			}
			problems = append(problems, Problem{path.Join(m.path, problem.Path), problem.Err})
		}
	}
	problems = append(problems, t.index.ownProblems()...)
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Path, b.Path) })
	return problems
}

// problemsByMount returns the problems of each archive that contains dir or lies below it, with
// paths that are relative to the archive.
func (t *FS) problemsByMount(dir string) map[*mount][]Problem {
	if m, rest := t.resolve(dir); m != nil {
		return map[*mount][]Problem{m: t.contents(m).ProblemsAround(rest)}
	}
	byMount := t.index.releasedProblems(dir)
	t.mu.Lock()
	defer t.mu.Unlock()
	for m, contents := range t.opened {
		if m.isBelow(dir) {
			byMount[m] = contents.Problems()
		}
	}
	return byMount
}

func (m *mount) isBelow(dir string) bool {
	rest, ok := strings.CutPrefix(m.path, dir)
	hasAncestor := ok && strings.HasPrefix(rest, "/")
	return dir == "." || hasAncestor
}

// rememberProblems records the problems of the archive m, which is being released.
func (x *index) rememberProblems(m *mount, problems []Problem) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(problems) > 0 {
		x.released[m] = problems
	}
}

// releasedProblems returns what rememberProblems has recorded for the archives below dir.
func (x *index) releasedProblems(dir string) map[*mount][]Problem {
	x.mu.Lock()
	defer x.mu.Unlock()
	byMount := make(map[*mount][]Problem)
	for m, problems := range x.released {
		if m.isBelow(dir) {
			byMount[m] = problems
		}
	}
	return byMount
}

// ownProblems returns the problems of the base file system, if that is an archive, without those of
// the archives in it.
func (x *index) ownProblems() []Problem {
	x.mu.Lock()
	defer x.mu.Unlock()
	if a, ok := x.base.(*archive); ok {
		return slices.Concat(x.tooDeep, a.problems)
	}
	return nil
}

// Err returns the reason why name, which is an archive or a compressed file by its content or its
// extension, cannot be read completely. It returns nil if name is intact or is an ordinary file.
func (t *FS) Err(name string) error {
	m, rest := t.resolve(name)
	if m != nil && m.isDir {
		return t.contents(m).Err(rest)
	}
	if m != nil {
		if problems := t.contents(m).Problems(); len(problems) > 0 {
			return problems[0].Err
		}
	}
	t.index.mu.Lock()
	defer t.index.mu.Unlock()
	if a, ok := t.index.base.(*archive); ok && name == "." {
		return findProblem(a.problems, name)
	}
	if file := t.index.probed[name]; file != nil && file.format.unsupported != "" {
		return file.format.unsupportedError()
	}
	isOnlyNamedCompressed := m == nil && trimCompressionExt(name) != name
	if hasArchiveExtension(name) || isOnlyNamedCompressed {
		return cmp.Or(findProblem(t.index.tooDeep, name), errOnlyExtension)
	}
	return nil
}

// findProblem returns the error of the first of problems that has the path name, or nil.
func findProblem(problems []Problem, name string) error {
	for _, problem := range problems {
		if problem.Path == name {
			return problem.Err
		}
	}
	return nil
}

// describeError translates a decoder error into a Problem.Err, with the same wording for all
// archive formats.
func describeError(err error) error {
	corrupt := flate.CorruptInputError(0)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the archive is truncated")
	case errors.Is(err, zip.ErrFormat):
		return errors.New("the zip archive has no central directory: it is truncated or damaged")
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, zstd.ErrCRCMismatch), errors.Is(err, zip.ErrChecksum):
		return errors.New("checksum mismatch: the archive is damaged")
	case errors.Is(err, gzip.ErrHeader):
		return errors.New("unexpected data follows the gzip stream")
	case errors.Is(err, tar.ErrHeader), errors.As(err, &corrupt):
		return errors.New("the archive is damaged: the rest was not read")
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return errLargeWindow
	case errors.Is(err, zip.ErrAlgorithm):
		return text.Unsupportedf("the compression method is not supported: extract the archive first")
	}
	reason := text.UnwrapPathError(err).Error()
	for _, prefix := range []string{"archive/tar: ", "zip: ", "gzip: ", "flate: ", "zstd: "} {
		reason = strings.TrimPrefix(reason, prefix)
	}
	return errors.New(reason)
}
