package docs

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

// lineWidth is the column at which prose wraps. The documentation of the rules uses the same width.
const lineWidth = 80

var (
	listItemPattern = text.LazyRegexp(`^ *([*-]|\d+\.) `)
	linkPattern     = text.LazyRegexp(`!?\[([^\]]+)\]\(([^) ]+)\)`)
	// codeOrEmphasisPattern matches the asterisks that mark emphasis. It also matches a whole code
	// span, as group 1, so that a replacement can keep the asterisks within code.
	codeOrEmphasisPattern = text.LazyRegexp("(`[^`]+`)|\\*+")
)

// AddTo adds the topic to p. The Markdown format prints the topic unchanged. The text format wraps
// its prose, turns tables into lists, and replaces each link with the command, path or URL of its
// target. Code blocks are never wrapped, so that their commands can be pasted.
func (t Topic) AddTo(p *page.Page) {
	out := printer{topic: t, Page: &page.Page{Options: p.Options}}
	out.Width = lineWidth
	for lines := strings.Split(strings.TrimSpace(t.Markdown), "\n"); len(lines) > 0; {
		lines = lines[out.addBlock(lines):]
	}
	p.AddLine(
		page.Plain.TerminalSpan(strings.TrimSpace(string(page.RenderText(out.Page)))),
		page.Span{Text: t.Markdown, Style: page.RawMarkdown, MarkupOnly: true},
	).NoWrap = true
}

// A printer lays out a topic for a terminal. It supports only the Markdown that the manual uses.
type printer struct {
	*page.Page
	topic Topic
}

// addBlock adds the first Markdown block of the given lines, such as a heading, a table or a
// paragraph. It returns the number of lines that it consumed.
func (p printer) addBlock(lines []string) (count int) {
	// until returns the first line and those that follow it. It stops before the next line for which
	// isEnd is true.
	until := func(isEnd func(string) bool) []string {
		if i := slices.IndexFunc(lines[1:], isEnd); i >= 0 {
			return lines[:i+1]
		}
		return lines
	}
	switch level, title := parseHeading(lines[0]); {
	case lines[0] == "":
		p.AddBlankLine()
		return 1
	case level > 0:
		p.addHeading(level, p.plain(title))
		return 1
	case isFence(lines[0]):
		block := until(isFence)
		for _, line := range block[1:] {
			p.AddIndented(2, line).NoWrap = true
		}
		return min(len(block)+1, len(lines))
	case isTableRow(lines[0]):
		block := until(func(line string) bool { return !isTableRow(line) })
		p.addTable(block)
		return len(block)
	}
	block := until(func(line string) bool { return line == "" || isFence(line) || listItemPattern().MatchString(line) })
	p.addProse(block)
	return len(block)
}

func (p printer) addHeading(level int, title string) {
	underline := "-"
	if level <= 2 {
		underline = "="
	}
	p.AddHeading(level, page.Bold.Span(title))
	p.AddLine(strings.Repeat(underline, page.DisplayWidth(title)))
}

// addProse adds a paragraph or a list item.
func (p printer) addProse(lines []string) {
	indent := len(lines[0]) - len(strings.TrimLeft(lines[0], " "))
	prose := strings.Join(lists.Map(lines, strings.TrimSpace), " ")
	if !listItemPattern().MatchString(prose) {
		p.AddIndented(indent, p.plain(prose))
		return
	}
	mark, item, _ := strings.Cut(prose, " ")
	p.AddLabelled(indent, strings.Replace(mark, "*", "-", 1), p.plain(item))
}

func isTableRow(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "|") }

// addTable adds a Markdown table as a list. The first cell of each row becomes an item, and each
// other cell follows on an indented line, labelled with the header of its column.
func (p printer) addTable(lines []string) {
	header := p.cells(lines[0])
	for _, line := range lines[min(2, len(lines)):] {
		for i, cell := range p.cells(line) {
			switch {
			case i == 0:
				p.AddBullet(0, cell)
			case cell == "":
			case i < len(header) && header[i] != "":
				p.AddIndented(4, header[i], ": ", cell)
			default:
				p.AddIndented(4, cell)
			}
		}
	}
}

func (p printer) cells(row string) []string {
	// Hide escaped bars as line breaks, which cannot otherwise occur in a row.
	row = strings.ReplaceAll(strings.TrimSpace(row), `\|`, "\n")
	return lists.Map(strings.Split(strings.Trim(row, "|"), "|"), func(cell string) string {
		return p.plain(strings.TrimSpace(strings.ReplaceAll(cell, "\n", "|")))
	})
}

// plain converts Markdown prose to plain text. It removes the marks of emphasis, and replaces each
// link by the result of describeLink.
func (p printer) plain(prose string) string {
	prose = codeOrEmphasisPattern().ReplaceAllString(prose, "$1")
	return linkPattern().ReplaceAllStringFunc(prose, func(link string) string {
		match := linkPattern().FindStringSubmatch(link)
		return p.topic.describeLink(match[1], match[2])
	})
}

// describeLink returns the plain text for a Markdown link in t. That is the label, followed in
// parentheses by a way to reach the target: its URL, the explain command that prints it, or else
// its path in the repository. A link to a section of t itself refers to that section's heading.
func (t Topic) describeLink(label, target string) string {
	if strings.Contains(target, "://") {
		return fmt.Sprintf("%s (%s)", label, target)
	}
	relative, anchor, _ := strings.Cut(target, "#")
	file := t.file
	if relative != "" {
		file = path.Join(path.Dir(t.file), relative)
	}
	if _, err := fs.Stat(files, file); err != nil {
		return fmt.Sprintf("%s (%s)", label, path.Join("docs", file))
	}
	name := path.Join(pageName(file), anchor)
	for _, section := range append(t.Sections(), t) {
		switch {
		case section.Name != name:
		case strings.EqualFold(label, section.Title):
			return `"` + label + `"`
		default:
			return fmt.Sprintf("%s (see %q)", label, section.Title)
		}
	}
	return fmt.Sprintf("%s (`restate-lint explain %s`)", label, name)
}
