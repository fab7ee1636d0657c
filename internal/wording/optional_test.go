package wording

import (
	"testing"
)

func TestOptionalText_OmitsEmptyParts(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{Parenthesize(""), ""},
		{Parenthesize("a"), " (a)"},
		{NonZero(0), ""},
		{NonZero(-1), "-1"},
		{JoinWithDots("", "a", "", "b"), "a · b"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
