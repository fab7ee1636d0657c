// Package spelling guesses which word was meant. It knows nothing of the rest of the program.
package spelling

import (
	"strings"

	"github.com/xrash/smetrics"
)

// DidYouMean is the end of a message about a wrong word: the word that was probably meant, if there is one.
func DidYouMean(written string, words []string) string {
	if nearest := Nearest(written, words); nearest != "" {
		return "; did you mean " + nearest + "?"
	}
	return ""
}

// Nearest returns a word that begins with what was written, or the one with the fewest slips; empty if none is near.
func Nearest(written string, words []string) string {
	best, least := "", len(written)/3+2
	for _, word := range words {
		if written != "" && strings.HasPrefix(word, written) {
			return word // cut off, not misspelt
		}
		if len(written) > 100 {
			continue
		}
		if slips := smetrics.WagnerFischer(written, word, 1, 1, 1); slips < least {
			best, least = word, slips
		}
	}
	return best
}
