package partitions

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/load"
)

// keyBlocks is the number of blocks that the tests divide the key space into, few enough to check
// each one.
const keyBlocks = 16

func blockStart(i int) uint64 { return uint64(i) << 60 }
func blockEnd(i int) uint64   { return uint64(i)<<60 + 1<<60 - 1 }

// The rule reports a hole or an overlap exactly when counting the owners of each block finds one.
func TestKeyRangesBroken_MatchesBruteForce(t *testing.T) {
	selected := []*lint.Rule{KeyRangesBroken}
	property.Check(t, func(t *rapid.T) {
		var owners [keyBlocks]int
		var entries []string
		count := rapid.IntRange(1, 5).Draw(t, "partitions")
		for id := range count {
			first := rapid.IntRange(0, keyBlocks-1).Draw(t, "first")
			last := rapid.IntRange(first, min(keyBlocks-1, first+6)).Draw(t, "last")
			for i := first; i <= last; i++ {
				owners[i]++
			}
			entries = append(entries, fmt.Sprintf(`[%d,{"key_range":{"start":%d,"end":%d}}]`, id, blockStart(first), blockEnd(last)))
		}
		table := fmt.Sprintf(`{"version":1,"num_partitions":%d,"partitions":[%s]}`, count, strings.Join(entries, ","))
		s, err := load.ReadFS("case", fstest.MapFS{"t.json": {Data: []byte(table)}}, "t.json")
		if err != nil {
			t.Fatal(err)
		}
		var hole, overlap bool
		for _, f := range invariant.Check(t, s, selected, analyze.Options{}).Findings {
			hole = hole || strings.Contains(f.Title, " belong")
			overlap = overlap || strings.Contains(f.Title, "both own")
		}
		if want := slices.Contains(owners[:], 0); hole != want {
			t.Fatalf("the rule reports a hole: %t, want %t for %s", hole, want, table)
		}
		if want := slices.ContainsFunc(owners[:], func(n int) bool { return n > 1 }); overlap != want {
			t.Fatalf("the rule reports an overlap: %t, want %t for %s", overlap, want, table)
		}
	})
}

// Restate's formula for dividing the key space evenly yields no hole or overlap for any number of
// partitions.
func TestKeyRangesBroken_AcceptsEvenSplit(t *testing.T) {
	selected := []*lint.Rule{KeyRangesBroken}
	for _, n := range []uint64{1, 2, 3, 7, 24, 100, 1000, uint64(65536)} {
		var entries []string
		boundary := func(i uint64) uint64 { // ceil(i * 2^64 / n), or 0 for 2^64
			if i == n {
				return 0
			}
			quotient, rest := bits.Div64(i, 0, n)
			if rest > 0 {
				quotient++
			}
			return quotient
		}
		for i := range n {
			entries = append(entries, fmt.Sprintf(`[%d,{"key_range":{"start":%d,"end":%d}}]`, i, boundary(i), boundary(i+1)-1))
		}
		table := fmt.Sprintf(`{"version":1,"num_partitions":%d,"partitions":[%s]}`, n, strings.Join(entries, ","))
		s, err := load.ReadFS("case", fstest.MapFS{"t.json": {Data: []byte(table)}}, "t.json")
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range invariant.Check(t, s, selected, analyze.Options{}).RuleResults {
			if o.State != analyze.Passed {
				t.Errorf("%d partitions: %s %s, want %s", n, o.Rule, o.State, analyze.Passed)
			}
		}
	}
}
