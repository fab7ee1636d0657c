package lists_test

import (
	"encoding/json"
	"fmt"

	"restate-lint/snapshots/base/lists"
)

func isEven(n int) bool { return n%2 == 0 }

func ExampleMap() {
	empty, _ := json.Marshal(lists.Map(nil, isEven))
	fmt.Println(lists.Map([]int{1, 2}, isEven), string(empty))
	// Output: [false true] []
}

func ExampleFilter() {
	numbers := []int{1, 4, 3, 2}
	fmt.Println(lists.Filter(numbers, isEven), numbers)
	// Output: [4 2] [1 4 3 2]
}

func ExampleAll() {
	fmt.Println(lists.All([]int{2, 4}, isEven), lists.All([]int{2, 3}, isEven), lists.All(nil, isEven))
	// Output: true false true
}

func ExampleGroupBy() {
	fmt.Println(lists.GroupBy([]int{3, 4, 1, 2}, isEven))
	// Output: [[3 1] [4 2]]
}

func ExampleSortedUnion() {
	fmt.Println(lists.SortedUnion([]int{3, 1}, []int{2, 3}))
	// Output: [1 2 3]
}

func ExampleFindFirst() {
	numbers := []*int{new(2), new(4), new(5)}
	want := func(n *int) bool { return isEven(*n) }
	fmt.Println(*lists.FindFirst(numbers, want), lists.FindFirst(numbers[2:], want))
	// Output: 2 <nil>
}

func ExampleSortedEntries() {
	for key, value := range lists.SortedEntries(map[string]int{"c": 1, "a": 3, "b": 2}) {
		if key == "c" {
			break
		}
		fmt.Print(key, value)
	}
	// Output: a3b2
}

func ExampleHasSorted() {
	fmt.Println(lists.HasSorted([]int{1, 3}, 3), lists.HasSorted([]int{1, 3}, 2))
	// Output: true false
}

func ExampleIsSubset() {
	whole := []int{3, 1, 2}
	fmt.Println(lists.IsSubset([]int{1, 3}, whole), lists.IsSubset([]int{1, 4}, whole), lists.IsSubset(nil, whole))
	// Output: true false true
}

func ExampleOverlap() {
	fmt.Println(lists.Overlap([]int{1, 2}, []int{3, 2}), lists.Overlap([]int{1, 2}, []int{3}))
	// Output: true false
}

func ExampleWithout() {
	fmt.Println(lists.Without([]int{3, 2, 1}, []int{2, 4}))
	// Output: [3 1]
}

func ExampleSplit() {
	fmt.Println(lists.Split([]int{1, 4, 3, 2}, isEven))
	// Output: [4 2] [1 3]
}
