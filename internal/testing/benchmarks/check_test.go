//go:build unix

package benchmarks

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcluster"
)

// absentNodeClusters are clusters whose nodesets reference three nodes that are absent from the
// nodes configuration. Unlike scattered faults, these affect a large share of all segments.
var absentNodeClusters = []testcluster.Cluster{
	// 3 MB
	{Nodes: 21, AbsentNodes: 3, Zones: 3, NodesetSize: 9, SegmentsPerNodeset: 4, Logs: 1024, Segments: 10},
	// 27 MB
	{Nodes: 97, AbsentNodes: 3, Zones: 3, NodesetSize: 9, SegmentsPerNodeset: 4, Logs: 8192, Segments: 10},
	// 47 MB
	{Nodes: 97, AbsentNodes: 3, Zones: 3, NodesetSize: 9, SegmentsPerNodeset: 2, Logs: 65535, Segments: 2},
}

// writeMetadata writes the nodes configuration and the log metadata of c into a temporary
// directory, and returns the paths of the two files.
func writeMetadata(b *testing.B, c testcluster.Cluster) (nodes, logs string) {
	b.Helper()
	dir := writeCapture(b, fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "bifrost_config.json": {Data: c.LogsConfig()}})
	return filepath.Join(dir, "nodes_config.json"), filepath.Join(dir, "bifrost_config.json")
}

// BenchmarkAbsentNodes compares check with a Node.js script that only lists the absent nodes.
func BenchmarkAbsentNodes(b *testing.B) {
	node, err := exec.LookPath("node")
	if err != nil {
		b.Skip("Node.js is not installed")
	}
	for _, c := range absentNodeClusters {
		b.Run(fmt.Sprint("logs=", c.Logs), func(b *testing.B) {
			nodes, logs := writeMetadata(b, c)
			comparison{
				subject:   restateLint(b, "check", "--no-config", nodes, logs),
				reference: command{node, "testdata/absent-nodes.js", nodes, logs},
			}.run(b)
		})
	}
}

// BenchmarkUpgrade compares upgrade with check. The upgrade gate includes a check, and should add
// little to it.
func BenchmarkUpgrade(b *testing.B) {
	for _, c := range absentNodeClusters {
		b.Run(fmt.Sprint("logs=", c.Logs), func(b *testing.B) {
			nodes, logs := writeMetadata(b, c)
			comparison{
				subject:   restateLint(b, "upgrade", "--no-config", "--to", "1.8", nodes, logs),
				reference: restateLint(b, "check", "--no-config", nodes, logs),
			}.run(b)
		})
	}
}

// BenchmarkScatteredFaults compares the JSON report for 100 MB of log metadata with merely
// validating the input. Restate cannot send more than 32 to 64 MB of log metadata.
func BenchmarkScatteredFaults(b *testing.B) {
	nodes, logs := writeMetadata(b, testcluster.Cluster{
		Nodes: 24, Zones: 3, NodesetSize: 9, SegmentsPerNodeset: 5, Logs: 6400, Segments: 49, UnknownNodeSegments: 1000,
	})
	comparison{
		subject:   restateLint(b, "check", "--no-config", "--format", "json", nodes, logs),
		reference: helper("validate", nodes, logs),
	}.run(b)
}

// BenchmarkTenTimesTheLogs detects costs of check that grow faster than the number of logs.
func BenchmarkTenTimesTheLogs(b *testing.B) {
	check := func(logCount int) command {
		c := absentNodeClusters[1]
		c.Logs = logCount
		nodes, logs := writeMetadata(b, c)
		return restateLint(b, "check", "--no-config", nodes, logs)
	}
	comparison{subject: check(20_000), reference: check(2_000), maxTime: 12, maxMemory: 10}.run(b)
}

// validateJSON reads each file and validates it with gjson.
func validateJSON(paths []string) error {
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if !gjson.ValidBytes(content) {
			return fmt.Errorf("%s is not valid JSON", path)
		}
	}
	return nil
}
