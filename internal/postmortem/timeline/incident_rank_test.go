package timeline

import (
	"cmp"
	"testing"
)

// inSeconds returns a window whose bounds are given in seconds.
func inSeconds(earliest, latest Time) Window { return Window{earliest * second, latest * second} }

func TestWorstFirst(t *testing.T) {
	ended := func(impact Impact, end Window) Period {
		return Period{Impact: impact, Ending: Resolved, Began: inSeconds(5, 10), Ended: end}
	}
	ordered := []struct {
		name string
		Period
	}{
		{"lost data", Period{Impact: ImpactData, Ending: Resolved, RecordsLost: true}},
		{"possibly lost data", Period{Impact: ImpactData, Ending: Resolved, SealedEmpty: 1}},
		{"lasting outage", Period{Impact: ImpactOutage, Ending: Ongoing}},
		{"lasting risk", Period{Impact: ImpactData, Ending: Ongoing}},
		{"lasting error", Period{Impact: ImpactOther, Ending: Ongoing}},
		{"risk that was seen lately", Period{Impact: ImpactData, Ending: Undecided, LastSeen: hour}},
		{"outage that was seen earlier", Period{Impact: ImpactOutage, Ending: Undecided, LastSeen: minute}},
		{"long outage", ended(ImpactOutage, inSeconds(60, 60))},
		{"equally long risk", ended(ImpactData, inSeconds(60, 60))},
		{"short outage", ended(ImpactOutage, inSeconds(20, 20))},
		{"long error", ended(ImpactOther, inSeconds(999, 999))},
		{"failover", Period{Impact: ImpactOutage, Ending: Resolved, Began: inSeconds(5, 5), Ended: inSeconds(9, 9)}},
		{"suppressed", Period{Impact: ImpactData, Ending: Ongoing, Suppressed: true}},
	}
	for i, a := range ordered {
		for k, b := range ordered {
			if got := worstFirst(&Incident{Period: a.Period}, &Incident{Period: b.Period}); got != cmp.Compare(i, k) {
				t.Errorf("worstFirst(%s, %s) = %d, want %d", a.name, b.name, got, cmp.Compare(i, k))
			}
		}
	}
}

func TestWorstFirst_ProvenRestorePrecedesEndedOutage(t *testing.T) {
	restore := &Incident{Period: Period{Impact: ImpactOlderMetadata, Ending: Resolved}, discontinuity: &discontinuity{logged: &restore{evidence: "generation 3 of N1 occurs twice"}}}
	if got := worstFirst(restore, seenIn("outage", ImpactOutage, 1, 2, 10, 11)); got >= 0 {
		t.Errorf("worstFirst(restore, outage) = %d, want a negative number", got)
	}
}

// The end of the outage is unknown, as when the log of a leader is missing.
func TestSortWorstFirst_OutageWithoutKnownEnd(t *testing.T) {
	logged := func(from, lastSeen Time) *Incident {
		period := Period{Impact: ImpactOutage, Ending: Undecided, Began: inSeconds(from, from), LastSeen: lastSeen * second}
		return &Incident{Period: period, logged: &loggedOutage{stoppages: []stoppage{{}}}}
	}
	ended := func(impact Impact, from, to Time) *Incident {
		return &Incident{Period: Period{Impact: impact, Ending: Resolved, Began: inSeconds(from, from), Ended: inSeconds(to, to)}}
	}
	for name, test := range map[string]struct {
		open, other *Incident
		wantsLead   bool
	}{
		"after a longer outage":      {logged(200, 220), ended(ImpactOutage, 100, 160), true},
		"before a longer outage":     {logged(20, 40), ended(ImpactOutage, 100, 160), false},
		"before a shorter outage":    {logged(20, 40), ended(ImpactOutage, 100, 110), true},
		"a restart of 2 s, and risk": {logged(200, 202), ended(ImpactData, 100, 160), false},
	} {
		t.Run(name, func(t *testing.T) {
			incidents := []*Incident{test.other, test.open}
			if sortWorstFirst(incidents); (incidents[0] == test.open) != test.wantsLead {
				t.Errorf("the outage leads: %t, want %t", incidents[0] == test.open, test.wantsLead)
			}
		})
	}
}

func TestMarkRepeatedEvents_MarksWhatTheLogsShow(t *testing.T) {
	for _, test := range []struct {
		name string
		Event
		want bool
	}{
		{"crash", Event{Node: 1, transition: wentDown, Window: inSeconds(90, 110)}, true},
		{"noticed late", Event{Node: 1, transition: wentDown, Window: inSeconds(102, 110)}, true},
		{"later crash", Event{Node: 1, transition: wentDown, Window: inSeconds(105, 210)}, false},
		{"earlier crash", Event{Node: 1, transition: wentDown, Window: inSeconds(90, 98)}, false},
		{"no lower bound", Event{Node: 1, transition: wentDown, Window: inSeconds(0, 110)}, false},
		{"other node", Event{Node: 3, transition: wentDown, Window: inSeconds(90, 110)}, false},
		{"restart", Event{Node: 1, transition: restarted, Window: inSeconds(190, 210)}, true},
		{"return from a pause", Event{Node: 2, transition: cameBack, Window: inSeconds(190, 210)}, true},
		{"restart after a pause", Event{Node: 2, transition: restarted, Window: inSeconds(190, 210)}, false},
		{"join", Event{Node: 3, transition: joined, Window: inSeconds(90, 110)}, true},
		{"other change", Event{Node: 3, Window: inSeconds(90, 110)}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			down := inSeconds(100, 200).interval()
			tl := &Timeline{
				logged: logFacts{downtimes: []Downtime{{Interval: down, node: 1, Cause: Crashed},
					{Interval: down, node: 2, Cause: Paused}}},
				Events:          []Event{{Node: 3, Kind: kindJoined, Time: down.From}, {Node: 3, Time: down.From}},
				MetadataChanges: []Event{test.Event},
			}
			tl.markRepeatedEvents(nil)
			if got := tl.MetadataChanges[0].IsRepeated; got != test.want {
				t.Errorf("IsRepeated = %t, want %t", got, test.want)
			}
		})
	}
}
