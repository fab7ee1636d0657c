package config_test

import (
	"fmt"
	"log"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
)

// This example checks a capture with the rule settings and suppressions of a configuration file,
// before and after a suppression expires.
func Example() {
	snapshot, err := load.Open("../../snapshots/examples/removed-node/after")
	if err != nil {
		log.Fatal(err)
	}
	file, err := config.Read("../../snapshots/examples/restate-lint.yaml", "example.yaml")
	if err != nil {
		log.Fatal(err)
	}
	rule := []*lint.Rule{rules.Find("nodeset-removed-node")}
	for _, today := range []string{"2099-01-31", "2099-02-01"} {
		suppressor := config.NewSuppressor(file, today)
		result := diagnosis.Check(snapshot, rule, suppressor.OptionsFor("after"))
		suppressor.RecordResult("after", result)
		var summary analyze.Summary
		summary.Add(&result.Result)
		fmt.Println(today, summary.Suppressed, "suppressed")
		for _, remark := range suppressor.Remarks() {
			fmt.Println(remark)
		}
	}
	// Output:
	// 2099-01-31 1 suppressed
	// 2099-02-01 0 suppressed
	// example.yaml:8: the suppression of * for N4 expired on 2099-01-31, so 1 finding is no longer suppressed
}
