package rocksdb

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

// Opening a pipe takes for ever.
func TestPipesAreNotOpened(t *testing.T) {
	whole := load(t, "raft-crash")
	for name := range whole {
		files := notOpened{fstest.MapFS{}, name}
		for other, file := range whole {
			files.MapFS[other] = file
		}
		pipe := *whole[name]
		pipe.Mode = fs.ModeNamedPipe
		files.MapFS[name] = &pipe
		if _, problems := dump(t, files); len(problems) == 0 && name != "db/IDENTITY" {
			t.Errorf("%s: nothing is said", name)
		}
	}
}

// notOpened panics when a file is opened that must not be.
type notOpened struct {
	fstest.MapFS
	name string
}

func (n notOpened) Open(name string) (fs.File, error) {
	if name == n.name {
		panic(name + " is opened")
	}
	return n.MapFS.Open(name)
}
