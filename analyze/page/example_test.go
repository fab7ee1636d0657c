package page_test

import (
	"fmt"

	"restate-lint/analyze/page"
)

func ExampleWrap() {
	for _, line := range page.Wrap("N3 is the only metadata server.", 16) {
		fmt.Println(line)
	}
	// Output:
	// N3 is the only
	// metadata server.
}
