package cluster_test

import (
	"math"
	"testing"
	"time"

	"restate-lint/snapshots/cluster"
)

// A timestamp of Restate's hybrid logical clock has the milliseconds since 2022 in its upper bits,
// and a counter in its lower 22. It is stored plus one.
func TestHLCTime_HasMillisecondPrecision(t *testing.T) {
	for name, test := range map[string]struct {
		timestamp cluster.HLC
		want      string
	}{
		"written by Restate 1.7.12": {647611954860392449, "2026-11-23T01:38:42.087Z"},
		"lowest value":              {1, "2022-01-01T00:00:00Z"},
		"highest counter":           {1 << 22, "2022-01-01T00:00:00Z"},
		"next millisecond":          {1<<22 + 1, "2022-01-01T00:00:00.001Z"},
		"highest value":             {math.MaxUint64, "2161-05-15T07:35:11.103Z"},
	} {
		t.Run(name, func(t *testing.T) {
			moment, ok := test.timestamp.Time()
			if !ok {
				t.Fatalf("HLC(%d).Time() returned no time, want %s", test.timestamp, test.want)
			}
			if got := moment.Format(time.RFC3339Nano); got != test.want {
				t.Errorf("HLC(%d).Time() = %s, want %s", test.timestamp, got, test.want)
			}
		})
	}
}

func TestHLCTime_ZeroIsUnset(t *testing.T) {
	if got, ok := cluster.HLC(0).Time(); ok {
		t.Errorf("HLC(0).Time() = %s, want no time", got)
	}
}

// Restate prints a fingerprint as 11 digits in base 62, after reversing its eight bytes.
func TestFingerprintString_IsBase62(t *testing.T) {
	for fingerprint, want := range map[cluster.Fingerprint]string{
		17700569142996992:    "01000000000",
		12591687028427125161: "eABd3ofIJd4",
		0:                    "00000000000",
		1 << 56:              "00000000001",
		61 << 56:             "0000000000Z",
	} {
		t.Run(want, func(t *testing.T) {
			if got := fingerprint.String(); got != want {
				t.Errorf("Fingerprint(%d).String() = %s, want %s", fingerprint, got, want)
			}
		})
	}
}
