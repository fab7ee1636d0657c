package format

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/wording"
)

// Text is how reports and answers are printed for people. The zero value prints every finding, grouped and without colours.
type Text struct {
	Palette Palette
	// Show is the mildest severity of which findings are printed; milder ones are only counted.
	Show lint.Severity
	// All prints every finding in full and every row of a table. Otherwise the first few are there.
	All bool
	// ShowSuppressed prints the suppressed findings as well, behind the others; they are only counted otherwise.
	ShowSuppressed bool
	// Complete names everything that was not checked, also for a healthy cluster.
	Complete bool
	// Named is for several captures: a line on each comes first, and each report has a name.
	Named bool
	// Width is that of the terminal; 0 where there is none.
	Width int
}

// A page is what people read, as a list of blocks. An answer builds it once; asText, asMarkdown and the template "blocks" write it.
// Its texts are clean. Each writer escapes them for its own readers.
type page struct {
	Text
	blocks []*block
	open   *block             // the item that further blocks may belong to
	plan   []remediation.Step // what to do, if it is on the page
	// comment is true for a report that is posted somewhere. It has no excerpts of the capture, and a bounded number of problems.
	comment bool
}

// A kind says which fields of a block count.
type kind string

const (
	blankBlock     kind = "blank"     // an empty line on a terminal
	headingBlock   kind = "heading"   // Level and Words
	paragraphBlock kind = "paragraph" // Words, perhaps behind a Name
	itemBlock      kind = "item"      // the same in a list
	tableBlock     kind = "table"     // Head and Rows
	factsBlock     kind = "facts"     // Facts
	stepsBlock     kind = "steps"     // Steps
	eventsBlock    kind = "events"    // Events of a Timeline
)

// A block is one part of a page.
type block struct {
	Kind        kind
	Name, Words words
	// Main is true for the answer itself, and Under for what belongs to the item before it.
	Main, Under bool
	Level       int
	Head        []string
	Rows        [][]string
	Facts       []fact
	Steps       []remediation.Step
	Numbered    bool
	Timeline    *timeline.Timeline
	Events      []timeline.Event

	// On a terminal the block is indented, and its name takes width columns.
	indent, width int
	// Words that do not fit there go on below, unless they stay whole or are cut.
	whole, cut bool
}

// number is "1. " for the first step, if steps are numbered.
func (b *block) number(i int) string { return when(b.Numbered, fmt.Sprintf("%d. ", i+1)) }

// A fact is what one part of a cluster can do.
type fact struct {
	Name, State, Detail string
	// Worst is the worst state of what it is about.
	Worst health.State
}

func (p *page) add(b block) *block {
	b.Under = p.open != nil && b.indent > p.open.indent
	if !b.Under {
		p.open = nil
	}
	if p.open == nil && b.Kind == itemBlock {
		p.open = &b
	}
	p.blocks = append(p.blocks, &b)
	return &b
}

func (p *page) blank() { p.add(block{Kind: blankBlock}) }

// heading adds one of a level: 1 for a page, 2 for a capture or a rule, 3 for a part.
func (p *page) heading(level int, parts ...any) *block {
	return p.add(block{Kind: headingBlock, Level: level, Words: phrase(parts...)})
}

// title starts a part. What follows the title on its line does not stand out.
func (p *page) title(title string, more ...any) *block {
	p.blank()
	return p.heading(3, bold.of(title), phrase(more...))
}

func (p *page) say(parts ...any) *block { return p.below(0, parts...) }

// paragraph says something behind an empty line.
func (p *page) paragraph(parts ...any) *block {
	p.blank()
	return p.say(parts...)
}

// below adds a paragraph that is indented. It belongs to the item before it, if that is indented less.
func (p *page) below(indent int, parts ...any) *block {
	return p.add(block{Kind: paragraphBlock, indent: indent, Words: phrase(parts...)})
}

// labelled adds a paragraph that goes on below its words, not below its label.
func (p *page) labelled(indent int, label any, parts ...any) *block {
	return p.add(block{Kind: paragraphBlock, indent: indent, Name: phrase(label), Words: phrase(parts...)})
}

func (p *page) item(indent, width int, name any, parts ...any) *block {
	return p.add(block{Kind: itemBlock, indent: indent, width: width, Name: phrase(name), Words: phrase(parts...)})
}

func (p *page) bullet(indent int, parts ...any) { p.item(indent, 0, plain.ornament("-"), parts...) }

// list adds a part that is a list. An empty one is left out.
func (p *page) list(title string, items []string, more ...any) {
	if len(items) > 0 {
		p.title(title, more...)
	}
	for _, item := range items {
		p.bullet(2, item)
	}
}

// fact adds a text behind its name, which takes so many columns. An empty one is left out.
func (p *page) fact(width int, name, text string) {
	if text != "" {
		p.item(2, width, name, text)
	}
}

// steps adds a part on what to do. An empty one is left out.
func (p *page) steps(title string, steps []remediation.Step) {
	if len(steps) > 0 {
		p.title(title)
		p.add(block{Kind: stepsBlock, indent: 2, Steps: steps, Numbered: true})
	}
}

// pairs adds a part with things, and what there is to say of each. An empty one is left out. Only a terminal breaks its lines.
func (p *page) pairs(title string, rows [][2]string) {
	width := 0
	for _, row := range rows {
		width = max(width, columns(row[0])+1)
	}
	if len(rows) > 0 {
		p.title(title)
	}
	for _, row := range rows {
		p.item(2, width, row[0], row[1]).whole = p.Width == 0
	}
}

// gist is the answer itself in plain text. A page that is only a list has none.
func (p *page) gist() (lines []string) {
	for _, b := range p.blocks {
		if b.Main {
			lines = append(lines, strings.TrimSpace(phrase(b.Name, " ", b.Words).String()))
		}
	}
	return lines
}

// capped cuts a list, and says so in its last place.
func (t Text) capped(list []string, most int) []string {
	if len(list) <= most || t.All {
		return list
	}
	return append(slices.Clone(list[:most]), fmt.Sprintf("… and %s more", wording.Thousands(len(list)-most)))
}

const rowsShown = 40

// cells are values as a table has them. A pointer stands for what it points to, and is empty where that is not known.
func cells(values ...any) []string {
	row := make([]string, len(values))
	for i, value := range values {
		switch v := reflect.Indirect(reflect.ValueOf(value)); {
		case v.Kind() == reflect.Bool:
			row[i] = map[bool]string{true: "yes", false: "no"}[v.Bool()]
		case v.IsValid():
			row[i] = fmt.Sprint(v.Interface())
		}
	}
	return row
}

// table adds a row for each item below names. Empty columns are left out, and rows beyond rowsShown are counted, with a hint.
func table[T any](p *page, names []string, items []T, row func(*T) []string, hint string) {
	shown := items
	if !p.All {
		shown = items[:min(len(items), rowsShown)]
	}
	rows := [][]string{names}
	for i := range shown {
		rows = append(rows, row(&shown[i]))
	}
	for k := len(names) - 1; k >= 0; k-- {
		empty := !slices.ContainsFunc(rows[1:], func(row []string) bool { return row[k] != "" })
		for i := range rows {
			if empty {
				rows[i] = slices.Delete(slices.Clone(rows[i]), k, k+1)
			} else {
				rows[i][k] = cmp.Or(rows[i][k], "-")
			}
		}
	}
	p.add(block{Kind: tableBlock, Head: rows[0], Rows: rows[1:]})
	if len(shown) < len(items) {
		p.below(2, "… and ", wording.Thousands(len(items)-len(shown)), " more: ", hint)
	}
}
