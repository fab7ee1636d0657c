package commands_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// The --names file of redact holds the original names, so only its owner may read it, even if the
// file already existed.
func TestRedact_NamesFileIsPrivate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no such permissions here")
	}
	names := filepath.Join(t.TempDir(), "names")
	if err := errors.Join(os.WriteFile(names, nil, 0o600), os.Chmod(names, 0o644)); err != nil {
		t.Fatal(err)
	}
	_, _, stderr := runCLI(t, nil, "redact", "--names", names, testpath.Captures("exports/healthy-3node-1.7.12"))
	info, err := os.Stat(names)
	if err != nil {
		t.Fatal(err)
	}
	if info.Size() == 0 {
		t.Errorf("redact left the file empty, want the names\n%s", stderr)
	}
	if got := info.Mode().Perm(); got != 0o600 {
		t.Errorf("redact left the file with the mode %#o, want 0600", got)
	}
}

// An output path that the user names may be a symlink to a file or a device; the program writes
// through it and never replaces it. If the program chooses the file name, it must not write through
// a symlink.
func TestRun_ReplacesOnlyRegularFiles(t *testing.T) {
	capture, err := filepath.Abs(testpath.Captures("exports/healthy-3node-1.7.12"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"redact --output=file.json", "redact --output=other --names=file.json",
		"check --format=json=file.json", "check --output=file.json", "golden check --output=file.json",
		"golden check --format=json --output=file.json",
		"golden accept --dir=.", "export --force --output=.",
	} {
		t.Run(line, func(t *testing.T) {
			t.Chdir(t.TempDir())
			files, named := []string{"file.json"}, strings.Contains(line, "file.json")
			if !named { // the program chooses the file name
				files = []string{"healthy-3node-1.7.12.golden.json", "healthy-3node-1.7.12.golden.new", "nodes_config.json"}
			}
			for _, target := range []string{"target", "nothing yet", os.DevNull} {
				for _, file := range files {
					_ = os.Remove(file)
					if err := os.Symlink(target, file); err != nil {
						t.Skip("links cannot be made here")
					}
				}
				if err := os.WriteFile("target", nil, 0o600); err != nil {
					t.Fatal(err)
				}
				code, _, stderr := runCLI(t, nil, append(strings.Fields(line), capture)...)
				if code == 2 {
					t.Fatalf("with a link to %s, the command exits with 2, want no usage error:\n%s", target, stderr)
				}
				info, err := os.Lstat(files[0])
				if err != nil {
					t.Fatalf("the link to %s was removed: %v", target, err)
				}
				if info.Mode().Type() != fs.ModeSymlink {
					t.Errorf("the link to %s now has the mode %v, want a link", target, info.Mode())
				}
				isWritten := readFile(t, "target") != ""
				if want := named && target == "target"; isWritten != want {
					t.Errorf("with a link to %s, the file target was written: %t, want %t\n%s",
						target, isWritten, want, stderr)
				}
			}
		})
	}
	info, err := os.Stat(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode().IsRegular() {
		t.Errorf("%s is now a regular file, want a device", os.DevNull)
	}
}
