package wording_test

import (
	"strings"
	"testing"

	"restate-lint/snapshots/wording"
)

func TestFormatting(t *testing.T) {
	nodes := strings.Fields("N1 N2 N3 N4 N5 N6 N7 N8 N9")
	many := []uint32{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24}
	for _, test := range []struct{ got, want string }{
		{wording.Count(1, "log"), "1 log"},
		{wording.Count(0, "log"), "0 logs"},
		{wording.Count(1234567, "log"), "1,234,567 logs"},
		{wording.GroupDigits(-123), "-123"},
		{wording.GroupDigits(-1234), "-1,234"},
		{wording.JoinAnd(nodes[:0]), "none"},
		{wording.JoinAnd(nodes[:1]), "N1"},
		{wording.JoinOr(nodes[:2]), "N1 or N2"},
		{wording.JoinAnd(nodes[:8]), "N1, N2, N3, N4, N5, N6, N7 and N8"},
		{wording.JoinAnd(nodes), "N1, N2, N3, N4, N5, N6, N7 and 2 more"},
		{wording.JoinAnd([]uint32{3, 5}), "3 and 5"},
		{wording.ListWithVerb(nodes[:1], "is dead", "are dead"), "N1 is dead"},
		{wording.ListWithVerb(nodes[:3], "is dead", "are dead"), "N1, N2 and N3 are dead"},
		{wording.NodeLabel(3, "restate-2"), "N3 (restate-2)"},
		{wording.NodeLabel(3, "n3"), "N3"},
		{wording.NodeLabel(5, "n2"), "N5 (N5 is the server named n2)"},
		{wording.NodeLabel(5, "n2-new"), "N5 (n2-new)"},
		{wording.NodeLabel(3, strings.Repeat("x", 64)), "N3"},
		{wording.NounWithIDs("log", many[:0]), ""},
		{wording.NounWithIDs("log", []uint32{4, 4}), "log 4"},
		{wording.NounWithIDs("log", []uint32{0, 1, 2, 7}), "logs 0-2 and 7"},
		{wording.IDRanges(many), "0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, …"},
		{wording.Capitalize("a log"), "A log"},
		{wording.Capitalize(""), ""},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
	if nodes[7] != "N8" {
		t.Error("a list was changed")
	}
}
