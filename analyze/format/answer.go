package format

import "strings"

// A PrintableAnswer is the printable result of a command other than check, such as whatif or diff. Write it
// with Format.WriteAnswer or TextOptions.Render.
type PrintableAnswer struct {
	// jsonValues return the documents of the JSON format. No other format calls them.
	jsonValues []func() any
	// buildPage adds the content for the human-readable formats to an empty page.
	buildPage func(*page)
	// skipComment is set if the answer does not merit a pull request comment. The Markdown format
	// then writes nothing.
	skipComment bool
}

// newAnswer returns a PrintableAnswer whose JSON form is value and whose page is built by show. show
// receives a sanitized copy of value.
func newAnswer[T any](value *T, show func(*page, *T)) PrintableAnswer {
	return PrintableAnswer{jsonValues: []func() any{func() any { return value }}, buildPage: func(p *page) { show(p, sanitizedCopy(value)) }}
}

// withJSON returns the answer with the result of value as its JSON form.
func (a PrintableAnswer) withJSON(value func() any) PrintableAnswer {
	a.jsonValues = []func() any{value}
	return a
}

func (a PrintableAnswer) toPage(t TextOptions) *page {
	p := &page{TextOptions: t}
	a.buildPage(p)
	return p
}

// Summary returns the headlines of the answer as plain text, without the details. An answer that
// has no headline, such as a list, is returned in full.
func (a PrintableAnswer) Summary() string {
	if lines := a.toPage(TextOptions{}).headlines(); len(lines) > 0 {
		return strings.ReplaceAll(strings.Join(lines, "\n"), hardSpace, " ")
	}
	return strings.TrimSpace(TextOptions{}.Render(a))
}

// Render returns the answer formatted for a terminal.
func (t TextOptions) Render(a PrintableAnswer) string { return string(renderText(a.toPage(t))) }
