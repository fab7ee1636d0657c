package load

import (
	"io/fs"
	"os"
	"sync"
)

// A Progress counts the bytes that are read from files on disk, so that another goroutine can show
// that long work advances. A nil *Progress counts nothing.
type Progress struct {
	mu    sync.Mutex
	bytes int64
	file  string
}

// Current returns the number of bytes read so far, and the name of the file that was read last,
// relative to the path argument that led to it. A file that is read twice counts twice.
func (p *Progress) Current() (bytes int64, file string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes, p.file
}

func (p *Progress) add(name string, bytes int) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.bytes += int64(bytes)
		p.file = name
	}
}

// open opens the file at path with the given flags. The bytes that are read from it are added to p,
// and Current reports the file under the given name.
func (p *Progress) open(name, path string, flags int) (fs.File, error) {
	f, err := os.OpenFile(path, flags, 0)
	switch {
	case err != nil:
		return nil, err
	case p == nil:
		return f, nil
	}
	return &countedFile{f, name, p}, nil
}

// A countedFile adds what is read from it to a Progress.
type countedFile struct {
	*os.File
	name     string
	progress *Progress
}

func (f *countedFile) Read(b []byte) (int, error) {
	n, err := f.File.Read(b)
	f.progress.add(f.name, n)
	return n, err
}

func (f *countedFile) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(b, offset)
	f.progress.add(f.name, n)
	return n, err
}
