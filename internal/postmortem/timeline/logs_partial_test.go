package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence/serverlog"
)

// losing returns a test for the messages of a server between two times of day. "" is no limit.
func losing(server, since, until string) func(rawMessage) bool {
	return func(m rawMessage) bool {
		return m.server == server && m.at[11:] > since && (until == "" || m.at[11:] < until)
	}
}

// buildWithout returns the timeline of the logs of a recording, without the lost messages.
func buildWithout(t *testing.T, recording string, isLost func(rawMessage) bool) *timeline.Timeline {
	t.Helper()
	return buildTimeline(t, slices.DeleteFunc(readMessagesIn(t, testpath.Captures(recording)), isLost), saveUnchanged)
}

// In each case, the recording refutes the forbidden text.
func TestNew_PartialLogsClaimLess(t *testing.T) {
	const isolated = "history/outages/isolated-node-restarted-then-peer-crashes.tar.zst"
	for _, c := range []struct {
		name, recording string
		isLost          func(rawMessage) bool
		forbidden, want string
	}{
		{"one of two observers lacks a crash", "history/routine/one-clock.tar.zst",
			losing("n1", "19:19:32", "19:19:42"), "All partitions were available", "Server log lines are missing"},
		{"only the log of a node that joined", "history/routine/first-start-and-handover.tar.zst",
			func(m rawMessage) bool { return m.server != "n3" }, "All partitions were available", "only nodes that joined"},
		{"a log ends before its election", "history/restores/killed-under-traffic.tar.zst",
			losing("n2", "23:04:45.5", ""), "OUTAGE since", "last seen at 23:04:45"},
		{"an isolated node without a log is not known to hang", isolated,
			losing("restate-2", "", ""), "hung", "N3 crashed or became unresponsive"},
		{"nor to start when it returns", isolated, losing("restate-2", "", ""), "N3 started", "N3 was running again"},
		{"an outage may continue the previous one", "history/outages/role-dropped-then-all-restarted.tar.zst",
			losing("restate-1", "16:12:27", ""), "unavailable for 27 s,", "unavailable for at least 27 s"},
		{"a failing processor follows a short outage", "history/outages/long-outage-beside-quiet-log-servers.tar.gz",
			losing("n5", "", ""), "All partitions", "do not show whether partitions 0-3 were available"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := renderTimeline(buildWithout(t, c.recording, c.isLost))
			if strings.Contains(got, c.forbidden) || !strings.Contains(got, c.want) {
				t.Errorf("want %q, and no %q, in the timeline:\n%s", c.want, c.forbidden, got)
			}
		})
	}
}

// The new leaders added their segments by 01:50:37, but did not serve before 01:52:05.
func TestNew_NewSegmentEndsNoOutageBeforeTheCatchUp(t *testing.T) {
	got := buildWithout(t, "server-logs/stories/slow-start-1.6.2.tar.gz", losing("n1", "01:50:24", ""))
	if len(got.Incidents) == 0 {
		t.Error("the timeline has no incident, want one for the slow start")
	}
	for _, i := range got.Incidents {
		if end := i.Ended.Latest.UTC().Format(seconds); end > "50:14" && end < "52:05" {
			t.Errorf("the incident %q has ended by %s, want no end before 52:05", i.Title, end)
		}
	}
}

// The log of restate-0 is rotated at 02:13:02 and 02:13:57. Only the file in between shows that
// restate-1 crashed, and that partition 0 failed from 02:13:07 to 02:13:53.
func TestNew_LostRotatedFile_Decisions(t *testing.T) {
	all := readMessagesIn(t, testpath.Captures("history/outages/isolated-node-restarted-then-peer-crashes.tar.zst"))
	for _, c := range []struct {
		oldest, middle, newest string // the ends of the file names; the middle file may be lost
		wantsGap               bool
	}{
		{".log.2", ".log.1", ".log", false},
		{".log.2", "", ".log", true},
		{".log.11", "", ".log.9", true},
		{".log.1", ".log.2", ".log", false}, // the numbers rise
		{".log.1", "", ".log.3", true},
		{".log.1", "", ".log", false}, // the names do not show the loss
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			isMiddle := losing("restate-0", "02:13:02", "02:13:57")
			kept := slices.DeleteFunc(slices.Clone(all), func(m rawMessage) bool { return c.middle == "" && isMiddle(m) })
			got := buildTimeline(t, kept, func(i int, m rawMessage) (string, string) {
				switch {
				case m.server != "restate-0":
					return saveUnchanged(i, m)
				case isMiddle(m):
					return m.server + c.middle, m.text
				case m.at[11:] < "02:13:02":
					return m.server + c.oldest, m.text
				}
				return m.server + c.newest, m.text
			})
			during := got.From + 110*serverlog.Second // 02:13:31
			isUnknown := slices.ContainsFunc(got.Partitions[0].Unknown, func(i timeline.Interval) bool {
				return i.From < during && (i.To == 0 || during < i.To)
			})
			rendered := renderTimeline(got)
			if hasGap := strings.Contains(rendered, "lines are missing"); hasGap != c.wantsGap || hasGap && !isUnknown {
				t.Errorf("gap = %t, unknown = %t, want %t:\n%s", hasGap, isUnknown, c.wantsGap, rendered)
			}
		})
	}
}
