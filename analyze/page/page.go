package page

import (
	"cmp"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/wording"
)

// Options control the human-readable formats. The zero value prints findings of every severity,
// grouped by problem and without colours.
type Options struct {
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
	// MultipleCaptures prints a summary table with one row for each capture, and normally leaves out
	// the reports on those captures. If ShowAll is set too, all reports are printed as well. If
	// ShowSteps is set, the reports of the captures that have a problem are printed.
	MultipleCaptures bool
	ShowSteps        bool
	// StepsCommand is the command line that prints the same report with its full remediation plan. If
	// it is set, the report on an export may leave out a plan that is not urgent, and print a summary
	// and this command instead.
	StepsCommand string
	// OmitsExamples lists problems without their nodesets and positions, for a summary.
	OmitsExamples bool
	// IsReadLocally is set for output that is read on the machine where the command ran, and not
	// posted elsewhere. Positions then include the path of the capture's directory even if it lies
	// outside the working directory, so that the reader can open the files.
	IsReadLocally bool
	// Width is the number of columns of the terminal on which the output will be read, or 0 if there is
	// no such terminal.
	Width int
	// IsPiped is set if the output gets to that terminal through a pipe, such as that of a pager.
	IsPiped bool
	// IsWebPage is set for HTML output, whose reader may have no terminal. See Page.ReferToAll.
	IsWebPage bool
}

// IsTerminal reports whether the output goes straight to a terminal. Its reader then also sees
// standard error, and sees only the last screen. Output that is piped or saved has to be complete
// by itself, and may be long.
func (o Options) IsTerminal() bool { return o.Width > 0 && !o.IsPiped }

// A Page is human-readable output as a format-independent list of blocks. RenderText,
// RenderMarkdown and the HTML template "blocks" render it. Its strings are already sanitized; each
// renderer adds the escaping of its own syntax.
type Page struct {
	Options
	Blocks []*Block
	// openItem is the list item under which further indented blocks are nested, or nil
	openItem *Block
	// IsComment is set for a report that will be posted, for example on a pull request. Such a page
	// has no source excerpts and a limited number of problems.
	IsComment bool
	// CaptureDir is the directory of the capture that the page describes, for the positions of its
	// mistakes. It is a result of Options.ReachableDir.
	CaptureDir string
	// RefersToAll is set if the page leaves out something that ShowAll prints. See ReferToAll.
	RefersToAll bool
	// IsHypothetical is copied to each block that is added. See Block.IsHypothetical.
	IsHypothetical bool
}

// ReferToAll returns the words that lead the reader to what only ShowAll prints. inTerminal names
// the flag. onWebPage names the full report, which the HTML format then appends.
func (p *Page) ReferToAll(inTerminal any, onWebPage string) RichText {
	p.RefersToAll = true
	if p.IsWebPage {
		return Join(onWebPage)
	}
	return Join(inTerminal)
}

// ReachableDir returns dir, the directory of a capture, if positions should begin with it. It
// returns "" if dir lies outside the working directory and o.IsReadLocally is not set.
func (o Options) ReachableDir(dir string) string {
	return wording.If(o.IsReadLocally || filepath.IsLocal(dir), dir)
}

// A BlockKind determines how a block is rendered and which of its fields are used.
type BlockKind string

// The kinds of blocks.
const (
	BlankBlock     BlockKind = "blank"     // an empty line, in terminal output only
	HeadingBlock   BlockKind = "heading"   // uses Level and Body
	ParagraphBlock BlockKind = "paragraph" // uses Body and an optional Label
	ItemBlock      BlockKind = "item"      // a list item; uses Body and an optional Label
	TableBlock     BlockKind = "table"     // uses Header and Rows
	StatusBlock    BlockKind = "facts"     // uses StatusRows
	StepsBlock     BlockKind = "steps"     // steps without branches; uses Steps and InstructionLabel
	PlanBlock      BlockKind = "plan"      // uses Plan
	CommandsBlock  BlockKind = "commands"  // uses Commands
	EventsBlock    BlockKind = "events"    // uses Events
)

