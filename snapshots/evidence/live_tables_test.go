package evidence_test

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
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
