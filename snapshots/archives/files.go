package archives

import (
	"bytes"
	"io"
	"io/fs"
	"path"
)

// A memFile is an open file whose content is in memory, so it supports random access.
type memFile struct {
	*bytes.Reader
	content []byte
	info    *memberNode
}

// NewMemFile returns an open file with the given name that reads data. The slice is not copied.
func NewMemFile(name string, data []byte) fs.File {
	return memFile{bytes.NewReader(data), data, &memberNode{name: name, content: content{size: int64(len(data))}}}
}

// Content returns the whole file. The caller must not modify the result.
func (f memFile) Content() []byte { return f.content }

func (f memFile) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f memFile) Close() error               { return nil }

// A sectionFile is an open member that is a part of a larger file.
type sectionFile struct {
	*io.SectionReader
	archiveFile io.Closer // nil if the larger file stays open
	info        *memberNode
}

// NewSectionFile returns an open file with the given name that reads the first size bytes of data.
func NewSectionFile(name string, data io.ReaderAt, size int64) fs.File {
	return sectionFile{io.NewSectionReader(data, 0, size), nil, &memberNode{name: name, content: content{size: size}}}
}

func (f sectionFile) Stat() (fs.FileInfo, error) { return f.info, nil }

func (f sectionFile) Close() error {
	if f.archiveFile == nil {
		return nil
	}
	return f.archiveFile.Close()
}

// An openDir is an open directory of an FS. It implements fs.ReadDirFile.
type openDir struct {
	fs.File
	info    fs.FileInfo
	entries []fs.DirEntry
}

// Stat implements fs.File.
func (d *openDir) Stat() (fs.FileInfo, error) { return d.info, nil }

// ReadDir implements fs.ReadDirFile.
func (d *openDir) ReadDir(n int) ([]fs.DirEntry, error) {
	if n <= 0 {
		n = len(d.entries)
	} else if len(d.entries) == 0 {
		return nil, io.EOF
	}
	next := d.entries[:min(n, len(d.entries))]
	d.entries = d.entries[len(next):]
	return next, nil
}

// A renamedInfo is an fs.FileInfo whose name differs from that in the underlying file system.
type renamedInfo struct {
	fs.FileInfo
	name string
}

func (i renamedInfo) Name() string { return i.name }

// A mountEntry is the directory entry of an archive or compressed file. Its name and type are those
// that the FS shows, not those in the base file system.
type mountEntry struct {
	fsys  *FS
	mount *mount
}

func (e mountEntry) Name() string               { return path.Base(e.mount.path) }
func (e mountEntry) IsDir() bool                { return e.mount.isDir }
func (e mountEntry) Info() (fs.FileInfo, error) { return e.fsys.Stat(e.mount.path) }

func (e mountEntry) Type() fs.FileMode {
	if e.mount.isDir {
		return fs.ModeDir
	}
	return 0
}
