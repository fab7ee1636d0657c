package stores

import (
	"bytes"
	"io"
	"io/fs"

	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/text"
)

// maxBufferedFileBytes limits the size of a file that OpenRandomAccess loads into memory.
const maxBufferedFileBytes = 1 << 30

// Open opens a regular file and returns its size in bytes. It rejects other file types, such as
// pipes. The error does not include the file name.
func Open(fsys fs.FS, name string) (file fs.File, size int64, err error) {
	file, size, err = text.OpenRegular(fsys, name)
	return file, size, safefile.StripPath(err)
}

// A RandomAccessFile is an open file that can be read at any offset.
type RandomAccessFile interface {
	io.ReaderAt
	fs.File
}

// OpenRandomAccess is like Open, but returns a file that supports ReadAt. A file that supports only
// sequential reads, unlike those on disk and in archives, is loaded into memory; this fails above 1
// GiB.
func OpenRandomAccess(fsys fs.FS, name string) (RandomAccessFile, int64, error) {
	file, size, err := Open(fsys, name)
	if err != nil {
		return nil, 0, err
	}
	if seekable, ok := file.(RandomAccessFile); ok {
		return seekable, size, nil
	}
	content, err := io.ReadAll(io.LimitReader(file, maxBufferedFileBytes+1))
	if err == nil && len(content) > maxBufferedFileBytes {
		err = text.Unsupportedf("exceeds the limit of 1 GiB for a file system that has no random access")
	}
	if err != nil {
		_ = file.Close() // opened read-only
		return nil, 0, err
	}
	return bufferedFile{file, bytes.NewReader(content)}, int64(len(content)), nil
}

// A bufferedFile serves ReadAt from an in-memory copy of a sequential file.
type bufferedFile struct {
	fs.File
	io.ReaderAt
}
