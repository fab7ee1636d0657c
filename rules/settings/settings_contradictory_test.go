package settings

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/cluster"
)

// N1 and N2 are running. Each row gives N2 a file, and says whether it would fail to start with it.
func TestSettingsContradictory_DecisionsOnRunningCluster(t *testing.T) {
	const (
		interval = "worker.snapshots.snapshot-interval = \"30m\"\n"
		noScheme = "worker.snapshots.destination = \"bucket/path\"\n"
		inBucket = "worker.snapshots.destination = \"s3://bucket\"\n"
	)
	for name, test := range map[string]struct {
		file, variables  string
		ofN1, ofN2       string // the destinations that the nodes report
		wantsUnstartable bool
	}{
		"interval and destination":          {file: interval + inBucket},
		"destination without a scheme":      {file: noScheme, wantsUnstartable: true},
		"a variable overrides it":           {file: noScheme, variables: "RESTATE_WORKER__SNAPSHOTS__DESTINATION"},
		"another variable is set":           {file: noScheme, variables: "RESTATE_LOG_FILTER", wantsUnstartable: true},
		"interval without a destination":    {file: interval, ofN2: "null", wantsUnstartable: true},
		"a variable supplies it":            {file: interval, variables: "RESTATE_WORKER__SNAPSHOTS__DESTINATION"},
		"the node reports a destination":    {file: interval, ofN2: "s3://bucket"},
		"only its peer reports one":         {file: interval, ofN1: "s3://bucket", ofN2: "null", wantsUnstartable: true},
		"the capture left the secret out":   {file: inBucket + `worker.snapshots.aws-access-key-id = "x"`},
		"a path that the server ignores":    {file: `metadata-client.path = "s3://bucket"`},
		"a provider only for a new cluster": {file: `bifrost.default-provider = "in-memory"`},
	} {
		t.Run(name, func(t *testing.T) {
			const row = `{"plain_node_id":"N%d","gen_node_id":"N%[1]d:1","key":%q,"value":%q}`
			rows := fmt.Sprintf(row, 1, "node-name", "n1") + "," + fmt.Sprintf(row, 2, "node-name", "n2")
			for i, destination := range []string{test.ofN1, test.ofN2} {
				if destination != "" {
					rows += "," + fmt.Sprintf(row, i+1, "worker.snapshots.destination", destination)
				}
			}
			files := map[string]string{"n2/restate.toml": "node-name = \"n2\"\n" + test.file, "sql-config.json": "[" + rows + "]"}
			if test.variables != "" {
				files["n2/restate.toml.variables"] = test.variables + "\n"
			}
			var got, want [][]cluster.NodeID
			for _, finding := range ruletest.FindingsWithFiles(t, SettingsContradictory, "setting-not-applied/changed", files) {
				got = append(got, finding.Unstartable)
			}
			if test.wantsUnstartable {
				want = [][]cluster.NodeID{{2}}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the unstartable nodes of each finding mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
