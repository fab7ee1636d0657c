//go:build bench && unix

// Package benchmarks measures the CPU time and peak memory of whole restate-lint processes. Every
// result is a ratio to another process of the same run, so it holds on slow and busy machines too.
//
//	go test -tags bench -run '^$' -bench . -benchtime 1x ./internal/testing/benchmarks
package benchmarks

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
)

// helperEnv makes the test binary run the named entry of helpers instead of the benchmarks.
const helperEnv = "RESTATE_LINT_BENCHMARK_HELPER"

// helpers holds the small programs that the test binary can act as, by name.
var helpers = map[string]func(arguments []string) error{
	"launch": launch, "validate": validateJSON, "validate-and-hash": validateAndHash,
}

// buildDir is the temporary directory that holds the program under test.
var buildDir string

func TestMain(m *testing.M) {
	if helper := helpers[os.Getenv(helperEnv)]; helper != nil {
		if err := helper(os.Args[1:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		return
	}
	m.Run()
	if buildDir != "" {
		_ = os.RemoveAll(buildDir)
	}
}

// buildProgram builds restate-lint on the first call, and returns the path of the binary.
var buildProgram = sync.OnceValues(func() (path string, err error) {
	if buildDir, err = os.MkdirTemp("", "restate-lint-benchmarks"); err != nil {
		return "", err
	}
	path = filepath.Join(buildDir, "restate-lint")
	if output, err := exec.Command("go", "build", "-o", path, "restate-lint").CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build: %w: %s", err, output)
	}
	return path, nil
})

// A command is a program followed by its arguments.
type command []string

// restateLint returns the command that runs the program under test with the given arguments.
func restateLint(b *testing.B, arguments ...string) command {
	b.Helper()
	path, err := buildProgram()
	if err != nil {
		b.Fatal(err)
	}
	return append(command{path}, arguments...)
}

// helper returns the command that runs the named entry of helpers with the given arguments.
func helper(name string, arguments ...string) command {
	return append(command{"env", helperEnv + "=" + name, os.Args[0]}, arguments...)
}

// writeCapture copies files into a new temporary directory, and returns its path.
func writeCapture(b *testing.B, files fs.FS) string {
	b.Helper()
	dir := b.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		b.Fatal(err)
	}
	return dir
}

// A comparison measures one command relative to another. Its limits lie about a third above the
// usual result, because ratios vary between runs and between machines.
type comparison struct {
	subject, reference command
	// prepare, if not nil, runs before each run of the subject, and is not measured.
	prepare func()
	// maxTime is the highest allowed ratio of the subject's CPU time to the reference's. 0 means
	// that the ratio is only reported.
	maxTime float64
	// maxMemory is the same for peak memory.
	maxMemory float64
	// maxMB is the highest allowed peak memory of the subject in MB, or 0 for no limit.
	maxMB float64
}

// run runs both commands in turn, reports the metrics x-time, x-memory and peak-MB, and fails if a
// limit is exceeded. The speed of a shared machine drifts, so each run of the subject is compared
// with the adjacent run of the reference, and the median of those ratios counts. More rounds are
// added while a limit is exceeded.
func (c comparison) run(b *testing.B) {
	b.Helper()
	const minRounds, maxRounds = 3, 11
	var times, memories, peaks []float64
	within := func(values []float64, limit float64) bool { return limit == 0 || median(values) <= limit }
	withinLimits := func() bool {
		return within(times, c.maxTime) && within(memories, c.maxMemory) && within(peaks, c.maxMB)
	}
	for b.Loop() {
		var reference usage
		for round := 0; round < minRounds || round < maxRounds && !withinLimits(); round++ {
			// The noise of a long run is small, and repeating it is expensive.
			if reference.seconds < 5 {
				reference = measure(b, c.reference)
			}
			if c.prepare != nil {
				c.prepare()
			}
			subject := measure(b, c.subject)
			times = append(times, subject.seconds/reference.seconds)
			memories = append(memories, subject.peakMB/reference.peakMB)
			peaks = append(peaks, subject.peakMB)
		}
	}
	b.ReportMetric(0, "ns/op") // omits the wall time of all rounds together
	b.ReportMetric(median(times), "x-time")
	b.ReportMetric(median(memories), "x-memory")
	b.ReportMetric(median(peaks), "peak-MB")
	if !withinLimits() {
		b.Errorf("used %.3g times the time and %.3g times the memory of the reference, and %.0f MB; the limits (0 is none) are %g, %g and %g",
			median(times), median(memories), median(peaks), c.maxTime, c.maxMemory, c.maxMB)
	}
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// usage is the cost of one process: its CPU time (user and system), its peak resident memory, and the
// size of what it printed.
type usage struct{ seconds, peakMB, printedMB float64 }

// measure runs c once and returns its cost.
//
// Linux counts the memory of the parent towards the peak of a new process. This process holds the
// generated inputs, so a small intermediate process starts the command.
func measure(b *testing.B, c command) (u usage) {
	b.Helper()
	launcher := helper("launch", c...)
	output, err := exec.Command(launcher[0], launcher[1:]...).CombinedOutput()
	if err == nil {
		_, err = fmt.Sscan(string(output), &u.seconds, &u.peakMB, &u.printedMB)
	}
	if err != nil {
		b.Fatalf("%v failed: %v: %s", c, err, output)
	}
	return u
}

// mustAccept runs "golden accept" with consent on captures, and fails unless it writes a file to
// store. measure would tolerate a refusal, and the benchmark would then use an empty store.
func mustAccept(b *testing.B, store, captures string) {
	b.Helper()
	c := restateLint(b, "golden", "accept", "--force", "--allow-new-errors", "--dir", store, captures)
	if output, err := exec.Command(c[0], c[1:]...).CombinedOutput(); err != nil {
		b.Fatalf("%v failed: %v: %.1000s", c, err, output)
	}
	if files, err := os.ReadDir(store); len(files) == 0 {
		b.Fatalf("%v wrote no golden file: %v", c, err)
	}
}

// mayBeUnchecked precedes a command whose input is damaged on purpose, so that it exits with 3.
const mayBeUnchecked = "may-be-unchecked"

// launch runs a command, and prints the fields of its usage. Exit code 1 is not an error, because
// restate-lint uses it for findings, unless the command was to accept them.
func launch(arguments []string) error {
	tolerated := 1
	if arguments[0] == mayBeUnchecked {
		tolerated, arguments = 3, arguments[1:]
	}
	process := exec.Command(arguments[0], arguments[1:]...)
	output, err := process.CombinedOutput()
	state := process.ProcessState
	mustPass := slices.Contains(arguments, "--allow-new-errors")
	if err != nil && (state == nil || state.ExitCode() != tolerated || mustPass) {
		return fmt.Errorf("%w: %.1000s", err, output)
	}
	peakBytes := float64(state.SysUsage().(*syscall.Rusage).Maxrss)
	if runtime.GOOS != "darwin" { // other systems report kilobytes
		peakBytes *= 1024
	}
	_, err = fmt.Println((state.UserTime() + state.SystemTime()).Seconds(), peakBytes/(1<<20), float64(len(output))/(1<<20))
	return err
}

// validateAndHash is validateJSON for the named files, and also computes the SHA-256 hash of each.
func validateAndHash(files []string) error {
	for _, name := range files {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		_, err = io.Copy(sha256.New(), file)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return validateJSON(files)
}
