package wording

import (
	"strings"
	"testing"
)

func TestCounts(t *testing.T) {
	for _, test := range []struct{ call, got, want string }{
		{"Count(one)", Count(1, "log"), "1 log"},
		{"Count(zero)", Count(0, "log"), "0 logs"},
		{"Count(seven digits)", Count(1234567, "log"), "1,234,567 logs"},
		{"CountWithVerb(one)", CountWithVerb(1, "log", "is", "are"), "1 log is"},
		{"GroupDigits(sign and three digits)", GroupDigits(-123), "-123"},
		{"GroupDigits(sign and four digits)", GroupDigits(-1234), "-1,234"},
	} {
		t.Run(test.call, func(t *testing.T) {
			if test.got != test.want {
				t.Errorf("%s = %q, want %q", test.call, test.got, test.want)
			}
		})
	}
}

func TestLists(t *testing.T) {
	nodes := strings.Fields("N1 N2 N3 N4 N5 N6 N7 N8 N9")
	many := []uint32{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24}
	for _, test := range []struct{ call, got, want string }{
		{"JoinAnd(no node)", JoinAnd(nodes[:0]), "none"},
		{"JoinAnd(one node)", JoinAnd(nodes[:1]), "N1"},
		{"JoinOr(two nodes)", JoinOr(nodes[:2]), "N1 or N2"},
		{"JoinAnd(eight nodes)", JoinAnd(nodes[:8]), "N1, N2, N3, N4, N5, N6, N7 and N8"},
		{"JoinAnd(nine nodes)", JoinAnd(nodes), "N1, N2, N3, N4, N5, N6, N7 and 2 more"},
		{"JoinAnd(numbers)", JoinAnd([]uint32{3, 5}), "3 and 5"},
		{"ListWithVerb(one node)", ListWithVerb(nodes[:1], "is dead", "are dead"), "N1 is dead"},
		{"ListWithVerb(three nodes)", ListWithVerb(nodes[:3], "is dead", "are dead"), "N1, N2 and N3 are dead"},
		{"NounWithIDs(no id)", NounWithIDs("log", many[:0]), ""},
		{"NounWithIDs(one id twice)", NounWithIDs("log", []uint32{4, 4}), "log 4"},
		{"NounWithIDs(a range and an id)", NounWithIDs("log", []uint32{0, 1, 2, 7}), "logs 0-2 and 7"},
		{"IDRanges(13 ranges)", IDRanges(many), "0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, …"},
		{"FormatRanges(a range and an id)", Join(FormatRanges([]uint32{0, 1, 3}), ","), "0-1,3"},
	} {
		t.Run(test.call, func(t *testing.T) {
			if test.got != test.want {
				t.Errorf("%s = %q, want %q", test.call, test.got, test.want)
			}
		})
	}
	if nodes[7] != "N8" {
		t.Errorf("JoinAnd() changed the eighth element of its argument to %q, want N8", nodes[7])
	}
}

func TestCapitalize(t *testing.T) {
	for text, want := range map[string]string{"a log": "A log", "": ""} {
		if got := Capitalize(text); got != want {
			t.Errorf("Capitalize(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestUncapitalize_KeepsNames(t *testing.T) {
	for name, test := range map[string]struct{ text, want string }{
		"empty":         {"", ""},
		"ordinary word": {"No log", "no log"},
		"node id":       {"N1, N2", "N1, N2"},
		"Restate":       {"Restate runs", "Restate runs"},
		"Kafka":         {"Kafka runs", "Kafka runs"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Uncapitalize(test.text); got != test.want {
				t.Errorf("Uncapitalize(%q) = %q, want %q", test.text, got, test.want)
			}
		})
	}
}

func TestRanges_AreShortenedOnlyAboveLimit(t *testing.T) {
	even := []uint32{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24}
	for _, test := range []struct{ call, got, wantSuffix string }{
		{"NounWithIDs(12 ranges)", NounWithIDs("log", even[:12]), "20 and 22"},
		{"NounWithIDs(13 ranges)", NounWithIDs("log", even), "20, 22, …"},
		{"FirstRanges(2 of 13 ranges)", Join(FirstRanges(even, 2), ","), "0,2"},
	} {
		t.Run(test.call, func(t *testing.T) {
			if !strings.HasSuffix(test.got, test.wantSuffix) {
				t.Errorf("%s = %q, want the suffix %q", test.call, test.got, test.wantSuffix)
			}
		})
	}
}
