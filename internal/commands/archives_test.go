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

// An archive of any format gives a byte-identical report to a directory with the same name.
func TestCheck_ArchiveGivesSameReportAsDirectory(t *testing.T) {
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	for i, found := range captures {
		capture := found.Path
		code, want, wantStderr := runCLI(t, nil, "check", capture, "--format", "json")
		// the archives are outside any git repository
		want = regexp.MustCompile(`(?m)^ *"path": .*\n`).ReplaceAllString(want, "")
		dir := t.TempDir()
		form := []string{".tar", ".tar.gz", ".tar.zst", ".zip"}[i%4]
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
			t.Errorf("%s: the report does not name the archive", capture)
		}
		got = strings.Replace(got, inArchive, "", 1)
		if got != want || gotCode != code || gotStderr != wantStderr {
			t.Errorf("%s: in %s: exit code %d, want %d\n%s\n%s", capture, form, gotCode, code, gotStderr, firstDifference(got, want))
		}
		if after, err := os.Stat(archive); err != nil || after.ModTime() != before.ModTime() || after.Size() != before.Size() {
			t.Errorf("%s was changed", archive)
		}
		text, err := os.ReadFile(archive)
		if err != nil {
			t.Fatal(err)
		}
		_, got, _ = runCLI(t, bytes.NewReader(text), "check", "-", "--format", "json")
		if got = strings.Replace(got, `"name": "stdin"`, fmt.Sprintf(`"name": %q`, filepath.Base(capture)), 1); got != want {
			t.Errorf("%s: on standard input: %s", capture, firstDifference(got, want))
		}
	}
	if len(captures) < 20 {
		t.Errorf("only %d captures were packed", len(captures))
	}
}

func firstDifference(got, want string) string {
	lines, wanted := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(lines), len(wanted)) {
		if lines[i] != wanted[i] {
			return fmt.Sprintf("line %d is %s, want %s", i+1, lines[i], wanted[i])
		}
	}
	return fmt.Sprintf("%d lines, want %d", len(lines), len(wanted))
}
