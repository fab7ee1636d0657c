package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseLocation(t *testing.T) {
	testParser(t, cluster.ParseLocation, map[string]cluster.Location{
		"us-east2.use2-az3": {Region: "us-east2", Zone: "use2-az3"},
		"us-east2":          {Region: "us-east2"},
		"us-east2.":         {Region: "us-east2"},
		" eu.west-1\n":      {Region: "eu", Zone: "west-1"},
		".":                 {},
		"":                  {},
		"  ":                {},
	}, ".az1", "a.b.c", "a..", "a..b", "..", ":", "my region", "a.my zone", "a.b:c", "a. b")
}

func TestLocationDomain_SameZoneNameInTwoRegions(t *testing.T) {
	east, west := cluster.Location{Region: "a", Zone: "1"}, cluster.Location{Region: "b", Zone: "1"}
	eastern, _ := east.Domain(cluster.ZoneScope)
	western, _ := west.Domain(cluster.ZoneScope)
	if eastern == western {
		t.Errorf("both are %s", eastern)
	}
}

func TestLocationDomain_RequiresLabel(t *testing.T) {
	for _, example := range []struct {
		location cluster.Location
		scope    cluster.Scope
		want     string
		ok       bool
	}{
		{cluster.Location{"eu", "1"}, cluster.ZoneScope, "eu.1", true},
		{cluster.Location{"eu", "1"}, cluster.RegionScope, "eu", true},
		{cluster.Location{"eu", "1"}, cluster.NodeScope, "", false},
		{cluster.Location{"eu", ""}, cluster.ZoneScope, "", false},
		{cluster.Location{"eu", ""}, cluster.RegionScope, "eu", true},
		{cluster.Location{"", "1"}, cluster.ZoneScope, "", false},
		{cluster.Location{}, cluster.RegionScope, "", false},
		{cluster.Location{"eu", "1"}, cluster.Scope(9), "", false},
	} {
		got, ok := example.location.Domain(example.scope)
		if got.String() != example.want || ok != example.ok {
			t.Errorf("%+v at %s: got %q, %v", example.location, example.scope, got, ok)
		}
	}
}
