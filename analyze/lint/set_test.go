package lint

import (
	"maps"
	"math"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

// A setModel maps each element, as its log and its index, to its range of length 1.
type setModel map[[2]uint32]Range

// add adds the elements of s to m, and returns m. Of two ranges for one element, the weightier
// stays.
func (m setModel) add(s Set) setModel {
	for e := range s.Elements {
		key := [2]uint32{uint32(e.Log), e.First}
		if old, known := m[key]; !known || compareWeight(e, old) > 0 {
			m[key] = e
		}
	}
	return m
}

// drawSet returns a set of overlapping ranges at both ends of the id space, and its model.
func drawSet(t *rapid.T) (Set, setModel) {
	var ranges []Range
	for range rapid.IntRange(0, 8).Draw(t, "ranges") {
		base := rapid.SampledFrom([]uint32{0, math.MaxUint32 - 9}).Draw(t, "base")
		first := base + rapid.Uint32Range(0, 6).Draw(t, "first")
		ranges = append(ranges, Range{
			Log:   rapid.SampledFrom([]cluster.LogID{0, 1, math.MaxUint32}).Draw(t, "log"),
			First: first, Last: first + rapid.Uint32Range(0, 3).Draw(t, "length"),
			Severity:   Severity(rapid.IntRange(1, 3).Draw(t, "severity")),
			Suppressed: rapid.SampledFrom([]*Suppression{nil, nil, unexplainedSuppression}).Draw(t, "suppressed"),
		})
	}
	model := setModel{}.add(Set{Ranges: ranges})
	return NewSet(SegmentUnit, ranges...), model
}

// isCanonical reports whether the ranges of s are sorted, disjoint, and joined wherever possible.
func isCanonical(s Set) bool {
	for i := 1; i < len(s.Ranges); i++ {
		previous, next := s.Ranges[i-1], s.Ranges[i]
		if previous.end() >= next.start() || previous.isContinuedBy(next) {
			return false
		}
	}
	return true
}

// A set stores ranges of segments. drawSet returns a random set, and a map with one entry for each
// of its segments. Find and each set operation must agree with the same operation on the maps, and
// the resulting ranges must be sorted, disjoint and joined wherever possible.
func TestSet_AgreesWithAMap(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		a, inA := drawSet(t)
		b, inB := drawSet(t)
		inBoth, onlyInA := setModel{}, setModel{}
		for key, element := range inA {
			_, isInB := inB[key]
			if isInB {
				inBoth[key] = element
			} else {
				onlyInA[key] = element
			}
			subject := Subject{}.WithElement(SegmentUnit, element)
			if got := b.Find(&subject); (got != nil) != isInB {
				t.Fatalf("Find(%s) in %q = %v, want a range: %t", subject.Key(), b.Lines(), got, isInB)
			}
		}
		for _, op := range []struct {
			name string
			got  Set
			want setModel
		}{
			{"NewSet", a, inA},
			{"Union", Union(a, b), maps.Clone(inA).add(b)},
			{"Intersect", a.Intersect(b), inBoth},
			{"Without", a.Without(b), onlyInA},
		} {
			if elements := (setModel{}).add(op.got); !maps.Equal(elements, op.want) {
				t.Fatalf("%s of %q and %q = %v, want %v", op.name, a.Lines(), b.Lines(), elements, op.want)
			}
			if got, want := op.got.Len(), len(op.want); got != want {
				t.Fatalf("%s of %q and %q has Len() = %d, want %d", op.name, a.Lines(), b.Lines(), got, want)
			}
			if !isCanonical(op.got) {
				t.Fatalf("%s has the ranges %v, want them sorted, disjoint and joined", op.name, op.got.Ranges)
			}
		}
	})
}

func TestSet_LogsConvertsOnlySegments(t *testing.T) {
	segments := NewSet(SegmentUnit,
		Range{Log: 3, First: 7, Last: 7, Severity: Error}, Range{Log: 3, First: 9, Last: 9, Severity: Error})
	if got, want := segments.Logs().String(), "log 3"; got != want {
		t.Errorf("Logs() of segments = %q, want %q", got, want)
	}
	logs := NewSet(LogUnit, Range{First: 5, Last: 6, Severity: Error})
	if got, want := logs.Logs().String(), "logs 5-6"; got != want {
		t.Errorf("Logs() of logs = %q, want %q", got, want)
	}
}

// The runtime panics if an iterator continues after the loop has ended.
func TestSet_IteratorsStopWithLoop(t *testing.T) {
	set := NewSet(LogUnit, Range{First: 1, Last: 2, Severity: Error}, Range{First: 5, Last: 5, Severity: Error})
	for range set.Elements {
		break
	}
	for range Align(set, set) {
		break
	}
}

func TestSubject_WithElementIsInverseOfElement(t *testing.T) {
	for unit, element := range map[Unit]Range{
		SegmentUnit: {Log: 2, First: 7, Last: 7}, LogUnit: {First: 7, Last: 7}, PartitionUnit: {First: 7, Last: 7},
	} {
		t.Run(string(unit), func(t *testing.T) {
			subject := Subject{}.WithElement(unit, element)
			gotUnit, got := subject.Element()
			if gotUnit != unit {
				t.Errorf("Element() of %s has the unit %q, want %q", subject.Key(), gotUnit, unit)
			}
			if got != element {
				t.Errorf("Element() of %s = %+v, want %+v", subject.Key(), got, element)
			}
		})
	}
}
