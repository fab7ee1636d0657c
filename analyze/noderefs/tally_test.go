package noderefs_test

import (
	"testing"

	"restate-lint/analyze/noderefs"
)

func TestTally_StringNamesEachState(t *testing.T) {
	for want, tally := range map[string]noderefs.Tally{
		"0 log segments":                             {},
		"1 log segment (open)":                       {Open: 1},
		"6 log segments (sealed)":                    {Sealed: 6},
		"1,201 log segments (1 open, 1,200 sealed)":  {Open: 1, Sealed: 1200},
		"3 log segments (1 possibly open, 2 sealed)": {Undetermined: 1, Sealed: 2},
	} {
		if got := tally.String(); got != want {
			t.Errorf("%#v is %q, want %q", tally, got, want)
		}
	}
}
