package page

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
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

func (s *terminalWriter) writeBlock(b *Block) {
	prefix := strings.Repeat(" ", b.Indent)
	text := s.colourize(b.Body)
	if len(b.Label) > 0 {
		prefix += PadRight(s.colourize(b.Label), b.LabelWidth) + " "
	}
	switch {
	case b.Kind == TableBlock && b.IsProse:
		table := &terminalWriter{Options: s.Options}
		table.Width = s.lineWidth()
		table.writeTable(b.Header, b.Rows, true)
		s.Write(table.Bytes())
	case b.Kind == TableBlock:
		s.writeTable(b.Header, b.Rows, b.WrapsLastColumn)
	case b.Kind == StatusBlock:
		s.writeStatusRows(b.StatusRows)
	case b.Kind == StepsBlock:
		for i, step := range b.Steps {
			if heading := actions.Heading(b.Steps, i); heading != "" {
				s.writeWrapped(prefix, s.Palette.paint(Bold, heading))
			}
			s.writeStep(prefix+b.stepNumber(i), b.LabelOf(i), step.Text())
		}
	case b.Kind == EventsBlock:
		s.writeEvents(b.Events.Rows())
	case b.NoWrap, b.Kind == HeadingBlock:
		s.writeLine(strings.TrimRight(prefix+text, " "))
	default:
		s.writeWrapped(prefix, text)
	}
}

// writeTable writes a table with aligned columns. On a terminal, cells that do not fit are written
// below their row. Otherwise each row stays on one line, so that tools like grep can filter it.
func (s *terminalWriter) writeTable(head []string, rows [][]string, wrapsLastColumn bool) {
	all := append([][]string{head}, rows...)
	var widths []int // widths of the columns that fit, including the padding after each
	used := 0
	lastStart := 0 // the screen column at which the last column begins
	for k := range head {
		widest := slices.MaxFunc(all, func(a, b []string) int { return DisplayWidth(a[k]) - DisplayWidth(b[k]) })
		lastStart = used + 2
		used += DisplayWidth(widest[k]) + 2
		if s.Width == 0 || used <= s.Width || k == 0 {
			widths = append(widths, DisplayWidth(widest[k])+2)
		}
	}
	onlyLastOverflows := len(widths) == len(head)-1
	if wrapsLastColumn && onlyLastOverflows && s.Width-lastStart >= minWrappedColumnWidth {
		s.writeWrappedRows(all, widths)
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
		s.writeLine("  " + strings.TrimRight(strings.Join(line, ""), " "))
		if len(rest) > 0 {
			s.writeWrapped("      ", strings.Join(rest, " · "))
		}
	}
}

// minWrappedColumnWidth is the narrowest column of a table in which text is wrapped.
const minWrappedColumnWidth = 24

// writeWrappedRows writes rows whose last cell is wrapped. widths are those of the other columns.
func (s *terminalWriter) writeWrappedRows(rows [][]string, widths []int) {
	for _, row := range rows {
		prefix := "  "
		for k, width := range widths {
			prefix += PadRight(row[k], width)
		}
		for _, line := range Wrap(row[len(widths)], s.Width-DisplayWidth(prefix)) {
			s.writeLine(prefix + line)
			prefix = blankPrefix(prefix)
		}
	}
}

func (s *terminalWriter) lineWidth() int {
	if s.Width == 0 {
		return maxLineWidth
	}
	return min(max(s.Width, 40), maxLineWidth)
}

func (s *terminalWriter) colourize(w RichText) (text string) {
	for _, part := range w {
		if part.MarkupOnly {
			continue
		}
		if part.Style == RawMarkdown {
			part.Text = strings.ReplaceAll(part.Text, "**", "")
		}
		text += s.Palette.paint(part.Style, part.Text)
	}
	return text
}

func (s *terminalWriter) writeLine(text string) {
	s.WriteString(replaceHardSpaces(text, s.lineWidth()) + "\n")
}

