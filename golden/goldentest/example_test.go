package goldentest_test

import (
	"testing"

	"restate-lint/golden/goldentest"
)

// This example compares every capture below the directory captures with its golden. "go test
// -update" rewrites the goldens.
func ExampleRun() {
	var t *testing.T // the parameter of the enclosing test function
	goldentest.Run(t, "captures/...")
}
