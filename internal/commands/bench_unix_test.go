//go:build unix

package commands_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testcluster"
)

// BenchmarkCaptures checks 100 captures, as operators and fleets have them. Two cores check a fleet side by side, and eight times as many captures take
// little more memory.
func BenchmarkCaptures(b *testing.B) {
	archive, err := txtar.ParseFile("testdata/captures.txtar")
	if err != nil {
		b.Fatal(err)
	}
	captures, err := txtar.FS(archive)
	if err != nil {
		b.Fatal(err)
	}
	fleet := b.TempDir()
	for i := range 400 {
		if err := os.CopyFS(filepath.Join(fleet, fmt.Sprint(i/50), fmt.Sprint(i)), captures); err != nil {
			b.Fatal(err)
		}
	}
	hundred := filepath.Join(fleet, "0")
	b.Run("cores=1", func(b *testing.B) { compare(b, hundred, 1, 4) })
	// Commit f901497 takes 5.5 times as long as validation. A check may take 0.65 of that.
	b.Run("healthy", func(b *testing.B) {
		healthy, dir := os.DirFS(filepath.Join(hundred, "0", "healthy")), b.TempDir()
		for i := range 300 {
			if err := os.CopyFS(filepath.Join(dir, fmt.Sprint(i)), healthy); err != nil {
				b.Fatal(err)
			}
		}
		compare(b, dir, 1, 0.65*5.5)
	})
	b.Run("cores=2", func(b *testing.B) {
		if runtime.NumCPU() < 2 {
			b.Skip("there is one core")
		}
		wall := func(cores int) time.Duration {
			start := time.Now()
			alone(b, "check", fleet, cores)
			return time.Since(start)
		}
		ratio := math.Inf(1) // of two runs, one right after the other: on a busy machine, one good pair is enough
		for b.Loop() {
			for round := 0; round < 2 || round < 8 && ratio > 0.9; round++ {
				one := wall(1)
				ratio = min(ratio, float64(wall(2))/float64(one))
			}
		}
		b.ReportMetric(ratio, "x-one-core")
		if ratio > 0.9 {
			b.Errorf("two cores take %.2f of the time of one", ratio)
		}
	})
	b.Run("fleet", func(b *testing.B) {
		few, many := math.Inf(1), math.Inf(1)
		for b.Loop() {
			for round := 0; round < 2 || round < 8 && many > 1.5*few; round++ { // how late garbage is collected depends on what else runs
				_, of100 := alone(b, "check", hundred, 2)
				_, of800 := alone(b, "check", fleet, 2)
				few, many = min(few, of100), min(many, of800)
			}
		}
		b.ReportMetric(many/few, "x-memory")
		if many > 1.5*few {
			b.Errorf("100 captures take %.0f MB, and 800 take %.0f MB", few, many)
		}
	})
}

// BenchmarkLargeLogs checks 100 MB of log metadata. Chains keep a nodeset for some
// segments, or for none. All others differ. A fault is a node that never existed. No cluster that we know has a hundredth of this: the bounds are there to notice when
// something begins to cost more than its size.
func BenchmarkLargeLogs(b *testing.B) {
	for _, shape := range []struct{ kept, faults int }{{5, 0}, {1, 0}, {5, 1000}} {
		b.Run(fmt.Sprintf("kept=%d,faults=%d", shape.kept, shape.faults), func(b *testing.B) {
			c := testcluster.Cluster{Nodes: 24, Zones: 3, Logs: 6400, Segments: 49, Members: 9, Kept: shape.kept, Unknown: shape.faults}
			dir := b.TempDir()
			for name, text := range map[string][]byte{"bifrost_config.json": c.LogsConfig(), "nodes_config.json": c.NodesConfig()} {
				if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
					b.Fatal(err)
				}
			}
			if peak := compare(b, dir, 1, 3); peak > 140 {
				b.Errorf("the memory peaks at %.0f MB, and may at 140", peak)
			}
		})
	}
}

