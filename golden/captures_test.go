package golden_test

import (
	"testing"

	"restate-lint/golden/goldentest"
	"restate-lint/internal/testing/testpath"
)

// The reports of the repository's test captures must match their goldens. "go test ./golden
// -update" rewrites the goldens.
func TestCaptures_MatchGoldens(t *testing.T) {
	exports := testpath.Captures("exports")
	goldentest.Options{Dir: "testdata", Root: exports, FailOnAddedFacts: true}.Run(t, exports+"/...")
}
