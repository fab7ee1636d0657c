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
