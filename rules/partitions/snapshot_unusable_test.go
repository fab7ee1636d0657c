package partitions

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/evidence/serverlog"
)

func TestSnapshotUnusable_DistinguishesFailedReadFromFailedWrite(t *testing.T) {
	for want, failure := range map[string]serverlog.Message{
		"cannot write":  {Kind: serverlog.SnapshotFailed, Reason: "access to the object store is denied"},
		"cannot create": {Kind: serverlog.SnapshotFailed}, // an unknown cause may be on the node
		"cannot read":   {Kind: serverlog.RepositoryUnreadable},
	} {
		t.Run(want, func(t *testing.T) {
			findings := ruletest.FindingsWithChange(t, SnapshotUnusable, "partition-not-working/all-work",
				logged(failure))
			finding := onlyFinding(t, findings)
			if !ruletest.HasText(findings, want) {
				t.Errorf("the finding lacks %q:\n%s", want, ruletest.FindingText(finding))
			}
		})
	}
}
