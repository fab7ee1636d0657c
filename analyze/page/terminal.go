package page

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots/base/wording"
)

// A terminalWriter renders the blocks of a page into a buffer as terminal text.
type terminalWriter struct {
	Options
	bytes.Buffer
}

// RenderText renders a page as terminal text.
func RenderText(p *Page) []byte {
	s := &terminalWriter{Options: p.Options}
	for _, b := range p.Blocks {
		s.writeBlock(b)
	}
	return s.Bytes()
}

func (w *terminalWriter) writeBlock(b *Block) {
	prefix := strings.Repeat(" ", b.Indent)
	text := w.colourize(b.Body)
	if len(b.Label) > 0 {
		prefix += PadRight(w.colourize(b.Label), b.LabelWidth) + " "
	}
	switch {
	case b.Kind == TableBlock && b.IsProse:
		table := &terminalWriter{Options: w.Options}
		table.Width = w.LineWidth()
		table.writeTable(b.Header, b.Rows, true)
		w.Write(table.Bytes())
	case b.Kind == TableBlock:
		w.writeTable(b.Header, w.colourizeCells(b), b.WrapsLastColumn)
	case b.Kind == StatusBlock:
		w.writeStatusRows(b.StatusRows)
	case b.Kind == StepsBlock:
		for i, step := range b.Steps {
			w.writePrecondition(prefix, preconditionOf(step))
			w.writeStep(prefix, b.LabelOf(i), step)
		}
	case b.Kind == CommandsBlock:
		w.writeLine(prefix + strings.Join(b.Commands, "\n"+prefix))
	case b.Kind == PlanBlock:
		w.writePlan(prefix, b.Plan)
	case b.Kind == EventsBlock:
		w.writeEvents(b.Events.Rows())
	case b.NoWrap, b.Kind == HeadingBlock && w.Width == 0:
		w.writeLine(strings.TrimRight(prefix+text, " "))
	default:
		w.writeWrapped(prefix, text)
	}
}

// colourizeCells returns a copy of table.Rows in which each cell is coloured according to
// table.CellStyles.
func (w *terminalWriter) colourizeCells(table *Block) [][]string {
	rows := slices.Clone(table.Rows)
	for i, styles := range table.CellStyles {
		rows[i] = slices.Clone(rows[i])
		for k, style := range styles {
			rows[i][k] = w.Palette.paint(style, rows[i][k])
		}
	}
	return rows
}

// writeTable writes a table with aligned columns. On a terminal, cells that do not fit are written
// below their row. Otherwise each row stays on one line, so that tools like grep can filter it.
func (w *terminalWriter) writeTable(head []string, rows [][]string, wrapsLastColumn bool) {
	all := append([][]string{head}, rows...)
	var widths []int // widths of the columns that fit, including the padding after each
	used := 0
	lastStart := 0 // the screen column at which the last column begins
	for k := range head {
		widest := slices.MaxFunc(all, func(a, b []string) int { return DisplayWidth(a[k]) - DisplayWidth(b[k]) })
		lastStart = used + 2
		used += DisplayWidth(widest[k]) + 2
		if w.Width == 0 || used <= w.Width || k == 0 {
			widths = append(widths, DisplayWidth(widest[k])+2)
		}
	}
	onlyLastOverflows := len(widths) == len(head)-1
	if wrapsLastColumn && onlyLastOverflows && w.Width-lastStart >= minWrappedColumnWidth {
		w.writeWrappedRows(all, widths)
		return
	}
	for i, row := range all {
		var line, rest []string
		for k, cell := range row {
			if k < len(widths) {
				line = append(line, PadRight(cell, widths[k]))
			} else if i > 0 && cell != "-" {
				rest = append(rest, strings.ToLower(head[k])+": "+cell)
			}
		}
		w.writeLine("  " + strings.TrimRight(strings.Join(line, ""), " "))
		if len(rest) > 0 {
			w.writeWrapped("      ", strings.Join(rest, " · "))
		}
	}
}

// minWrappedColumnWidth is the narrowest column of a table in which text is wrapped.
const minWrappedColumnWidth = 24

// writeWrappedRows writes the rows of a table, and wraps the text in the last column. The argument
// widths holds the width of each column before the last.
func (w *terminalWriter) writeWrappedRows(rows [][]string, widths []int) {
	for _, row := range rows {
		prefix := "  "
		for k, width := range widths {
			prefix += PadRight(row[k], width)
		}
		for _, line := range Wrap(row[len(widths)], w.Width-DisplayWidth(prefix)) {
			w.writeLine(prefix + line)
			prefix = blankPrefix(prefix)
		}
	}
}

