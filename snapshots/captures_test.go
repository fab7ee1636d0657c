package snapshots_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// The model of each real capture matches the counts in its capture.json, which were derived
// independently when the capture was taken.
func TestRead_RealCapturesMatchRecordedCounts(t *testing.T) {
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	if len(captures) < 20 {
		t.Fatalf("only %d captures", len(captures))
	}
	for _, c := range captures {
		t.Run(c.Name, func(t *testing.T) {
			text, err := fs.ReadFile(c.FS, "capture.json")
			if err != nil {
				t.Fatal(err)
			}
			var note struct {
				Derived *struct {
					Nodes                      map[string]string
					Versions                   map[string]uint32
					Logs, Segments, Partitions int
				} `json:"derived_from_metadata"`
			}
			if err := json.Unmarshal(text, &note); err != nil {
				t.Fatal(err)
			}
			if note.Derived == nil {
				t.Skip("the metadata store did not respond")
			}
			s, err := load.Read(c)
			if err != nil {
				t.Fatal(err)
			}
			nodes := make(map[string]string)
			for node := range s.Nodes.All() {
				nodes[node.ID.String()] = "Tombstone"
				if !node.Removed {
					metadata := string(node.MetadataServerState)
					if metadata == "provisioning" {
						metadata = "-"
					}
					nodes[node.ID.String()] = fmt.Sprintf("gen %d, storage %s, worker %s, metadata %s",
						node.Generation.Generation, node.StorageState, node.WorkerState, metadata)
				}
			}
			for id, want := range note.Derived.Nodes {
				if nodes[id] != want {
					t.Errorf("%s is %q, want %q", id, nodes[id], want)
				}
				delete(nodes, id)
			}
			if len(nodes) > 0 {
				t.Errorf("unexpected nodes %v", nodes)
			}
			for key, want := range note.Derived.Versions {
				if d := s.Document(documents.Kind(key)); d == nil || uint32(d.Version) != want {
					t.Errorf("%s is %v, want v%d", key, d, want)
				}
			}
			logs, segments := 0, 0
			for log := range s.Logs.All() {
				logs++
				segments += len(log.Segments)
				if len(log.Anomalies) > 0 {
					t.Errorf("log %d: oddities %v", log.ID, log.Anomalies)
				}
				if len(log.Defects) > 0 {
					t.Errorf("log %d: defects %v", log.ID, log.Defects)
				}
			}
			if logs != note.Derived.Logs || segments != note.Derived.Segments || s.Partitions.Len() != note.Derived.Partitions {
				t.Errorf("%d logs, %d segments, %d partitions, want %+v", logs, segments, s.Partitions.Len(), *note.Derived)
			}
			if len(s.Anomalies) > 0 {
				t.Errorf("oddities %v", s.Anomalies)
			}
			for _, gap := range s.Gaps {
				switch {
				// the key does not exist until the first deployment
				case gap.Kind == documents.SchemaRegistry && strings.HasPrefix(gap.Reason, "null"):
				// restatectl cannot print the rule book
				case gap.Key == "rule_book" && gap.Reason == "empty":
				default:
					t.Errorf("gap %v", gap)
				}
			}
			for _, kind := range []documents.Kind{documents.NodesConfig, documents.BifrostConfig,
				documents.PartitionTable, documents.EpochMetadata} {
				if !s.IsFullyCaptured(kind) {
					t.Errorf("%s is not captured", kind)
				}
			}
		})
	}
}
