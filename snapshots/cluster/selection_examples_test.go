package cluster_test

import (
	"slices"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestSelectionNodeset_TakesOneNodePerRegionInTurn(t *testing.T) {
	const targetSize = 4
	replication := cluster.Replication{Region: 2}
	selection := cluster.SelectNodeset(membersAt(t, "eu", "eu", "eu", "us", "us"), replication, targetSize)

	twoOfEachRegion := []cluster.NodeID{1, 2, 4, 5}
	if got := cluster.IDs(selection.Nodeset()); !slices.Equal(got, twoOfEachRegion) {
		t.Errorf("Nodeset() = %v, want %v", got, twoOfEachRegion)
	}
	if got := selection.ToleratedFailures(replication); got != 1 {
		t.Errorf("ToleratedFailures() = %d, want 1", got)
	}
}

// With a region factor, Restate ignores zones while it selects a nodeset, and then rejects its own
// choice if that spans too few zones. The nodeset for two copies has three members.
func TestSelectNodeset_MayBeRejectedIfOneZoneCanFillIt(t *testing.T) {
	replication := cluster.Replication{Zone: 2, Region: 1}
	for name, test := range map[string]struct {
		locations []string
		want      bool
	}{
		"two servers in one zone":   {[]string{"eu.a", "eu.b", "eu.b"}, false},
		"three servers in one zone": {[]string{"eu.a", "eu.b", "eu.b", "eu.b"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			selection := cluster.SelectNodeset(membersAt(t, test.locations...), replication, automaticSize)
			if got := selection.MayBeRejected; got != test.want {
				t.Errorf("SelectNodeset(%q).MayBeRejected = %t, want %t", test.locations, got, test.want)
			}
		})
	}
}

// If the number of copies must be lowered, the remaining ones should at least not share a zone.
func TestLowerForLogs_AddsZonesOnlyToLoweredFactorOfLocatedServers(t *testing.T) {
	for name, test := range map[string]struct {
		locations []string
		copies    uint8
		want      string
	}{
		"lowered":                 {[]string{"eu.a", "eu.b", "eu.c"}, 4, "{zone: 2}"},
		"not lowered":             {[]string{"eu.a", "eu.b", "eu.c"}, 3, "{node: 3}"},
		"a server without a zone": {[]string{"eu.a", "eu.b", "eu"}, 4, "{node: 2}"},
		"a single server":         {[]string{"eu.a"}, 2, "{node: 1}"},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := cluster.LowerForLogs(cluster.Replication{Node: test.copies}, membersAt(t, test.locations...))
			if !ok {
				t.Fatalf("LowerForLogs(%d copies) found no replication, want %s", test.copies, test.want)
			}
			if got.String() != test.want {
				t.Errorf("LowerForLogs(%d copies) = %v, want %s", test.copies, got, test.want)
			}
		})
	}
}
