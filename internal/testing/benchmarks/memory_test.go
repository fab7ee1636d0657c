//go:build bench && unix

package benchmarks

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testcluster"
)

// A fleetCommand is a command that takes many captures.
type fleetCommand struct {
	name string
	// script runs the command in a directory with the folder captures. $0 is restate-lint, and $1 is
	// this test binary. The store is empty unless isAccepted is true.
	script     string
	isAccepted bool
	writes     bool // golden files
}

func fleetCommands() (all []fleetCommand) {
	for _, f := range format.Formats() {
		all = append(all, fleetCommand{name: "check " + f.Name, script: `"$0" check --format ` + f.Name + " captures"})
	}
	const goldentest = "CI= " + helperEnv + "= " + goldentestEnv + `=. "$1" -test.run=^TestGoldentestProcess$`
	return append(all, []fleetCommand{
		{name: "timeline", script: `"$0" timeline captures`},
		{name: "redact", script: `"$0" redact captures/...`},
		{name: "first accept", script: `"$0" golden accept --force --allow-new-errors captures`, writes: true},
		{name: "first review", script: `yes a | "$0" golden review --force captures`, writes: true},
		{name: "first goldentest", script: goldentest + " -update", writes: true},
		{name: "first golden check", script: `"$0" golden check captures`},
		{name: "accept", script: `"$0" golden accept --force captures`, isAccepted: true},
		{name: "review", script: `"$0" golden review --force captures`, isAccepted: true},
		{name: "goldentest", script: goldentest, isAccepted: true},
		{name: "golden check", script: `"$0" golden check captures`, isAccepted: true},
	}...)
}

// writeVersions returns a directory whose folder captures has count exports of c. Their versions rise, so
// no export repeats another, and each but the first has a predecessor.
func writeVersions(b *testing.B, c testcluster.Cluster, count int) string {
	b.Helper()
	const version = `"version": 7`
	files, nodes, logs := fstest.MapFS{}, c.NodesConfig(), c.LogsConfig()
	if !bytes.Contains(logs, []byte(version)) {
		b.Fatal("found no version to replace")
	}
	for i := range count {
		dir := fmt.Sprint("captures/build-", i)
		own := bytes.Replace(logs, []byte(version), fmt.Append(nil, `"version": `, 7+i), 1)
		files[dir+"/nodes_config.json"], files[dir+"/bifrost_config.json"] = &fstest.MapFile{Data: nodes}, &fstest.MapFile{Data: own}
	}
	return writeCapture(b, files)
}

// measureIn runs c in dir, and returns its peak memory and the size of all that it printed and wrote.
func (c fleetCommand) measureIn(b *testing.B, dir string) (peakMB, outputMB float64) {
	b.Helper()
	program, store := restateLint(b)[0], filepath.Join(dir, "goldens")
	if !c.isAccepted {
		if err := os.RemoveAll(store); err != nil {
			b.Fatal(err)
		}
	} else if _, err := os.Stat(store); err != nil {
		mustAccept(b, store, filepath.Join(dir, "captures"))
	}
	u := measure(b, command{"sh", "-c", `cd "$2" && ` + c.script, program, os.Args[0], dir})
	written, _ := fs.Glob(os.DirFS(store), "captures/*")
	if c.writes && len(written) == 0 {
		b.Fatal("no golden file was written")
	}
	for _, name := range written {
		if info, err := os.Stat(filepath.Join(store, name)); err == nil && c.writes {
			u.printedMB += float64(info.Size()) / (1 << 20)
		}
	}
	return u.peakMB, u.printedMB
}

// BenchmarkMemoryGrowth runs each command that takes many captures on 100 and on 1,000 of them. It fails
// if the memory grows by more than what the command prints and writes needs.
func BenchmarkMemoryGrowth(b *testing.B) {
	const (
		// baseMB is for the name, the paths and the outcome of each capture, and for the noise of a peak.
		baseMB = 25
		// perOutput allows for the garbage collector, which lets the heap grow to twice its content, and
		// for buffers that double. The usual results are at most 2.9.
		perOutput = 3.5
	)
	b.Setenv("GOMAXPROCS", "2") // memory grows with the number of workers
	for _, fleet := range []struct {
		name   string
		absent int
	}{{"healthy", 0}, {"many findings", 30}} {
		b.Run(fleet.name, func(b *testing.B) {
			c := testcluster.Cluster{Nodes: 5, AbsentNodes: fleet.absent, Logs: 24, Segments: 4}
			few, many := writeVersions(b, c, 100), writeVersions(b, c, 1000)
			for _, work := range fleetCommands() {
				b.Run(work.name, func(b *testing.B) {
					for b.Loop() {
						fewPeak, fewOutput := work.measureIn(b, few)
						peak, output := work.measureIn(b, many)
						limit := baseMB + perOutput*(output-fewOutput)
						b.ReportMetric(peak-fewPeak, "more-MB")
						b.ReportMetric(output-fewOutput, "more-output-MB")
						if peak-fewPeak > limit {
							b.Errorf("1,000 captures take %.0f MB, want at most %.0f more than the %.0f MB of 100", peak, limit, fewPeak)
						}
					}
					b.ReportMetric(0, "ns/op")
				})
			}
		})
	}
}
