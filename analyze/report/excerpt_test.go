package report

import (
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/page"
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

// The position is that of an "@" with the text of the row on both sides. The column of the caret
// must equal the display width of what precedes the "@" in the excerpt.
func TestCutExcerpt_IsAlignedBoundedAndSanitized(t *testing.T) {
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

// CI systems interpret "##[error]" in the output of a job. The text before and after the position
// is sanitized separately, and here the position splits that command, so no excerpt is safe.
func TestCutExcerpt_OmitsWorkflowCommandThatSpansPosition(t *testing.T) {
	content, caret := CutExcerpt(lineAt(t, "name: ##[error]text", "["))
	if content != "" {
		t.Errorf("CutExcerpt() = %q, want no excerpt", content)
	}
	if caret != 0 {
		t.Errorf("the caret is in column %d, want 0", caret)
	}
}
