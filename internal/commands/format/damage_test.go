package format_test

import (
	"bytes"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/sweep"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// checkWithAllRules returns the result for s, prepared for all formats.
func checkWithAllRules(t *testing.T, s *evidence.Capture) *diagnosis.Result {
	t.Helper()
	result := diagnosis.Check(s, rules.All(), analyze.Options{})
	if err := format.Prepare(result, format.Formats()...); err != nil {
		t.Fatal(err)
	}
	return result
}

// realCaptureFiles returns an editable copy of the files of each real capture, by its path.
func realCaptureFiles(t *testing.T) map[string]fstest.MapFS {
	t.Helper()
	all := make(map[string]fstest.MapFS)
	add := func(capture string, files fs.FS) {
		all[capture] = make(fstest.MapFS)
		err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				all[capture][name] = &fstest.MapFile{Data: must(fs.ReadFile(files, name))}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, capture := range must(load.Find(capturesDir + "...")) {
		add(capturesDir+capture.Name, capture.FS)
	}
	for _, sample := range must(filepath.Glob(healthSamples)) {
		add(sample, must(txtar.FS(must(txtar.ParseFile(sample)))))
	}
	return all
}

// damagePatternByFormat holds, for each report format, a regular expression that the report of a
// damaged capture must match.
var damagePatternByFormat = map[string]*regexp.Regexp{
	"text":       regexp.MustCompile(`(?i)could\s+not\s+be\s+read`),
	"json":       regexp.MustCompile(`"damaged": true|"failures": \[`),
	"ndjson":     regexp.MustCompile(`"kind":"unreadable".*"severity":"error"`),
	"sarif":      regexp.MustCompile(`(?s)"executionSuccessful": false.*"ruleId": "(unreadable|not-checked)"`),
	"line":       regexp.MustCompile(`(?m): error: .*\[(unreadable|not.checked)\]$`),
	"junit":      regexp.MustCompile(`<error type="(unreadable|not checked)"`),
	"github":     regexp.MustCompile(`(?m)^::error .*title=(unreadable|not checked)`),
	"gitlab":     regexp.MustCompile(`(?s)"check_name": "(unreadable|not-checked)",.{0,150}"severity": "blocker"`),
	"prometheus": regexp.MustCompile(`(?m)^restate_lint_complete.* 0$`),
	"markdown":   regexp.MustCompile(`(?i)could not be read|not checked at all`),
	"html":       regexp.MustCompile(`(?i)could not be (read|checked)`),
}

// Truncating, emptying or corrupting a document of a failing capture must not make the check pass:
// every format has to report the damage.
func TestFormats_ReportDamagedDocument(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs on many inputs")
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
	captures := realCaptureFiles(t)
	for _, capture := range sweep.Every(4, slices.Sorted(maps.Keys(captures))) {
		files := captures[capture]
		names := slices.Sorted(maps.Keys(files))
		check := func() *diagnosis.Result { return checkWithAllRules(t, must(load.ReadFS("capture", files, names...))) }
		if whole := check(); whole.Verdict.Severity != lint.Error || whole.Coverage.Unchecked != nil {
			continue
		}
		for _, name := range names {
			whole := files[name]
			// a tiny file, such as an empty list, loses no data when truncated
			if path.Ext(name) != ".json" || len(whole.Data) < 10 {
				continue
			}
			if seen++; seen%5 != 0 { // every fifth file covers all kinds and keeps the test fast
				continue
			}
			tried++
			files[name] = &fstest.MapFile{Data: damages[tried%len(damages)](whole.Data)}
			result := check()
			if unchecked := result.Coverage.Unchecked; unchecked == nil || unchecked.Cause != outcome.Unreadable {
				t.Errorf("%s with a damaged %s: Unchecked = %+v, want it unreadable", capture, name, unchecked)
			}
			run := newReport("1", result)
			for _, f := range format.Formats() {
				if report := renderReport(t, f, run); !damagePatternByFormat[f.Name].Match(report) {
					t.Errorf("%s: %s does not report the damage in %s:\n%.3000s", capture, f.Name, name, report)
				}
			}
			files[name] = whole
		}
	}
	if want := sweep.Size(15, 100); tried < want {
		t.Errorf("%d documents were tried, want at least %d", tried, want)
	}
}
