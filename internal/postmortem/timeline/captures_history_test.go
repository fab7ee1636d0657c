package timeline_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"restate-lint/analyze/page"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
)

// Indexes into the result of earlyRemoval: the last export in each state of N4.
const (
	lastReadOnly = 4
	lastDisabled = 6
	lastRemoved  = 8
	lastTrimmed  = 10
)

const removedRule = "nodeset-removed-node"

// earlyRemoval returns the periodic exports of a premature removal and its repair.
func earlyRemoval(t *testing.T) []capture {
	return readCaptures(t, testpath.Captures("history/early-removal.tar.gz"))
}

func printedText(tl *timeline.Timeline, showAll bool) string {
	return page.Options{ShowAll: showAll}.Render(timeline.Printable("test", []*timeline.Timeline{tl}))
}

// withNodesValue returns an export with another number in its nodes configuration.
func withNodesValue(t *testing.T, c capture, key, value string) capture {
	return export(t, regexp.MustCompile(`"`+key+`": \d+`).ReplaceAllString(c.nodes, `"`+key+`": `+value), c.logs)
}

// commandOf returns the command of earlyRemoval that caused an event, or "" if Restate made the
// change in its own time.
func commandOf(event timeline.Event) string {
	switch event.Kind {
	case "storage-state-changed":
		_, state, _ := strings.Cut(event.Description, "→ ")
		return state
	case "error-began":
		return "disabled"
	case "error-ended":
		return "trimmed"
	case "removed", "joined":
		return event.Kind
	}
	return ""
}

func TestTimeline_TimesContainTheTruthForAnySubset(t *testing.T) {
	exports, commands := earlyRemoval(t), readCommands(t, "early-removal")
	property.Check(t, func(r *rapid.T) {
		subset := rapid.SliceOfNDistinct(rapid.IntRange(0, len(exports)-1), 2, -1, rapid.ID).Draw(r, "subset")
		// A name has the time to the second, the minute or the day, or has none.
		length := rapid.SampledFrom([]int{21, 21, 18, 13, 4}).Draw(r, "length of names")
		var captures []capture
		for position, i := range subset {
			captures = append(captures, exports[i].named(fmt.Sprintf("%s-%c", exports[i].name[:length], 'a'+position)))
		}
		tl := timelinesOf(nil, captures...)[0]
		printed := printedText(tl, false)
		for _, event := range tl.MetadataChanges {
			if commandOf(event) == "" && event.IsDetail {
				continue
			}
			if truth := commands[commandOf(event)]; !allows(event.Window, truth) {
				r.Errorf("the event %q has the window %v, want it to allow %v", event.Title, event.Window, truth)
			}
			for _, bound := range []timeline.Time{event.Window.Earliest, event.Window.Latest} {
				row := bound.UTC().Format(time.TimeOnly) + ".*" + regexp.QuoteMeta(event.Description[:10])
				if bound != 0 && !regexp.MustCompile(row).MatchString(printed) {
					r.Errorf("want a match of %q in the report:\n%s", row, printed)
				}
			}
		}
		var want []timeline.Ending
		if slices.ContainsFunc(subset, func(i int) bool { return i > lastReadOnly && i <= lastRemoved }) {
			want = []timeline.Ending{timeline.Ongoing}
			if slices.Max(subset) > lastRemoved {
				want[0] = timeline.Trimmed
			}
		}
		got := lists.Map(tl.Errors, func(p *timeline.ErrorPeriod) timeline.Ending { return p.Ending })
		if !slices.Equal(got, want) {
			r.Errorf("the errors are %q, want %q:\n%s", got, want, printed)
		}
	})
}

type series = []capture

// A seriesTest has captures for everyMinute, and what periodsOf or eventsOf return for each subject.
type seriesTest struct {
	name     string
	captures series
	want     answers
}

type answers map[string]string

func (want answers) assert(t *testing.T, tl *timeline.Timeline, layout string) {
	t.Helper()
	for subject, value := range want {
		got := cmp.Or(eventsOf(tl, subject, layout), periodsOf(tl, subject, layout))
		if subject == "headline" { // value is its beginning
			got = tl.Headline[:min(len(value), len(tl.Headline))]
		}
		if got != value {
			t.Errorf("the timeline has %q for %s, want %q", got, subject, value)
		}
	}
}

