//go:build bench && unix

package benchmarks

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"testing/fstest"

	"restate-lint/golden/goldentest"
	"restate-lint/internal/testing/testpath"
)

const goldenCaptureCount = 1000

// writeGoldenCaptures writes captures into dir, with names that begin with prefix.
func writeGoldenCaptures(b *testing.B, dir, prefix string, capture func(int) fs.FS) {
	b.Helper()
	for i := range goldenCaptureCount {
		if err := os.CopyFS(filepath.Join(dir, fmt.Sprint(prefix, i)), capture(i)); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkRenamedCaptures compares golden check on renamed captures with the run in which they match.
func BenchmarkRenamedCaptures(b *testing.B) {
	export := testpath.Module("snapshots/examples/removed-node/before")
	nodes, logs := testpath.ReadFile(b, export+"/nodes_config.json"), testpath.ReadFile(b, export+"/bifrost_config.json")
	fingerprint := regexp.MustCompile(`"cluster_fingerprint": *\d+`)
	for name, clusterCount := range map[string]int{"fixtures of one cluster": 1, "clusters": goldenCaptureCount} {
		b.Run(name, func(b *testing.B) {
			capture := func(i int) fs.FS {
				own := fingerprint.ReplaceAll(nodes, fmt.Appendf(nil, `"cluster_fingerprint": %d`, 1+i%clusterCount))
				return fstest.MapFS{"nodes_config.json": {Data: own}, "bifrost_config.json": {Data: logs}}
			}
			accepted, renamed, store := b.TempDir(), b.TempDir(), filepath.Join(b.TempDir(), "goldens")
			writeGoldenCaptures(b, accepted, "old", capture)
			writeGoldenCaptures(b, renamed, "new", capture)
			mustAccept(b, store, accepted)
			comparison{
				subject:   restateLint(b, "golden", "check", "--dir", store, renamed),
				reference: restateLint(b, "golden", "check", "--dir", store, accepted),
			}.run(b)
		})
	}
}

// goldentestEnv names the directory with the captures and the golden files for TestGoldentestProcess.
const goldentestEnv = "RESTATE_LINT_BENCHMARK_GOLDENTEST"

// TestGoldentestProcess is the process that BenchmarkGoldentest measures.
func TestGoldentestProcess(t *testing.T) {
	dir := os.Getenv(goldentestEnv)
	if dir == "" {
		t.Skip("only BenchmarkGoldentest runs this test")
	}
	defer func() {
		if t.Failed() {
			os.Exit(2) // measure tolerates the exit code 1 of a failed test
		}
	}()
	goldentest.Options{Dir: dir + "/goldens"}.Run(t, dir+"/captures/...")
}

// BenchmarkGoldentest compares the Go API with the command line, on captures that match.
func BenchmarkGoldentest(b *testing.B) {
	dir := b.TempDir()
	captures, store := filepath.Join(dir, "captures"), filepath.Join(dir, "goldens")
	writeGoldenCaptures(b, captures, "cluster", twoDocuments)
	mustAccept(b, store, captures)
	comparison{
		subject:   command{"env", helperEnv + "=", goldentestEnv + "=" + dir, os.Args[0], "-test.run=^TestGoldentestProcess$"},
		reference: restateLint(b, "golden", "check", "--dir", store, captures),
		maxMemory: 0.95,
	}.run(b)
}
