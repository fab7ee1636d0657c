package timeline_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// plannedOperations is a recording of Restate 1.8.1 with 24 partitions on a busy host: a rolling
// restart, the replacement of a node, and a scale-down. Its logs are reduced to the messages about
// nodes, leaders and segments. The .tsv file has a row for each successful request: the partition,
// and the start and the end in milliseconds after plannedStart.
const plannedOperations = "history/calm/planned-operations"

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
