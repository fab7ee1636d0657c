package cluster

import (
	"encoding/json"
	"slices"
	"testing"
)

// checkJSON fails the test unless value is encoded as want, and want is decoded as value.
func checkJSON[T comparable](t *testing.T, value T, want string) {
	t.Helper()
	if got, err := json.Marshal(value); err != nil || string(got) != want {
		t.Errorf("%v is encoded as %s, %v", value, got, err)
	}
	var got T
	if err := json.Unmarshal([]byte(want), &got); err != nil || got != value {
		t.Errorf("%s is decoded as %v, %v", want, got, err)
	}
}

func TestJSON_RoundTripsInRestateSpelling(t *testing.T) {
	checkJSON(t, NodeID(4), `"N4"`)
	checkJSON(t, OptionalNodeID(4), `"N4"`)
	checkJSON(t, OptionalNodeID(0), `""`)
	checkJSON(t, GenerationalNodeID{1, 2}, `"N1:2"`)
	checkJSON(t, NewLogletID(3, 1), `"3_1"`)
	checkJSON(t, Release{1, 7, 0, "rc.1"}, `"1.7.0-rc.1"`)
	checkJSON(t, Location{"eu", "a"}, `"eu.a"`)
	checkJSON(t, Replication{Node: 3, Zone: 2}, `"{node: 3, zone: 2}"`)
	checkJSON(t, Removed, `"removed"`)
}

func TestParseFingerprint(t *testing.T) {
	for input, want := range map[string]Fingerprint{
		"eABd3ofIJd4": 12591687028427125161, "00000000001": 1 << 56,
		"1": 0, "000000000001": 0, "0000000000!": 0, "ZZZZZZZZZZZ": 0,
	} {
		if got, ok := ParseFingerprint(input); got != want || ok != (want != 0) {
			t.Errorf("%s: got %d, %t", input, got, ok)
		}
	}
}

func TestFormatShortfalls(t *testing.T) {
	got := FormatShortfalls([]Shortfall{{ZoneScope, 1, 2}, {RegionScope, 0, 1}})
	if !slices.Equal(got, []string{"1 of 2 zones", "0 of 1 region"}) {
		t.Errorf("got %q", got)
	}
}

func TestLocationCompare_OrdersByRegionFirst(t *testing.T) {
	ascending := []Location{{}, {"eu", "a"}, {"eu", "b"}, {"us", "a"}}
	for i, next := range ascending[1:] {
		if ascending[i].Compare(next) >= 0 {
			t.Errorf("%q is not before %q", ascending[i], next)
		}
	}
}
