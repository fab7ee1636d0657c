package settings

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

func TestNoSnapshotInterval_FileNeedsDestinationAndNoInterval(t *testing.T) {
	const destination = `destination = "s3://bucket/snap"`
	for _, settings := range []string{
		"", destination + "\nsnapshot-interval = \"1h\"", destination + "\nsnapshot-interval-num-records = 1000",
	} {
		if got := ruletest.FindingsWithText(t, NoSnapshotInterval, "no-snapshot-interval/file", destination, settings); len(got) > 0 {
			t.Errorf("%q: %s", settings, got[0].Title)
		}
	}
}
