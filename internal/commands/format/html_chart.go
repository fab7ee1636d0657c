package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A timelineChart is the template data of the SVG chart of a timeline: lanes for partitions and
// nodes, and numbered events. Horizontal offsets are percentages of the time range.
type timelineChart struct {
	*timeline.Timeline
	span      timeline.Window
	TimeRange string
	// HasLongTimes is set if the time of some event has a date or is an interval.
	HasLongTimes bool
	Height       int // total height of the lanes, in pixels
	Lanes        []chartLane
	Pins         []eventPin
	Ticks        []axisTick
	// NumberedEvents have a pin in the chart. OtherEvents are only listed below it.
	NumberedEvents, OtherEvents []chartEvent
	OmittedEvents               int // the number of events that withFewOthers left out
}

type chartEvent struct {
	timeline.Event
	Clock string
}

// HasUnavailablePartition reports whether any partition was unavailable during the timeline.
func (c *timelineChart) HasUnavailablePartition() bool {
	return slices.ContainsFunc(c.Partitions, func(p timeline.Partition) bool { return len(p.Outages) > 0 })
}

// Legend returns a sample mark for each class that occurs in the chart.
func (c *timelineChart) Legend() (legend []laneMark) {
	for _, mark := range []laneMark{
		{Class: "checked", Title: "checked captures"},
		{Class: "at-risk", Title: "data at risk"},
		{Class: "faulty", Title: "error"},
		{Class: "possible", Title: "error possible: the captures cannot tell"},
		{Class: "available", Title: "available or up"},
		{Class: "unavailable", Title: "partition unavailable"},
		{Class: "down", Title: "node down, or no metadata quorum"},
		{Class: "starting", Title: "starting"},
		{Class: "unresponsive", Title: "paused or out of contact"},
		{Class: "unknown", Title: "unknown"},
	} {
		same := func(drawn laneMark) bool { return drawn.Class == mark.Class }
		if slices.ContainsFunc(c.Lanes, func(l chartLane) bool { return slices.ContainsFunc(l.Marks, same) }) {
			legend = append(legend, mark)
		}
	}
	return legend
}

// A chartLane is one row of a timeline chart. Heading and spacer rows have no marks.
type chartLane struct {
	Label, Detail, Title string
	// Kind is the CSS class of the row: "heading" for a heading, "gap" for a spacer, and empty for
	// a lane with marks.
	Kind            string
	Height, CenterY int
	backgroundClass string        // CSS class of the time between marks; empty means "available"
	end             timeline.Time // when the node of the lane was removed, or 0
	Marks           []laneMark
}

// A laneMark is an interval in which a partition or node was in one state. Class is the CSS class
// of that state.
type laneMark struct {
	Class, Title, DurationLabel string
	From, Width                 float64
	// LabelPlacement is where DurationLabel is drawn: "inside" the mark, "after" (right of) it,
	// "before" (left of) it, or nowhere if empty.
	LabelPlacement string
}

// IsBar reports whether the mark is drawn as a bar instead of a line.
func (m laneMark) IsBar() bool {
	return slices.Contains([]string{"unavailable", "down", "at-risk", "faulty", "possible"}, m.Class)
}

// End returns the offset of the mark's right edge, in percent.
func (m laneMark) End() float64 { return m.From + m.Width }

// An eventPin marks a numbered event in the chart. Offset is the position of the event's time.
// LabelOffset is the position of its number, moved to avoid overlaps.
type eventPin struct {
	Number              int
	LabelY              int // the baseline of the number, in pixels
	Offset, LabelOffset float64
}

type axisTick struct {
	Offset float64
	Text   string
	// IsCrowded is set if a phone has no room for the label between those of its neighbours.
	IsCrowded bool
}

// IsAtEdge reports whether the tick is so close to the right edge that its centered label may
// overflow the screen of a phone. On such a screen, half a label takes up to 11% of the axis, and
// the margin of the page has room for 4%.
func (t axisTick) IsAtEdge() bool { return t.Offset > 93 }

