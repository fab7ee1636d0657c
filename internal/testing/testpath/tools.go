package testpath

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// RequireTool returns the path of the named Unix program. Testing this module requires only Go, so
// it skips the test if the program is missing. CI sets REQUIRE_TOOLS, which makes the test fail
// instead, so that none is skipped unnoticed. The workflow ci.yml must install every such program.
func RequireTool(t testing.TB, name string) string {
	t.Helper()
	if _, err := find(name); err != nil && isRequired() {
		t.Fatalf("REQUIRE_TOOLS is set, but %v", err)
	}
	return OptionalTool(t, name)
}

// OptionalTool returns the path of a Unix program that CI does not install. If the program is
// missing, it skips the test, even if REQUIRE_TOOLS is set.
func OptionalTool(t testing.TB, name string) string {
	t.Helper()
	path, err := find(name)
	if err != nil {
		t.Skip(err)
	}
	return path
}

// ScriptCondition evaluates the testscript condition [tool:NAME], which holds if the program NAME
// is installed. It returns an error for any other condition, and for a missing program if
// REQUIRE_TOOLS is set.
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
