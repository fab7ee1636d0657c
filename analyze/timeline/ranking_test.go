package timeline

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/evidence/serverlog"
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
		{"outage without a known end", Period{Impact: ImpactOutage, Ending: Undecided}},
		{"lasting risk", Period{Impact: ImpactData, Ending: Ongoing}},
		{"lasting error", Period{Impact: ImpactOther, Ending: Ongoing}},
		{"long outage", ended(ImpactOutage, inSeconds(60, 60))},
		{"equally long risk", ended(ImpactData, inSeconds(60, 60))},
		{"risk that may have been long", ended(ImpactData, inSeconds(20, 900))},
		{"short outage", ended(ImpactOutage, inSeconds(20, 20))},
		{"long error", ended(ImpactOther, inSeconds(999, 999))},
		{"suppressed", Period{Impact: ImpactData, Ending: Ongoing, Suppressed: true}},
	}
	for i, a := range ordered {
		for k, b := range ordered {
			if got := worstFirst(&a.Period, &b.Period); got != cmp.Compare(i, k) {
				t.Errorf("%s against %s: got %d", a.name, b.name, got)
			}
		}
	}
}

// loggedAndCaptured returns a timeline whose logs show an outage from 100 s to 200 s. One capture at
// 150 s shows it too, and those at 50 s and 400 s do not.
func loggedAndCaptured() *Timeline {
	seen := inSeconds(150, 155)
	period := Period{Impact: ImpactOutage, Began: inSeconds(50, 155), Ended: inSeconds(150, 405), Ending: Resolved}
	return &Timeline{
		From: second, To: 300 * second, logsCoverStart: true, totalPartitions: 1,
		Partitions: []Partition{{Outages: []Interval{inSeconds(100, 200).interval()}}},
		Captures:   CaptureSummary{Count: 3, Checked: 3},
		Incidents:  []*Incident{{Period: period, firstCapture: seen, lastCapture: seen}},
		served:     []Window{inSeconds(50, 55), inSeconds(400, 405)},
	}
}

type timelineEdits []func(*Timeline)

func (edits timelineEdits) merged() *Timeline {
	tl := loggedAndCaptured()
	for _, edit := range edits {
		edit(tl)
	}
	tl.mergeSources()
	tl.rankHistory()
	tl.summarize()
	return tl
}

func loggedAs(from, to Time) func(*Timeline) {
	return func(tl *Timeline) { tl.Partitions[0].Outages[0] = inSeconds(from, to).interval() }
}

func noLaterCapture(tl *Timeline) {
	tl.served = tl.served[:1]
	tl.Incidents[0].Ending, tl.Incidents[0].Ended = Ongoing, Window{}
}

func capturedAgain(tl *Timeline) { tl.Incidents[0].lastCapture = inSeconds(250, 255) }

func TestMergeSources_LogsDateAnOutage(t *testing.T) {
	logMissing := func(tl *Timeline) { tl.logsCoverStart = false }
	leaderUnknown := func(tl *Timeline) { tl.Partitions[0].Unknown = []Interval{{From: 201 * second}} }
	atLeast := func(tl *Timeline) { tl.Partitions[0].Outages[0].AtLeast = true }
	loggedAgain := func(tl *Timeline) {
		tl.Partitions[0].Outages = append(tl.Partitions[0].Outages, inSeconds(240, 260).interval())
	}
	isRisk := func(tl *Timeline) { tl.Incidents[0].Impact = ImpactData }
	undated := func(tl *Timeline) { tl.Incidents[0].lastCapture.Latest = 0 }
	for _, test := range []struct {
		name  string
		edits timelineEdits
		want  [4]Time // the bounds of its beginning and of its end, in seconds
	}{
		{"complete logs", nil, [4]Time{100, 100, 200, 200}},
		{"a log is missing", timelineEdits{logMissing}, [4]Time{50, 100, 150, 405}},
		{"leader unknown afterwards", timelineEdits{leaderUnknown}, [4]Time{100, 100, 150, 405}},
		{"end is a lower bound", timelineEdits{atLeast}, [4]Time{100, 100, 200, 405}},
		{"logs end first", timelineEdits{loggedAs(100, 0)}, [4]Time{100, 100, 150, 405}},
		{"another outage", timelineEdits{loggedAs(60, 70)}, [4]Time{50, 155, 150, 405}},
		{"captures refute the logs", timelineEdits{loggedAs(10, 500)}, [4]Time{50, 155, 150, 405}},
		{"two outages", timelineEdits{capturedAgain, loggedAgain}, [4]Time{240, 240, 260, 260}},
		{"perhaps two outages", timelineEdits{capturedAgain, loggedAgain, atLeast}, [4]Time{100, 100, 260, 260}},
		{"two outages in one log", timelineEdits{capturedAgain, loggedAgain, logMissing}, [4]Time{50, 100, 150, 405}},
		{"a risk", timelineEdits{isRisk}, [4]Time{50, 155, 150, 405}},
		{"undated capture", timelineEdits{undated}, [4]Time{50, 155, 150, 405}},
		{"only logs show the end", timelineEdits{noLaterCapture}, [4]Time{100, 100, 200, 200}},
		{"nothing shows the end", timelineEdits{noLaterCapture, loggedAs(100, 0)}, [4]Time{100, 100, 0, 0}},
		{"captured after the logged end", timelineEdits{noLaterCapture, capturedAgain}, [4]Time{100, 100, 0, 0}},
	} {
		got := test.edits.merged().Incidents[0]
		began, ended := inSeconds(test.want[0], test.want[1]), inSeconds(test.want[2], test.want[3])
		if got.Began != began || got.Ended != ended || got.HasEnded() != ended.isBounded() {
			t.Errorf("%s: got %+v", test.name, got.Period)
		}
	}
}

