package testcluster_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

var captureDir = testpath.Captures("exports/removed-node-1.7.12/4-tombstone/metadata/")

// Every generated line must match a line of a real capture, apart from numbers and names.
func TestCluster_MatchesRestatectlFormat(t *testing.T) {
	digits, list, names := regexp.MustCompile(`[0-9]+`), regexp.MustCompile(`#(,#)*`), regexp.MustCompile(`"cap-[^"]*"|"http:[^"]*"`)
	shape := func(line string) string {
		line = names.ReplaceAllString(line, `"…"`)
		return list.ReplaceAllString(digits.ReplaceAllString(line, "#"), "#")
	}
	files := testcluster.Cluster{RemovedNodes: 1, SealedEvery: 2}.FS()
	paths, err := fs.Glob(files, "metadata/*")
	if err != nil || len(paths) != 3+4 {
		t.Fatal(paths, err)
	}
	for _, name := range paths {
		real, err := os.ReadFile(captureDir + path.Base(name))
		if err != nil {
			t.Fatal(err)
		}
		sealed, err := os.ReadFile(testpath.Captures("exports/sealed-chain-1.7.12/1-sealed-at-once/metadata/" + path.Base(name)))
		if err != nil {
			t.Fatal(err)
		}
		known := make(map[string]bool)
		for line := range strings.SplitSeq(string(real)+string(sealed), "\n") {
			known[shape(line)] = true
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			if s := shape(line); !known[s] && !strings.Contains(line, "sealed_at") && !strings.Contains(line, `"cluster_name"`) {
				t.Errorf("%s: no capture has the line %s (%s)", name, line, s)
			}
		}
		var indented bytes.Buffer
		if err := json.Indent(&indented, text, "", "  "); err != nil || !bytes.Equal(indented.Bytes(), text) {
			t.Errorf("%s is not indented as it should be: %v", name, err)
		}
	}
}

// Parsing a generated cluster must yield exactly the configured properties and faults.
func TestCluster_ParsesAsConfigured(t *testing.T) {
	for _, c := range []testcluster.Cluster{
		{},
		{Seed: 2, Nodes: 1, Logs: 1, Segments: 1},
		{Seed: 3, Nodes: 9, RemovedNodes: 2, Zones: 3, Logs: 100, Segments: 7, NodesetSize: 5, SealedEvery: 10, UnknownNodeSegments: 20},
		{Seed: 4, Nodes: 200, Logs: 24, Segments: 40, NodesetSize: 128, UnknownNodeSegments: 1},
	} {
		files := c.FS()
		paths, err := fs.Glob(files, "metadata/*")
		if err != nil {
			t.Fatal(err)
		}
		s, err := load.ReadFS("test", files, paths...)
		if err != nil {
			t.Fatal(err)
		}
		if len(s.Anomalies) > 0 || len(s.Gaps) != 1 || s.Gaps[0].Kind != documents.SchemaRegistry {
			t.Errorf("%+v: anomalies %v, gaps %v", c, s.Anomalies, s.Gaps)
		}
		var next uint64
		for partition := range s.Partitions.All() {
			if partition.Start != next {
				t.Errorf("partition %d starts at %d, want %d", partition.ID, partition.Start, next)
			}
			next = partition.End + 1
		}
		if next != 0 {
			t.Errorf("the last partition ends at %d", next-1)
		}
		references := make(map[cluster.Class]int)
		for log := range s.Logs.All() {
			if len(log.Anomalies)+len(log.Defects) > 0 {
				t.Errorf("log %d: anomalies %v, defects %v", log.ID, log.Anomalies, log.Defects)
			}
			for _, segment := range log.Segments {
				if segment.Placement != nil {
					for _, node := range segment.Placement.Nodeset {
						references[s.Nodes.Class(node)]++
					}
				}
			}
		}
		if !s.IsFullyCaptured(documents.BifrostConfig) {
			t.Errorf("gaps %v", s.Gaps)
		}
		if references[cluster.Unknown] != c.UnknownNodeSegments || (references[cluster.Removed] > 0) != (c.RemovedNodes > 0) {
			t.Errorf("%+v: %v", c, references)
		}
	}
}
