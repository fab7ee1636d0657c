package format

import (
	"fmt"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// Finding formats one finding with all its details, after a blank line. The source excerpt is
// omitted if the finding has no position.
func Finding(f *lint.Finding) PrintableAnswer {
	return newAnswer(f, func(p *page, f *lint.Finding) { p.addFullFindings([]*lint.Finding{f}) })
}

// addFullFindings adds each distinct finding with all its details.
func (p *page) addFullFindings(findings []*lint.Finding) {
	var lines map[text.Position]text.Line
	if !p.isComment {
		lines = sourceLines(findings)
	}
	printed := make(map[[2]string]bool)
	for _, f := range findings {
		key := [2]string{f.Fingerprint, f.Title} // the suppressed part of a finding has another title
		if !printed[key] {
			p.addFinding(f, lines)
		}
		printed[key] = true
	}
}

// sourceLines resolves the positions of findings and returns the source line at each. Positions in
// unreadable sources are absent from the result.
func sourceLines(findings []*lint.Finding) map[text.Position]text.Line {
	lines, _ := analyze.ResolvePositions(analyze.FindingPositions(findings...))
	return lines
}

// formatPos formats a position as file:line:column. On line 1 it returns only the file, because
// much JSON is a single long line whose columns help no reader.
func formatPos(at *text.Position) string {
	if at.Line > 1 {
		return fmt.Sprintf("%s:%d:%d", at.File, at.Line, at.Column)
	}
	return at.File.String()
}

// addExcerpt adds the source line of a finding with a caret under its position. gutter is the width
// of the line number column.
func (p *page) addExcerpt(f *lint.Finding, line text.Line, gutter int) {
	text, caret := cutExcerpt(line)
	if strings.Trim(text, "[]{}, ") == "" { // a line with only brackets is not worth showing
		return
	}
	bar, mark := faintStyle.span("|"), "^"
	if f.Subject.Node != nil {
		mark += " " + f.Subject.Node.String()
	}
	p.addIndented(gutter+1, bar)
	p.addLine(faintStyle.span(fmt.Sprintf("%*d", gutter, line.Pos.Line)), " ", bar, " ", text).noWrap = true
	p.addIndented(gutter+1, bar, padRight("", caret+1), severityStyles[f.Severity].span(mark)).noWrap = true
}

func (p *page) addFinding(f *lint.Finding, lines map[text.Position]text.Line) {
	p.addBlankLine()
	p.addHeading(3, severityStyles[f.Severity].span(f.Severity.String()+"["+f.Rule+"]"),
		faintStyle.span(textIf(f.Suppressed != nil, " (suppressed)")), ": ", boldStyle.span(f.Title))
	gutter := max(len(fmt.Sprint(lines[f.Pos].Pos.Line)), 3)
	if f.Pos.File != "" {
		p.addIndented(gutter-1, faintStyle.terminalSpan("--> "), faintStyle.span(formatPos(&f.Pos))).noWrap = true
		p.addExcerpt(f, lines[f.Pos], gutter)
	}
	label := func(name string) richText {
		return joinSpans(faintStyle.terminalSpan("="), plainStyle.terminalSpan(" "), name)
	}
	const width = len("= caused by")
	entity := f.Entity()
	// several findings share the entity, or it was redacted
	if f.Fingerprint != f.Rule+"@"+entity {
		entity = f.Fingerprint
	}
	shown := *f
	shown.Steps = nil
	for _, detail := range append([][2]string{{"entity", entity}}, findingDetails(&shown, hardSpace)...) {
		p.addItem(gutter+1, width, label(detail[0]), detail[1])
	}
	if len(f.Steps) > 0 {
		p.addItem(gutter+1, 0, label("remediation")).noWrap = true
		p.addBlock(block{Kind: stepsBlock, indent: gutter + 3, Steps: f.Steps, Numbered: true, isPart: true})
	}
}

// formatSuppression returns a description such as "by configuration: being drained (storage team,
// until 2027-01-31)".
func formatSuppression(s *lint.Suppression) string {
	return "by " + string(s.By) + ": " + s.Reason + parenthesize(joinNonEmpty(", ", s.Owner, textIf(s.Expires != "", "until "+s.Expires)))
}

// maxRangeLinesShown limits the lines of ranges among the details of a finding.
const maxRangeLinesShown = 12

// findingDetails returns the non-empty details of a finding as (label, text) pairs, in display
// order. space separates a nodeset member from its state.
func findingDetails(f *lint.Finding, space string) (list [][2]string) {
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
		for _, line := range lines[:min(len(lines), maxRangeLinesShown)] {
			add("affects", line)
		}
		if more := len(lines) - maxRangeLinesShown; more > 0 {
			add("affects", "… and "+wording.Count(more, "more line")+". The formats line and json list everything.")
		}
	}
	add("observed", f.Observed)
	add("expected", f.Expected)
	for _, e := range f.Evidence {
		if e.Nodeset != nil || e.Message != f.Observed || f.Affected.Len() > 1 {
			add("evidence", joinNonEmpty(": ", formatPos(&e.Pos), describeEvidence(e, space)))
		}
	}
	add("why", f.Why)
	add("caused by", strings.Join(f.CausedBy, ", "))
	for _, step := range f.Steps {
		for _, line := range step.LabelledLines() {
			add("fix", line)
		}
	}
	return list
}

