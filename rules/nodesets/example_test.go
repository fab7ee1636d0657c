package nodesets_test

import (
	"fmt"
	"log"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/golden"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// exported has the documents of a real cluster after N4 was removed too early.
const exported = "../../snapshots/examples/removed-node/after"

// This example is the main job, as the commands do it: it loads two files, checks their nodesets, and
// compares the report with the golden file that was accepted before the removal.
func Example() {
	capture, err := load.Open(exported+"/nodes_config.json", exported+"/bifrost_config.json")
	if err != nil {
		log.Fatal(err)
	}
	result := diagnosis.Check(capture, rules.All(), analyze.Options{})
	fmt.Println(result.Outcome.State)
	for _, finding := range result.Findings {
		if finding.Severity == lint.Error {
			fmt.Printf("%s: %v\n", finding.Fingerprint, finding.Affected)
		}
	}

	accepted, err := golden.Store{Dir: "testdata"}.Read("before")
	if err != nil {
		log.Fatal(err)
	}
	difference, err := golden.Compare(accepted, golden.FromResult(&result.Result))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(difference.Summary())
	// Output:
	// failed
	// nodeset-removed-node@node/N4: 6 segments of logs 0-3
	// the cluster changed; findings: 1 new
}
