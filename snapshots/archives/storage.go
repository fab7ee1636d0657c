package archives

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"

	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/text"
)

const (
	// maxSmallMemberBytes is the size of the largest member that a storage keeps in memory.
	maxSmallMemberBytes = 256 << 10
	// maxSmallTarBytes is the size of the largest uncompressed tar archive that a storage loads whole.
	// Most captures are smaller.
	maxSmallTarBytes = 1 << 20
	// maxMemoryBytes limits the total size of the data that a storage keeps in memory.
	maxMemoryBytes = 8 << 20
	// maxMemoryWithoutFile limits the total size of the members that a storage keeps in memory if no
	// temporary file can be created, as in a container with a read-only file system. It then applies
	// instead of maxSmallMemberBytes and maxMemoryBytes.
	maxMemoryWithoutFile = 512 << 20
)

// A storage holds the decompressed members of the archives that one FS has open. It keeps small
// members in memory, and the rest in one temporary file in os.TempDir.
//
// Only the user can read that file, and it cannot outlive the process, even if that is killed; see
// CreateTemporaryFile. The extraction limits of the archives bound its size.
//
// The zero value is empty. A storage is safe for concurrent use.
type storage struct {
	mu          sync.Mutex
	memoryBytes int64
	file        *os.File // nil until a member needs it
	fileErr     error    // why the file could not be created
	fileBytes   int64
}

// A content is where the bytes of one member are.
type content struct {
	memory []byte   // the bytes, or nil if they are in a file
	file   *os.File // the file of a storage, or nil for the archive file itself
	offset int64    // in the file
	size   int64    // readable bytes, which damage may reduce
}

// memberBuffers holds the *bytes.Buffer values into which members are decompressed.
var memberBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// add reads source to its end, and stores the bytes. After an error, the result contains the bytes
// that were read until then. If there is no temporary file, add asks fitsInMemory about the whole
// archive, so that it does not fill the memory before it refuses.
func (s *storage) add(source io.Reader, fitsInMemory func() bool) (content, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	buffer := memberBuffers.Get().(*bytes.Buffer)
	defer memberBuffers.Put(buffer)
	buffer.Reset()

	ended, err := fill(buffer, source, min(maxSmallMemberBytes, maxMemoryBytes-s.memoryBytes))
	if ended {
		return s.keepInMemory(append([]byte{}, buffer.Bytes()...)), err
	}
	if s.file == nil && s.fileErr == nil {
		s.file, s.fileErr = CreateTemporaryFile()
	}
	if s.file != nil {
		return s.appendToFile(buffer, source)
	}
	if s.memoryBytes >= maxMemoryWithoutFile || !fitsInMemory() { // other archives may be opened meanwhile
		return content{}, noRoomError(fmt.Errorf("%w, and the limit in memory is 512 MiB", safefile.StripPath(s.fileErr)))
	}
	kept, err := io.ReadAll(io.MultiReader(buffer, source)) // a buffer that doubles would take twice as much
	return s.keepInMemory(kept), err
}

// roomWithoutFile returns the bytes that s can still keep if it has no temporary file.
func (s *storage) roomWithoutFile() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maxMemoryWithoutFile - s.memoryBytes
}

// loadIfSmall reads a whole uncompressed tar archive into memory, which saves several system calls
// for each member. It returns nil if the archive is too large or unreadable.
func (s *storage) loadIfSmall(tar *text.Source) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	whole, _ := tar.Load(min(maxSmallTarBytes, maxMemoryBytes-s.memoryBytes)) // reading in place reports any error
	s.memoryBytes += int64(len(whole))
	return whole
}

// fill reads from source into the buffer until the buffer holds more than limit bytes. ended is
// true if the source ended or failed first.
func fill(buffer *bytes.Buffer, source io.Reader, limit int64) (ended bool, err error) {
	limit = max(limit, 0)
	_, err = buffer.ReadFrom(io.LimitReader(source, limit+1-int64(buffer.Len())))
	return err != nil || int64(buffer.Len()) <= limit, err
}

func (s *storage) keepInMemory(kept []byte) content {
	s.memoryBytes += int64(len(kept))
	return content{memory: kept, size: int64(len(kept))}
}

// appendToFile writes buffer and the rest of source to the end of the file.
func (s *storage) appendToFile(buffer *bytes.Buffer, source io.Reader) (content, error) {
	stored := content{file: s.file, offset: s.fileBytes}
	var ended bool
	var readErr error
	for {
		n, err := s.file.WriteAt(buffer.Bytes(), s.fileBytes)
		stored.size += int64(n)
		s.fileBytes += int64(n)
		if err != nil {
			return stored, noRoomError(err)
		}
		if ended {
			return stored, readErr
		}
		buffer.Reset()
		ended, readErr = fill(buffer, source, maxSmallMemberBytes)
	}
}

// close frees the temporary file, if there is one.
func (s *storage) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.Close() // its content is no longer needed
	}
}

var errNoRoom = text.Unsupportedf("no room to decompress the archive in the temporary directory")

func noRoomError(cause error) error {
	return fmt.Errorf("%w (%w): set TMPDIR, or extract the archive first", errNoRoom, safefile.StripPath(cause))
}
