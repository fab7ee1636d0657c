package diagnosis_test

import (
	"fmt"
	"log"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/nodesets"
	"restate-lint/snapshots/load"
)

// This example checks a cluster from which a node was removed too early, and prints the root cause
// of each problem.
func ExampleCheck() {
	capture, err := load.Open("../../snapshots/examples/removed-node/after")
	if err != nil {
		log.Fatal(err)
	}
	result := diagnosis.Check(capture, []*lint.Rule{nodesets.RemovedNode, nodesets.UnknownNode}, analyze.Options{})
	for _, problem := range result.Problems {
		if problem.Severity > lint.Note {
			fmt.Println(problem.Severity, problem.Causes[0].Fingerprint)
		}
	}
	// Output: error nodeset-removed-node@node/N4
}
