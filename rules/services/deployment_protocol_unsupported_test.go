package services

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestTables_CoverKnownReleases(t *testing.T) {
	if got, want := len(maxServiceProtocolByMinor)-1, cluster.NewestKnownRelease().Minor; got != want {
		t.Errorf("maxServiceProtocolByMinor ends with Restate 1.%d, want 1.%d", got, want)
	}
}
