//go:build bench && unix

package benchmarks

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testcluster"
)

// twoDocuments returns the export of a cluster with 5 nodes and 24 logs. In every tenth cluster,
// old segments reference a removed node.
func twoDocuments(i int) fs.FS {
	c := testcluster.Cluster{Seed: uint64(i), Nodes: 5, Logs: 24, Segments: 4, IntactTails: true}
	if i%10 == 0 {
		c.RemovedNodes = 1
	}
	return fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "bifrost_config.json": {Data: c.LogsConfig()}}
}

// fullCapture returns a capture with live state of a cluster with 5 nodes and 24 logs. In every
// tenth cluster, one node is down.
func fullCapture(i int) fs.FS {
	c := testcluster.RunningCluster{Nodes: 5, Partitions: 24}
	if i%10 == 0 {
		c.DeadNodes = 1
	}
	return c.FS()
}

// writeDirectories writes count captures as directories, and returns the argument that names all.
func writeDirectories(b *testing.B, count int, capture func(int) fs.FS) string {
	b.Helper()
	dir := b.TempDir()
	for i := range count {
		if err := os.CopyFS(filepath.Join(dir, fmt.Sprint("c", i)), capture(i)); err != nil {
			b.Fatal(err)
		}
	}
	return dir + "/..."
}

// writeArchives is like writeDirectories, but writes copies of ten compressed tar archives.
func writeArchives(b *testing.B, count int, capture func(int) fs.FS) string {
	b.Helper()
	var archives [10]bytes.Buffer
	for i := range archives {
		compressed := gzip.NewWriter(&archives[i])
		members := tar.NewWriter(compressed)
		if err := errors.Join(members.AddFS(capture(i)), members.Close(), compressed.Close()); err != nil {
			b.Fatal(err)
		}
	}
	dir := b.TempDir()
	for i := range count {
		name := filepath.Join(dir, fmt.Sprint("c", i, ".tar.gz"))
		if err := os.WriteFile(name, archives[i%len(archives)].Bytes(), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	return dir + "/..."
}

// withoutFiles returns a command that runs c, and in which every write to a file fails.
func withoutFiles(c command) command {
	return append(command{"sh", "-c", `ulimit -f 0 && exec "$@"`, "sh"}, c...)
}

// acceptAll returns a command that writes new golden files for captures. program is the binary.
func acceptAll(b *testing.B, program, captures string) command {
	const script = `exec "$0" golden accept --force "$3" --dir "$(mktemp -d "$1/XXXXXX")" "$2"`
	return command{"sh", "-c", script, program, b.TempDir(), captures, "--allow-new-errors"} // launch looks for the flag
}

// BenchmarkFleet checks that the cost of many captures is linear in time and nearly constant in
// memory, and that golden files add little to the memory.
func BenchmarkFleet(b *testing.B) {
	b.Setenv("GOMAXPROCS", "2") // memory grows with the number of workers
	program := restateLint(b)[0]
	b.Run("ten times the archives", func(b *testing.B) {
		comparison{
			subject:     withoutFiles(command{program, "check", writeArchives(b, 3000, twoDocuments)}),
			reference:   command{program, "check", writeArchives(b, 300, twoDocuments)},
			timesLarger: 10,
			maxMemory:   1.8,
		}.run(b)
	})
	compareAcceptWithCheck := func(b *testing.B, captures string) {
		comparison{
			subject:   acceptAll(b, program, captures),
			reference: command{program, "check", captures},
			maxMemory: 1.5,
		}.run(b)
	}
	b.Run("accept documents", func(b *testing.B) { compareAcceptWithCheck(b, writeDirectories(b, 1000, twoDocuments)) })
	b.Run("accept archives", func(b *testing.B) { compareAcceptWithCheck(b, writeArchives(b, 300, fullCapture)) })
}

// BenchmarkFolder is BenchmarkMainJob for a folder of ordinary captures. The fixed cost of all rules and
// of the health dominates such a small capture, and the script reads only two of its files.
func BenchmarkFolder(b *testing.B) {
	node, err := exec.LookPath("node")
	if err != nil {
		b.Skip("Node.js is not installed")
	}
	b.Setenv("GOMAXPROCS", "2") // memory grows with the number of workers
	compareWithScript := func(b *testing.B, captures string, absent bool, figure float64) {
		script := command{node, "testdata/absent-nodes-in-folder.js", filepath.Dir(captures)}
		if list, passes := outputOf(b, script); !passes || (len(list) > 0) != absent {
			b.Fatalf("the folder has absent members: %t, but the script passes: %t, and lists: %.200s", absent, passes, list)
		}
		comparison{subject: restateLint(b, "check", captures), reference: script, readmeFigure: figure}.run(b)
	}
	b.Run("1000 exports", func(b *testing.B) {
		compareWithScript(b, writeDirectories(b, 1000, twoDocuments), true, readmeFigure(b, folderFigure))
	})
	b.Run("300 full captures", func(b *testing.B) { compareWithScript(b, writeArchives(b, 300, fullCapture), false, 0) })
}
