package cluster

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

func TestJSON_RoundTripsInRestateSpelling(t *testing.T) {
	for name, test := range map[string]struct {
		value any
		json  string
	}{
		"node id":              {NodeID(4), `"N4"`},
		"optional node id":     {OptionalNodeID(4), `"N4"`},
		"absent node id":       {OptionalNodeID(0), `""`},
		"generational node id": {GenerationalNodeID{1, 2}, `"N1:2"`},
		"loglet id":            {NewLogletID(3, 1), `"3_1"`},
		"release":              {Release{1, 7, 0, "rc.1"}, `"1.7.0-rc.1"`},
		"location":             {Location{"eu", "a"}, `"eu.a"`},
		"replication":          {Replication{Node: 3, Zone: 2}, `"{node: 3, zone: 2}"`},
		"class":                {Removed, `"removed"`},
	} {
		t.Run(name, func(t *testing.T) {
			encoded, err := json.Marshal(test.value)
			if err != nil {
				t.Fatalf("Marshal(%v) failed: %v", test.value, err)
			}
			if string(encoded) != test.json {
				t.Errorf("Marshal(%v) = %s, want %s", test.value, encoded, test.json)
			}

			decoded := reflect.New(reflect.TypeOf(test.value)) // a new variable of the same type
			if err := json.Unmarshal([]byte(test.json), decoded.Interface()); err != nil {
				t.Fatalf("Unmarshal(%s) failed: %v", test.json, err)
			}
			if got := decoded.Elem().Interface(); got != test.value {
				t.Errorf("Unmarshal(%s) = %v, want %v", test.json, got, test.value)
			}
		})
	}
}

// Restate prints a fingerprint as 11 digits in base 62, after reversing its eight bytes.
func TestParseFingerprint(t *testing.T) {
	for name, test := range map[string]struct {
		input  string
		want   Fingerprint
		wantOK bool
	}{
		"typical":        {"eABd3ofIJd4", 12591687028427125161, true},
		"lowest digit":   {"00000000001", 1 << 56, true},
		"too short":      {"1", 0, false},
		"too long":       {"000000000001", 0, false},
		"invalid digit":  {"0000000000!", 0, false},
		"beyond 64 bits": {"ZZZZZZZZZZZ", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := ParseFingerprint(test.input)
			if ok != test.wantOK {
				t.Fatalf("ParseFingerprint(%q) returned ok = %t, want %t", test.input, ok, test.wantOK)
			}
			if got != test.want {
				t.Errorf("ParseFingerprint(%q) = %d, want %d", test.input, got, test.want)
			}
		})
	}
}

func TestFormatShortfalls(t *testing.T) {
	got := FormatShortfalls([]Shortfall{{Scope: ZoneScope, Have: 1, Want: 2}, {Scope: RegionScope, Have: 0, Want: 1}})
	if want := []string{"1 of 2 zones", "0 of 1 region"}; !slices.Equal(got, want) {
		t.Errorf("FormatShortfalls() = %q, want %q", got, want)
	}
}

func TestLocationCompare_OrdersByRegionFirst(t *testing.T) {
	ascending := []Location{{}, {Region: "eu", Zone: "a"}, {Region: "eu", Zone: "b"}, {Region: "us", Zone: "a"}}
	for i, next := range ascending[1:] {
		if got := ascending[i].Compare(next); got >= 0 {
			t.Errorf("%q.Compare(%q) = %d, want a negative number", ascending[i], next, got)
		}
	}
}
