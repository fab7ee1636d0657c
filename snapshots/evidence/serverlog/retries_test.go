package serverlog

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/sweep"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

const (
	startedLine     = "INFO restate_worker: Partition 1 started partition_id=1"
	stoppedLine     = "INFO restate_worker: Partition processor stopped partition_id=1"
	fastForwardLine = "INFO restate_worker: Partition processor stopped due to a log gap [1..3], " +
		"will attempt to fast-forward on restart partition_id=1"
	trimGapLine  = "ERROR restate_worker: A log trim gap was encountered, but no snapshot is available partition_id=1"
	exitedLine   = "ERROR restate_worker: Partition processor exited unexpectedly partition_id=1 err=a snapshot is required"
	diskFullLine = "ERROR restate_worker: Partition processor exited unexpectedly partition_id=1 err=No space left on device"
)

var retriesBegin = Time(time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC).UnixNano())

// lineAt returns a line of a log with the given time and text.
func lineAt(at Time, text string) string {
	return at.UTC().Format("2006-01-02T15:04:05.000000Z ") + text + "\n"
}

// retryLines returns the lines of a server that joins its cluster, loses a peer, and from
// retriesBegin on logs the texts of attempt count times, once in each period.
func retryLines(attempt []string, count int, period Time) []string {
	lines := []string{
		lineAt(retriesBegin-Minute, "INFO restate_node: My Node ID is N1:2 node_name=n1"),
		lineAt(retriesBegin-Second, "INFO restate_node: N2:1 transitioned from Alive to Dead (gossip-age=11)"),
	}
	for i := range count {
		for j, text := range attempt {
			lines = append(lines, lineAt(retriesBegin+Time(i)*period+Time(j)*1001*Time(time.Microsecond), text))
		}
	}
	return lines
}

// readFiles reads the lines of each file as the commands do, and returns the merged logs.
func readFiles(t *testing.T, files map[string][]string) (logs []*Log) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		read, err := Read(text.FromBytes(name, []byte(strings.Join(files[name], ""))))
		if err != nil {
			t.Fatal(err)
		}
		logs = Append(logs, read...)
		DropOldMessages(logs)
	}
	if logs = Merge(logs); len(logs) != 1 {
		t.Fatalf("read the logs of %d servers, want 1", len(logs))
	}
	return logs
}

// logLayouts distribute the lines of one server over files.
var logLayouts = map[string]func(lines []string) map[string][]string{
	"one file": func(lines []string) map[string][]string { return map[string][]string{"n1.log": lines} },
	"newest line first": func(lines []string) map[string][]string {
		reversed := slices.Clone(lines)
		slices.Reverse(reversed)
		return map[string][]string{"n1.log": reversed}
	},
	"standard error in its own file": func(lines []string) map[string][]string {
		isError := func(line string) bool { return strings.Contains(line, " ERROR ") }
		return map[string][]string{
			"n1.stderr.log": lists.Filter(lines, isError),
			"n1.stdout.log": slices.DeleteFunc(slices.Clone(lines), isError),
		}
	},
	"rotated files": func(lines []string) map[string][]string {
		return map[string][]string{"n1.log.1": lines[:len(lines)/2], "n1.log": lines[len(lines)/2:]}
	},
}

// A retrySummary is what a log shows about the retries of a replica.
type retrySummary struct {
	DroppedBefore             Time
	PeerDeaths, Starts        int32
	Failures                  int32
	FirstFailure, LastFailure Time // rounded down to a second
}

// summarizeRetries returns the summary of log, in which only the failures with the given reason
// count.
func summarizeRetries(log *Log, reason Reason) retrySummary {
	summary := retrySummary{DroppedBefore: log.DroppedBefore, FirstFailure: forever}
	for _, m := range log.Messages {
		switch {
		case m.Kind == PeerDead:
			summary.PeerDeaths += m.Count
		case m.Kind == ProcessorStarted:
			summary.Starts += m.Count
		case m.Kind == ProcessorFailed && m.Reason == reason:
			summary.Failures += m.Count
			summary.FirstFailure = min(summary.FirstFailure, m.Time-m.Time%Second)
			summary.LastFailure = max(summary.LastFailure, m.LastTime-m.LastTime%Second)
		}
	}
	return summary
}

