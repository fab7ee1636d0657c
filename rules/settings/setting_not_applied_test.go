package settings

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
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