// LineWidth returns the number of columns at which terminal text is wrapped.
func (o Options) LineWidth() int {
	if o.Width == 0 {
		return maxLineWidth
	}
	return min(max(o.Width, 40), maxLineWidth)
}

func (w *terminalWriter) colourize(rich RichText) string {
	var text strings.Builder
	for _, part := range rich {
		if part.MarkupOnly {
			continue
		}
		if part.Style == RawMarkdown {
			part.Text = strings.ReplaceAll(part.Text, "**", "")
		}
		if part.Style == Code || part.Style == BoldCode {
			part.Text = bindCommand(part.Text)
		}
		text.WriteString(w.Palette.paint(part.Style, part.Text))
	}
	return text.String()
}

func (w *terminalWriter) writeLine(text string) {
	w.WriteString(replaceHardSpaces(unbindCommands(text), w.LineWidth()) + "\n")
}

// writeWrapped writes prefix and text. Wrapped lines are indented by the width of prefix.
func (w *terminalWriter) writeWrapped(prefix, text string) {
	for _, line := range Wrap(text, w.LineWidth()-DisplayWidth(prefix)) {
		w.writeLine(prefix + line)
		prefix = blankPrefix(prefix)
	}
}

// blankPrefix returns spaces of the same display width as prefix.
func blankPrefix(prefix string) string { return strings.Repeat(" ", DisplayWidth(prefix)) }

func (w *terminalWriter) writeStatusRows(list []StatusRow) {
	width := 0
	for _, row := range list {
		width = max(width, DisplayWidth(row.State))
	}
	for _, row := range list {
		prefix := fmt.Sprintf("  %-10s  %s", row.Name, w.Palette.paint(alertStyles[row.Alert], row.State))
		if row.Detail == "" {
			w.writeLine(prefix)
		} else {
			w.writeWrapped(prefix+PadRight("", width-DisplayWidth(row.State)+3), row.Detail)
		}
	}
}

// writePlan writes the steps of a remediation plan, each group of steps below its heading. If the
// plan forks into alternatives, each alternative is an indented block.
func (w *terminalWriter) writePlan(prefix string, plan Plan) {
	// writeTitle writes a title, unless it is empty, and returns the prefix for the lines below it.
	writeTitle := func(prefix string, style Style, title string) string {
		if title == "" {
			return prefix
		}
		w.writeWrapped(prefix, w.Palette.paint(style, title))
		return prefix + "  "
	}
	for i, part := range plan {
		if i > 0 {
			w.writeLine("")
		}
		if len(part.Precondition.Checks) > 0 {
			w.writePrecondition(prefix, part.Precondition)
			w.writeLine("")
		}
		inPart := writeTitle(prefix, Cyan, part.Choice)
		for _, goal := range part.Goals {
			inGoal := writeTitle(inPart, Bold, goal.Title)
			for _, step := range goal.Steps {
				w.writePrecondition(inGoal, preconditionOf(step))
				w.writeStep(inGoal+stepMark(step), "", step)
			}
		}
		if part.Remark != "" {
			w.writeWrapped(inPart, part.Remark)
		}
	}
}

// StepLabelWidth is the width of the column for the labels of a step.
const StepLabelWidth = len("Warning: ")

// writePrecondition writes the checks of precondition as a list, unless there are none.
func (w *terminalWriter) writePrecondition(prefix string, precondition Precondition) {
	if len(precondition.Checks) == 0 {
		return
	}
	w.writeLine(prefix + w.Palette.paint(Amber, precondition.Label))
	for _, check := range precondition.Checks {
		w.writeInstruction(blankPrefix(prefix)+"   - ", check)
	}
}

// writeInstruction writes one instruction as a list item. The given prefix must end with the item's
// marker, such as "- ".
func (w *terminalWriter) writeInstruction(prefix string, item actions.Instruction) {
	if item.Command == nil {
		w.writeWrapped(prefix, item.Text.Append(item.Outcome).String())
		return
	}
	w.writeWrapped(prefix, item.Text.String())
	w.writeCommand(blankPrefix(prefix)+"  ", item.Command.String())
	if item.Outcome != nil {
		w.writeWrapped(blankPrefix(prefix), item.Outcome.String())
	}
}

