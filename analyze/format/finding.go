package format

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// Finding is one finding in full, behind an empty line. One without a location has no excerpt.
func Finding(f *lint.Finding) Answer {
	return answer(f, func(p *page, f *lint.Finding) { p.inFull([]*lint.Finding{f}) })
}

// inFull prints each finding once, with all that it says.
func (p *page) inFull(findings []*lint.Finding) {
	var lines map[text.Position]text.Line
	if !p.comment {
		lines = linesOf(findings)
	}
	told := make(map[*lint.Finding]bool)
	for _, f := range findings {
		if !told[f] {
			p.finding(f, lines)
		}
		told[f] = true
	}
}

// linesOf finds the places of findings in their sources, and returns their lines. What cannot be read has none.
func linesOf(findings []*lint.Finding) map[text.Position]text.Line {
	lines, _ := analyze.Locate(analyze.Places(findings...))
	return lines
}

// placeText prints a location as compilers do: source:line:column. Much JSON is one long line: nobody counts its columns.
func placeText(at *text.Position) string {
	if at.Line > 1 {
		return fmt.Sprintf("%s:%d:%d", at.File, at.Line, at.Column)
	}
	return at.File.String()
}

// excerpt shows the line of a finding beside a gutter of some width, which has its number.
func (p *page) excerpt(f *lint.Finding, line text.Line, gutter int) {
	text, caret := excerpt(line)
	if strings.Trim(text, "[]{}, ") == "" { // a lone bracket shows nothing
		return
	}
	bar, mark := faint.of("|"), "^"
	if f.Subject.Node != nil {
		mark += " " + f.Subject.Node.String()
	}
	p.below(gutter+1, bar)
	p.say(faint.of(fmt.Sprintf("%*d", gutter, line.At.Line)), " ", bar, " ", text).whole = true
	p.below(gutter+1, bar, padded("", caret+1), severityStyles[f.Severity].of(mark)).whole = true
}

func (p *page) finding(f *lint.Finding, lines map[text.Position]text.Line) {
	p.blank()
	p.heading(3, severityStyles[f.Severity].of(f.Severity.String()+"["+f.Rule+"]"), faint.of(when(f.Suppressed != nil, " (suppressed)")), ": ", bold.of(f.Title))
	gutter := max(len(fmt.Sprint(lines[f.At].At.Line)), 3)
	if f.At.File != "" {
		p.below(gutter-1, faint.ornament("--> "), faint.of(placeText(&f.At))).whole = true
		p.excerpt(f, lines[f.At], gutter)
	}
	named := func(name string) words { return phrase(faint.ornament("="), plain.ornament(" "), name) }
	const width = len("= caused by")
	entity := f.Subject.Entity()
	if f.Fingerprint != f.Rule+"@"+entity { // a golden keeps only a part of the subject
		entity = f.Fingerprint
	}
	shown := *f
	shown.Nodeset, shown.Steps = labelsKept(f.Nodeset), nil
	for _, detail := range append([][2]string{{"entity", entity}}, details(&shown)...) {
		p.item(gutter+1, width, named(detail[0]), detail[1])
	}
	name := named("fix")
	for _, line := range remediation.FormatSteps(f.Steps, "# ") {
		p.item(gutter+1, width, name, boldCode.of(line)).whole = true // it is there to be copied
		name = phrase(" ")
	}
}

// suppression is "by configuration: being drained (storage team, until 2027-01-31)".
func suppression(s *lint.Suppression) string {
	return "by " + string(s.By) + ": " + s.Reason + bracketed(listed(", ", s.Owner, when(s.Expires != "", "until "+s.Expires)))
}

