package report

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// addFullFindings adds the findings of the given problems with all their details, followed by the
// suppressed findings. A finding that is an effect of several problems is added only once.
func (p *ProblemList) addFullFindings(problems []ListedProblem, suppressed []*lint.Finding) {
	findings := slices.Clone(suppressed)
	for _, problem := range problems {
		findings = append(findings, problem.Findings()...)
	}
	var lines map[text.Position]text.Line
	if !p.IsComment {
		lines = SourceLines(findings)
	}
	if p.listedFindings == nil {
		p.listedFindings = make(map[string]bool)
	}
	for _, problem := range problems {
		if problem.Letter != "" {
			state := wording.If(problem.Causes == nil, ": "+problem.Title)
			p.AddParagraph(page.Bold.Span("Problem "+problem.Letter), state)
		}
		for _, f := range problem.Findings() {
			if !p.listedFindings[f.Fingerprint] {
				p.addFinding(f, lines)
			}
			p.listedFindings[f.Fingerprint] = true
		}
	}
	for _, f := range suppressed {
		p.addFinding(f, lines)
	}
}

// SourceLines resolves the positions of findings and returns the source line at each. Positions in
// unreadable sources are absent from the result.
func SourceLines(findings []*lint.Finding) map[text.Position]text.Line {
	lines, _ := analyze.ResolvePositions(analyze.FindingPositions(findings...))
	return lines
}

// FormatPos formats a position as file:line:column. On line 1 it returns only the file, because
// much JSON is a single long line whose columns help no reader.
func FormatPos(at *text.Position) string {
	if at.Line > 1 {
		return at.String()
	}
	return at.File.String()
}

// addExcerpt adds the source line of a finding, with a caret under its position. The argument
// gutter is the width of the column for the line number.
func addExcerpt(p *page.Page, f *lint.Finding, line text.Line, gutter int) {
	text, caret := CutExcerpt(line)
	if strings.Trim(text, "[]{}, ") == "" { // a line with only brackets is not worth showing
		return
	}
	bar := page.Faint.Span("|")
	mark := "^"
	if f.Subject.Node != nil {
		mark += " " + f.Subject.Node.String()
	}
	p.AddIndented(gutter+1, bar)
	p.AddLine(page.Faint.Span(fmt.Sprintf("%*d", gutter, line.Pos.Line)), " ", bar, " ", text).NoWrap = true
	p.AddIndented(gutter+1, bar, page.PadRight("", caret+1), page.SeverityStyles[f.Severity].Span(mark)).NoWrap = true
}

// addFinding adds f with all its details. For the steps of f that are in the numbered plan, it
// prints only their numbers. It prints the other steps in full.
func (p *ProblemList) addFinding(f *lint.Finding, lines map[text.Position]text.Line) {
	p.AddBlankLine()
	p.AddHeading(3, page.SeverityStyles[f.Severity].Span(f.Severity.String()+"["+f.Rule+"]"),
		page.Faint.Span(wording.If(f.Suppressed != nil, " (suppressed)")), ": ", page.Bold.Span(f.Title))
	gutter := max(len(fmt.Sprint(lines[f.Pos].Pos.Line)), 3)
	if f.Pos.File != "" {
		p.AddIndented(gutter-1, page.Faint.TerminalSpan("--> "), page.Faint.Span(p.formatPos(&f.Pos))).NoWrap = true
		addExcerpt(p.Page, f, lines[f.Pos], gutter)
	}
	label := func(name string) page.RichText {
		return page.Join(page.Faint.TerminalSpan("="), page.Plain.TerminalSpan(" "), name)
	}
	const width = len("= caused by")
	entity := f.Entity()
	// several findings share the entity, or it was redacted
	if f.Fingerprint != f.Rule+"@"+entity {
		entity = f.Fingerprint
	}
	p.AddItem(gutter+1, width, label("entity"), entity)
	for _, detail := range detailsWithoutSteps(f, p.describeEvidence) {
		p.AddItem(gutter+1, width, label(detail[0]), detail[1])
	}
	if steps := NamePlanSteps(f.Steps); steps != "" {
		p.AddItem(gutter+1, width, label("fix"), steps, " of the remediation")
	}
	if own := unnumbered(f.Steps); len(own) > 0 {
		p.AddItem(gutter+1, 0, label("remediation")).NoWrap = true
		p.AddBlock(page.Block{Kind: page.PlanBlock, Indent: gutter + 3, Plan: page.NewPlan(own, nil)})
	}
}

// NamePlanSteps returns a phrase such as "steps 1 and 3" for those of steps that are in the numbered
// plan, or "" if none is.
func NamePlanSteps(steps []actions.Step) string {
	var numbers []uint32
	for _, step := range steps {
		if step.Number > 0 {
			numbers = append(numbers, uint32(step.Number))
		}
	}
	if len(numbers) == 0 {
		return ""
	}
	slices.Sort(numbers)
	return wording.NounWithIDs("step", slices.Compact(numbers))
}

// describeEvidence formats e with its position. Evidence with a nodeset takes the form "loglet 0_8
// [N1, N4 (removed)] at FILE:LINE:COLUMN", like the rows that addRow prints.
func (p *ProblemList) describeEvidence(e lint.Evidence) string {
	position := p.formatPos(&e.Pos)
	if e.Nodeset == nil {
		return wording.JoinNonEmpty(": ", position, DescribeEvidence(e, page.HardSpace))
	}
	row := NodesetName(e) + " " + StyledNodeset(e.Nodeset, page.HardSpace).String() +
		wording.If(position != "", " at "+position)
	return wording.JoinNonEmpty(": ", row, e.Message)
}

