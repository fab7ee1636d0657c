package timeline

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A change alters one fact of a timeline. All its times are in seconds.
type change = func(*Timeline)

// logged adds an outage of partition 0 to the server logs, which run until 300 s.
func logged(from, to Time) change {
	return func(tl *Timeline) {
		tl.From, tl.To, tl.logged.logsCoverStart, tl.logged.totalPartitions = second, 300*second, true, 1
		if tl.Partitions == nil {
			tl.Partitions = []Partition{{}}
		}
		tl.Partitions[0].Outages = append(tl.Partitions[0].Outages, inSeconds(from, to).interval())
	}
}

// captured adds a capture of 5 s that shows partitions 0 and 1 as unavailable, with the given nodes
// down.
func captured(at Time, down ...cluster.NodeID) change {
	return func(tl *Timeline) {
		exportedAt(at)(tl)
		tl.captured.outages = append(tl.captured.outages, &Incident{
			firstExtent: 2,
			Nodes:       down, down: down, Partitions: []cluster.PartitionID{0, 1}, run: 1 + len(tl.captured.served),
			Period: Period{Impact: ImpactOutage, Ending: Ongoing,
				Began: inSeconds(0, at+5), LastSeen: at * second, seen: inSeconds(at, at+5)},
		})
	}
}

func exportedAt(at Time) change {
	return func(tl *Timeline) { tl.captured.newest, tl.Captures.Count = at*second, tl.Captures.Count+1 }
}

func servedAt(at Time) change {
	return func(tl *Timeline) {
		exportedAt(at)(tl)
		tl.captured.served = append(tl.captured.served, inSeconds(at, at+5))
		for _, sighting := range tl.captured.outages {
			sighting.endBy(tl.captured.served, sighting.LastSeen)
		}
	}
}

func concluded(changes ...change) *Timeline {
	tl := new(Timeline)
	for _, apply := range changes {
		apply(tl)
	}
	tl.complete()
	return tl
}

func TestNarrowAndJoinOutages_Decisions(t *testing.T) {
	logMissing := func(tl *Timeline) { tl.logged.logsCoverStart, tl.logged.unlogged = false, []Interval{{}} }
	restart := func(tl *Timeline) {
		tl.MetadataChanges = []Event{{Node: 1, transition: restarted, Window: inSeconds(170, 180)}}
	}
	undatedRestart := func(tl *Timeline) { tl.captured.outages[1].restarted = []cluster.NodeID{anyNode, 1} }
	recordsLost := func(tl *Timeline) {
		for _, sighting := range tl.captured.outages {
			sighting.hasLastingCause = true
		}
	}
	crash := func(tl *Timeline) {
		tl.logged.downtimes = []Downtime{{Interval: Interval{From: 100 * second}, node: 1, Cause: Crashed}}
	}
	const one, two = "0-155 ongoing", "0-255 ongoing, 0-155 seen 150"
	for _, test := range []struct {
		name    string
		changes []change
		want    string
	}{
		{"newest capture", []change{captured(150)}, one},
		{"export at the same moment", []change{captured(150), exportedAt(158)}, one},
		{"later export", []change{captured(150), exportedAt(170)}, "0-155 seen 150"},
		{"later service", []change{captured(150), servedAt(400)}, "0-155 ended 150-405"},
		{"service in between", []change{captured(150), servedAt(152), captured(154)},
			"0-159 ongoing, 0-155 ended 150-157"},
		{"same node down", []change{captured(150, 1), captured(250, 1, 2)}, one},
		{"other node down", []change{captured(150, 1), captured(250, 2)}, two},
		{"other node down at once", []change{captured(150, 1), captured(156, 2)}, one},
		{"same node down again", []change{captured(150, 1), restart, captured(250, 1)}, two},
		{"one of two nodes down again", []change{captured(150, 1, 2), restart, captured(250, 1, 2)}, two},
		{"one of two nodes is back", []change{captured(150, 1, 2), restart, captured(250, 2)}, one},
		{"one is back, and another down", []change{captured(150, 1, 2), restart, captured(250, 2, 3)}, two},
		{"other node restarted", []change{captured(150, 2), restart, captured(250, 2)}, two},
		{"other node restarted in vain", []change{captured(150, 2), restart, captured(250, 2), recordsLost}, one},
		{"undated restart", []change{captured(150, 1), captured(250, 1), undatedRestart}, two},
		{"node is back", []change{captured(150, 1), captured(250)}, two},
		{"node is just back", []change{captured(150, 1), restart, captured(190)}, one},
		{"just back without records", []change{captured(150, 1), restart, captured(190), recordsLost},
			"0-195 ongoing, 0-155 seen 150"},
		{"no node down", []change{captured(150), captured(250)}, one},
		{"restart in between", []change{captured(150), restart, captured(250)}, two},
		{"restart in vain", []change{captured(150), restart, captured(250), recordsLost}, one},
		{"logs date it", []change{logged(100, 200), captured(150), servedAt(400)}, "100-100 ended 200-200"},
		{"only logs end it", []change{logged(100, 200), captured(150)}, "100-100 ended 200-200"},
		{"logs lack a partition", []change{logged(100, 200), logMissing, captured(150)}, "0-100 seen 200"},
		{"captured after the recovery", []change{logged(100, 200), captured(295)},
			"0-300 ongoing, 100-100 ended 200-200"},
		{"captured after the logs", []change{logged(100, 200), captured(400)},
			"200-405 ongoing, 100-100 ended 200-200"},
		{"two in the logs", []change{logged(100, 200), logged(202, 260), captured(199)},
			"100-100 ended 200-200, 202-202 ended 260-260"},
		{"logs end during it", []change{logged(100, 0)}, "100-100 ongoing"},
		{"export after the logs", []change{logged(100, 0), exportedAt(400)}, "100-100 seen 300"},
		{"service after the logs", []change{logged(100, 0), servedAt(400)}, "100-100 ended 300-405"},
		{"logs lack the recovery", []change{logged(100, 0), servedAt(200)}, "100-100 ended 100-205"},
		{"still down after the logs", []change{logged(100, 0), crash, captured(400, 1)}, "100-100 ongoing"},
		{"other cause after the logs", []change{logged(100, 0), crash, captured(400, 2)},
			"0-405 ongoing, 100-100 seen 300"},
	} {
		t.Run(test.name, func(t *testing.T) {
			bounds := func(w Window) string { return fmt.Sprintf("%d-%d", w.Earliest/second, w.Latest/second) }
			got := strings.Join(lists.Map(concluded(test.changes...).Incidents, func(i *Incident) string {
				return bounds(i.Began) + map[Ending]string{
					Ongoing: " ongoing", Undecided: fmt.Sprintf(" seen %d", i.LastSeen/second),
					Resolved: " ended " + bounds(i.Ended),
				}[i.Ending]
			}), ", ")
			if got != test.want {
				t.Errorf("the incidents are %q, want %q", got, test.want)
			}
		})
	}
}

