package lint

import (
	"cmp"
	"testing"

	"restate-lint/snapshots/cluster"
)

// Keys are stored in golden files and suppressions. The subjects are in ascending order.
func TestSubject_KeyAndOrder(t *testing.T) {
	log, node := new(cluster.LogID(1)), new(cluster.NodeID(4))
	tests := []struct {
		subject   Subject
		key, name string
	}{
		{Subject{}, "cluster", "cluster"},
		{Subject{Node: node, NodeName: "n4"}, "node/N4", "N4"},
		{SettingSubject("roles"), "document/restate.toml/part/roles", "roles"},
		{Subject{Deployment: "dp_1"}, "deployment/dp_1", "deployment/dp_1"},
		{Subject{Partition: new(cluster.PartitionID(0))}, "partition/0", "partition 0"},
		{Subject{Log: log}, "log/1", "log 1"},
		{Subject{Log: log, Segment: new(cluster.SegmentIndex(2)), Node: node}, "log/1/segment/2/node/N4", "log 1, segment 2"},
		{Subject{Log: log, Segment: new(cluster.SegmentIndex(10))}, "log/1/segment/10", "log 1, segment 10"},
	}
	for i, test := range tests {
		if key, name := test.subject.Key(), test.subject.DisplayName(); key != test.key || name != test.name {
			t.Errorf("%s: got %q and %q", test.key, key, name)
		}
		for k, other := range tests {
			if got := CompareSubjects(&test.subject, &other.subject); got != cmp.Compare(i, k) {
				t.Errorf("comparing %s with %s gives %d", test.key, other.key, got)
			}
		}
	}
}

func TestSuppress_LeavesTheSeverityOfTheRest(t *testing.T) {
	var finding Finding
	finding.SetAffected(NewSet(LogUnit, Range{First: 0, Last: 1, Severity: Error}, Range{First: 2, Last: 2, Severity: Note}))
	for log, want := range []struct {
		severity     Severity
		active       int
		isSuppressed bool
	}{{Error, 2, false}, {Note, 1, false}, {Error, 3, true}} {
		finding.Suppress(func(element Subject) *Suppression {
			if int(*element.Log) != log {
				return nil
			}
			return &Suppression{Reason: "known"}
		})
		isSuppressed := finding.Suppressed != nil
		if finding.Severity != want.severity || finding.Active().Len() != want.active || isSuppressed != want.isSuppressed {
			t.Errorf("after log %d: got %+v", log, finding)
		}
	}
}

func TestSeverityFor_NeverRaisesAMinorFinding(t *testing.T) {
	rule := Rule{Severity: Warning}
	for _, test := range []struct{ reported, override, want Severity }{
		{Error, 0, Error}, {Warning, Error, Error}, {Note, Error, Note}, {Error, Note, Note},
	} {
		if got := rule.SeverityFor(test.reported, Settings{Severity: test.override}); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestParseSeverity(t *testing.T) {
	for name, want := range map[string]Severity{"note": Note, "error": Error, "": 0, "off": 0} {
		if got, err := ParseSeverity(name); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q: got %v, %v", name, got, err)
		}
	}
}
