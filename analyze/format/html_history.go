package format

import (
	"cmp"
	"slices"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// maxErrorLanes limits the lanes of errors. The last one takes all that remain.
const maxErrorLanes = 8

// addCaptureLanes adds a lane for each error of the captures, the worst first, and one for the time
// that the captures cover.
func (b *timelineChart) addCaptureLanes() {
	groups := lists.GroupBy(b.Errors, func(p *timeline.ErrorPeriod) string { return p.Fingerprint })
	for i, periods := range groups[:min(len(groups), maxErrorLanes)] {
		first := periods[0]
		lane := chartLane{Label: cmp.Or(first.Name, first.Rule), Title: first.Fingerprint, Height: laneHeight}
		if i == maxErrorLanes-1 && len(groups) > maxErrorLanes {
			periods = slices.Concat(groups[i:]...)
			lane = chartLane{Label: wording.Count(len(periods), "more error"), Height: laneHeight}
		}
		for _, period := range periods {
			lane.Marks = append(lane.Marks, b.errorMarks(period, len(periods) == 1)...)
		}
		b.Lanes = append(b.Lanes, lane)
	}
	b.addCoverageLane()
}

// errorMarks returns a bar for the time between the captures that have an error, on top of a pale
// one for the time in which it may have existed.
func (b *timelineChart) errorMarks(period *timeline.ErrorPeriod, isLabelled bool) []laneMark {
	title := b.DescribeError(period)
	marks := b.between("possible", title, period.Began.Earliest, cmp.Or(period.Ended.Latest, b.span.Latest))
	from := cmp.Or(period.Began.Latest, period.LastSeen)
	if from == 0 {
		return marks
	}
	to := max(from, period.LastSeen, period.Ended.Earliest)
	certain := laneMark{Class: "faulty", Title: title, From: b.offsetOf(from), Width: b.offsetOf(to) - b.offsetOf(from)}
	if period.Impact == timeline.ImpactData {
		certain.Class = "at-risk"
	}
	if isLabelled && to > from {
		isExact := period.Began.IsExact() && period.Ended.IsExact()
		certain.DurationLabel = wording.If(!isExact, "≥ ") + wording.Duration(to-from)
		certain.placeLabel(0, 100)
	}
	return append(marks, certain)
}

// addCoverageLane draws the time that checked captures cover.
func (b *timelineChart) addCoverageLane() {
	lane := chartLane{Label: wording.GroupDigits(b.Captures.Checked) + " checked", Height: laneHeight}
	at := b.span.Earliest
	extend := func(class, title string, to timeline.Time) {
		lane.Marks = append(lane.Marks, b.between(class, title, at, to)...)
		at = max(at, to)
	}
	const uncovered = "No checked capture is dated to this time"
	checked := b.Captures.Window
	extend("unknown", uncovered, checked.Earliest)
	margin := (b.span.Latest - b.span.Earliest) / 100 // makes a gap of one capture visible
	for _, gap := range b.Gaps {
		extend("checked", "", min(gap.Window.Earliest-margin, checked.Latest))
		extend("unknown", "Could not check "+gap.Capture, gap.Window.Latest+margin)
	}
	extend("checked", "", checked.Latest)
	extend("unknown", uncovered, b.span.Latest)
	b.Lanes = append(b.Lanes, lane)
}

// between returns a mark without a label, or none if the chart has no time between from and to.
func (b *timelineChart) between(class, title string, from, to timeline.Time) []laneMark {
	width := b.offsetOf(to) - b.offsetOf(from)
	if width <= 0 {
		return nil
	}
	return []laneMark{{Class: class, Title: title, From: b.offsetOf(from), Width: width}}
}