func TestNarrowAndJoinOutages_DistantSightingsProveNoLength(t *testing.T) {
	recordsLost := func(tl *Timeline) {
		for _, sighting := range tl.captured.outages {
			sighting.hasLastingCause = true
		}
	}
	crash := func(tl *Timeline) {
		tl.logged.downtimes = []Downtime{{Interval: Interval{From: 100 * second}, node: 1, Cause: Crashed}}
	}
	for _, test := range []struct {
		name    string
		changes []change
		want    string // the headline up to the title
	}{
		{"a minute apart", []change{captured(150, 1), captured(215, 1)}, "OUTAGE, ongoing for at least 60 s"},
		{"minutes apart", []change{captured(150, 1), captured(400, 1)},
			"OUTAGE, ongoing, seen at 00:02:30 and at 00:06:40"},
		{"cause that lasts", []change{captured(150, 1), captured(400, 1), recordsLost},
			"OUTAGE, ongoing for at least 4 min"},
		{"later export", []change{captured(150, 1), captured(400, 1), exportedAt(500)},
			"OUTAGE, seen at 00:02:30 and at 00:06:40, with no known end"},
		{"later service", []change{captured(150, 1), captured(400, 1), servedAt(500)},
			"OUTAGE, seen at 00:02:30 and at 00:06:40"},
		{"close ones in a row", []change{captured(150, 1), captured(400, 1), captured(450, 1), captured(500, 1)},
			"OUTAGE, ongoing, seen at 00:02:30 and from 00:06:40 to 00:08:25"},
		{"many", []change{captured(150, 1), captured(300, 1), captured(450, 1), captured(600, 1)},
			"OUTAGE, ongoing, seen 4 times between 00:02:30 and 00:10:05"},
		{"long after the logs", []change{logged(100, 0), crash, captured(900, 1)},
			"OUTAGE, ongoing, seen from 00:01:40 to 00:05:00 and at 00:15:00"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got, _, _ := strings.Cut(concluded(test.changes...).Headline, ": "); got != test.want {
				t.Errorf("the headline begins with %q, want %q", got, test.want)
			}
		})
	}
}

