package archives

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"

	"restate-lint/snapshots/text"
)

const (
	// A Cache keeps members of up to maxSmallMemberBytes in memory, until they add up to
	// maxCacheMemoryBytes.
	maxSmallMemberBytes, maxCacheMemoryBytes = 256 << 10, 8 << 20
	// maxMemoryWithoutFile replaces both limits if no temporary file can be created, as in a
	// container with a read-only file system.
	maxMemoryWithoutFile = 512 << 20
)

// A Cache holds the decompressed members of archives, so that each archive is decompressed once. It
// keeps about 8 MiB of small members in memory, and the rest in one temporary file in os.TempDir.
//
// Only the user can read that file, and it cannot outlive the process, even if that is killed; see
// createTemporaryFile. The extraction limits of the archives bound its size. It is closed when the
// Cache and the file systems that use it are garbage collected.
//
// The zero value is an empty cache. A Cache is safe for concurrent use.
type Cache struct {
	mu          sync.Mutex
	memoryBytes int64
	buffer      bytes.Buffer
	file        *os.File // nil until a member needs it
	fileErr     error    // why the file could not be created
	fileBytes   int64
}

// A content is where the bytes of one member are.
type content struct {
	memory []byte   // the bytes, or nil if they are in a file
	file   *os.File // the file of a Cache, or nil for the archive file itself
	offset int64    // in the file
	size   int64    // readable bytes, which damage may reduce
}

// add reads r to its end, and stores the bytes. After an error, the result has those that were read
// before it.
func (c *Cache) add(r io.Reader) (content, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buffer.Reset()
	if fits, err := c.fill(r, min(maxSmallMemberBytes, maxCacheMemoryBytes-c.memoryBytes)); fits {
		return c.keepBuffer(), err
	}
	if c.file == nil && c.fileErr == nil {
		c.file, c.fileErr = createTemporaryFile()
	}
	if c.file != nil {
		return c.appendToFile(r)
	}
	fits, err := c.fill(r, maxMemoryWithoutFile-c.memoryBytes)
	if !fits {
		err = noRoomError(c.fileErr)
	}
	return c.keepBuffer(), err
}

// fill appends r to the buffer, and reports whether r ended, or failed, within limit bytes in all.
// Otherwise the buffer has more than limit bytes.
func (c *Cache) fill(r io.Reader, limit int64) (fits bool, err error) {
	_, err = c.buffer.ReadFrom(io.LimitReader(r, max(limit, 0)+1-int64(c.buffer.Len())))
	return err != nil || int64(c.buffer.Len()) <= max(limit, 0), err
}

func (c *Cache) keepBuffer() content {
	kept := append([]byte{}, c.buffer.Bytes()...)
	c.memoryBytes += int64(len(kept))
	return content{memory: kept, size: int64(len(kept))}
}

// appendToFile writes the buffer and the rest of r to the end of the file.
func (c *Cache) appendToFile(r io.Reader) (stored content, err error) {
	stored = content{file: c.file, offset: c.fileBytes}
	for ended := false; ; {
		n, writeErr := c.file.WriteAt(c.buffer.Bytes(), c.fileBytes)
		stored.size, c.fileBytes = stored.size+int64(n), c.fileBytes+int64(n)
		if writeErr != nil {
			return stored, noRoomError(writeErr)
		} else if ended {
			return stored, err
		}
		c.buffer.Reset()
		ended, err = c.fill(r, maxSmallMemberBytes)
	}
}

var errNoRoom = text.Unsupportedf("no room to decompress the archive in the temporary directory")

func noRoomError(cause error) error {
	return fmt.Errorf("%w (%w): set TMPDIR, or extract the archive first", errNoRoom, text.UnwrapPathError(cause))
}
