package format

import (
	"bytes"
	"cmp"
	"io"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/wording"
)

var textFormat = Format{
	Name:        "text",
	Usage:       "for people",
	makePrinter: newPagePrinter(page.RenderText, false),
	WriteAnswer: func(w io.Writer, options Options, a page.Answer) error {
		_, err := io.WriteString(w, options.Text.Render(a))
		return err
	},
}

var markdownFormat = Format{
	Name:        "markdown",
	Usage:       "a page for an incident or a pull request",
	makePrinter: newPagePrinter(page.RenderMarkdown, true),
	WriteAnswer: func(w io.Writer, options Options, a page.Answer) (err error) {
		if !a.SkipComment || !a.Outcome.IsComplete() {
			_, err = w.Write(page.RenderMarkdown(a.ToPage(options.Text)))
		}
		return err
	},
}

// A pagePrinter prints reports as text or Markdown. The terminal report on a single capture is
// written immediately. Other reports are buffered and sorted with the least healthy cluster first.
type pagePrinter struct {
	page.Options
	w      io.Writer
	render func(*page.Page) []byte
	// isComment is set for output that will be posted, for example on a pull request. It gets a
	// headline, includes the failures and remarks that otherwise go to standard error, and is
	// limited in size unless ShowAll is set.
	isComment        bool
	isStandardOutput bool
	entries          []captureEntry
}

func newPagePrinter(write func(*page.Page) []byte, comment bool) func(io.Writer, Options) Printer {
	return func(w io.Writer, options Options) Printer {
		p := &pagePrinter{Options: options.Text, w: w, render: write, isComment: comment, isStandardOutput: options.IsStandardOutput}
		return Printer{p.printResult, p.finish}
	}
}

const (
	maxCommentBytes    = 50_000 // GitHub limits a comment to 65,536 characters
	maxCommentCaptures = 100
	screenLines        = 24 // the height of a standard terminal
)

// A captureEntry holds the summary line of one capture and its rendered report. report is nil for a
// healthy capture among several.
type captureEntry struct {
	report.Tally
	name       string
	verdict    diagnosis.Verdict
	statusRank int
	report     []byte
}

func (p *pagePrinter) printResult(r *diagnosis.Result) error {
	content := &page.Page{Options: p.Options, IsComment: p.isComment}
	if p.MultipleCaptures || p.isComment {
		content.AddBlankLine()
	}
	if p.MultipleCaptures {
		content.AddHeading(2, page.Bold.TerminalSpan("== "), page.Bold.Span(r.Name.String()), page.Bold.TerminalSpan(" =="))
	}
	diagnosis.AddResult(content, r)
	report.AddMissingMetadata(content, r.Coverage)
	if !p.MultipleCaptures && !p.isComment {
		if p.Width > 0 && bytes.Count(p.render(content), []byte("\n")) > screenLines {
			// the first verdict has scrolled out of view
			content.AddParagraph(diagnosis.StyledVerdict(r.Verdict))
		}
		_, err := p.w.Write(p.render(content))
		return err
	}
	e := captureEntry{name: r.Name.String(), verdict: r.Verdict, statusRank: diagnosis.StatusRank(r.Health)}
	e.Add(&r.Result)
	if !p.MultipleCaptures || p.ShowAll || e.verdict.Severity > 0 || len(report.VisibleProblems(p.Options, &r.Result)) > 0 || e.Crashed > 0 {
		e.report = p.render(content)
	}
	p.entries = append(p.entries, e)
	return nil
}

// finish writes the buffered reports and the totals. Terminal output omits unused
// configuration entries, which are already on standard error. It does name a configuration that
// hides problems, so that the reader knows why they are absent.
func (p *pagePrinter) finish(total *report.Tally) error {
	slices.SortStableFunc(p.entries, func(a, b captureEntry) int {
		return -cmp.Or(cmp.Compare(a.verdict.Severity, b.verdict.Severity), cmp.Compare(a.statusRank, b.statusRank),
			cmp.Compare(a.Error, b.Error), cmp.Compare(a.Warning, b.Warning))
	})
	out, foot := p.render(p.headerPage(total)), &page.Page{Options: p.Options}
	for i, e := range p.entries {
		if p.isComment && !p.ShowAll && i > 0 && len(e.report) > 0 && len(out)+len(e.report) > maxCommentBytes {
			foot.AddSection(wording.Count(len(p.entries)-i, "more capture") + " omitted for length")
			break
		}
		out = append(out, e.report...)
	}
	if p.MultipleCaptures && len(p.entries) > 0 {
		foot.AddParagraph(wording.Count(total.Captures, "capture"), ": ", total.FormatFindings(p.MinSeverity), " · ",
			total.FormatOutcomes())
	}
	// Standard error has the failures too, and says it all if nothing else was checked.
	isRedundant := p.isStandardOutput && total.Captures == 0
	if !p.isComment && !isRedundant {
		for _, f := range total.Failures {
			foot.AddLine(page.Red.Span("NOT CHECKED"), ": ", f.Capture.String(), ": ", f.Reason).NoWrap = true
		}
	}
	var remarks []string
	for _, remark := range total.Remarks {
		if p.isComment {
			remarks = append(remarks, remark.String())
		} else if remark.Kind == analyze.BundledWithCapture {
			foot.AddLine(remark.String())
		}
	}
	foot.AddListSection("Configuration notices", p.TruncateList(remarks, report.MaxGapsShown))
	_, err := p.w.Write(append(out, p.render(foot)...))
	return err
}

// headerPage returns the content that precedes the reports: the headline of a comment, and a
// summary line for each of several captures.
func (p *pagePrinter) headerPage(total *report.Tally) *page.Page {
	head := &page.Page{Options: p.Options}
	if p.isComment {
		found := total.FormatFindings(p.MinSeverity)
		if total.Captures == 0 {
			found = page.Join("nothing could be checked")
		}
		head.AddHeading(1, "restate-lint: ", found)
	}
	width := 0
	for _, e := range p.entries {
		width = max(width, len(e.verdict.Label)+1)
	}
	for i, e := range p.entries {
		if p.isComment && !p.ShowAll && i == maxCommentCaptures {
			head.AddBullet(0, "… and ", wording.GroupDigits(len(p.entries)-i), " more")
			break
		} else if p.MultipleCaptures {
			summary := e.name + ": " + e.verdict.Explanation
			head.AddItem(0, width, diagnosis.VerdictStyles[e.verdict.Severity].Span(e.verdict.Label), summary).Truncate = true
		}
	}
	if p.isComment {
		var failures []string
		for _, f := range total.Failures {
			failures = append(failures, f.Capture.String()+": "+f.Reason)
		}
		head.AddListSection("Captures that could not be checked", p.TruncateList(failures, report.MaxGapsShown))
	}
	return head
}
