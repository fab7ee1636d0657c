package text

import (
	"bufio"
	"io"
	"io/fs"
	"sync"

	"restate-lint/snapshots/base/safefile"
)

// A decodedFile is an open file that is read through safefile.TextReader. It cannot seek.
type decodedFile struct {
	io.Reader
	io.Closer
}

func decodeFile(file fs.File) decodedFile { return decodedFile{safefile.TextReader(file), file} }

// isPlain reports whether file can be read as it is, because it is binary or needs no decoding.
func isPlain(file fs.File) bool {
	random, ok := file.(io.ReaderAt)
	if !ok {
		return false
	}
	start := make([]byte, safefile.TextSniffSize)
	n, _ := random.ReadAt(start, 0) // an error recurs when the file is read
	return !safefile.NeedsDecoding(start[:n])
}

// IsUTF16 reports whether s is read from a file in UTF-16, which some programs do not accept. One of
// OpenRegular, Load and Head must have been called.
func (s *Source) IsUTF16() bool { return s.isUTF16 }

// startDecoding makes s read its file as decoded text from now on, and sets Size to the size of that
// text. It consumes and closes file.
func (s *Source) startDecoding(file fs.File) (err error) {
	defer file.Close()
	raw := bufio.NewReader(file)
	mark, _ := raw.Peek(2) // an error recurs when the file is read
	s.isUTF16 = safefile.IsUTF16(mark)
	if s.Size, err = io.Copy(io.Discard, safefile.TextReader(raw)); err != nil {
		return err
	}
	s.decoded = sync.OnceValues(func() ([]byte, error) {
		f, err := s.Open(0)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return io.ReadAll(f)
	})
	return nil
}
