package partitions

import (
	"testing"
	"time"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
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

// N1 failed to create snapshots of partition 2. Another node's success says nothing about N1's
// credentials or network.
func TestSnapshotUnusable_OnlyLaterSnapshotOfSameNodeClearsFailures(t *testing.T) {
	failedAt := time.Date(2026, 11, 23, 2, 15, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		creator      cluster.NodeID
		after        time.Duration
		wantFindings int
	}{
		"N1 created a snapshot afterwards": {creator: 1, after: time.Second, wantFindings: 0},
		"N1 created a snapshot before":     {creator: 1, after: -time.Second, wantFindings: 1},
		"N2 created a snapshot afterwards": {creator: 2, after: time.Second, wantFindings: 1},
	} {
		t.Run(name, func(t *testing.T) {
			change := func(c *evidence.Capture) {
				logged(serverlog.Message{Kind: serverlog.SnapshotFailed, LastTime: serverlog.Time(failedAt.UnixNano())})(c)
				replicas := c.Live.ProcessorsOf(2)
				for i := range replicas {
					if replicas[i].Node.ID == test.creator {
						replicas[i].ArchivedLSN, replicas[i].ArchivedAfter = 40, failedAt.Add(test.after)
					}
				}
			}
			findings := ruletest.FindingsWithChange(t, SnapshotUnusable, "partition-not-working/all-work", change)
			if got := len(findings); got != test.wantFindings {
				t.Errorf("got %d findings, want %d", got, test.wantFindings)
			}
		})
	}
}
