package settings

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

func TestNoSnapshotInterval_FileNeedsDestinationAndNoInterval(t *testing.T) {
	const destination = `destination = "s3://bucket/snap"`
	for name, settings := range map[string]string{
		"no destination":      "",
		"interval in time":    destination + "\nsnapshot-interval = \"1h\"",
		"interval in records": destination + "\nsnapshot-interval-num-records = 1000",
	} {
		t.Run(name, func(t *testing.T) {
			got := ruletest.FindingsWithText(t, NoSnapshotInterval, "no-snapshot-interval/file", destination, settings)
			if len(got) > 0 {
				t.Errorf("the rule reports %q, want no finding", got[0].Title)
			}
		})
	}
}
