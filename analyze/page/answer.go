package page

import (
	"io"
	"strings"

	"restate-lint/snapshots/text/escape"
)

// An Answer is the printable result of a command other than check, such as whatif or diff. Write it
// with Options.Render, WriteJSON or a format of package format.
type Answer struct {
	// JSONValues return the documents of the JSON format. No other format calls them.
	JSONValues []func() any
	// BuildPage adds the content for the human-readable formats to an empty page.
	BuildPage func(*Page)
	// SkipComment is set if the answer does not merit a pull request comment. The Markdown format
	// then writes nothing.
	SkipComment bool
}

// NewAnswer returns an Answer whose JSON form is value and whose page is built by show. show
// receives a sanitized copy of value.
func NewAnswer[T any](value *T, show func(*Page, *T)) Answer {
	return Answer{
		JSONValues: []func() any{func() any { return value }},
		BuildPage:  func(p *Page) { show(p, SanitizedCopy(value)) },
	}
}

// WithJSON returns the answer with the result of value as its JSON form.
func (a Answer) WithJSON(value func() any) Answer {
	a.JSONValues = []func() any{value}
	return a
}

// WriteJSON writes the JSON documents of the answer to w, and returns the first error.
func (a Answer) WriteJSON(w io.Writer) error {
	for _, value := range a.JSONValues {
		if err := escape.EncodeJSON(w, value()); err != nil {
			return err
		}
	}
	return nil
}

// ToPage builds the page of the answer.
func (a Answer) ToPage(t Options) *Page {
	p := &Page{Options: t}
	a.BuildPage(p)
	return p
}

// Summary returns the headlines of the answer as plain text, without the details. An answer that
// has no headline, such as a list, is returned in full.
func (a Answer) Summary() string {
	if lines := a.ToPage(Options{}).Headlines(); len(lines) > 0 {
		return strings.ReplaceAll(strings.Join(lines, "\n"), HardSpace, " ")
	}
	return strings.TrimSpace(Options{}.Render(a))
}

// Render returns the answer formatted for a terminal.
func (t Options) Render(a Answer) string { return string(RenderText(a.ToPage(t))) }
