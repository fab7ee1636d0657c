package page

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/property"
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

func TestDisplayWidth(t *testing.T) {
	for _, test := range []struct {
		name, content string
		want          int
	}{
		{"ASCII", "abc", 3},
		{"umlauts", "äöü", 3},
		{"wide characters", "大きい", 6},
		{"combining mark", "e\u0301", 1},
		{"symbols", "✓…·", 3},
		{"colour codes", "\x1b[1;31mred\x1b[0m", 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := DisplayWidth(test.content); got != test.want {
				t.Errorf("DisplayWidth(%q) = %d, want %d", test.content, got, test.want)
			}
		})
	}
}

func TestWrap_BreaksAtSpacesOnly(t *testing.T) {
	tests := []struct {
		name    string
		content string
		width   int
		want    string // the lines, joined by "|"
	}{
		{"empty", "", 10, ""},
		{"fits", "one two three", 100, "one two three"},
		{"first line just fits", "one two three", 7, "one two|three"},
		{"no word fits", "one two three", 1, "one|two|three"},
		{"long word", "averylongword x", 5, "averylongword|x"},
		{"hard spaces", "N1" + HardSpace + "(active), N2" + HardSpace + "(active)", 14,
			"N1 (active),|N2 (active)"},
		{"wide characters", "大きい 小さい", 8, "大きい|小さい"},
		{"extra spaces", "  one  two ", 8, "one two"},
		{"extra spaces at a break", "one   two", 3, "one|two"},
		{"only a space", " ", 3, ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := strings.Join(Wrap(test.content, test.width), "|"); got != test.want {
				t.Errorf("Wrap(%q, %d) = %q, want %q", test.content, test.width, got, test.want)
			}
		})
	}
}

func TestWrap_FillsEachLineAndKeepsEveryWord(t *testing.T) {
	vocabulary := []string{"", "a", "bcd", "averylongword", "大", "e\u0301"}
	random := property.Rand(2)
	for range 20_000 {
		var words []string
		for range random.IntN(8) {
			words = append(words, vocabulary[random.IntN(len(vocabulary))])
		}
		content, width := strings.Join(words, " "), 1+random.IntN(12)
		lines := Wrap(content, width)
		for i, line := range lines {
			if strings.HasPrefix(line, " ") {
				t.Fatalf("Wrap(%q, %d) has the line %q, want no leading space", content, width, line)
			}
			firstWord, _, hasMoreWords := strings.Cut(line, " ")
			if hasMoreWords && DisplayWidth(line) > width {
				t.Fatalf("Wrap(%q, %d) has the line %q, want it broken to fit", content, width, line)
			}
			if i > 0 && DisplayWidth(lines[i-1])+1+DisplayWidth(firstWord) <= width {
				t.Fatalf("Wrap(%q, %d) = %q, want %q on the previous line", content, width, lines, firstWord)
			}
		}
		if got, want := strings.Fields(strings.Join(lines, " ")), strings.Fields(content); !slices.Equal(got, want) {
			t.Fatalf("Wrap(%q, %d) has the words %q, want %q", content, width, got, want)
		}
	}
}
