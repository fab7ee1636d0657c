package format

import (
	"cmp"
	"io"
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots/wording"
)

var textFormat = Format{
	Name:  "text",
	Usage: "for people",
	print: paged(asText, false),
	Answer: func(w io.Writer, options Options, a Answer) error {
		_, err := io.WriteString(w, options.Text.Of(a))
		return err
	},
}

var markdownFormat = Format{
	Name:  "markdown",
	Usage: "a page for an incident or a pull request",
	print: paged(asMarkdown, true),
	Answer: func(w io.Writer, options Options, a Answer) (err error) {
		if !a.noNews {
			_, err = w.Write(asMarkdown(a.page(options.Text)))
		}
		return err
	},
}

// A pagePrinter prints the report on a single capture at once. Several are sorted first: the worst are on top.
type pagePrinter struct {
	Text
	w     io.Writer
	write func(*page) []byte
	// comment is true for a page that is posted somewhere. It has a headline, says what else is on standard error, and is short unless All is set.
	comment bool
	entries []entry
}

func paged(write func(*page) []byte, comment bool) func(io.Writer, Options) Printer {
	return func(w io.Writer, options Options) Printer {
		p := &pagePrinter{Text: options.Text, w: w, write: write, comment: comment}
		return Printer{p.result, p.end}
	}
}

const (
	commentSize     = 50_000 // bytes; GitHub takes comments of 65,536 characters
	commentCaptures = 100
)

// An entry is the line on one of several captures, and the report on it if something is wrong.
type entry struct {
	Tally
	badness       int
	verdict, line string
	report        []byte
}

func (p *pagePrinter) result(r *analyze.Result) error {
	page := &page{Text: p.Text, comment: p.comment}
	if p.Named || p.comment {
		page.blank()
	}
	if p.Named {
		page.heading(2, bold.ornament("== "), bold.of(r.Name.String()), bold.ornament(" =="))
	}
	page.result(r)
	if !p.Named && !p.comment {
		_, err := p.w.Write(p.write(page))
		return err
	}
	e := entry{badness: badness(r.Condition), verdict: verdict(r.Condition), line: r.Name.String() + ": " + r.Condition.Headline.String()}
	e.Add(r)
	if !p.Named || p.All || e.badness > 0 || len(p.problems(r)) > 0 || e.Crashed > 0 {
		e.report = p.write(page)
	}
	p.entries = append(p.entries, e)
	return nil
}

// end tells a terminal nothing of failures, nor of entries that do nothing: they are on standard error already. A configuration that hides
// problems must be named where they are missed.
func (p *pagePrinter) end(total *Tally) error {
	slices.SortStableFunc(p.entries, func(a, b entry) int {
		return -cmp.Or(cmp.Compare(a.badness, b.badness), cmp.Compare(a.Error, b.Error), cmp.Compare(a.Warning, b.Warning))
	})
	out, foot := p.write(p.head(total)), &page{Text: p.Text}
	for i, e := range p.entries {
		if p.comment && !p.All && i > 0 && len(e.report) > 0 && len(out)+len(e.report) > commentSize {
			foot.title("This page has no room for " + wording.Count(len(p.entries)-i, "capture") + " more")
			break
		}
		out = append(out, e.report...)
	}
	if p.Named && len(p.entries) > 0 {
		foot.paragraph(wording.Count(total.Captures, "capture"), ": ", total.found(p.Show), " · ", total.outcomes())
	}
	var remarks []string
	for _, remark := range total.Remarks {
		if p.comment {
			remarks = append(remarks, remark.String())
		} else if remark.Kind == analyze.Brought {
			foot.say(remark.String())
		}
	}
	foot.list("Of the configuration", p.capped(remarks, gapsShown))
	_, err := p.w.Write(append(out, p.write(foot)...))
	return err
}

// head is what stands before the reports: the headline of a comment, and a line for each of several captures.
func (p *pagePrinter) head(total *Tally) *page {
	head := &page{Text: p.Text}
	if p.comment {
		found := total.found(p.Show)
		if total.Captures == 0 {
			found = phrase("nothing could be checked")
		}
		head.heading(1, "restate-lint: ", found)
	}
	width := 0
	for _, e := range p.entries {
		width = max(width, len(e.verdict)+1)
	}
	for i, e := range p.entries {
		if p.comment && !p.All && i == commentCaptures {
			head.bullet(0, "… and ", wording.Thousands(len(p.entries)-i), " more")
			break
		} else if p.Named {
			head.item(0, width, badnessStyles[e.badness].of(e.verdict), e.line).cut = true
		}
	}
	if p.comment {
		var failures []string
		for _, f := range total.Failures {
			failures = append(failures, f.Capture.String()+": "+f.Reason)
		}
		head.list("Not checked at all", p.capped(failures, gapsShown))
	}
	return head
}
