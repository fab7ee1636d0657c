package lint

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

func TestFinding_IsDescribedBySubjectAndSet(t *testing.T) {
	node := NodeSubject(&snapshots.Node{ID: 4})
	segments := NewSet(SegmentUnit, SegmentRange(cluster.NewLogletID(1, 2), Error))
	for _, test := range []struct {
		finding          Finding
		entity, elements string
		isAboutMember    bool
	}{
		{Finding{}, "cluster", "", false},
		{Finding{Subject: node}, "node/N4", "", false},
		{Finding{Affected: segments}, "segments", "error: log 1, segment 2", false},
		{Finding{Subject: node, Affected: segments}, "node/N4", "error: log 1, segment 2", true},
		{Finding{Subject: Subject{Log: new(cluster.LogID(3))}, Severity: Note}, "log/3", "note: log 3", false},
	} {
		f := &test.finding
		elements := strings.Join(f.Elements().Lines(), "; ")
		if f.Entity() != test.entity || elements != test.elements || f.IsAboutMember() != test.isAboutMember {
			t.Errorf("%+v: got %q, %q, %t", test, f.Entity(), elements, f.IsAboutMember())
		}
	}
}

func TestSetSeverity_ChangesFindingAndEachRange(t *testing.T) {
	raise := func(s Severity) Severity { return s + 1 }
	plain := Finding{Severity: Note}
	plain.SetSeverity(raise)
	if plain.Severity != Warning {
		t.Errorf("without a set, got %v, want %v", plain.Severity, Warning)
	}
	withSet := Finding{Affected: NewSet(LogUnit, Range{Severity: Note}, Range{First: 1, Last: 1, Severity: Warning})}
	withSet.SetSeverity(raise)
	got := withSet.Affected.Lines()
	if withSet.Severity != Error || !slices.Equal(got, []string{"error: log 1", "warning: log 0"}) {
		t.Errorf("got %v with %q", withSet.Severity, got)
	}
}

func TestSet_StringAbbreviatesLongLists(t *testing.T) {
	evenLogs := func(count uint32) Set {
		set := Set{Unit: LogUnit}
		for i := range count {
			set.Append(Range{First: 2 * i, Last: 2 * i})
		}
		return set
	}
	for _, test := range []struct {
		set  Set
		want string
	}{
		{evenLogs(0), ""},
		{evenLogs(12), "logs 0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20 and 22"},
		{evenLogs(13), "13 logs"},
		{NewSet(SegmentUnit, Range{Log: 1, First: 2, Last: 2}), "log 1, segment 2"},
		{NewSet(SegmentUnit, Range{Log: 1, Last: 2}, Range{Log: 2}), "4 segments of logs 1-2"},
		{NewSet(PartitionUnit, Range{}, Range{0, 1, 1, Error, &Suppression{}, false}), "partitions 0-1"},
	} {
		if got := test.set.String(); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestSet_AppendJoinsOnlyEqualSuppressions(t *testing.T) {
	for reason, want := range map[string]int{"same": 1, "other": 2} {
		set := NewSet(LogUnit, Range{Suppressed: &Suppression{Reason: "same"}})
		set.Append(Range{First: 1, Last: 1, Suppressed: &Suppression{Reason: reason}})
		if len(set.Ranges) != want {
			t.Errorf("%s reason: got %+v", reason, set)
		}
	}
}

func TestSet_FindNeedsSameUnit(t *testing.T) {
	if got := NewSet(LogUnit, Range{}).Find(&Subject{Partition: new(cluster.PartitionID)}); got != nil {
		t.Errorf("partition 0 is in the range of logs %+v", got)
	}
}

func TestSubject_WithoutElementKeepsTheRest(t *testing.T) {
	for _, unit := range []Unit{SegmentUnit, LogUnit, PartitionUnit} {
		got := Subject{Part: "a"}.WithElement(unit, Range{}).WithoutElement().Path()
		if !slices.Equal(got, []PathElement{{"part", "a"}}) {
			t.Errorf("%s: got %v, want %v", unit, got, []PathElement{{"part", "a"}})
		}
	}
}

func TestCompareSubjects_BreaksTiesByPart(t *testing.T) {
	if got := CompareSubjects(&Subject{Part: "a"}, &Subject{Part: "b"}); got >= 0 {
		t.Errorf("got %d", got)
	}
}

func TestNodesetOf_LabelsAbsentMembers(t *testing.T) {
	members := []cluster.Member{
		{Node: 1, Class: cluster.Registered, State: "read-write"},
		{Node: 4, Class: cluster.Removed},
	}
	if got, want := NodesetOf(members).String(), "[N1, N4 (removed)]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAddEvidence_AppendsFormattedMessage(t *testing.T) {
	pos := text.Position{Line: 3}
	finding := Finding{Evidence: []Evidence{{Message: "first"}}}
	finding.AddEvidence(pos, "log %d", 2)
	want := []Evidence{{Message: "first"}, {Message: "log 2", Pos: pos}}
	if !reflect.DeepEqual(finding.Evidence, want) {
		t.Errorf("got %+v, want %+v", finding.Evidence, want)
	}
}

func TestSeverity_SurvivesJSON(t *testing.T) {
	var severity Severity
	if err := json.Unmarshal([]byte(`"warning"`), &severity); err != nil {
		t.Fatal(err)
	}
	if got, err := json.Marshal(severity); err != nil || string(got) != `"warning"` {
		t.Errorf("got %s: %v", got, err)
	}
}

func TestNewSet_HandlesRangesThatTouch(t *testing.T) {
	const maxIndex = 1<<32 - 1
	for want, ranges := range map[string][]Range{
		"3 segments of log 0":    {{Last: 1}, {First: 1, Last: 2}},
		"2 segments of logs 0-1": {{First: maxIndex, Last: maxIndex}, {Log: 1}},
	} {
		if got := NewSet(SegmentUnit, ranges...).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSuppress_IgnoresFindingWithoutSet(t *testing.T) {
	var finding Finding
	finding.Suppress(func(Subject) *Suppression { return &Suppression{} })
	if finding.Suppressed != nil {
		t.Error("the finding is suppressed")
	}
}
