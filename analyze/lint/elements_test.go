package lint

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// The entity of a finding is its subject or, without one, the unit of its affected set. Its
// elements are the segments or logs in either. It is about a nodeset member if it has both a node
// and segments.
func TestFinding_IsDescribedBySubjectAndSet(t *testing.T) {
	node := NodeSubject(&snapshots.Node{ID: 4})
	segments := NewSet(SegmentUnit, SegmentRange(cluster.NewLogletID(1, 2), Error))
	for _, test := range []struct {
		name             string
		finding          Finding
		entity, elements string
		isAboutMember    bool
	}{
		{name: "cluster", finding: Finding{}, entity: "cluster"},
		{name: "node", finding: Finding{Subject: node}, entity: "node/N4"},
		{name: "segments", finding: Finding{Affected: segments},
			entity: "segments", elements: "error: log 1, segment 2"},
		{name: "member of segments", finding: Finding{Subject: node, Affected: segments},
			entity: "node/N4", elements: "error: log 1, segment 2", isAboutMember: true},
		{name: "log", finding: Finding{Subject: Subject{Log: new(cluster.LogID(3))}, Severity: Note},
			entity: "log/3", elements: "note: log 3"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.finding.Entity(); got != test.entity {
				t.Errorf("Entity() = %q, want %q", got, test.entity)
			}
			if got := strings.Join(test.finding.Elements().Lines(), "; "); got != test.elements {
				t.Errorf("Elements() = %q, want %q", got, test.elements)
			}
			if got := test.finding.IsAboutMember(); got != test.isAboutMember {
				t.Errorf("IsAboutMember() = %t, want %t", got, test.isAboutMember)
			}
		})
	}
}

func TestSetSeverity_ChangesFindingAndEachRange(t *testing.T) {
	raise := func(s Severity) Severity { return s + 1 } // note to warning, and warning to error
	t.Run("without a set", func(t *testing.T) {
		f := Finding{Severity: Note}
		f.SetSeverity(raise)
		if f.Severity != Warning {
			t.Errorf("Severity = %v, want warning", f.Severity)
		}
	})
	t.Run("with a set", func(t *testing.T) {
		f := Finding{Affected: NewSet(LogUnit,
			Range{First: 0, Last: 0, Severity: Note}, Range{First: 1, Last: 1, Severity: Warning})}
		f.SetSeverity(raise)
		if f.Severity != Error {
			t.Errorf("Severity = %v, want error", f.Severity)
		}
		if got, want := f.Affected.Lines(), []string{"error: log 1", "warning: log 0"}; !slices.Equal(got, want) {
			t.Errorf("Affected = %q, want %q", got, want)
		}
	})
}

// String lists up to 12 ranges of logs, and only counts the logs beyond that. It always counts
// several segments. It joins adjacent ranges whatever their severity and suppression.
func TestSet_StringAbbreviatesLongLists(t *testing.T) {
	evenLogs := func(count uint32) Set {
		set := Set{Unit: LogUnit}
		for i := range count {
			set.Append(Range{First: 2 * i, Last: 2 * i})
		}
		return set
	}
	for _, test := range []struct {
		name string
		set  Set
		want string
	}{
		{"empty", evenLogs(0), ""},
		{"longest full list", evenLogs(12), "logs 0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20 and 22"},
		{"one range too many", evenLogs(13), "13 logs"},
		{"one segment", NewSet(SegmentUnit, Range{Log: 1, First: 2, Last: 2}), "log 1, segment 2"},
		{"several segments", NewSet(SegmentUnit, Range{Log: 1, First: 0, Last: 2}, Range{Log: 2, First: 0, Last: 0}),
			"4 segments of logs 1-2"},
		{"adjacent ranges that differ",
			NewSet(PartitionUnit, Range{First: 0, Last: 0},
				Range{First: 1, Last: 1, Severity: Error, Suppressed: &Suppression{}}),
			"partitions 0-1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.set.String(); got != test.want {
				t.Errorf("String() = %q, want %q", got, test.want)
			}
		})
	}
}

