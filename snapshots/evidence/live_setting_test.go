package evidence_test

import (
	"testing"

	"restate-lint/snapshots/evidence"
)

func TestMinUintSetting(t *testing.T) {
	for _, test := range []struct {
		values []string
		want   uint64
	}{
		{[]string{"null"}, 0},
		{[]string{"null", "7", "5", "9"}, 5},
		{[]string{"5", "0"}, 0},
		{[]string{"3", "0", "5"}, 0},
	} {
		live := new(evidence.LiveState)
		for _, value := range test.values {
			live.Settings = append(live.Settings, evidence.Setting{Key: "limit", Value: value})
		}
		if got := live.MinUintSetting("limit"); got != test.want {
			t.Errorf("MinUintSetting of %q = %d, want %d", test.values, got, test.want)
		}
	}
}
