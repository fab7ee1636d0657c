package format

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/remediation"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/wording"
)

// A screen is a page as a terminal shows it.
type screen struct {
	Text
	bytes.Buffer
}

// asText writes a page for a terminal.
func asText(p *page) []byte {
	s := &screen{Text: p.Text}
	for _, b := range p.blocks {
		s.block(b)
	}
	return s.Bytes()
}

func (s *screen) block(b *block) {
	prefix, text := strings.Repeat(" ", b.indent), s.painted(b.Words)
	if len(b.Name) > 0 {
		prefix += padded(s.painted(b.Name), b.width) + " "
	}
	switch {
	case b.Kind == tableBlock:
		s.table(b.Head, b.Rows)
	case b.Kind == factsBlock:
		s.facts(b.Facts)
	case b.Kind == stepsBlock:
		for i, step := range b.Steps {
			s.step(prefix+b.number(i), step.Text())
		}
	case b.Kind == eventsBlock:
		s.events(b.Timeline, b.Events)
	case b.cut:
		s.line(prefix + terminal.Truncate(text, max(s.width()-columns(prefix), 40), "…"))
	case b.whole, b.Kind == headingBlock:
		s.line(prefix + text)
	default:
		s.wrapped(prefix, text)
	}
}

// table prints rows below their names. On a terminal, the columns that do not fit stand below each row. Elsewhere a row stays a line, for programs to filter.
func (s *screen) table(head []string, rows [][]string) {
	all := append([][]string{head}, rows...)
	var widths []int // of the columns that fit, with the room behind them
	used := 0
	for k := range head {
		widest := slices.MaxFunc(all, func(a, b []string) int { return columns(a[k]) - columns(b[k]) })
		used += columns(widest[k]) + 2
		if s.Width == 0 || used <= s.Width || k == 0 {
			widths = append(widths, columns(widest[k])+2)
		}
	}
	for i, row := range all {
		var line, rest []string
		for k, cell := range row {
			if k < len(widths) {
				line = append(line, padded(cell, widths[k]))
			} else if i > 0 && cell != "-" {
				rest = append(rest, strings.ToLower(head[k])+": "+cell)
			}
		}
		s.line("  " + strings.TrimRight(strings.Join(line, ""), " "))
		if len(rest) > 0 {
			s.wrapped("      ", strings.Join(rest, " · "))
		}
	}
}

func (s *screen) width() int {
	if s.Width == 0 {
		return lineWidth
	}
	return min(max(s.Width, 40), lineWidth)
}

func (s *screen) painted(w words) (text string) {
	for _, part := range w {
		if part.Style == authored {
			part.Text = strings.ReplaceAll(part.Text, "**", "")
		}
		text += s.Palette.paint(part.Style, part.Text)
	}
	return text
}

func (s *screen) line(text string) { s.WriteString(soft(text, s.width()) + "\n") }

// wrapped prints words behind a prefix, and goes on below the words when the line is full.
func (s *screen) wrapped(prefix, text string) {
	for _, line := range Wrap(text, s.width()-columns(prefix)) {
		s.line(prefix + line)
		prefix = under(prefix)
	}
}

// under is as many spaces as a prefix is wide.
func under(prefix string) string { return strings.Repeat(" ", columns(prefix)) }

func (s *screen) facts(list []fact) {
	for _, f := range list {
		if f.Detail == "" {
			s.line(fmt.Sprintf("  %-10s  %s", f.Name, f.State))
		} else {
			s.wrapped(fmt.Sprintf("  %-10s  %-16s  ", f.Name, f.State), f.Detail)
		}
	}
}

// step prints a danger before the command, and the command on a line of its own.
func (s *screen) step(prefix string, step remediation.StepText) {
	if step.Do != "" {
		s.wrapped(prefix, wording.Sentence(step.Do))
		prefix = under(prefix)
	}
	if step.Warning != "" {
		s.wrapped(prefix+s.Palette.paint(boldRed, "! "), step.Warning)
		prefix = under(prefix)
	}
	if step.Command != "" {
		s.line(prefix + s.Palette.paint(bold, step.Command))
	}
	if step.Verification != "" {
		s.wrapped(under(prefix), "→ "+step.Verification)
	}
}

// The columns of events are no wider than this.
const whoWidth, whatWidth = 12, 40

// events prints a line for each. What does not fit on it follows below.
func (s *screen) events(h *timeline.Timeline, events []timeline.Event) {
	who, what := 0, 0
	for _, e := range events {
		who, what = max(who, min(columns(e.Name), whoWidth)), max(what, min(columns(e.What), whatWidth))
	}
	for _, e := range events {
		clock, effect := "  "+h.Clock(e.Time)+"  ", e.Effect
		if e.Harm {
			effect = s.Palette.paint(boldRed, effect)
		}
		prefix := clock + padded(e.Name, who) + "  "
		if line := prefix + padded(e.What, what) + "  " + effect; columns(line) <= s.width() {
			s.line(strings.TrimRight(line, " "))
			continue
		}
		s.wrapped(prefix, e.What)
		if effect != "" {
			s.wrapped(under(clock)+padded("", who+2), effect)
		}
	}
}
