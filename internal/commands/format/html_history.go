package format

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// maxErrorLanes limits the rows of the chart that show errors. If there are more errors, the last
// row shows all the remaining ones.
const maxErrorLanes = 8

// addCaptureLanes adds a row to the chart for each distinct error in the captures. Root causes come
// first, the worst at the top, followed by the errors that result from them. If there are more than
// maxErrorLanes errors, the last of these rows shows all the remaining ones. A final row shows
// which times the captures cover.
func (c *timelineChart) addCaptureLanes() {
	causes, effects := lists.Split(c.Errors, func(p *timeline.ErrorPeriod) bool { return len(p.CausedBy) == 0 })
	groups := lists.GroupBy(append(causes, effects...), func(p *timeline.ErrorPeriod) string { return p.Fingerprint })
	uses := make(map[string]int)
	for i, periods := range groups[:min(len(groups), maxErrorLanes)] {
		lane := chartLane{Label: errorLabel(periods[0]), Title: periods[0].Fingerprint, Height: laneHeight}
		uses[lane.Label]++
		// The number goes first, because the end of a long label is cut off.
		if count := uses[lane.Label]; count > 1 {
			lane.Label = fmt.Sprintf("(%d) %s", count, lane.Label)
		}
		if i == maxErrorLanes-1 && len(groups) > maxErrorLanes {
			periods = slices.Concat(groups[i:]...)
			lane = chartLane{Label: wording.Count(len(periods), "more error"), Height: laneHeight}
		}
		for _, period := range periods {
			lane.Marks = append(lane.Marks, c.errorMarks(period, len(periods) == 1)...)
		}
		c.Lanes = append(c.Lanes, lane)
	}
	c.addCoverageLane()
}

// errorLabel returns the label for the lane of an error, such as "N2 down".
func errorLabel(p *timeline.ErrorPeriod) string {
	if p.Node == 0 {
		return p.Rule
	}
	return cluster.NodeID(p.Node).String() + " " + cmp.Or(p.NodeState, p.Rule)
}

// tickWidth is the width of the narrow bar for a state that was seen in only one capture, in
// percent of the chart.
const tickWidth = 0.6

// errorMarks returns the marks for one period of an error: a pale bar for the time in which the
// error may have existed, and on top of it a solid bar for the time in which it certainly did.
func (c *timelineChart) errorMarks(period *timeline.ErrorPeriod, isLabelled bool) []laneMark {
	title := c.Describe(&period.Period)
	marks := c.between("possible", title, period.Began.Earliest, cmp.Or(period.Ended.Latest, c.span.Latest))
	from, to := period.Certain().Earliest, period.Certain().Latest
	if from == 0 {
		return marks
	}
	certain := c.plainMark("faulty", title, from, to)
	if certain.Width < tickWidth && from <= c.span.Latest && to >= c.span.Earliest {
		certain.From, certain.Width = min(certain.From, 100-tickWidth), tickWidth
	}
	if period.Impact == timeline.ImpactData {
		certain.Class = "at-risk"
	}
	if length := period.ProvenLength(); isLabelled && length > 0 {
		isExact := period.Began.IsExact() && period.Ended.IsExact() && length == to-from
		certain.DurationLabel = durationLabel(length, !isExact)
		certain.placeLabel(0, 100)
	}
	return append(marks, certain)
}

// addCoverageLane draws the time that checked captures cover.
func (c *timelineChart) addCoverageLane() {
	lane := chartLane{Label: wording.GroupDigits(c.Captures.Checked) + " checked", Height: laneHeight}
	at := c.span.Earliest
	extend := func(class, title string, to timeline.Time) {
		lane.Marks = append(lane.Marks, c.between(class, title, at, to)...)
		at = max(at, to)
	}
	const uncovered = "No checked capture is dated to this time"
	checked := c.Captures.Window
	extend("unknown", uncovered, checked.Earliest)
	margin := (c.span.Latest - c.span.Earliest) / 100 // makes a gap of one capture visible
	for _, gap := range c.Gaps {
		extend("checked", "", min(gap.Window.Earliest-margin, checked.Latest))
		extend("unknown", "Could not check "+gap.Capture, gap.Window.Latest+margin)
	}
	extend("checked", "", checked.Latest)
	extend("unknown", uncovered, c.span.Latest)
	c.Lanes = append(c.Lanes, lane)
}

// between returns a list with one unlabelled mark for the interval between the two given times. It
// returns nil if that mark would have no width in the chart.
func (c *timelineChart) between(class, title string, from, to timeline.Time) []laneMark {
	if mark := c.plainMark(class, title, from, to); mark.Width > 0 {
		return []laneMark{mark}
	}
	return nil
}
