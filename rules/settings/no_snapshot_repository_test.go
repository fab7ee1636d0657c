package settings

import (
	"strings"
	"testing"

	"restate-lint/internal/testing/ruletest"
)

func TestNoSnapshotRepository_NamesWorkersOnlyIfOthersAreUnknown(t *testing.T) {
	const ofN3 = `"N3:1","key":"worker.snapshots.destination"`
	all := ruletest.FindingsWithText(t, NoSnapshotRepository, "no-snapshot-repository/none")
	some := ruletest.FindingsWithText(t, NoSnapshotRepository, "no-snapshot-repository/none", ofN3, `"N3:1","key":"cluster-name"`)
	if len(all) != 1 || len(some) != 1 {
		t.Fatalf("got %d and %d findings", len(all), len(some))
	}
	if strings.Contains(all[0].Title, "N1") || !strings.Contains(some[0].Title, "N1") {
		t.Errorf("for all workers: %q, for some: %q", all[0].Title, some[0].Title)
	}
}
