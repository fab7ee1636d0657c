package format_test

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/mattn/go-runewidth"

	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// maxExcerptWidth is the number of columns that a terminal of 100 columns has for a source excerpt.
const maxExcerptWidth = 93

// displayWidth returns the number of terminal columns that a string without colours occupies.
var displayWidth = (&runewidth.Condition{StrictEmojiNeutral: true}).StringWidth

// excerptPattern matches a source line of a printed finding, and the padding before its caret.
var excerptPattern = regexp.MustCompile(`(?m)^  \d \| (.*)\n    \| ( *)\^$`)

// excerptAt prints a finding at the first occurrence of needle in content. It returns the source
// excerpt and the zero-based column of the caret under it.
func excerptAt(t *testing.T, content, needle string) (excerpt string, caret int) {
	t.Helper()
	document := `{"version":1,"logs":[]}` + "\n"
	s, err := load.Read("x", fstest.MapFS{"f": {Data: []byte(document + content)}}, "f")
	if err != nil {
		t.Fatal(err)
	}
	at := strings.Index(content, needle)
	if at < 0 {
		t.Fatalf("%q is not in %q", needle, content)
	}
	out := printFindingAt(s.Documents[0].Pos(int64(len(document)+at), ""))
	match := excerptPattern.FindStringSubmatch(out)
	if match == nil {
		t.Fatalf("no excerpt in %q", out)
	}
	return match[1], len(match[2])
}

func printFindingAt(pos text.Position) string {
	return format.TextOptions{}.Render(format.Finding(&lint.Finding{Rule: "r", Severity: lint.Error, Title: "title", Pos: pos}))
}

func TestFinding_ExcerptRemovesIndentation(t *testing.T) {
	content, caret := excerptAt(t, "before\n\t\t    \"nodeset\": [1, 2, 9]\r\nbehind", "9")
	if content != `"nodeset": [1, 2, 9]` || content[caret:] != "9]" {
		t.Errorf("got %q with the caret at %d", content, caret)
	}
}

func TestFinding_ExcerptTruncatesLongLinesAroundPosition(t *testing.T) {
	long := strings.Repeat(`{"node": 1}, `, 100)
	content, caret := excerptAt(t, long+`HERE`+long, "HERE")
	if displayWidth(content) > maxExcerptWidth ||
		!strings.HasPrefix(content, `… {"node"`) && !strings.HasPrefix(content, `… 1}`) || !strings.HasSuffix(content, " …") {
		t.Errorf("got %q of %d columns", content, displayWidth(content))
	}
	if runes := []rune(content); string(runes[caret:caret+4]) != "HERE" {
		t.Errorf("the caret points at %q", string(runes[caret:]))
	}
}

// The caret column must equal the display width of the preceding text, including tabs, wide
// characters and escapes.
func TestFinding_ExcerptAlignsCaretWithPosition(t *testing.T) {
	for _, before := range []string{
		"", "plain ", "\ttab\ttab ", "ä ö ", "大きい ", "e\u0301\u0302 ", "\x1b[31m ", "bad \xff ", "\u202e ",
		strings.Repeat("大", 200), strings.Repeat("ä", 400), strings.Repeat("\x1b", 300), strings.Repeat("a", 5000),
		strings.Repeat("\xff", 500),
	} {
		content, caret := excerptAt(t, before+"@"+before, "@")
		left, _, ok := strings.Cut(content, "@")
		if !ok || displayWidth(left) != caret {
			t.Errorf("behind %.20q…: %q has the caret at column %d", before, content, caret)
		}
		if displayWidth(content) > maxExcerptWidth {
			t.Errorf("behind %.20q…: %q has %d columns", before, content, displayWidth(content))
		}
		if format.Sanitize(content) != content {
			t.Errorf("behind %.20q…: %q is not clean", before, content)
		}
	}
}

func TestFinding_HasNoExcerptWithoutSource(t *testing.T) {
	if out := printFindingAt(text.Position{File: "gone.json"}); !strings.Contains(out, "gone.json") || strings.ContainsAny(out, "|^") {
		t.Errorf("got %q", out)
	}
}

func TestWrap_MeasuresDisplayWidth(t *testing.T) {
	for content, want := range map[string]int{"abc": 3, "äöü": 3, "大きい": 6, "e\u0301": 1, "✓…·": 3, "\x1b[1;31mred\x1b[0m": 3} {
		fitting, tooNarrow := format.Wrap(content+" x", want+2), format.Wrap(content+" x", want+1)
		if len(fitting) != 1 || len(tooNarrow) != 2 {
			t.Errorf("%q does not count as %d columns: got %q and %q", content, want, fitting, tooNarrow)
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
		{"N1" + text.NoBreakSpace + "(active), N2" + text.NoBreakSpace + "(active)", 14, "N1 (active),|N2 (active)"},
		{"大きい 小さい", 8, "大きい|小さい"},
		{"  one  two ", 8, "one two"},
		{"one   two", 3, "one|two"},
		{" ", 3, ""},
	}
	for _, test := range tests {
		if got := strings.Join(format.Wrap(test.content, test.width), "|"); got != test.want {
			t.Errorf("Wrap(%q, %d) = %q, want %q", test.content, test.width, got, test.want)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		var words []string
		for range random.IntN(8) {
			words = append(words, []string{"", "a", "bcd", "averylongword", "大", "e\u0301"}[random.IntN(6)])
		}
		content, width := strings.Join(words, " "), 1+random.IntN(12)
		lines := format.Wrap(content, width)
		for i, line := range lines {
			if strings.HasPrefix(line, " ") || displayWidth(line) > width && strings.Contains(line, " ") {
				t.Fatalf("Wrap(%q, %d) has the line %q", content, width, line)
			}
			if first, _, _ := strings.Cut(line, " "); i > 0 && displayWidth(lines[i-1])+1+displayWidth(first) <= width {
				t.Fatalf("Wrap(%q, %d) breaks too early: %q", content, width, lines)
			}
		}
		if got, want := strings.Fields(strings.Join(lines, " ")), strings.Fields(content); !slices.Equal(got, want) {
			t.Fatalf("Wrap(%q, %d) has the words %q", content, width, got)
		}
	}
}
