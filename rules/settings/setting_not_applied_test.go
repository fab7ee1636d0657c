package settings

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

// N1 runs with a shutdown-timeout of 5m, and N2 with 1m.
func TestSettingNotApplied_UnnamedFileMayBelongToNodeWithItsValue(t *testing.T) {
	for name, test := range map[string]struct {
		file string
		want int
	}{
		"unnamed, value of N1":      {`shutdown-timeout = "5m"`, 0},
		"unnamed, value of no node": {`shutdown-timeout = "9m"`, 2},
		"named N2, value of N1":     {"node-name = \"n2\"\nshutdown-timeout = \"5m\"", 1},
	} {
		t.Run(name, func(t *testing.T) {
			got := ruletest.FindingsWithFiles(t, SettingNotApplied, "setting-not-applied/changed",
				map[string]string{"n1/restate.toml": test.file, "n2/restate.toml": `node-name = "n2"`})
			if len(got) != test.want {
				t.Errorf("the rule reports %d findings, want %d: %+v", len(got), test.want, got)
			}
		})
	}
}

// Restate 1.8.2 reports these values in another form than the file has them, according to its source.
func TestSettingNotApplied_AllowsForValuesThatServerRewrites(t *testing.T) {
	const limit = "worker.invoker.per-invocation-memory-limit"
	for name, test := range map[string]struct {
		release, setting, inFile, reported string
		want                               int
	}{
		"unquoted zero":         {"1.8.2", "gossip-suspect-interval", "0", "0s", 0},
		"zero is not applied":   {"1.8.2", "gossip-suspect-interval", "0", "5s", 1},
		"raised limit":          {"1.8.2", limit, `"16MiB"`, "32.5 MiB", 0},
		"limit of an older one": {"1.8.1", limit, `"16MiB"`, "32.0 MiB", 1},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := ruletest.FindCase(t, "setting-not-applied/changed").Files["nodes_config.json"].Data
			row := fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":%q}]`, test.setting, test.reported)
			result, _ := ruletest.Check(t, SettingNotApplied, testpath.MapFS(map[string]string{
				"nodes_config.json": strings.ReplaceAll(string(nodes), "1.8.1", test.release),
				"restate.toml":      test.setting + " = " + test.inFile,
				"sql-config.json":   row,
			}), cluster.Release{}, nil)
			if got := len(result.Findings); got != test.want {
				t.Errorf("the rule reports %d findings, want %d: %+v", got, test.want, result.Findings)
			}
		})
	}
}
