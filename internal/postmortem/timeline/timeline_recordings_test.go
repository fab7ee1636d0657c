package timeline_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverlog"
)

func TestMain(m *testing.M) { testoutput.Main(m) }

// A recording has all the evidence of the incident that two-outages.tsv describes.
type recording struct {
	exports, full series
	logs          []testincident.File
	commands      map[string]timeline.Window
}

func TestTimeline_RecordedIncident(t *testing.T) {
	dir := testcapture.Extract(t, testpath.Captures("history/two-outages.tar.zst"))
	rec := recording{
		readCaptures(t, dir+"/exports"), readCaptures(t, dir+"/full"),
		testincident.ReadFiles(t, dir+"/logs"), readCommands(t, "two-outages"),
	}
	t.Run("any subset is true", rec.testAnySubsetIsTrue)
	t.Run("captures that cannot tell", rec.testCapturesThatCannotTell)
	t.Run("exports and full captures", rec.testExportsAndFullCaptures)
	t.Run("which capture ends an error", rec.testWhichCaptureEndsAnError)
	t.Run("each event once", rec.testEachEventOnce)
	t.Run("an export during a full capture", rec.testExportDuringFullCapture)
}

// The export has older nodes and newer logs than the full capture, whose live state must still count.
func (rec recording) testExportDuringFullCapture(t *testing.T) {
	down := rec.after("killed", rec.full)
	recovered := rec.after("started", rec.full)
	earlier := rec.after("killed", rec.exports)
	newerLogs := regexp.MustCompile(`^\{\s*"version": \d+`).ReplaceAllString(earlier.logs, `{"version": 9999`)
	during := export(t, earlier.nodes, newerLogs).
		named(recovered.Capture.Origin.FinishedAt.UTC().Format("prod-20060102T150405Z"))
	without, with := timelinesOf(nil, down, recovered)[0], timelinesOf(nil, down, recovered, during)[0]
	want := periodsOf(without, "outage", seconds)
	if !strings.Contains(want, "resolved") {
		t.Fatalf("the outage is %q without the export, want it resolved", want)
	}
	answers{"outage": want, "older-metadata": ""}.assert(t, with, seconds)
}

// after returns the first of captures that was taken after a step.
func (rec recording) after(step string, captures series) capture {
	name := rec.commands[step].Latest.UTC().Format("prod-20060102T150405Z")
	return captures[slices.IndexFunc(captures, func(c capture) bool { return c.name > name })]
}

func parseAll(t *testing.T, files []testincident.File) []*serverlog.Log {
	return slices.Concat(lists.Map(files, func(f testincident.File) []*serverlog.Log { return f.Parse(t) })...)
}

// drawSubset returns none, few, about half or all of items.
func drawSubset[T any](r *rapid.T, items []T) []T {
	quarters := rapid.SampledFrom([]int{2, 1, 4, 0}).Draw(r, "quarters")
	return lists.Filter(items, func(T) bool { return rapid.IntRange(0, 3).Draw(r, "lot") < quarters })
}

// The steps at which each fault began and ended. Its second period lasts.
var (
	trueRisk   = [3]string{"disabled", "enabled", "disabled-again"}
	trueOutage = [3]string{"killed", "started", "killed-again"}
)

// stepsOfEvents has the steps that can have caused an event, by a part of its title.
var stepsOfEvents = map[string][]string{
	"→ read-only": {"read-only", "enabled"}, "→ disabled": {"disabled", "disabled-again"},
	"removed from": {"removed"}, "shut down": {"stopped"}, "came back": {"started"}, "started": {"started"},
	"went down": {"killed", "killed-again"}, "crashed": {"killed", "killed-again"}, "running again": {"started"},
	"unreachable": {"killed", "killed-again"}, "no spare": {"started"}, "sealed as empty": {"started"},
}

func (rec recording) allowsAny(w timeline.Window, steps ...string) bool {
	return slices.ContainsFunc(steps, func(step string) bool { return allows(w, rec.commands[step]) })
}