// writeCommand writes the given prefix and a shell command. If the output is a terminal and the
// command is too long, it may be split into continuation lines (see continueCommand). In other
// output it stays on one line, so that tools like grep find all of it.
func (w *terminalWriter) writeCommand(prefix, command string) {
	lines := []string{command}
	if w.Width > 0 {
		lines = continueCommand(command, w.Width-DisplayWidth(prefix))
	}
	for _, line := range lines {
		w.writeLine(prefix + w.Palette.paint(Bold, line))
		prefix = blankPrefix(prefix)
	}
}

// writeStep writes a remediation step, with a label such as "Run:" before each part.
// instructionLabel is the label of the instruction, and may be empty. The warning is written before
// any command. writeStep does not write the step's preconditions: the caller must do that.
func (w *terminalWriter) writeStep(prefix, instructionLabel string, source actions.Step) {
	step := source.Text()
	// nextLine returns the start of the next line. Only the first line has the step's number.
	nextLine := func(style Style, label string) string {
		start := prefix + wording.If(label != "", PadRight(w.Palette.paint(style, label), StepLabelWidth))
		prefix = blankPrefix(prefix)
		return start
	}
	if step.Do != "" {
		w.writeWrapped(nextLine(Plain, instructionLabel), step.Do)
	}
	if step.Reason != "" {
		w.writeWrapped(nextLine(Plain, "Why:"), step.Reason)
	}
	if step.Warning != "" {
		w.writeWrapped(nextLine(Red, "Warning:"), step.Warning)
	}
	if source.Round.Title != nil {
		w.writeWrapped(nextLine(Plain, ""), source.Round.Title.String())
	}
	for i, item := range source.Round.Items {
		w.writeInstruction(fmt.Sprintf("%s  %c. ", nextLine(Plain, ""), 'a'+i), item)
	}
	if step.Command != "" {
		w.writeCommand(nextLine(Plain, "Run:"), step.Command)
	}
	if step.Verification != "" {
		w.writeWrapped(nextLine(Plain, "Verify:"), step.Verification)
	}
	if step.Then != "" {
		w.writeWrapped(nextLine(Plain, "Then:"), step.Then)
	}
}

// The maximum column widths in a table of timeline events. The first two limit the cell with the
// names of an event's nodes: one applies to a single name, the other to a list of names. The third
// is the largest width to which the description of an event is padded.
const maxEventNameWidth, maxEventNamesWidth, maxEventTextWidth = 28, 16, 40

// columns returns the two cells of an event's row: the names of its nodes, and its description. If
// the names are too wide for their column, that cell holds a count such as "5 nodes", and the names
// are appended to the description.
func (e EventRow) columns() (name, text string) {
	name = strings.Join(e.Names, ", ")
	limit := maxEventNameWidth
	if len(e.Names) > 1 {
		limit = maxEventNamesWidth
	}
	if DisplayWidth(name) <= limit {
		return name, e.Description
	}
	return wording.Count(len(e.Names), "node"), e.Description + ": " + BindLabels(wording.JoinAnd(e.Names))
}

// writeEvents writes one line for each timeline event. If the line is too long, the event's effect
// moves to the next line.
func (w *terminalWriter) writeEvents(events []EventRow) {
	var timeWidth, nameWidth, textWidth int
	for _, e := range events {
		name, text := e.columns()
		timeWidth = max(timeWidth, DisplayWidth(e.Time))
		nameWidth = max(nameWidth, DisplayWidth(name))
		textWidth = max(textWidth, min(DisplayWidth(text), maxEventTextWidth))
	}
	for _, e := range events {
		clock := "  " + PadRight(e.Time, timeWidth) + "  "
		effect := e.Effect
		if e.CausedOutage {
			effect = w.Palette.paint(Red, effect)
		}
		name, text := e.columns()
		prefix := clock + PadRight(name, nameWidth) + "  "
		if line := prefix + PadRight(text, textWidth) + "  " + effect; DisplayWidth(line) <= w.LineWidth() {
			w.writeLine(strings.TrimRight(line, " "))
			continue
		}
		w.writeWrapped(prefix, text)
		if effect != "" {
			w.writeWrapped(blankPrefix(clock)+PadRight("", nameWidth+2), effect)
		}
	}
}
