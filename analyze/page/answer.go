package page

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"restate-lint/analyze/outcome"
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
	// Outcome is the outcome of the input. It is zero for an answer that judges nothing, such as a list.
	Outcome outcome.Outcome
	// Dir is the directory of the capture whose mistakes the answer may print, or "".
	Dir string
	// StepsCommand is the command line that prints the remediation plan for that capture, or "".
	StepsCommand string
}

// NewAnswer returns an Answer whose JSON form is value and whose page is built by show. show
// receives a sanitized copy of value.
func NewAnswer[T any](value *T, show func(*Page, *T)) Answer {
	return Answer{
		JSONValues: []func() any{func() any { return value }},
		BuildPage:  func(p *Page) { show(p, SanitizedCopy(value)) },
	}
}

// WithJSON returns a copy of the answer with a different JSON form. When the answer is written as
// JSON, the given function is called to get the value to encode.
func (a Answer) WithJSON(value func() any) Answer {
	a.JSONValues = []func() any{value}
	return a
}

// WriteJSON writes the JSON documents of the answer to w, and returns the first error.
func (a Answer) WriteJSON(w io.Writer) error {
	for _, value := range a.JSONValues {
		if err := encodeAnswer(w, value(), a.Outcome); err != nil {
			return err
		}
	}
	return nil
}

// ToPage builds the page of the answer.
func (a Answer) ToPage(t Options) *Page {
	p := &Page{Options: t, CaptureDir: t.ReachableDir(a.Dir)}
	p.StepsCommand = a.StepsCommand
	if a.Outcome.IsTruncated { // the answer below rests on a part of the input
		p.AddLine(Red.Span("NOT CHECKED"), ": ", escape.Sanitize(a.Outcome.Reason)).MarkHeadline(true)
		p.AddBlankLine()
	}
	a.BuildPage(p)
	if a.Outcome.State == outcome.NotChecked && !a.Outcome.IsTruncated { // the headline states the other outcomes
		p.AddOutcome(a.Outcome.In(p.CaptureDir))
	}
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
func (o Options) Render(a Answer) string { return string(RenderText(a.ToPage(o))) }

// AddOutcome adds a line with the state and the reason of o, unless the input passed.
func (p *Page) AddOutcome(o outcome.Outcome) {
	switch o.State {
	case outcome.Failed:
		p.AddLine(Red.Span("FAILED"), ": ", escape.Sanitize(o.Reason)).IsOutcome = true
	case outcome.NotChecked:
		p.AddLine(Red.Span("NOT CHECKED"), ": ", escape.Sanitize(o.Reason)).IsOutcome = true
	}
}

// encodeAnswer writes value as JSON, and adds o to it as the property "outcome". For that, value
// must encode as an object with at least one property. If o is zero, nothing is added, and value
// can be anything.
func encodeAnswer(w io.Writer, value any, o outcome.Outcome) error {
	if o.State == "" {
		return escape.EncodeJSON(w, value)
	}
	object, objectErr := escape.MarshalJSON(value, "", "  ")
	property, propertyErr := escape.MarshalJSON(o, "  ", "  ")
	if err := errors.Join(objectErr, propertyErr); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "%s,\n  \"outcome\": %s\n}\n", bytes.TrimSuffix(object, []byte("\n}")), property)
	return err
}
