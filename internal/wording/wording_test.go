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
		{GroupDigits(-123), "-123"},
		{GroupDigits(-1234), "-1,234"},
		{JoinAnd(nodes[:0]), "none"},
		{JoinAnd(nodes[:1]), "N1"},
		{JoinOr(nodes[:2]), "N1 or N2"},
		{JoinAnd(nodes[:8]), "N1, N2, N3, N4, N5, N6, N7 and N8"},
		{JoinAnd(nodes), "N1, N2, N3, N4, N5, N6, N7 and 2 more"},
		{JoinAnd([]uint32{3, 5}), "3 and 5"},
		{ListWithVerb(nodes[:1], "is dead", "are dead"), "N1 is dead"},
		{ListWithVerb(nodes[:3], "is dead", "are dead"), "N1, N2 and N3 are dead"},
		{NounWithIDs("log", many[:0]), ""},
		{NounWithIDs("log", []uint32{4, 4}), "log 4"},
		{NounWithIDs("log", []uint32{0, 1, 2, 7}), "logs 0-2 and 7"},
		{IDRanges(many), "0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, …"},
		{Capitalize("a log"), "A log"},
		{Capitalize(""), ""},
		{Uncapitalize(""), ""},
		{Uncapitalize("No log"), "no log"},
		{Uncapitalize("N1, N2"), "N1, N2"},
		{Uncapitalize("Restate runs"), "Restate runs"},
		{Uncapitalize("Kafka runs"), "Kafka runs"},
		{CountWithVerb(1, "log", "is", "are"), "1 log is"},
		{Join(FormatRanges([]uint32{0, 1, 3}), ","), "0-1,3"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
	if nodes[7] != "N8" {
		t.Error("a list was changed")
	}
}

func TestRanges_AreShortenedOnlyAboveLimit(t *testing.T) {
	even := []uint32{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24}
	for _, test := range []struct{ got, wantSuffix string }{
		{NounWithIDs("log", even[:12]), "20 and 22"},
		{NounWithIDs("log", even), "20, 22, …"},
		{Join(FirstRanges(even, 2), ","), "0,2"},
	} {
		if !strings.HasSuffix(test.got, test.wantSuffix) {
			t.Errorf("%q does not end with %q", test.got, test.wantSuffix)
		}
	}
}
