package lint

import (
	"cmp"
	"slices"
	"strconv"
)

// suppressedMark follows the severity in a line of suppressed ranges.
const suppressedMark = " suppressed"

// unexplainedSuppression stands for the suppression of a range in a line, which has no reason.
var unexplainedSuppression = &Suppression{}

// Lines returns the set as text, with one line for each log and severity. The lines omit the
// reasons of suppressions.
//
//	log 3 error: 0-4 7
//	log 3 note suppressed: 5
//	partitions warning: 0-2
func (s Set) Lines() (lines []string) {
	ranges := s.Map(func(r *Range) {
		if r.Suppressed != nil {
			r.Suppressed = unexplainedSuppression
		}
	}).Ranges
	compareLines := func(a, b Range) int { return cmp.Or(cmp.Compare(a.Log, b.Log), compareWeight(b, a)) }
	slices.SortStableFunc(ranges, compareLines)
	var line []byte
	for i, r := range ranges {
		if len(line) == 0 {
			if s.Unit == SegmentUnit {
				line = strconv.AppendUint(append(line, "log "...), uint64(r.Log), 10)
			} else {
				line = append(line, s.Unit.plural()...)
			}
			if line = append(append(line, ' '), r.Severity.String()...); r.Suppressed != nil {
				line = append(line, suppressedMark...)
			}
			line = append(line, ':')
		}
		if line = r.appendIDs(append(line, ' ')); i == len(ranges)-1 || compareLines(r, ranges[i+1]) != 0 {
			lines, line = append(lines, string(line)), line[:0]
		}
	}
	return lines
}

// appendIDs appends "7" or "0-4" to text.
func (r Range) appendIDs(text []byte) []byte {
	if text = strconv.AppendUint(text, uint64(r.First), 10); r.Last != r.First {
		text = strconv.AppendUint(append(text, '-'), uint64(r.Last), 10)
	}
	return text
}
