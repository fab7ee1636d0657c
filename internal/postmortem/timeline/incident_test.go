package timeline_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"restate-lint/analyze/page"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

var storiesDir = testpath.Captures("server-logs/stories/")

func loadTimeline(t *testing.T, path string) *timeline.Timeline {
	t.Helper()
	logs, _, err := load.Loader{}.Collect(path)
	if err != nil {
		t.Fatal(err)
	}
	return timeline.New(logs)
}

func TestNew_OutagesAccurateToThreeSeconds(t *testing.T) {
	const off = 3 * time.Second
	var truths map[string]testincident.GroundTruth
	content, err := os.ReadFile(storiesDir + "truth.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(content, &truths); err != nil {
		t.Fatal(err)
	}
	if len(truths) != 4 {
		t.Fatalf("truth.json has %d incidents, want 4", len(truths))
	}
	for name, truth := range truths {
		t.Run(name, func(t *testing.T) {
			got := loadTimeline(t, storiesDir+name+".tar.gz")
			if len(got.Partitions) != len(truth) {
				t.Errorf("New() found %d partitions, want %d", len(got.Partitions), len(truth))
			}
			if len(got.Caveats) > 0 {
				t.Errorf("Caveats = %q, want none", got.Caveats)
			}
			for _, p := range got.Partitions {
				reported := p.Outages
				for _, real := range truth[p.ID] {
					same := func(s timeline.Interval) bool {
						return s.From.UTC().Sub(real.From).Abs() < off && s.To.UTC().Sub(real.To).Abs() < off
					}
					if real.To.Sub(real.From) > off && !slices.ContainsFunc(reported, same) {
						t.Errorf("the outage of partition %d from %v is not reported", p.ID, real.From)
					}
					reported = slices.DeleteFunc(reported, same)
				}
				if len(reported) > 0 {
					t.Errorf("partition %d has invented outages: %+v", p.ID, reported)
				}
			}
		})
	}
}

func TestNew_NamesRootCause(t *testing.T) {
	for path, words := range map[string]struct{ want, forbidden []string }{
		"stories/crash-while-restarting": {
			want:      []string{"restate-0 crashed while restate-1 restarted", "restate-1 crashed"},
			forbidden: []string{"manually"},
		},
		"stories/restart-in-a-hurry": {
			want:      []string{"a, b and c were restarted one after another"},
			forbidden: []string{"manually", "crashed"},
		},
		"stories/one-server-1.6.2": {
			want: []string{"All partitions were unavailable for 21 s", "the cluster down since 01:54:42",
				"available again at 01:54:06", "All partitions: solo crashed", "solo shut down on request"},
		},
		"stories/slow-start-1.6.2": {
			want:      []string{"All partitions were unavailable for 2 min", "n1, n2 and n3 crashed at the same time"},
			forbidden: []string{"manually"},
		},
		"stories/endpoint-down": {
			want: []string{"The service at 127.0.0.1:25239 was unreachable", "The fault is outside the cluster"},
		},
		"stories/links-cut": {
			want:      []string{"e1 and e2 could not reach each other", "e2 and e3 could not reach each other"},
			forbidden: []string{"manually", "crashed"},
		},
		"stories/disk-full": {
			want: []string{"Unknown", "The server rejects writes until it is restarted: the disk is full"},
		},
		"incidents/cut-off-1.8.1/logs": {
			want:      []string{"n1 was isolated", "n2 was isolated"},
			forbidden: []string{"slow", "manually"},
		},
		"incidents/cut-off-1.6.2/logs": {
			want:      []string{"n1 was isolated"},
			forbidden: []string{"slow", "manually"},
		},
		"incidents/freezes-1.8.1/logs": {
			want:      []string{"n1 stalled for 15 s", "n2 stalled for 24 s"},
			forbidden: []string{"crashed", "isolated", "manually"},
		},
		"incidents/outages-1.7.12/logs": {
			want:      []string{"n1 stalled for 7 s"},
			forbidden: []string{"isolated", "manually"},
		},
		"incidents/faults/logs": {
			want:      []string{"lost contact with other nodes", "exited at startup: its log server lost its data"},
			forbidden: []string{"isolated"},
		},
	} {
		t.Run(path, func(t *testing.T) {
			tl := loadTimeline(t, testpath.Captures("server-logs/"+path+".tar.gz"))
			got := renderTimeline(tl)
			for _, incident := range tl.Incidents {
				got += incident.Title + "\n"
			}
			for _, want := range words.want {
				if !strings.Contains(got, want) {
					t.Errorf("want %q in the timeline:\n%s", want, got)
				}
			}
			for _, forbidden := range words.forbidden {
				if strings.Contains(got, forbidden) {
					t.Errorf("want no %q in the timeline:\n%s", forbidden, got)
				}
			}
		})
	}
}

