package remediation_test

import (
	"fmt"
	"log"

	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/load"
)

func ExampleDiagnose() {
	captures, err := load.Find("../../internal/testing/testdata/exports/healthy-3node-1.7.12")
	if err != nil {
		log.Fatal(err)
	}
	snapshot, err := captures[0].Read()
	if err != nil {
		log.Fatal(err)
	}

	diagnosis := remediation.Diagnose(snapshot, 3) // assume that N3 has failed
	for _, step := range diagnosis.Steps {
		fmt.Println(step.Action)
	}
	// Output:
	// start-nodes
	// verify-nodes-online
	// replace-lost-node
}
