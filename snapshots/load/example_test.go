package load_test

import (
	"fmt"
	"log"

	"restate-lint/snapshots/load"
)

func ExampleOpen() {
	snapshot, err := load.Open("../../internal/testing/testdata/exports/healthy-3node-1.7.12")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(snapshot.Name, "has", snapshot.Nodes.Len(), "nodes")
	// Output: healthy-3node-1.7.12 has 3 nodes
}
