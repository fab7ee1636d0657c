package commands_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
)

// elapsedTimePattern matches the run time at the end of a text report.
var elapsedTimePattern = regexp.MustCompile(` · ((below 1|[0-9]+) ms|[0-9.]+ s)\n`)

// Output must not depend on the order of arguments, the number of cores, the working directory, or
// whether paths are relative or absolute.
func TestRun_OutputIsDeterministic(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	captures, err := filepath.Abs(testpath.Captures("exports"))
	if err != nil {
		t.Fatal(err)
	}
	goldens, err := filepath.Abs(testpath.Module("golden/testdata"))
	if err != nil {
		t.Fatal(err)
	}
	fleet, err := os.Create(filepath.Join(t.TempDir(), "fleet.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	packed := gzip.NewWriter(fleet)
	archive := tar.NewWriter(packed)
	if err := errors.Join(archive.AddFS(os.DirFS(filepath.Join(captures, "removed-node-1.7.12"))), archive.Close(),
		packed.Close(), fleet.Close()); err != nil {
		t.Fatal(err)
	}
	inputs := []string{
		filepath.Join(fleet.Name(), "..."),
		filepath.Join(captures, "removed-node-1.7.12", "..."),
		filepath.Join(captures, "unknown-node-1.7.12", "b-tail-segment"),
		filepath.Join(captures, "healthy-3node-1.7.12"),
		filepath.Join(captures, "patched-faults-1.7.12", "..."),
	}
	run := func(command []string, inputs []string) (string, int) {
		code, stdout, _ := runCLI(t, strings.NewReader(""), slices.Concat(command, inputs)...)
		return elapsedTimePattern.ReplaceAllString(stdout, ""), code
	}
	files := t.TempDir()
	// checkAllFormats prints JSON to standard output and writes every other format to a file.
	checkAllFormats := []string{"check", "--format", "json", "--root", captures}
	var others []string
	for _, f := range format.Formats() {
		if f.Name != "json" {
			others = append(others, filepath.Join(files, f.Name))
			checkAllFormats = append(checkAllFormats, "--format", f.Name+"="+others[len(others)-1])
		}
	}
	runAllFormats := func(inputs []string) (string, int) {
		text, code := run(checkAllFormats, inputs)
		for _, file := range others {
			written, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			text += elapsedTimePattern.ReplaceAllString(string(written), "")
		}
		return text, code
	}
	directories := []string{captures, filepath.Join(captures, "removed-node-1.7.12"), t.TempDir()}
	for _, command := range [][]string{
		checkAllFormats,
		{"golden", "check", "--format", "json", "--dir", goldens, "--root", captures},
	} {
		t.Run(strings.Join(command[:2], " "), func(t *testing.T) {
			run := func(inputs []string) (string, int) { return run(command, inputs) }
			inputs := inputs
			if command[0] == "check" {
				run = runAllFormats
			} else {
				inputs = inputs[1:] // the archive lies outside the root
			}
			want, wantCode := run(inputs)
			if len(want) < 100 {
				t.Fatalf("the first run prints %q, want at least 100 bytes to compare", want)
			}
			random := property.Rand(2)
			for i := range 6 {
				// ".." does not follow a link back
				directory, err := filepath.EvalSymlinks(directories[i%len(directories)])
				if err != nil {
					t.Fatal(err)
				}
				t.Chdir(directory)
				defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1 + i%3))
				given := slices.Clone(inputs)
				random.Shuffle(len(given), func(i, k int) { given[i], given[k] = given[k], given[i] })
				if i%2 == 0 {
					for k, input := range given {
						if given[k], err = filepath.Rel(directory, input); err != nil {
							t.Fatal(err)
						}
					}
				}
				got, code := run(given)
				if code != wantCode {
					t.Errorf("in %s, the run on %q exits with %d, want %d", directory, given, code, wantCode)
				}
				if got != want {
					t.Errorf("in %s, output for %q mismatch (-want +got):\n%s", directory, given, cmp.Diff(want, got))
				}
			}
		})
	}
}