func (rec recording) isTruePeriod(p timeline.Period) bool {
	steps := trueOutage
	if p.Impact == timeline.ImpactData {
		steps = trueRisk
	}
	if !p.HasEnded() {
		return rec.allowsAny(p.Began, steps[0], steps[2])
	}
	lasts := p.LastSeen > rec.commands[steps[2]].Earliest
	return !lasts && rec.allowsAny(p.Began, steps[0]) && rec.allowsAny(p.Ended, steps[1])
}

func (rec recording) isTrueEvent(e timeline.Event) bool {
	if e.Error != "" && e.Kind != "sealed-empty" { // it has the times of its period
		return true
	}
	for words, steps := range lists.SortedEntries(stepsOfEvents) {
		if strings.Contains(e.Title, words) {
			return rec.allowsAny(e.When(), steps...)
		}
	}
	return e.IsDetail || e.Kind == "new-segment" || e.Kind == "leader-changed" // Restate's own doing
}

func (rec recording) testAnySubsetIsTrue(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		captures := slices.Concat(drawSubset(r, rec.exports), drawSubset(r, rec.full))
		for _, tl := range timelinesOf(parseAll(t, drawSubset(r, rec.logs)), captures...) {
			periods := lists.Map(tl.Incidents, func(i *timeline.Incident) timeline.Period { return i.Period })
			for _, p := range tl.Errors {
				periods = append(periods, p.Period)
			}
			for _, p := range periods {
				if !rec.isTruePeriod(p) {
					r.Fatalf("the period %s of %q contradicts the recording:\n%s",
						formatPeriod(p, seconds), p.Title, printedText(tl, true))
				}
			}
			for _, e := range slices.Concat(tl.Events, tl.MetadataChanges) {
				if !rec.isTrueEvent(e) {
					r.Fatalf("the event %q contradicts the recording:\n%s", e.Title, printedText(tl, true))
				}
			}
			lasting := rec.after("disabled-again", rec.exports).name
			showsLastingFault := slices.ContainsFunc(captures, func(c capture) bool { return c.name >= lasting })
			if showsLastingFault && tl.Incidents[0].HasEnded() {
				r.Fatalf("the summary omits what lasts:\n%s", printedText(tl, true))
			}
		}
	})
}

// An export cannot tell about an outage, and a damaged export about anything.
func (rec recording) testCapturesThatCannotTell(t *testing.T) {
	damaged := lists.Map(rec.exports, func(c capture) capture {
		return export(t, c.nodes, c.logs[:50]).named(c.name + "-damaged")
	})
	property.Check(t, func(r *rapid.T) {
		base := slices.Concat(rec.exports[:2], drawSubset(r, rec.exports[2:]), drawSubset(r, rec.full))
		subjects := []string{"outage", "node-dead", "log-not-writable", "partition-not-working", "drain-incomplete"}
		added := rapid.IntRange(0, len(damaged)-1).Draw(r, "added")
		extra := rec.exports[added].named(rec.exports[added].name + "-again")
		if rapid.Bool().Draw(r, "is damaged") {
			extra, subjects = damaged[added], append(subjects, "data-at-risk", removedRule)
		}
		without, with := timelinesOf(nil, base...)[0], timelinesOf(nil, append(base, extra)...)[0]
		for _, subject := range subjects {
			// After a newer input, what was ongoing is only last seen.
			open := strings.NewReplacer("ongoing", "undecided")
			was, is := periodsOf(without, subject, seconds), periodsOf(with, subject, seconds)
			if open.Replace(was) != open.Replace(is) {
				r.Fatalf("with %s, the periods of %s are %q, want %q as without it", extra.name, subject, is, was)
			}
		}
	})
}