func TestNarrowAndJoinOutages_HeadlineNamesPartitionsThatFailedLater(t *testing.T) {
	spreads := func(tl *Timeline) {
		tl.captured.outages[0].Title = "Logs 0-1 are not writable"
		tl.captured.outages[1].Partitions = []cluster.PartitionID{0, 1, 2, 5}
	}
	got := concluded(captured(150, 1), captured(160, 1), spreads).Headline
	if want := "Partitions 0-2 and 5 were unavailable (first seen as: Logs 0-1 are"; !strings.Contains(got, want) {
		t.Errorf("Headline = %q, want %q in it", got, want)
	}
}

func TestNarrowAndJoinOutages_LogsEndOnlyTheErrorsOfTheOutage(t *testing.T) {
	for name, test := range map[string]struct {
		Period
		want Ending
	}{
		"unavailable":           {Period{Impact: ImpactOutage, Ending: Ongoing}, Resolved},
		"its cause":             {Period{Impact: ImpactOther, Ending: Ongoing}, Ongoing},
		"seen after the outage": {Period{Impact: ImpactOutage, Ending: Ongoing, LastSeen: 250 * second}, Ongoing},
	} {
		t.Run(name, func(t *testing.T) {
			period := &ErrorPeriod{Period: test.Period}
			concluded(logged(100, 200), captured(150),
				func(tl *Timeline) { tl.captured.outages[0].errors = []*ErrorPeriod{period} })
			if period.Ending != test.want {
				t.Errorf("the error is %s, want %s", period.Ending, test.want)
			}
		})
	}
}

// N1 has no log. N2 and N3 have one, unless a row says otherwise.
func TestDepartureOf_Decisions(t *testing.T) {
	for _, test := range []struct {
		name      string
		down      Interval
		removedBy Time
		lacksLog  bool
		want      Time
	}{
		{"left permanently", Interval{From: minute}, 0, false, minute},
		{"came back", Interval{From: minute, To: 2 * minute}, 0, false, 0},
		{"came back, and was removed", Interval{From: minute, To: 2 * minute}, hour, false, hour},
		{"only a minority has logs", Interval{From: minute}, 0, true, 0},
		{"a minority has logs, but it was removed", Interval{From: minute}, hour, true, minute},
	} {
		node := &nodeHistory{Node: Node{RemovedBy: test.removedBy,
			Downtimes: []Downtime{{Interval: test.down, Cause: Unreachable}}}}
		ns := &nodeStates{logs: &logIndex{to: hour},
			sortedNodes: []*nodeHistory{node, {Node: Node{HasLog: true}}, {Node: Node{HasLog: !test.lacksLog}}}}
		if got := ns.departureOf(node); got != test.want {
			t.Errorf("%s: departureOf() = %d, want %d", test.name, got, test.want)
		}
	}
}

func TestSelect_OmitsIncidentsFirstSeenLater(t *testing.T) {
	for until, want := range map[Time]int{100: 0, 152: 1, 200: 1} {
		t.Run(fmt.Sprintf("until %d s", until), func(t *testing.T) {
			tl := concluded(captured(150))
			tl.Select(Selection{Until: until * second})
			if len(tl.Incidents) != want {
				t.Errorf("Select() kept %d incidents, want %d", len(tl.Incidents), want)
			}
			if wantMention := want == 0; strings.Contains(tl.Cause, "seen after") != wantMention {
				t.Errorf("Cause = %q, want a mention of the later incident: %t", tl.Cause, wantMention)
			}
		})
	}
}

// The log of N1 ends at 100 s.
func TestHadReasonToWarn_Decisions(t *testing.T) {
	n := &nodeHistory{Node: Node{ID: 1, HasLog: true}}
	n.processes = []process{{&serverlog.Process{LastTime: 100 * second}}}
	for name, test := range map[string]struct {
		node  cluster.NodeID
		at    Time
		cause Cause
		want  bool
	}{
		"peer crashed":       {2, 50, Crashed, true},
		"peer crashed later": {2, 150, Crashed, false},
		"own shutdown":       {1, 99, Stopped, false},
		"own failure":        {1, 99, Exited, true},
	} {
		view := viewOf(logIndex{})
		view.downtimes = []Downtime{{Interval: Interval{From: test.at * second}, node: test.node, Cause: test.cause}}
		if got := view.hadReasonToWarn(n); got != test.want {
			t.Errorf("%s: hadReasonToWarn() = %t, want %t", name, got, test.want)
		}
	}
}
