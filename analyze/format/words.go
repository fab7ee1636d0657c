package format

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
)

// A style says how a text stands out. It is also its class in HTML.
type style string

const (
	plain       style = ""
	bold        style = "strong"
	faint       style = "soft"
	green       style = "green"
	boldRed     style = "red"
	boldMagenta style = "amber"
	boldCyan    style = "note"
	code        style = "code"
	boldCode    style = "strong code"
	authored    style = "authored" // the documentation of a rule, which is written in Markdown
)

var severityStyles = [...]style{lint.Error: boldRed, lint.Warning: boldMagenta, lint.Note: boldCyan}

// A span is a text in one style.
type span struct {
	Text  string
	Style style
	// ornament is true for signs that only a terminal needs, such as the dash before an item.
	ornament bool
}

func (s style) of(text string) span       { return span{Text: text, Style: s} }
func (s style) ornament(text string) span { return span{text, s, true} }

// words are the spans of a paragraph.
type words []span

// phrase puts spans, words and plain texts together.
func phrase(parts ...any) (all words) {
	for _, part := range parts {
		switch part := part.(type) {
		case words:
			all = append(all, part...)
		case span:
			all = append(all, part)
		default:
			all = append(all, plain.of(fmt.Sprint(part)))
		}
	}
	return slices.DeleteFunc(all, func(s span) bool { return s.Text == "" })
}

// Bare are the words without ornaments.
func (w words) Bare() words {
	return slices.DeleteFunc(slices.Clone(w), func(s span) bool { return s.ornament })
}

func (w words) String() (text string) {
	for _, s := range w.Bare() {
		text += s.Text
	}
	return text
}

// when is a text if something holds, and else nothing.
func when(holds bool, text string) string {
	if holds {
		return text
	}
	return ""
}

// bracketed is a remark as it follows a text; empty where there is none.
func bracketed(remark string) string { return when(remark != "", " ("+remark+")") }

// positive prints a number or an id, and nothing for its zero value.
func positive[T comparable](n T) string {
	if n == *new(T) {
		return ""
	}
	return fmt.Sprint(n)
}

// listed puts the parts together that are not empty.
func listed(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// dotted puts the parts of a line together that are not empty.
func dotted(parts ...string) string { return listed(" · ", parts...) }

// A Palette colours text for terminals. The zero value leaves text as it is.
type Palette struct{ On bool }

// escapes are the parameters of the sequences that select styles on a terminal.
var escapes = map[style]string{bold: "1", boldCode: "1", faint: "2", green: "32", boldRed: "1;31", boldMagenta: "1;35", boldCyan: "1;36"}

func (p Palette) paint(s style, text string) string {
	if !p.On || text == "" || escapes[s] == "" {
		return text
	}
	return "\x1b[" + escapes[s] + "m" + text + "\x1b[0m"
}
