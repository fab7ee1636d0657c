package settings

import (
	"strings"
	"testing"

	"restate-lint/internal/testing/ruletest"
)

func TestNoSnapshotRepository_NamesWorkersOnlyIfOthersAreUnknown(t *testing.T) {
	const ofN3 = `"N3:1","key":"worker.snapshots.destination"`
	for name, test := range map[string]struct {
		oldNew  []string
		namesN1 bool
	}{
		"all settings are known":       {},
		"the setting of N3 is unknown": {oldNew: []string{ofN3, `"N3:1","key":"cluster-name"`}, namesN1: true},
	} {
		t.Run(name, func(t *testing.T) {
			findings := ruletest.FindingsWithText(t, NoSnapshotRepository, "no-snapshot-repository/none", test.oldNew...)
			if len(findings) != 1 {
				t.Fatalf("the rule reports %d findings, want 1: %+v", len(findings), findings)
			}
			if got := strings.Contains(findings[0].Title, "N1"); got != test.namesN1 {
				t.Errorf("the title %q names N1: %t, want %t", findings[0].Title, got, test.namesN1)
			}
		})
	}
}
