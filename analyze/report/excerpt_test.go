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
	if content != `"nodeset": [1, 2, 9]` || content[caret:] != "9]" {
		t.Errorf("got %q with the caret at %d", content, caret)
	}
}

func TestCutExcerpt_TruncatesLongLinesAroundPosition(t *testing.T) {
	long := strings.Repeat(`{"node": 1}, `, 100)
	content, caret := CutExcerpt(lineAt(t, long+`HERE`+long, "HERE"))
	if page.DisplayWidth(content) > excerptWidth ||
		!strings.HasPrefix(content, `… {"node"`) && !strings.HasPrefix(content, `… 1}`) || !strings.HasSuffix(content, " …") {
		t.Errorf("got %q of %d columns", content, page.DisplayWidth(content))
	}
	if runes := []rune(content); string(runes[caret:caret+4]) != "HERE" {
		t.Errorf("the caret points at %q", string(runes[caret:]))
	}
}

// The caret column must equal the display width of the preceding text, including tabs, wide
// characters and escapes.
func TestCutExcerpt_AlignsCaretWithPosition(t *testing.T) {
	for _, before := range []string{
		"", "plain ", "\ttab\ttab ", "ä ö ", "大きい ", "e\u0301\u0302 ", "\x1b[31m ", "bad \xff ", "\u202e ",
		strings.Repeat("大", 200), strings.Repeat("ä", 400), strings.Repeat("\x1b", 300), strings.Repeat("a", 5000),
		strings.Repeat("\xff", 500),
	} {
		line := lineAt(t, before+"@"+before, "@")
		content, caret := CutExcerpt(line)
		left, _, ok := strings.Cut(content, "@")
		if !ok || page.DisplayWidth(left) != caret {
			t.Errorf("behind %.20q…: %q has the caret at column %d", before, content, caret)
		}
		if page.DisplayWidth(content) > excerptWidth {
			t.Errorf("behind %.20q…: %q has %d columns", before, content, page.DisplayWidth(content))
		}
		if escape.Sanitize(content) != content {
			t.Errorf("behind %.20q…: %q is not clean", before, content)
		}
	}
}

func TestCutExcerpt_EmptyLine(t *testing.T) {
	if content, caret := CutExcerpt(text.Line{}); content != "" || caret != 0 {
		t.Errorf("got %q, %d", content, caret)
	}
}

func TestDisplayWidth(t *testing.T) {
	for content, want := range map[string]int{"abc": 3, "äöü": 3, "大きい": 6, "e\u0301": 1, "✓…·": 3, "\x1b[1;31mred\x1b[0m": 3} {
		if got := page.DisplayWidth(content); got != want {
			t.Errorf("columns(%q) = %d, want %d", content, got, want)
		}
	}
}

func TestWrap_BreaksAtSpacesOnly(t *testing.T) {
	tests := []struct {
		content string
		width   int
		want    string
	}{
		{"", 10, ""},
		{"one two three", 100, "one two three"},
		{"one two three", 7, "one two|three"},
		{"one two three", 1, "one|two|three"},
		{"averylongword x", 5, "averylongword|x"},
		{"N1" + page.HardSpace + "(active), N2" + page.HardSpace + "(active)", 14, "N1 (active),|N2 (active)"},
		{"大きい 小さい", 8, "大きい|小さい"},
		{"  one  two ", 8, "one two"},
		{"one   two", 3, "one|two"},
		{" ", 3, ""},
	}
	for _, test := range tests {
		if got := strings.Join(page.Wrap(test.content, test.width), "|"); got != test.want {
			t.Errorf("Wrap(%q, %d) = %q, want %q", test.content, test.width, got, test.want)
		}
	}
	random := property.Rand(2)
	for range 20_000 {
		var words []string
		for range random.IntN(8) {
			words = append(words, []string{"", "a", "bcd", "averylongword", "大", "e\u0301"}[random.IntN(6)])
		}
		content, width := strings.Join(words, " "), 1+random.IntN(12)
		lines := page.Wrap(content, width)
		for i, line := range lines {
			if strings.HasPrefix(line, " ") || page.DisplayWidth(line) > width && strings.Contains(line, " ") {
				t.Fatalf("Wrap(%q, %d) has the line %q", content, width, line)
			}
			if first, _, _ := strings.Cut(line, " "); i > 0 && page.DisplayWidth(lines[i-1])+1+page.DisplayWidth(first) <= width {
				t.Fatalf("Wrap(%q, %d) breaks too early: %q", content, width, lines)
			}
		}
		if got, want := strings.Fields(strings.Join(lines, " ")), strings.Fields(content); !slices.Equal(got, want) {
			t.Fatalf("Wrap(%q, %d) has the words %q, want %q", content, width, got, want)
		}
	}
}

func TestCutExcerpt_OmitsWorkflowCommandThatSpansPosition(t *testing.T) {
	if content, caret := CutExcerpt(lineAt(t, "name: ##[error]text", "[")); content != "" || caret != 0 {
		t.Errorf("got %q with the caret at %d", content, caret)
	}
}
