package page

import (
	"slices"
	"testing"
)

func TestWrap_FillsLinesByDisplayWidth(t *testing.T) {
	for input, want := range map[string][]string{
		"":                          {""},
		"a b cd e":                  {"a b cd", "e"},
		"ab c de":                   {"ab c", "de"},
		"overlong a":                {"overlong", "a"},
		"東京 ab":                     {"東京", "ab"},
		"\x1b[1mab\x1b[0m cde":      {"\x1b[1mab\x1b[0m cde"},
		BindLabels("a N4 (x)"):      {"a", "N4 (x)"},
		`"abc` + HardSpace + `def"`: {`"abc·def"`},
	} {
		t.Run(input, func(t *testing.T) {
			if got := Wrap(input, 6); !slices.Equal(got, want) {
				t.Errorf("Wrap(%q, 6) = %q, want %q", input, got, want)
			}
		})
	}
}
