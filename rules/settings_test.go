package rules

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/serverconfig"
)

// Only the table says which settings there are. A rule that names another one would never find anything.
func TestRulesNameOnlySettingsThatServersKnow(t *testing.T) {
	names := slices.Concat(filledIn, ofANode, mustAgree, otherMemory, comparedTexts, []string{rocksdbMemory, autoProvision})
	for _, c := range contradictions {
		names = slices.AppendSeq(append(names, c.setting), maps.Keys(c.while))
	}
	for _, name := range names {
		if isVariable := name == strings.ToUpper(name); serverconfig.Find(name) == nil && !isVariable {
			t.Errorf("no server knows %s", name)
		}
	}
}
