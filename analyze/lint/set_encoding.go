package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// unexplainedSuppression replaces every suppression in Set.Lines, which prints no reasons. Ranges
// that were suppressed for different reasons can then be merged.
var unexplainedSuppression = &Suppression{}

// Lines returns the set as text, with one line for each log and severity. The lines omit the
// reasons of suppressions.
//
//	error: log 3, segments 0-4, 7
//	suppressed note: log 3, segment 5
//	warning: log 4, trimmed segments 0-1
//	warning: partitions 0-2
func (s Set) Lines() (lines []string) {
	ranges := s.Map(func(r *Range) {
		if r.Suppressed != nil {
			r.Suppressed = unexplainedSuppression
		}
	}).Ranges
	compareLines := func(a, b Range) int {
		return cmp.Or(cmp.Compare(a.Log, b.Log), compareWeight(b, a), cmp.Compare(a.adjective(), b.adjective()))
	}
	slices.SortStableFunc(ranges, compareLines)
	for _, run := range lists.Runs(ranges, func(a, b Range) bool { return compareLines(a, b) == 0 }) {
		lines = append(lines, formatLine(s.Unit, run))
	}
	return lines
}

// formatLine returns one line of Set.Lines. The given ranges must differ only in First and Last.
func formatLine(unit Unit, ranges []Range) string {
	first := ranges[0]
	var line []byte
	if first.Suppressed != nil {
		line = append(line, "suppressed "...)
	}
	line = append(line, first.Severity.String()+": "...)
	if unit == SegmentUnit {
		line = fmt.Appendf(line, "log %d, %s", first.Log, first.adjective())
	}
	line = append(line, unit...)
	if len(ranges) > 1 || first.First != first.Last {
		line = append(line, 's')
	}
	separator := " "
	for _, r := range ranges {
		line = r.appendIDs(append(line, separator...))
		separator = ", "
	}
	return string(line)
}

// adjective returns "trimmed " for a trimmed range, and otherwise "". Set.Lines prints it before
// the word "segment".
func (r Range) adjective() string { return wording.If(r.IsTrimmed, "trimmed ") }

// appendIDs appends "7" or "0-4" to text.
func (r Range) appendIDs(text []byte) []byte {
	text = strconv.AppendUint(text, uint64(r.First), 10)
	if r.Last != r.First {
		text = strconv.AppendUint(append(text, '-'), uint64(r.Last), 10)
	}
	return text
}
