package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// complete finds the incidents of a timeline that a test has filled in, and summarizes them.
func (t *Timeline) complete() {
	t.Incidents = t.narrowAndListIncidents(Selection{})
	t.setSummary(t.summarize(t.Caveats))
}

func TestSummarize_IgnoresServiceOutageBeforeTimeRange(t *testing.T) {
	for lastError, want := range map[Time]bool{minute - 1: false, minute: true} {
		t.Run(fmt.Sprint("last error at ", time.Duration(lastError)), func(t *testing.T) {
			timeline := Timeline{From: minute, To: hour, Events: []Event{
				{Kind: kindServiceDown, Time: second, LastTime: lastError, Description: "shop"},
			}}
			timeline.complete()
			if strings.Contains(timeline.Headline, "shop") != want {
				t.Errorf("Headline = %q, want the service in it: %t", timeline.Headline, want)
			}
		})
	}
}

func TestDescribeCause_FailedStartsOutrankOnlyBriefDowntime(t *testing.T) {
	for length, want := range map[Time]bool{briefDowntime: true, briefDowntime + 1: false} {
		t.Run(fmt.Sprint("down for ", time.Duration(length)), func(t *testing.T) {
			timeline := Timeline{
				From: second, To: hour,
				Partitions: []Partition{{Outages: []Interval{{From: minute, To: 5 * minute}}}},
				Events: []Event{
					{Kind: kindStartFailed, Time: minute, LastTime: 5 * minute, Description: "no snapshot"},
				},
				logged: logFacts{totalPartitions: 1, downtimes: []Downtime{
					{Interval: Interval{From: minute, To: minute + length}, Cause: Crashed, name: "n1", node: 1},
				}},
			}
			timeline.complete()
			if strings.Contains(timeline.Cause, "snapshot") != want {
				t.Errorf("Cause = %q, want the reason of the failed starts in it: %t", timeline.Cause, want)
			}
		})
	}
}

func TestSummarize_NamesWhatMetadataQuorumWaitsFor(t *testing.T) {
	waiting := serverlog.Member{Name: "n1", IsWaiting: true}
	for _, test := range []struct {
		name string
		peer serverlog.Member
		want string
	}{
		{"peer is absent", serverlog.Member{Name: "n2"}, "waits for n2"},
		{"peer waits too", serverlog.Member{Name: "n2", IsWaiting: true}, "wait for each other"},
		{"peer has moved", serverlog.Member{Name: "n2", IsWaiting: true, HasMoved: true}, "n2 at its old address"},
	} {
		t.Run(test.name, func(t *testing.T) {
			timeline := Timeline{To: hour}
			timeline.logged.membersWithoutQuorum = []serverlog.Member{waiting, test.peer}
			timeline.complete()
			if want := "no quorum"; !strings.Contains(timeline.Headline, want) {
				t.Errorf("Headline = %q, want %q in it", timeline.Headline, want)
			}
			if !strings.Contains(timeline.Cause, test.want) {
				t.Errorf("Cause = %q, want %q in it", timeline.Cause, test.want)
			}
		})
	}
}

func TestAnnotateRecovery_ListsFirstTwoAndLastTimes(t *testing.T) {
	timeline := Timeline{To: hour, Events: []Event{{Kind: kindStarted, Time: minute}}}
	timeline.logged.totalPartitions = 10
	for i := range 5 {
		timeline.Partitions = append(timeline.Partitions,
			Partition{ID: cluster.PartitionID(2 * i), Outages: []Interval{{From: second, To: Time(2+i) * minute}}})
	}
	timeline.annotateEffects()
	var got []string
	for _, at := range []string{"00:02:00", "00:03:00", "00:04:00", "00:05:00", "00:06:00"} {
		if strings.Contains(timeline.Events[0].Effect, at) {
			got = append(got, at)
		}
	}
	if want := []string{"00:02:00", "00:03:00", "00:06:00"}; !slices.Equal(got, want) {
		t.Errorf("Effect = %q, want only the times %q in it", timeline.Events[0].Effect, want)
	}
}

// withOutages returns a timeline of one hour with complete logs, in which partition i has the i-th
// outage.
func withOutages(outages ...Interval) *Timeline {
	t := &Timeline{From: second, To: hour, logged: logFacts{totalPartitions: len(outages)}}
	t.logged.logsCoverStart = true
	for i, s := range outages {
		t.Partitions = append(t.Partitions, Partition{ID: cluster.PartitionID(i), Outages: []Interval{s}})
	}
	return t
}

