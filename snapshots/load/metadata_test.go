package load_test

import (
	"strings"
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

// An export that failed must not be dropped silently.
func TestOpen_RecordsGapForFileThatIsNoDocument(t *testing.T) {
	for _, content := range []string{"", "null\n", `{"other":1}`, `{"logs":[]}`, `{"version":1,"logs":[`} {
		chdirToTempTree(t, map[string]string{"nodes_config.json": smallNodes, "bifrost_config.json": content})
		for _, paths := range [][]string{{"."}, {"nodes_config.json", "bifrost_config.json"}} {
			capture, err := load.Open(paths...)
			if err != nil {
				t.Fatal(err)
			}
			if gaps := sourceGaps(capture); len(gaps) == 0 || !strings.Contains(gaps[0], "bifrost_config.json") {
				t.Errorf("%q in %v: gaps %q", content, paths, gaps)
			}
		}
	}
}