// A Block is one element of a page, such as a heading, paragraph or table.
type Block struct {
	Kind        BlockKind
	Label, Body RichText
	// IsHeadline marks a block that states the main result of an Answer. IsNested marks a block
	// that belongs to the preceding list item.
	IsHeadline, IsNested bool
	// IsAlarm marks a headline that by itself tells the reader that the run does not pass, such as
	// "NO: ..." or "WAIT: ...". A warning about the cluster that answers no question does not.
	IsAlarm bool
	// IsOutcome marks the block of AddOutcome.
	IsOutcome bool
	// Task is a short sentence for what a paragraph asks the reader to do next, or "". An HTML page
	// shows it at the top, so it must be safe to follow without the rest of the page.
	Task string
	// IsHypothetical marks a block about a failure that has not happened, or a change that may not be
	// allowed. Its steps are not the next thing to do.
	IsHypothetical bool
	// IsProhibition marks a block that says what the operator must not do.
	IsProhibition    bool
	Level            int
	Header           []string
	Rows             [][]string
	StatusRows       []StatusRow
	Steps            []actions.Step
	Plan             Plan
	InstructionLabel string // precedes the instruction of each step; may be empty
	Events           EventList
	Commands         []string // shell commands, which the reader copies together

	// Indent and LabelWidth are the block's indentation and the width of its label column, in
	// terminal columns.
	Indent, LabelWidth int
	// NoWrap keeps a body that exceeds the terminal width on one line.
	NoWrap bool
	// CellStyles holds the terminal style of each cell in Rows. It may be nil.
	CellStyles [][]Style
	// WrapsLastColumn is set for a table whose last column has prose, which a terminal may wrap.
	WrapsLastColumn bool
	// IsProse is set for a table whose last column is wrapped like a paragraph. Unlike with
	// WrapsLastColumn, that happens even if the output is not a terminal.
	IsProse bool
}

// stepMark returns the prefix of a step in a plan: its number, or a dash if it has none.
func stepMark(step actions.Step) string {
	if step.Number == 0 {
		return "- "
	}
	return fmt.Sprintf("%d. ", step.Number)
}

// LabelOf returns the label to print before the instruction of the block's step at index i. That is
// b.InstructionLabel for the first step, and "Then:" for the later ones. If b.InstructionLabel is
// empty, no step has a label.
func (b *Block) LabelOf(i int) string {
	if i > 0 && b.InstructionLabel != "" {
		return "Then:"
	}
	return b.InstructionLabel
}

