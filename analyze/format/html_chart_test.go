package format

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// seconds returns an interval of a timeline that lasts from second 100 to 200, so that offsets in
// the chart equal the arguments. A to of 0 means that the interval is ongoing.
func seconds(from, to int) timeline.Interval {
	i := timeline.Interval{From: timeline.Time(100+from) * serverlog.Second}
	if to != 0 {
		i.To = timeline.Time(100+to) * serverlog.Second
	}
	return i
}

// lanesOf returns each lane of the chart of t as its label and its marks other than "available".
func lanesOf(t timeline.Timeline) (lanes []string) {
	t.From, t.To = seconds(0, 100).From, seconds(0, 100).To
	for _, l := range newTimelineChart(&t, nil).Lanes {
		for _, m := range l.Marks {
			if m.Class != "available" {
				l.Label += fmt.Sprintf(" %s:%.0f-%.0f", m.Class, m.From, m.End())
			}
		}
		if l.Kind == "" {
			lanes = append(lanes, l.Label)
		}
	}
	return lanes
}

func TestTimelineChart_ManyPartitionsShareLanesWorstFirst(t *testing.T) {
	partitions := make([]timeline.Partition, maxPartitionLanes+2)
	for i := range partitions {
		partitions[i].ID = cluster.PartitionID(i)
	}
	partitions[0].Unknown = []timeline.Interval{seconds(5, 15)}
	partitions[1].Outages = []timeline.Interval{seconds(10, 20)}
	partitions[2].Outages = partitions[1].Outages
	partitions[3].Outages = []timeline.Interval{seconds(70, 0)}
	want := []string{"3 unavailable:70-100", "1-2 unavailable:10-20", "4-9", "0 unknown:5-15"}
	if got := lanesOf(timeline.Timeline{Partitions: partitions}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := lanesOf(timeline.Timeline{Partitions: partitions[:maxPartitionLanes]}); len(got) != maxPartitionLanes {
		t.Errorf("partitions that fit share lanes: %q", got)
	}
	for i := range partitions {
		partitions[i].Outages = []timeline.Interval{seconds(1, 90-i)}
	}
	got := lanesOf(timeline.Timeline{Partitions: partitions})
	if len(got) != maxPartitionLanes || !strings.HasPrefix(got[len(got)-1], "7-9 ") {
		t.Errorf("the last lane does not take the remaining partitions: %q", got)
	}
}

func TestTimelineChart_NodeWithoutLogIsNotShownAsUp(t *testing.T) {
	var nodes []timeline.Node
	for id := range cluster.NodeID(maxNodeLanes + 1) {
		nodes = append(nodes, timeline.Node{ID: id + 1, HasLog: id > 0})
	}
	nodes[1].Downtimes = []timeline.Downtime{{Interval: seconds(10, 20), Cause: timeline.Paused}}
	nodes[2].Downtimes = []timeline.Downtime{{Interval: seconds(50, 0), Cause: timeline.Crashed}}
	want := []string{"N2 unresponsive:10-20", "N3 down:50-100", "N4, N5, N6", "N1 unknown:0-100"}
	if got := lanesOf(timeline.Timeline{Nodes: nodes}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTimelineChart_NumbersKeyEventsWithoutOverlap(t *testing.T) {
	for count, at := range map[int]int{maxPinsPerRow: 50, 19: 0, 20: 100} {
		events := append(slices.Repeat([]timeline.Event{{Time: seconds(at, 0).From, IsKey: true}}, count), timeline.Event{})
		chart := newTimelineChart(&timeline.Timeline{From: seconds(0, 100).From, To: seconds(0, 100).To}, events)
		if len(chart.Pins) != count || len(chart.OtherEvents) != 1 {
			t.Fatalf("numbered %d events and listed %d, want %d and 1", len(chart.Pins), len(chart.OtherEvents), count)
		}
		freeFrom := make(map[int]float64) // by row
		for _, pin := range chart.Pins {
			if pin.LabelOffset < freeFrom[pin.LabelY] || pin.LabelOffset > 100 {
				t.Errorf("pin %d of %d is at %.1f, want %.1f to 100", pin.Number, count, pin.LabelOffset, freeFrom[pin.LabelY])
			}
			freeFrom[pin.LabelY] = pin.LabelOffset + 4*float64(len(fmt.Sprint(pin.Number)))
		}
	}
}

func TestTimelineChart_LaneEndsWithTheRemoval(t *testing.T) {
	node := timeline.Node{ID: 1, HasLog: true, RemovedBy: seconds(30, 0).From,
		Downtimes: []timeline.Downtime{{Interval: seconds(20, 0), Cause: timeline.Stopped}}}
	tl := &timeline.Timeline{From: seconds(0, 100).From, To: seconds(0, 100).To, Nodes: []timeline.Node{node}}
	lanes := newTimelineChart(tl, nil).Lanes
	marks := lanes[len(lanes)-1].Marks
	if last := marks[len(marks)-1]; last.Class != "down" || last.End() != 30 || last.DurationLabel != "" {
		t.Errorf("the lane ends with %+v, want a downtime until 30 without a label", last)
	}
}

func TestTimelineChart_DropsALabelThatDoesNotFit(t *testing.T) {
	partition := timeline.Partition{Outages: []timeline.Interval{seconds(70, 72), seconds(95, 97)}}
	tl := &timeline.Timeline{From: seconds(0, 100).From, To: seconds(0, 100).To, Partitions: []timeline.Partition{partition}}
	bars := lists.Filter(newTimelineChart(tl, nil).Lanes[1].Marks, laneMark.IsBar)
	if bars[0].LabelPlacement != "after" || bars[1].LabelPlacement != "" {
		t.Errorf("got %+v, want only the first label between the bars", bars)
	}
}

func TestTimelineChart_TicksHaveDistinctLabels(t *testing.T) {
	for _, length := range []timeline.Time{40 * serverlog.Second, serverlog.Hour, 100 * serverlog.Hour} {
		ticks := newTimelineChart(&timeline.Timeline{From: 1, To: length}, nil).Ticks
		if len(ticks) < 2 || ticks[0].Text == ticks[1].Text {
			t.Errorf("length %d: %v", length, ticks)
		}
	}
	if newTimelineChart(&timeline.Timeline{From: 1, To: 1}, nil) != nil {
		t.Error("an instant has a chart")
	}
}

func TestTimelineChart_UnknownStateIsNoOutage(t *testing.T) {
	interval := []timeline.Interval{seconds(10, 20)}
	for want, p := range map[bool]timeline.Partition{true: {Outages: interval}, false: {Unknown: interval}} {
		chart := newTimelineChart(&timeline.Timeline{From: 1, To: seconds(0, 100).To, Partitions: []timeline.Partition{{ID: 1}, p}}, nil)
		if chart.HasUnavailablePartition() != want {
			t.Errorf("%+v: got %t", p, !want)
		}
	}
}

func TestTimelineChart_CountsScatteredPartitionsInLabel(t *testing.T) {
	partitions := make([]timeline.Partition, 20)
	for i := range partitions {
		if partitions[i].ID = cluster.PartitionID(i); i%2 == 1 && i < 16 {
			partitions[i].Outages = []timeline.Interval{seconds(10, 20)}
		}
	}
	want := []string{"8 of 20 unavailable:10-20", "12 of 20"}
	if got := lanesOf(timeline.Timeline{Partitions: partitions}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
