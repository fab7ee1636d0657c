package load

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/safefile"
)

// Limits on the bytes that are buffered from standard input or from a pipe.
const (
	maxStdinSize = 1 << 30
	// maxStdinWithoutFile applies instead if no temporary file can be created.
	maxStdinWithoutFile = 256 << 20
)

// streamChunkSize is the size in bytes of the pieces in which a stream is buffered in memory. One
// growing buffer would need more than twice as much. A longer stream goes to a temporary file.
const streamChunkSize = 16 << 20

// A streamFS is a file system with one file, which holds the buffered content of standard input or
// of a pipe, so that it can be read repeatedly.
type streamFS struct {
	name string
	// content is either chunks or a temporary file, which is freed with its last reference.
	content io.ReaderAt
	size    int64
}

// readStream reads the stream to its end, and returns a file system that contains the data as a
// file with the given name. It returns an error if the stream is longer than limit bytes.
func readStream(name string, in io.Reader, limit int64) (*streamFS, error) {
	first, err := io.ReadAll(io.LimitReader(in, min(limit+1, streamChunkSize)))
	s := &streamFS{name, chunks{first}, int64(len(first))}
	if err == nil && len(first) == streamChunkSize {
		if file, fileErr := archives.CreateTemporaryFile(); fileErr == nil {
			s.content = file
			s.size, err = io.Copy(file, io.LimitReader(io.MultiReader(bytes.NewReader(first), in), limit+1))
		} else {
			limit = min(limit, maxStdinWithoutFile)
			s.content, s.size, err = readChunks(first, io.LimitReader(in, limit+1-s.size))
		}
	}
	if err == nil && s.size > limit {
		err = safefile.TooLargeError(limit)
	}
	if err != nil && s.size > 0 {
		err = fmt.Errorf("%w: save the input to a file and pass its path", err)
	}
	return s, err
}

// chunks holds a stream in at least one piece. All but the last have streamChunkSize bytes.
type chunks [][]byte

// readChunks returns the whole first chunk followed by the content of rest, and their total size.
func readChunks(first []byte, rest io.Reader) (all chunks, size int64, err error) {
	for all, size = (chunks{first}), streamChunkSize; err == nil; {
		chunk := make([]byte, streamChunkSize)
		var n int
		n, err = io.ReadFull(rest, chunk)
		all, size = append(all, chunk[:n]), size+int64(n)
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return all, size, err
}

// ReadAt implements io.ReaderAt. The caller must not read beyond the end.
func (c chunks) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		n += copy(p[n:], c[at/streamChunkSize][at%streamChunkSize:])
	}
	return n, nil
}

// isInheritedDescriptor reports whether absPath names an open file descriptor of this process, as
// a shell passes it for <(command). Other named pipes are never opened, because they may have no
// writer, and opening them would block forever.
func isInheritedDescriptor(absPath string) bool {
	return absPath == "/dev/stdin" || path.Dir(absPath) == "/dev/fd" || path.Dir(absPath) == "/proc/self/fd"
}

// readPipe buffers the pipe at a path such as /dev/fd/63, as a file called "pipe-63".
func readPipe(pipePath string) (*streamFS, error) {
	pipe, err := os.Open(pipePath)
	if err != nil {
		return nil, err
	}
	defer func() { _ = pipe.Close() }() // opened read-only
	return readStream("pipe-"+filepath.Base(pipePath), pipe, maxStdinSize)
}

// Open implements fs.FS.
func (s *streamFS) Open(name string) (fs.File, error) {
	if name != s.name {
		return nil, fs.ErrNotExist
	}
	if inMemory, _ := s.content.(chunks); len(inMemory) == 1 {
		return archives.NewMemFile(name, inMemory[0]), nil
	}
	return archives.NewSectionFile(name, s.content, s.size), nil
}
