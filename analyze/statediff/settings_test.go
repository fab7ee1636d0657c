package statediff

import (
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
)

// stateWithSetting returns the durable state of two nodes of a release that report one setting.
func stateWithSetting(release, name, onN1, onN2 string) *State {
	state := &State{Facts: map[analyze.Entity]analyze.Facts{
		analyze.WholeCluster:                              {"settings": analyze.NodeSetValue([]cluster.NodeID{1, 2})},
		analyze.NumberedEntity("node", cluster.NodeID(1)): {"release": {Text: release}},
		analyze.NumberedEntity("node", cluster.NodeID(2)): {"release": {Text: release}},
		analyze.NamedEntity("setting", name):              {"N1": {Text: onN1}, "N2": {Text: onN2}},
	}}
	if onN1 == onN2 {
		state.Facts[analyze.NamedEntity("setting", name)] = analyze.Facts{UniformValueFact: {Text: onN1, Withheld: onN1 == serverconfig.Redacted}}
	}
	return state.DurableState()
}

func TestDurableState_OmitsOnlyDefaultSettings(t *testing.T) {
	for name, test := range map[string]struct {
		release, name, onN1, onN2 string
		stored                    int
	}{
		"default":         {"1.8.1", "shutdown-timeout", "1m", "1m", 0},
		"changed on both": {"1.8.1", "shutdown-timeout", "2m", "2m", 1},
		"changed on one":  {"1.8.1", "shutdown-timeout", "1m", "2m", 1},
		"unknown release": {"1.8.99", "shutdown-timeout", "1m", "1m", 1},
		"unknown setting": {"1.8.1", "no-such-setting", "1m", "1m", 1},
		// The capture script withholds this default too, but would have shown null.
		"withheld like its default": {"1.8.1", "log-filter", serverconfig.Redacted, serverconfig.Redacted, 0},
		"withheld, default is null": {"1.8.1", "tracing-endpoint", serverconfig.Redacted, serverconfig.Redacted, 1},
	} {
		t.Run(name, func(t *testing.T) {
			state := stateWithSetting(test.release, test.name, test.onN1, test.onN2)
			if facts := state.Facts[analyze.NamedEntity("setting", test.name)]; len(facts) != test.stored {
				t.Errorf("DurableState() has %v for the setting, want %d facts", facts, test.stored)
			}
		})
	}
}

func TestCompare_RestoresOmittedDefaults(t *testing.T) {
	standard := stateWithSetting("1.8.1", "shutdown-timeout", "1m", "1m")
	changed := stateWithSetting("1.8.1", "shutdown-timeout", "1m", "2m")
	var got []string
	for _, e := range slices.Concat(Compare(standard, changed).Events, Compare(changed, standard).Events) {
		got = append(got, e.Description)
	}
	if want := []string{"1m → 2m on N2", "2m → 1m on N2"}; !slices.Equal(got, want) {
		t.Errorf("the events there and back are %q, want %q", got, want)
	}
}