func TestDropOldMessages_KeepsBothEndsOfRetries(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	for name, loop := range map[string]struct {
		attempt []string
		count   int32 // enough for standard output alone to exceed the limit
		period  Time
		reason  Reason
	}{
		"trim gap": {
			[]string{startedLine, stoppedLine, fastForwardLine, trimGapLine, exitedLine},
			17_000, 2 * Second, ReasonTrimGapNoSnapshot,
		},
		"failure with a back-off": {[]string{startedLine, stoppedLine, diskFullLine}, 26_000, 31 * Second, ReasonDiskFull},
	} {
		attempts := loop.count
		lines := retryLines(loop.attempt, int(attempts), loop.period)
		end := retriesBegin + Time(attempts)*loop.period
		want := retrySummary{
			PeerDeaths: 1, Starts: attempts, Failures: attempts, FirstFailure: retriesBegin, LastFailure: end - loop.period,
		}
		for _, layout := range sweep.Every(3, slices.Sorted(maps.Keys(logLayouts))) {
			layOut := logLayouts[layout]
			t.Run(name+"/"+layout+"/goes on", func(t *testing.T) {
				logs := readFiles(t, layOut(lines))
				if diff := cmp.Diff(want, summarizeRetries(logs[0], loop.reason)); diff != "" {
					t.Errorf("retries mismatch (-want +got):\n%s", diff)
				}
				got := lists.Map(UnresolvedErrors(logs), func(m Message) Reason { return m.Reason })
				if diff := cmp.Diff([]Reason{loop.reason}, got); diff != "" {
					t.Errorf("UnresolvedErrors() mismatch (-want +got):\n%s", diff)
				}
			})
			t.Run(name+"/"+layout+"/ends", func(t *testing.T) {
				logs := readFiles(t, layOut(append(slices.Clip(lines), lineAt(end, startedLine))))
				logs[0].collapseRetries() // so that the end is collapsed too
				want := want
				want.Starts++
				if diff := cmp.Diff(want, summarizeRetries(logs[0], loop.reason)); diff != "" {
					t.Errorf("retries mismatch (-want +got):\n%s", diff)
				}
				if got := UnresolvedErrors(logs); len(got) != 0 {
					t.Errorf("UnresolvedErrors() = %+v, want none after a successful start", got)
				}
			})
		}
	}
}

func TestDropOldMessages_CollapsesRetriesOnlyAtTheLimit(t *testing.T) {
	for name, test := range map[string]struct{ starts, snapshots, want int }{
		"below the limit":              {starts: 2*maxMessages - 1, want: 2*maxMessages - 1},
		"at the limit":                 {starts: 2 * maxMessages, want: 2},
		"snapshots count on their own": {starts: 2*maxMessages - 1, snapshots: 1, want: 2 * maxMessages},
	} {
		t.Run(name, func(t *testing.T) {
			log := &Log{Messages: slices.Concat(
				slices.Repeat([]Message{{Kind: ProcessorStarted, Time: Hour, LastTime: Hour, Count: 1}}, test.starts),
				slices.Repeat([]Message{{Kind: SnapshotAvailable, Time: Hour, LastTime: Hour, Count: 1}}, test.snapshots),
			)}
			DropOldMessages([]*Log{log})
			if got := len(log.Messages); got != test.want {
				t.Errorf("kept %d messages, want %d", got, test.want)
			}
			if got := cap(log.Messages); got > 4*test.want {
				t.Errorf("kept room for %d messages, want at most %d", got, 4*test.want)
			}
		})
	}
}