const startLine = " INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n1"

func TestNew_ReportsDuplicateProcess(t *testing.T) {
	first := readLog(t, becameLeaderLine,
		"31 ERROR restate_core::task_center: Shutting down: task 6 failed with: node has been preempted by another instance")
	second := testincident.File{Name: "again.log", Content: []byte("2026-12-22T07:00:30.0Z" + startLine + "\n" +
		"2026-12-22T07:00:30.5Z INFO restate_node: My Node ID is N1:2 node_name=n1\n" +
		"2026-12-22T07:00:32.0Z INFO restate_node: Restate node roles [worker] were started\n" +
		"2026-12-22T07:00:35.0Z INFO restate_worker: Processor became leader of epoch e3 partition_id=0\n" +
		"2026-12-22T07:05:00.0Z INFO restate_worker: Rebalancing the memory budget\n")}.Parse(t)
	got := renderTimeline(timeline.New(append(first, second...)))
	if want := "n1 exited: a second process was started as the same node"; !strings.Contains(got, want) {
		t.Errorf("want %q in the timeline:\n%s", want, got)
	}
	for _, forbidden := range []string{"crash", "did not return"} {
		if strings.Contains(got, forbidden) {
			t.Errorf("want no %q in the timeline:\n%s", forbidden, got)
		}
	}
}

func TestHeadline_GivesReasonForFailedStarts(t *testing.T) {
	var log string
	for second := range 3 {
		at := fmt.Sprintf("2026-12-22T07:00:0%d", second)
		log += at + ".1Z" + startLine + "\n" + at + ".2Z ERROR restate_server: Restate application failed " +
			"error=building worker failed: Unsupported protocol: file:///secret\n"
	}
	got := timeline.New(testincident.File{Name: "n1.log", Content: []byte(log)}.Parse(t)).Headline
	if want := "n1 exited at every startup: Unsupported protocol: file://… (n1.log:2)."; got != want {
		t.Errorf("Headline = %q, want %q", got, want)
	}
}

// A link that breaks twice, and works in between, yields two events.
func TestNew_SeparatesRepeatedLinkFailures(t *testing.T) {
	var logs []*serverlog.Log
	for node := 1; node <= 2; node++ {
		fails := fmt.Sprintf(" WARN restate_bifrost: Append wave failed, retrying with a new wave after 1s. "+
			"Status is [N%d(ERROR(attempts=5))] log_id=%d", 3-node, node)
		logs = append(logs, readLogOf(t, node, "20"+fails, "30"+fails, "3000"+fails, "3010"+fails)...)
	}
	const want = "n1 and n2 could not reach each other for 14 s:"
	if got := renderTimeline(timeline.New(logs)); strings.Count(got, want) != 2 {
		t.Errorf("want %q twice in the timeline:\n%s", want, got)
	}
}

// Log lines with invalid or extreme node ids and numbers must not cause a panic.
func TestNew_ToleratesInvalidNodeIDs(t *testing.T) {
	for _, node := range []string{"N0:1", "N0", "N", "N1:1", "N4294967296:0", "N99999999999999999999999:1"} {
		for _, rest := range []string{
			"%s transitioned from Alive to Dead",
			"%s transitioned from Alive to Dead (gossip-age=99999999999999999999)",
			"%s transitioned from Suspect(since 99999999h) to Alive",
			"My Node ID is %s", "Peer shutdown notification received peer=%s",
			"Every reign must end. Conceding to %s at epoch e3",
			"Applied new configuration new_configuration=v2; [%s]", "Append wave failed, Status is [%s(ERROR",
			"Node '%s' has registered before with a different storage id",
		} {
			line := " INFO restate_node: " + fmt.Sprintf(rest, node)
			got := timeline.New(readLog(t, becameLeaderLine, "20"+line, "21"+line))
			if got.Headline == "" {
				t.Errorf("the timeline of %q has no headline", line)
			}
			if rendered := renderTimeline(got); strings.Contains(rendered, "N0") {
				t.Errorf("want no N0 in the timeline of %q:\n%s", line, rendered)
			}
		}
	}
}

