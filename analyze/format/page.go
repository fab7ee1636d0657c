package format

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
)

// TextOptions control the human-readable formats. The zero value prints findings of every severity,
// grouped by problem and without colours.
type TextOptions struct {
	Palette Palette
	// MinSeverity is the lowest severity to print. Less severe findings are only counted.
	MinSeverity lint.Severity
	// ShowAll prints every finding in full and disables the truncation of tables and lists.
	ShowAll bool
	// ShowSuppressed prints suppressed findings after the others. Otherwise they are only counted.
	ShowSuppressed bool
	// ShowAllMissingDocuments names every missing document, including the optional ones that are
	// normally not mentioned for a healthy cluster.
	ShowAllMissingDocuments bool
	// MultipleCaptures starts the output with a summary line for each capture, and puts the name of
	// its capture above each report.
	MultipleCaptures bool
	// Width is the terminal width in columns, or 0 if the output is not a terminal.
	Width int
}

// A page is human-readable output as a format-independent list of blocks. renderText,
// renderMarkdown and the HTML template "blocks" render it. Its strings are already sanitized; each
// renderer adds the escaping of its own syntax.
type page struct {
	TextOptions
	blocks []*block
	// the list item under which further indented blocks are nested, or nil
	openItem *block
	// isComment is set for a report that will be posted, for example on a pull request. Such a page
	// has no source excerpts and at most maxCommentProblems problems.
	isComment bool
}

// A blockKind determines how a block is rendered and which of its fields are used.
type blockKind string

const (
	blankBlock     blockKind = "blank"     // an empty line, in terminal output only
	headingBlock   blockKind = "heading"   // uses Level and Body
	paragraphBlock blockKind = "paragraph" // uses Body and an optional Label
	itemBlock      blockKind = "item"      // a list item; uses Body and an optional Label
	tableBlock     blockKind = "table"     // uses Header and Rows
	statusBlock    blockKind = "facts"     // uses StatusRows
	stepsBlock     blockKind = "steps"     // uses Steps and Numbered
	eventsBlock    blockKind = "events"    // uses Events
)

// A block is one element of a page, such as a heading, paragraph or table.
type block struct {
	Kind        blockKind
	Label, Body richText
	// IsHeadline marks a block that states the main result of a PrintableAnswer. IsNested marks a block
	// that belongs to the preceding list item.
	IsHeadline, IsNested bool
	Level                int
	Header               []string
	Rows                 [][]string
	StatusRows           []statusRow
	Steps                []actions.Step
	Numbered             bool
	InstructionLabel     string // precedes the instruction of each step; may be empty
	Events               EventList

	// indent and labelWidth are the block's indentation and the width of its label column, in
	// terminal columns.
	indent, labelWidth int
	// A body that exceeds the terminal width is wrapped, unless noWrap keeps it on one line or
	// truncate shortens it.
	noWrap, truncate bool
	// isPart is true for the steps of a finding, which have only the numbers that the plan gave them.
	isPart bool
}

// stepNumber returns the prefix of the step at index i, such as "1. ", or "" if the block is not
// numbered. A step of a plan keeps the number that it has there.
func (b *block) stepNumber(i int) string {
	switch hasNumbers := slices.ContainsFunc(b.Steps, func(step actions.Step) bool { return step.Number > 0 }); {
	case !b.Numbered:
		return ""
	case !hasNumbers && !b.isPart:
		return fmt.Sprintf("%d. ", i+1)
	case b.Steps[i].Number == 0:
		return "-  "
	}
	return fmt.Sprintf("%d. ", b.Steps[i].Number)
}

// LabelOf returns the label of the instruction of step i, or "" if the block has none.
func (b *block) LabelOf(i int) string {
	if i > 0 && b.InstructionLabel != "" {
		return "Then:"
	}
	return b.InstructionLabel
}

// A statusRow summarizes the health of one subsystem: the metadata store, logs, partitions or data.
type statusRow struct {
	Name, State, Detail string
	// Alert selects the row's colour. It is empty for a healthy subsystem.
	Alert Alert
}

// An Alert is the worst state within a subsystem. Its value is the CSS class in HTML output.
type Alert string

// The values of Alert.
const (
	AlertUnavailable  Alert = "unavailable"
	AlertNoRedundancy Alert = "no-redundancy"
	AlertUnknown      Alert = "unknown"
)

var alertStyles = map[Alert]textStyle{
	AlertUnavailable:  boldRedStyle,
	AlertNoRedundancy: boldMagentaStyle,
	AlertUnknown:      boldMagentaStyle,
}

// An EventList is a list of events in the order of time. Text and Markdown print its rows, and
// HTML draws a chart.
type EventList interface {
	// Day returns the date on which the list begins, as a column header.
	Day() string
	// Rows returns one row for each event.
	Rows() []EventRow
}

// An EventRow is the text of one event.
type EventRow struct {
	Time string
	// Title states the event. Name and Description are its subject and the rest, for two columns.
	Title, Name, Description string
	// Effect is the consequence of the event, or "".
	Effect       string
	CausedOutage bool
}

