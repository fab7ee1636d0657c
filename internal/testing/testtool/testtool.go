package testtool

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// Require returns the path of the Unix program name. Without the program, it skips the test, or
// fails it if REQUIRE_TOOLS is set. The workflow ci.yml must install every such program.
func Require(t testing.TB, name string) string {
	t.Helper()
	if _, err := find(name); err != nil && isRequired() {
		t.Fatalf("REQUIRE_TOOLS is set, but %v", err)
	}
	return Optional(t, name)
}

// Optional is like Require for a program that CI does not install: it never fails the test.
func Optional(t testing.TB, name string) string {
	t.Helper()
	path, err := find(name)
	if err != nil {
		t.Skip(err)
	}
	return path
}

// ScriptCondition evaluates the testscript condition [tool:NAME], which holds if the program NAME
// is installed. It returns an error for any other condition, and where Require would fail.
func ScriptCondition(condition string) (bool, error) {
	name, ok := strings.CutPrefix(condition, "tool:")
	if !ok {
		return false, fmt.Errorf("unknown condition %q", condition)
	}
	_, err := find(name)
	if err != nil && isRequired() {
		return false, fmt.Errorf("REQUIRE_TOOLS is set, but %w", err)
	}
	return err == nil, nil
}

func isRequired() bool { return os.Getenv("REQUIRE_TOOLS") != "" }

// find returns the path of the program name, or the reason why tests cannot use it.
func find(name string) (string, error) {
	// Windows has other programs with the same names, such as find, timeout and the bash of WSL.
	if runtime.GOOS == "windows" {
		return "", fmt.Errorf("the test needs the %s of a Unix system", name)
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%s is not installed", name)
	}
	return path, nil
}
