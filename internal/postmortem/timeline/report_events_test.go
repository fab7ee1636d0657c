package timeline

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestListedEvents_VerbAgreesWithSeveralNodes(t *testing.T) {
	for cause, want := range map[Cause]string{
		Crashed:     "n1 and n2 crashed: it was late",
		Isolated:    "n1 and n2 were isolated by a network partition: it was late",
		Unreachable: "n1 and n2 were unreachable: it was late",
	} {
		t.Run(string(cause), func(t *testing.T) {
			view, tl := viewOf(logIndex{to: minute}), &Timeline{To: minute}
			downtime := Downtime{Interval: Interval{From: minute}, Cause: cause, Reason: "it was late"}
			for _, name := range []string{"n1", "n2"} {
				node := &nodeHistory{nodeLog: nodeLog{holders: []holder{{name: name, label: name}}}}
				tl.Events = append(tl.Events, view.downtimeEvents(node, downtime)...)
			}
			events := tl.ListedEvents()
			if len(events) != 1 {
				t.Fatalf("ListedEvents() returned %d events, want 1", len(events))
			}
			if got := events[0].Title; got != want {
				t.Errorf("for two nodes, Title = %q, want %q", got, want)
			}
			tl.Events = tl.Events[:1]
			if got, want := tl.ListedEvents()[0].Title, "n1 "+causePhrases[cause].one+": it was late"; got != want {
				t.Errorf("for one node, Title = %q, want %q", got, want)
			}
		})
	}
}

// N1 caused an incident from 100 s to 200 s. Many other changes follow.
func TestListedEvents_KeyEventsBelongToIncidents(t *testing.T) {
	for _, test := range []struct {
		name string
		at   Time
		node cluster.NodeID
		kind string
		want bool
	}{
		{"its node", 150, 1, kindChanged, true},
		{"no node", 150, 0, kindChanged, true},
		{"another node", 150, 2, kindChanged, false},
		{"just before", 96, 1, kindChanged, true},
		{"earlier", 94, 1, kindChanged, false},
		{"later", 201, 1, kindChanged, false},
		{"another node lost its disk later", 900, 2, kindDiskLost, true},
		{"routine", 150, 0, kindManualSnapshot, false},
		{"start of its node", 150, 1, kindStarted, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			event := newCapturedEvent(exactly(test.at*second), test.node, "", test.kind, "")
			tl := &Timeline{MetadataChanges: []Event{event}}
			for i := range Time(maxKeyEvents) {
				tl.MetadataChanges = append(tl.MetadataChanges, newCapturedEvent(exactly(hour+i), 0, "", kindChanged, ""))
			}
			events := tl.ListedEvents()
			if got, want := events[0].IsKey, test.kind == kindDiskLost; got != want {
				t.Errorf("without an incident, IsKey = %t, want %t", got, want)
			}
			if !events[maxKeyEvents].IsKey {
				t.Error("without an incident, IsKey of the newest event = false, want true")
			}
			period := Period{Impact: ImpactData, Began: inSeconds(100, 100), Ended: inSeconds(200, 200), Ending: Resolved}
			tl.Incidents = []*Incident{{Period: period, Nodes: []cluster.NodeID{1}}}
			if got := tl.ListedEvents()[0].IsKey; got != test.want {
				t.Errorf("with the incident, IsKey = %t, want %t", got, test.want)
			}
		})
	}
}
