package timeline_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/postmortem/timeline"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence/serverlog"
)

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
