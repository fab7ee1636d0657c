package clusters_test

import (
	"testing"

	"restate-lint/golden/goldentest"
)

func TestCaptures(t *testing.T) {
	goldentest.Run(t, "captures/...")
}
