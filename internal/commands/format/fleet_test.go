package format_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testresult"
	"restate-lint/snapshots/text"
)

func TestFleetTable_OmitsOnlyCapturesThatPassed(t *testing.T) {
	outcomes := []outcome.Outcome{outcome.Pass(), outcome.Fail("x"), outcome.Unchecked(outcome.Inconclusive, "y")}
	healthy := testresult.Small(t)
	var fleet []*diagnosis.Result
	for i := range 180 {
		r := *healthy
		r.Name = text.Untrusted(fmt.Sprintf("c%03d", i))
		r.Outcome = outcomes[i%3]
		fleet = append(fleet, &r)
	}
	table := string(testresult.Text(t, page.Options{MultipleCaptures: true}, fleet...))
	all := string(testresult.Text(t, page.Options{MultipleCaptures: true, ShowAll: true}, fleet...))
	for _, r := range fleet {
		row := "\n  " + r.Name.String()
		if got, want := strings.Contains(table, row), r.Outcome.State != outcome.Passed; got != want {
			t.Errorf("the table has a row for %s (%v): %t, want %t", r.Name, r.Outcome, got, want)
		}
		if !strings.Contains(all, row) {
			t.Errorf("with ShowAll, the table lacks a row for %s (%v)", r.Name, r.Outcome)
		}
	}
	for _, want := range []string{
		"… and 60 more that passed\n",
		"60 failed, 60 passed, 60 not checked (c002, c005, c008, c011, c014 and 55 more).",
	} {
		if !strings.Contains(table, want) {
			t.Errorf("want %q in the table:\n%s", want, table)
		}
	}
}

func TestFleetTable_WrapsCauseWithoutCuttingIt(t *testing.T) {
	r := testresult.Small(t)
	r.Outcome = outcome.Fail(strings.Repeat("several words ", 15) + "end")
	for _, width := range []int{40, 80, 160} {
		table := string(testresult.Text(t, page.Options{MultipleCaptures: true, Width: width}, r))
		if !strings.Contains(strings.Join(strings.Fields(table), " "), r.Outcome.Reason) {
			t.Errorf("the cause is not whole in %d columns:\n%s", width, table)
		}
		for line := range strings.SplitSeq(table, "\n") {
			if page.DisplayWidth(line) > width {
				t.Errorf("%q exceeds %d columns", line, width)
			}
		}
	}
}

func TestPrinter_WritesEachResultAtOnce(t *testing.T) {
	for _, f := range format.Formats() {
		if !slices.Contains([]string{"ndjson", "json", "junit"}, f.Name) {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			var out strings.Builder
			if err := f.NewPrinter(&out, format.Options{}).Result(testresult.Small(t)); err != nil {
				t.Fatal(err)
			}
			if want := `"small"`; !strings.Contains(out.String(), want) {
				t.Errorf("Result() wrote %q, want %s in it", &out, want)
			}
		})
	}
}

func TestFleetTable_AlwaysShowsTheNewestOfASeries(t *testing.T) {
	outcomes := []outcome.Outcome{outcome.Fail("x"), outcome.Pass()}
	healthy := testresult.Small(t)
	var series []*diagnosis.Result
	for i := range 60 {
		r := *healthy
		r.Name = text.Untrusted(fmt.Sprintf("prod-20261230T10%02d", i))
		r.Outcome = outcomes[i%2]
		series = append(series, &r)
	}
	table := string(testresult.Text(t, page.Options{MultipleCaptures: true}, series...))
	for _, want := range []string{"T1059 (newest)", "4 more that passed"} {
		if !strings.Contains(table, want) {
			t.Errorf("want %q in the table:\n%s", want, table)
		}
	}
}

func TestFleetTable_CountsNoErrorsOfUncheckedCapture(t *testing.T) {
	for want, result := range map[string]outcome.Outcome{"0": outcome.Pass(), "-": outcome.Unchecked(outcome.Inconclusive, "y")} {
		r := testresult.Small(t)
		r.Problems, r.Outcome = nil, result
		_, table, _ := strings.Cut(string(testresult.Text(t, page.Options{MultipleCaptures: true}, r)), "  CAPTURE")
		lines := strings.Split("  CAPTURE"+table, "\n")
		if got := strings.Fields(lines[1][strings.Index(lines[0], "ERRORS"):])[0]; got != want {
			t.Errorf("the errors of a capture with the outcome %v are %q, want %q", result, got, want)
		}
	}
}
