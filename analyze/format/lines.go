package format

import (
	"strings"

	"github.com/mattn/go-runewidth"

	"restate-lint/snapshots/text"
)

// lineWidth is how wide lines are made where it is up to the program.
const lineWidth = 110

const hardSpace = text.HardSpace

// labelsKept keeps "N4 (removed)" on one line.
func labelsKept(text string) string { return strings.ReplaceAll(text, " (", hardSpace+"(") }

// terminal counts columns the same way whatever the language of the user is.
var terminal = &runewidth.Condition{StrictEmojiNeutral: true}

var colours = text.LazyRegexp("\x1b\\[[0-9;]*m")

// columns is the width of a clean text on a terminal. It may have been painted.
func columns(text string) int { return terminal.StringWidth(colours().ReplaceAllString(text, "")) }

// Wrap breaks a text into lines of at most so many columns, at spaces. A word that is longer has a line of its own.
func Wrap(text string, width int) []string {
	lines, used := []string{""}, 0
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ' ' }) {
		size, last := columns(word), len(lines)-1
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
		lines[i] = soft(lines[i], width)
	}
	return lines
}

// soft has common spaces for hard ones. Where the terminal may break a quoted text, dots show that it goes on.
func soft(line string, width int) string {
	space := " "
	if strings.Contains(line, hardSpace) && strings.Contains(line, `"`) && columns(line) > width {
		space = "·"
	}
	return strings.ReplaceAll(line, hardSpace, space)
}

func padded(text string, width int) string {
	return text + strings.Repeat(" ", max(width-columns(text), 0))
}