// A StatusRow summarizes the health of one subsystem: the metadata store, logs, partitions or data.
type StatusRow struct {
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

var alertStyles = map[Alert]Style{
	AlertUnavailable:  Red,
	AlertNoRedundancy: Amber,
	AlertUnknown:      Amber,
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
	// Title describes the event in full. Names lists the nodes that the event is about, and
	// Description is the title without those names.
	Title, Description string
	Names              []string
	// Effect is the consequence of the event, or "".
	Effect       string
	CausedOutage bool
}

// AddBlock adds b, and returns it for further changes.
func (p *Page) AddBlock(b Block) *Block {
	b.IsHypothetical = p.IsHypothetical
	b.IsNested = p.openItem != nil && b.Indent > p.openItem.Indent
	if !b.IsNested {
		p.openItem = nil
	}
	if p.openItem == nil && b.Kind == ItemBlock {
		p.openItem = &b
	}
	p.Blocks = append(p.Blocks, &b)
	return &b
}

// AddBlankLine adds an empty line, which only a terminal shows.
func (p *Page) AddBlankLine() { p.AddBlock(Block{Kind: BlankBlock}) }

// AddHeading adds a heading. level is 1 for the page, 2 for a capture or a rule, and 3 for a
// section.
func (p *Page) AddHeading(level int, parts ...any) *Block {
	return p.AddBlock(Block{Kind: HeadingBlock, Level: level, Body: Join(parts...)})
}

// AddSection starts a section with a blank line and a bold title. Any further arguments are printed
// after the title on the same line, without emphasis.
func (p *Page) AddSection(title string, more ...any) {
	p.AddBlankLine()
	p.AddHeading(3, Bold.Span(title), Join(more...))
}

// AddLine adds a paragraph without a blank line before it. The arguments are concatenated as by
// Join.
func (p *Page) AddLine(parts ...any) *Block { return p.AddIndented(0, parts...) }

// AddParagraph adds a blank line and a paragraph.
func (p *Page) AddParagraph(parts ...any) *Block {
	p.AddBlankLine()
	return p.AddLine(parts...)
}

// AddIndented adds an indented paragraph. It is nested under the preceding list item if that item
// is indented less.
func (p *Page) AddIndented(indent int, parts ...any) *Block {
	return p.AddBlock(Block{Kind: ParagraphBlock, Indent: indent, Body: Join(parts...)})
}

// AddLabelled adds a paragraph with a label. Wrapped lines align with the text after the label.
func (p *Page) AddLabelled(indent int, label any, parts ...any) *Block {
	return p.AddBlock(Block{Kind: ParagraphBlock, Indent: indent, Label: Join(label), Body: Join(parts...)})
}

// AddItem adds a list item. Its name is padded to width columns.
func (p *Page) AddItem(indent, width int, name any, parts ...any) *Block {
	item := Block{Kind: ItemBlock, Indent: indent, LabelWidth: width, Label: Join(name), Body: Join(parts...)}
	return p.AddBlock(item)
}

// AddBullet adds a list item without a name.
func (p *Page) AddBullet(indent int, parts ...any) {
	p.AddItem(indent, 0, Plain.TerminalSpan("-"), parts...)
}

// AddListSection adds a section with a bulleted list, unless items is empty.
func (p *Page) AddListSection(title string, items []string) {
	if len(items) > 0 {
		p.AddSection(title)
	}
	for _, item := range items {
		p.AddBullet(2, item)
	}
}

// AddField adds a name and its value, unless text is empty. The name is padded to width columns.
func (p *Page) AddField(width int, name, text string) {
	if text != "" {
		p.AddItem(2, width, name, text)
	}
}

// AddScriptSection adds a section with the lines of a script, unless there are none.
func (p *Page) AddScriptSection(title string, lines []string) {
	if len(lines) > 0 {
		p.AddSection(title)
		p.AddBlock(Block{Kind: CommandsBlock, Indent: 2, Commands: lines})
	}
}

// AddPairsSection adds a section of aligned (label, text) rows, unless rows is empty. The text is
// wrapped only if the output is a terminal.
func (p *Page) AddPairsSection(title string, rows [][2]string) {
	width := 0
	for _, row := range rows {
		width = max(width, DisplayWidth(row[0])+1)
	}
	if len(rows) > 0 {
		p.AddSection(title)
	}
	for _, row := range rows {
		p.AddItem(2, width, row[0], row[1]).NoWrap = p.Width == 0
	}
}

// MarkHeadline sets b.IsHeadline, and b.IsAlarm as given.
func (b *Block) MarkHeadline(isAlarm bool) { b.IsHeadline, b.IsAlarm = true, isAlarm }

// Headlines returns the plain text of the blocks marked IsHeadline. A page that is only a list has
// none.
func (p *Page) Headlines() (lines []string) {
	for _, b := range p.Blocks {
		if b.IsHeadline {
			lines = append(lines, strings.TrimSpace(Join(b.Label, " ", b.Body).String()))
		}
	}
	return lines
}

// CountShown returns how many entries to print of a list with total entries, if a line such as
// "… and 5 more" replaces the rest. The result is normally at most limit. If only one entry would
// be left out, the result includes that entry too.
func CountShown(total, limit int) int {
	if total <= limit+1 {
		return total
	}
	return limit
}

// Limit returns the number of entries to print of a list that is usually cut off after the given
// number. If o.ShowAll is set, the result exceeds the length of any list.
func (o Options) Limit(usual int) int {
	if o.ShowAll {
		return 1 << 30
	}
	return usual
}

// TruncateList shortens a list to its first limit entries, followed by an entry such as
// "… and 5 more". It returns the list unchanged if o.ShowAll is set, or if at most one entry would
// be left out.
func (o Options) TruncateList(list []string, limit int) []string {
	if CountShown(len(list), limit) == len(list) || o.ShowAll {
		return list
	}
	return append(slices.Clone(list[:limit]), fmt.Sprintf("… and %s more", wording.GroupDigits(len(list)-limit)))
}

// MaxTableRows limits the rows of a table, unless ShowAll is set.
const MaxTableRows = 40

// FormatCells formats values as table cells. Pointers are dereferenced, nil becomes an empty cell,
// and booleans become "yes" or "no".
func FormatCells(values ...any) []string {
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

// AddTable adds a table with the given column names, and calls the function row to get the cells
// for each item. Empty columns are dropped. Unless p.ShowAll is set, a table is cut off after about
// MaxTableRows rows (see CountShown). A line such as "… and 5 more:" then follows, and ends with
// the given hint.
func AddTable[T any](p *Page, names []string, items []T, row func(*T) []string, hint string) {
	shown := items
	if !p.ShowAll {
		shown = items[:CountShown(len(items), MaxTableRows)]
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
	p.AddBlock(Block{Kind: TableBlock, Header: rows[0], Rows: rows[1:]})
	if len(shown) < len(items) {
		p.AddIndented(2, "… and ", wording.GroupDigits(len(items)-len(shown)), " more: ", p.ReferToAll(hint, FullReportHint))
	}
}

// ShowAllHint is the usual hint of AddTable. A web page has FullReportHint in its place.
const (
	ShowAllHint    = "--all shows them"
	FullReportHint = "the full report below shows them"
)

// Command returns the shell commands of a block that has nothing else but a label, and otherwise "".
func (b *Block) Command() string {
	if b.NoWrap && len(b.Body) == 1 && b.Body[0].Style == Code {
		return b.Body[0].Text
	}
	return strings.Join(b.Commands, "\n")
}

// LabelledBody returns the label of the block, if it has one, followed by its body.
func (b *Block) LabelledBody() RichText {
	return Join(b.Label, wording.If(b.Label.String() != "", " "), b.Body)
}
