package format

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

// Finding prints one finding in full, behind an empty line. One without a location has no excerpt.
func (t Text) Finding(w io.Writer, f *rules.Finding) error {
	return write(t, w, f, func(p *page, f *rules.Finding) {
		lines, _ := analyze.Locate(positionsOf(f)) // there is no excerpt of what cannot be read
		p.finding(f, lines)
	})
}

func positionsOf(f *rules.Finding) []*snapshots.Position {
	list := []*snapshots.Position{&f.At}
	for i := range f.Related {
		list = append(list, &f.Related[i].At)
	}
	return list
}

// placeText prints a location as compilers do: source:line:column. Much JSON is one long line: nobody counts its columns.
func placeText(at *snapshots.Position) string {
	if at.Line > 1 {
		return fmt.Sprintf("%s:%d:%d", at.File, at.Line, at.Column)
	}
	return at.File.String()
}

func (p *page) excerpt(line snapshots.Line, colour style, mark string) {
	text, caret := excerpt(line)
	if strings.Trim(text, "[]{}, ") == "" { // a lone bracket shows nothing
		return
	}
	gutter := gutterOf(line.At.Line)
	bar := p.Palette.paint(faint, "|")
	p.line(gutter, " ", bar)
	p.line(p.Palette.paint(faint, fmt.Sprintf("%*d", len(gutter), line.At.Line)), " ", bar, " ", text)
	p.line(gutter, " ", bar, " ", strings.Repeat(" ", caret), p.Palette.paint(colour, strings.TrimRight("^ "+mark, " ")))
}

// gutterOf is the room for the number of a line.
func gutterOf(line int64) string { return strings.Repeat(" ", max(len(fmt.Sprint(line)), 3)) }

func (p *page) finding(f *rules.Finding, lines map[snapshots.Position]snapshots.Line) {
	p.line("")
	p.line(p.headline(f), ": ", p.Palette.paint(bold, f.Title))
	gutter := gutterOf(lines[f.At].At.Line)
	if f.At.File != "" {
		p.line(gutter[1:], p.Palette.paint(faint, "--> "+placeText(&f.At)))
		node := ""
		if f.Subject.Node != nil {
			node = f.Subject.Node.String()
		}
		p.excerpt(lines[f.At], severityStyles[f.Severity], node)
	}
	mark := gutter + " " + p.Palette.paint(faint, "=") + " "
	_, entity, _ := strings.Cut(f.Fingerprint, "@")
	p.wrapped(mark+"entity    ", entity)
	fix := mark + "fix       "
	for _, detail := range details(f) {
		name, text := detail[0], detail[1]
		switch name {
		case "fix": // not wrapped: it is there to be copied
			p.line(fix, p.Palette.paint(bold, text))
			fix = gutter + strings.Repeat(" ", 13)
			continue
		case "nodeset":
			text = strings.ReplaceAll(text, " (", hardSpace+"(")
		}
		p.wrapped(mark+fmt.Sprintf("%-10s", name), text)
	}
}

// headline is "warning[nodeset-removed-node]", with a mark if the finding is suppressed.
func (p *page) headline(f *rules.Finding) string {
	text := p.Palette.paint(severityStyles[f.Severity], f.Severity.String()+"["+f.Rule+"]")
	if f.Suppressed != nil {
		text += p.Palette.paint(faint, " (suppressed)")
	}
	return text
}

// suppression is "by configuration: being drained (storage team, until 2027-01-31)".
func suppression(s *rules.Suppression) string {
	var more []string
	if s.Owner != "" {
		more = append(more, s.Owner)
	}
	if s.Expires != "" {
		more = append(more, "until "+s.Expires)
	}
	return strings.TrimSuffix("by "+string(s.By)+": "+s.Reason+" ("+strings.Join(more, ", ")+")", " ()")
}

// details are what a finding says below its title, each with its name.
func details(f *rules.Finding) (list [][2]string) {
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
		text := related.Message
		if related.At.File != "" {
			text = placeText(&related.At) + ": " + text
		}
		add("related", text)
	}
	add("why", f.Why)
	add("caused by", strings.Join(f.CausedBy, ", "))
	for _, step := range condition.Lines(f.Steps, "# ") {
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
func excerpt(line snapshots.Line) (text string, caret int) {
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
func byRule(findings []*rules.Finding) (groups [][]*rules.Finding) {
	place := make(map[string]int)
	for _, f := range findings {
		i, known := place[f.Rule]
		if !known {
			i, groups = len(groups), append(groups, nil)
			place[f.Rule] = i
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
func together(findings []*rules.Finding) string {
	first := findings[0]
	numbered := func(f *rules.Finding) bool { return f.Subject.Log != nil || f.Subject.Partition != nil }
	switch {
	case len(findings) == 1:
		return first.Title
	case first.Together != "" && !slices.ContainsFunc(findings, func(f *rules.Finding) bool { return f.Together != first.Together }):
		return wording.Sentence(entities(findings)) + " " + first.Together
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
func entities(findings []*rules.Finding) string {
	var logs []cluster.LogID
	var partitions []cluster.PartitionID
	var others, parts []string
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
	if len(logs) > 0 {
		parts = append(parts, wording.Numbered("log", slices.Sorted(slices.Values(logs))))
	}
	if len(partitions) > 0 {
		parts = append(parts, wording.Numbered("partition", slices.Sorted(slices.Values(partitions))))
	}
	if len(others) > 0 {
		parts = append(parts, wording.And(slices.Compact(others)))
	}
	return strings.Join(parts, "; ")
}