// writeWrapped writes prefix and text. Wrapped lines are indented by the width of prefix.
func (s *terminalWriter) writeWrapped(prefix, text string) {
	for _, line := range Wrap(text, s.lineWidth()-DisplayWidth(prefix)) {
		s.writeLine(prefix + line)
		prefix = blankPrefix(prefix)
	}
}

// blankPrefix returns spaces of the same display width as prefix.
func blankPrefix(prefix string) string { return strings.Repeat(" ", DisplayWidth(prefix)) }

func (s *terminalWriter) writeStatusRows(list []StatusRow) {
	width := 0
	for _, row := range list {
		width = max(width, DisplayWidth(row.State))
	}
	for _, row := range list {
		prefix := fmt.Sprintf("  %-10s  %s", row.Name, s.Palette.paint(alertStyles[row.Alert], row.State))
		if row.Detail == "" {
			s.writeLine(prefix)
		} else {
			s.writeWrapped(prefix+PadRight("", width-DisplayWidth(row.State)+3), row.Detail)
		}
	}
}

// StepLabelWidth is the width of the column for the labels of a step.
const StepLabelWidth = len("Warning: ")

// writeStep writes a remediation step with a label before each part. instructionLabel may be empty.
// The precondition and the warning precede the command, which is never wrapped.
func (s *terminalWriter) writeStep(prefix, instructionLabel string, step actions.StepText) {
	// nextLine returns the start of the next line. Only the first line has the step's number.
	nextLine := func(style Style, label string) string {
		start := prefix + wording.If(label != "", PadRight(s.Palette.paint(style, label), StepLabelWidth))
		prefix = blankPrefix(prefix)
		return start
	}
	if step.Do != "" {
		s.writeWrapped(nextLine(Plain, instructionLabel), wording.Capitalize(step.Do))
	}
	if step.Precondition != "" {
		s.writeWrapped(nextLine(Amber, "First:"), step.Precondition)
	}
	if step.PreconditionCommand != "" {
		s.writeLine(prefix + PadRight("", StepLabelWidth) + s.Palette.paint(Bold, step.PreconditionCommand))
	}
	if step.Warning != "" {
		s.writeWrapped(nextLine(Red, "Warning:"), step.Warning)
	}
	if step.Command != "" {
		s.writeLine(nextLine(Plain, "Run:") + s.Palette.paint(Bold, step.Command))
	}
	if step.Verification != "" {
		s.writeWrapped(nextLine(Plain, "Verify:"), step.Verification)
	}
}

// Maximum padded widths of the name and text columns of timeline events.
const maxEventNameWidth, maxEventTextWidth = 16, 40

// writeEvents writes one line for each timeline event. If the line is too long, the event's effect
// moves to the next line.
func (s *terminalWriter) writeEvents(events []EventRow) {
	var timeWidth, nameWidth, textWidth int
	for _, e := range events {
		timeWidth = max(timeWidth, DisplayWidth(e.Time))
		nameWidth = max(nameWidth, min(DisplayWidth(e.Name), maxEventNameWidth))
		textWidth = max(textWidth, min(DisplayWidth(e.Description), maxEventTextWidth))
	}
	for _, e := range events {
		clock := "  " + PadRight(e.Time, timeWidth) + "  "
		effect := e.Effect
		if e.CausedOutage {
			effect = s.Palette.paint(Red, effect)
		}
		prefix := clock + PadRight(e.Name, nameWidth) + "  "
		if line := prefix + PadRight(e.Description, textWidth) + "  " + effect; DisplayWidth(line) <= s.lineWidth() {
			s.writeLine(strings.TrimRight(line, " "))
			continue
		}
		s.writeWrapped(prefix, e.Description)
		if effect != "" {
			s.writeWrapped(blankPrefix(clock)+PadRight("", nameWidth+2), effect)
		}
	}
}
