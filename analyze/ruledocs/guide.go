package ruledocs

import (
	"regexp"
	"strings"

	"restate-lint/analyze/page"
)

// AddGuide adds a guide, which must be trusted Markdown whose lines are already wrapped. The
// Markdown format prints it unchanged. A terminal shows it without code fences, and with a title in
// place of each link to a section.
func AddGuide(p *page.Page, markdown string) {
	plain := regexp.MustCompile("(?m)^ *```.*\n").ReplaceAllString(markdown, "")
	plain = regexp.MustCompile(`\[([^\]]+)\]\(#[^)]+\)`).ReplaceAllString(plain, `"$1"`)
	p.AddLine(
		page.RawMarkdown.TerminalSpan(strings.TrimSpace(plain)),
		page.Span{Text: markdown, Style: page.RawMarkdown, MarkupOnly: true},
	).NoWrap = true
}
