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
		got := ruletest.FindingsWithChange(t, SnapshotUnusable, "partition-not-working/all-work", logged(serverlog.Message{Kind: kind}))
		if len(got) != 1 || !ruletest.HasText(got, want) {
			t.Errorf("want %q: %+v", want, got)
		}
	}
}