// A trueIncident is known from the operator's commands, the clients and the trim points.
type trueIncident struct {
	impact       timeline.Impact
	nodes        []cluster.NodeID
	began, ended timeline.Window // ended is zero if the incident lasts
}

// during returns the window between two times of day in the night of the recording.
func during(earliest, latest string) timeline.Window {
	parse := func(clock string) timeline.Time {
		at, _ := time.Parse(time.DateTime, "2026-12-31 "+clock)
		if at.Hour() == 23 {
			at = at.AddDate(0, 0, -1)
		}
		return timeline.Time(at.UnixNano())
	}
	return timeline.Window{Earliest: parse(earliest), Latest: parse(latest)}
}

// trueIncidents are those of many-incidents.tar.zst, ten minutes of a cluster with Restate 1.8.1.
// Two nodes were removed too early, one was disabled twice, and two were killed. Then the metadata
// was restored from a backup, which lost records. Two exports were retried, and one full capture
// failed. Only the nodes that exist at the end have logs.
var trueIncidents = []trueIncident{
	{timeline.ImpactData, []cluster.NodeID{6}, during("23:58:40", "23:58:41"), during("00:01:28", "00:01:43")},
	{timeline.ImpactData, []cluster.NodeID{7}, during("23:59:06", "23:59:07"), during("00:02:10", "00:02:21")},
	{timeline.ImpactData, []cluster.NodeID{8}, during("00:00:32", "00:00:33"), during("00:00:51", "00:00:52")},
	{timeline.ImpactData, []cluster.NodeID{8}, during("00:01:08", "00:01:09"), during("00:02:08", "00:02:09")},
	{timeline.ImpactOutage, []cluster.NodeID{9, 10}, during("00:03:27", "00:03:28"), during("00:04:33", "00:04:41")},
	{timeline.ImpactOutage, []cluster.NodeID{8, 9, 10, 11}, during("00:05:45", "00:05:47"), timeline.Window{}},
	{timeline.ImpactOlderMetadata, nil, during("00:05:45", "00:05:54"), during("00:05:45", "00:05:54")},
	{timeline.ImpactData, nil, during("00:05:45", "00:06:03"), timeline.Window{}},
}

// isToldBy reports whether all that told states is true of the incident. The input ends at end.
func (truth trueIncident) isToldBy(told *timeline.Incident, end timeline.Time) bool {
	omitsNodes := told.Impact == timeline.ImpactOutage && len(told.Nodes) == 0
	hasRightNodes := omitsNodes || slices.Equal(told.Nodes, truth.nodes)
	isSeenTooEarly := told.LastSeen < truth.began.Earliest-10*serverlog.Second
	switch {
	case told.Impact != truth.impact, !hasRightNodes, !allows(told.Began, truth.began), isSeenTooEarly:
		return false
	case told.HasEnded():
		return allows(told.Ended, truth.ended)
	case truth.ended.Latest == 0, told.Impact != timeline.ImpactOutage: // exports still list trimmed segments
		return true
	case told.Ending == timeline.Ongoing:
		return end <= truth.ended.Latest
	}
	return told.LastSeen <= truth.ended.Latest
}

// isShownBy reports whether c was taken during the incident, and is of a kind that can show it.
func (truth trueIncident) isShownBy(c capture) bool {
	named, _ := time.Parse("prod-20060102T150405Z", strings.TrimSuffix(c.name, ".tar"))
	at := timeline.Time(named.UnixNano())
	isOver := truth.ended.Latest != 0 && at+10*serverlog.Second > truth.ended.Earliest
	isInMetadata := truth.impact == timeline.ImpactData && truth.nodes != nil
	canShow := isInMetadata || c.nodes == ""
	return canShow && at > truth.began.Latest && !isOver
}

