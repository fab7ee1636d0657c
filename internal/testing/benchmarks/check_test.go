//go:build bench && unix

package benchmarks

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"
	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
)

// writeMetadata writes the nodes configuration and the log metadata of c into a temporary
// directory, and returns the paths of the two files.
func writeMetadata(b *testing.B, c testcluster.Cluster) (nodes, logs string) {
	b.Helper()
	dir := writeCapture(b, fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "bifrost_config.json": {Data: c.LogsConfig()}})
	return filepath.Join(dir, "nodes_config.json"), filepath.Join(dir, "bifrost_config.json")
}

// BenchmarkLongChains compares the main job with validating its input, on a cluster that has run
// for years without a trim.
func BenchmarkLongChains(b *testing.B) {
	c := testcluster.Cluster{Nodes: 5, RemovedNodes: 1, Logs: 24, Segments: 4000, SegmentsPerNodeset: 20, IntactTails: true}
	files := fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "bifrost_config.json": {Data: c.LogsConfig()}}
	export, store := writeCapture(b, files), filepath.Join(b.TempDir(), "goldens")
	mustAccept(b, store, export)
	files["sql-logs.json"] = &fstest.MapFile{Data: c.LogsTable()}
	for _, work := range []struct {
		name      string
		arguments []string
		capture   string
	}{
		{"check", []string{"check"}, export},
		{"describe", []string{"describe"}, export},
		{"golden check", []string{"golden", "check", "--dir", store}, export},
		{"diff", []string{"diff", export}, export},
		{"check with the table logs", []string{"check"}, writeCapture(b, files)},
	} {
		b.Run(work.name, func(b *testing.B) {
			comparison{
				subject:   append(restateLint(b, work.arguments...), work.capture),
				reference: helper("validate", work.capture),
			}.run(b)
		})
	}
}

// BenchmarkSmallExport does the same for the README's example, where the start of the process takes
// longer than the check.
func BenchmarkSmallExport(b *testing.B) {
	export := testpath.Module("snapshots/examples/removed-node/after")
	comparison{
		subject:   restateLint(b, "check", export),
		reference: helper("validate", export),
	}.run(b)
}

// BenchmarkUnchangedGolden compares the run that CI repeats every day with check, on the largest
// number of logs.
func BenchmarkUnchangedGolden(b *testing.B) {
	nodes, _ := writeMetadata(b, withUnknownMembers(largeCluster))
	capture, store := filepath.Dir(nodes), filepath.Join(b.TempDir(), "goldens")
	mustAccept(b, store, capture)
	comparison{
		subject:   restateLint(b, "golden", "check", "--dir", store, capture),
		reference: restateLint(b, "check", capture),
		maxMemory: 1.4,
	}.run(b)
}

// BenchmarkUpgrade compares upgrade with check. The upgrade gate includes a check, and should add
// little to it.
func BenchmarkUpgrade(b *testing.B) {
	for _, c := range []testcluster.Cluster{smallCluster, mediumCluster, largeCluster} {
		b.Run(fmt.Sprint("logs=", c.Logs), func(b *testing.B) {
			nodes, logs := writeMetadata(b, withUnknownMembers(c))
			comparison{
				subject:   restateLint(b, "upgrade", "--no-config", "--to", "1.8", nodes, logs),
				reference: restateLint(b, "check", "--no-config", nodes, logs),
				maxMemory: 1.4,
			}.run(b)
		})
	}
}

// BenchmarkScatteredFaults compares the JSON report for 100 MB of log metadata with merely
// validating and hashing the input. Restate cannot send more than 32 to 64 MB of log metadata. The
// report has the SHA-256 hash of each file, whose cost depends on the instructions of the processor,
// so the reference must compute it too.
func BenchmarkScatteredFaults(b *testing.B) {
	nodes, logs := writeMetadata(b, testcluster.Cluster{
		Nodes: 24, Zones: 3, NodesetSize: 9, SegmentsPerNodeset: 5, Logs: 6400, Segments: 49, UnknownNodeSegments: 1000,
	})
	comparison{
		subject:   restateLint(b, "check", "--no-config", "--format", "json", nodes, logs),
		reference: helper("validate-and-hash", nodes, logs),
		maxMB:     160,
	}.run(b)
}

// BenchmarkLargeLogs measures the memory for the same amount of healthy log metadata, in which the given
// number of consecutive segments have the same members.
func BenchmarkLargeLogs(b *testing.B) {
	for _, kept := range []int{1, 5} {
		b.Run(fmt.Sprint("kept=", kept), func(b *testing.B) {
			nodes, logs := writeMetadata(b, testcluster.Cluster{
				Nodes: 24, Zones: 3, NodesetSize: 9, SegmentsPerNodeset: kept, Logs: 6400, Segments: 49,
			})
			check := restateLint(b, "check", "--no-config", nodes, logs)
			comparison{subject: check, reference: helper("validate", nodes, logs), maxMB: 160}.run(b)
		})
	}
}

