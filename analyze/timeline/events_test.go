package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/timeline"
)

// A missing log might show that a server reconfigured the log automatically.
func TestNew_ManualReconfigurationNeedsAllLogs(t *testing.T) {
	files := parseIncidentLogs(t, "orders")
	reconfigured := func(e timeline.Event) bool { return e.Kind == "log-reconfigured" }
	if !slices.ContainsFunc(timeline.New(slices.Concat(files...)).Events, reconfigured) {
		t.Error("no manual reconfiguration found with all logs")
	}
	for without := range files {
		got := timeline.New(slices.Concat(slices.Delete(slices.Clone(files), without, without+1)...)).Events
		if i := slices.IndexFunc(got, reconfigured); i >= 0 {
			t.Errorf("without log %d: %s", without, got[i].Title)
		}
	}
}

// A log can name any number of nodes. The events must stay readable, and the run time must not be
// quadratic in the number of nodes.
func TestNew_LimitsNodes(t *testing.T) {
	var lines []string
	for i := range 3000 {
		lines = append(lines, fmt.Sprintf("%f INFO restate_node::failure_detector: N%d:1 transitioned from Alive to Dead(gossip-age=10)", 20+float64(i/2)/1e6, 2+i/2))
	}
	got := timeline.New(readLog(t, lines...))
	if len(got.Nodes) != 1024 || !slices.ContainsFunc(got.Caveats, func(hole string) bool {
		return strings.Contains(hole, "1,024 nodes or more")
	}) {
		t.Errorf("%d nodes, caveats %q", len(got.Nodes), got.Caveats)
	}
	if events := got.ListedEvents(); len(events) != 1 || !strings.HasSuffix(events[0].Name, " and 1,016 more") {
		t.Errorf("got %d events, the first for %.100s", len(events), events[0].Name)
	}
}

func TestListedEvents_NamesEachNodeOnce(t *testing.T) {
	const died, returned = "INFO restate_node::failure_detector: N2:1 transitioned from Alive to Dead(gossip-age=1)", "INFO restate_node::failure_detector: N2:1 transitioned from Suspect(since 1ms) to Alive"
	for _, e := range timeline.New(readLog(t, "20 "+died, "20.2 "+returned, "20.4 "+died, "20.6 "+returned)).ListedEvents() {
		if e.Name != "N2" {
			t.Errorf("%q %s", e.Name, e.Description)
		}
	}
}