func (rec recording) testExportsAndFullCaptures(t *testing.T) {
	exported := func(step string) capture { return rec.after(step, rec.exports) }
	full := func(step string) capture { return rec.after(step, rec.full) }
	up, down, back, quiet := full("enabled"), full("killed"), full("started"), exported("killed")
	both := func(incident, rule, period string) answers { return answers{incident: period, rule: period} }
	outage := func(period string) answers { return both("outage", "log-not-writable", period) }
	lastSeen := func(began string) answers {
		return answers{"outage": began + " undecided", "log-not-writable": began + " ongoing"}
	}
	risk := func(period string) answers { return both("data-at-risk", removedRule, period) }
	runSeries(t, []seriesTest{
		{"outage", series{up, down, back}, outage("0-1 resolved 1-2")},
		{"exports around it", series{up, quiet, down, quiet, back}, outage("0-2 resolved 2-4")},
		{"export within", series{up, down, quiet, down}, outage("0-1 ongoing")},
		{"only exports around it", series{quiet, down, exported("started")}, lastSeen("-1")},
		{"second outage", series{down, back, full("killed-again")}, outage("1-2 ongoing, -0 resolved 0-1")},
		{"service with older metadata", series{full("killed-again"), up}, lastSeen("-0")},
		{"service after a restore", series{full("killed-again"), up, up}, outage("-0 resolved 0-2")},
		{"risk after a restore", series{full("killed-again"), up, up}, answers{removedRule: "-0 ongoing"}},
		{"exports date a risk", series{exported("read-only"), full("disabled"), exported("enabled")},
			risk("0-1 resolved 1-2")},
		{"risk returns", series{exported("disabled"), up, exported("disabled-again")},
			risk("1-2 ongoing, -0 resolved 0-1")},
		{"risk outlasts an outage", series{down, full("removed")}, answers{"headline": "DATA AT RISK since"}},
		{"outage and risk last", series{full("removed"), full("killed-again")}, answers{"headline": "OUTAGE since"}},
		{"longer risk", series{full("disabled"), full("disabled"), down, back},
			answers{"headline": "DATA WAS AT RISK"}},
		{"longer outage", series{full("disabled"), down, down, back}, answers{"headline": "OUTAGE from"}},
		{"change seen twice", series{back, exported("removed"), full("removed")}, answers{"removed": "0-1"}},
	})
	t.Run("export during a full capture is the earlier one", func(t *testing.T) {
		// The full capture began at 57:30, and read its documents after the export.
		during := exported("disabled").named("prod-20261231T015731Z")
		tl := timelinesOf(nil, up, during)[0]
		if got := eventsOf(tl, "older-metadata", seconds); got != "" {
			t.Errorf("the timeline reports older metadata at %s, want none", got)
		}
		if !tl.Errors[0].HasEnded() {
			t.Errorf("the error is %s, want it ended:\n%s", tl.Errors[0].Ending, printedText(tl, true))
		}
	})
}

// withError returns c with a further error about the logs 0 to last.
func (c capture) withError(rule string, last uint32) capture {
	f := lint.Finding{Rule: rule, Fingerprint: rule + "@logs", Title: "Logs are faulty"}
	f.SetAffected(lint.NewSet(lint.LogUnit, lint.Range{Last: last, Severity: lint.Error}))
	c.Result = new(*c.Result)
	c.Findings = append(slices.Clone(c.Findings), f)
	return c
}