// Row heights of the chart in pixels, which must match page.css, and limits on its content.
const (
	laneHeight    = 26
	headingHeight = 34
	gapHeight     = 8

	maxPartitionLanes = 8
	maxNodeLanes      = 6
	maxPinsPerRow     = 10
	maxOtherEvents    = 100
	maxLabelBytes     = 14
	maxNodesInLabel   = 3
)

// chartServerLogs returns the chart of the events in the server logs of a result, or nil if it has
// no server logs. It sanitizes the text of the events.
func chartServerLogs(result *diagnosis.Result) *timelineChart {
	if result.Capture == nil || len(result.Capture.ServerLogs) == 0 {
		return nil
	}
	t := timeline.New(result.Capture.ServerLogs)
	if result.Verdict.Severity == lint.Error {
		t.MarkClusterFaulty()
	}
	t = page.SanitizedCopy(t)
	all := t.ListedEvents()
	events := withFewOthers(all)
	chart := newTimelineChart(t, events)
	if chart != nil {
		chart.OmittedEvents = len(all) - len(events)
	}
	return chart
}

// newTimelineChart lays out a chart of t with the given events. It returns nil if t covers no time.
func newTimelineChart(t *timeline.Timeline, events []timeline.Event) *timelineChart {
	span := t.Span()
	if span.Latest <= span.Earliest {
		return nil
	}
	chart := &timelineChart{Timeline: t, TimeRange: t.FormatSpan(), span: span}
	chart.addEvents(events)
	if len(chart.Pins) > 0 { // a row for the numbers of the events
		chart.addHeading("Events")
	}
	if t.Captures.Count > 0 {
		chart.addHeading("Captures")
		chart.addCaptureLanes()
	}
	if t.From < t.To {
		chart.addLogLanes()
	}
	for i := range chart.Lanes {
		chart.Lanes[i].CenterY = chart.Height + laneHeight/2
		chart.Height += chart.Lanes[i].Height
	}
	chart.addTicks()
	return chart
}

// addLogLanes adds the lanes that the server logs yield.
func (c *timelineChart) addLogLanes() {
	c.addHeading("Partitions")
	c.addPartitionLanes()
	if len(c.MetadataQuorumLosses) > 0 {
		c.Lanes = append(c.Lanes, chartLane{Kind: "gap", Height: gapHeight})
		c.addLane(chartLane{Label: "Metadata", Detail: "quorum"}, c.From,
			c.newMarks("down", "The metadata store had no quorum", c.MetadataQuorumLosses))
	}
	c.addHeading("Nodes")
	c.addNodeLanes()
}

func (c *timelineChart) addHeading(text string) {
	c.Lanes = append(c.Lanes, chartLane{Label: text, Kind: "heading", Height: headingHeight})
}

// offsetOf returns the horizontal position of t in percent, clamped to the chart.
func (c *timelineChart) offsetOf(t timeline.Time) float64 {
	from, to := c.span.Earliest, c.span.Latest
	return 100 * float64(min(max(t, from), to)-from) / float64(to-from)
}

// plainMark returns a mark without a duration label.
func (c *timelineChart) plainMark(class, title string, from, to timeline.Time) laneMark {
	return laneMark{Class: class, Title: title, From: c.offsetOf(from), Width: c.offsetOf(to) - c.offsetOf(from)}
}

// newMark returns a mark for the interval between the two given times, labelled with its duration.
// An end time of zero means that the interval has not ended. atLeast means that the duration is a
// lower bound.
func (c *timelineChart) newMark(class, description string, from, to timeline.Time, atLeast bool) laneMark {
	mark := c.plainMark(class, "", from, cmp.Or(to, c.To))
	mark.DurationLabel = durationLabel(to-from, atLeast)
	mark.Title = fmt.Sprintf("%s from %s to %s (%s)",
		description, c.FormatTime(from), c.FormatTime(to), mark.DurationLabel)
	if to == 0 {
		mark.Title = fmt.Sprintf("%s since %s", description, c.FormatTime(from))
		mark.DurationLabel = wording.LowerBound(c.To-from) + ", ongoing"
	}
	return mark
}

