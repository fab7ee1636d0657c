package settings

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

// N1 runs with a shutdown-timeout of 5m, and N2 with 1m.
func TestSettingNotApplied_UnnamedFileMayBelongToNodeWithItsValue(t *testing.T) {
	for file, want := range map[string]int{
		`shutdown-timeout = "5m"`: 0, `shutdown-timeout = "9m"`: 2, "node-name = \"n2\"\nshutdown-timeout = \"5m\"": 1,
	} {
		got := ruletest.FindingsWithFiles(t, SettingNotApplied, "setting-not-applied/changed",
			map[string]string{"n1/restate.toml": file, "n2/restate.toml": `node-name = "n2"`})
		if len(got) != want {
			t.Errorf("%s: want %d findings: %+v", file, want, got)
		}
	}
}
