package sorted_test

import (
	"fmt"

	"restate-lint/snapshots/internal/sorted"
)

type row struct{ node, version, count int }

func byNode(a, b row) int { return a.node - b.node }

func hasNode(node int) func(*row) int { return func(r *row) int { return r.node - node } }

func ExampleFind() {
	rows := []*row{{node: 1}, {node: 3}}
	fmt.Println(sorted.Find(rows, hasNode(3)), sorted.Find(rows, hasNode(2)))
	// Output: &{3 0 0} <nil>
}

func ExampleMergeDuplicates() {
	byVersion := func(a, b row) int { return a.version - b.version }
	addCount := func(kept *row, other row) { kept.count += other.count }
	fmt.Println(sorted.MergeDuplicates([]row{{2, 5, 1}, {1, 7, 1}, {1, 9, 1}, {2, 4, 3}}, byNode, byVersion, addCount))
	// Output: [{1 9 2} {2 5 4}]
}

func ExampleUnique() {
	fmt.Println(sorted.Unique([]row{{2, 5, 0}, {1, 7, 0}, {2, 9, 0}}, byNode))
	// Output: [{1 7 0} {2 5 0}]
}

func ExampleEqualRange() {
	rows := []row{{1, 0, 0}, {3, 1, 0}, {3, 2, 0}, {4, 0, 0}}
	fmt.Println(sorted.EqualRange(rows, hasNode(3)), sorted.EqualRange(rows, hasNode(2)))
	// Output: [{3 1 0} {3 2 0}] []
}

func ExampleMergeDuplicates_withoutJoin() {
	byVersion := func(a, b row) int { return a.version - b.version }
	fmt.Println(sorted.MergeDuplicates([]row{{2, 8, 1}, {1, 7, 1}, {1, 9, 1}}, byNode, byVersion, nil))
	// Output: [{1 9 1} {2 8 1}]
}
