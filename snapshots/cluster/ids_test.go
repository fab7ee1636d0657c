package cluster_test

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseNodeID(t *testing.T) {
	testValidInputs(t, cluster.ParseNodeID, map[string]cluster.NodeID{
		"N4": 4, "4": 4, "N0": 0, "007": 7, "4294967295": math.MaxUint32,
	})
	testInvalidInputs(t, cluster.ParseNodeID,
		"", "N", "NN4", "n4", " N1", "N1 ",
		"N-1", "N+1", "+1", "1_0", "0x1", "N٣", // not plain ASCII digits
		"4294967296", "99999999999999999999999", // beyond 32 bits
	)
}

func TestParseGenerationalNodeID(t *testing.T) {
	testValidInputs(t, cluster.ParseGenerationalNodeID, map[string]cluster.GenerationalNodeID{
		"N1:2":                   {ID: 1, Generation: 2},
		"1:2":                    {ID: 1, Generation: 2},
		"N0:0":                   {},
		"N4294967295:4294967295": {ID: math.MaxUint32, Generation: math.MaxUint32},
	})
	testInvalidInputs(t, cluster.ParseGenerationalNodeID,
		"", ":", "N:", "N1", "N1:", ":2", "N1:2:3", "N1:N2", "N1: 2", "N1:+2",
		"N1:4294967296", "4294967296:1", // beyond 32 bits
	)
}

// A loglet id is written as LOG_SEGMENT, or as one number with the log in its upper 32 bits.
func TestParseLogletID(t *testing.T) {
	testValidInputs(t, cluster.ParseLogletID, map[string]cluster.LogletID{
		"0_1":                   1,
		"3_1":                   3<<32 + 1,
		"12884901889":           3<<32 + 1,
		"18446744073709551615":  math.MaxUint64,
		"4294967295_4294967295": math.MaxUint64,
	})
	testInvalidInputs(t, cluster.ParseLogletID,
		"", "_", "3_", "_1", "3_1_1", "-3_1", "3_+1", "3 _1",
		"18446744073709551616", "4294967296_0", "0_4294967296", // too large by one
	)
}

func TestNewLogletID_EncodesLogAndSegment(t *testing.T) {
	id := cluster.NewLogletID(3, 1)
	if want := cluster.LogletID(3<<32 + 1); id != want {
		t.Errorf("NewLogletID(3, 1) = %d, want %d", id, want)
	}
	if got := id.Log(); got != 3 {
		t.Errorf("Log() = %d, want 3", got)
	}
	if got := id.Index(); got != 1 {
		t.Errorf("Index() = %d, want 1", got)
	}
}

func TestIDs_FormatLikeRestate(t *testing.T) {
	for want, id := range map[string]fmt.Stringer{
		"N4":   cluster.NodeID(4),
		"N1:2": cluster.GenerationalNodeID{ID: 1, Generation: 2},
		"0_1":  cluster.LogletID(1),
		"3_1":  cluster.NewLogletID(3, 1),
		"v22":  cluster.Version(22),
		"e2":   cluster.LeaderEpoch(2),
	} {
		t.Run(want, func(t *testing.T) {
			if got := id.String(); got != want {
				t.Errorf("%T.String() = %s, want %s", id, got, want)
			}
		})
	}
}

// testValidInputs runs a subtest for each input, for which parse must return the given value.
func testValidInputs[Value comparable](t *testing.T, parse func(string) (Value, error), inputs map[string]Value) {
	t.Helper()
	for input, want := range inputs {
		t.Run("accepts "+input, func(t *testing.T) {
			got, err := parse(input)
			if err != nil {
				t.Fatalf("parse(%q) failed: %v", input, err)
			}
			if got != want {
				t.Errorf("parse(%q) = %v, want %v", input, got, want)
			}
		})
	}
}

// testInvalidInputs runs a subtest for each input, for which parse must return the zero value and
// an error that quotes the input.
func testInvalidInputs[Value comparable](t *testing.T, parse func(string) (Value, error), inputs ...string) {
	t.Helper()
	for _, input := range inputs {
		t.Run("rejects "+input, func(t *testing.T) {
			got, err := parse(input)
			if err == nil {
				t.Fatalf("parse(%q) = %v, want an error", input, got)
			}
			if !strings.Contains(err.Error(), strconv.Quote(input)) {
				t.Errorf("parse(%q) error = %q, want it to quote the input", input, err)
			}
			var zero Value
			if got != zero {
				t.Errorf("parse(%q) = %v with its error, want the zero value", input, got)
			}
		})
	}
}