func (p *page) addBlock(b block) *block {
	b.IsNested = p.openItem != nil && b.indent > p.openItem.indent
	if !b.IsNested {
		p.openItem = nil
	}
	if p.openItem == nil && b.Kind == itemBlock {
		p.openItem = &b
	}
	p.blocks = append(p.blocks, &b)
	return &b
}

func (p *page) addBlankLine() { p.addBlock(block{Kind: blankBlock}) }

// addHeading adds a heading. level is 1 for the page, 2 for a capture or a rule, and 3 for a
// section.
func (p *page) addHeading(level int, parts ...any) *block {
	return p.addBlock(block{Kind: headingBlock, Level: level, Body: joinSpans(parts...)})
}

// addSection starts a section with a blank line and a bold title. more follows the title on the
// same line, without emphasis.
func (p *page) addSection(title string, more ...any) {
	p.addBlankLine()
	p.addHeading(3, boldStyle.span(title), joinSpans(more...))
}

func (p *page) addLine(parts ...any) *block { return p.addIndented(0, parts...) }

// addParagraph adds a blank line and a paragraph.
func (p *page) addParagraph(parts ...any) *block {
	p.addBlankLine()
	return p.addLine(parts...)
}

// addIndented adds an indented paragraph. It is nested under the preceding list item if that item
// is indented less.
func (p *page) addIndented(indent int, parts ...any) *block {
	return p.addBlock(block{Kind: paragraphBlock, indent: indent, Body: joinSpans(parts...)})
}

// addLabelled adds a paragraph with a label. Wrapped lines align with the text after the label.
func (p *page) addLabelled(indent int, label any, parts ...any) *block {
	return p.addBlock(block{Kind: paragraphBlock, indent: indent, Label: joinSpans(label), Body: joinSpans(parts...)})
}

func (p *page) addItem(indent, width int, name any, parts ...any) *block {
	return p.addBlock(block{Kind: itemBlock, indent: indent, labelWidth: width, Label: joinSpans(name), Body: joinSpans(parts...)})
}

func (p *page) addBullet(indent int, parts ...any) {
	p.addItem(indent, 0, plainStyle.terminalSpan("-"), parts...)
}

// addListSection adds a section with a bulleted list, unless items is empty.
func (p *page) addListSection(title string, items []string) {
	if len(items) > 0 {
		p.addSection(title)
	}
	for _, item := range items {
		p.addBullet(2, item)
	}
}

// addField adds a name and its value, unless text is empty. The name is padded to width columns.
func (p *page) addField(width int, name, text string) {
	if text != "" {
		p.addItem(2, width, name, text)
	}
}

// addStepsSection adds a section with numbered remediation steps, unless steps is empty.
func (p *page) addStepsSection(title string, steps []actions.Step) {
	if len(steps) > 0 {
		p.addSection(title)
		p.addBlock(block{Kind: stepsBlock, indent: 2, Steps: steps, Numbered: true})
	}
}

// addScriptSection adds a section with the lines of a script, unless there are none.
func (p *page) addScriptSection(title string, lines []string) {
	for i, line := range lines {
		if i == 0 {
			p.addSection(title)
		}
		code := strings.TrimLeft(line, " ")
		p.addIndented(2+len(line)-len(code), codeStyle.span(code)).noWrap = true
	}
}

// addPairsSection adds a section of aligned (label, text) rows, unless rows is empty. The text is
// wrapped only if the output is a terminal.
func (p *page) addPairsSection(title string, rows [][2]string) {
	width := 0
	for _, row := range rows {
		width = max(width, displayWidth(row[0])+1)
	}
	if len(rows) > 0 {
		p.addSection(title)
	}
	for _, row := range rows {
		p.addItem(2, width, row[0], row[1]).noWrap = p.Width == 0
	}
}

// headlines returns the plain text of the blocks marked IsHeadline. A page that is only a list has
// none.
func (p *page) headlines() (lines []string) {
	for _, b := range p.blocks {
		if b.IsHeadline {
			lines = append(lines, strings.TrimSpace(joinSpans(b.Label, " ", b.Body).String()))
		}
	}
	return lines
}

// truncateList returns the first limit entries of list and an entry that counts the rest. It
// returns list unchanged if it fits or ShowAll is set.
func (t TextOptions) truncateList(list []string, limit int) []string {
	if len(list) <= limit || t.ShowAll {
		return list
	}
	return append(slices.Clone(list[:limit]), fmt.Sprintf("… and %s more", wording.GroupDigits(len(list)-limit)))
}

const maxTableRows = 40

// formatCells formats values as table cells. Pointers are dereferenced, nil becomes an empty cell,
// and booleans become "yes" or "no".
func formatCells(values ...any) []string {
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

// addTable adds a table with the column headers in names and a row for each item. Empty columns are
// dropped. Unless ShowAll is set, rows beyond maxTableRows are replaced by their count and hint.
func addTable[T any](p *page, names []string, items []T, row func(*T) []string, hint string) {
	shown := items
	if !p.ShowAll {
		shown = items[:min(len(items), maxTableRows)]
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
	p.addBlock(block{Kind: tableBlock, Header: rows[0], Rows: rows[1:]})
	if len(shown) < len(items) {
		p.addIndented(2, "… and ", wording.GroupDigits(len(items)-len(shown)), " more: ", hint)
	}
}