func TestSummarize_ClaimsAvailabilityOnlyWithCompleteLogs(t *testing.T) {
	always := caveat{instances: []caveatInstance{{}}}
	for name, test := range map[string]struct {
		change func(*Timeline)
		want   bool
	}{
		"complete logs":     {func(*Timeline) {}, true},
		"a log begins late": {func(t *Timeline) { t.logged.logsCoverStart = false }, false},
		"a caveat":          {func(t *Timeline) { t.logged.caveats = []caveat{always} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			recovered, quiet := withOutages(Interval{From: minute, To: 2 * minute}), withOutages(Interval{})
			quiet.Partitions[0].Outages = nil
			for _, timeline := range []*Timeline{recovered, quiet} {
				test.change(timeline)
				timeline.complete()
			}
			if strings.HasPrefix(quiet.Headline, "All") != test.want {
				t.Errorf("without an outage, Headline = %q, want an all-clear: %t", quiet.Headline, test.want)
			}
			if strings.Contains(recovered.Cause, "00:02:00") != test.want {
				t.Errorf("after an outage, Cause = %q, want the time of recovery: %t", recovered.Cause, test.want)
			}
		})
	}
}

func TestRecoverySentence_IsEmptyIfFinalStateIsUnknown(t *testing.T) {
	timeline := withOutages(Interval{From: minute, To: 2 * minute})
	timeline.Partitions[0].Unknown = []Interval{{From: 3 * minute}}
	if got := timeline.recoverySentence(); got != "" {
		t.Errorf("recoverySentence() = %q, want none", got)
	}
}

// The logs may simply end during a failover, so a brief ongoing outage is not the worst.
func TestSummarize_OngoingOutageOutranksLongerOneUnlessBrief(t *testing.T) {
	for length, want := range map[Time]string{briefDowntime: "Partition 0", briefDowntime + 1: "Partition 1"} {
		t.Run(fmt.Sprint("ongoing for ", time.Duration(length)), func(t *testing.T) {
			timeline := withOutages(Interval{From: minute, To: 30 * minute}, Interval{From: hour - length})
			timeline.complete()
			if !strings.HasPrefix(timeline.Headline, want) {
				t.Errorf("Headline = %q, want it to begin with %q", timeline.Headline, want)
			}
		})
	}
}

func TestSummarize_MentionsLastingOutageBelowAnother(t *testing.T) {
	for length, want := range map[Time]bool{minNotableOutage - 1: false, minNotableOutage: true} {
		t.Run(fmt.Sprint("ongoing for ", time.Duration(length)), func(t *testing.T) {
			timeline := withOutages(Interval{From: minute, To: 30 * minute}, Interval{From: hour - length})
			timeline.complete()
			if strings.Contains(timeline.Cause, "partition 1 unavailable since") != want {
				t.Errorf("Cause = %q, want the lasting outage in it: %t", timeline.Cause, want)
			}
		})
	}
}

func TestSummarizePeriod_SaysThatOutageIsOver(t *testing.T) {
	for want, ended := range map[string]Window{
		"until 00:02:00":        exactly(2 * minute),
		"until about 00:02":     {2 * minute, 2*minute + 20*second},
		"until service resumed": {2 * minute, 9 * minute},
	} {
		t.Run(want, func(t *testing.T) {
			period := Period{Impact: ImpactOutage, Ending: Resolved, Began: exactly(minute), Ended: ended}
			if got := withOutages().summarizePeriod(&period).Statement; !strings.Contains(got, want) {
				t.Errorf("Statement = %q, want %q in it", got, want)
			}
		})
	}
}

func TestDescribeLength_LowerBoundIsOneNumber(t *testing.T) {
	o := outage{
		{Interval: Interval{From: second, To: 7 * second, AtLeast: true}},
		{Interval: Interval{From: second, To: 8 * second, AtLeast: true}, id: 1},
	}
	if got, want := o.describeLength(false), " for at least 6 s"; got != want {
		t.Errorf("describeLength() = %q, want %q", got, want)
	}
}

