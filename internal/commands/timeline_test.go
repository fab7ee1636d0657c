package commands

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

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

func TestTimeline_UntilIncludesWholeDay(t *testing.T) {
	history := testpath.Module("snapshots/examples/history")
	for day, hasError := range map[string]bool{"2026-12-29": false, "2026-12-30": true} {
		t.Run(day, func(t *testing.T) {
			_, out, _ := runBuffered([]string{"timeline", "--since", day, "--until", day, history})
			if got := strings.Contains(out, "nodeset-removed-node"); got != hasError {
				t.Errorf("timeline reports nodeset-removed-node: %t, want %t\n%s", got, hasError, out)
			}
		})
	}
}