// BenchmarkDiff compares two captures of a large cluster, of which every log and partition differs. That may take twice as long as
// checking both.
func BenchmarkDiff(b *testing.B) {
	for name, cluster := range map[string]testcluster.Cluster{
		"partitions=512": {Nodes: 24, Zones: 3, Logs: 512, Members: 9},
		"logs=100MB":     {Nodes: 24, Zones: 3, Logs: 6400, Segments: 49, Members: 9, Kept: 5},
	} {
		b.Run(name, func(b *testing.B) {
			dir := b.TempDir()
			for i, capture := range []string{"before", "after"} {
				cluster.Seed = uint64(i)
				if err := os.CopyFS(filepath.Join(dir, capture), cluster.FS()); err != nil {
					b.Fatal(err)
				}
			}
			compared, checked := time.Hour, time.Hour
			for b.Loop() {
				for round := 0; round < 2 || round < 6 && compared > 2*checked; round++ {
					difference, _ := alone(b, "diff", dir, 1)
					check, _ := alone(b, "check", dir, 1)
					compared, checked = min(compared, difference), min(checked, check)
				}
			}
			b.ReportMetric(float64(compared)/float64(checked), "x-checks")
			if compared > 2*checked {
				b.Errorf("comparing takes %v, and checking both %v", compared, checked)
			}
		})
	}
}

// compare reports how many times as long a check takes as the least that anybody can do: open and read each file, and validate the JSON, one
// after the other. Each runs in a process of its own. Of the same commit one machine took 2.8 times as long, another one 3.8 times, and a busy one 4.2 times: bounds have room
// for that. It returns the least memory at which a check peaked, in MB; 0 if the system does not tell.
func compare(b *testing.B, dir string, cores int, bound float64) (peak float64) {
	checked, validated := time.Hour, time.Hour
	peak = math.Inf(1)
	ratio := func() float64 { return float64(checked) / float64(validated) }
	for b.Loop() {
		// Whatever else runs only ever adds to a time: the fastest runs count, and there are more where the bound is not met.
		for round := 0; round < 4 || round < 10 && ratio() > bound; round++ {
			read, _ := alone(b, "validate", dir, cores)
			took, memory := alone(b, "check", dir, cores)
			checked, validated, peak = min(checked, took), min(validated, read), min(peak, memory)
		}
	}
	b.ReportMetric(ratio(), "x-validate")
	b.ReportMetric(peak, "peak-MB")
	if ratio() > bound {
		b.Errorf("a check takes %.1f times as long as reading and validation, and may take %.1f times", ratio(), bound)
	}
	return peak
}

// What a process is to do with a folder, if its environment says so.
const toDo, folder = "RESTATE_LINT_BENCHMARK", "RESTATE_LINT_BENCHMARK_FOLDER"

// alone does something with a folder in a process of its own. It returns how long this takes, and the MB at which the memory peaks. On one
// core that is the processor time, which does not depend on what else runs as much as the clock does.
func alone(b *testing.B, what, dir string, cores int) (took time.Duration, peak float64) {
	b.Helper()
	process := exec.Command(os.Args[0])
	process.Env = append(os.Environ(), toDo+"="+what, folder+"="+dir, "GOMAXPROCS="+fmt.Sprint(cores))
	start := time.Now()
	said, err := process.CombinedOutput()
	if took = time.Since(start); err != nil {
		b.Fatalf("%v: %s", err, said)
	}
	if cores == 1 {
		took = process.ProcessState.UserTime() + process.ProcessState.SystemTime()
	}
	_, _ = fmt.Sscanf(string(said), "VmHWM: %f kB", &peak) // only Linux tells
	return took, peak / 1024
}

func init() {
	dir := os.Getenv(folder)
	arguments := []string{"check", "--no-config", dir + "/..."}
	switch os.Getenv(toDo) {
	case "validate":
		_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			if filepath.Ext(path) == ".json" {
				json.Valid(text)
			}
			return err
		})
	case "diff":
		arguments = []string{"diff", "--no-config", filepath.Join(dir, "before"), filepath.Join(dir, "after")}
		fallthrough
	case "check":
		code := commands.Run(arguments, commands.Environment{
			Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: os.Stderr, Getenv: func(string) string { return "" },
		})
		if code > 1 {
			os.Exit(code)
		}
		if status, err := os.ReadFile("/proc/self/status"); err == nil {
			fmt.Print(string(status[bytes.Index(status, []byte("VmHWM:")):]))
		}
	default:
		return
	}
	os.Exit(0)
}
