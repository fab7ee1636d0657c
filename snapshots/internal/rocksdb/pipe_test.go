package rocksdb

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

// Opening a named pipe blocks forever, so a pipe in place of a database file must be reported
// without being opened.
func TestDB_DoesNotOpenPipes(t *testing.T) {
	whole := loadFixture(t, "raft-crash")
	for name := range whole {
		files := panicOnOpenFS{fstest.MapFS{}, name}
		for other, file := range whole {
			files.MapFS[other] = file
		}
		pipe := *whole[name]
		pipe.Mode = fs.ModeNamedPipe
		files.MapFS[name] = &pipe
		if _, readErrors := dumpDB(t, files); len(readErrors) == 0 && name != "db/IDENTITY" {
			t.Errorf("with a pipe as %s, ReadErrors() is empty, want an error", name)
		}
	}
}

// panicOnOpenFS is a file system that panics when the named file is opened.
type panicOnOpenFS struct {
	fstest.MapFS
	name string
}

func (p panicOnOpenFS) Open(name string) (fs.File, error) {
	if name == p.name {
		panic(name + " is opened")
	}
	return p.MapFS.Open(name)
}
