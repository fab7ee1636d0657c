package partitions_test

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots"
)

// A frozen election keeps a partition without a leader. All leaders are also pinned to an absent
// node.
func TestPolicyFrozen_PinExplainsNoOutage(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/gray/leadership-frozen.txtar"))
	for _, epoch := range s.Epochs {
		epoch.Affinity = &snapshots.Affinity{Node: 9, Pos: lint.DocumentPos(epoch.Document)}
	}
	result := invariant.Check(t, s, rules.All(), analyze.Options{})
	pins := 0
	for _, problem := range result.Problems {
		for _, f := range problem.Causes {
			if f.Subject.Part != "affinity" {
				continue
			}
			pins++
			if problem.Severity != lint.Note {
				t.Errorf("%s causes a problem of severity %v, want note", f.Fingerprint, problem.Severity)
			}
			if f.Fault.Kind != "" {
				t.Errorf("%s reports the condition %q, want none", f.Fingerprint, f.Fault.Kind)
			}
		}
	}
	if pins == 0 {
		t.Error("no pin is reported")
	}
}
