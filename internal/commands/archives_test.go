package commands_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// packArchive packs the path from into the archive name, whose extension selects the format. The
// directory becomes the archive's top-level folder, unless from ends in "/.". A plain .gz or .zst
// holds a single file.
func packArchive(name, from string) error {
	var text bytes.Buffer
	var out io.WriteCloser = nopWriteCloser{&text}
	inner := name
	switch ext := filepath.Ext(name); ext {
	case ".gz":
		out, inner = gzip.NewWriter(&text), strings.TrimSuffix(name, ext)
	case ".zst":
		w, err := zstd.NewWriter(&text)
		if err != nil {
			return err
		}
		out, inner = w, strings.TrimSuffix(name, ext)
	}
	var add func(name string, content []byte) error
	end := func() error { return nil }
	switch filepath.Ext(inner) {
	case ".tar":
		w := tar.NewWriter(out)
		add = func(name string, content []byte) error {
			err := w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: 0o600, Size: int64(len(content))})
			if err == nil {
				_, err = w.Write(content)
			}
			return err
		}
		end = w.Close
	case ".zip":
		w := zip.NewWriter(out)
		add = func(name string, content []byte) error {
			member, err := w.Create(name)
			if err == nil {
				_, err = member.Write(content)
			}
			return err
		}
		end = w.Close
	default:
		add = func(_ string, content []byte) error {
			_, err := out.Write(content)
			return err
		}
	}
	top := path.Base(filepath.ToSlash(from))
	err := filepath.WalkDir(from, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(from, file)
		if err != nil {
			return err
		}
		return add(path.Join(top, filepath.ToSlash(relative)), content)
	})
	if err != nil {
		return err
	}
	if err := end(); err != nil {
		return err
	}
	if err := out.Close(); err != nil {
		return err
	}
	return os.WriteFile(name, text.Bytes(), 0o600)
}

type nopWriteCloser struct{ io.Writer }

func (nopWriteCloser) Close() error { return nil }

func runCLI(t *testing.T, stdin io.Reader, arguments ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errOut bytes.Buffer
	code = commands.Run(arguments, commands.Environment{
		Stdin: stdin, Stdout: &out, Stderr: &errOut, Getenv: func(string) string { return "" },
	})
	return code, out.String(), errOut.String()
}

// readFile returns the content of the file whose path has the given elements, or fails the test.
func readFile(t *testing.T, elements ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// An archive of any format gives a byte-identical report to a directory with the same name.
func TestCheck_ArchiveGivesSameReportAsDirectory(t *testing.T) {
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	for i, found := range captures {
		capture, form := found.Path, []string{".tar", ".tar.gz", ".tar.zst", ".zip"}[i%4]
		t.Run(found.Name+form, func(t *testing.T) {
			wantCode, want, wantStderr := runCLI(t, nil, "check", capture, "--format", "json")
			// the archives are outside any git repository
			want = regexp.MustCompile(`(?m)^ *"path": .*\n`).ReplaceAllString(want, "")
			dir := t.TempDir()
			packed := filepath.Join(dir, "packed"+form)
			from := capture
			if i%3 == 0 {
				from += "/."
			}
			if err := packArchive(packed, from); err != nil {
				t.Fatal(err)
			}
			// no extension: the format must be detected from the content
			archive := filepath.Join(dir, filepath.Base(capture))
			if err := os.Rename(packed, archive); err != nil {
				t.Fatal(err)
			}
			before, err := os.Stat(archive)
			if err != nil {
				t.Fatal(err)
			}
			gotCode, got, gotStderr := runCLI(t, nil, "check", archive, "--format", "json")
			inArchive := fmt.Sprintf("      \"archive\": %q,\n", filepath.Base(capture))
			if !strings.Contains(got, inArchive) {
				t.Errorf("the report on the archive lacks the line %q", inArchive)
			}
			if got = strings.Replace(got, inArchive, "", 1); got != want {
				t.Errorf("check of the archive mismatch (-directory +archive):\n%s", cmp.Diff(want, got))
			}
			if gotCode != wantCode {
				t.Errorf("check of the archive exits with %d, want %d", gotCode, wantCode)
			}
			if gotStderr != wantStderr {
				t.Errorf("check of the archive prints the error %q, want %q", gotStderr, wantStderr)
			}
			after, err := os.Stat(archive)
			if err != nil {
				t.Fatal(err)
			}
			if !after.ModTime().Equal(before.ModTime()) {
				t.Errorf("check changed the time of the archive from %v to %v", before.ModTime(), after.ModTime())
			}
			if after.Size() != before.Size() {
				t.Errorf("check changed the size of the archive from %d to %d", before.Size(), after.Size())
			}

			_, got, _ = runCLI(t, strings.NewReader(readFile(t, archive)), "check", "-", "--format", "json")
			got = strings.Replace(got, `"name": "stdin"`, fmt.Sprintf(`"name": %q`, filepath.Base(capture)), 1)
			if got != want {
				t.Errorf("check of standard input mismatch (-directory +archive):\n%s", cmp.Diff(want, got))
			}
		})
	}
	if len(captures) < 20 {
		t.Errorf("%d captures were packed, want at least 20", len(captures))
	}
}