func durationLabel(length timeline.Time, isLowerBound bool) string {
	if isLowerBound {
		return "≥ " + wording.LowerBound(length)
	}
	return wording.Duration(length)
}

// placeLabel sets m.LabelPlacement so that the duration label fits inside, after or before the
// mark. The label must stay between the offsets previousEnd and nextStart. If it fits nowhere, no
// placement is set. placeLabel returns the offset at which the mark and its label end.
func (m *laneMark) placeLabel(previousEnd, nextStart float64) float64 {
	const padding, characterWidth = 6, 3.2 // in percent of the chart on a phone
	room := padding + characterWidth*float64(len([]rune(m.DurationLabel)))
	switch {
	case m.Width >= room:
		m.LabelPlacement = "inside"
	case m.End()+room <= nextStart:
		m.LabelPlacement = "after"
		return m.End() + room
	case m.From-room >= previousEnd:
		m.LabelPlacement = "before"
	}
	return m.End()
}

func (c *timelineChart) newMarks(class, description string, intervals []timeline.Interval) (marks []laneMark) {
	for _, i := range intervals {
		marks = append(marks, c.newMark(class, description, i.From, i.To, i.AtLeast))
	}
	return marks
}

// addLane adds a row to the chart, and draws the given marks in it. From the given time onwards, it
// fills the gaps between the marks with the background style of the row.
func (c *timelineChart) addLane(lane chartLane, since timeline.Time, marks []laneMark) {
	lane.Height = laneHeight
	slices.SortStableFunc(marks, func(x, y laneMark) int { return cmp.Compare(x.From, y.From) })
	drawnUntil := c.offsetOf(since)
	labelledUntil := 0.0
	for i, mark := range marks {
		if mark.DurationLabel != "" {
			labelledUntil = mark.placeLabel(max(drawnUntil, labelledUntil), firstOccupiedOffset(marks[i+1:]))
		}
		lane.addBackground(drawnUntil, mark.From)
		lane.Marks = append(lane.Marks, mark)
		drawnUntil = max(drawnUntil, mark.End())
	}
	end := cmp.Or(lane.end, c.span.Latest)
	lane.addBackground(drawnUntil, c.offsetOf(min(c.To, end)))
	const uncovered = "Unknown: the server logs do not cover this time"
	lane.Marks = append(lane.Marks, c.between("unknown", uncovered, c.span.Earliest, c.From)...)
	lane.Marks = append(lane.Marks, c.between("unknown", uncovered, c.To, end)...)
	c.Lanes = append(c.Lanes, lane)
}

// addBackground fills the lane between two offsets, if there is room between them.
func (l *chartLane) addBackground(from, to float64) {
	if to > from {
		l.Marks = append(l.Marks, laneMark{Class: cmp.Or(l.backgroundClass, "available"), From: from, Width: to - from})
	}
}

// firstOccupiedOffset returns the offset of the first mark that is a bar or has a label. If there
// is none, it returns 100, the right edge of the chart.
func firstOccupiedOffset(marks []laneMark) float64 {
	for _, mark := range marks {
		if mark.DurationLabel != "" || mark.IsBar() {
			return mark.From
		}
	}
	return 100
}

// A partitionGroup holds the partitions that share a lane.
type partitionGroup struct {
	ids     []cluster.PartitionID
	drawn   *timeline.Partition // the first partition, or the union of all if isMixed
	longest timeline.Time       // the duration of the longest outage
	isMixed bool                // the partitions have different marks
}

func partitionID(p timeline.Partition) cluster.PartitionID { return p.ID }

