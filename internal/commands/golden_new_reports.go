package commands

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/golden/checkreport"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/dated"
)

// newProblems collects the errors and warnings of the captures that have no golden file yet. A
// problem that occurs in several captures is then printed only once. newProblems keeps only the
// text to print, not the reports.
type newProblems struct {
	style   page.Options
	entries []*newProblem
	// byTitle and bySeries index the entries, so that equal problems share one entry. byTitle matches
	// the problems of different clusters by their titles. bySeries matches those within a dated
	// series, where the numbers in a title may change from one capture to the next.
	byTitle, bySeries map[problemKey]*newProblem
	captures          int // the number of calls of add, with or without a golden file
}

// A problemKey identifies an entry of newProblems. The field findings is a hash of the severity of the
// problem and the fingerprints of its findings, which can be many. In newProblems.byTitle, the field
// scope is the problem's title. In newProblems.bySeries, it is the name of the capture, with any date
// replaced by a placeholder (see dated.Name.Series).
type problemKey struct {
	findings [sha256.Size]byte
	scope    string
}

// A newProblem is one problem with the names of all captures that have it. Its text is rendered for
// the first of these captures.
type newProblem struct {
	severity lint.Severity
	text     string
	captures []string
}

// collectNewProblems returns an empty collection, whose text will have the given style.
func collectNewProblems(style page.Options) *newProblems {
	return &newProblems{
		style: style, byTitle: make(map[problemKey]*newProblem), bySeries: make(map[problemKey]*newProblem),
	}
}

// add collects the unsuppressed errors, warnings and possible losses of data of the capture in c,
// along with its "Meanwhile:" text, which tells the operator what not to do. If the capture already
// has a golden file, add only increments n.captures.
func (n *newProblems) add(c *checkreport.Entry) {
	n.captures++
	if c.Difference == nil || !c.IsNewReport {
		return
	}
	isActive := func(r statediff.Record) bool { return !r.Suppressed }
	mayBeDataLoss := func(f *lint.Finding) bool { return f.MayBeDataLoss }
	findings, _ := statediff.SplitRecords(lists.Filter(c.FindingsOfKind(statediff.FindingNew), isActive))
	for _, problem := range analyze.GroupProblems(findings) {
		if problem.Severity < lint.Warning && !slices.ContainsFunc(problem.Findings(), mayBeDataLoss) {
			continue
		}
		fingerprints := lists.Map(problem.Findings(), func(f *lint.Finding) string { return f.Fingerprint })
		identity := fmt.Sprint(problem.Severity, fingerprints)
		if entry := n.record(c.Capture, identity, problem.Title); entry.text == "" {
			entry.severity, entry.text = problem.Severity, n.render(problem, c.Dir)
		}
	}
	if c.Repair+c.Prohibition != "" && len(n.entries) > 0 { // this entry has no severity, so it sorts last
		meanwhile := page.Answer{BuildPage: func(p *page.Page) { report.AddRepairParagraph(p, c.Repair, c.Prohibition) }}
		n.record(c.Capture, c.Repair+c.Prohibition, "").text = n.style.Render(meanwhile)
	}
}

// record adds the named capture to the entry for the problem with the given identity and title, and
// returns that entry. It creates the entry if necessary, and the caller must then set its text.
func (n *newProblems) record(capture, identity, title string) *newProblem {
	hash := sha256.Sum256([]byte(identity))
	inSeries, inFleet := problemKey{hash, capture}, problemKey{hash, title}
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

// render formats a problem in the way that it appears in a list of differences, without the steps
// of its repair. dir is the capture's directory, which precedes the file positions.
func (n *newProblems) render(problem *analyze.Problem, dir string) string {
	return n.style.Render(page.NewAnswer(problem, func(p *page.Page, problem *analyze.Problem) {
		list := &report.ProblemList{Page: p, OmitsSteps: true, CaptureDir: dir}
		list.AddProblems([]*analyze.Problem{problem}, nil)
	}))
}

// findingsHeading is the heading above the problems of captures that have no golden file yet.
const findingsHeading = "Findings without a golden file"

// acceptedHeading introduces the problems of new reports that were written.
const acceptedHeading = "Once accepted, these findings do not fail golden check:"

// withoutProhibitions returns a copy of n that prints only the problems.
func (n *newProblems) withoutProhibitions() *newProblems {
	problems := *n
	problems.entries = lists.Filter(n.entries, func(entry *newProblem) bool { return entry.severity >= lint.Warning })
	return &problems
}

// formatAccepted returns the section that lists the problems recorded in newly written golden
// files, followed by a sentence on how to get the steps of the repair. It returns "" if there are
// no problems.
func (n *newProblems) formatAccepted() string {
	pointer := page.Answer{BuildPage: func(p *page.Page) { p.AddParagraph(report.PlanPointer(p)) }}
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
