package report

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/page"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// lineAt loads content as a source and returns the line at the first occurrence of needle.
func lineAt(t *testing.T, content, needle string) text.Line {
	t.Helper()
	document := `{"version":1,"logs":[]}` + "\n"
	s, err := load.ReadFS("x", fstest.MapFS{"f": {Data: []byte(document + content)}}, "f")
	if err != nil {
		t.Fatal(err)
	}
	at := strings.Index(content, needle)
	if at < 0 {
		t.Fatalf("%q is not in %q", needle, content)
	}
	lines, err := s.Documents[0].Source.Lines([]text.Position{{Offset: int64(len(document) + at)}})
	if err != nil {
		t.Fatal(err)
	}
	return lines[0]
}

func TestCutExcerpt_RemovesIndentation(t *testing.T) {
	content, caret := CutExcerpt(lineAt(t, "before\n\t\t    \"nodeset\": [1, 2, 9]\r\nbehind", "9"))
	if want := `"nodeset": [1, 2, 9]`; content != want {
		t.Fatalf("CutExcerpt() = %q, want %q", content, want)
	}
	if want := strings.Index(content, "9"); caret != want {
		t.Errorf("the caret is in column %d, want %d", caret, want)
	}
}

func TestCutExcerpt_TruncatesLongLinesAroundPosition(t *testing.T) {
	long := strings.Repeat(`{"node": 1}, `, 100)
	content, caret := CutExcerpt(lineAt(t, long+`HERE`+long, "HERE"))
	if got := page.DisplayWidth(content); got > excerptWidth {
		t.Errorf("CutExcerpt() has %d columns, want at most %d", got, excerptWidth)
	}
	if !strings.HasPrefix(content, `… {"node"`) && !strings.HasPrefix(content, `… 1}`) {
		t.Errorf("CutExcerpt() = %q, want it to start with an ellipsis and a whole word", content)
	}
	if !strings.HasSuffix(content, " …") {
		t.Errorf("CutExcerpt() = %q, want it to end with an ellipsis", content)
	}
	if got := string([]rune(content)[caret:]); !strings.HasPrefix(got, "HERE") {
		t.Errorf("the caret points at %q, want HERE", got)
	}
}

// The caret column must equal the display width of the preceding text, including tabs, wide
// characters and escapes.
func TestCutExcerpt_AlignsCaretWithPosition(t *testing.T) {
	for name, surrounding := range map[string]string{
		"nothing":                "",
		"ASCII":                  "plain ",
		"tabs":                   "\ttab\ttab ",
		"umlauts":                "ä ö ",
		"wide characters":        "大きい ",
		"combining marks":        "e\u0301\u0302 ",
		"terminal escape":        "\x1b[31m ",
		"invalid UTF-8":          "bad \xff ",
		"right-to-left override": "\u202e ",
		"many wide characters":   strings.Repeat("大", 200),
		"many umlauts":           strings.Repeat("ä", 400),
		"many escapes":           strings.Repeat("\x1b", 300),
		"one long word":          strings.Repeat("a", 5000),
		"many invalid bytes":     strings.Repeat("\xff", 500),
	} {
		t.Run(name, func(t *testing.T) {
			content, caret := CutExcerpt(lineAt(t, surrounding+"@"+surrounding, "@"))
			left, _, ok := strings.Cut(content, "@")
			if !ok {
				t.Fatalf("CutExcerpt() = %q, want the @ in it", content)
			}
			if want := page.DisplayWidth(left); caret != want {
				t.Errorf("the caret under %q is in column %d, want %d", content, caret, want)
			}
			if got := page.DisplayWidth(content); got > excerptWidth {
				t.Errorf("CutExcerpt() has %d columns, want at most %d", got, excerptWidth)
			}
			if want := escape.Sanitize(content); content != want {
				t.Errorf("CutExcerpt() = %q, want it sanitized to %q", content, want)
			}
		})
	}
}

func TestCutExcerpt_EmptyLine(t *testing.T) {
	content, caret := CutExcerpt(text.Line{})
	if content != "" {
		t.Errorf("CutExcerpt() = %q, want no excerpt", content)
	}
	if caret != 0 {
		t.Errorf("the caret is in column %d, want 0", caret)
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
			if got := page.DisplayWidth(test.content); got != test.want {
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
		{"hard spaces", "N1" + page.HardSpace + "(active), N2" + page.HardSpace + "(active)", 14,
			"N1 (active),|N2 (active)"},
		{"wide characters", "大きい 小さい", 8, "大きい|小さい"},
		{"extra spaces", "  one  two ", 8, "one two"},
		{"extra spaces at a break", "one   two", 3, "one|two"},
		{"only a space", " ", 3, ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := strings.Join(page.Wrap(test.content, test.width), "|"); got != test.want {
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
		lines := page.Wrap(content, width)
		for i, line := range lines {
			if strings.HasPrefix(line, " ") {
				t.Fatalf("Wrap(%q, %d) has the line %q, want no leading space", content, width, line)
			}
			firstWord, _, hasMoreWords := strings.Cut(line, " ")
			if hasMoreWords && page.DisplayWidth(line) > width {
				t.Fatalf("Wrap(%q, %d) has the line %q, want it broken to fit", content, width, line)
			}
			if i > 0 && page.DisplayWidth(lines[i-1])+1+page.DisplayWidth(firstWord) <= width {
				t.Fatalf("Wrap(%q, %d) = %q, want %q on the previous line", content, width, lines, firstWord)
			}
		}
		if got, want := strings.Fields(strings.Join(lines, " ")), strings.Fields(content); !slices.Equal(got, want) {
			t.Fatalf("Wrap(%q, %d) has the words %q, want %q", content, width, got, want)
		}
	}
}

// CI systems interpret "##[error]" in the output of a job. Neither side of the position has all of
// it.
func TestCutExcerpt_OmitsWorkflowCommandThatSpansPosition(t *testing.T) {
	content, caret := CutExcerpt(lineAt(t, "name: ##[error]text", "["))
	if content != "" {
		t.Errorf("CutExcerpt() = %q, want no excerpt", content)
	}
	if caret != 0 {
		t.Errorf("the caret is in column %d, want 0", caret)
	}
}
