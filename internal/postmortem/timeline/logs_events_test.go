package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/postmortem/timeline"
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
			t.Errorf("without log %d, New() reports %q, want no manual reconfiguration", without, got[i].Title)
		}
	}
}

// A log can name any number of nodes. The events must stay readable, and the run time must not be
// quadratic in the number of nodes.
func TestNew_LimitsNodes(t *testing.T) {
	const died = "%f INFO restate_node::failure_detector: N%d:1 transitioned from Alive to Dead(gossip-age=10)"
	var lines []string
	for i := range 3000 {
		lines = append(lines, fmt.Sprintf(died, 20+float64(i/2)/1e6, 2+i/2))
	}
	got := timeline.New(readLog(t, lines...))
	if len(got.Nodes) != 1024 {
		t.Errorf("New() kept %d nodes, want 1024", len(got.Nodes))
	}
	if want := "1,024 nodes or more"; !strings.Contains(strings.Join(got.Caveats, "\n"), want) {
		t.Errorf("Caveats = %q, want one with %q", got.Caveats, want)
	}
	events := got.ListedEvents()
	if len(events) != 1 {
		t.Fatalf("ListedEvents() returned %d events, want 1", len(events))
	}
	if want := " and 1,016 more"; !strings.HasSuffix(events[0].Name, want) {
		t.Errorf("the event names %.100q, want a list that ends with %q", events[0].Name, want)
	}
}

func TestListedEvents_NamesEachNodeOnce(t *testing.T) {
	const (
		died     = "INFO restate_node::failure_detector: N2:1 transitioned from Alive to Dead(gossip-age=1)"
		returned = "INFO restate_node::failure_detector: N2:1 transitioned from Suspect(since 1ms) to Alive"
	)
	logs := readLog(t, "20 "+died, "20.2 "+returned, "20.4 "+died, "20.6 "+returned)
	events := timeline.New(logs).ListedEvents()
	if len(events) == 0 {
		t.Fatal("ListedEvents() is empty, want the events of N2")
	}
	for _, e := range events {
		if e.Name != "N2" {
			t.Errorf("the event %q names %q, want N2", e.Description, e.Name)
		}
	}
}
