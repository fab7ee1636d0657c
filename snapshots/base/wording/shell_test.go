package wording

import (
	"testing"
)

func TestShellQuote_YieldsOneArgument(t *testing.T) {
	for name, test := range map[string]struct{ text, want string }{
		"empty":      {"", "''"},
		"plain path": {"a/b-1.json", "a/b-1.json"},
		"space":      {"a b", "'a b'"},
		"variable":   {"a$b", "'a$b'"},
		"quotes":     {"'a'", `''\''a'\'''`},
	} {
		t.Run(name, func(t *testing.T) {
			if got := ShellQuote(test.text); got != test.want {
				t.Errorf("ShellQuote(%q) = %q, want %q", test.text, got, test.want)
			}
		})
	}
}

func TestShellQuotePath_YieldsNoOption(t *testing.T) {
	for name, test := range map[string]struct{ path, want string }{
		"leading dash":  {"-a", "./-a"},
		"leading plus":  {"+a b", "'./+a b'"},
		"trailing dash": {"a-", "a-"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := ShellQuotePath(test.path); got != test.want {
				t.Errorf("ShellQuotePath(%q) = %q, want %q", test.path, got, test.want)
			}
		})
	}
}

func TestShellQuotePath_StaysOnOneLine(t *testing.T) {
	if got, want := quotePath("a\n  b", "linux"), `'a'$'\n''  b'`; got != want {
		t.Errorf("quotePath() = %s, want %s", got, want)
	}
}
