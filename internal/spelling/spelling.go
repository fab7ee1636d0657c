package spelling

import (
	"strings"

	"github.com/xrash/smetrics"
)

// DidYouMean returns the suffix "; did you mean X?" for an error message, where X is the candidate
// nearest to input. It returns "" if no candidate is close.
func DidYouMean(input string, candidates []string) string {
	if nearest := Nearest(input, candidates); nearest != "" {
		return "; did you mean " + nearest + "?"
	}
	return ""
}

// Nearest returns the first candidate that has input as a prefix, or else the one with the smallest
// edit distance. It returns "" if every distance exceeds len(input)/3+1. Input longer than 100
// bytes is matched by prefix only.
func Nearest(input string, candidates []string) string {
	best, bestDistance := "", len(input)/3+2
	for _, word := range candidates {
		if input != "" && strings.HasPrefix(word, input) {
			return word // abbreviated, not misspelled
		}
		if len(input) > 100 {
			continue
		}
		distance := smetrics.WagnerFischer(input, word, 1, 1, 1)
		// If the first letter and at least half of the input differ, the input is a different word and
		// not a misspelling. For example, "yaml" must not suggest "html".
		isOtherWord := 2*distance >= len(input) && !strings.HasPrefix(word, input[:min(len(input), 1)])
		if distance < bestDistance && !isOtherWord {
			best, bestDistance = word, distance
		}
	}
	return best
}
