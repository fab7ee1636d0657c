package commands

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
)

func TestTimeline_UnreadableExportIsAGap(t *testing.T) {
	_, removed, _ := readExports(t)
	dir := t.TempDir()
	truncated := twoDocuments{nodesFile: removed[nodesFile], logsFile: removed[logsFile][:400]}
	for i, export := range []twoDocuments{removed, truncated, {nodesFile: "", logsFile: ""}} {
		export.writeTo(t, filepath.Join(dir, fmt.Sprint("prod-2027-01-0", i+1)))
	}
	code, out, _ := runBuffered([]string{"timeline", "--format", "json", dir})
	testoutput.AssertValidJSON(t, testoutput.LoadSchema(t, "timeline.schema.json"), []byte(out))
	if code != 3 {
		t.Errorf("timeline exits with %d, want 3", code)
	}
	if got := gjson.Get(out, "errors.0.ending").Str; got != "ongoing" {
		t.Errorf("timeline gives the error the ending %q, want ongoing", got)
	}
	if got := gjson.Get(out, "gaps.#.count").Raw; got != "[2]" {
		t.Errorf("timeline reports gaps of %s exports, want [2]", got)
	}
}

func TestTimeline_StoresAndFullCapturesMatchSchema(t *testing.T) {
	schema := testoutput.LoadSchema(t, "timeline.schema.json")
	for _, path := range []string{
		testpath.Captures("stores"),
		testpath.Captures("exports/faults-1.8.1"),
		testpath.Module("snapshots/internal/etcd/testdata/capture"),
	} {
		out := mustExit(t, "timeline --format json "+path, 0)
		for _, report := range gjson.Get(out, "..@this").Array() {
			testoutput.AssertValidJSON(t, schema, []byte(report.Raw))
		}
	}
}

func TestTimeline_PageDrawsThePeriodAtRisk(t *testing.T) {
	page := mustExit(t, "timeline --format html "+testpath.Captures("history/early-removal.tar.gz"), 0)
	// Of 120 s, the error began at 48 s, was last seen at 87 s, and was gone at 98 s.
	for _, want := range []string{
		`<rect class="at-risk" x="(39|40)\.\d+%" width="32\.`,
		`<rect class="possible" x="(39|40)\.\d+%" width="41\.`,
		`<time>10:16:20 to 10:16:31</time><span>restate-3 \(N4\) error ended`,
	} {
		if !regexp.MustCompile(want).MatchString(page) {
			t.Errorf("the page of timeline has no match of %s", want)
		}
	}
}

func TestCheck_DatedSeriesJoinsEqualNeighbours(t *testing.T) {
	healthy, removed, other := readExports(t)
	t.Chdir(t.TempDir())
	unreadable := twoDocuments{nodesFile: "", logsFile: ""}
	for i, export := range []twoDocuments{healthy, healthy, removed, removed, unreadable, other, healthy, healthy} {
		export.writeTo(t, fmt.Sprint("exports/prod-2026-12-0", i+1))
	}
	want := []string{
		"prod-2026-12-01 to 2026-12-02 (2)", "prod-2026-12-03 to 2026-12-04 (2)", "prod-2026-12-05",
		"prod-2026-12-06 (another cluster)", "prod-2026-12-07 to 2026-12-08 (2, newest, older metadata)",
	}
	for name, test := range map[string]struct{ flags, rowPattern string }{
		"text":               {"", `(?m)^  (prod.*?)  `},
		"text beside a file": {"-o fleet.html", `(?m)^  (prod.*?)  `},
		"HTML":               {"--format html", `<tr><td>(?:<a [^>]*>)?(prod[^<]*)`},
	} {
		t.Run(name, func(t *testing.T) {
			out := mustExit(t, "check "+test.flags+" exports/...", 3)
			var got []string
			for _, match := range regexp.MustCompile(test.rowPattern).FindAllStringSubmatch(out, -1) {
				got = append(got, match[1])
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("rows of check mismatch (-want +got):\n%s", diff)
			}
			for _, part := range []string{"2 failed, 5 passed, 1 not checked", "not checked: ", "restate-lint timeline"} {
				if !strings.Contains(out, part) {
					t.Errorf("the output of check lacks %q:\n%s", part, out)
				}
			}
		})
	}
}
