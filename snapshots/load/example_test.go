package load_test

import (
	"fmt"
	"log"

	"restate-lint/snapshots/load"
)

func ExampleOpen() {
	snapshot, err := load.Open("../examples/removed-and-unknown/nodes_config.json",
		"../examples/removed-and-unknown/bifrost_config.json")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(snapshot.ClusterName(), "has", snapshot.Logs.Len(), "logs, and N4 is", snapshot.Nodes.Class(4))
	// Output: orders has 3 logs, and N4 is removed
}
