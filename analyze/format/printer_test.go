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
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testresult"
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
	schema := testoutput.LoadSchema(t, "schema.json")
	for _, run := range []*checkRun{
		newReport("1.2.3"), newReport("1.2.3", testresult.Small(t)), newReport("1.2.3", all...), failing,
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
		testoutput.AssertValidJSON(t, schema, got.Bytes())
	}
}

// A panic while printing one result must not corrupt the rest of the report.
func TestPrinter_ReportIsWellFormedAfterPanic(t *testing.T) {
	good, bad := testresult.Small(t), testresult.Small(t)
	testresult.AddFindings(good, testresult.Finding(good, 0, 0))
	testresult.AddFindings(bad, testresult.Finding(bad, 0, 0), testresult.Finding(bad, 1, 0))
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
