package lint

import (
	"cmp"
	"testing"

	"restate-lint/snapshots/cluster"
)

// Keys are stored in golden files and suppressions, and display names appear in reports. The rows
// are in ascending order, so any two subjects must compare as their row numbers do.
func TestSubject_KeyDisplayNameAndOrder(t *testing.T) {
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
		{Subject{Log: log, Segment: new(cluster.SegmentIndex(2)), Node: node},
			"log/1/segment/2/node/N4", "log 1, segment 2"},
		{Subject{Log: log, Segment: new(cluster.SegmentIndex(10))}, "log/1/segment/10", "log 1, segment 10"},
	}
	for row, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := test.subject.Key(); got != test.key {
				t.Errorf("Key() = %q, want %q", got, test.key)
			}
			if got := test.subject.DisplayName(); got != test.name {
				t.Errorf("DisplayName() = %q, want %q", got, test.name)
			}
			for otherRow, other := range tests {
				want := cmp.Compare(row, otherRow)
				if got := CompareSubjects(&test.subject, &other.subject); got != want {
					t.Errorf("CompareSubjects(%s, %s) = %d, want %d", test.key, other.key, got, want)
				}
			}
		})
	}
}

func TestSuppress_LeavesTheSeverityOfTheRest(t *testing.T) {
	errorsOfLogs0And1, noteOfLog2 := Range{First: 0, Last: 1, Severity: Error}, Range{First: 2, Last: 2, Severity: Note}
	for _, test := range []struct {
		name         string
		suppress     []cluster.LogID // one in each call
		severity     Severity
		active       int
		isSuppressed bool
	}{
		{name: "one error", suppress: []cluster.LogID{0}, severity: Error, active: 2},
		{name: "both errors", suppress: []cluster.LogID{0, 1}, severity: Note, active: 1},
		// A finding that is suppressed as a whole describes all its elements again.
		{name: "everything", suppress: []cluster.LogID{0, 1, 2}, severity: Error, active: 3, isSuppressed: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			var finding Finding
			finding.SetAffected(NewSet(LogUnit, errorsOfLogs0And1, noteOfLog2))
			for _, log := range test.suppress {
				finding.Suppress(func(element Subject) *Suppression {
					if *element.Log != log {
						return nil
					}
					return &Suppression{Reason: "known"}
				})
			}
			if finding.Severity != test.severity {
				t.Errorf("Severity = %v, want %v", finding.Severity, test.severity)
			}
			if got := finding.Active().Len(); got != test.active {
				t.Errorf("Active() has %d logs, want %d", got, test.active)
			}
			if got := finding.Suppressed != nil; got != test.isSuppressed {
				t.Errorf("the whole finding is suppressed: %t, want %t", got, test.isSuppressed)
			}
		})
	}
}

// The configured severity replaces the reported one, but does not raise a minor finding: one that
// its rule reports below the rule's own severity.
func TestSeverityFor_NeverRaisesAMinorFinding(t *testing.T) {
	rule := Rule{Severity: Warning}
	for _, test := range []struct {
		name                       string
		reported, configured, want Severity
	}{
		{name: "not configured", reported: Error, want: Error},
		{name: "raised", reported: Warning, configured: Error, want: Error},
		{name: "minor finding", reported: Note, configured: Error, want: Note},
		{name: "lowered", reported: Error, configured: Note, want: Note},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := rule.SeverityFor(test.reported, Settings{Severity: test.configured}); got != test.want {
				t.Errorf("SeverityFor(%v, %q) = %v, want %v", test.reported, test.configured, got, test.want)
			}
		})
	}
}

func TestParseSeverity(t *testing.T) {
	for _, test := range []struct {
		name, text string
		want       Severity
		wantErr    bool
	}{
		{name: "lowest", text: "note", want: Note},
		{name: "highest", text: "error", want: Error},
		{name: "empty", text: "", wantErr: true},
		{name: "value that disables a rule", text: "off", wantErr: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, err := ParseSeverity(test.text)
			if (err != nil) != test.wantErr {
				t.Fatalf("ParseSeverity(%q) returns the error %v, want an error: %t", test.text, err, test.wantErr)
			}
			if got != test.want {
				t.Errorf("ParseSeverity(%q) = %q, want %q", test.text, got, test.want)
			}
		})
	}
}
