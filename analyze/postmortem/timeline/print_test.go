package timeline

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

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
