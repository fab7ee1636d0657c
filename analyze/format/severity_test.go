package format_test

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// severityReaders report, for each format, whether a report gives f the severity that it had when the
// check returned. f is the first cause of a problem.
var severityReaders = map[string]func(report string, f *lint.Finding) bool{
	"json":       valueIs(`captures.0.findings.#(fingerprint==%q).severity`),
	"ndjson":     valueIs(`..#(fingerprint==%q).severity`),
	"sarif":      valueIs(`runs.0.results.#(properties.fingerprint==%q).level`),
	"text":       matches(`(?m)^%s\[%s\]`),
	"markdown":   matches(`%s\\?\[%s\\?\]`),
	"line":       matches(`(?m): %s: .*\[%s\]$`),
	"github":     matches(`(?m)^::%s .*title=%s::`),
	"junit":      matches(`name="%[2]s"[^>]*>\s*<failure type="%[1]s"`),
	"html":       matches(`data-severity="%s"(?s:.*?)<p class="source">%s`),
	"prometheus": matches(`rule="%[2]s",level="%[1]s"\} [1-9]`),
	"gitlab": func(report string, f *lint.Finding) bool {
		got := gjson.Get(report, fmt.Sprintf(`#(check_name==%q).severity`, f.Rule)).Str
		return got != "" && (got == "blocker" || got == "critical") == (f.Severity == lint.Error)
	},
}

func valueIs(path string) func(string, *lint.Finding) bool {
	return func(report string, f *lint.Finding) bool {
		return gjson.Get(report, fmt.Sprintf(path, f.Fingerprint)).Str == f.Severity.String()
	}
}

func matches(pattern string) func(string, *lint.Finding) bool {
	return func(report string, f *lint.Finding) bool {
		return regexp.MustCompile(fmt.Sprintf(pattern, f.Severity, f.Rule)).MatchString(report)
	}
}

func TestSeverity_IsTheSameInEveryOutput(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	raised := 0
	for _, set := range testcapture.RealSets(t) {
		for _, capture := range set.Find(t) {
			s, err := load.Read(capture)
			if err != nil {
				continue
			}
			r := diagnosis.Check(s, rules.All(), analyze.Options{})
			var causes []lint.Finding // copies, which a printer cannot change
			for _, p := range r.Problems {
				if cause := *p.Causes[0]; cause.Severity != p.Severity {
					t.Errorf("%s: %s is less severe than its effects", capture.Name, cause.Fingerprint)
				} else if cause.Severity > lint.Note {
					causes = append(causes, cause)
				}
				if len(p.Effects) > 0 && p.Severity > rules.Find(p.Rule()).Severity {
					raised++
				}
			}
			if len(causes) > 0 {
				checkComparedSeverities(t, r, causes)
				checkPrintedSeverities(t, r, causes)
			}
		}
	}
	if raised == 0 {
		t.Error("no effect raised the severity of its cause")
	}
}

func checkComparedSeverities(t *testing.T, r *diagnosis.Result, causes []lint.Finding) {
	t.Helper()
	states := map[string]*statediff.State{"diff": statediff.StateOf(&r.Result)}
	if r.InputOutcome().IsComplete() { // otherwise no golden file is written
		stored, err := golden.Decode(golden.FromResult(&r.Result).Encode())
		if err != nil {
			t.Fatal(err)
		}
		states["golden file"] = stored.State
	}
	causes = lists.Filter(causes, func(f lint.Finding) bool { return !f.IsTransient })
	for name, state := range states {
		changes := statediff.Compare(new(statediff.State), state).Findings
		for _, f := range causes {
			identity, _, _ := strings.Cut(f.Fingerprint, "#")
			if !slices.ContainsFunc(changes, func(c statediff.FindingChange) bool {
				if !f.Affected.IsZero() && !c.Affected.Intersect(f.Affected).IsZero() {
					return c.Identity() == identity && c.Affected.Intersect(f.Affected).Worst().Severity == f.Severity
				}
				return c.Fingerprint == f.Fingerprint && c.Severity == f.Severity
			}) {
				t.Errorf("%s: the %s does not have %s as %v", r.Name, name, f.Fingerprint, f.Severity)
			}
		}
	}
}

func checkPrintedSeverities(t *testing.T, r *diagnosis.Result, causes []lint.Finding) {
	t.Helper()
	if err := format.Prepare(r, format.Formats()...); err != nil {
		t.Fatal(err)
	}
	options := format.Options{Text: page.Options{ShowAll: true}}
	r.Decide(diagnosis.Criteria{Criteria: analyze.Criteria{FailOn: lint.Warning}})
	for _, output := range format.Formats() {
		var out bytes.Buffer
		printer := output.NewPrinter(&out, options)
		if err := errors.Join(printer.Result(r), printer.End(new(report.Tally))); err != nil {
			t.Fatal(err)
		}
		printed := out.String()
		for _, f := range causes {
			if !severityReaders[output.Name](printed, &f) {
				t.Errorf("%s: the format %s does not have %s as %v", r.Name, output.Name, f.Fingerprint, f.Severity)
			}
		}
	}
}
