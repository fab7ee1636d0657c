package upgrade

import (
	"testing"

	"restate-lint/snapshots/compat"
)

func TestTables_CoverKnownReleases(t *testing.T) {
	for _, known := range compat.KnownReleases() {
		minor := known.LatestPatch.Minor
		if _, ok := rollbackConditions[minor]; !ok {
			t.Errorf("rollbackConditions lacks Restate 1.%d, want an entry, even if it is empty", minor)
		}
		if _, ok := preparations[minor]; !ok {
			t.Errorf("preparations lacks Restate 1.%d, want an entry, even if it is nil", minor)
		}
	}
}
