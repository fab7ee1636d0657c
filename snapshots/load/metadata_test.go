package load_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/gather"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// summarizeMetadata lists the stored documents, the nodes and the nodesets of s, with positions.
func summarizeMetadata(s *snapshots.Snapshot) (lines []string) {
	for _, d := range s.Documents {
		if d.Kind.IsStored() {
			lines = append(lines, fmt.Sprint(d.Key(), d.Version, d.Complete, d.Source.Name))
		}
	}
	for _, entry := range s.Nodes.NameLookup {
		lines = append(lines, fmt.Sprint(entry.Name, s.Nodes.Member(entry.Node)))
	}
	for log := range s.Logs.All() {
		for i, segment := range log.Segments {
			if p := segment.Placement; p != nil {
				lines = append(lines, fmt.Sprint(segment.Loglet, p.Nodeset, *p.MemberCounts, log.SegmentPos(i).Offset))
			}
		}
	}
	return lines
}

func TestOpen_AgreesWithFullReaderOnRealExports(t *testing.T) {
	compared := 0
	found, err := gather.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range found {
		full, err := gather.Read(capture)
		if err != nil || full.Document(documents.NodesConfig) == nil || full.IsFromCache(documents.BifrostConfig) {
			continue
		}
		snapshot, err := load.Open(capture.Path)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := summarizeMetadata(snapshot), summarizeMetadata(full.Snapshot); !slices.Equal(got, want) {
			t.Errorf("%s:\ngot  %q\nwant %q", capture.Name, got, want)
		}
		if snapshot.HasDamagedFiles() != full.HasDamagedFiles() {
			t.Errorf("%s: gaps %v, want %v", capture.Name, snapshot.Gaps, full.Gaps)
		}
		compared++
	}
	if compared < 20 {
		t.Errorf("compared only %d captures", compared)
	}
}

func TestOpen_ReadsMetadataInArchive(t *testing.T) {
	const name = "export.tar.gz"
	files := map[string]string{"x/a.json": text.ByteOrderMark + smallNodes, "x/notes.txt": "{ no JSON"}
	chdirToTempTree(t, map[string]string{name: makeArchive(t, name, files)})
	if s, err := load.Open(name); err != nil || s.Nodes == nil || s.HasDamagedFiles() {
		t.Errorf("%+v, error %v", s, err)
	}
}

// Input that the core cannot read must not be dropped silently.
func TestOpen_ReportsFileThatIsNoDocument(t *testing.T) {
	const logs = `{"version":1,"logs":[]}`
	for content, want := range map[string]string{
		"":                        "empty",
		"null\n":                  documents.ReasonKeyNotFound,
		"$ restatectl\n" + logs:   documents.ReasonNotDocument,
		logs + "\nError: timeout": documents.ReasonNotDocument,
		`{"other":1}`:             documents.ReasonNotDocument,
		`{"logs":[]}`:             `"version" is missing`,
		`{"version":1,"logs":[`:   text.ErrTruncated.Error(),
	} {
		chdirToTempTree(t, map[string]string{"nodes_config.json": smallNodes, "bifrost_config.json": content})
		for _, paths := range [][]string{{"."}, {"nodes_config.json", "bifrost_config.json"}} {
			s, err := load.Open(paths...)
			if err != nil {
				t.Fatal(err)
			}
			gap := s.Gaps[0]
			isDamaged := want != documents.ReasonKeyNotFound
			if gap.Kind != documents.BifrostConfig || !strings.Contains(gap.Reason, want) || gap.Damaged != isDamaged {
				t.Errorf("%q in %v: gap %+v, want %q", content, paths, gap, want)
			}
		}
	}
}

func TestOpen_FailsWithoutDocument(t *testing.T) {
	chdirToTempTree(t, map[string]string{"restate.toml": `cluster-name = "c"`})
	if _, err := load.Open("restate.toml"); err == nil || !strings.Contains(err.Error(), documents.ReasonNotDocument) {
		t.Errorf("error %v", err)
	}
}
