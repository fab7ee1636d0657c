//go:build bench && unix

package benchmarks

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// baselineCommitEnv names the commit with whose tests BenchmarkTestCommand compares those of HEAD.
const baselineCommitEnv = "RESTATE_LINT_BASELINE_COMMIT"

// BenchmarkTestCommand measures `go test ./...` on fresh clones. It takes about nine minutes. The
// runs are long, so the order baseline, HEAD, HEAD, baseline cancels a drift of the machine's
// speed.
func BenchmarkTestCommand(b *testing.B) {
	const maxRatio = 0.5
	commit := os.Getenv(baselineCommitEnv)
	if commit == "" {
		b.Skipf("set %s to an older commit, such as 12c798c6", baselineCommitEnv)
	}
	b.Setenv("EXHAUSTIVE", "")
	seconds := make(map[string]float64)
	for b.Loop() {
		for _, revision := range []string{commit, "HEAD", "HEAD", commit} {
			seconds[revision] += timeTestsOfFreshClone(b, revision)
		}
	}
	ratio := seconds["HEAD"] / seconds[commit]
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ratio, "x-time")
	if ratio > maxRatio {
		b.Errorf("the tests used %.3g times the CPU time of those of %s; the limit is %g", ratio, commit, maxRatio)
	}
}

// timeTestsOfFreshClone returns the CPU time in seconds of `go test ./...` in a new clone of
// revision. Other modules are compiled beforehand. The build cache has nothing for the clone's own
// packages, because its key includes their directory.
func timeTestsOfFreshClone(b *testing.B, revision string) float64 {
	b.Helper()
	dir := b.TempDir()
	run := func(dir string, arguments ...string) string {
		process := exec.Command(arguments[0], arguments[1:]...)
		process.Dir = dir
		output, err := process.Output()
		if err != nil {
			b.Fatalf("%s: %v: %v", revision, arguments, err)
		}
		return string(output)
	}
	run("../../..", "git", "clone", "--quiet", ".", dir)
	run(dir, "git", "checkout", "--quiet", revision)
	dependencies := run(dir, "go", "list", "-test", "-deps", "-f", "{{if or .Standard (not .Module.Main)}}{{.ImportPath}}{{end}}", "./...")
	run(dir, slices.Concat([]string{"go", "build"}, strings.Fields(dependencies))...)

	tests := exec.Command("go", "test", "./...")
	tests.Dir = dir
	output, err := tests.CombinedOutput()
	failed := failedTestPattern.FindAllString(string(output), -1)
	// Some tests of older commits depend on the machine. A failure can only make them cheaper.
	if err != nil && (revision == "HEAD" || len(failed) == 0) {
		b.Fatalf("%s: %v: %s", revision, err, output)
	}
	seconds := (tests.ProcessState.UserTime() + tests.ProcessState.SystemTime()).Seconds()
	b.Logf("%s: %.0f s %s", revision, seconds, strings.Join(failed, " "))
	return seconds
}

var failedTestPattern = regexp.MustCompile(`(?m)^--- FAIL: \S+`)
