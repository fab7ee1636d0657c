package cluster_test

import (
	"slices"
	"testing"

	"restate-lint/snapshots/cluster"
)

// N1 to N3 are in the region eu, and N4 and N5 in us.
func TestSelectionNodeset_TakesOneNodePerRegionInTurn(t *testing.T) {
	const targetSize = 4
	replication := cluster.Replication{Region: 2}
	selection := cluster.SelectNodeset(membersAt(t, "eu", "eu", "eu", "us", "us"), replication, targetSize)

	twoOfEachRegion := []cluster.NodeID{1, 2, 4, 5}
	if got := cluster.IDs(selection.Nodeset()); !slices.Equal(got, twoOfEachRegion) {
		t.Errorf("Nodeset() = %v, want %v", got, twoOfEachRegion)
	}
}

// The nodeset has two nodes in each of two regions. A write needs both regions, so a second failure
// may be one too many.
func TestSelectionToleratedFailures_LeavesOneNodeInEachRequiredRegion(t *testing.T) {
	const targetSize = 4
	replication := cluster.Replication{Region: 2}
	selection := cluster.SelectNodeset(membersAt(t, "eu", "eu", "eu", "us", "us"), replication, targetSize)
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

// More copies than servers are lowered, to two copies for three servers. The remaining copies
// should then not share a zone, which requires that every server has one. Locations are
// REGION.ZONE.
func TestLowerForLogs_AddsZonesOnlyToLoweredFactorOfLocatedServers(t *testing.T) {
	for name, test := range map[string]struct {
		locations []string
		copies    uint8
		want      string
	}{
		"lowered":                 {locations: []string{"eu.a", "eu.b", "eu.c"}, copies: 4, want: "{zone: 2}"},
		"not lowered":             {locations: []string{"eu.a", "eu.b", "eu.c"}, copies: 3, want: "{node: 3}"},
		"a server without a zone": {locations: []string{"eu.a", "eu.b", "eu"}, copies: 4, want: "{node: 2}"},
		"a single server":         {locations: []string{"eu.a"}, copies: 2, want: "{node: 1}"},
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
