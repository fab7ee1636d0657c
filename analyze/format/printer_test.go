package format_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/format"
	"restate-lint/analyze/report"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// For reports without unsafe characters, EncodeJSON must produce the same bytes as encoding/json.
func TestEncodeJSON_MatchesStandardEncoder(t *testing.T) {
	found, err := load.Find(filepath.FromSlash(capturesDir + "..."))
	if err != nil {
		t.Fatal(err)
	}
	var all []*diagnosis.Result
	for _, capture := range found {
		s, err := load.Read(capture)
		if err != nil {
			t.Fatal(err)
		}
		r := invariant.Check(t, s, rules.All(), analyze.Options{})
		if err := format.Prepare(r, format.Formats()...); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	failing := newReport("1.2.3", all[0])
	failing.Failures = []analyze.CaptureFailure{{Capture: "a", Reason: "b"}, {Capture: "c", Reason: "d", Crashed: true}}
	schema := loadSchema(t, "schema.json")
	for _, run := range []*checkRun{
		newReport("1.2.3"), newReport("1.2.3", smallResult(t)), newReport("1.2.3", all...), failing,
	} {
		var want, got bytes.Buffer
		encoder := json.NewEncoder(&want)
		encoder.SetEscapeHTML(false)
		encoder.SetIndent("", "  ")
		var read format.Report
		if err := errors.Join(writeJSON(&got, run), json.Unmarshal(got.Bytes(), &read), encoder.Encode(&read)); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("%d captures: got\n%.3000s", len(run.Captures), got.Bytes())
		}
		assertValidJSON(t, schema, got.Bytes())
	}
}

// A panic while printing one result must not corrupt the rest of the report.
func TestPrinter_ReportIsWellFormedAfterPanic(t *testing.T) {
	good, bad := smallResult(t), smallResult(t)
	addFindings(good, smallFinding(good, 0, 0))
	addFindings(bad, smallFinding(bad, 0, 0), smallFinding(bad, 1, 0))
	bad.Findings[1].Severity, bad.Problems[0].Severity = 99, 99
	input := newReport("1.2.3", good)
	for _, f := range format.Formats() {
		var out bytes.Buffer
		p := f.NewPrinter(&out, format.Options{Tool: input.Tool, Rules: documentedRules})
		func() {
			defer func() {
				if recover() == nil && f.Name != "junit" && f.Name != "gitlab" {
					t.Errorf("%s: there was no panic", f.Name)
				}
			}()
			_ = p.Result(bad)
		}()
		var total report.Tally
		total.Add(&good.Result)
		if err := errors.Join(p.Result(good), p.End(&total)); err != nil {
			t.Fatal(err)
		}
		assertWellFormed(t, f.Name, out.Bytes(), input)
	}
}