// The outage lasts from second 100 to 200, unless a row has another end.
func TestFindAwaited_Decisions(t *testing.T) {
	down := func(name string, from, to Time, cause Cause) Downtime {
		return Downtime{Interval: Interval{From: from * second, To: to * second}, Cause: cause, name: name}
	}
	for name, test := range map[string]struct {
		downtimes []Downtime
		end       Time
		want      string
	}{
		"it stopped long before":      {[]Downtime{down("a", 1, 195, Stopped)}, 200, "[a]"},
		"it failed during the outage": {[]Downtime{down("a", 150, 195, Crashed)}, 200, "[a]"},
		"it returned long before":     {[]Downtime{down("a", 1, 150, Stopped)}, 200, "[]"},
		"it returned afterwards":      {[]Downtime{down("a", 1, 205, Stopped)}, 200, "[]"},
		"it did not return":           {[]Downtime{down("a", 1, 0, Stopped)}, 200, "[]"},
		"its return began the outage": {[]Downtime{down("a", 1, 101, Stopped)}, 110, "[]"},
		"its gossip was only late":    {[]Downtime{down("a", 1, 195, Slow)}, 200, "[]"},
		"the outage is brief":         {[]Downtime{down("a", 1, 104, Stopped)}, 104, "[]"},
		"the outage is ongoing":       {[]Downtime{down("a", 1, 195, Stopped)}, 0, "[]"},
		"the trigger returned last":   {[]Downtime{down("a", 1, 185, Stopped), down("b", 100, 195, Crashed)}, 200, "[]"},
		"the trigger returned first":  {[]Downtime{down("a", 1, 195, Stopped), down("b", 100, 185, Crashed)}, 200, "[a]"},
		"two returned together":       {[]Downtime{down("a", 1, 195, Stopped), down("b", 9, 194, Crashed)}, 200, "[a b]"},
	} {
		t.Run(name, func(t *testing.T) {
			timeline := withOutages()
			timeline.logged.downtimes = test.downtimes
			o := timeline.newLoggedOutage(Interval{From: 100 * second, To: test.end * second}, nil)
			if got := fmt.Sprint(nodeFailures(o.awaited).names()); got != test.want {
				t.Errorf("findAwaited() = %s, want %s", got, test.want)
			}
		})
	}
}

// The outage begins at minute 10.
func TestDescribeCause_BlamesOnlyWhatHappenedAtItsStart(t *testing.T) {
	for offset, want := range map[Time]bool{
		-timeTolerance - 1: false, -timeTolerance: true, timeTolerance: true, timeTolerance + 1: false,
	} {
		t.Run(fmt.Sprint("offset ", time.Duration(offset)), func(t *testing.T) {
			timeline := withOutages(Interval{From: 10 * minute, To: 20 * minute})
			failure := Interval{From: 10*minute + offset, To: 21 * minute}
			timeline.logged.downtimes = []Downtime{{Interval: failure, Cause: Crashed, name: "n7"}}
			timeline.MetadataQuorumLosses = []Interval{failure}
			timeline.Events = []Event{{Kind: string(Crashed), Time: failure.From}}
			timeline.complete()
			timeline.annotateEffects()
			for _, part := range []string{"n7", "quorum"} {
				if strings.Contains(timeline.Cause, part) != want {
					t.Errorf("Cause = %q, want %q in it: %t", timeline.Cause, part, want)
				}
			}
			if got := timeline.Events[0].CausedOutage; got != want {
				t.Errorf("CausedOutage of the crash = %t, want %t", got, want)
			}
		})
	}
}

func TestDescribeNodeFailures(t *testing.T) {
	down := func(name string, cause Cause, from, to Time) Downtime {
		return Downtime{Interval: Interval{From: hour + from, To: hour + to}, Cause: cause, name: name}
	}
	withReason := func(failedStarts int) Downtime {
		d := down("n1", Exited, 0, minute)
		d.Reason, d.FailedStarts = "REASON", failedStarts
		return d
	}
	stopped, crashed := []Downtime{down("n1", Stopped, 0, 1)}, []Downtime{down("n1", Crashed, 0, 1)}
	for name, test := range map[string]struct {
		before, near []Downtime
		part         string
		want         bool
	}{
		"within a second": {nil, []Downtime{down("n1", Crashed, 0, 1), down("n2", Crashed, second, minute)},
			"same time", true},
		"a second apart": {nil, []Downtime{down("n1", Crashed, 0, 1), down("n2", Crashed, second+1, minute)},
			"same time", false},
		"overlapping": {nil, []Downtime{down("n1", Crashed, 0, 2*second+1), down("n2", Crashed, 2*second, hour)},
			"same time", true},
		"adjoining": {nil, []Downtime{down("n1", Crashed, 0, 2*second), down("n2", Crashed, 2*second, minute)},
			"same time", false},
		"another cause":     {nil, []Downtime{down("n1", Crashed, 0, minute), down("n2", Paused, 1, minute)}, "n2", false},
		"its own reason":    {nil, []Downtime{withReason(0)}, "REASON", true},
		"a later reason":    {nil, []Downtime{withReason(1)}, "REASON", false},
		"rolling restart":   {[]Downtime{down("n2", Stopped, -timeTolerance-2, -timeTolerance)}, stopped, "n2", true},
		"earlier restart":   {[]Downtime{down("n2", Stopped, -timeTolerance-2, -timeTolerance-1)}, stopped, "n2", false},
		"during a restart":  {[]Downtime{down("n2", Stopped, -1, briefDowntime-1)}, crashed, "n2", true},
		"after a restart":   {[]Downtime{down("n2", Stopped, -1, 0)}, crashed, "n2", false},
		"during a shutdown": {[]Downtime{down("n2", Stopped, -1, briefDowntime)}, crashed, "n2", false},
		"during a crash":    {[]Downtime{down("n2", Crashed, -1, 1)}, crashed, "n2", false},
	} {
		t.Run(name, func(t *testing.T) {
			got := (&Timeline{logged: logFacts{downtimes: test.before}}).describeNodeFailures(test.near, hour)
			if strings.Contains(got, test.part) != test.want {
				t.Errorf("describeNodeFailures() = %q, want %q in it: %t", got, test.part, test.want)
			}
		})
	}
}

