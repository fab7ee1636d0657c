package wording

import (
	"strings"
	"testing"
)

func TestFormatting(t *testing.T) {
	nodes := strings.Fields("N1 N2 N3 N4 N5 N6 N7 N8 N9")
	many := []uint32{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24}
	for _, test := range []struct{ got, want string }{
		{Count(1, "log"), "1 log"},
		{Count(0, "log"), "0 logs"},
		{Count(1234567, "log"), "1,234,567 logs"},
		{Thousands(-123), "-123"},
		{Thousands(-1234), "-1,234"},
		{And(nodes[:0]), "none"},
		{And(nodes[:1]), "N1"},
		{Or(nodes[:2]), "N1 or N2"},
		{And(nodes[:8]), "N1, N2, N3, N4, N5, N6, N7 and N8"},
		{And(nodes), "N1, N2, N3, N4, N5, N6, N7 and 2 more"},
		{And([]uint32{3, 5}), "3 and 5"},
		{Say(nodes[:1], "is dead", "are dead"), "N1 is dead"},
		{Say(nodes[:3], "is dead", "are dead"), "N1, N2 and N3 are dead"},
		{Node(3, "restate-2"), "N3 (restate-2)"},
		{Node(3, "n3"), "N3"},
		{Node(3, strings.Repeat("x", 64)), "N3"},
		{Numbered("log", many[:0]), ""},
		{Numbered("log", []uint32{4, 4}), "log 4"},
		{Numbered("log", []uint32{0, 1, 2, 7}), "logs 0-2, 7"},
		{Numbers(many), "0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, …"},
		{Sentence("a log"), "A log"},
		{Sentence(""), ""},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
	if nodes[7] != "N8" {
		t.Error("a list was changed")
	}
}