func (rec recording) testWhichCaptureEndsAnError(t *testing.T) {
	const rule = "log-not-writable"
	exported, full := rec.after("enabled", rec.exports), rec.after("enabled", rec.full)
	oneLog := exported.withError(rule, 0)
	later := rec.after("started", rec.exports).withError(rule, 0)
	atRisk := rec.after("disabled", rec.exports)
	down, back := rec.after("killed", rec.full), rec.after("started", rec.full)
	suppressed := atRisk
	suppressAll := func(*lint.Finding) *lint.Suppression { return &lint.Suppression{Reason: "known"} }
	suppressed.Result = diagnosis.Check(atRisk.Capture, rules.All(), analyze.Options{Suppress: suppressAll})
	runSeries(t, []seriesTest{
		{"exports", series{oneLog, exported}, answers{rule: "-0 resolved 0-1"}},
		{"a full capture agrees", series{oneLog, full.withError(rule, 0), exported}, answers{rule: "-0 resolved 1-2"}},
		{"an export agrees", series{full.withError(rule, 0), oneLog, exported}, answers{rule: "-0 resolved 1-2"}},
		{"a full capture shows more", series{oneLog, full.withError(rule, 1), exported}, answers{rule: "-0 ongoing"}},
		{"an export shows a part", series{full.withError(rule, 1), oneLog, exported}, answers{rule: "-0 ongoing"}},
		{"refuted by a full capture", series{oneLog, full, oneLog}, answers{rule: "-0 resolved 0-1"}},
		{"again in newer metadata", series{oneLog, full, later}, answers{rule: "1-2 ongoing, -0 resolved 0-1"}},
		{"outlasts its outage", series{down, back.withError(rule, 1)}, answers{"headline": "ERROR, ongoing"}},
		{"suppressed", series{suppressed, exported}, answers{"headline": "DATA WAS AT RISK (suppressed)"}},
		{"suppressed later", series{atRisk, suppressed}, answers{"headline": "DATA AT RISK, ongoing"}},
	})
}

func (rec recording) testEachEventOnce(t *testing.T) {
	captures := series{
		rec.after("enabled", rec.full), rec.after("killed", rec.exports), rec.after("killed", rec.full),
		rec.after("started", rec.exports), rec.after("started", rec.full),
	}
	alone, withLogs := timelinesOf(nil, captures...)[0], timelinesOf(parseAll(t, rec.logs), captures...)[0]
	if want := timeline.New(parseAll(t, rec.logs)).Headline; !strings.EqualFold(withLogs.Headline, want) {
		t.Errorf("the captures change the headline %q to %q", want, withLogs.Headline)
	}
	answers{"outage": "57:37 resolved 58:06, 58:41 ongoing"}.assert(t, withLogs, seconds)
	testoutput.AssertGolden(t, "one-outage-all.txt", []byte(printedText(alone, true)))
	twoOutages := timelinesOf(parseAll(t, rec.logs), rec.after("killed", rec.full), rec.after("killed-again", rec.full))
	answers{"outage": "58:41 ongoing, 57:37 resolved 58:06"}.assert(t, twoOutages[0], seconds)
	everything := timelinesOf(parseAll(t, rec.logs), slices.Concat(rec.exports, rec.full)...)[0]
	printed := lists.Map([]*timeline.Timeline{alone, withLogs, everything}, func(tl *timeline.Timeline) string {
		return printedText(tl, false)
	})
	testoutput.AssertGolden(t, "two-outages.txt", []byte(strings.Join(printed, "\n")))
}

// history/cases.yaml says what was true of each series.
func TestTimeline_RealSeries(t *testing.T) {
	dir := testcapture.Extract(t, testpath.Captures("history/mixed.tar.zst"))
	schema := testoutput.LoadSchema(t, "timeline.schema.json")
	const risk, aboutN6 = "data-at-risk", removedRule + "@node/N6"
	var printed []string
	for name, want := range lists.SortedEntries(map[string]answers{
		"edited":         {removedRule: "53:46-53:56 undecided", risk: "53:46-53:56 undecided"},
		"lasting-outage": {"outage": "21:55-22:13 ongoing", "older-metadata": "21:55-22:13"},
		"recovered":      {"outage": "-20:15 resolved 20:11-20:44", "log-server-data-loss": "-20:15 ongoing"},
		"replaced":       {"other-cluster": "44:45-44:56", "headline": "ANOTHER CLUSTER"},
		"stale-cache":    {"outage": "38:54-40:49 ongoing", "older-metadata": "40:49", "gap": ""},
		"trim-point": {aboutN6: "58:34-58:40 downgraded -02:35",
			risk: "58:34-58:40 resolved -02:35, 58:41-59:06 resolved -02:35"},
		"two-removals": {aboutN6: "58:23-58:40 downgraded 00:26-01:44",
			risk: "58:53-59:06 resolved 02:04-02:25, 58:23-58:40 resolved 00:26-01:44, 00:26-01:08 resolved 02:04-02:25"},
	}) {
		tl := timelinesOf(nil, readCaptures(t, dir+"/"+name)...)[0]
		printed = append(printed, printedText(tl, false))
		t.Run(name, func(t *testing.T) {
			want.assert(t, tl, seconds)
			report, err := json.Marshal(timeline.NewReport("test", tl))
			if err != nil {
				t.Fatal(err)
			}
			testoutput.AssertValidJSON(t, schema, report)
		})
	}
	testoutput.AssertGolden(t, "mixed.txt", []byte(strings.Join(printed, "\n")))
}