// Widths of a source excerpt in terminal columns: in total, and from the caret to the end. They fit
// a terminal of 100 columns.
const (
	excerptWidth           = 93
	excerptWidthAfterCaret = 30
)

// cutExcerpt sanitizes a source line and truncates it around its position. caret is the zero-based
// display column of that position in text.
func cutExcerpt(line text.Line) (text string, caret int) {
	printable := func(part []byte) string { return escape.Sanitize(strings.ReplaceAll(string(part), "\t", " ")) }
	at := min(max(line.Pos.Column-line.StartColumn, 0), int64(len(line.Text)))
	left, right := printable(line.Text[:at]), strings.TrimRight(printable(line.Text[at:]), " ")
	right = terminalWidths.Truncate(right, excerptWidthAfterCaret, " …")
	if line.StartColumn <= 1 {
		left = strings.TrimLeft(left, " ")
	}
	if room := excerptWidth - displayWidth(right); displayWidth(left) > room {
		left = terminalWidths.TruncatePrefix(left, room-2, "")
		// start at a word boundary if one is near
		if i := strings.IndexAny(left[:len(left)/3], ", "); i >= 0 {
			left = strings.TrimLeft(left[i+1:], " ")
		}
		left = "… " + left
	}
	// the halves were sanitized separately, but form a workflow command together
	if escape.HasWorkflowCommand(left + right) {
		return "", 0
	}
	return left + right, displayWidth(left)
}

// effectLines returns one line for each rule among the effects of a problem, such as
// "log-not-writable: log 0 and log 1 cannot be written".
func effectLines(problem *analyze.Problem) (lines []string) {
	for _, effects := range problem.Effects {
		lines = append(lines, effects.Findings[0].Rule+": "+effects.Title)
	}
	return lines
}

// describeEvidence returns e in words, such as "log 0, segment 2: nodeset [N1, N4 (removed)]". space
// separates a member from its state.
func describeEvidence(e lint.Evidence, space string) string {
	nodeset := ""
	if e.Nodeset != nil {
		nodeset = "nodeset " + styledNodeset(e.Nodeset, space).String()
	}
	return joinNonEmpty(": ", textIf(e.IsExample(), e.Subject.DisplayName()), joinNonEmpty("; ", nodeset, e.Message))
}

// findingParagraph joins the title of f, its first nodeset, the observed value and the explanation.
func findingParagraph(f *lint.Finding) string {
	example := ""
	if hasNodeset(f) {
		example = describeEvidence(lint.Evidence{Subject: f.Evidence[0].Subject, Nodeset: f.Evidence[0].Nodeset}, " ")
	}
	return joinNonEmpty("; ", f.Title, example, f.Observed, f.Why)
}

// hasNodeset reports whether the first example of f has a nodeset.
func hasNodeset(f *lint.Finding) bool { return len(f.Evidence) > 0 && f.Evidence[0].Nodeset != nil }
