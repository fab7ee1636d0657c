package timeline_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// plannedOperations is a recording of Restate 1.8.1 with 24 partitions on a busy host: a rolling
// restart, the replacement of a node, and a scale-down. Its logs are reduced to the messages about
// nodes, leaders and segments. The .tsv file has a row for each successful request: the partition,
// and the start and the end in milliseconds after plannedStart.
const plannedOperations = "history/routine/planned-operations"

var plannedStart = time.Date(2026, 12, 31, 18, 54, 40, 0, time.UTC)

func readSuccessfulRequests(t *testing.T) map[cluster.PartitionID][]timeline.Interval {
	t.Helper()
	rows, err := os.ReadFile(testpath.Captures(plannedOperations + ".tsv"))
	if err != nil {
		t.Fatal(err)
	}
	requests := make(map[cluster.PartitionID][]timeline.Interval)
	start := timeline.Time(plannedStart.UnixNano())
	for row := range strings.Lines(string(rows)) {
		var id cluster.PartitionID
		var from, to timeline.Time
		if _, err := fmt.Sscan(row, &id, &from, &to); err != nil {
			t.Fatal(err)
		}
		requests[id] = append(requests[id],
			timeline.Interval{From: start + from*serverlog.Millisecond, To: start + to*serverlog.Millisecond})
	}
	return requests
}

func TestNew_ExcerptOfPlannedOperationsRaisesNoAlarm(t *testing.T) {
	messages, requests := readMessagesIn(t, testpath.Captures(plannedOperations+".tar.zst")), readSuccessfulRequests(t)
	stamp := func(seconds int) string {
		return plannedStart.Add(time.Duration(seconds) * time.Second).Format("2006-01-02T15:04:05")
	}
	random := property.Rand(1)
	for range property.Cases(60) {
		first := random.IntN(400)
		since, until := stamp(first), stamp(first+30+random.IntN(300))
		omitted := fmt.Sprint("restate-", random.IntN(8)) // half of these nodes do not exist
		t.Run(since+" to "+until+" without "+omitted, func(t *testing.T) {
			got := buildTimeline(t, lists.Filter(messages, func(m rawMessage) bool {
				return since <= m.at && m.at < until && m.server != omitted
			}), saveUnchanged)
			checkOnlyHandovers(t, got)
			for _, p := range got.Partitions {
				for _, outage := range p.Outages {
					served := lists.Filter(requests[p.ID], func(request timeline.Interval) bool {
						return outage.From+serverlog.Second < request.From && request.To < outage.To-serverlog.Second
					})
					if len(served) > 1 {
						t.Errorf("partition %v served %d requests in its outage %+v", p.ID, len(served), outage)
					}
				}
			}
		})
	}
}

// checkOnlyHandovers fails if an incident has no end, or if the headline calls a short one an
// OUTAGE.
func checkOnlyHandovers(t *testing.T, tl *timeline.Timeline) {
	t.Helper()
	for i, incident := range tl.Incidents {
		if !incident.HasEnded() {
			t.Errorf("the incident %q is %s, want it resolved", incident.Title, formatPeriod(incident.Period, seconds))
		}
		isShort := incident.LastSeen-incident.Began.Latest < 5*serverlog.Second
		if i == 0 && isShort && strings.HasPrefix(tl.Headline, "OUTAGE") {
			t.Errorf("Headline = %q, want the length of the handover", tl.Headline)
		}
	}
}

// busyOperations is a recording of a rolling restart, an upgrade and a replacement under traffic.
// The .tsv file has a row for each time that a partition was silent for 3 s or more.
const busyOperations = "history/busy/busy-upgrade-and-replacement"

func readSilences(t *testing.T) map[cluster.PartitionID][]timeline.Interval {
	t.Helper()
	rows, err := os.ReadFile(testpath.Captures(busyOperations + ".tsv"))
	if err != nil {
		t.Fatal(err)
	}
	silences := make(map[cluster.PartitionID][]timeline.Interval)
	for row := range strings.Lines(string(rows)) {
		var id cluster.PartitionID
		var from, to timeline.Time // in Unix milliseconds
		if _, err := fmt.Sscan(row, &id, &from, &to); err != nil {
			t.Fatal(err)
		}
		from, to = from*serverlog.Millisecond, to*serverlog.Millisecond
		if last := len(silences[id]) - 1; last >= 0 && from-silences[id][last].To < serverlog.Second {
			silences[id][last].To = to // one late response does not end an outage
		} else {
			silences[id] = append(silences[id], timeline.Interval{From: from, To: to})
		}
	}
	return silences
}

func TestNew_WindowOfBusyClusterTellsOnlyRealOutages(t *testing.T) {
	messages, silences := readMessagesIn(t, testpath.Captures(busyOperations+".tar.zst")), readSilences(t)
	for _, window := range [][2]string{
		{"03:26:25", "03:27:20"}, {"03:27:45", "03:28:15"}, {"03:28:45", "03:29:10"},
		{"03:31:25", "03:31:45"}, {"03:31:45", "03:32:15"}, {"03:35:30", "03:36:05"}, {"03:39:40", "03:40:10"},
		{"03:22:00", "03:41:00"},
	} {
		t.Run(window[0]+" to "+window[1], func(t *testing.T) {
			got := buildTimeline(t, lists.Filter(messages, func(m rawMessage) bool {
				return "2027-01-01T"+window[0] <= m.at && m.at < "2027-01-01T"+window[1]
			}), saveUnchanged)
			const tolerance = 3 * serverlog.Second
			isLong := func(i timeline.Interval) bool { return i.To-i.From >= 5*serverlog.Second }
			count := 0
			for _, p := range got.Partitions {
				for _, outage := range lists.Filter(p.Outages, isLong) {
					count++
					covers := func(s timeline.Interval) bool {
						return s.From-tolerance < outage.From && outage.To < s.To+tolerance
					}
					if !slices.ContainsFunc(silences[p.ID], covers) {
						t.Errorf("partition %v responded in its outage from %v to %v",
							p.ID, outage.From.UTC(), outage.To.UTC())
					}
				}
			}
			if count == 0 {
				t.Errorf("Headline = %q, want an outage of 5 s or more", got.Headline)
			}
		})
	}
}
