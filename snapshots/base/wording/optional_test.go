package wording

import (
	"testing"
)

func TestOptionalText_OmitsEmptyParts(t *testing.T) {
	for _, test := range []struct{ call, got, want string }{
		{"Parenthesize(no text)", Parenthesize(""), ""},
		{"Parenthesize(a word)", Parenthesize("a"), " (a)"},
		{"NonZero(0)", NonZero(0), ""},
		{"NonZero(-1)", NonZero(-1), "-1"},
		{"JoinWithDots(some empty parts)", JoinWithDots("", "a", "", "b"), "a · b"},
	} {
		t.Run(test.call, func(t *testing.T) {
			if test.got != test.want {
				t.Errorf("%s = %q, want %q", test.call, test.got, test.want)
			}
		})
	}
}
