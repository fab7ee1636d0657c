package serverconfig_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/defaults"
	"restate-lint/snapshots/evidence/serverconfig"
)

func TestTables_CoverKnownReleases(t *testing.T) {
	if _, newest := serverconfig.TestedRange(); newest != cluster.NewestKnownRelease() {
		t.Errorf("table.tsv ends with %v, want %v", newest, cluster.NewestKnownRelease())
	}
	if _, ok := defaults.Lookup("auto-provision", cluster.NewestKnownRelease().String()); !ok {
		t.Errorf("defaults.tsv lacks %v, want the defaults of the newest known release", cluster.NewestKnownRelease())
	}
}