// BenchmarkTenTimesTheLogs detects costs of check that grow faster than the number of logs.
func BenchmarkTenTimesTheLogs(b *testing.B) {
	check := func(logCount int) command {
		c := withUnknownMembers(mediumCluster)
		c.Logs = logCount
		nodes, logs := writeMetadata(b, c)
		return restateLint(b, "check", "--no-config", nodes, logs)
	}
	comparison{subject: check(20_000), reference: check(2_000), timesLarger: 10, maxMemory: 10}.run(b)
}

// BenchmarkTenTimesTheMistakes detects costs of check that grow faster than the number of mistakes.
// As after a careless edit by a script, each segment has a wrong value, an unknown value or a
// duplicate key. They alternate, because each kind asks for other steps.
func BenchmarkTenTimesTheMistakes(b *testing.B) {
	mistakes := []string{`"index": "$1", "kind": "replicated"`, `"index": $1, "kind": "Replicated"`, `"index": $1, $0`}
	check := func(segments int) command {
		c, count := testcluster.Cluster{Logs: 24, Segments: segments}, 0
		pattern := regexp.MustCompile(`"index": (\d+),\s*"kind": "replicated"`)
		logs := pattern.ReplaceAllFunc(c.LogsConfig(), func(fields []byte) []byte {
			count++
			return pattern.ReplaceAll(fields, []byte(mistakes[count%len(mistakes)]))
		})
		if count != c.Logs*segments {
			b.Fatalf("made %d mistakes, want one in each segment", count)
		}
		files := fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "bifrost_config.json": {Data: logs}}
		return append(command{mayBeUnchecked}, restateLint(b, "check", "--no-config", writeCapture(b, files))...)
	}
	comparison{subject: check(1000), reference: check(100), timesLarger: 10, maxMemory: 10}.run(b)
}

// BenchmarkSegmentFastPath justifies the template that reads log segments beside the general JSON
// reader. In the reference input, one more space in each segment keeps the template from matching.
func BenchmarkSegmentFastPath(b *testing.B) {
	_, logs := writeMetadata(b, withUnknownMembers(mediumCluster))
	spaced := writeCapture(b, withReplacement(b, os.DirFS(filepath.Dir(logs)), "bifrost_config.json", `"{\"loglet_id`, `"{ \"loglet_id`))
	comparison{
		subject:   restateLint(b, "check", "--no-config", filepath.Dir(logs)),
		reference: restateLint(b, "check", "--no-config", spaced),
	}.run(b)
}

// BenchmarkRealCaptures compares the check of 300 captures with validating their JSON files.
func BenchmarkRealCaptures(b *testing.B) {
	fleet := writeFleet(b, realCaptures(b))
	comparison{
		subject:   restateLint(b, "check", "--no-config", fleet+"/..."),
		reference: helper("validate", fleet),
	}.run(b)
}

// realCaptures returns two complete captures of real clusters, each in its own directory.
func realCaptures(b *testing.B) fs.FS {
	b.Helper()
	archive, err := txtar.ParseFile(testpath.Captures("whole-captures.txtar"))
	if err != nil {
		b.Fatal(err)
	}
	captures, err := txtar.FS(archive)
	if err != nil {
		b.Fatal(err)
	}
	return captures
}

// writeFleet writes 150 copies of each directory of captures into a temporary directory, and
// returns its path.
func writeFleet(b *testing.B, captures fs.FS) string {
	b.Helper()
	dir, source := b.TempDir(), writeCapture(b, captures)
	entries, _ := os.ReadDir(source) // just written
	for _, entry := range entries {
		for i := range 150 {
			if err := os.CopyFS(filepath.Join(dir, fmt.Sprint(entry.Name(), i)), os.DirFS(filepath.Join(source, entry.Name()))); err != nil {
				b.Fatal(err)
			}
		}
	}
	return dir
}

// withReplacement returns a copy of files in which from is replaced by to, in the files whose base
// names match pattern.
func withReplacement(b *testing.B, files fs.FS, pattern, from, to string) fs.FS {
	b.Helper()
	copied, replaced := fstest.MapFS{}, 0
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, name)
		if matches, _ := filepath.Match(pattern, entry.Name()); matches {
			replaced += bytes.Count(content, []byte(from))
			content = bytes.ReplaceAll(content, []byte(from), []byte(to))
		}
		copied[name] = &fstest.MapFile{Data: content}
		return err
	})
	if err != nil {
		b.Fatal(err)
	}
	if replaced == 0 {
		b.Fatalf("no file that matches %s contains %s", pattern, from)
	}
	return copied
}

// validateJSON reads each file, or each JSON file of a directory tree, and validates it with gjson.
func validateJSON(paths []string) error {
	for _, root := range paths {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".json" {
				return err
			}
			content, err := os.ReadFile(path)
			if err == nil && len(content) > 0 && !gjson.ValidBytes(content) {
				err = fmt.Errorf("%s is not valid JSON", path)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
