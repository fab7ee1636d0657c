package evidence_test

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// The cached metadata that nodes expose through SQL tables equals the metadata store's, except for
// removed nodes and fields that no table has.
func TestRead_CachedMetadataMatchesStore(t *testing.T) {
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, c := range captures {
		stored, err := load.Read(c)
		if err != nil {
			t.Fatal(err)
		}
		c.Files = nil
		_ = fs.WalkDir(c.FS, ".", func(name string, _ fs.DirEntry, _ error) error {
			if strings.Contains(name, "/sql-") {
				c.Files = append(c.Files, name)
			}
			return nil
		})
		cached, err := load.Read(c)
		if err != nil || cached.Live == nil {
			continue
		}
		if nodes := cached.Nodes; nodes != nil && nodes.Document.Version == stored.Nodes.Document.Version {
			compared++
			checkCachedMatchesStored(t, c.Name, summarizeNodes(stored), summarizeNodes(cached))
		}
		if logs := cached.Logs; logs != nil && logs.Document.Version == stored.Logs.Document.Version {
			compared++
			checkCachedMatchesStored(t, c.Name, summarizeLogs(stored), summarizeLogs(cached))
		}
		if partitions := cached.Partitions; partitions != nil && partitions.Document.Version == stored.Partitions.Document.Version {
			compared++
			checkCachedMatchesStored(t, c.Name, summarizePartitions(stored), summarizePartitions(cached))
		}
	}
	if compared < 10 {
		t.Errorf("compared %d documents, want at least 10", compared)
	}
}

func checkCachedMatchesStored(t *testing.T, name string, stored, cached map[string]string) {
	t.Helper()
	for key, want := range stored {
		if cached[key] != want {
			t.Errorf("%s: %s is cached as %q and stored as %q", name, key, cached[key], want)
		}
	}
}

func summarizeNodes(s *evidence.Capture) map[string]string {
	summary := make(map[string]string)
	for n := range s.Nodes.All() {
		if !n.Removed {
			summary[n.ID.String()] = fmt.Sprint(n.Name, n.Generation, n.Address, len(n.Roles), n.Location, n.StorageState,
				n.WorkerState, n.MetadataServerState, n.Release)
		}
	}
	return summary
}

func summarizeLogs(s *evidence.Capture) map[string]string {
	summary := make(map[string]string)
	for log := range s.Logs.All() {
		for i, segment := range log.Segments {
			key := fmt.Sprintf("segment %d of log %d", i, log.ID)
			summary[key] = fmt.Sprint(segment.Kind, segment.BaseLSN, segment.Index, segment.Sequencer)
			if segment.Placement != nil {
				summary[key] += fmt.Sprint(segment.Loglet, segment.Placement.Replication, segment.Placement.Nodeset)
			}
		}
	}
	return summary
}

func summarizePartitions(s *evidence.Capture) map[string]string {
	summary := make(map[string]string)
	for partition := range s.Partitions.All() {
		summary[fmt.Sprint("partition ", partition.ID)] = fmt.Sprint(partition.Start, partition.End, partition.Log)
	}
	return summary
}

// The rows are written after the source of the second query engine of Restate 1.8.2.
func TestRead_SkipsReplicasThatDidNotReport(t *testing.T) {
	const sample = `{"sampled_by":"N1","sample":1,"sampled_at":"2026-12-22T07:19:37Z",`
	capture, err := testcapture.ReadFiles(map[string]string{
		"sql-partition_state.json": `[{"partition_id":0,"report":"no_known_replicas"},
			{"partition_id":1,"plain_node_id":"N2","report":"node_unavailable"},
			{"partition_id":1,"plain_node_id":"N3","report":"not_reported"},
			{"partition_id":1,"plain_node_id":"N1","gen_node_id":"N1:1","effective_mode":"leader","report":"reported"}]`,
		"sample-1-by-N1-leaders.json": `[` + sample + `"partition_id":0},` +
			sample + `"partition_id":1,"gen_node_id":"N1:1","effective_mode":"leader"}]`,
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := capture.Mistakes(); len(got) > 0 {
		t.Errorf("Mistakes() = %v, want none", got)
	}
	for _, kind := range []documents.Kind{documents.LiveProcessors, documents.ProgressSample} {
		if !capture.IsFullyCaptured(kind) {
			t.Errorf("IsFullyCaptured(%s) = false, want true; the gaps are %v", kind, capture.Gaps)
		}
	}
	var got []string
	for _, processor := range capture.Live.Processors {
		got = append(got, fmt.Sprint(processor.Partition, " on ", processor.Node))
	}
	if want := "1 on N1:1"; strings.Join(got, ", ") != want {
		t.Errorf("the processors are %q, want only %q", got, want)
	}
}
