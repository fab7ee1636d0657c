package format

import (
	"strings"

	"github.com/mattn/go-runewidth"

	"restate-lint/snapshots/text"
)

// maxLineWidth is the column at which text wraps, unless the terminal is narrower.
const maxLineWidth = 110

const hardSpace = text.NoBreakSpace

// bindLabels replaces the space before each parenthesis with a non-breaking one, so that "N4
// (removed)" is not wrapped.
func bindLabels(text string) string { return strings.ReplaceAll(text, " (", hardSpace+"(") }

// terminalWidths measures display widths independently of the user's locale.
var terminalWidths = &runewidth.Condition{StrictEmojiNeutral: true}

var colourEscapePattern = text.LazyRegexp("\x1b\\[[0-9;]*m")

// displayWidth returns the number of terminal columns that sanitized text occupies, ignoring ANSI
// colour sequences.
func displayWidth(text string) int {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return len(text)
	}
	return terminalWidths.StringWidth(colourEscapePattern().ReplaceAllString(text, ""))
}

// Wrap splits text at spaces into lines of at most width columns. A longer word gets a line of its
// own. The result has at least one line.
func Wrap(text string, width int) []string {
	lines, used := []string{""}, 0
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ' ' }) {
		size, last := displayWidth(word), len(lines)-1
		switch {
		case used == 0:
			lines[last] = word
		case used+1+size > width:
			lines, used = append(lines, word), 0
		default:
			lines[last] += " " + word
			used++
		}
		used += size
	}
	for i := range lines {
		lines[i] = replaceHardSpaces(lines[i], width)
	}
	return lines
}

// replaceHardSpaces turns non-breaking spaces into ordinary ones. In a line with quotes that
// exceeds width they become middle dots, so that quoted untrusted text is still recognizable after
// the terminal wraps it.
func replaceHardSpaces(line string, width int) string {
	space := " "
	if strings.Contains(line, hardSpace) && strings.Contains(line, `"`) && displayWidth(line) > width {
		space = "·"
	}
	return strings.ReplaceAll(line, hardSpace, space)
}

func padRight(text string, width int) string {
	return text + strings.Repeat(" ", max(width-displayWidth(text), 0))
}