// N2 alone sealed three segments as empty, of which N3 and N4 were absent members.
func TestTimeline_CountsEachEmptySegmentOnce(t *testing.T) {
	captures := readCaptures(t, testpath.Captures("history/sealed-empty"))
	after, before := captures[0], captures[1]
	tl := everyMinute(before, after, after)
	if got := tl.Incidents[0].SealedEmpty; got != 3 {
		t.Errorf("the worst incident has %d empty segments, want 3:\n%s", got, printedText(tl, true))
	}
	if got := eventsOf(tl, "sealed-empty", minutes); strings.Contains(got, "2") {
		t.Errorf("segments were sealed as empty at the minutes %q, want none at minute 2", got)
	}
}

// singleDir is a recording of Restate 1.8.1 with its defaults: one node and 24 partitions. In
// minutes and seconds after 12:00, a client saw these outages of all partitions, to within a few
// seconds:
//
//	01:09 to 01:54  a stop
//	02:37 to 03:46  a crash; the last line before it is of 02:11
//	04:21 to 04:36  a restart
//	05:12 to 06:13  a stop, and five failed starts, of which the third logs no error
//	06:49           a stop without a return
var singleDir = testpath.Captures("history/single.tar.zst")

// outagesOf returns the period and the title of each incident, sorted.
func outagesOf(tl *timeline.Timeline) []string {
	return slices.Sorted(slices.Values(lists.Map(tl.Incidents, func(i *timeline.Incident) string {
		return formatPeriod(i.Period, seconds) + " " + i.Title
	})))
}

func TestTimeline_SingleNode(t *testing.T) {
	messages, captures := readMessagesIn(t, singleDir), readCaptures(t, singleDir+"/captures")
	const stop, crash, loop = "01:09 resolved 01:54", "02:11-03:37 resolved 03:46", "05:12 resolved 06:12"
	whole := []string{stop, crash, "04:21 resolved 04:35", loop, "06:49 ongoing"}
	for _, test := range []struct {
		name, since, until string
		captures           []capture
		want               []string
	}{
		{"whole log", "00:00", "08:00", nil, whole},
		{"whole log and captures", "00:00", "08:00", captures, whole},
		{"window around the stop", "01:00", "02:30", nil, []string{stop}},
		{"window that begins in the shutdown", "01:10", "02:30", nil, []string{stop}},
		{"window around the crash", "02:00", "04:00", nil, []string{crash}},
		{"window around the failed starts", "05:00", "06:30", nil, []string{loop}},
		{"window that begins with a failed start", "05:30", "06:30", nil, []string{"-05:34 resolved 06:12"}},
		{"log ends with the start that logs no error", "04:27", "05:30", nil, []string{"05:12 ongoing"}},
		{"last stop, and nothing shows that the node is alone", "06:40", "08:00", nil, nil},
		{"last stop, and captures show that the node is alone", "06:40", "08:00", captures, []string{"06:49 ongoing"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			log := testincident.File{Name: "restate-0.log"}
			for _, m := range messages {
				if at := m.at[len("2026-12-31T12:"):]; test.since <= at && at < test.until {
					log.Content = append(log.Content, m.text...)
				}
			}
			var got []string
			for _, incident := range timelinesOf(log.Parse(t), test.captures...)[0].Incidents {
				got = append(got, formatPeriod(incident.Period, seconds))
				if !strings.HasPrefix(incident.Title, "All partitions:") {
					t.Errorf("Title = %q, want an outage of all partitions", incident.Title)
				}
			}
			slices.Sort(got)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("incidents differ (-want +got):\n%s", diff)
			}
		})
	}
}

