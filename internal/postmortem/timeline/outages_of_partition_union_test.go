package timeline

import (
	"slices"
	"testing"
)

func TestPartitionUnion_BeginsWithEarliestLeader(t *testing.T) {
	for name, test := range map[string]struct{ own, other, want Time }{
		"own is earlier":      {own: 10, other: 20, want: 10},
		"other is earlier":    {own: 20, other: 10, want: 10},
		"other has no leader": {own: 20, other: 0, want: 0},
	} {
		t.Run(name, func(t *testing.T) {
			union := Partition{Since: test.own}.Union(&Partition{Since: test.other})
			if union.Since != test.want {
				t.Errorf("Union().Since = %d, want %d", union.Since, test.want)
			}
		})
	}
}

func TestPartitionUnion_JoinsOverlappingIntervalsOfOneKind(t *testing.T) {
	first := Partition{Outages: []Interval{{From: 20, To: 40}}, Unknown: []Interval{{From: 50, To: 70}}}
	second := Partition{Outages: []Interval{{From: 10, To: 30}}, Unknown: []Interval{{From: 35, To: 60}}}
	union := first.Union(&second)
	if want := []Interval{{From: 10, To: 40}}; !slices.Equal(union.Outages, want) {
		t.Errorf("Union().Outages = %v, want %v", union.Outages, want)
	}
	if want := []Interval{{From: 35, To: 70}}; !slices.Equal(union.Unknown, want) {
		t.Errorf("Union().Unknown = %v, want %v", union.Unknown, want)
	}
}
