package cluster_test

import (
	"math"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseNodeID(t *testing.T) {
	testParser(t, cluster.ParseNodeID, map[string]cluster.NodeID{
		"N4": 4, "4": 4, "N0": 0, "007": 7, "4294967295": math.MaxUint32,
	}, "", "N", "NN4", "n4", "N-1", "N+1", "+1", " N1", "N1 ", "1_0", "0x1", "4294967296", "N٣", "99999999999999999999999")
}

func TestParseGenerationalNodeID(t *testing.T) {
	testParser(t, cluster.ParseGenerationalNodeID, map[string]cluster.GenerationalNodeID{
		"N1:2": {ID: 1, Generation: 2}, "1:2": {ID: 1, Generation: 2}, "N0:0": {},
		"N4294967295:4294967295": {ID: math.MaxUint32, Generation: math.MaxUint32},
	}, "", ":", "N:", "N1", "N1:", ":2", "N1:2:3", "N1:N2", "N1: 2", "N1:+2", "N1:4294967296", "4294967296:1")
}

func TestParseLogletID(t *testing.T) {
	testParser(t, cluster.ParseLogletID, map[string]cluster.LogletID{
		"0_1": 1, "3_1": 12884901889, "12884901889": 12884901889, "18446744073709551615": math.MaxUint64,
		"4294967295_4294967295": math.MaxUint64,
	}, "", "_", "3_", "_1", "3_1_1", "-3_1", "3_+1", "3 _1", "18446744073709551616", "4294967296_0", "0_4294967296")
}

func TestNewLogletID_EncodesLogAndSegment(t *testing.T) {
	id := cluster.NewLogletID(3, 1)
	if id != 12884901889 || id.Log() != 3 || id.Index() != 1 || id.String() != "3_1" {
		t.Errorf("got %d, log %d, index %d, %s", uint64(id), id.Log(), id.Index(), id)
	}
}

func TestIDs_FormatLikeRestate(t *testing.T) {
	for _, example := range []struct{ got, want string }{
		{cluster.NodeID(4).String(), "N4"},
		{cluster.GenerationalNodeID{ID: 1, Generation: 2}.String(), "N1:2"},
		{cluster.LogletID(1).String(), "0_1"},
		{cluster.Version(22).String(), "v22"},
		{cluster.LeaderEpoch(2).String(), "e2"},
	} {
		if example.got != example.want {
			t.Errorf("got %s, want %s", example.got, example.want)
		}
	}
}

// testParser checks that parse returns the expected value for each valid input, and an error that
// quotes the input for each invalid one.
func testParser[Value comparable](t *testing.T, parse func(string) (Value, error), valid map[string]Value, invalid ...string) {
	t.Helper()
	for input, want := range valid {
		if got, err := parse(input); err != nil || got != want {
			t.Errorf("%q: got %v and error %v, want %v", input, got, err, want)
		}
	}
	for _, input := range invalid {
		got, err := parse(input)
		var zero Value
		switch {
		case err == nil || got != zero:
			t.Errorf("%q: got %v and error %v, want an error", input, got, err)
		case !strings.Contains(err.Error(), quoted(input)):
			t.Errorf("%q: error %q does not quote the input", input, err)
		}
	}
}
