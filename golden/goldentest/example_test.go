package goldentest_test

import (
	"fmt"
	"log"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/golden/goldentest"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// This example compares every capture below the directory captures with its golden file in the
// directory goldens. "go test -update" writes the golden files.
func ExampleRun() {
	var t *testing.T // the parameter of the enclosing test function
	goldentest.Run(t, "captures/...")
}

// requireLocation is a custom rule: it reports each registered node without a location.
var requireLocation = &lint.Rule{
	ID:       "custom-require-location",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Run: func(pass *lint.Pass) {
		hasNoLocation := func(node *snapshots.Node) bool { return node.Location.String() == "" }
		for _, node := range pass.Snapshot.Nodes.Registered(hasNoLocation) {
			pass.Report(lint.Finding{
				Subject: lint.Subject{Node: &node.ID},
				Title:   fmt.Sprintf("%v has no location", node.ID),
				Pos:     node.Pos,
			})
		}
	},
}

// This example runs a custom rule together with the built-in rules, without golden files.
func Example_customRule() {
	capture, err := load.Open("../../snapshots/examples/removed-node/before")
	if err != nil {
		log.Fatal(err)
	}
	result := diagnosis.Check(capture, append(rules.All(), requireLocation), analyze.Options{})
	for _, finding := range result.Findings {
		if finding.Severity >= lint.Warning {
			fmt.Printf("%s: %s\n", finding.Fingerprint, finding.Title)
		}
	}
	// Output:
	// custom-require-location@node/N1: N1 has no location
	// custom-require-location@node/N2: N2 has no location
	// custom-require-location@node/N3: N3 has no location
	// custom-require-location@node/N4: N4 has no location
	// custom-require-location@node/N5: N5 has no location
}

// The findings of a custom rule are compared with the golden file, like those of built-in rules.
func TestOptions_RunsCustomRule(t *testing.T) {
	captureDir := testpath.Captures("exports/healthy-3node-1.7.12")
	options := goldentest.Options{Dir: "testdata", Rules: []*lint.Rule{requireLocation}}
	options.Run(t, captureDir)
}
