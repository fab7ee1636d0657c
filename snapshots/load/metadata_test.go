package load_test

import (
	"strings"
	"testing"

	"restate-lint/snapshots/text"
)

// The document is recognized despite its arbitrary name and its byte order mark. The notes beside
// it begin like JSON, but do not count as a damaged document.
func TestOpen_ReadsMetadataInArchive(t *testing.T) {
	const name = "export.tar.gz"
	files := fileTree{"x/a.json": text.ByteOrderMark + smallNodes, "x/notes.txt": "{ no JSON"}
	chdirToTempTree(t, fileTree{name: makeArchive(t, name, files)})
	s := mustOpen(t, name)
	if s.Nodes == nil {
		t.Error("Nodes = nil, want the document in a.json")
	}
	if s.HasDamagedFiles() {
		t.Errorf("HasDamagedFiles() = true with the gaps %v, want the notes to be ignored", s.Gaps)
	}
}

// An export that failed must not be dropped silently.
func TestOpen_RecordsGapForFileThatIsNoDocument(t *testing.T) {
	for name, failedExport := range map[string]string{
		"empty":      "",
		"null":       "null\n",
		"other JSON": `{"other":1}`,
		"no version": `{"logs":[]}`,
		"truncated":  `{"version":1,"logs":[`,
	} {
		t.Run(name, func(t *testing.T) {
			chdirToTempTree(t, fileTree{"nodes_config.json": smallNodes, "bifrost_config.json": failedExport})
			for _, paths := range [][]string{{"."}, {"nodes_config.json", "bifrost_config.json"}} {
				gaps := sourceGaps(mustOpen(t, paths...))
				if len(gaps) == 0 {
					t.Fatalf("Open(%q) has no gap for a file, want one", paths)
				}
				if !strings.Contains(gaps[0], "bifrost_config.json") {
					t.Errorf("Open(%q) has the gaps %q, want the first to name bifrost_config.json", paths, gaps)
				}
			}
		})
	}
}
