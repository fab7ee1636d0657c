package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/timeline"
)

// The log that is missing may say that a server reconfigured a log by itself.
func TestNobodyIsBlamedWithoutAllLogs(t *testing.T) {
	files := logsOf(t, "orders")
	reconfigured := func(e timeline.Event) bool { return e.Kind == "reconfigured" }
	if !slices.ContainsFunc(timeline.New(slices.Concat(files...)).Events, reconfigured) {
		t.Error("with all logs, nobody reconfigured one by hand")
	}
	for without := range files {
		got := timeline.New(slices.Concat(slices.Delete(slices.Clone(files), without, without+1)...)).Events
		if i := slices.IndexFunc(got, reconfigured); i >= 0 {
			t.Errorf("without log %d: %s", without, got[i].Title)
		}
	}
}

// A log may name any number of nodes. Their events stay readable, and time does not grow with the square of their number.
func TestNodesAreBounded(t *testing.T) {
	var lines []string
	for i := range 3000 {
		lines = append(lines, fmt.Sprintf("%f INFO restate_node::failure_detector: N%d:1 transitioned from Alive to Dead(gossip-age=10)", 20+float64(i/2)/1e6, 2+i/2))
	}
	got := timeline.New(readLog(t, lines...))
	if len(got.Nodes) != 1024 || !slices.ContainsFunc(got.Holes, func(hole string) bool { return strings.Contains(hole, "1,024 nodes or more") }) {
		t.Errorf("%d nodes, and not known: %q", len(got.Nodes), got.Holes)
	}
	if told := got.Told(0); len(told) != 1 || !strings.HasSuffix(told[0].Name, " and 1,016 more") {
		t.Errorf("told %d events, the first of %.100s", len(told), told[0].Name)
	}
}

func TestANodeIsNamedOnceInAnEvent(t *testing.T) {
	const died, returned = "INFO restate_node::failure_detector: N2:1 transitioned from Alive to Dead(gossip-age=1)", "INFO restate_node::failure_detector: N2:1 transitioned from Suspect(since 1ms) to Alive"
	for _, e := range timeline.New(readLog(t, "20 "+died, "20.2 "+returned, "20.4 "+died, "20.6 "+returned)).Told(0) {
		if e.Name != "N2" {
			t.Errorf("%q %s", e.Name, e.What)
		}
	}
}

// Events that are told together lose nothing at a comma, be it in a name or between the numbers of logs.
func TestCommasCutNothingOff(t *testing.T) {
	const what = "logs 0, 2 reconfigured by hand"
	got := timeline.Timeline{Events: []timeline.Event{
		{Time: 1, Last: 1, Count: 1, Kind: "reconfigured", What: what},
		{Time: 2, Last: 2, Count: 1, Kind: "cut off", Name: "east, 1", What: "was cut off from the others"},
		{Time: 5e9, Last: 5e9, Count: 1, Kind: "reconfigured", What: what},
	}}
	if told := got.Told(2); len(told) != 2 || told[0].Title != what || told[1].Title != "east, 1 was cut off from the others" {
		t.Errorf("%+v", told)
	}
}
