package golden_test

import (
	"fmt"
	"log"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/golden"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// This example compares the reports of a cluster before and after a node was removed.
func ExampleCompare() {
	report := func(step string) *golden.Golden {
		snapshot, err := load.Open("../snapshots/examples/removed-node/" + step)
		if err != nil {
			log.Fatal(err)
		}
		return golden.FromResult(&diagnosis.Check(snapshot, rules.All(), analyze.Options{}).Result)
	}
	difference, err := golden.Compare(report("before"), report("after"))
	if err != nil {
		log.Fatal(err)
	}
	for _, event := range difference.Events {
		fmt.Println(event.Entities[0].Entity, event.Description)
	}
	// Output:
	// data: no loss detected → at risk
	// N4 removed from the cluster
}