func runSeries(t *testing.T, tests []seriesTest) {
	t.Helper()
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) { test.want.assert(t, everyMinute(test.captures...), minutes) })
	}
}

func TestTimeline_FollowsAnErrorThroughOddSeries(t *testing.T) {
	exports := earlyRemoval(t)
	readOnly, disabled := exports[lastReadOnly], exports[lastDisabled]
	removed, trimmed := exports[lastRemoved], exports[lastTrimmed]
	returned := withNodesValue(t, readOnly, "version", "99")
	other := withNodesValue(t, trimmed, "cluster_fingerprint", "7")
	onlyNodes := export(t, trimmed.nodes, "")
	featureless := export(t, strings.Replace(readOnly.nodes, `"controlled-idempotent-sharding"`, "", 1), readOnly.logs)
	lost, stillLost := withNodesValue(t, featureless, "version", "97"), withNodesValue(t, featureless, "version", "98")
	reused := export(t, strings.ReplaceAll(returned.nodes, "restate-3", "restate-9"), readOnly.logs)
	reusedAndTrimmed := export(t, reused.nodes, trimmed.logs)
	const risk, features, older = "data-at-risk", "cluster-features-lost", "older-metadata"
	runSeries(t, []seriesTest{
		{"repaired", series{readOnly, readOnly, removed, removed, trimmed},
			answers{removedRule: "1-2 trimmed 3-4", risk: "1-2 resolved 3-4", "error-ended": "3-4", "gap": ""}},
		{"healthy", series{readOnly, trimmed}, answers{risk: "", "headline": "No error was found in 2"}},
		{"healthy, with a gap", series{readOnly, {}}, answers{"headline": "No error was found, but only 1 of 2"}},
		{"nothing checked", series{onlyNodes, onlyNodes}, answers{"headline": "Unknown", "gap": "0-1"}},
		{"truncated", series{removed, export(t, trimmed.nodes, trimmed.logs[:400])},
			answers{removedRule: "-0 ongoing", risk: "-0 undecided", "gap": "1", "error-began": "-0"}},
		{"only nodes", series{readOnly, onlyNodes, removed}, answers{removedRule: "0-2 ongoing", "removed": "0-2"}},
		{"gap within", series{disabled, {}, {}, removed, trimmed},
			answers{removedRule: "-0 trimmed 3-4", "gap": "1-2"}},
		{"gap, then end", series{removed, {}, trimmed}, answers{removedRule: "-0 trimmed 0-2"}},
		{"older and healthy", series{removed, readOnly},
			answers{removedRule: "-0 ongoing", risk: "-0 undecided", older: "0-1", "gap": "", "joined": ""}},
		{"older twice", series{removed, readOnly, readOnly},
			answers{removedRule: "-0 ongoing", risk: "-0 undecided", older: "0-1"}},
		{"older and faulty", series{removed, trimmed, removed, trimmed},
			answers{removedRule: "-0 trimmed 0-1, 1-2 trimmed 2-3", older: "1-2"}},
		{"restored", series{trimmed, trimmed, onlyNodes, readOnly},
			answers{older: "1-3", "headline": "OLDER METADATA"}},
		{"restored, then faulty", series{trimmed, readOnly, disabled},
			answers{removedRule: "1-2 ongoing", "headline": "DATA AT RISK since"}},
		{"other cluster", series{removed, other}, answers{removedRule: "-0 ongoing", "other-cluster": "0-1"}},
		{"replaced after a repair", series{removed, trimmed, other, other},
			answers{"other-cluster": "1-2", "headline": "ANOTHER CLUSTER"}},
		{"replaced, and back", series{readOnly, other, readOnly},
			answers{"other-cluster": "0-1, 1-2", "headline": "ANOTHER CLUSTER"}},
		{"replaced twice", series{readOnly, other, readOnly, other},
			answers{"other-cluster": "0-1, 1-2, 2-3", "headline": "ANOTHER CLUSTER"}},
		{"id returns", series{removed, returned},
			answers{removedRule: "-0 undecided", risk: "-0 undecided", "error-undecided": "0-1"}},
		{"id returns, and trim", series{removed, returned, export(t, returned.nodes, trimmed.logs)},
			answers{removedRule: "-0 trimmed 0-2", risk: "-0 resolved 0-2"}},
		{"id returns, and leaves", series{removed, returned, withNodesValue(t, removed, "version", "100")},
			answers{removedRule: "-0 ongoing", risk: "-0 ongoing", "error-undecided": ""}},
		{"id reused unseen", series{readOnly, reused, reused},
			answers{removedRule: "0-1 undecided", risk: "0-1 undecided", "headline": "DATA AT RISK"}},
		{"id reused unseen, and trim", series{readOnly, reused, reused, reusedAndTrimmed},
			answers{removedRule: "0-1 trimmed 2-3", risk: "0-1 resolved 2-3"}},
		{"id reused after a trim", series{readOnly, reusedAndTrimmed}, answers{removedRule: "", risk: ""}},
		{"enabled again", series{disabled, returned}, answers{removedRule: "-0 resolved 0-1"}},
		{"features stay lost", series{readOnly, lost, stillLost},
			answers{features: "0-1 ongoing", "headline": "ERROR since"}},
		{"features return", series{readOnly, lost, returned}, answers{features: "0-1 undecided"}},
	})
	alternating := series{readOnly, other, readOnly, other}
	for length, hasEnd := range map[int]bool{2: false, 3: true, 4: false} {
		t.Run(fmt.Sprint(length, " alternating exports"), func(t *testing.T) {
			if got := everyMinute(alternating[:length]...).Headline; strings.Contains(got, " for at most ") != hasEnd {
				t.Errorf("Headline = %q, want an end in it: %t", got, hasEnd)
			}
		})
	}
}

