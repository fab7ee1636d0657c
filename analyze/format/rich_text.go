package format

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
)

// A textStyle is the emphasis or colour of a span. Its value is the CSS class in HTML output.
type textStyle string

const (
	plainStyle       textStyle = ""
	boldStyle        textStyle = "strong"
	faintStyle       textStyle = "soft"
	greenStyle       textStyle = "green"
	boldRedStyle     textStyle = "red"
	boldMagentaStyle textStyle = "amber"
	boldCyanStyle    textStyle = "note"
	codeStyle        textStyle = "code"
	boldCodeStyle    textStyle = "strong code"
	// trusted Markdown from rule documentation, which is not escaped
	rawMarkdownStyle textStyle = "authored"
)

var severityStyles = [...]textStyle{lint.Error: boldRedStyle, lint.Warning: boldMagentaStyle, lint.Note: boldCyanStyle}

// A styledSpan is a run of text in one style.
type styledSpan struct {
	Text  string
	Style textStyle
	// terminalOnly marks decoration that Markdown and HTML omit, such as the dash before a list
	// item.
	terminalOnly bool
	// markupOnly marks punctuation that only Markdown and HTML need, because they align nothing.
	markupOnly bool
}

func (s textStyle) span(text string) styledSpan { return styledSpan{Text: text, Style: s} }
func (s textStyle) terminalSpan(text string) styledSpan {
	return styledSpan{Text: text, Style: s, terminalOnly: true}
}

// richText is a paragraph made of styled spans.
type richText []styledSpan

// joinSpans concatenates styledSpan and richText values and drops empty spans. Any other value is
// formatted with fmt.Sprint as plain text.
func joinSpans(parts ...any) (all richText) {
	for _, part := range parts {
		switch part := part.(type) {
		case richText:
			all = append(all, part...)
		case styledSpan:
			all = append(all, part)
		default:
			all = append(all, plainStyle.span(fmt.Sprint(part)))
		}
	}
	return slices.DeleteFunc(all, func(s styledSpan) bool { return s.Text == "" })
}

// PortableSpans returns the spans that all formats render, without terminal-only decoration.
func (w richText) PortableSpans() richText {
	return slices.DeleteFunc(slices.Clone(w), func(s styledSpan) bool { return s.terminalOnly })
}

func (w richText) String() (text string) {
	for _, s := range w.PortableSpans() {
		text += s.Text
	}
	return text
}

// textIf returns text if condition is true, and "" otherwise.
func textIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// parenthesize returns " (remark)", or "" if remark is empty.
func parenthesize(remark string) string { return textIf(remark != "", " ("+remark+")") }

// formatNonZero formats n with fmt.Sprint, or returns "" for the zero value.
func formatNonZero[T comparable](n T) string {
	if n == *new(T) {
		return ""
	}
	return fmt.Sprint(n)
}

// joinNonEmpty joins the non-empty parts with separator.
func joinNonEmpty(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// joinWithDots joins the non-empty parts with " · ".
func joinWithDots(parts ...string) string { return joinNonEmpty(" · ", parts...) }

// A Palette colours terminal text with ANSI escape sequences. The zero value disables colours.
type Palette struct{ Enabled bool }

// ansiStyleCodes maps each style to the parameters of its ANSI SGR escape sequence.
var ansiStyleCodes = map[textStyle]string{
	boldStyle:        "1",
	boldCodeStyle:    "1",
	faintStyle:       "2",
	greenStyle:       "32",
	boldRedStyle:     "1;31",
	boldMagentaStyle: "1;35",
	boldCyanStyle:    "1;36",
}

func (p Palette) paint(s textStyle, text string) string {
	if !p.Enabled || text == "" || ansiStyleCodes[s] == "" {
		return text
	}
	return "\x1b[" + ansiStyleCodes[s] + "m" + text + "\x1b[0m"
}
