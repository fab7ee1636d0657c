package cluster_test

import (
	"slices"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestSelectionNodeset_TakesOneNodePerRegionInTurn(t *testing.T) {
	replication := cluster.Replication{Region: 2}
	selection := cluster.SelectNodeset(membersAt(t, "eu", "eu", "eu", "us", "us"), replication, 4)
	if got := cluster.IDs(selection.Nodeset()); !slices.Equal(got, []cluster.NodeID{1, 2, 4, 5}) {
		t.Errorf("got %v, want %v", got, []cluster.NodeID{1, 2, 4, 5})
	}
	if got := selection.ToleratedFailures(replication); got != 1 {
		t.Errorf("%d failures are tolerated", got)
	}
}

func TestSelectNodeset_MayBeRejectedIfOneZoneCanFillIt(t *testing.T) {
	servers := membersAt(t, "eu.a", "eu.b", "eu.b", "eu.b") // a nodeset has three
	for count, want := range map[int]bool{3: false, 4: true} {
		if cluster.SelectNodeset(servers[:count], cluster.Replication{Zone: 2, Region: 1}, 0).MayBeRejected != want {
			t.Errorf("%d servers: want %t", count, want)
		}
	}
}

func TestLowerForLogs_AddsZonesOnlyToLoweredFactorOfLocatedServers(t *testing.T) {
	for _, test := range []struct {
		locations []string
		copies    uint8
		want      string
	}{
		{[]string{"eu.a", "eu.b", "eu.c"}, 4, "{zone: 2}"},
		{[]string{"eu.a", "eu.b", "eu.c"}, 3, "{node: 3}"},
		{[]string{"eu.a", "eu.b", "eu"}, 4, "{node: 2}"},
		{[]string{"eu.a"}, 2, "{node: 1}"},
	} {
		got, ok := cluster.LowerForLogs(cluster.Replication{Node: test.copies}, membersAt(t, test.locations...))
		if !ok || got.String() != test.want {
			t.Errorf("%+v: got %v, %t", test, got, ok)
		}
	}
}
