package settings

import (
	"strings"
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

func TestNoSnapshotInterval_FilesMustShowOneRepository(t *testing.T) {
	const (
		same  = "cluster-name = 'c'\n[worker.snapshots]\ndestination = 's3://bucket/snap'\n"
		other = "cluster-name = 'c'\n[worker.snapshots]\ndestination = 's3://bucket/snpa'\n"

		afterCapture = "first check that a capture shows the same snapshot destination"
		notYet       = "Do not set an interval"
	)
	for name, test := range map[string]struct{ peer, want string }{
		"same destination":  {same, afterCapture},
		"other destination": {other, notYet},
		"no destination":    {"cluster-name = 'c'\nnode-name = 'b'\n", notYet},
		"other endpoint":    {same + "aws-endpoint-url = 'http://store:9000'\n", notYet},
		"no worker":         {"roles = ['log-server']\n" + other, afterCapture},
		"other cluster":     {strings.Replace(other, "'c'", "'d'", 1), afterCapture},
	} {
		t.Run(name, func(t *testing.T) {
			got := ruletest.FindingsWithFiles(t, NoSnapshotInterval, "no-snapshot-interval/file",
				map[string]string{"b/restate.toml": test.peer})
			if len(got) == 0 {
				t.Fatal("the rule reports nothing")
			}
			if do := ruletest.OnlyAction(t, got[len(got)-1:]).Do.String(); !strings.Contains(do, test.want) {
				t.Errorf("the advice is %q, want it to contain %q", do, test.want)
			}
		})
	}
}
