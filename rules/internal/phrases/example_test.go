package phrases_test

import (
	"fmt"

	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots/cluster"
)

func ExampleNodeIDs() {
	fmt.Println(phrases.NodeIDs([]cluster.NodeID{10, 1, 4}))
	// Output: N1, N4 and N10
}

// The result is a part of fingerprints, which golden files and suppressions keep.
func ExampleSubjectPart() {
	fmt.Println(phrases.SubjectPart("{node: 3, zone: 2}"))
	// Output: node-3-zone-2
}

func ExampleCount() {
	fmt.Printf("%q", phrases.NonEmpty(phrases.Count([]int{}, "node"), phrases.Count([]int{0, 1}, "log")))
	// Output: ["2 logs"]
}

func ExampleShortfalls() {
	have, want := phrases.Shortfalls([]cluster.Shortfall{
		{Scope: cluster.NodeScope, Have: 3, Want: 5},
		{Scope: cluster.ZoneScope, Have: 1, Want: 2},
	})
	fmt.Println(have, "instead of", want)
	// Output: 3 nodes and 1 zone instead of 5 nodes and 2 zones
}

func ExampleTruncateList() {
	fmt.Println(phrases.TruncateList([]int{1}), phrases.TruncateList([]int{1, 2, 3, 4, 5, 6, 7, 8, 9}))
	// Output: [1] [1 2 3 4 5 6 7 8]
}