// Each log has four failures of partition 1, then one other message and a pause, and four more
// failures.
func TestCollapseRetries_EndsSeriesWhereAnOutageMayBeginOrEnd(t *testing.T) {
	oneSeries, twoSeries := []int32{7, 1}, []int32{3, 1, 3, 1}
	for name, test := range map[string]struct {
		between    Message
		pause      Time
		wantCounts []int32
	}{
		"a start of the replica":     {between: Message{Kind: ProcessorStarted, ID: 1}, wantCounts: oneSeries},
		"a long pause":               {Message{Kind: ProcessorStarted, ID: 1}, maxRetryPause, twoSeries},
		"an election":                {between: Message{Kind: BecameLeader, ID: 1}, wantCounts: twoSeries},
		"another partition's leader": {between: Message{Kind: BecameLeader, ID: 2}, wantCounts: oneSeries},
		"a new segment":              {between: Message{Kind: LogReconfigured, ID: 1}, wantCounts: twoSeries},
		"a start of the server":      {between: Message{Kind: ServerStarting}, wantCounts: twoSeries},
		"a join without a start":     {between: Message{Kind: JoinedCluster}, wantCounts: twoSeries},
		"a pause of the server":      {between: Message{Kind: ProcessPaused}, wantCounts: twoSeries},
		"a shutdown":                 {between: Message{Kind: ShuttingDown}, wantCounts: twoSeries},
		"a fatal error":              {between: Message{Kind: FatalError}, wantCounts: twoSeries},
		"a peer leaves":              {between: Message{Kind: PeerLeft}, wantCounts: twoSeries},
		"a peer dies":                {between: Message{Kind: PeerDead}, wantCounts: twoSeries},
		"a peer is in a crash loop":  {between: Message{Kind: PeerDead, Number: 1}, wantCounts: oneSeries},
	} {
		t.Run(name, func(t *testing.T) {
			failures := slices.Repeat([]Message{{Kind: ProcessorFailed, ID: 1}}, 4)
			log := &Log{Messages: slices.Concat(failures, []Message{test.between}, failures)}
			for i := range log.Messages {
				at := Hour + Time(i)*Second
				if i > len(failures) {
					at += test.pause
				}
				log.Messages[i].Time, log.Messages[i].LastTime, log.Messages[i].Count = at, at, 1
			}
			log.collapseRetries()
			kept := lists.Filter(log.Messages, func(m Message) bool { return m.Kind == ProcessorFailed })
			if diff := cmp.Diff(test.wantCounts, lists.Map(kept, func(m Message) int32 { return m.Count })); diff != "" {
				t.Errorf("counts of the failures mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// One copy of a log was saved early in the outage, and the other when it had exceeded the limit.
func TestAppend_RecognizesCopyWhoseRetriesAreCollapsed(t *testing.T) {
	const attempts = 20_000
	for name, fraction := range map[string]string{"microseconds": "$0", "whole seconds": ""} {
		t.Run(name, func(t *testing.T) {
			fractionPattern := regexp.MustCompile(`\.\d{6}`)
			lines := lists.Map(retryLines([]string{startedLine, stoppedLine, diskFullLine}, attempts, 2*Second),
				func(line string) string { return fractionPattern.ReplaceAllString(line, fraction) })
			logs := readFiles(t, map[string][]string{"early/n1.log": lines[:302], "late/n1.log": lines})
			if got := summarizeRetries(logs[0], ReasonDiskFull).Failures; got != attempts {
				t.Errorf("found %d failures, want %d", got, attempts)
			}
		})
	}
}

func TestUnresolvedErrors_FindsRetriesBelowTheLimitInEachLayout(t *testing.T) {
	lines := retryLines([]string{startedLine, stoppedLine, diskFullLine}, 5, 2*Second)
	for layout, layOut := range logLayouts {
		t.Run(layout, func(t *testing.T) {
			got := lists.Map(UnresolvedErrors(readFiles(t, layOut(lines))), func(m Message) Reason { return m.Reason })
			if diff := cmp.Diff([]Reason{ReasonDiskFull}, got); diff != "" {
				t.Errorf("UnresolvedErrors() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
