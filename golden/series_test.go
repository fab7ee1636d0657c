package golden_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"restate-lint/golden"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/load"
)

// dailyReports returns one report for each day. A day lists steps of testcluster.History for log 0,
// each with its node, such as "edit@4". "delete" leaves segment 1 out of that export and all later
// ones, and "fail" leaves out the log metadata of that day.
func dailyReports(t *testing.T, days ...string) (reports []*golden.Golden) {
	t.Helper()
	m := testcluster.NewHistory()
	for i, day := range days {
		for step := range strings.SplitSeq(day, ", ") {
			if step, node, ok := strings.Cut(step, "@"); ok {
				id, _ := strconv.Atoi(node)
				m.Apply(step, id, 0)
			}
		}
		files := m.Export()
		if logs := files["bifrost_config.json"]; slices.Contains(days[:i+1], "delete") {
			logs.Data = regexp.MustCompile(`\[11,.*?"\}\],`).ReplaceAll(logs.Data, nil)
		} else if day == "fail" {
			logs.Data = []byte("null")
		}
		capture := load.CaptureRef{Name: fmt.Sprintf("prod-2026-01-%02d", i+1), FS: files}
		capture.Files = []string{"nodes_config.json", "bifrost_config.json"}
		reports = append(reports, golden.FromResult(&checkCapture(t, capture).Result))
	}
	return reports
}

// checkSeries compares the reports with store, and returns those that could be checked.
func checkSeries(t *testing.T, store golden.Store, reports []*golden.Golden) (checked []*golden.Comparison) {
	t.Helper()
	var lineages golden.Lineages
	for _, report := range reports {
		c := store.Compare(report, nil)
		if err := lineages.Add(c); err != nil {
			t.Fatal(err)
		}
		if c.CanAccept() {
			checked = append(checked, c)
		}
	}
	return checked
}

// The golden file is that of the first day, so it lacks what the second day adds. The last day must
// fail the filter OnlyNew, and need consent, if it alters that. Once accepted, every day matches.
func TestLineages_Decisions(t *testing.T) {
	const grow = "new segment@5, new segment@5"
	for name, test := range map[string]struct {
		days []string
		want string // a part of the reasons for consent, or empty if all days match
	}{
		"restarts, segments and trims":        {[]string{"", grow, "restart@4, reorder@4", "trim@4", grow}, ""},
		"edited":                              {[]string{"", grow, "trim@4, edit@4"}, "hidden error"},
		"edited after a quiet day":            {[]string{"", grow, "", "trim@4, edit@4"}, "hidden error"},
		"edited after a failed export":        {[]string{"", grow, "fail", "trim@4, edit@4"}, "hidden error"},
		"segment deleted":                     {[]string{"", grow, "delete"}, "deleted from the middle of log 0"},
		"generation fell to that of the file": {[]string{"reuse id@4", "restart@4", "reuse id@4"}, "hidden error"},
	} {
		t.Run(name, func(t *testing.T) {
			reports, store := dailyReports(t, test.days...), golden.Store{Dir: t.TempDir()}
			if err := store.Write(reports[0]); err != nil {
				t.Fatal(err)
			}
			filtered := checkSeries(t, store, reports)
			for i, c := range filtered {
				c.ApplyFilter(golden.OnlyNew)
				if want := test.want != "" && i == len(filtered)-1; (c.State == golden.Different) != want {
					t.Errorf("%s is %s, want a difference: %t", c.Capture, c.State, want)
				}
			}

			// Without any golden file, the first day is accepted in the same run.
			for _, store := range []golden.Store{store, {Dir: t.TempDir()}} {
				batch := store.NewBatch()
				var reasons []string
				for _, c := range checkSeries(t, store, reports) {
					d, err := batch.Rebase(c.Difference)
					if err != nil {
						t.Fatal(err)
					}
					batch.Add(d)
					reasons = append(reasons, d.ConsentReasons()...)
				}
				if got := strings.Join(reasons, "; "); !strings.Contains(got, test.want) || test.want == "" && got != "" {
					t.Errorf("ConsentReasons() = %q, want %q", got, test.want)
				}
				if _, err := batch.Write(); err != nil {
					t.Fatal(err)
				}
				for _, c := range checkSeries(t, store, reports) {
					if c.State != golden.Matching {
						t.Errorf("%s is %s after it was accepted, want it to match", c.Capture, c.State)
					}
				}
			}
		})
	}
}
