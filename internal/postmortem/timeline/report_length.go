package timeline

import (
	"cmp"
	"slices"
	"strings"
)

// maxSummaryWords limits the first paragraph of a report, so that it can be pasted into a
// post-mortem.
const maxSummaryWords = 110

// fit appends the given hints to the remarks of s, and omits details until s has at most room
// words. It omits the lesser outages during a risk first, then the later stages of an outage, then
// the worst outage during a risk, and then the hints. The table and the events still have these
// outages. What remains is never cut, even if it is too long.
func (s *Summary) fit(room int, hints ...string) {
	isTooLong := func(more ...string) bool { return s.countWords()+countWords(more...) > room }
	keepOutages := func(count int) {
		s.Stages = slices.DeleteFunc(s.Stages, func(stage Stage) bool { return stage.outageRank > count })
	}
	if isTooLong(hints...) {
		keepOutages(1)
	}
	if isTooLong(hints...) {
		s.Why = cmp.Or(s.briefWhy, s.Why)
	}
	if isTooLong(hints...) {
		keepOutages(0)
	}
	for _, hint := range hints {
		if !isTooLong(hint) {
			s.addRemarks(hint)
		}
	}
}

// countWords returns the length of s as addSummary prints it.
func (s *Summary) countWords() int {
	count := countWords(s.Verdict+cmp.Or(s.Lead, s.Statement), s.Why, s.Meanwhile, s.Remarks)
	for _, stage := range s.Stages {
		count += countWords(stage.Verb, stage.When, stage.What)
	}
	return count
}

func countWords(texts ...string) int { return len(strings.Fields(strings.Join(texts, " "))) }
