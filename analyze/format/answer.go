package format

import "strings"

// An Answer is what a command says to a question. A format writes it: see Format.Answer.
type Answer struct {
	// values are what programs get: a JSON document for each.
	values []any
	// build makes the page that people get.
	build func(*page)
	// noNews is true if it is not worth a comment on a pull request. Markdown writes nothing then.
	noNews bool
}

// answer is a value with its page. The texts of the value are clean when show sees them.
func answer[T any](value *T, show func(*page, *T)) Answer {
	return Answer{values: []any{value}, build: func(p *page) { show(p, cleaned(value)) }}
}

func (a Answer) page(t Text) *page {
	p := &page{Text: t}
	a.build(p)
	return p
}

// Gist is the answer without its reasons, in a line or a few. A list stays whole.
func (a Answer) Gist() string {
	if lines := a.page(Text{}).gist(); len(lines) > 0 {
		return strings.ReplaceAll(strings.Join(lines, "\n"), hardSpace, " ")
	}
	return strings.TrimSpace(Text{}.Of(a))
}

// Of is an answer as a terminal shows it.
func (t Text) Of(a Answer) string { return string(asText(a.page(t))) }
