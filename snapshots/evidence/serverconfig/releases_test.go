package serverconfig_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
)

func TestTestedRange_EndsWithNewestKnownRelease(t *testing.T) {
	if _, newest := serverconfig.TestedRange(); newest != cluster.NewestKnownRelease() {
		t.Errorf("table.tsv ends with %v, want %v", newest, cluster.NewestKnownRelease())
	}
}