// groupPartitions assigns the partitions to the rows of the chart, and returns one group for each
// row. Normally each partition has its own row. If there are more than maxPartitionLanes
// partitions, those that were unavailable at the same times share a row. If that still gives too
// many rows, the last allowed row takes all the remaining partitions.
func (c *timelineChart) groupPartitions() []*partitionGroup {
	if len(c.Partitions) <= maxPartitionLanes {
		return lists.Map(lists.GroupBy(c.Partitions, partitionID), c.newPartitionGroup)
	}
	groups := lists.Map(lists.GroupBy(c.Partitions, c.laneShape), c.newPartitionGroup)
	slices.SortStableFunc(groups, func(x, y *partitionGroup) int {
		return cmp.Or(cmp.Compare(y.longest, x.longest), cmp.Compare(len(x.drawn.Unknown), len(y.drawn.Unknown)))
	})
	if len(groups) <= maxPartitionLanes {
		return groups
	}
	groups[maxPartitionLanes-1].absorb(groups[maxPartitionLanes:])
	return groups[:maxPartitionLanes]
}

// absorb adds the partitions of others to g, whose lane then shows the marks of all of them.
func (g *partitionGroup) absorb(others []*partitionGroup) {
	var drawn []*timeline.Partition
	for _, other := range others {
		g.ids = append(g.ids, other.ids...)
		drawn = append(drawn, other.drawn)
	}
	slices.Sort(g.ids)
	g.drawn = g.drawn.Union(drawn...)
	g.isMixed = true
}

// laneShape returns a key that is equal for partitions whose marks have the same classes and
// offsets, rounded to whole percents.
func (c *timelineChart) laneShape(partition timeline.Partition) string {
	shape := fmt.Sprintf("%d outages: ", len(partition.Outages))
	for _, span := range slices.Concat(partition.Outages, partition.Unknown) {
		shape += fmt.Sprintf("%.0f-%.0f ", c.offsetOf(span.From), c.offsetOf(cmp.Or(span.To, c.To)))
	}
	return shape
}

func (c *timelineChart) newPartitionGroup(partitions []timeline.Partition) *partitionGroup {
	group := &partitionGroup{ids: lists.Map(partitions, partitionID), drawn: &partitions[0]}
	for _, outage := range group.drawn.Outages {
		group.longest = max(group.longest, cmp.Or(outage.To, c.To)-outage.From)
	}
	return group
}

func (c *timelineChart) addPartitionLanes() {
	for _, group := range c.groupPartitions() {
		lane := chartLane{Label: wording.IDRanges(group.ids), Title: wording.NounWithIDs("partition", group.ids)}
		if len(lane.Label) > maxLabelBytes {
			lane.Detail = lane.Label
			lane.Label = fmt.Sprintf("%d and %d more", group.ids[0], len(group.ids)-1)
		}
		description := wording.Capitalize(lane.Title) +
			wording.Plural(len(group.ids), " was unavailable", " were unavailable")
		if group.isMixed {
			description = "At least one of " + lane.Title + " was unavailable"
		}
		marks := c.newMarks("unavailable", description, group.drawn.Outages)
		for _, u := range group.drawn.Unknown {
			const title = "Unknown: the server logs do not show whether requests were served"
			marks = append(marks, c.plainMark("unknown", title, u.From, cmp.Or(u.To, c.To)))
		}
		c.addLane(lane, cmp.Or(group.drawn.Since, c.From), c.withCapturedOutages(marks, group.ids))
	}
}

// withCapturedOutages appends to the given marks the outages that captures show, and returns the
// result. It appends a narrow mark at the time of each capture in which any of the given partitions
// is unavailable, unless a bar already covers that time.
func (c *timelineChart) withCapturedOutages(marks []laneMark, ids []cluster.PartitionID) []laneMark {
	for _, at := range c.CapturedUnavailable(ids) {
		from := min(c.offsetOf(at), 100-tickWidth)
		covers := func(m laneMark) bool { return m.IsBar() && m.From <= from && from <= m.End() }
		if !slices.ContainsFunc(marks, covers) {
			title := "Unavailable in the capture of " + c.FormatTime(at)
			marks = append(marks, laneMark{Class: "unavailable", Title: title, From: from, Width: tickWidth})
		}
	}
	return marks
}

