package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text"
)

// Finding formats one finding with all its details, after a blank line. The source excerpt is
// omitted if the finding has no position.
func Finding(f *lint.Finding) Answer {
	return newAnswer(f, func(p *page, f *lint.Finding) { p.addFullFindings([]*lint.Finding{f}) })
}

// addFullFindings adds each distinct finding with all its details.
func (p *page) addFullFindings(findings []*lint.Finding) {
	var lines map[text.Position]text.Line
	if !p.isComment {
		lines = sourceLines(findings)
	}
	printed := make(map[*lint.Finding]bool)
	for _, f := range findings {
		if !printed[f] {
			p.addFinding(f, lines)
		}
		printed[f] = true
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
	// a finding read from a golden file has only part of its subject
	if f.Fingerprint != f.Rule+"@"+entity {
		entity = f.Fingerprint
	}
	shown := *f
	shown.Nodeset, shown.Steps = bindLabels(f.Nodeset), nil
	for _, detail := range append([][2]string{{"entity", entity}}, findingDetails(&shown)...) {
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
// order.
func findingDetails(f *lint.Finding) (list [][2]string) {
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
		if len(f.Examples) > 0 {
			add("example", f.Examples[0].Title)
		}
	}
	add("nodeset", f.Nodeset)
	add("observed", f.Observed)
	add("expected", f.Expected)
	for _, related := range f.Related {
		add("related", textIf(related.Pos.File != "", formatPos(&related.Pos)+": ")+related.Message)
	}
	for _, o := range f.Examples[min(len(f.Examples), 1):] {
		add("also", joinNonEmpty(": ", formatPos(&o.Pos), o.Title+"; "+cmp.Or(textIf(o.Nodeset != "", "nodeset "+o.Nodeset), o.Observed)))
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
	printable := func(part []byte) string { return Sanitize(strings.ReplaceAll(string(part), "\t", " ")) }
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
	if hasWorkflowCommand(left + right) {
		return "", 0
	}
	return left + right, displayWidth(left)
}

const maxFindingsPerGroup = 3

// groupByRule groups findings by rule, in the order of each rule's first finding.
func groupByRule(findings []*lint.Finding) [][]*lint.Finding {
	return groupFindings(findings, func(f *lint.Finding) string { return f.Rule })
}

// groupFindings groups the findings with the same key, in order of their first occurrence.
func groupFindings(findings []*lint.Finding, key func(*lint.Finding) string) (groups [][]*lint.Finding) {
	index := make(map[string]int)
	for _, f := range findings {
		i, seen := index[key(f)]
		if !seen {
			i, index[key(f)], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	return groups
}

// effectLines returns one line for each rule among the effects of a problem, such as
// "log-not-writable: log 0 and log 1 cannot be written".
func effectLines(problem *analyze.Problem) (lines []string) {
	for _, effects := range groupByRule(problem.Effects) {
		lines = append(lines, effects[0].Rule+": "+combinedTitle(effects))
	}
	return lines
}

// combinedTitle returns one title for a non-empty list of findings of one rule: a plural sentence
// ("N3 and N5 are dead"), a few titles joined, or the first title and a count.
func combinedTitle(findings []*lint.Finding) string {
	first, groups := findings[0], groupFindings(findings, func(f *lint.Finding) string { return f.PluralPhrase })
	numbered := func(f *lint.Finding) bool { return !elementsOf(f).IsZero() }
	switch {
	case len(findings) == 1:
		return first.Title
	case first.PluralPhrase != "" && len(groups) == 1:
		return wording.Capitalize(formatSubjects(findings)) + " " + first.PluralPhrase
	case numbered(first) && len(groups) > 1 && len(groups) <= maxFindingsPerGroup:
		titles := make([]string, len(groups))
		for i, group := range groups {
			titles[i] = combinedTitle(group)
		}
		return strings.Join(titles, ". ")
	case len(findings) > maxFindingsPerGroup || slices.ContainsFunc(findings, numbered):
		others := slices.DeleteFunc(slices.Clone(findings[1:]), func(f *lint.Finding) bool {
			return numbered(f) && formatSubjects([]*lint.Finding{f}) == formatSubjects(findings[:1])
		})
		if len(others) == 0 {
			return first.Title + " (and " + wording.Count(len(findings)-1, "similar finding") + ")"
		}
		return first.Title + ". Also affected: " + formatSubjects(others)
	}
	var titles []string
	for _, f := range findings {
		titles = append(titles, f.Title)
	}
	return strings.Join(slices.Compact(titles), ". ")
}

// elementsOf returns the segments, logs or partitions that the finding f is about: its active set,
// or its subject. The result is empty for a finding about anything else.
func elementsOf(f *lint.Finding) lint.Set {
	if unit, element := f.Subject.Element(); unit != "" {
		element.Severity = f.Severity
		return lint.NewSet(unit, element)
	}
	return f.Active()
}

// examplesOf returns a copy of the examples of f, or f itself if it has no set.
func examplesOf(f *lint.Finding) []lint.Occurrence {
	if f.Affected.IsZero() {
		return []lint.Occurrence{f.AsOccurrence()}
	}
	return slices.Clone(f.Examples)
}

// formatSubjects lists the subjects of findings compactly: "logs 0-2 and 7", "partition 3" or "N4
// (restate-3) and N5".
func formatSubjects(findings []*lint.Finding) string {
	sets := make(map[lint.Unit][]lint.Set)
	var parts, others []string
	for _, f := range findings {
		if set := elementsOf(f); !set.IsZero() {
			sets[set.Unit] = append(sets[set.Unit], set)
		} else {
			others = append(others, f.Subject.DisplayName())
		}
	}
	for _, unit := range []lint.Unit{lint.SegmentUnit, lint.LogUnit, lint.PartitionUnit} {
		parts = append(parts, lint.Union(sets[unit]...).String())
	}
	return joinNonEmpty("; ", append(parts, textIf(len(others) > 0, wording.JoinAnd(slices.Compact(others))))...)
}
