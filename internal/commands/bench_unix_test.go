//go:build bench && unix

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
	"restate-lint/internal/testing/testpath"
)

// BenchmarkCaptures checks 100 typical captures. It also verifies that two cores are faster than
// one, and that eight times as many captures need little more memory.
func BenchmarkCaptures(b *testing.B) {
	archive, err := txtar.ParseFile(testpath.Captures("whole-captures.txtar"))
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
	b.Run("cores=1", func(b *testing.B) { benchmarkAgainstValidation(b, hundred, 1, 7.7) })
	b.Run("healthy", func(b *testing.B) {
		healthy, dir := os.DirFS(filepath.Join(hundred, "0", "healthy")), b.TempDir()
		for i := range 300 {
			if err := os.CopyFS(filepath.Join(dir, fmt.Sprint(i)), healthy); err != nil {
				b.Fatal(err)
			}
		}
		benchmarkAgainstValidation(b, dir, 1, 7.7)
	})
	b.Run("cores=2", func(b *testing.B) {
		if runtime.NumCPU() < 2 {
			b.Skip("there is one core")
		}
		wall := func(cores int) time.Duration {
			start := time.Now()
			measureSubprocess(b, "check", fleet, cores)
			return time.Since(start)
		}
		ratio := math.Inf(1) // best ratio of two consecutive runs, to tolerate a busy machine
		for b.Loop() {
			for round := 0; round < 2 || round < 8 && ratio > 0.9; round++ {
				one := wall(1)
				ratio = min(ratio, float64(wall(2))/float64(one))
			}
		}
		b.ReportMetric(ratio, "x-one-core")
		if ratio > 0.9 {
			b.Errorf("two cores take %.2f of the time of one, want at most 0.9", ratio)
		}
	})
	b.Run("fleet", func(b *testing.B) {
		few, many := math.Inf(1), math.Inf(1)
		for b.Loop() {
			// garbage collection timing depends on machine load
			for round := 0; round < 2 || round < 8 && many > 1.5*few; round++ {
				_, of100 := measureSubprocess(b, "check", hundred, 2)
				_, of800 := measureSubprocess(b, "check", fleet, 2)
				few, many = min(few, of100), min(many, of800)
			}
		}
		b.ReportMetric(many/few, "x-memory")
		if many > 1.5*few {
			b.Errorf("800 captures take %.0f MB, want at most 1.5 times the %.0f MB of 100", many, few)
		}
	})
}

// BenchmarkLargeLogs checks 100 MB of log metadata. kept is the number of consecutive segments that
// have the same members, and faults the number of references to unknown nodes. No known cluster has
// a hundredth of this size: the limits exist to detect superlinear costs.
func BenchmarkLargeLogs(b *testing.B) {
	for _, shape := range []struct{ kept, faults int }{{5, 0}, {1, 0}, {5, 1000}} {
		b.Run(fmt.Sprintf("kept=%d,faults=%d", shape.kept, shape.faults), func(b *testing.B) {
			c := testcluster.Cluster{
				Nodes:               24,
				Zones:               3,
				Logs:                6400,
				Segments:            49,
				NodesetSize:         9,
				SegmentsPerNodeset:  shape.kept,
				UnknownNodeSegments: shape.faults,
			}
			dir := b.TempDir()
			for name, text := range map[string][]byte{"bifrost_config.json": c.LogsConfig(), "nodes_config.json": c.NodesConfig()} {
				if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
					b.Fatal(err)
				}
			}
			if peak := benchmarkAgainstValidation(b, dir, 1, 1.9); peak > 140 {
				b.Errorf("the memory peaks at %.0f MB, and may at 140", peak)
			}
		})
	}
}

// BenchmarkDiff compares two captures of a large cluster in which every log and partition differs.
// The budget is twice the time of checking both captures.
func BenchmarkDiff(b *testing.B) {
	for name, cluster := range map[string]testcluster.Cluster{
		"partitions=512": {Nodes: 24, Zones: 3, Logs: 512, NodesetSize: 9},
		"logs=100MB":     {Nodes: 24, Zones: 3, Logs: 6400, Segments: 49, NodesetSize: 9, SegmentsPerNodeset: 5},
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
					difference, _ := measureSubprocess(b, "diff", dir, 1)
					check, _ := measureSubprocess(b, "check", dir, 1)
					compared, checked = min(compared, difference), min(checked, check)
				}
			}
			b.ReportMetric(float64(compared)/float64(checked), "x-checks")
			if compared > 2*checked {
				b.Errorf("diff takes %v, want at most twice the %v of checking both captures", compared, checked)
			}
		})
	}
}

// benchmarkAgainstValidation measures check relative to a baseline that only reads each file and
// validates its JSON, and fails if the ratio is over 1.35 times the one that was measured before:
// the same commit gave 2.8 and 3.8 on two machines. Each runs in its own process. It returns the
// lowest peak memory of check in MB, or 0 if the system does not report it.
func benchmarkAgainstValidation(b *testing.B, dir string, cores int, measured float64) (peak float64) {
	bound := 1.35 * measured
	checked, validated := time.Hour, time.Hour
	peak = math.Inf(1)
	ratio := func() float64 { return float64(checked) / float64(validated) }
	for b.Loop() {
		// Machine load only adds time, so use the fastest runs, and retry while the bound is
		// exceeded.
		for round := 0; round < 4 || round < 10 && ratio() > bound; round++ {
			read, _ := measureSubprocess(b, "validate", dir, cores)
			took, memory := measureSubprocess(b, "check", dir, cores)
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

// Environment variables that make the test binary run one benchmark task on a directory and exit.
const benchmarkTaskEnv, benchmarkDirEnv = "RESTATE_LINT_BENCHMARK", "RESTATE_LINT_BENCHMARK_FOLDER"

// measureSubprocess runs task on dir in a child process, and returns its duration and peak memory
// in MB. With one core, the duration is CPU time, which depends less on machine load than wall
// time.
func measureSubprocess(b *testing.B, task, dir string, cores int) (took time.Duration, peak float64) {
	b.Helper()
	process := exec.Command(os.Args[0])
	process.Env = append(os.Environ(), benchmarkTaskEnv+"="+task, benchmarkDirEnv+"="+dir, "GOGC=100", "GOMAXPROCS="+fmt.Sprint(cores))
	start := time.Now()
	output, err := process.CombinedOutput()
	if took = time.Since(start); err != nil {
		b.Fatalf("%s of %s failed: %v\n%s", task, dir, err, output)
	}
	if cores == 1 {
		took = process.ProcessState.UserTime() + process.ProcessState.SystemTime()
	}
	_, status, _ := strings.Cut(string(output), "VmHWM:") // available only on Linux
	_, _ = fmt.Sscan(status, &peak)
	return took, peak / 1024
}

func init() {
	dir := os.Getenv(benchmarkDirEnv)
	arguments := []string{"check", "--no-config", dir + "/..."}
	switch os.Getenv(benchmarkTaskEnv) {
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
