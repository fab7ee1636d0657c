package format

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// asMarkdown writes a page in GitHub's dialect of Markdown.
func asMarkdown(p *page) []byte {
	var out bytes.Buffer
	inList := false
	for i, b := range p.blocks {
		if b.Kind == blankBlock || b.Kind == eventsBlock && len(b.Events) == 0 {
			continue
		}
		item := b.Kind == itemBlock || b.Under
		if i > 0 && (!item || !inList) {
			out.WriteByte('\n')
		}
		inList = item
		for _, line := range markdownBlock(b) {
			if b.Under && line != "" {
				line = "  " + line
			}
			out.WriteString(strings.ReplaceAll(line, hardSpace, " ") + "\n")
		}
	}
	return out.Bytes()
}

func markdownBlock(b *block) (lines []string) {
	switch b.Kind {
	case headingBlock:
		return []string{strings.Repeat("#", b.Level) + " " + markdownWords(b.Words, "")}
	case tableBlock:
		return markdownTable(b.Head, b.Rows)
	case factsBlock:
		var rows [][]string
		for _, f := range b.Facts {
			rows = append(rows, []string{f.Name, f.State, f.Detail})
		}
		return markdownTable([]string{"", "", ""}, rows)
	case stepsBlock:
		for i, step := range b.Steps {
			lines = append(lines, markdownStep(cmp.Or(b.number(i), "- "), step.Text())...)
		}
		return lines
	case eventsBlock:
		var rows [][]string
		for _, e := range b.Events {
			rows = append(rows, []string{b.Timeline.Clock(e.Time), e.Title, e.Effect})
		}
		return markdownTable([]string{b.Timeline.From.UTC().Format("2 January 2006, UTC"), "", ""}, rows)
	}
	if b.Kind == paragraphBlock && !b.Under {
		return []string{markdownWords(phrase(b.Name, " ", b.Words), "**")}
	} else if item := markdownWords(phrase(bold.of(b.Name.String()), " ", b.Words), "**"); item != "" {
		return []string{"- " + item}
	}
	return nil // a dash alone would make a heading of the line above
}

// markdownWords are words on one line. Those that stand out are put between marks.
func markdownWords(w words, mark string) (line string) {
	for _, s := range w.Bare() {
		core := strings.TrimSpace(s.Text)
		shown := markdown(core)
		switch {
		case core == "", s.Style == plain, s.Style == faint:
		case s.Style == code, s.Style == boldCode:
			shown = markdownCode(core)
		case s.Style == authored:
			shown = core
		default:
			shown = mark + shown + mark
		}
		line += strings.Replace(s.Text, core, shown, 1) // with the spaces around it
	}
	return strings.TrimSpace(line)
}

func markdownTable(head []string, rows [][]string) (lines []string) {
	for _, cells := range append([][]string{head}, rows...) {
		line := "|"
		for _, cell := range cells {
			line += " " + markdown(cell) + " |"
		}
		lines = append(lines, line)
	}
	return slices.Insert(lines, 1, strings.Repeat("|---", len(head))+"|")
}

// markdownStep is an item with a paragraph for each part of a step. A danger stands before the command.
func markdownStep(mark string, step remediation.StepText) (lines []string) {
	add := func(text string, part ...string) {
		if strings.TrimSpace(text) == "" {
			return
		}
		if len(lines) > 0 {
			lines = append(lines, "")
		}
		for _, line := range part {
			lines, mark = append(lines, mark+line), strings.Repeat(" ", len(mark))
		}
	}
	add(step.Do, markdown(wording.Sentence(step.Do)))
	add(step.Warning, "**Danger:** "+markdown(step.Warning))
	add(step.Command, fenced(step.Command)...)
	add(step.Verification, "→ "+markdown(step.Verification))
	return lines
}

// fenced is a command as a block of code, which it cannot end.
func fenced(command string) []string {
	fence := "```"
	for strings.Contains(command, fence) {
		fence += "`"
	}
	return []string{fence + "sh", command, fence}
}

// markdownSpecial finds what means something in Markdown: mentions of persons and issues, what makes a list or a heading at
// the start of a line, links, and markup. An underscore within a word, as in nodes_config, does not.
var markdownSpecial = text.LazyRegexp("[@#!]*@[@#!]*|[#!]+[0-9]|^(?:[-+=]|[0-9]+[.)]|[#!]+)|://|(?i:www)\\.|[0-9A-Za-z]_[0-9A-Za-z]|[\\\\`*_\\[\\]<>|~$&]")

// markdown is a text of one line that shows itself in Markdown and does nothing else, in a paragraph, a list and a cell of a
// table: no markup, no HTML, no link, and no mention of a person or an issue.
func markdown(text string) string {
	return markdownSpecial().ReplaceAllStringFunc(strings.TrimSpace(text), func(found string) string {
		last := len(found) - 1
		switch {
		case strings.Contains(found, "@"):
			return "`" + found + "`" // what stands in code mentions nobody
		case last > 0 && strings.ContainsAny(found[:1], "#!") && found[last] <= '9' && found[last] >= '0':
			return "`" + found[:last] + "`" + found[last:]
		case strings.Contains(found, "_") && last > 0:
			return found
		case found == "://":
			return `\` + found
		}
		return found[:last] + `\` + found[last:]
	})
}

// markdownCode is a text as code within a line or a cell of a table.
func markdownCode(text string) string {
	if strings.TrimSpace(text) == "" || strings.ContainsAny(text, "`|\\") {
		return markdown(text) // what stands in code cannot be escaped
	}
	return "`" + text + "`"
}