// N4 was disabled at 10:15:40, which raised the version by one.
func TestTimeline_ModifiedAtOnlyNarrows(t *testing.T) {
	exports := earlyRemoval(t)
	readOnly, disabled := exports[lastReadOnly], exports[lastDisabled]
	patched := withNodesValue(t, disabled, "modified_at", gjson.Get(readOnly.nodes, "modified_at").Raw)
	twoChanges := withNodesValue(t, disabled, "version", "99")
	newerLogs := export(t, disabled.nodes, strings.Replace(disabled.logs, `"version": `, `"version": 1`, 1))
	const day = "prod-20261230T"
	for _, test := range []struct {
		name, first, second string
		after               capture
		want                string
		hasRemark           bool
	}{
		{"within", day + "101530Z", day + "101550Z", disabled, "15:40", false},
		{"in the last second", day + "101530Z", day + "101540Z", disabled, "15:40", false},
		{"retried export", day + "101520Z", day + "101530Z", disabled, "15:40", false},
		{"clock ahead", day + "101430Z", day + "101438Z", disabled, "14:30-14:38", true},
		{"clock behind", day + "101543Z", day + "101550Z", disabled, "15:43-15:50", true},
		{"clock hours ahead", day + "081530Z", day + "081550Z", disabled, "15:30-15:50", true},
		{"known offset", day + "121530+0200", day + "121550+0200", disabled, "15:40", false},
		{"no zone, nearly right", day + "101543", day + "101550", disabled, "15:43-15:50", true},
		{"no zone, hours off", day + "081530", day + "081550", disabled, "15:40", false},
		{"patched by hand", day + "101530Z", day + "101550Z", patched, "15:30-15:50", false},
		{"the logs changed too", day + "101530Z", day + "101550Z", newerLogs, "15:40", false},
		{"two changes", day + "101530Z", day + "101550Z", twoChanges, "15:30-15:40", false},
		{"two changes, ten minutes cut off", day + "101530Z", day + "102540Z", twoChanges, "15:30-15:40", false},
		{"two changes, an hour cut off", day + "101530Z", day + "111550Z", twoChanges, "15:30-15:40", true},
		{"one change, an hour cut off", day + "101530Z", day + "111550Z", disabled, "15:40", true},
		{"two changes, clock slightly behind", day + "101541Z", day + "101550Z", twoChanges, "15:41-15:42", false},
		{"two changes, undated", day + "101530Z", "prod", twoChanges, "15:30-15:40", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := timelinesOf(nil, readOnly.named(test.first), test.after.named(test.second))[0]
			if got := eventsOf(tl, "error-began", seconds); got != test.want {
				t.Errorf("the error began at %s, want %s", got, test.want)
			}
			if remarks := strings.Count(printedText(tl, false), "modified_at"); (remarks == 1) != test.hasRemark {
				t.Errorf("the report has %d remarks on modified_at, want one: %t", remarks, test.hasRemark)
			}
		})
	}
}