// formatSuppression returns a description such as "by configuration: being drained (storage team,
// until 2027-01-31)".
func formatSuppression(s *lint.Suppression) string {
	terms := wording.JoinNonEmpty(", ", s.Owner, wording.If(s.Expires != "", "until "+s.Expires))
	return "by " + string(s.By) + ": " + s.Reason + wording.Parenthesize(terms)
}

// MaxRangeLinesShown limits the lines that list the affected segments, logs or partitions in the
// details of a finding.
const MaxRangeLinesShown = 12

// FindingDetails returns the non-empty details of a finding as (label, text) pairs, in display
// order.
func FindingDetails(f *lint.Finding) [][2]string {
	list := detailsWithoutSteps(f, func(e lint.Evidence) string {
		return wording.JoinNonEmpty(": ", FormatPos(&e.Pos), DescribeEvidence(e, " "))
	})
	for _, step := range actions.WithOneSetup(f.Steps) {
		for _, line := range step.LabelledLines() {
			list = append(list, [2]string{"fix", line})
		}
	}
	return list
}

// detailsWithoutSteps returns the details of a finding as (label, text) pairs, like FindingDetails,
// but leaves out the remediation steps. It calls the function describe to format each item of
// evidence.
func detailsWithoutSteps(f *lint.Finding, describe func(lint.Evidence) string) (list [][2]string) {
	add := func(name, text string) {
		if text != "" {
			list = append(list, [2]string{name, text})
		}
	}
	if f.Suppressed != nil {
		add("reason", formatSuppression(f.Suppressed))
	}
	if f.Affected.Len() > 1 {
		lines := f.Affected.Lines()
		shown := page.CountShown(len(lines), MaxRangeLinesShown)
		for _, line := range lines[:shown] {
			add("affects", line)
		}
		if more := len(lines) - shown; more > 0 {
			add("affects", "… and "+wording.Count(more, "more line")+". The formats line and json list everything.")
		}
	}
	add("observed", f.Observed)
	add("expected", f.Expected)
	for _, e := range f.Evidence {
		if e.Nodeset != nil || e.Message != f.Observed || f.Affected.Len() > 1 {
			add("evidence", describe(e))
		}
	}
	add("why", f.Why)
	add("caused by", strings.Join(f.CausedBy, ", "))
	return list
}

// The maximum widths of a source excerpt, in terminal columns: of the whole excerpt, and of the
// part from the caret to the end. They are chosen to fit a terminal of 100 columns.
const (
	excerptWidth           = 93
	excerptWidthAfterCaret = 30
)

// CutExcerpt returns a printable excerpt of a source line: it sanitizes the line, and truncates it
// around line.Pos. caret is the display column of that position in the excerpt, counted from 0.
func CutExcerpt(line text.Line) (text string, caret int) {
	printable := func(part []byte) string { return escape.Sanitize(strings.ReplaceAll(string(part), "\t", " ")) }
	at := min(max(line.Pos.Column-line.StartColumn, 0), int64(len(line.Text)))
	left, right := printable(line.Text[:at]), strings.TrimRight(printable(line.Text[at:]), " ")
	right = page.TerminalWidths.Truncate(right, excerptWidthAfterCaret, " …")
	if line.StartColumn <= 1 {
		left = strings.TrimLeft(left, " ")
	}
	if room := excerptWidth - page.DisplayWidth(right); page.DisplayWidth(left) > room {
		left = page.TerminalWidths.TruncatePrefix(left, room-2, "")
		// start at a word boundary if one is near
		if i := strings.IndexAny(left[:len(left)/3], ", "); i >= 0 {
			left = strings.TrimLeft(left[i+1:], " ")
		}
		left = "… " + left
	}
	// The two halves were sanitized separately, but together they could form a workflow command, which
	// a CI runner would execute.
	if escape.HasWorkflowCommand(left + right) {
		return "", 0
	}
	return left + right, page.DisplayWidth(left)
}

// EffectLines returns one line for each rule among the effects of a problem, such as
// "log-not-writable: log 0 and log 1 cannot be written".
func EffectLines(problem *analyze.Problem) (lines []string) {
	for _, effects := range problem.Effects {
		lines = append(lines, effects.Findings[0].Rule+": "+effects.Title)
	}
	return lines
}

// DescribeEvidence formats e as text, such as "log 0, segment 2: nodeset [N1, N4 (removed)]". The
// argument space is the separator between a member and its state, such as " " or page.HardSpace.
func DescribeEvidence(e lint.Evidence, space string) string {
	nodeset := ""
	if e.Nodeset != nil {
		nodeset = "nodeset " + StyledNodeset(e.Nodeset, space).String()
	}
	subject := wording.If(e.IsExample(), e.Subject.DisplayName())
	return wording.JoinNonEmpty(": ", subject, wording.JoinNonEmpty("; ", nodeset, e.Message))
}

// FindingParagraph returns f as one paragraph of text. It consists of the title, the first nodeset
// in the evidence, f.Observed and f.Why, separated by semicolons. Empty parts are left out.
func FindingParagraph(f *lint.Finding) string {
	example := ""
	if HasNodeset(f) {
		example = DescribeEvidence(lint.Evidence{Subject: f.Evidence[0].Subject, Nodeset: f.Evidence[0].Nodeset}, " ")
	}
	return wording.JoinNonEmpty("; ", f.Title, example, f.Observed, f.Why)
}

// HasNodeset reports whether the first example of f has a nodeset.
func HasNodeset(f *lint.Finding) bool { return len(f.Evidence) > 0 && f.Evidence[0].Nodeset != nil }
