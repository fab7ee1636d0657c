package load

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"restate-lint/snapshots"
)

// What the nodes remember of the metadata is what the store has. Only removed nodes, and what no table has, are missing from it.
func TestMemoryOfNodesSaysWhatTheStoreSays(t *testing.T) {
	captures, err := Find("../testdata/captures/...")
	if err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, c := range captures {
		stored, err := c.Read()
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
		remembered, err := c.Read()
		if err != nil || remembered.Live == nil {
			continue
		}
		if nodes := remembered.Nodes; nodes != nil && nodes.Document.Version == stored.Nodes.Document.Version {
			compared++
			same(t, c.Name, saidOfNodes(stored), saidOfNodes(remembered))
		}
		if logs := remembered.Logs; logs != nil && logs.Document.Version == stored.Logs.Document.Version {
			compared++
			same(t, c.Name, saidOfLogs(stored), saidOfLogs(remembered))
		}
		if partitions := remembered.Partitions; partitions != nil && partitions.Document.Version == stored.Partitions.Document.Version {
			compared++
			same(t, c.Name, saidOfPartitions(stored), saidOfPartitions(remembered))
		}
	}
	if compared < 10 {
		t.Errorf("only %d documents compared", compared)
	}
}

func same(t *testing.T, name string, stored, remembered map[string]string) {
	t.Helper()
	for key, want := range stored {
		if remembered[key] != want {
			t.Errorf("%s: %s is remembered as %q and stored as %q", name, key, remembered[key], want)
		}
	}
}

func saidOfNodes(s *snapshots.Snapshot) map[string]string {
	said := make(map[string]string)
	for n := range s.Nodes.All() {
		if !n.Removed {
			said[n.ID.String()] = fmt.Sprint(n.Name, n.Generation, n.Address, len(n.Roles), n.Location, n.Storage, n.Worker, n.Metadata, n.Release)
		}
	}
	return said
}

func saidOfLogs(s *snapshots.Snapshot) map[string]string {
	said := make(map[string]string)
	for log := range s.Logs.All() {
		for i, segment := range log.Segments {
			key := fmt.Sprintf("segment %d of log %d", i, log.ID)
			said[key] = fmt.Sprint(segment.Kind, segment.BaseLSN, segment.Index, segment.Sequencer)
			if segment.Placement != nil {
				said[key] += fmt.Sprint(segment.Loglet, segment.Placement.Replication, segment.Placement.Nodeset)
			}
		}
	}
	return said
}

func saidOfPartitions(s *snapshots.Snapshot) map[string]string {
	said := make(map[string]string)
	for partition := range s.Partitions.All() {
		said[fmt.Sprint("partition ", partition.ID)] = fmt.Sprint(partition.Start, partition.End, partition.Log)
	}
	return said
}
