//go:build bench && unix

// Package benchmarks measures the CPU time and peak memory of whole restate-lint processes. A time
// fails only beside like work in the same run, so that the limits hold on any idle machine.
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
	"strings"
	"sync"
	"syscall"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// helperEnv makes the test binary run the named entry of helpers instead of the benchmarks.
const helperEnv = "RESTATE_LINT_BENCHMARK_HELPER"

// helpers holds the small programs that the test binary can act as, by name.
var helpers = map[string]func(arguments []string) error{
	"launch": launch, "validate": validateJSON, "validate-and-hash": validateAndHash,
}

// previousRelease is the commit of the release with which each command is compared.
const previousRelease = "d08306635" // 0.20.0

// buildDir is the temporary directory that holds the program under test and the previous release.
var buildDir string

func TestMain(m *testing.M) {
	if helper := helpers[os.Getenv(helperEnv)]; helper != nil {
		if err := helper(os.Args[1:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		return
	}
	var err error
	if buildDir, err = os.MkdirTemp("", "restate-lint-benchmarks"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	m.Run()
	_ = os.RemoveAll(buildDir)
}

// buildProgram builds restate-lint on the first call, and returns the path of the binary.
var buildProgram = sync.OnceValues(func() (string, error) { return build("current", `go build -trimpath -o "$0" .`) })

// buildPrevious is buildProgram for the previous release. It needs the history of the repository.
var buildPrevious = sync.OnceValues(func() (string, error) {
	return build("previous", `git archive -o "$0.tar" `+previousRelease+` && mkdir "$0.d" && cd "$0.d" && tar -xf "$0.tar" &&
		go build -trimpath -o "$0" .`)
})

// build runs script in the root of the module, with the path of the named binary as $0, and returns
// that path.
func build(name, script string) (path string, err error) {
	path = filepath.Join(buildDir, name)
	process := exec.Command("sh", "-c", script, path)
	process.Dir = moduleRoot
	if output, err := process.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the %s program: %w: %s", name, err, output)
	}
	return path, nil
}

var moduleRoot, _ = filepath.Abs(testpath.Module(".")) // some benchmarks change the directory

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

// usage is the cost of one process: its CPU time (user and system), its peak resident memory, and the
// size of what it printed.
type usage struct{ seconds, peakMB, printedMB float64 }

// measure runs c once and returns its cost. The exit code 1 is tolerated, because restate-lint uses it
// for findings, unless c was to accept them.
func measure(b *testing.B, c command) usage {
	b.Helper()
	tolerated := 1
	if c[0] == mayBeUnchecked {
		tolerated, c = 3, c[1:]
	}
	u, exitCode, output := measureAny(b, c)
	if exitCode != 0 && (exitCode != tolerated || slices.Contains(c, "--allow-new-errors")) {
		b.Fatalf("%v exits with %d: %s", c, exitCode, output)
	}
	return u
}

// measureAny runs c once, and returns its cost, its exit code and the beginning of its output.
//
// Linux counts the memory of the parent towards the peak of a new process. This process holds the
// generated inputs, so a small intermediate process starts the command.
func measureAny(b *testing.B, c command) (u usage, exitCode int, output string) {
	b.Helper()
	launcher := helper("launch", c...)
	printed, err := exec.Command(launcher[0], launcher[1:]...).CombinedOutput()
	figures, output, _ := strings.Cut(string(printed), "\n")
	if err == nil {
		_, err = fmt.Sscan(figures, &u.seconds, &u.peakMB, &u.printedMB, &exitCode)
	}
	if err != nil || u.peakMB < 1 { // no limit on memory could fail
		b.Fatalf("%v was not measured: %v: %s", c, err, printed)
	}
	return u, exitCode, output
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

// launch runs a command, and prints a line with the fields of its usage and its exit code, followed by
// the beginning of its output.
func launch(arguments []string) error {
	process := exec.Command(arguments[0], arguments[1:]...)
	output, err := process.CombinedOutput()
	state := process.ProcessState
	if state == nil {
		return err
	}
	peakBytes := float64(state.SysUsage().(*syscall.Rusage).Maxrss)
	if runtime.GOOS != "darwin" { // other systems report kilobytes
		peakBytes *= 1024
	}
	_, err = fmt.Printf("%g %g %g %d\n%.100000s", (state.UserTime() + state.SystemTime()).Seconds(), peakBytes/(1<<20),
		float64(len(output))/(1<<20), state.ExitCode(), output)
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
