package format

import (
	"slices"
	"testing"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/snapshots/cluster"
)

func morePartitionsThanLanes() []timeline.Partition {
	partitions := make([]timeline.Partition, maxPartitionLanes+2)
	for i := range partitions {
		partitions[i].ID = cluster.PartitionID(i)
	}
	return partitions
}

func TestTimelineChart_LastLaneShowsAllItsPartitions(t *testing.T) {
	partitions := morePartitionsThanLanes()
	for i := range partitions {
		partitions[i].Outages = []timeline.Interval{seconds(1, 50-i)}
	}
	partitions[8].Outages = []timeline.Interval{seconds(70, 80)}
	partitions[9].Unknown = []timeline.Interval{seconds(90, 95)}
	lanes := lanesOf(timeline.Timeline{Partitions: partitions})
	if got, want := lanes[len(lanes)-1], "7-9 unavailable:1-43 unavailable:70-80 unknown:90-95"; got != want {
		t.Errorf("the last lane is %q, want %q", got, want)
	}
}

func TestTimelineChart_OutageSharesNoLaneWithUnknownState(t *testing.T) {
	partitions := morePartitionsThanLanes()
	partitions[0].Unknown = []timeline.Interval{seconds(10, 20)}
	partitions[1].Outages = partitions[0].Unknown
	want := []string{"1 unavailable:10-20", "2-9", "0 unknown:10-20"}
	if got := lanesOf(timeline.Timeline{Partitions: partitions}); !slices.Equal(got, want) {
		t.Errorf("the lanes are %q, want %q", got, want)
	}
}

func TestTimelineChart_EachErrorHasItsOwnLabelAndATick(t *testing.T) {
	at := seconds(50, 0).From
	seenOnce := timeline.Period{Ending: timeline.Resolved, Began: timeline.Window{Earliest: at, Latest: at}}
	seenOnce.Ended = seenOnce.Began
	got := lanesOf(timeline.Timeline{Captures: timeline.CaptureSummary{Count: 1}, Errors: []*timeline.ErrorPeriod{
		{Fingerprint: "a", Node: 2, NodeState: "down", Period: seenOnce},
		{Fingerprint: "b", Node: 2, NodeState: "removed", Period: seenOnce},
		{Fingerprint: "c", Rule: "rule", Period: seenOnce},
		{Fingerprint: "d", Rule: "rule", Period: seenOnce},
	}})[:4]
	want := []string{"N2 down faulty:50-51", "N2 removed faulty:50-51", "rule faulty:50-51", "(2) rule faulty:50-51"}
	if !slices.Equal(got, want) {
		t.Errorf("the lanes are %q, want %q", got, want)
	}
}

func TestTimelineChart_NumbersOfEventsHaveTheirOwnHeading(t *testing.T) {
	tl := &timeline.Timeline{From: seconds(1, 0).From, To: seconds(100, 0).From}
	tl.Captures.Count = 1
	chart := newTimelineChart(tl, []timeline.Event{{Time: seconds(50, 0).From, IsKey: true}})
	got := []string{chart.Lanes[0].Label, chart.Lanes[1].Label}
	if want := []string{"Events", "Captures"}; !slices.Equal(got, want) {
		t.Errorf("the first headings are %q, want %q", got, want)
	}
}
