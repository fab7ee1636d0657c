package settings

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// Every setting that a rule names must be in the table of known settings. A misspelled name would
// never match.
func TestRules_NameOnlyKnownSettings(t *testing.T) {
	names := slices.Concat(placeholderProneSettings, perNodeSettings, clusterWideSettings, otherMemorySettings,
		comparableStringSettings, []string{rocksdbMemorySetting, evidence.SettingAutoProvision})
	for _, c := range contradictions {
		names = slices.AppendSeq(append(names, c.setting), maps.Keys(c.conditions))
	}
	for _, name := range names {
		if isVariable := name == strings.ToUpper(name); serverconfig.LookupSetting(name) == nil && !isVariable {
			t.Errorf("%s is not a known setting", name)
		}
	}
}
