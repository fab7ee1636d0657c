package planner_test

import (
	"fmt"
	"log"

	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

func ExampleSteps() {
	captures, err := load.Find(testpath.Captures("exports/healthy-3node-1.7.12"))
	if err != nil {
		log.Fatal(err)
	}
	snapshot, err := load.Read(captures[0])
	if err != nil {
		log.Fatal(err)
	}

	diagnosis := health.Assess(snapshot, 3) // assume that N3 has failed
	for _, step := range planner.Steps(diagnosis) {
		fmt.Println(step.Action)
	}
	// Output:
	// start-nodes
	// replace-lost-node
}
