// Package text reads JSON of any quality, and remembers where everything stands.
//
// A Window cuts a source into values without holding it. A Value is decoded tolerantly: what is odd about it is noted, and
// reading goes on.
package text

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// A Source is where bytes came from: a file of a capture. It is only ever read, never held as a whole.
type Source struct {
	// Name is relative to the snapshot, with forward slashes. It is a label: nothing is concluded from it.
	Name Untrusted
	// Size is in bytes.
	Size int64
	// Secret is true for a source that may hold passwords and tokens: none of its text is ever given out.
	Secret bool

	fsys fs.FS
	file string // in fsys
	held []byte // all of it, if somebody asked for that
}

// NewSource returns a file of a file system as a source.
func NewSource(fsys fs.FS, name string) *Source {
	return &Source{Name: Untrusted(name), fsys: fsys, file: name}
}

// FromBytes returns a text in memory as a source.
func FromBytes(name string, content []byte) *Source {
	return &Source{Name: Untrusted(name), Size: int64(len(content)), held: content}
}

// Open returns a reader over the bytes of the source from the given offset on.
func (s *Source) Open(offset int64) (io.ReadCloser, error) {
	if s.held != nil {
		text := s.held[min(offset, s.Size):]
		return inMemory{bytes.NewReader(text), text}, nil
	}
	if s.fsys == nil {
		return nil, fmt.Errorf("%s: %w", s.Name, fs.ErrNotExist)
	}
	f, err := s.fsys.Open(s.file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Name, Underlying(err))
	}
	if offset == 0 {
		return f, nil
	}
	if seeker, ok := f.(io.Seeker); ok {
		_, err = seeker.Seek(offset, io.SeekStart)
	} else {
		_, err = io.CopyN(io.Discard, f, offset)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", s.Name, Underlying(err)), f.Close())
	}
	return f, nil
}

// inMemory reads a text that is held. A window looks at the text itself.
type inMemory struct {
	*bytes.Reader
	text []byte
}

func (inMemory) Close() error { return nil }

// OpenRegular opens a source from its beginning, and sets its size. What is no regular file is never opened.
func (s *Source) OpenRegular() (f io.ReadCloser, err error) {
	if s.held != nil {
		return s.Open(0)
	}
	f, s.Size, err = OpenRegular(s.fsys, s.file)
	return f, err
}

// OpenRegular opens a regular file, and no other: opening a pipe may take for ever. It also returns the size in bytes. A file system that
// has a method of this name does it by itself.
func OpenRegular(fsys fs.FS, name string) (f fs.File, size int64, err error) {
	if careful, ok := fsys.(interface {
		OpenRegular(name string) (fs.File, int64, error)
	}); ok {
		return careful.OpenRegular(name)
	}
	if size, err = RegularSize(fs.Stat(fsys, name)); err == nil {
		f, err = fsys.Open(name)
	}
	return f, size, err
}

// RegularSize is the size of a file, given what Stat says of it. It is an error if that is no regular file.
func RegularSize(info fs.FileInfo, err error) (int64, error) {
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("not a regular file")
	}
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// ErrNoRoom says that a source is too large to be held.
var ErrNoRoom = errors.New("too large to be held")

// Hold reads the source into memory if it has at most so many bytes: a small file is then opened but once. Nobody may change the content.
func (s *Source) Hold(most int64) ([]byte, error) {
	f, err := s.OpenRegular()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if s.Size > most {
		return nil, ErrNoRoom
	}
	if file, ok := f.(interface{ Content() []byte }); ok { // it is in memory already
		s.held = file.Content()
	} else if s.held == nil {
		content := make([]byte, s.Size)
		if _, err := io.ReadFull(f, content); err != nil {
			return nil, err
		}
		s.held = content
	}
	return s.held, nil
}

// Head is how the source begins, up to so many bytes; empty where it cannot be read.
func (s *Source) Head(most int64) []byte {
	if s.held != nil {
		return s.held[:min(most, s.Size)]
	}
	f, err := s.OpenRegular()
	if err != nil {
		return nil
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, most))
	return head
}

// Underlying drops the path that fs errors carry: a report must not depend on where a capture lies.
func Underlying(err error) error {
	if pathError := (*fs.PathError)(nil); errors.As(err, &pathError) {
		return pathError.Err
	}
	return err
}

// SHA256 reads the source and returns its hash in lower-case hexadecimal.
func (s *Source) SHA256() (string, error) {
	f, err := s.Open(0)
	if err != nil {
		return "", err
	}
	defer f.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return "", fmt.Errorf("%s: %w", s.Name, Underlying(err))
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// At returns the position of a value in the source, whose JSON pointer is relative to its document.
func (s *Source) At(offset int64, pointer string) Position {
	return Position{Source: s, File: s.Name, Offset: offset, Pointer: pointer}
}

// Inside returns the position of something within a field of the value at this position, which holds JSON as a string. Both are paths of
// names and numbers such as "1.params"; inner may be empty. It is looked for when somebody asks for its line.
func (p Position) Inside(field, inner string) Position {
	p.Pointer += "/" + strings.ReplaceAll(field, ".", "/")
	p.field, p.inner = field, inner
	return p
}

// A Position is a place in a source. The zero value is "nowhere".
type Position struct {
	// Source is nil in a report that was read from a file.
	Source *Source `json:"-"`
	// File is the name of the source.
	File Untrusted `json:"source"`
	// Line and Column start at 1 and are 0 until somebody looked for them (see Lines); columns count bytes.
	Line   int64 `json:"line"`
	Column int64 `json:"column"`
	// Pointer is the JSON pointer (RFC 6901) of the value, relative to its document.
	Pointer string `json:"pointer"`
	// Offset counts bytes from the start of the source.
	Offset int64 `json:"-"`

	// field is the path of a field of the value at Offset, and inner that of a value in the JSON text which this field holds as
	// a string. Lines follows them: most places are never shown.
	field, inner string
}