// The suppressed logs 0 and 1 are adjacent, and become one range if their reasons are the same.
func TestSet_AppendJoinsOnlyEqualSuppressions(t *testing.T) {
	for reason, wantRanges := range map[string]int{"same": 1, "other": 2} {
		t.Run(reason+" reason", func(t *testing.T) {
			set := NewSet(LogUnit, Range{Suppressed: &Suppression{Reason: "same"}})
			set.Append(Range{First: 1, Last: 1, Suppressed: &Suppression{Reason: reason}})
			if got := len(set.Ranges); got != wantRanges {
				t.Errorf("after Append, the set has %d ranges, want %d", got, wantRanges)
			}
		})
	}
}

func TestSet_FindNeedsSameUnit(t *testing.T) {
	log0 := NewSet(LogUnit, Range{First: 0, Last: 0})
	if got := log0.Find(&Subject{Partition: new(cluster.PartitionID(0))}); got != nil {
		t.Errorf("Find(partition 0) in the set of log 0 = %+v, want nil", got)
	}
}

func TestSubject_WithoutElementKeepsTheRest(t *testing.T) {
	for _, unit := range []Unit{SegmentUnit, LogUnit, PartitionUnit} {
		t.Run(string(unit), func(t *testing.T) {
			got := Subject{Part: "a"}.WithElement(unit, Range{}).WithoutElement().Path()
			if want := []PathElement{{"part", "a"}}; !slices.Equal(got, want) {
				t.Errorf("WithoutElement().Path() = %v, want %v", got, want)
			}
		})
	}
}

func TestCompareSubjects_BreaksTiesByPart(t *testing.T) {
	if got := CompareSubjects(&Subject{Part: "a"}, &Subject{Part: "b"}); got >= 0 {
		t.Errorf("CompareSubjects(part a, part b) = %d, want a negative number", got)
	}
}

func TestNodesetOf_LabelsAbsentMembers(t *testing.T) {
	members := []cluster.Member{
		{Node: 1, Class: cluster.Registered, State: "read-write"},
		{Node: 4, Class: cluster.Removed},
	}
	if got, want := NodesetOf(members).String(), "[N1, N4 (removed)]"; got != want {
		t.Errorf("NodesetOf() = %q, want %q", got, want)
	}
}

func TestAddEvidence_AppendsFormattedMessage(t *testing.T) {
	pos := text.Position{Line: 3}
	finding := Finding{Evidence: []Evidence{{Message: "first"}}}
	finding.AddEvidence(pos, "log %d", 2)
	want := []Evidence{{Message: "first"}, {Message: "log 2", Pos: pos}}
	if diff := cmp.Diff(want, finding.Evidence, cmpopts.EquateComparable(text.Position{})); diff != "" {
		t.Errorf("the evidence after AddEvidence differs (-want +got):\n%s", diff)
	}
}

func TestSeverity_SurvivesJSON(t *testing.T) {
	var severity Severity
	if err := json.Unmarshal([]byte(`"warning"`), &severity); err != nil {
		t.Fatal(err)
	}
	got, err := json.Marshal(severity)
	if err != nil {
		t.Fatal(err)
	}
	if want := `"warning"`; string(got) != want {
		t.Errorf("Marshal() = %s, want %s", got, want)
	}
}

// A segment that is in two ranges counts once, and ranges of different logs are never joined.
func TestNewSet_HandlesRangesThatTouch(t *testing.T) {
	const maxIndex = 1<<32 - 1
	for _, test := range []struct {
		name   string
		ranges []Range
		want   string
	}{
		{"one segment in common", []Range{{First: 0, Last: 1}, {First: 1, Last: 2}}, "3 segments of log 0"},
		{"last index of a log and first of the next",
			[]Range{{Log: 0, First: maxIndex, Last: maxIndex}, {Log: 1, First: 0, Last: 0}},
			"2 segments of logs 0-1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := NewSet(SegmentUnit, test.ranges...).String(); got != test.want {
				t.Errorf("NewSet() = %q, want %q", got, test.want)
			}
		})
	}
}

func TestSuppress_IgnoresFindingWithoutSet(t *testing.T) {
	var finding Finding
	finding.Suppress(func(Subject) *Suppression { return &Suppression{} })
	if finding.Suppressed != nil {
		t.Errorf("Suppressed = %+v, want nil", finding.Suppressed)
	}
}