// addNodeLanes adds a lane for each node. Above maxNodeLanes, the nodes that were never down share
// a lane.
func (c *timelineChart) addNodeLanes() {
	var alwaysUp []cluster.NodeID
	var withoutLog []timeline.Node
	for _, n := range c.Nodes {
		switch {
		case !n.HasLog:
			withoutLog = append(withoutLog, n)
		case len(n.Downtimes) == 0 && len(c.Nodes) > maxNodeLanes:
			alwaysUp = append(alwaysUp, n.ID)
		default:
			c.addNodeLane(n)
		}
	}
	if len(alwaysUp) > 0 {
		lane := chartLane{Label: wording.JoinAnd(alwaysUp), Title: wording.JoinAnd(alwaysUp)}
		if len(alwaysUp) > maxNodesInLabel {
			lane.Label = wording.Join(alwaysUp[:maxNodesInLabel], ", ")
			lane.Detail = fmt.Sprintf("and %d more", len(alwaysUp)-maxNodesInLabel)
		}
		c.addLane(lane, c.From, nil)
	}
	for _, n := range withoutLog {
		c.addNodeLane(n)
	}
}

func (c *timelineChart) addNodeLane(node timeline.Node) {
	id := node.ID.String()
	lane := chartLane{Label: id, Detail: node.Name, Title: strings.TrimSpace(id + " " + node.Name), end: node.RemovedBy}
	var marks []laneMark
	for _, downtime := range node.Downtimes {
		class, description := "down", id+" was down"
		if downtime.Cause.ProcessSurvives() {
			class, description = "unresponsive", id+" was unresponsive"
		}
		if downtime.Cause == timeline.Slow {
			description = id + " had lost contact with other nodes"
		}
		if downtime.To == 0 && node.RemovedBy != 0 {
			description += " until it was removed"
			marks = append(marks, c.between(class, description, downtime.From, node.RemovedBy)...)
			continue
		}
		marks = append(marks, c.newMark(class, description, downtime.From, downtime.To, downtime.AtLeast))
		if downtime.ReadyTime > downtime.To && downtime.To != 0 {
			marks = append(marks, c.plainMark("starting", id+" was starting", downtime.To, downtime.ReadyTime))
		}
	}
	if !node.HasLog {
		lane.backgroundClass = "unknown"
		lane.Detail = "no server log"
	}
	c.addLane(lane, node.Since, marks)
}

// addEvents numbers the key events, and spaces their labels so that they do not overlap.
func (c *timelineChart) addEvents(all []timeline.Event) {
	for _, e := range all {
		if e.Name == "" { // a title that starts with a name keeps its case
			e.Title = wording.Capitalize(e.Title)
		}
		event := chartEvent{e, c.FormatWindow(e.When())}
		c.HasLongTimes = c.HasLongTimes || len(event.Clock) > len(time.TimeOnly)
		if e.IsKey {
			c.NumberedEvents = append(c.NumberedEvents, event)
			c.Pins = append(c.Pins, eventPin{Number: len(c.NumberedEvents), Offset: c.offsetOf(e.Position())})
		} else {
			c.OtherEvents = append(c.OtherEvents, event)
		}
	}
	c.spacePinLabels()
}

// withFewOthers shortens a list of events. It keeps the last maxOtherEvents events, and of the
// earlier ones only the key events.
func withFewOthers(events []timeline.Event) []timeline.Event {
	old := max(0, len(events)-maxOtherEvents)
	return append(lists.Filter(events[:old], func(e timeline.Event) bool { return e.IsKey }), events[old:]...)
}

