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

// Domain returns the zone or the region of a location as a failure domain. A zone needs both
// labels. No other scope has a domain.
func TestLocationDomain_RequiresLabel(t *testing.T) {
	full, onlyRegion := cluster.Location{Region: "eu", Zone: "1"}, cluster.Location{Region: "eu"}
	for name, test := range map[string]struct {
		location cluster.Location
		scope    cluster.Scope
		want     string
		wantOK   bool
	}{
		"zone":                  {location: full, scope: cluster.ZoneScope, want: "eu.1", wantOK: true},
		"region":                {location: full, scope: cluster.RegionScope, want: "eu", wantOK: true},
		"node scope":            {location: full, scope: cluster.NodeScope, want: "", wantOK: false},
		"invalid scope":         {location: full, scope: cluster.Scope(9), want: "", wantOK: false},
		"missing zone":          {location: onlyRegion, scope: cluster.ZoneScope, want: "", wantOK: false},
		"region without a zone": {location: onlyRegion, scope: cluster.RegionScope, want: "eu", wantOK: true},
		"zone without a region": {location: cluster.Location{Zone: "1"}, scope: cluster.ZoneScope, want: "", wantOK: false},
		"no location":           {location: cluster.Location{}, scope: cluster.RegionScope, want: "", wantOK: false},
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
