//go:build live && unix

package livecluster

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// installBinary returns the path of a Restate binary in the user's cache directory, after extracting
// it from its npm package. If that fails, it calls skipMissing. The binary appears atomically, so
// parallel tests never run one that is partly written.
func installBinary(t testing.TB, name, version string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		skipMissing(t, "no place to keep %s: %v", name, err)
	}
	dir := filepath.Join(cache, "restate-lint", name+"-"+version)
	file := filepath.Join(dir, name)
	if _, err := os.Stat(file); err == nil {
		return file
	}
	prefix := filepath.Join(dir, "install-"+rand.Text())
	defer os.RemoveAll(prefix)
	// Some releases exist only as the package of each platform.
	platformPackage := fmt.Sprintf("%s-%s-%s", name, runtime.GOOS, strings.Replace(runtime.GOARCH, "amd64", "x64", 1))
	npm := exec.Command("npm", "install", "--prefix", prefix, "--ignore-scripts", "--no-save", "--no-audit", "--no-fund",
		fmt.Sprintf("@restatedev/%s@%s", platformPackage, version))
	if output, err := npm.CombinedOutput(); err != nil {
		skipMissing(t, "%s %s cannot be installed: %v\n%s", name, version, err, output)
	}
	if err := os.Rename(filepath.Join(prefix, "node_modules", "@restatedev", platformPackage, "bin", name), file); err != nil {
		skipMissing(t, "%s %s has no program for this system: %v", name, version, err)
	}
	return file
}

// skipMissing ends a test for which the machine lacks a program or a privilege. The test is skipped,
// unless REQUIRE_TOOLS is set, as it is in the workflows: then it fails.
func skipMissing(t testing.TB, format string, arguments ...any) {
	t.Helper()
	if os.Getenv("REQUIRE_TOOLS") != "" {
		t.Errorf(format, arguments...) // in an attempt, Fatalf would only mean "not run"
		t.FailNow()
	}
	t.Skipf(format, arguments...)
}

func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers: not with -short")
	}
}
