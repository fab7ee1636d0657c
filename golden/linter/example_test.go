package linter_test

import (
	"fmt"
	"log"

	"restate-lint/analyze/lint"
	"restate-lint/golden"
	"restate-lint/golden/linter"
	"restate-lint/snapshots/load"
)

// exported has the documents of a real cluster after N4 was removed too early.
const exported = "../../snapshots/examples/removed-node/after"

// This example is the main job, as the commands do it: it loads two files, checks their nodesets, and
// compares the report with the golden file that was accepted before the removal.
func Example() {
	input, err := load.Loader{}.FindOne(exported+"/nodes_config.json", exported+"/bifrost_config.json")
	if err != nil {
		log.Fatal(err)
	}
	var l linter.Linter
	result, err := l.LintCapture(input.Renamed("before")) // the name selects before.golden.json
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Outcome.State)
	for _, finding := range result.Findings {
		if finding.Severity == lint.Error {
			fmt.Printf("%s: %v\n", finding.Fingerprint, finding.Affected)
		}
	}

	comparison, err := l.CompareWithGolden(result, golden.Store{Dir: "testdata"}, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(comparison.Outcome().Reason)
	// Output:
	// failed
	// nodeset-removed-node@node/N4: 6 segments of logs 0-3
	// the cluster changed; findings: 1 new
}