// details are what a finding says below its title, each with its name.
func details(f *lint.Finding) (list [][2]string) {
	add := func(name, text string) {
		if text != "" {
			list = append(list, [2]string{name, text})
		}
	}
	if f.Suppressed != nil {
		add("reason", suppression(f.Suppressed))
	}
	add("nodeset", f.Nodeset)
	add("observed", f.Observed)
	add("expected", f.Expected)
	for _, related := range f.Related {
		add("related", when(related.At.File != "", placeText(&related.At)+": ")+related.Message)
	}
	add("why", f.Why)
	add("caused by", strings.Join(f.CausedBy, ", "))
	for _, step := range remediation.FormatSteps(f.Steps, "# ") {
		add("fix", step)
	}
	return list
}

// How many columns of a source line are shown, in all and from its position on. It fits a terminal of 100 columns.
const (
	excerptWidth  = 93
	excerptBehind = 30
)

// excerpt cuts a source line around its position. The caret belongs under the returned column, from 0, of the text.
func excerpt(line text.Line) (text string, caret int) {
	printable := func(part []byte) string { return Clean(strings.ReplaceAll(string(part), "\t", " ")) }
	at := min(max(line.At.Column-line.Start, 0), int64(len(line.Text)))
	left, right := printable(line.Text[:at]), strings.TrimRight(printable(line.Text[at:]), " ")
	right = terminal.Truncate(right, excerptBehind, " …")
	if line.Start <= 1 {
		left = strings.TrimLeft(left, " ")
	}
	if room := excerptWidth - columns(right); columns(left) > room {
		left = terminal.TruncatePrefix(left, room-2, "")
		if i := strings.IndexAny(left[:len(left)/3], ", "); i >= 0 { // start with a word if there is one close by
			left = strings.TrimLeft(left[i+1:], " ")
		}
		left = "… " + left
	}
	if isCommand(left + right) { // each half is harmless
		return "", 0
	}
	return left + right, columns(left)
}

const shownOfGroup = 3

// byRule puts the findings of each rule together, in the order in which the rules come first.
func byRule(findings []*lint.Finding) (groups [][]*lint.Finding) {
	for _, f := range findings {
		i := slices.IndexFunc(groups, func(group []*lint.Finding) bool { return group[0].Rule == f.Rule })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	return groups
}

// consequences says what a problem causes, each rule in a line: "log-not-writable: log 0 and log 1 cannot be written".
func consequences(problem *analyze.Problem) (lines []string) {
	for _, effects := range byRule(problem.Effects) {
		lines = append(lines, effects[0].Rule+": "+together(effects))
	}
	return lines
}

// together is one title for findings of a rule, "N3 and N5 are dead", or the titles of a few, or the first of many.
func together(findings []*lint.Finding) string {
	first := findings[0]
	numbered := func(f *lint.Finding) bool { return f.Subject.Log != nil || f.Subject.Partition != nil }
	switch {
	case len(findings) == 1:
		return first.Title
	case first.PluralPhrase != "" && !slices.ContainsFunc(findings, func(f *lint.Finding) bool { return f.PluralPhrase != first.PluralPhrase }):
		return wording.Sentence(entities(findings)) + " " + first.PluralPhrase
	case len(findings) > shownOfGroup || slices.ContainsFunc(findings, numbered):
		return first.Title + ", and " + wording.Thousands(len(findings)-1) + " more: " + entities(findings[1:])
	}
	var titles []string
	for _, f := range findings {
		titles = append(titles, f.Title)
	}
	return strings.Join(titles, ". ")
}

// entities says shortly what findings are about: "logs 0-2, 7", "partition 3", "N4 (restate-3) and N5".
func entities(findings []*lint.Finding) string {
	var logs []cluster.LogID
	var partitions []cluster.PartitionID
	var others []string
	for _, f := range findings {
		switch s := &f.Subject; {
		case s.Log != nil:
			logs = append(logs, *s.Log)
		case s.Partition != nil:
			partitions = append(partitions, *s.Partition)
		default:
			others = append(others, s.Name())
		}
	}
	slices.Sort(logs)
	slices.Sort(partitions)
	return listed("; ", wording.Numbered("log", logs), wording.Numbered("partition", partitions), when(len(others) > 0, wording.And(slices.Compact(others))))
}
