// Package exhaustive divides the tests between the two test commands.
//
// `go test ./...` is for a developer who waits. It runs the expensive properties on a fixed sample
// of their inputs, and skips the tests that build the program again, run other tools or need huge
// inputs. With EXHAUSTIVE=1 in the environment, as in .ci/run, every test runs on all of its inputs.
package exhaustive

import (
	"flag"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The expensive tests allocate much and keep little. Fewer garbage collections save a sixth of
// their time. Benchmarks keep the default, because they measure what users get.
func init() {
	isBenchFlag := func(argument string) bool { return strings.HasPrefix(argument, "-test.bench") }
	if os.Getenv("GOGC") == "" && !Enabled() && !slices.ContainsFunc(os.Args, isBenchFlag) {
		debug.SetGCPercent(800)
	}
}

// Enabled reports whether all tests run on all of their inputs.
func Enabled() bool { return os.Getenv("EXHAUSTIVE") == "1" }

// EnabledOrUpdating reports whether Enabled is true or the test binary was given -update. A test
// with a golden file must run in both cases, or -update would leave its file outdated.
func EnabledOrUpdating() bool {
	update := flag.Lookup("update")
	return Enabled() || update != nil && update.Value.String() == "true"
}

// OnlyOrUpdating is like Only, for a test with a golden file. See EnabledOrUpdating.
func OnlyOrUpdating(t testing.TB, cost string) {
	t.Helper()
	if !EnabledOrUpdating() {
		Only(t, cost)
	}
}

// Only skips the test unless Enabled. cost says what the test does that makes it slow, as in
// "builds the program".
func Only(t testing.TB, cost string) {
	t.Helper()
	if !Enabled() {
		t.Skip("set EXHAUSTIVE=1 to run this test, which " + cost)
	}
}

// Choose returns full if Enabled, and otherwise quick.
func Choose[T any](quick, full T) T {
	if Enabled() {
		return full
	}
	return quick
}

// Sample returns inputs if Enabled, and otherwise every nth input, beginning with the first.
func Sample[T any](inputs []T, n int) (sample []T) {
	for i := 0; i < len(inputs); i += Choose(n, 1) {
		sample = append(sample, inputs[i])
	}
	return sample
}

// LimitChecks makes rapid.Check generate only n cases until the end of the test, unless Enabled or
// the number of cases was set by the user. The test must not be parallel.
func LimitChecks(t *testing.T, n int) {
	t.Helper()
	checks := flag.Lookup("rapid.checks")
	if Enabled() || checks == nil || checks.Value.String() != checks.DefValue || os.Getenv("RAPID_CHECKS") != "" {
		return
	}
	set := func(value string) {
		if err := checks.Value.Set(value); err != nil {
			t.Fatal(err)
		}
	}
	set(strconv.Itoa(n))
	t.Cleanup(func() { set(checks.DefValue) })
}
