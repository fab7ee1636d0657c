package load_test

import (
	"testing"

	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

func TestOpen_ReadsMetadataInArchive(t *testing.T) {
	const name = "export.tar.gz"
	files := map[string]string{"x/a.json": text.ByteOrderMark + smallNodes, "x/notes.txt": "{ no JSON"}
	chdirToTempTree(t, map[string]string{name: makeArchive(t, name, files)})
	if s, err := load.Open(name); err != nil || s.Nodes == nil || s.HasDamagedFiles() {
		t.Errorf("%+v, error %v", s, err)
	}
}
