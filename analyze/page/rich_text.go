package page

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
)

// A Style is the emphasis or colour of a span. Its value is the CSS class in HTML output.
type Style string

// The styles. On a terminal, Red, Amber and Cyan are also bold.
const (
	Plain    Style = ""
	Bold     Style = "strong"
	Faint    Style = "soft"
	Green    Style = "green"
	Red      Style = "red"
	Amber    Style = "amber"
	Cyan     Style = "note"
	Code     Style = "code"
	BoldCode Style = "strong code"
	// RawMarkdown is trusted Markdown from rule documentation, which is not escaped
	RawMarkdown Style = "authored"
)

// SeverityStyles has the colour of each severity.
var SeverityStyles = [...]Style{lint.Error: Red, lint.Warning: Amber, lint.Note: Cyan}

// A Span is a run of text in one style.
type Span struct {
	Text  string
	Style Style
	// terminalOnly marks decoration that Markdown and HTML omit, such as the dash before a list
	// item.
	terminalOnly bool
	// MarkupOnly marks punctuation that only Markdown and HTML need, because they align nothing.
	MarkupOnly bool
}

// Span returns text in this style.
func (s Style) Span(text string) Span { return Span{Text: text, Style: s} }

// Prose is text that was written by the authors of restate-lint, in which backticks mark commands.
// It must never contain text from a capture or other input, because input must not be able to add
// markup to a page.
type Prose string

// Spans converts the given prose to rich text in the style s. The parts between backticks become
// code spans in Markdown, and keep their backticks in terminal output.
func (s Style) Spans(text Prose) (spans RichText) {
	for i, part := range strings.Split(string(text), "`") {
		if i%2 == 0 {
			spans = append(spans, s.Span(part))
		} else {
			spans = append(spans, s.TerminalSpan("`"+part+"`"), Span{Text: part, Style: Code, MarkupOnly: true})
		}
	}
	return spans
}

// TerminalSpan is like Span, for decoration that Markdown and HTML omit.
func (s Style) TerminalSpan(text string) Span {
	return Span{Text: text, Style: s, terminalOnly: true}
}

// RichText is a paragraph made of styled spans.
type RichText []Span

// Join concatenates Span and RichText values and drops empty spans. Any other value is
// formatted with fmt.Sprint as plain text.
func Join(parts ...any) (all RichText) {
	for _, part := range parts {
		switch part := part.(type) {
		case RichText:
			all = append(all, part...)
		case Span:
			all = append(all, part)
		default:
			all = append(all, Plain.Span(fmt.Sprint(part)))
		}
	}
	return slices.DeleteFunc(all, func(s Span) bool { return s.Text == "" })
}

// PortableSpans returns the spans that all formats render, without terminal-only decoration.
func (t RichText) PortableSpans() RichText {
	return lists.Filter(t, func(s Span) bool { return !s.terminalOnly })
}

// String returns the text without styles and terminal decoration.
func (t RichText) String() string {
	var text strings.Builder
	for _, s := range t.PortableSpans() {
		text.WriteString(s.Text)
	}
	return text.String()
}

// A Palette colours terminal text with ANSI escape sequences. The zero value disables colours.
type Palette struct{ Enabled bool }

// ansiStyleCodes maps each style to the parameters of its ANSI SGR escape sequence.
var ansiStyleCodes = map[Style]string{
	Bold:     "1",
	BoldCode: "1",
	Faint:    "2",
	Green:    "32",
	Red:      "1;31",
	Amber:    "1;35",
	Cyan:     "1;36",
}

func (p Palette) paint(s Style, text string) string {
	if !p.Enabled || text == "" || ansiStyleCodes[s] == "" {
		return text
	}
	return "\x1b[" + ansiStyleCodes[s] + "m" + text + "\x1b[0m"
}