// spacePinLabels resolves overlapping labels twice, once by pushing right and once by pushing left.
// Both layouts keep the minimum distance, so their average does too.
func (c *timelineChart) spacePinLabels() {
	hasTwoRows := len(c.Pins) > maxPinsPerRow
	right := make([]float64, len(c.Pins))
	left := make([]float64, len(c.Pins))
	// The distances are in percent of the chart, which is about 200 pixels wide on a phone.
	distance := func(i int) float64 {
		if hasTwoRows {
			return 5
		}
		if i >= 9 { // the number has two digits
			return 9.5
		}
		return 6
	}
	for i := range c.Pins {
		c.Pins[i].LabelY = lowerPinY
		if hasTwoRows && i%2 == 0 {
			c.Pins[i].LabelY = upperPinY
		}
		right[i] = min(c.Pins[i].Offset, maxPinOffset)
		if i > 0 {
			right[i] = max(right[i], right[i-1]+distance(i))
		}
	}
	for i := len(c.Pins) - 1; i >= 0; i-- {
		left[i] = min(c.Pins[i].Offset, maxPinOffset)
		if i+1 < len(c.Pins) {
			left[i] = min(left[i], left[i+1]-distance(i+1))
		}
		c.Pins[i].LabelOffset = (right[i] + left[i]) / 2
	}
	// Labels beyond an edge of the chart push their neighbours inwards.
	limit := 0.0
	for i := range c.Pins {
		c.Pins[i].LabelOffset = max(c.Pins[i].LabelOffset, limit)
		limit = c.Pins[i].LabelOffset + distance(i+1)
	}
	limit = maxPinOffset
	for i := range slices.Backward(c.Pins) {
		c.Pins[i].LabelOffset = min(c.Pins[i].LabelOffset, limit)
		limit = c.Pins[i].LabelOffset - distance(i)
	}
}

const (
	maxPinOffset         = 98.0
	lowerPinY, upperPinY = 12, -3
)

var tickIntervals = []time.Duration{
	5 * time.Second, 10 * time.Second, 15 * time.Second, 30 * time.Second,
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour,
	7 * 24 * time.Hour, 30 * 24 * time.Hour, 91 * 24 * time.Hour, 365 * 24 * time.Hour,
}

const targetTickCount = 6

// tickInterval chooses the distance between the labels of a time axis of the given length. It
// returns the shortest of tickIntervals that divides the axis into fewer than targetTickCount
// steps. If none does, it returns the longest.
func tickInterval(length time.Duration) time.Duration {
	for _, interval := range tickIntervals {
		if length/interval < targetTickCount {
			return interval
		}
	}
	return tickIntervals[len(tickIntervals)-1]
}

// tickLayout returns the time layout for ticks that are step apart.
func tickLayout(step time.Duration) string {
	switch {
	case step < time.Minute:
		return time.TimeOnly
	case step < 24*time.Hour:
		return "15:04"
	case step < 365*24*time.Hour:
		return "2 Jan"
	}
	return "Jan 2006"
}

// addTicks labels the time axis at the multiples of a round interval.
func (c *timelineChart) addTicks() {
	step := tickInterval(time.Duration(c.span.Latest - c.span.Earliest))
	layout := tickLayout(step)
	first := (c.span.Earliest/timeline.Time(step) + 1) * timeline.Time(step)
	const phoneCharacterWidth = 3.6 // percent of the axis
	free := 0.0                     // the first offset at which a phone has room for another label
	for at := first; at < c.span.Latest && len(c.Ticks) < 2*targetTickCount; at += timeline.Time(step) {
		tick := axisTick{Offset: c.offsetOf(at), Text: at.UTC().Format(layout)}
		if tick.IsCrowded = tick.Offset < free; !tick.IsCrowded {
			free = tick.Offset + phoneCharacterWidth*float64(len(tick.Text)+1)
		}
		c.Ticks = append(c.Ticks, tick)
	}
}
