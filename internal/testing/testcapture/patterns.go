package testcapture

import (
	"regexp"
	"strings"
)

// UnmatchedAlternatives returns the alternatives of the regular expression pattern that match
// nothing in reports. A leading (?i) applies to all of them. A node id in pattern stands for any
// node id, and a list of ids for any list of two or more. Tests use it to find forbidden phrases
// that no longer fit the wording of the program, and would pass without checking anything.
func UnmatchedAlternatives(pattern, reports string) (unmatched []string) {
	pattern = regexp.MustCompile(`N\d+, `).ReplaceAllString(pattern, "")
	pattern = regexp.MustCompile(`N\d+`).ReplaceAllLiteralString(pattern, `N\d+`)
	body := strings.TrimPrefix(pattern, "(?i)")
	flags := strings.TrimSuffix(pattern, body)
	for _, alternative := range splitAlternatives(body) {
		if !regexp.MustCompile(flags + alternative).MatchString(reports) {
			unmatched = append(unmatched, alternative)
		}
	}
	return unmatched
}

// splitAlternatives splits a regular expression at each "|" outside parentheses.
func splitAlternatives(pattern string) (alternatives []string) {
	pending := ""
	for part := range strings.SplitSeq(pattern, "|") {
		pending += part
		if strings.Count(pending, "(") == strings.Count(pending, ")") {
			alternatives = append(alternatives, pending)
			pending = ""
		} else {
			pending += "|"
		}
	}
	return alternatives
}
