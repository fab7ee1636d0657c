package spelling

import (
	"slices"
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

// DidYouMeanName is like DidYouMean for the names of nodes and zones. Similar names belong to
// different machines, so it suggests only one that differs from input in letter case or punctuation.
func DidYouMeanName(input string, names []string) string {
	plain := strings.NewReplacer("-", "", "_", "", ".", "", " ", "").Replace
	for _, name := range names {
		if name != input && strings.EqualFold(plain(name), plain(input)) {
			return "; did you mean " + name + "?"
		}
	}
	return ""
}

// negations are the words with which people turn something off.
var negations = []string{"no", "none", "never", "nothing", "off", "false", "disabled"}

// Nearest returns the first candidate that equals input, or else has it as a prefix, or else has the
// smallest edit distance. It returns "" if every distance exceeds len(input)/3+1.
//
// Input longer than 100 bytes is matched by prefix only. Letter case is ignored. A negation is near
// only to another one, so that "none" suggests "never", and not "note".
func Nearest(input string, candidates []string) string {
	if i := slices.IndexFunc(candidates, func(word string) bool { return strings.EqualFold(word, input) }); i >= 0 {
		return candidates[i]
	}
	input = strings.ToLower(input)
	best, bestDistance := "", len(input)/3+2
	for _, candidate := range candidates {
		word := strings.ToLower(candidate)
		if slices.Contains(negations, input) {
			if slices.Contains(negations, word) {
				return candidate
			}
			continue
		}
		if input != "" && strings.HasPrefix(word, input) {
			return candidate // abbreviated, not misspelled
		}
		if len(input) > 100 {
			continue
		}
		distance := smetrics.WagnerFischer(input, word, 1, 1, 1)
		// If the first letter and at least half of the input differ, the input is a different word and
		// not a misspelling. For example, "yaml" must not suggest "html".
		isOtherWord := 2*distance >= len(input) && !strings.HasPrefix(word, input[:min(len(input), 1)])
		if distance < bestDistance && !isOtherWord {
			best, bestDistance = candidate, distance
		}
	}
	return best
}