func TestNew_ExcerptOfALogChangesNoIncident(t *testing.T) {
	fraction := regexp.MustCompile(`(T[0-9:]+)\.\d+Z`)
	check := func(t *testing.T, messages []rawMessage, excerptName string) {
		random := property.Rand(uint64(len(messages)))
		want := outagesOf(buildTimeline(t, messages, saveUnchanged))
		for range property.Cases(6) {
			first := random.IntN(len(messages))
			excerpt := messages[first:min(len(messages), first+1<<random.IntN(11))]
			got := buildTimeline(t, slices.Concat(messages, excerpt), func(i int, m rawMessage) (string, string) {
				if i < len(messages) {
					return saveUnchanged(i, m)
				}
				return fmt.Sprintf(excerptName, m.server), m.text
			})
			if diff := cmp.Diff(want, outagesOf(got)); diff != "" {
				t.Errorf("with %d messages from %s, incidents differ (-want +got):\n%s", len(excerpt), excerpt[0].at, diff)
			}
		}
	}
	t.Run("single node", func(t *testing.T) { check(t, readMessagesIn(t, singleDir), "ticket/part-of-%s.txt") })
	forEachIncident(t, func(t *testing.T, incident string) { check(t, readMessages(t, incident), "a/part-of-%s.txt") })
	t.Run("whole seconds", func(t *testing.T) {
		check(t, lists.Map(readMessages(t, "orders"), func(m rawMessage) rawMessage {
			m.text = fraction.ReplaceAllString(m.text, "${1}Z")
			return m
		}), "during/%s.log")
	})
}

// withSixfoldPartitions returns logs in which each message about a partition, or about its
// log, is repeated for five further ids.
func withSixfoldPartitions(logs []*serverlog.Log) []*serverlog.Log {
	return lists.Map(logs, func(log *serverlog.Log) *serverlog.Log {
		wide := *log
		wide.Messages = nil
		for _, m := range log.Messages {
			wide.Messages = append(wide.Messages, m)
			for i := 1; i < 6 && serverlog.BecameLeader <= m.Kind && m.Kind <= serverlog.NoSpareLogServer; i++ {
				m.ID += 100
				wide.Messages = append(wide.Messages, m)
			}
		}
		return &wide
	})
}

func TestNew_NumberOfPartitionsChangesNoIncident(t *testing.T) {
	lasts := regexp.MustCompile(`since|until the end|last seen`)
	factsOf := func(tl *timeline.Timeline, factor int) []string {
		return append(lists.Map(tl.Incidents, func(i *timeline.Incident) string {
			return fmt.Sprint(formatPeriod(i.Period, seconds), i.Nodes, factor*len(i.Partitions))
		}), "the headline says that it lasts: "+strconv.FormatBool(lasts.MatchString(tl.Headline)))
	}
	forEachIncident(t, func(t *testing.T, incident string) {
		whole := slices.Concat(parseIncidentLogs(t, incident)...)
		span := timeline.New(whole)
		for until := span.To; until > span.From; until -= 10 * serverlog.Second {
			logs := lists.Map(whole, func(log *serverlog.Log) *serverlog.Log {
				cut := *log
				cut.LastTime = min(log.LastTime, until)
				cut.Messages = lists.Filter(log.Messages, func(m serverlog.Message) bool { return m.Time <= until })
				return &cut
			})
			want, got := factsOf(timeline.New(logs), 6), factsOf(timeline.New(withSixfoldPartitions(logs)), 1)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("logs until %v: incidents differ (-want +got):\n%s", until.UTC(), diff)
			}
		}
	})
}