func TestTimeline_NamesInLocalTimeDateNothing(t *testing.T) {
	exports := earlyRemoval(t)
	for _, hour := range []string{"08", "12"} {
		toLocal := strings.NewReplacer("T10", "T"+hour, "Z", "")
		local := lists.Map(exports, func(c capture) capture { return c.named(toLocal.Replace(c.name)) })
		mixed := append(series{exports[lastDisabled]}, local...)
		for name, captures := range map[string]series{"all local": local, "all but one local": mixed} {
			t.Run(name+" at hour "+hour, func(t *testing.T) {
				tl := timelinesOf(nil, captures...)[0]
				if printed := printedText(tl, true); strings.Contains(printed, " "+hour+":") {
					t.Errorf("want no time with the hour %s in:\n%s", hour, printed)
				}
				if tl.Captures.Misdated == "" {
					t.Error("Captures.Misdated is empty, want a misdated capture")
				}
				if len(tl.Errors) != 1 {
					t.Errorf("the timeline has %d errors, want 1", len(tl.Errors))
				}
			})
		}
	}
}

func TestSelect_KeepsTheHistoryOfThatTime(t *testing.T) {
	exports := earlyRemoval(t)
	readOnly, removed, trimmed := exports[lastReadOnly], exports[lastRemoved], exports[lastTrimmed]
	at := func(minute int) timeline.Time {
		return timeline.Time(time.Date(2027, 6, 1, 12, minute, 30, 0, time.UTC).UnixNano())
	}
	for name, test := range map[string]struct {
		timeline.Selection
		want answers
	}{
		"before": {timeline.Selection{Until: at(0)},
			answers{"headline": "The checked captures show no", "removed": ""}},
		"during": {timeline.Selection{Since: at(2), Until: at(2)},
			answers{"headline": "DATA WAS AT RISK", "removed": ""}},
		"after":  {timeline.Selection{Since: at(3)}, answers{"headline": "OLDER METADATA", removedRule: ""}},
		"beyond": {timeline.Selection{Since: at(9)}, answers{"headline": "Unknown"}},
		"N4":     {timeline.Selection{Nodes: []string{"restate-3"}}, answers{"removed": "1-2"}},
		"N1":     {timeline.Selection{Nodes: []string{"N1"}}, answers{"removed": "", "older-metadata": "3-4"}},
	} {
		t.Run(name, func(t *testing.T) {
			tl := everyMinute(readOnly, readOnly, removed, trimmed, readOnly)
			tl.Select(test.Selection)
			test.want.assert(t, tl, minutes)
		})
	}
}

func TestTimeline_ListsTheHistoryOfAStore(t *testing.T) {
	store := readCaptures(t, testpath.Module("snapshots/internal/etcd/testdata/capture"))[0]
	tl := timelinesOf(nil, store, store.named("copy"))[0]
	testoutput.AssertGolden(t, "store.txt", []byte(printedText(tl, true)))
}

func TestTimeline_EnablingDatesTheEndWhateverTheLogsDid(t *testing.T) {
	exports := readCaptures(t, testcapture.Extract(t, testpath.Captures("history/many-incidents.tar.zst"))+"/exports")
	i := slices.IndexFunc(exports, func(c capture) bool { return c.name == "prod-20261231T000055Z" })
	newerLogs := regexp.MustCompile(`"version": ?`).ReplaceAllString(exports[i].logs, "${0}1")
	tl := timelinesOf(nil, exports[i-1], export(t, exports[i].nodes, newerLogs).named(exports[i].name))[0]
	if got := periodsOf(tl, removedRule, seconds) + ","; !strings.Contains(got, "resolved 00:51,") {
		t.Errorf("the errors are %q, want one that ends at exactly 00:51", got)
	}
}