func TestGroupOutages(t *testing.T) {
	for name, test := range map[string]struct {
		second unavailability
		groups int
	}{
		"at the tolerance":      {unavailability{Interval: Interval{From: 20, To: 30}, id: 1}, 1},
		"beyond the tolerance":  {unavailability{Interval: Interval{From: 21, To: 30}, id: 1}, 2},
		"the same partition":    {unavailability{Interval: Interval{From: 20, To: 30}}, 2},
		"ongoing from its end":  {unavailability{Interval: Interval{From: 15}, id: 1}, 1},
		"ongoing after its end": {unavailability{Interval: Interval{From: 16}, id: 1}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			first := unavailability{Interval: Interval{From: 10, To: 15}}
			got := groupOutages([]unavailability{test.second, first}, Interval.startTime, 10)
			if len(got) != test.groups {
				t.Errorf("groupOutages() = %+v, want %d groups", got, test.groups)
			}
		})
	}
}

func TestDescribePartitions_CountsScatteredPartitions(t *testing.T) {
	var o outage
	for id := range cluster.PartitionID(5) {
		o = append(o, unavailability{id: 2 * id})
	}
	if got := describePartitions(partitionIDs(o[:4]), 24); !strings.Contains(got, "6") {
		t.Errorf("describePartitions(four ids) = %q, want a list with the last id, 6", got)
	}
	if got, want := describePartitions(partitionIDs(o), 24), "5 of 24 partitions"; got != want {
		t.Errorf("describePartitions(five ids) = %q, want %q", got, want)
	}
}

func TestFindLostDisks_EachLossIsOneRisk(t *testing.T) {
	for _, test := range []struct{ name, n1, n2, want string }{
		{"another failed start", "", "50 stop; 60 start; 61 full", "[]"},
		{"the node logs the loss", "", "50 stop; 60 start; 61 emptied", "[N2]"},
		{"only a later start is logged", "", "50 stop; 60 start; 61 marked", "[N2]"},
		{"a metadata server logs it", "61 rejects N2:9ccc", "", "[N2]"},
		{"both do, in a crash loop", "61 rejects N2:9ccc",
			"50 stop; 60 start; 61 emptied; 160 start; 161 emptied", "[N2]"},
	} {
		t.Run(test.name, func(t *testing.T) {
			var nodes []cluster.NodeID
			for _, incident := range scriptedTrio(t, test.n1, test.n2, "").Incidents {
				if incident.Impact == ImpactData {
					nodes = append(nodes, incident.Nodes...)
				}
			}
			if got := fmt.Sprint(nodes); got != test.want {
				t.Errorf("the risks name the nodes %s, want %s", got, test.want)
			}
		})
	}
}

func TestFindLostDisks_OnlyEarlierDowntimeDatesLoss(t *testing.T) {
	const restart = "60 start; 60 is N2:2; 61 emptied"
	for script, want := range map[string]string{restart: "", "1 is N2:1; 50 stop; " + restart: "50"} {
		t.Run(script, func(t *testing.T) {
			incidents := New(scriptedLogs(t, script)).Incidents
			risk := lists.FindFirst(incidents, func(i *Incident) bool { return i.Impact == ImpactData })
			if got := scriptSeconds(risk.Began.Earliest); got != want {
				t.Errorf("Began.Earliest = %q, want %q", got, want)
			}
		})
	}
}

func TestDescribeAvailability_NoLabelWithoutCaptures(t *testing.T) {
	if got := New(scriptedLogs(t, "60 start; 60 is N2:2; 61 emptied")).Cause; strings.Contains(got, "Server logs, ") {
		t.Errorf("Cause = %q, want no label for the only source", got)
	}
}

func TestDescribeLength_UpperBoundNeedsAllDurations(t *testing.T) {
	logged := outage{
		{Interval: Interval{From: second, To: 11 * second}, id: 0},
		{Interval: Interval{From: second, To: 31 * second}, id: 1},
	}
	for hasOthers, want := range map[bool]string{false: " for up to 30 s", true: ", some for at least 30 s"} {
		if got := logged.describeLength(hasOthers); got != want {
			t.Errorf("describeLength(%t) = %q, want %q", hasOthers, got, want)
		}
	}
}
