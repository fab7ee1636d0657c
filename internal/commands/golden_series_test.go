package commands

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
)

func TestGoldenCheck_PrintsEachChangeOfSeriesOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	history := testcluster.NewHistory()
	for i, step := range []string{"restart", "remove", "restart", "restart", "remove", "restart"} {
		history.Apply(step, 4+i/4, 0) // N4 leaves on the second day, and N5 on the fifth
		mustSucceed(t, os.CopyFS(fmt.Sprintf("captures/prod-2026-12-0%d", i+1), history.Export()))
		if i == 0 {
			mustExit(t, "golden accept", 0)
		}
	}
	for _, command := range []string{"golden check", "golden check --only new"} {
		t.Run(command, func(t *testing.T) {
			text := mustExit(t, command, 1)
			for _, phrase := range []string{
				"N4 was removed", "N5 was removed", "4 later captures differ", "6 captures: 1 matching, 5 different",
			} {
				if got := strings.Count(text, phrase); got != 1 {
					t.Errorf("the text has %q %d times, want once:\n%s", phrase, got, text)
				}
			}
			const last = `captures.5.findings.#(rule=="nodeset-removed-node")#|#`
			if got := gjson.Get(mustExit(t, command+" --format json", 1), last).Int(); got != 2 {
				t.Errorf("in JSON, the last capture has %d new findings about removed nodes, want 2", got)
			}
			if got := strings.Count(mustExit(t, command+" --format junit", 1), "<failure"); got != 5 {
				t.Errorf("JUnit has %d failures, want 5", got)
			}
		})
	}
}

// Captures are added in any order and spelling, and the oldest may be deleted.
func TestGoldenCheck_PassesAfterAcceptOfDatedCaptures(t *testing.T) {
	healthy, removed, other := readExports(t)
	property.Check(t, func(rt *rapid.T) {
		t.Chdir(t.TempDir())
		days := make(map[string]int)
		for range 3 {
			for range rapid.IntRange(1, 3).Draw(rt, "captures") {
				day := rapid.IntRange(28, 34).Draw(rt, "day")
				layout := rapid.SampledFrom([]string{time.DateOnly, "20060102"}).Draw(rt, "layout")
				dir := fmt.Sprint("captures/prod-", time.Date(2026, time.November, day, 0, 0, 0, 0, time.UTC).Format(layout))
				[]twoDocuments{healthy, removed, other}[rapid.IntRange(0, 2).Draw(rt, "export")].writeTo(rt, dir)
				days[dir] = day
			}
			oldestKept := slices.Max(slices.Collect(maps.Values(days))) - rapid.SampledFrom([]int{7, 2, 0}).Draw(rt, "retention")
			for dir, day := range days {
				if day < oldestKept && os.RemoveAll(dir) != nil {
					rt.Fatal("cannot delete", dir)
				}
			}
			mustExit(rt, "golden accept --allow-new-errors captures/... "+rapid.SampledFrom([]string{"", "--prune"}).Draw(rt, "flag"), 0)
			mustExit(rt, "golden check captures/...", 0)
		}
	})
}

func TestGoldenCheck_PassesAfterAcceptOfEarlierDatedCapture(t *testing.T) {
	healthy, removed, _ := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "captures/prod-2026-12-01")
	mustExit(t, "golden accept captures/...", 0)
	removed.writeTo(t, "captures/prod-2026-12-02")
	healthy.writeTo(t, "captures/prod-2026-12-03")
	mustExit(t, "golden check captures/...", 1)
	mustExit(t, "golden accept --allow-new-errors captures/...", 0)
	mustExit(t, "golden check captures/...", 0)
}

func TestGoldenAccept_PrintsWrittenFilesAndTotal(t *testing.T) {
	t.Chdir(t.TempDir())
	writeSeries(t, "bbbaaa")
	out := mustExit(t, "golden accept --allow-new-errors exports/...", 0)
	want := []string{
		"wrote goldens/exports/prod-2026-12-01.golden.json", "wrote goldens/exports/prod-2026-12-04.golden.json",
		"6 captures: 2 golden files written",
	}
	if got := regexp.MustCompile(`.*golden.*`).FindAllString(out, -1); !slices.Equal(got, want) {
		t.Errorf("golden accept prints the lines %q, want %q", got, want)
	}
}

func TestGoldenCheck_PackedExportStaysInItsSeries(t *testing.T) {
	t.Chdir(t.TempDir())
	first := writeSeries(t, "bb")[0]
	mustExit(t, "golden accept exports/...", 0)
	runSeriesScript(t, "tar", fmt.Sprintf("tar -czf %s.tar.gz -C %[1]s . && rm -r %[1]s", first))
	mustExit(t, "golden check exports/...", 0)
}
