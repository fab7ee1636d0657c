package timeline

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// conclude finds the incidents of a timeline that a test has filled in, and summarizes them.
func (t *Timeline) conclude() {
	t.findIncidents(Selection{})
	t.summarize()
}

func TestSummarize_IgnoresServiceOutageBeforeTimeRange(t *testing.T) {
	for lastError, want := range map[Time]bool{minute - 1: false, minute: true} {
		timeline := Timeline{From: minute, To: hour, Events: []Event{
			{Kind: kindServiceDown, Time: second, LastTime: lastError, Description: "shop"},
		}}
		if timeline.conclude(); strings.Contains(timeline.Headline, "shop") != want {
			t.Errorf("last error at %d: %s", lastError, timeline.Headline)
		}
	}
}

func TestDescribeCause_FailedStartsOutrankOnlyBriefDowntime(t *testing.T) {
	for length, want := range map[Time]bool{briefDowntime: true, briefDowntime + 1: false} {
		timeline := Timeline{
			From: second, To: hour, totalPartitions: 1,
			Partitions: []Partition{{Outages: []Interval{{From: minute, To: 5 * minute}}}},
			Events:     []Event{{Kind: kindStartFailed, Time: minute, LastTime: 5 * minute, Description: "no snapshot"}},
			downtimes:  []Downtime{{Interval: Interval{From: minute, To: minute + length}, Cause: Crashed, name: "n1", node: 1}},
		}
		if timeline.conclude(); strings.Contains(timeline.Cause, "snapshot") != want {
			t.Errorf("a downtime of %d: %s", length, timeline.Cause)
		}
	}
}

func TestSummarize_NamesWhatMetadataQuorumWaitsFor(t *testing.T) {
	waiting := serverlog.Member{Name: "n1", IsWaiting: true}
	for _, test := range []struct {
		peer serverlog.Member
		want string
	}{
		{serverlog.Member{Name: "n2"}, "waits for n2"},
		{serverlog.Member{Name: "n2", IsWaiting: true}, "wait for each other"},
		{serverlog.Member{Name: "n2", IsWaiting: true, HasMoved: true}, "n2 at its old address"},
	} {
		timeline := Timeline{To: hour, membersWithoutQuorum: []serverlog.Member{waiting, test.peer}}
		if timeline.conclude(); !strings.Contains(timeline.Headline, "no quorum") || !strings.Contains(timeline.Cause, test.want) {
			t.Errorf("%+v: %s %s", test.peer, timeline.Headline, timeline.Cause)
		}
	}
}

func TestAnnotateRecovery_ListsFirstTwoAndLastTimes(t *testing.T) {
	timeline := Timeline{To: hour, totalPartitions: 10, Events: []Event{{Kind: kindStarted, Time: minute}}}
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
	if !slices.Equal(got, []string{"00:02:00", "00:03:00", "00:06:00"}) {
		t.Error(timeline.Events[0].Effect)
	}
}

func TestListedEvents_PluralizesOnlyForSeveralNodes(t *testing.T) {
	for _, kind := range []string{string(Isolated), string(Slow)} {
		timeline := Timeline{Events: []Event{
			{Kind: kind, Time: minute, Name: "n1", Description: "was affected"},
			{Kind: kind, Time: minute, Name: "n2", Description: "was affected"},
		}}
		both := timeline.ListedEvents()
		timeline.Events = timeline.Events[:1]
		one := timeline.ListedEvents()
		if len(both) != 1 || both[0].Title != "n1 and n2 were affected" || one[0].Title != "n1 was affected" {
			t.Errorf("%s: %+v and %+v", kind, one, both)
		}
	}
}

// withOutages returns a timeline of one hour with complete logs, in which partition i has the i-th
// outage.
func withOutages(outages ...Interval) *Timeline {
	t := &Timeline{From: second, To: hour, totalPartitions: len(outages), logsCoverStart: true}
	for i, s := range outages {
		t.Partitions = append(t.Partitions, Partition{ID: cluster.PartitionID(i), Outages: []Interval{s}})
	}
	return t
}

