package rules_test

import (
	"fmt"
	"log"

	"restate-lint/rules"
)

func ExampleMatching() {
	selected, err := rules.Matching(rules.All(), "nodeset-*")
	if err != nil {
		log.Fatal(err)
	}
	for _, rule := range selected {
		fmt.Println(rule.ID, rule.Severity)
	}
	// Output:
	// nodeset-removed-node error
	// nodeset-unknown-node error
}
