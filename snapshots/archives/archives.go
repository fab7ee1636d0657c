// Package archives reads tar, zip, gzip and Zstandard files in place, including nested ones. Its FS
// is a file system in which an archive appears as the directory it would extract to, and a
// compressed file as its uncompressed content. Package load uses it to find captures inside
// archives.
//
// The format is detected from a file's content, not from its name. A
// damaged archive is read up to the damage. The unreadable remainder, and every member that is
// skipped on purpose, is reported as a Problem.
//
// # Members
//
// Member names are never used as paths on disk. Backslashes count as slashes, and no name can
// escape the archive. If several members have the same name, the last one wins. A hard link has the
// content of its target, which must precede it. Symbolic links and devices are listed but cannot be
// opened, so no link is ever followed.
//
// # Limits
//
// Archives are opened up to two levels deep. To defuse decompression bombs, a small archive may not
// expand much more than real metadata does, and a large one to at most 1 GiB or 50 times its size,
// whichever is more. An archive may have at most 100,000 files. Exceeding a limit is a Problem
// that matches errors.ErrUnsupported.
//
// An archive is decompressed once, into a Cache, and its members can then be read at any offset.
// The members of an uncompressed tar are read in place.
package archives

import (
	"archive/tar"
	"archive/zip"
	"compress/flate"
	"compress/gzip"
	"errors"
	"io"
	"strings"

	"github.com/klauspost/compress/zstd"

	"restate-lint/snapshots/text"
)

var (
	errSizeLimit      = text.Unsupportedf("the archive expands beyond restate-lint's limit, and the rest was not read: extract it first")
	errTooManyMembers = text.Unsupportedf("the archive has more than 100,000 files: the rest was not read")
	errNestedTooDeep  = text.Unsupportedf("archives nested three levels deep are not opened")
	errSequential     = text.Unsupportedf("the archive can only be read sequentially")
	errLargeWindow    = text.Unsupportedf("decompression needs too much memory: extract the archive first")

	errFileAndDirectory = errors.New("both a file and a directory in the archive: the file was skipped")
)

// A Problem describes a part of an archive that could not be read or was skipped.
type Problem struct {
	// Path is the path in the FS of the affected member, or of the archive itself.
	Path string
	// Err has a message for the user, which does not repeat the path. It matches
	// errors.ErrUnsupported if the archive may well be intact.
	Err error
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
