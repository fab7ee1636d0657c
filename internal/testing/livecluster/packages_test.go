//go:build live && unix

package livecluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// installBinary returns the path of a Restate binary, after installing its npm package in the
// user's cache directory. It skips the test if that fails.
func installBinary(t testing.TB, name, version string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Skipf("no place to keep %s: %v", name, err)
	}
	processor := strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
	installed := filepath.Join(cache, "restate-lint", name+"-"+version)
	file := filepath.Join(installed, "node_modules", "@restatedev", fmt.Sprintf("%s-%s-%s", name, runtime.GOOS, processor), "bin", name)
	if _, err := os.Stat(file); err == nil {
		return file
	}
	npm := exec.Command("npm", "install", "--prefix", installed, "--ignore-scripts", "--no-save", "--no-audit", "--no-fund",
		fmt.Sprintf("@restatedev/%s@%s", name, version))
	if output, err := npm.CombinedOutput(); err != nil {
		t.Skipf("%s %s cannot be installed: %v\n%s", name, version, err, output)
	}
	if _, err := os.Stat(file); err != nil {
		t.Skipf("%s %s has no program for this system: %v", name, version, err)
	}
	return file
}

func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers: not with -short")
	}
}
