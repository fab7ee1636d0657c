package report_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/rules/nodesets"
	"restate-lint/snapshots/load"
)

// This example prints the findings of a rule as text, without the diagnosis.
func ExamplePrintable() {
	snapshot, err := load.Open("../../snapshots/examples/removed-node/after")
	if err != nil {
		log.Fatal(err)
	}
	result := analyze.Check(snapshot, []*lint.Rule{nodesets.RemovedNode}, analyze.Options{})
	if err := result.ResolvePositions(); err != nil {
		log.Fatal(err)
	}
	answer := report.Printable(result)
	fmt.Print(page.Options{}.Render(answer))

	var encoded strings.Builder
	if err := answer.WriteJSON(&encoded); err != nil {
		log.Fatal(err)
	}
	fmt.Println(gjson.Get(encoded.String(), "findings.0.fingerprint"))
	// Output:
	// cap-removed-node-1-7-12 · Restate 1.7.12 · 4 nodes (and 1 removed), 4 logs
	//
	// Findings
	//   error    N4 was removed, but 6 log segments still need it [nodeset-removed-node]
	//            log 0, segment 0  [N3, N4 (removed), N1]  bifrost_config.json:90:110
	//            log 0, segment 8  [N4 (removed), N3, N1]  bifrost_config.json:99:108
	//            log 1, segment 0  [N1, N2, N4 (removed)]  bifrost_config.json:124:121
	//            log 2, segment 0  [N3, N4 (removed), N2]  bifrost_config.json:22:119
	//            … and 2 more nodesets, of log 3
	// FAILED: a finding has the severity error
	//
	// 1 error · 1 rule: 1 with findings
	// nodeset-removed-node@node/N4
}
