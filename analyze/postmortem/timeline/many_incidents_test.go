package timeline_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"restate-lint/analyze/page"
	"restate-lint/analyze/postmortem/timeline"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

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
