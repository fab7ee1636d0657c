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

func (m setModel) add(s Set) setModel {
	for e := range s.Elements {
		if old, known := m[[2]uint32{uint32(e.Log), e.First}]; !known || compareWeight(e, old) > 0 {
			m[[2]uint32{uint32(e.Log), e.First}] = e
		}
	}
	return m
}

// drawSet returns a set of overlapping ranges at both ends of the id space, and its model.
func drawSet(t *rapid.T) (Set, setModel) {
	var ranges []Range
	for range rapid.IntRange(0, 8).Draw(t, "ranges") {
		first := rapid.SampledFrom([]uint32{0, math.MaxUint32 - 9}).Draw(t, "base") + rapid.Uint32Range(0, 6).Draw(t, "first")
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

func TestSet_AgreesWithAMap(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		a, inA := drawSet(t)
		b, inB := drawSet(t)
		check := func(operation string, got Set, want setModel) {
			if !maps.Equal(setModel{}.add(got), want) || got.Len() != len(want) {
				t.Fatalf("%s of %v and %v is %v", operation, a.Lines(), b.Lines(), got.Lines())
			}
			for i := 1; i < len(got.Ranges); i++ {
				if previous := got.Ranges[i-1]; previous.end() >= got.Ranges[i].start() || previous.isContinuedBy(got.Ranges[i]) {
					t.Fatalf("%s is not in canonical form: %v", operation, got.Ranges)
				}
			}
		}
		common, rest := setModel{}, setModel{}
		for key, e := range inA {
			subject := Subject{}.WithElement(SegmentUnit, e)
			_, isCommon := inB[key]
			if map[bool]setModel{true: common, false: rest}[isCommon][key] = e; (b.Find(&subject) != nil) != isCommon {
				t.Fatalf("Find(%s) in %v is wrong", subject.Key(), b.Lines())
			}
		}
		check("NewSet", a, inA)
		check("Union", Union(a, b), maps.Clone(inA).add(b))
		check("Intersect", a.Intersect(b), common)
		check("Without", a.Without(b), rest)
	})
}

func TestSet_LogsConvertsOnlySegments(t *testing.T) {
	segments := NewSet(SegmentUnit, Range{Log: 3, First: 7, Last: 7, Severity: Error}, Range{Log: 3, First: 9, Last: 9, Severity: Error})
	for want, set := range map[string]Set{"log 3": segments, "logs 5-6": NewSet(LogUnit, Range{First: 5, Last: 6, Severity: Error})} {
		if got := set.Logs().String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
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
		subject := Subject{}.WithElement(unit, element)
		if gotUnit, got := subject.Element(); gotUnit != unit || got != element {
			t.Errorf("%s %+v becomes %s", unit, element, subject.Key())
		}
	}
}
