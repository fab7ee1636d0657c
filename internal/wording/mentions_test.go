package wording

import (
	"testing"
)

type testID string

func (id testID) String() string { return string(id) }

func TestNameOnce_NamesOnlyTheFirstMention(t *testing.T) {
	for input, want := range map[string]string{
		"N1 is down. Start N1 (a).":             "N1 (a) is down. Start N1.",
		"N1 (a) and N1 (a) and N12.":            "N1 (a) and N1 and N12.",
		"N2 (N2 is the server named n1), N1.":   "N2 (N2 is the server named n1), N1 (a).",
		"N2 and N2 (N2 is the server named n1)": "N2 (N2 is the server named n1) and N2",
		"[N2, N1] `stop N1 now` \"N1 \" N1:3":   "[N2, N1] `stop N1 now` \"N1 \" N1:3",
		"N1 (disabled), then N1":                "N1 (disabled), then N1 (a)",
	} {
		got := input
		if NewNodeMentions(map[testID]string{"N1": "a", "N2": "n1"}).NameOnce(&got); got != want {
			t.Errorf("%s: got %s, want %s", input, got, want)
		}
	}
}
