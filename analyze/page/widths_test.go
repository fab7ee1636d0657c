package page

import (
	"testing"
	"unicode"

	"github.com/mattn/go-runewidth"
)

func TestTerminalWidths_EqualThoseOfStrictMode(t *testing.T) {
	strict := runewidth.Condition{StrictEmojiNeutral: true}
	for r := range unicode.MaxRune + 1 {
		if got, want := TerminalWidths.RuneWidth(r), strict.RuneWidth(r); got != want {
			t.Fatalf("RuneWidth(%U) = %d, want %d", r, got, want)
		}
	}
}
