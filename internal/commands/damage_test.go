package commands

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/format"
	"restate-lint/snapshots/load"
)

// failingCaptures copies each test capture on which check exits with 1 into its own temporary
// directory, and returns the directories.
func failingCaptures(t *testing.T) (dirs []string) {
	t.Helper()
	var all []fs.FS
	captures, err := load.Find("../../snapshots/testdata/captures/...")
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range captures {
		all = append(all, capture.FS)
	}
	samples, err := filepath.Glob("../../analyze/health/testdata/*/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, sample := range samples {
		archive, err := txtar.ParseFile(sample)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, files)
	}
	for _, files := range all {
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		if code, _, _ := runBuffered([]string{"check", "--quiet", dir}); code == int(exitFindings) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// damagePatternByFormat holds, for each report format, a regular expression that the report of a
// damaged capture must match.
var damagePatternByFormat = map[string]string{
	"text":       `(?i)could not be read`,
	"json":       `"damaged": true|"failures": \[`,
	"ndjson":     `"kind":"unreadable".*"severity":"error"`,
	"sarif":      `(?s)"executionSuccessful": false.*"ruleId": "(unreadable|not-checked)"`,
	"junit":      `<error type="(unreadable|not checked)"`,
	"github":     `(?m)^::error .*title=(unreadable|not checked)`,
	"gitlab":     `(?s)"check_name": "(unreadable|not-checked)",.{0,150}"severity": "blocker"`,
	"prometheus": `(?m)^restate_lint_complete.* 0$`,
	"markdown":   `(?i)could not be read|not checked at all`,
	"html":       `(?i)could not be (read|checked)`,
}

// Truncating, emptying or corrupting a document of a failing capture must not make the check pass:
// every format has to report the damage.
func TestCheck_ReportsDamagedDocumentInEveryFormat(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	reports, command := t.TempDir(), []string{"check"}
	for _, name := range formatNames(format.Formats()) {
		command = append(command, "--format", name+"="+filepath.Join(reports, name))
	}
	damages := []func([]byte) []byte{
		func(whole []byte) []byte { return whole[:len(whole)*2/3] },
		func([]byte) []byte { return nil },
		func(whole []byte) []byte { return bytes.Repeat([]byte("\x93garbled"), len(whole)/8+1) },
		func(whole []byte) []byte {
			return slices.Concat(whole[:len(whole)/2], []byte("\x00\"\x00"), whole[len(whole)/2:])
		},
	}
	seen, tried := 0, 0
	for _, dir := range failingCaptures(t) {
		err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || path.Ext(name) != ".json" {
				return err
			}
			file := filepath.Join(dir, name)
			whole, err := os.ReadFile(file)
			// a tiny file, such as an empty list, loses no data when truncated
			if err != nil || len(whole) < 10 {
				return err
			}
			if seen++; seen%5 != 0 { // every fifth file covers all kinds and keeps the test fast
				return nil
			}
			tried++
			if err := os.WriteFile(file, damages[tried%len(damages)](whole), 0o600); err != nil {
				return err
			}
			if code, out, _ := runBuffered(append(command, dir)); code != int(exitUnreadable) {
				t.Errorf("exit code %d without a part of %s\n%s", code, file, out)
			}
			for _, name := range formatNames(format.Formats()) {
				report, err := os.ReadFile(filepath.Join(reports, name))
				if err != nil || !regexp.MustCompile(damagePatternByFormat[name]).Match(report) {
					t.Errorf("%s does not report the damage in %s: %v\n%.3000s", name, file, err, report)
				}
			}
			return os.WriteFile(file, whole, 0o600)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if tried < 100 {
		t.Errorf("only %d documents were tried", tried)
	}
}
