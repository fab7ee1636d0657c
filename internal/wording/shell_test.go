package wording

import (
	"testing"
)

func TestShellQuote_YieldsOneArgument(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{ShellQuote(""), "''"},
		{ShellQuote("a/b-1.json"), "a/b-1.json"},
		{ShellQuote("a b"), "'a b'"},
		{ShellQuote("a$b"), "'a$b'"},
		{ShellQuote("'a'"), `''\''a'\'''`},
		{ShellQuotePath("-a"), "./-a"},
		{ShellQuotePath("+a b"), "'./+a b'"},
		{ShellQuotePath("a-"), "a-"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
