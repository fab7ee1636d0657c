package cluster_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func FuzzParseNodeID(f *testing.F) {
	fuzzRoundTrip(f, cluster.ParseNodeID, "N4", "4", "N0", "4294967296", "N+1")
}

func FuzzParseGenerationalNodeID(f *testing.F) {
	fuzzRoundTrip(f, cluster.ParseGenerationalNodeID, "N1:2", "1:2", "N1:", ":2", "N1:2:3")
}

func FuzzParseLogletID(f *testing.F) {
	fuzzRoundTrip(f, cluster.ParseLogletID, "3_1", "12884901889", "_", "18446744073709551616")
}

func FuzzParseRelease(f *testing.F) {
	fuzzRoundTrip(f, cluster.ParseRelease, "1.7.12", "1.7.0-rc.1", "1.7.7-dev+abc", "0.0.0-unknown", "1..2", "1.2.3-")
}

func FuzzParseReplication(f *testing.F) {
	fuzzRoundTrip(f, cluster.ParseReplication, "3", "{node: 3, zone: 2}", "{ REGION :1 }", "{zone: 1, zone: 2}",
		"{node: 1, zone: 2}", "{}", "256")
}

func FuzzParseLocation(f *testing.F) {
	// Only the whole input is trimmed, so a label can end in white space that a round trip would
	// drop.
	parse := func(input string) (cluster.Location, error) {
		location, err := cluster.ParseLocation(input)
		if trimmed := strings.TrimSpace(location.String()); err == nil && trimmed != location.String() {
			return cluster.ParseLocation(trimmed)
		}
		return location, err
	}
	fuzzRoundTrip(f, parse, "eu.west-1", "eu.", ".", " eu ", ".west", "a.b.c", "a b", "a:b", "a\t.")
}

// fuzzRoundTrip checks that a parser never panics, and that formatting and parsing a value again
// yields the same value.
func fuzzRoundTrip[Value interface {
	comparable
	fmt.Stringer
}](f *testing.F, parse func(string) (Value, error), seeds ...string) {
	for _, seed := range seeds {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		value, err := parse(input)
		if err != nil {
			if !strings.Contains(err.Error(), strconv.Quote(input)) {
				t.Fatalf("parse(%q) error = %q, want it to quote the input", input, err)
			}
			return
		}
		again, err := parse(value.String())
		if err != nil {
			t.Fatalf("%q is printed as %q, which does not parse: %v", input, value, err)
		}
		if again != value {
			t.Errorf("parse(%q) = %#v, want %#v as for %q", value, again, value, input)
		}
	})
}
