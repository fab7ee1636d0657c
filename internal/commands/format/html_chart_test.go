package format

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/snapshots/base/lists"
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
	partitions := morePartitionsThanLanes()
	partitions[0].Unknown = []timeline.Interval{seconds(5, 15)}
	partitions[1].Outages = []timeline.Interval{seconds(10, 20)}
	partitions[2].Outages = partitions[1].Outages
	partitions[3].Outages = []timeline.Interval{seconds(70, 0)}
	want := []string{"3 unavailable:70-100", "1-2 unavailable:10-20", "4-9", "0 unknown:5-15"}
	if got := lanesOf(timeline.Timeline{Partitions: partitions}); !slices.Equal(got, want) {
		t.Errorf("the lanes are %q, want %q", got, want)
	}
	if got := lanesOf(timeline.Timeline{Partitions: partitions[:maxPartitionLanes]}); len(got) != maxPartitionLanes {
		t.Errorf("the lanes of %d partitions are %q, want one for each", maxPartitionLanes, got)
	}
	for i := range partitions {
		partitions[i].Outages = []timeline.Interval{seconds(1, 90-i)}
	}
	got := lanesOf(timeline.Timeline{Partitions: partitions})
	if len(got) != maxPartitionLanes {
		t.Fatalf("with distinct outages, the lanes are %q, want %d", got, maxPartitionLanes)
	}
	if last := got[len(got)-1]; !strings.HasPrefix(last, "7-9 ") {
		t.Errorf("with distinct outages, the last lane is %q, want the remaining partitions 7-9", last)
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
		t.Errorf("the lanes are %q, want %q", got, want)
	}
}

func TestTimelineChart_NumbersKeyEventsWithoutOverlap(t *testing.T) {
	for count, at := range map[int]int{maxPinsPerRow: 50, 19: 0, 20: 100} {
		t.Run(fmt.Sprintf("%d events at %d s", count, at), func(t *testing.T) {
			key := timeline.Event{Time: seconds(at, 0).From, IsKey: true}
			events := append(slices.Repeat([]timeline.Event{key}, count), timeline.Event{})
			chart := newTimelineChart(&timeline.Timeline{From: seconds(0, 100).From, To: seconds(0, 100).To}, events)
			if len(chart.Pins) != count {
				t.Errorf("the chart has %d pins, want %d", len(chart.Pins), count)
			}
			if len(chart.OtherEvents) != 1 {
				t.Errorf("the chart lists %d other events, want 1", len(chart.OtherEvents))
			}
			freeFrom := make(map[int]float64) // by row
			for _, pin := range chart.Pins {
				if pin.LabelOffset < freeFrom[pin.LabelY] || pin.LabelOffset > 100 {
					t.Errorf("pin %d is at %.1f, want %.1f to 100", pin.Number, pin.LabelOffset, freeFrom[pin.LabelY])
				}
				freeFrom[pin.LabelY] = pin.LabelOffset + 4*float64(len(fmt.Sprint(pin.Number)))
			}
		})
	}
}

func TestTimelineChart_LaneEndsWithTheRemoval(t *testing.T) {
	node := timeline.Node{ID: 1, HasLog: true, RemovedBy: seconds(30, 0).From,
		Downtimes: []timeline.Downtime{{Interval: seconds(20, 0), Cause: timeline.Stopped}}}
	tl := &timeline.Timeline{From: seconds(0, 100).From, To: seconds(0, 100).To, Nodes: []timeline.Node{node}}
	lanes := newTimelineChart(tl, nil).Lanes
	marks := lanes[len(lanes)-1].Marks
	last := marks[len(marks)-1]
	if last.Class != "down" {
		t.Errorf("the last mark has the class %q, want down", last.Class)
	}
	if last.End() != 30 {
		t.Errorf("the last mark ends at %v, want 30", last.End())
	}
	if last.DurationLabel != "" {
		t.Errorf("the last mark has the label %q, want none", last.DurationLabel)
	}
}

func TestTimelineChart_DropsALabelThatDoesNotFit(t *testing.T) {
	partition := timeline.Partition{Outages: []timeline.Interval{seconds(70, 72), seconds(95, 97)}}
	tl := &timeline.Timeline{From: seconds(0, 100).From, To: seconds(0, 100).To, Partitions: []timeline.Partition{partition}}
	bars := lists.Filter(newTimelineChart(tl, nil).Lanes[1].Marks, laneMark.IsBar)
	if got := bars[0].LabelPlacement; got != "after" {
		t.Errorf("the label of the first bar is placed %q, want after", got)
	}
	if got := bars[1].LabelPlacement; got != "" {
		t.Errorf("the label of the second bar is placed %q, want no label", got)
	}
}

func TestTimelineChart_TicksHaveDistinctLabels(t *testing.T) {
	for _, length := range []timeline.Time{40 * serverlog.Second, serverlog.Hour, 100 * serverlog.Hour} {
		t.Run(time.Duration(length).String(), func(t *testing.T) {
			ticks := newTimelineChart(&timeline.Timeline{From: 1, To: length}, nil).Ticks
			if len(ticks) < 2 {
				t.Fatalf("Ticks = %v, want at least two", ticks)
			}
			if ticks[0].Text == ticks[1].Text {
				t.Errorf("the first two ticks are both %q, want distinct labels", ticks[0].Text)
			}
		})
	}
}

func TestTimelineChart_IsNilForAnInstant(t *testing.T) {
	if got := newTimelineChart(&timeline.Timeline{From: 1, To: 1}, nil); got != nil {
		t.Errorf("newTimelineChart() = %+v, want nil", got)
	}
}

func TestTimelineChart_UnknownStateIsNoOutage(t *testing.T) {
	interval := []timeline.Interval{seconds(10, 20)}
	for want, p := range map[bool]timeline.Partition{true: {Outages: interval}, false: {Unknown: interval}} {
		tl := &timeline.Timeline{From: 1, To: seconds(0, 100).To, Partitions: []timeline.Partition{{ID: 1}, p}}
		if got := newTimelineChart(tl, nil).HasUnavailablePartition(); got != want {
			t.Errorf("with the partition %+v, HasUnavailablePartition() = %t, want %t", p, got, want)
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
	want := []string{"1 and 7 more unavailable:10-20", "0 and 11 more"}
	if got := lanesOf(timeline.Timeline{Partitions: partitions}); !slices.Equal(got, want) {
		t.Errorf("the lanes are %q, want %q", got, want)
	}
}
