package commands

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/dated"
)

// newProblems collects the errors and warnings of the reports that have no golden file yet, so that
// each is printed once, however many captures have it. It keeps only text, and no report.
type newProblems struct {
	style   page.Options
	entries []*newProblem
	// byTitle joins the equal problems of a fleet. bySeries joins those of a dated series, in which
	// the numbers in a title change.
	byTitle, bySeries map[problemKey]*newProblem
	captures          int // all that were added, with or without a golden file
}

// A problemKey identifies the findings of a problem within a scope: a title, or a series.
type problemKey struct{ findings, scope string }

// A newProblem is a problem as printed for the first of the captures that have it.
type newProblem struct {
	severity lint.Severity
	text     string
	captures []string
}

// collectNewProblems returns the problems of those comparisons that are new reports.
func collectNewProblems(style page.Options, comparisons ...*golden.Comparison) *newProblems {
	problems := &newProblems{
		style: style, byTitle: make(map[problemKey]*newProblem), bySeries: make(map[problemKey]*newProblem),
	}
	for _, comparison := range comparisons {
		problems.add(comparison)
	}
	return problems
}

// add collects the unsuppressed errors and warnings of c, and its prohibition, if it is a new report.
func (n *newProblems) add(c *golden.Comparison) {
	n.captures++
	if c.Difference == nil || !c.IsNewReport {
		return
	}
	isActive := func(r statediff.Record) bool { return !r.Suppressed }
	findings, _ := statediff.SplitRecords(lists.Filter(c.FindingsOfKind(statediff.FindingNew), isActive))
	for _, problem := range analyze.GroupProblems(findings) {
		if problem.Severity < lint.Warning {
			continue
		}
		fingerprints := lists.Map(problem.Findings(), func(f *lint.Finding) string { return f.Fingerprint })
		identity := fmt.Sprint(problem.Severity, fingerprints)
		if entry := n.record(c.Capture, identity, problem.Title); entry.text == "" {
			entry.severity, entry.text = problem.Severity, n.render(problem, c.Dir)
		}
	}
	if c.Prohibition != "" && len(n.entries) > 0 { // without a severity, its entry follows the problems
		meanwhile := page.Answer{BuildPage: func(p *page.Page) { report.AddMeanwhileParagraph(p, c.Prohibition) }}
		n.record(c.Capture, c.Prohibition, "").text = n.style.Render(meanwhile)
	}
}

// record adds the named capture to the entry for a problem, and returns that entry. A new entry has
// no text yet.
func (n *newProblems) record(capture, identity, title string) *newProblem {
	inSeries, inFleet := problemKey{identity, capture}, problemKey{identity, title}
	if name, isDated := dated.Parse(capture); isDated {
		inSeries.scope = name.Series
	}
	if n.bySeries[inSeries] == nil {
		if n.byTitle[inFleet] == nil {
			n.byTitle[inFleet] = new(newProblem)
			n.entries = append(n.entries, n.byTitle[inFleet])
		}
		n.bySeries[inSeries] = n.byTitle[inFleet]
	}
	entry := n.bySeries[inSeries]
	entry.captures = append(entry.captures, displayName(capture))
	return entry
}

// render returns problem as a difference prints it. dir is as in statediff.Difference.
func (n *newProblems) render(problem *analyze.Problem, dir string) string {
	return n.style.Render(page.NewAnswer(problem, func(p *page.Page, problem *analyze.Problem) {
		list := &report.ProblemList{Page: p, OmitsSteps: true, CaptureDir: dir}
		list.AddProblems([]*analyze.Problem{problem}, nil)
	}))
}

// findingsHeading introduces the problems of new reports that have not been accepted.
const findingsHeading = "Findings without a golden file"

// acceptedHeading introduces the problems of new reports that were written.
const acceptedHeading = "Once accepted, these findings do not fail golden check:"

// withoutProhibitions returns a copy of n that prints only the problems.
func (n *newProblems) withoutProhibitions() *newProblems {
	problems := *n
	problems.entries = lists.Filter(n.entries, func(entry *newProblem) bool { return entry.severity >= lint.Warning })
	return &problems
}

// formatAccepted is like format, for reports that were written. It adds where to find the repair.
func (n *newProblems) formatAccepted() string {
	pointer := page.Answer{BuildPage: func(p *page.Page) { p.AddParagraph(report.PlanPointer) }}
	section := n.format(acceptedHeading)
	return wording.If(section != "", section+n.style.Render(pointer))
}

// format returns a section with the errors and then the warnings, or "" if there are none.
func (n *newProblems) format(heading string) string {
	if len(n.entries) == 0 {
		return ""
	}
	addCaptures := func(p *page.Page, names *[]string) {
		shown := p.TruncateList(*names, statediff.MaxNamesShown)
		p.AddIndented(report.ProblemIndent, "in ", strings.Join(shown, ", "))
	}
	var text strings.Builder
	text.WriteString(formatParagraph(n.style, heading))
	bySeverity := func(a, b *newProblem) int { return int(b.severity) - int(a.severity) }
	for _, entry := range slices.SortedStableFunc(slices.Values(n.entries), bySeverity) {
		text.WriteString(entry.text)
		if n.captures > 1 {
			text.WriteString(n.style.Render(page.NewAnswer(&entry.captures, addCaptures)))
		}
	}
	return text.String()
}
