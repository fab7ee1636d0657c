package text

import (
	"math"
	"testing"
)

func TestUintUpTo_IsExactOrReportsAnAnomaly(t *testing.T) {
	for _, test := range []struct {
		json          string
		limit, want   uint64
		ok, isAnomaly bool
	}{
		{json: "7", limit: 7, want: 7, ok: true},
		{json: "8", limit: 7, isAnomaly: true},
		{json: "-1", limit: 7, isAnomaly: true},
		{json: "1.0", limit: 7, isAnomaly: true},
		{json: `"1"`, limit: 7, isAnomaly: true},
		{json: "9007199254740993", limit: math.MaxUint64, want: 1<<53 + 1, ok: true},
		{json: "1e18", limit: math.MaxUint64, want: 1e18, ok: true, isAnomaly: true},
		{json: "1.8446744073709552e19", limit: math.MaxUint64, want: math.MaxUint64, ok: true, isAnomaly: true},
		{json: "2e19", limit: math.MaxUint64, isAnomaly: true},
	} {
		t.Run(test.json, func(t *testing.T) {
			var anomalies []Anomaly
			value, err := Parse([]byte(test.json), FromBytes("a", []byte(test.json)), 0, "", "number", &anomalies)
			if err != nil {
				t.Fatal(err)
			}
			got, ok := value.UintUpTo(test.limit)
			if ok != test.ok {
				t.Errorf("UintUpTo(%d) succeeded: %t, want %t", test.limit, ok, test.ok)
			}
			if got != test.want {
				t.Errorf("UintUpTo(%d) = %d, want %d", test.limit, got, test.want)
			}
			if recorded := anomalies != nil; recorded != test.isAnomaly {
				t.Errorf("UintUpTo(%d) recorded an anomaly: %t, want %t", test.limit, recorded, test.isAnomaly)
			}
			if _, isExact := ExactUint(value.Result, test.limit); isExact == test.isAnomaly {
				t.Errorf("ExactUint() succeeded: %t, want %t", isExact, !test.isAnomaly)
			}
		})
	}
}

func TestLooksRounded(t *testing.T) {
	for n, want := range map[uint64]bool{
		1 << 53: false, 1<<60 + 1: false, math.MaxUint64: false,
		1 << 60: true, 1152921504606847000: true, // the same float, in full and in its shortest form
	} {
		if got := LooksRounded(n); got != want {
			t.Errorf("LooksRounded(%d) = %t, want %t", n, got, want)
		}
	}
}
