package commands

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// Indexes into the result of recordedSeries: the last export in each state of N4.
const (
	lastReadOnly = 4
	lastDisabled = 6
	lastRemoved  = 8
	lastTrimmed  = 10
)

// recordedSeries returns the periodic exports of a premature removal and its repair.
func recordedSeries(t *testing.T) (names []string, exports []twoDocuments) {
	t.Helper()
	captures, err := load.Find(testpath.Captures("history/early-removal.tar.gz") + "/...")
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range captures {
		export := make(twoDocuments)
		for _, file := range capture.Files {
			content, err := fs.ReadFile(capture.FS, file)
			if err != nil {
				t.Fatal(err)
			}
			export[file] = string(content)
		}
		names = append(names, filepath.Base(capture.Name))
		exports = append(exports, export)
	}
	return names, exports
}

// recordedCommands returns when each command of the recorded series began and ended.
func recordedCommands(t *testing.T) map[string][2]time.Time {
	t.Helper()
	table, err := os.ReadFile(testpath.Captures("history/early-removal.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	commands := make(map[string][2]time.Time)
	for line := range strings.Lines(string(table)) {
		if fields := strings.Split(line, "\t"); len(fields) == 4 {
			start, startErr := time.Parse(time.RFC3339, fields[1])
			end, endErr := time.Parse(time.RFC3339, fields[2])
			if startErr != nil || endErr != nil {
				t.Fatal(startErr, endErr)
			}
			commands[fields[0]] = [2]time.Time{start, end}
		}
	}
	return commands
}

// commandOf returns the command of the recorded series that caused an event, or "" if Restate made
// the change in its own time.
func commandOf(event gjson.Result) string {
	switch kind := event.Get("kind").Str; kind {
	case "storage-state-changed":
		_, state, _ := strings.Cut(event.Get("description").Str, "→ ")
		return state
	case "error-began":
		return "disabled"
	case "error-ended":
		return "trimmed"
	case "removed", "joined":
		return kind
	}
	return ""
}

func TestTimeline_TimesContainTheTruthForAnySubset(t *testing.T) {
	const tolerance = 2 * time.Second
	names, exports := recordedSeries(t)
	commands := recordedCommands(t)
	property.Check(t, func(r *rapid.T) {
		dir := t.TempDir()
		subset := rapid.SliceOfNDistinct(rapid.IntRange(0, len(names)-1), 2, -1, rapid.ID).Draw(r, "subset")
		// A name has the time to the second, the minute or the day, or has none.
		length := rapid.SampledFrom([]int{21, 21, 18, 13, 4}).Draw(r, "length of names")
		for position, i := range subset {
			exports[i].writeTo(r, filepath.Join(dir, fmt.Sprintf("%s-%c", names[i][:length], 'a'+position)))
		}
		report := gjson.Parse(mustExit(r, "timeline --format json "+dir, 0))
		printed := mustExit(r, "timeline "+dir, 0)
		for _, event := range report.Get("metadata_changes").Array() {
			if commandOf(event) == "" && event.Get("detail").Bool() {
				continue
			}
			truth, isKnown := commands[commandOf(event)]
			earliest := event.Get("window.earliest").Time()
			latest := event.Get("window.latest").Time()
			endsTooEarly := !latest.IsZero() && latest.Before(truth[0].Add(-tolerance))
			if !isKnown || endsTooEarly || earliest.After(truth[1].Add(tolerance)) {
				r.Errorf("the true time is %v: %s", truth, event)
			}
			for _, bound := range []time.Time{earliest, latest} {
				row := bound.Format(time.TimeOnly) + ".*" + regexp.QuoteMeta(event.Get("description").Str[:10])
				if !bound.IsZero() && !regexp.MustCompile(row).MatchString(printed) {
					r.Errorf("no %q in\n%s", row, printed)
				}
			}
		}
		want := ""
		if slices.ContainsFunc(subset, func(i int) bool { return i > lastReadOnly && i <= lastRemoved }) {
			want = map[bool]string{false: "ongoing", true: "trimmed"}[slices.Max(subset) > lastRemoved]
		}
		if got := report.Get("errors.0.ending").Str; got != want || report.Get("errors.1").Exists() {
			r.Errorf("the error is %q, want %q:\n%s", got, want, printed)
		}
	})
}

func TestTimeline_FollowsAnErrorThroughOddSeries(t *testing.T) {
	schema := testoutput.LoadSchema(t, "timeline.schema.json")
	_, exports := recordedSeries(t)
	readOnly := exports[lastReadOnly]
	disabled := exports[lastDisabled]
	removed := exports[lastRemoved]
	trimmed := exports[lastTrimmed]
	editNodes := func(export twoDocuments, key, value string) twoDocuments {
		edited := regexp.MustCompile(`"`+key+`": \d+`).ReplaceAllString(export[nodesFile], `"`+key+`": `+value)
		return twoDocuments{nodesFile: edited, logsFile: export[logsFile]}
	}
	truncated := twoDocuments{nodesFile: trimmed[nodesFile], logsFile: trimmed[logsFile][:400]}
	empty := twoDocuments{nodesFile: "", logsFile: ""}
	returned := editNodes(readOnly, "version", "99")
	patched := editNodes(disabled, "modified_at", gjson.Get(readOnly[nodesFile], "modified_at").Raw)
	withoutFeatures := func(version string) twoDocuments {
		export := editNodes(readOnly, "version", version)
		export[nodesFile] = strings.Replace(export[nodesFile], `"controlled-idempotent-sharding"`, "", 1)
		return export
	}

	type series = []twoDocuments
	const facts = "[errors.#.ending,gaps.#.count]"
	const beginning = "errors.0.began.[earliest,latest]"
	for name, test := range map[string]struct {
		exports    series
		code       int
		path, want string
	}{
		"truncated":      {series{removed, truncated}, 3, facts, `[["ongoing"],[1]]`},
		"only nodes":     {series{removed, {nodesFile: trimmed[nodesFile]}}, 0, facts, `[["ongoing"],[1]]`},
		"gap within":     {series{disabled, empty, empty, removed, trimmed}, 3, facts, `[["trimmed"],[2]]`},
		"gap, then end":  {series{removed, empty, trimmed}, 3, "errors.0.ended.earliest", "2026-12-30T10:17:00.000Z"},
		"stale, healthy": {series{removed, readOnly}, 0, facts, `[["ongoing"],[1]]`},
		"stale, faulty":  {series{removed, trimmed, removed, trimmed}, 0, facts, `[["trimmed"],[1]]`},
		"restored store": {series{trimmed, readOnly, disabled}, 0, facts, `[["ongoing"],[1]]`},
		"other cluster":  {series{removed, editNodes(trimmed, "cluster_fingerprint", "7")}, 0, facts, `[["ongoing"]]`},
		"id returns":     {series{removed, returned}, 0, facts, `[["undecided"]]`},
		"id returns, and trim": {
			series{removed, returned, {nodesFile: returned[nodesFile], logsFile: trimmed[logsFile]}},
			0, facts, `[["trimmed"]]`,
		},
		"enabled again": {series{disabled, returned}, 0, facts, `[["resolved"]]`},
		"features stay lost": {
			series{readOnly, withoutFeatures("97"), withoutFeatures("98")}, 0, facts, `[["ongoing"]]`,
		},
		"features return": {series{readOnly, withoutFeatures("97"), returned}, 0, facts, `[["undecided"]]`},
		"patched by hand": {
			series{readOnly, readOnly, patched},
			0, beginning, `["2026-12-30T10:17:01.000Z","2026-12-30T10:17:02.000Z"]`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for i, export := range test.exports {
				export.writeTo(t, filepath.Join(dir, fmt.Sprintf("prod-20261230T10170%dZ", i)))
			}
			code, out, _ := runBuffered([]string{"timeline", "--format", "json", dir})
			first := gjson.Get(out, "..0")
			testoutput.AssertValidJSON(t, schema, []byte(first.Raw))
			if got := first.Get(test.path).String(); got != test.want || code != test.code {
				t.Errorf("got %s and exit code %d, want %s and %d", got, code, test.want, test.code)
			}
		})
	}
}

func TestTimeline_NamesInLocalTimeDateNothing(t *testing.T) {
	names, exports := recordedSeries(t)
	for _, hour := range []string{"T08", "T12"} {
		dir := t.TempDir()
		for i, export := range exports {
			export.writeTo(t, filepath.Join(dir, strings.Replace(names[i], "T10", hour, 1)))
		}
		out := mustExit(t, "timeline --format json "+dir, 0)
		if strings.Contains(out, hour+":") || !gjson.Get(out, "captures.misdated").Exists() {
			t.Errorf("the names with %s were believed:\n%s", hour, out)
		}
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
			t.Errorf("the page lacks %s", want)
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
	for flags, rowPattern := range map[string]string{
		"":              `(?m)^  (prod.*?)  `,
		"-o fleet.html": `(?m)^  (prod.*?)  `,
		"--format html": `<tr><td>(?:<a [^>]*>)?(prod[^<]*)`,
	} {
		out := mustExit(t, "check "+flags+" exports/...", 3)
		var got []string
		for _, match := range regexp.MustCompile(rowPattern).FindAllStringSubmatch(out, -1) {
			got = append(got, match[1])
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: the rows are %q", flags, got)
		}
		for _, part := range []string{"2 failed, 5 passed, 1 not checked", "not checked: ", "restate-lint timeline"} {
			if !strings.Contains(out, part) {
				t.Errorf("%q: no %q", flags, part)
			}
		}
	}
}
