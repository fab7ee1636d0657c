package spelling_test

import (
	"strings"
	"testing"

	"restate-lint/snapshots/base/spelling"
)

func TestNearest(t *testing.T) {
	candidates := []string{"check", "describe", "rules", "rule", "suppressions"}
	for input, want := range map[string]string{
		"chekc":                     "check",
		"CHEKC":                     "check",
		"Sup":                       "suppressions",
		"chec":                      "check",
		"sup":                       "suppressions",
		"supressions":               "suppressions",
		"rul":                       "rules",
		"ruls":                      "rules",
		"pile":                      "",
		"rlue":                      "rule",
		"golden":                    "",
		"":                          "",
		"x":                         "",
		strings.Repeat("check", 30): "",
	} {
		if got := spelling.Nearest(input, candidates); got != want {
			t.Errorf("Nearest(%q) = %q, want %q", input, got, want)
		}
	}
}

func TestDidYouMean_LimitsEditDistance(t *testing.T) {
	long := strings.Repeat("a", 100)
	for input, want := range map[string]string{
		"gol123":       "; did you mean golden?",
		"go1234":       "",
		"X" + long[1:]: "; did you mean " + long + "?",
		"X" + long:     "",
	} {
		if got := spelling.DidYouMean(input, []string{"golden", long}); got != want {
			t.Errorf("DidYouMean(%q) = %q, want %q", input, got, want)
		}
	}
}

func TestNearest_NegationSuggestsOnlyANegation(t *testing.T) {
	for _, input := range []string{"none", "no", "OFF", "false"} {
		if got := spelling.Nearest(input, []string{"error", "note", "never"}); got != "never" {
			t.Errorf("Nearest(%q) = %q, want never", input, got)
		}
		if got := spelling.Nearest(input, []string{"error", "note"}); got != "" {
			t.Errorf("Nearest(%q) without a negation among the candidates = %q, want none", input, got)
		}
	}
}
