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
		{"7", 7, 7, true, false},
		{"8", 7, 0, false, true},
		{"-1", 7, 0, false, true},
		{"1.0", 7, 0, false, true},
		{`"1"`, 7, 0, false, true},
		{"9007199254740993", math.MaxUint64, 1<<53 + 1, true, false},
		{"1e18", math.MaxUint64, 1e18, true, true},
		{"1.8446744073709552e19", math.MaxUint64, math.MaxUint64, true, true},
		{"2e19", math.MaxUint64, 0, false, true},
	} {
		var anomalies []Anomaly
		value, err := Parse([]byte(test.json), FromBytes("a", []byte(test.json)), 0, "", "number", &anomalies)
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := value.UintUpTo(test.limit); got != test.want || ok != test.ok || (anomalies != nil) != test.isAnomaly {
			t.Errorf("%+v: got %d, %t, %v", test, got, ok, anomalies)
		}
		if _, isExact := ExactUint(value.Result, test.limit); isExact == test.isAnomaly {
			t.Errorf("%+v: exact is %t", test, isExact)
		}
	}
}

func TestLooksRounded(t *testing.T) {
	for n, want := range map[uint64]bool{
		1 << 53: false, 1<<60 + 1: false, math.MaxUint64: false,
		1 << 60: true, 1152921504606847000: true, // the same float, in full and in its shortest form
	} {
		if LooksRounded(n) != want {
			t.Errorf("%d: want %t", n, want)
		}
	}
}