func TestMergeSources_LogsEndOnlyErrorsAboutService(t *testing.T) {
	for name, test := range map[string]struct {
		error ErrorPeriod
		want  Ending
	}{
		"unavailable":           {ErrorPeriod{isAboutService: true}, Resolved},
		"another cause":         {ErrorPeriod{}, Ongoing},
		"seen after the outage": {ErrorPeriod{isAboutService: true, outlastsIncident: true}, Ongoing},
	} {
		test.error.Ending = Ongoing
		timelineEdits{func(tl *Timeline) { tl.Incidents[0].members = []*ErrorPeriod{&test.error} }}.merged()
		if test.error.Ending != test.want {
			t.Errorf("%s: got %s", name, test.error.Ending)
		}
	}
}

func TestSummarize_RanksCapturesAndLogsTogether(t *testing.T) {
	risk := func(ending Ending, ended Window) func(*Timeline) {
		return func(tl *Timeline) {
			period := Period{Impact: ImpactData, Began: inSeconds(10, 10), Ending: ending, Ended: ended}
			tl.Incidents = []*Incident{{Period: period}}
		}
	}
	lastingRisk := risk(Ongoing, Window{})
	suppressed := func(tl *Timeline) { tl.Incidents[0].Suppressed = true }
	noOutage := func(tl *Timeline) { tl.Partitions[0].Outages = nil }
	noQuorum := func(tl *Timeline) {
		tl.Partitions, tl.totalPartitions, tl.membersWithoutQuorum = nil, 0, []serverlog.Member{{ID: 1}}
	}
	logsEndSoon := func(tl *Timeline) { tl.To = 105 * second }
	cause := func(outlasts bool) func(*Timeline) {
		return func(tl *Timeline) {
			tl.Errors = []*ErrorPeriod{{Period: Period{Ending: Ongoing},
				incident: tl.Incidents[0], outlastsIncident: outlasts}}
		}
	}
	const loggedEnded, loggedLasting = "Partition 0 was", "Partition 0 has been"
	lasts := timelineEdits{noLaterCapture, loggedAs(100, 0)}
	for _, test := range []struct {
		name  string
		edits timelineEdits
		want  string // the beginning of the headline
	}{
		{"both show an outage", nil, loggedEnded},
		{"both show that it lasts", lasts, loggedLasting},
		{"the logs end as it begins", slices.Concat(lasts, timelineEdits{logsEndSoon}), loggedLasting},
		{"captures show that it lasts", timelineEdits{noLaterCapture, capturedAgain}, "OUTAGE since 00:01:40"},
		{"captures show its end", timelineEdits{loggedAs(100, 0)},
			"OUTAGE from 00:01:40 until a time between 00:05:00"},
		{"cause not seen again", timelineEdits{cause(false)}, loggedEnded},
		{"cause lasts", timelineEdits{cause(true)}, "ERROR since"},
		{"lasting risk", timelineEdits{lastingRisk}, "DATA AT RISK"},
		{"lasting risk and outage", slices.Concat(lasts, timelineEdits{lastingRisk}), loggedLasting},
		{"longer risk", timelineEdits{risk(Resolved, inSeconds(111, 111))}, "DATA AT RISK"},
		{"shorter risk", timelineEdits{risk(Resolved, inSeconds(109, 109))}, loggedEnded},
		{"suppressed risk", timelineEdits{noOutage, lastingRisk, suppressed}, "All partitions were available"},
		{"no quorum", timelineEdits{noLaterCapture, lastingRisk, noQuorum}, "The metadata store has no quorum"},
		{"quorum returned", timelineEdits{lastingRisk, noQuorum}, "DATA AT RISK"},
	} {
		if got := test.edits.merged().Headline; !strings.HasPrefix(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestMergeSources_MarksWhatTheLogsShow(t *testing.T) {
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
		down := inSeconds(100, 200).interval()
		tl := &Timeline{
			downtimes: []Downtime{{Interval: down, node: 1, Cause: Crashed},
				{Interval: down, node: 2, Cause: Paused}},
			Events:          []Event{{Node: 3, Kind: kindJoined, Time: down.From}, {Node: 3, Time: down.From}},
			MetadataChanges: []Event{test.Event},
		}
		tl.mergeSources()
		if got := tl.MetadataChanges[0].IsRepeated; got != test.want {
			t.Errorf("%s: got %t", test.name, got)
		}
	}
}