func TestTimeline_IsTrueOnAnyMixOfARecording(t *testing.T) {
	dir := testcapture.Extract(t, testpath.Captures("history/many-incidents.tar.zst"))
	exports, full := readCaptures(t, dir+"/exports"), readCaptures(t, dir+"/full")
	logs := serverlog.Merge(parseAll(t, testincident.ReadFiles(t, dir+"/logs")))
	// Without a capture between them, the two times that N8 was disabled look like one.
	const enabled = "prod-20261231T000055Z"
	separator := lists.Filter(exports, func(c capture) bool { return c.name == enabled })
	exports = lists.Filter(exports, func(c capture) bool { return c.name != enabled })

	property.Check(t, func(r *rapid.T) {
		captures := slices.Concat(separator, drawSubset(r, exports), drawSubset(r, full))
		hasLogs := rapid.Bool().Draw(r, "has logs")
		tl := timelinesOf(lists.Filter(logs, func(*serverlog.Log) bool { return hasLogs }), captures...)[0]
		printed, end := printedText(tl, false), tl.Span().Latest
		for _, told := range tl.Incidents {
			if !slices.ContainsFunc(trueIncidents, func(truth trueIncident) bool { return truth.isToldBy(told, end) }) {
				r.Fatalf("the period %s of %q contradicts the recording:\n%s",
					formatPeriod(told.Period, seconds), told.Title, printed)
			}
		}
		for i, truth := range trueIncidents {
			isLoggable := truth.impact == timeline.ImpactOutage || truth.ended.Latest == 0
			isShown := slices.ContainsFunc(captures, truth.isShownBy)
			isTold := slices.ContainsFunc(tl.Incidents,
				func(told *timeline.Incident) bool { return truth.isToldBy(told, end) })
			isEvident := isShown || hasLogs && isLoggable
			if isEvident && !isTold {
				r.Fatalf("want incident %d of the truth in:\n%s", i, printed)
			}
		}
		lines := strings.Split(strings.TrimSpace(printed), "\n")
		if len(lines) > 65 {
			r.Fatalf("the report has %d lines, want at most 65:\n%s", len(lines), printed)
		}
		if width := slices.Max(lists.Map(lines, page.DisplayWidth)); width > 110 {
			r.Fatalf("the report has %d columns, want at most 110:\n%s", width, printed)
		}
	})

	everything := timelinesOf(logs, slices.Concat(separator, exports, full)...)[0]
	t.Run("all evidence", func(t *testing.T) {
		if got, want := len(everything.Incidents), len(trueIncidents); got != want {
			t.Errorf("all evidence gives %d incidents, want %d", got, want)
		}
		testoutput.AssertGolden(t, "many-incidents.txt", []byte(printedText(everything, false)))
	})
	t.Run("a failed capture hides no event", func(t *testing.T) {
		isChecked := func(c capture) bool { return c.Coverage.Unchecked == nil }
		withoutFailed := timelinesOf(logs, slices.Concat(separator, exports, lists.Filter(full, isChecked))...)[0]
		for _, want := range withoutFailed.MetadataChanges {
			isSame := func(e timeline.Event) bool { return e.Title == want.Title && e.Window == want.Window }
			if !slices.ContainsFunc(everything.MetadataChanges, isSame) {
				t.Errorf("a failed capture hides the event %q", want.Title)
			}
		}
	})
}

func TestTimeline_ReportsAFullStopDespiteAMissingLog(t *testing.T) {
	dir := testcapture.Extract(t, testpath.Captures("history/many-incidents.tar.zst"))
	logs := serverlog.Merge(parseAll(t, testincident.ReadFiles(t, dir+"/logs")))
	tl := timeline.New(lists.Filter(logs, func(log *serverlog.Log) bool { return log.NodeID() != 8 }))
	fullStop := trueIncidents[5]
	if !slices.ContainsFunc(tl.Incidents, func(told *timeline.Incident) bool { return fullStop.isToldBy(told, tl.To) }) {
		t.Errorf("want the outage of 00:05:45 in:\n%s", printedText(tl, false))
	}
}

// Reports also mention the cluster's numbered logs, as in "logs 0-3 are writable again".
func TestReport_CallsTheFilesServerLogs(t *testing.T) {
	ofFiles := regexp.MustCompile(`(?i)(\w+) logs? (?:ends?|begins?|shows?|do(?:es)? not|in the input|of \S+ (?:has|and))\b`)
	mentions := 0
	for _, name := range []string{
		"server-logs/incidents/orders/logs.tar.gz", "server-logs/stories/one-server-1.6.2.tar.gz",
		"history/outages/logs-at-level-warn.tar.zst", "history/outages/outage-in-the-logs-of-new-pods.tar.zst",
		"history/outages/delayed-call-crashes-two-nodes.tar.zst", "history/one-node/killed-while-idle.tar.zst",
	} {
		files := testincident.ParseLogs(t, testpath.Captures(name))
		for _, logs := range append(files, slices.Concat(files...)) {
			for _, match := range ofFiles.FindAllStringSubmatch(renderTimeline(timeline.New(logs)), -1) {
				if mentions++; !strings.EqualFold(match[1], "server") {
					t.Errorf("the report on %s says %q, want \"server logs\"", name, match[0])
				}
			}
		}
	}
	if mentions == 0 {
		t.Error("no report mentions the server logs")
	}
}
