package partitions

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/evidence/serverlog"
)

func TestSnapshotUnusable_DistinguishesFailedReadFromFailedWrite(t *testing.T) {
	for kind, want := range map[serverlog.Kind]string{
		serverlog.SnapshotFailed: "cannot write", serverlog.RepositoryUnreadable: "cannot read",
	} {
		t.Run(want, func(t *testing.T) {
			findings := ruletest.FindingsWithChange(t, SnapshotUnusable, "partition-not-working/all-work",
				logged(serverlog.Message{Kind: kind}))
			finding := onlyFinding(t, findings)
			if !ruletest.HasText(findings, want) {
				t.Errorf("the finding lacks %q:\n%s", want, ruletest.FindingText(finding))
			}
		})
	}
}
