package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseLocation(t *testing.T) {
	testValidInputs(t, cluster.ParseLocation, map[string]cluster.Location{
		"us-east2.use2-az3": {Region: "us-east2", Zone: "use2-az3"},
		"us-east2":          {Region: "us-east2"},
		"us-east2.":         {Region: "us-east2"},
		" eu.west-1\n":      {Region: "eu", Zone: "west-1"},
		".":                 {},
		"":                  {},
		"  ":                {},
	})
	testInvalidInputs(t, cluster.ParseLocation,
		".az1",                       // a zone without a region
		"a.b.c", "a..", "a..b", "..", // more than two labels
		":", "my region", "a.my zone", "a.b:c", "a. b", // a colon or a space in a label
	)
}

func TestLocationDomain_SameZoneNameInTwoRegions(t *testing.T) {
	inA, _ := cluster.Location{Region: "a", Zone: "1"}.Domain(cluster.ZoneScope)
	inB, _ := cluster.Location{Region: "b", Zone: "1"}.Domain(cluster.ZoneScope)
	if inA == inB {
		t.Errorf("Domain(ZoneScope) = %q for both a.1 and b.1, want two failure domains", inA)
	}
}

func TestLocationDomain_RequiresLabel(t *testing.T) {
	full, onlyRegion := cluster.Location{Region: "eu", Zone: "1"}, cluster.Location{Region: "eu"}
	for name, test := range map[string]struct {
		location cluster.Location
		scope    cluster.Scope
		want     string
		wantOK   bool
	}{
		"zone":                  {full, cluster.ZoneScope, "eu.1", true},
		"region":                {full, cluster.RegionScope, "eu", true},
		"node scope":            {full, cluster.NodeScope, "", false},
		"invalid scope":         {full, cluster.Scope(9), "", false},
		"missing zone":          {onlyRegion, cluster.ZoneScope, "", false},
		"region without a zone": {onlyRegion, cluster.RegionScope, "eu", true},
		"zone without a region": {cluster.Location{Zone: "1"}, cluster.ZoneScope, "", false},
		"no location":           {cluster.Location{}, cluster.RegionScope, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := test.location.Domain(test.scope)
			if ok != test.wantOK {
				t.Fatalf("Domain(%s) returned ok = %t, want %t", test.scope, ok, test.wantOK)
			}
			if got.String() != test.want {
				t.Errorf("Domain(%s) = %q, want %q", test.scope, got, test.want)
			}
		})
	}
}