func TestSummarize_ClaimsAvailabilityOnlyWithCompleteLogs(t *testing.T) {
	for name, change := range map[string]func(*Timeline){
		"":                  func(*Timeline) {},
		"a log begins late": func(t *Timeline) { t.logsCoverStart = false },
		"a caveat":          func(t *Timeline) { t.Caveats = []string{"A log has a gap."} },
	} {
		recovered, quiet := withOutages(Interval{From: minute, To: 2 * minute}), withOutages(Interval{})
		quiet.Partitions[0].Outages = nil
		for _, timeline := range []*Timeline{recovered, quiet} {
			change(timeline)
			timeline.conclude()
		}
		if strings.HasPrefix(quiet.Headline, "All") != (name == "") || strings.Contains(recovered.Cause, "00:02:00") != (name == "") {
			t.Errorf("%q: without an outage %q, after one %q", name, quiet.Headline, recovered.Cause)
		}
	}
	timeline := withOutages(Interval{From: minute, To: 2 * minute})
	if timeline.Partitions[0].Unknown = []Interval{{From: 3 * minute}}; timeline.recoverySentence() != "" {
		t.Error("a partition whose state is unknown at the end counts as available")
	}
}

// The logs may simply end during a failover, so a brief ongoing outage is not the worst.
func TestSummarize_OngoingOutageOutranksLongerOneUnlessBrief(t *testing.T) {
	for length, want := range map[Time]string{briefDowntime: "Partition 0", briefDowntime + 1: "Partition 1"} {
		timeline := withOutages(Interval{From: minute, To: 30 * minute}, Interval{From: hour - length})
		if timeline.conclude(); !strings.HasPrefix(timeline.Headline, want) {
			t.Errorf("ongoing for %d: %s", length, timeline.Headline)
		}
	}
}

// The outage begins at minute 10.
func TestDescribeCause_BlamesOnlyWhatHappenedAtItsStart(t *testing.T) {
	for offset, want := range map[Time]bool{
		-timeTolerance - 1: false, -timeTolerance: true, timeTolerance: true, timeTolerance + 1: false,
	} {
		timeline, failure := withOutages(Interval{From: 10 * minute, To: 20 * minute}), Interval{From: 10*minute + offset, To: 20 * minute}
		timeline.downtimes = []Downtime{{Interval: failure, Cause: Crashed, name: "n7"}}
		timeline.MetadataQuorumLosses = []Interval{failure}
		timeline.Events = []Event{{Kind: string(Crashed), Time: failure.From}}
		timeline.conclude()
		timeline.annotateEffects()
		if strings.Contains(timeline.Cause, "n7") != want || strings.Contains(timeline.Cause, "quorum") != want ||
			timeline.Events[0].CausedOutage != want {
			t.Errorf("offset %d: %s %+v", offset, timeline.Cause, timeline.Events)
		}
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
		"within a second":   {nil, []Downtime{down("n1", Crashed, 0, 1), down("n2", Crashed, second, minute)}, "same time", true},
		"a second apart":    {nil, []Downtime{down("n1", Crashed, 0, 1), down("n2", Crashed, second+1, minute)}, "same time", false},
		"overlapping":       {nil, []Downtime{down("n1", Crashed, 0, 2*second+1), down("n2", Crashed, 2*second, hour)}, "same time", true},
		"adjoining":         {nil, []Downtime{down("n1", Crashed, 0, 2*second), down("n2", Crashed, 2*second, minute)}, "same time", false},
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
		got := (&Timeline{downtimes: test.before}).describeNodeFailures(test.near, hour)
		if strings.Contains(got, test.part) != test.want {
			t.Errorf("%s: %s", name, got)
		}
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
		got := groupOutages([]unavailability{test.second, {Interval: Interval{From: 10, To: 15}}}, Interval.startTime, 10)
		if len(got) != test.groups {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestDescribePartitions_CountsScatteredPartitions(t *testing.T) {
	var o outage
	for id := range cluster.PartitionID(5) {
		o = append(o, unavailability{id: 2 * id})
	}
	if few, many := describePartitions(partitionIDs(o[:4]), 24), describePartitions(partitionIDs(o), 24); !strings.Contains(few, "6") || many != "5 of 24 partitions" {
		t.Errorf("got %q and %q", few, many)
	}
}
