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

// streamChunkSize is the size in bytes of the pieces in which a stream is buffered in memory. One
// growing buffer would need more than twice as much.
const streamChunkSize = 16 << 20

// maxStreamInMemory is the number of bytes above which a stream goes to a temporary file.
const maxStreamInMemory = 8 * streamChunkSize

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
	in = io.LimitReader(in, limit+1)
	head, size, err := readChunks(io.LimitReader(in, maxStreamInMemory+1))
	s := &streamFS{name, head, size}
	if err == nil && size > maxStreamInMemory {
		var file *os.File
		if file, err = archives.CreateTemporaryFile(); err == nil {
			s.content = file
			s.size, err = io.Copy(file, io.MultiReader(io.NewSectionReader(head, 0, size), in))
		}
		if err != nil {
			err = fmt.Errorf("more than 128 MiB need a temporary file (%w): set TMPDIR, or save the input to a file and pass its path",
				safefile.StripPath(err))
		}
	}
	if err == nil && s.size > limit {
		err = fmt.Errorf("%w: save the input to a file and pass its path", safefile.TooLargeError(limit))
	}
	return s, err
}

// chunks holds a stream in at least one piece. All but the last have streamChunkSize bytes.
type chunks [][]byte

// readChunks reads in to its end, and returns its content and its size in bytes.
func readChunks(in io.Reader) (all chunks, size int64, err error) {
	chunk, err := io.ReadAll(io.LimitReader(in, streamChunkSize))
	for all, size = (chunks{chunk}), int64(len(chunk)); err == nil && len(chunk) == streamChunkSize; {
		chunk = make([]byte, streamChunkSize)
		n, readErr := io.ReadFull(in, chunk)
		if !errors.Is(readErr, io.EOF) && !errors.Is(readErr, io.ErrUnexpectedEOF) {
			err = readErr
		}
		chunk = chunk[:n]
		all, size = append(all, chunk), size+int64(n)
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
