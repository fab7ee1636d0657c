package load

import (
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

// maxStdinSize is the maximum number of bytes that are buffered from standard input or from a pipe.
const maxStdinSize = 1 << 30

// streamChunkSize is the size in bytes of the pieces in which a stream is buffered. One growing
// buffer would need more than twice the memory.
const streamChunkSize = 16 << 20

// A streamFS is a file system with one file, which holds the buffered content of standard input or
// of a pipe, so that it can be read repeatedly.
type streamFS struct {
	name   string
	chunks [][]byte // at least one; all but the last have streamChunkSize bytes
	size   int64
}

// readStream reads the stream to its end, and returns a file system that contains the data as a
// file with the given name. It returns an error if the stream is longer than limit bytes.
func readStream(name string, in io.Reader, limit int64) (*streamFS, error) {
	in = io.LimitReader(in, limit+1)
	chunk, err := io.ReadAll(io.LimitReader(in, streamChunkSize))
	s := &streamFS{name, [][]byte{chunk}, int64(len(chunk))}
	for err == nil && len(chunk) == streamChunkSize {
		chunk = make([]byte, streamChunkSize)
		n, readErr := io.ReadFull(in, chunk)
		if !errors.Is(readErr, io.EOF) && !errors.Is(readErr, io.ErrUnexpectedEOF) {
			err = readErr
		}
		chunk = chunk[:n]
		s.chunks, s.size = append(s.chunks, chunk), s.size+int64(n)
	}
	if err == nil && s.size > limit {
		err = fmt.Errorf("%w: save the input to a file and pass its path", safefile.TooLargeError(limit))
	}
	return s, err
}

// ReadAt implements io.ReaderAt.
func (s *streamFS) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if at >= s.size {
			return n, io.EOF
		}
		n += copy(p[n:], s.chunks[at/streamChunkSize][at%streamChunkSize:])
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
	if len(s.chunks) == 1 {
		return archives.NewMemFile(name, s.chunks[0]), nil
	}
	return archives.NewSectionFile(name, s, s.size), nil
}
