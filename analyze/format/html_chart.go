package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/wording"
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
}

type chartEvent struct {
	timeline.Event
	Clock string
}

// HasUnavailablePartition reports whether any partition was unavailable during the timeline.
func (b *timelineChart) HasUnavailablePartition() bool {
	return slices.ContainsFunc(b.Partitions, func(p timeline.Partition) bool { return len(p.Outages) > 0 })
}

// Legend returns a sample mark for each class that occurs in the chart.
func (b *timelineChart) Legend() (legend []laneMark) {
	for _, m := range []laneMark{
		{Class: "checked", Title: "checked captures"},
		{Class: "at-risk", Title: "data at risk"},
		{Class: "faulty", Title: "error"},
		{Class: "possible", Title: "error possible: no capture shows this time"},
		{Class: "available", Title: "available or up"},
		{Class: "unavailable", Title: "partition unavailable"},
		{Class: "down", Title: "node down, or no metadata quorum"},
		{Class: "starting", Title: "starting"},
		{Class: "unresponsive", Title: "paused or isolated"},
		{Class: "unknown", Title: "unknown"},
	} {
		same := func(drawn laneMark) bool { return drawn.Class == m.Class }
		if slices.ContainsFunc(b.Lanes, func(l chartLane) bool { return slices.ContainsFunc(l.Marks, same) }) {
			legend = append(legend, m)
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
	backgroundClass string // CSS class of the time between marks; empty means "available"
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
	Offset, LabelOffset float64
}

type axisTick struct {
	Offset float64
	Text   string
}

// Row heights of the chart in pixels, which must match page.css, and limits on its content.
const (
	laneHeight    = 26
	headingHeight = 34
	gapHeight     = 8

	maxPartitionLanes = 8
	maxNodeLanes      = 6
	maxEventPins      = 12
)

// newTimelineChart lays out a chart of t with the given events. It returns nil if t covers no time.
func newTimelineChart(t *timeline.Timeline, events []timeline.Event) *timelineChart {
	span := t.Span()
	if span.Latest <= span.Earliest {
		return nil
	}
	b := &timelineChart{Timeline: t, TimeRange: t.FormatSpan(), span: span}
	if t.Captures.Count > 0 {
		b.addHeading("Captures")
		b.addCaptureLanes()
	}
	if t.From < t.To {
		b.addLogLanes()
	}
	for i := range b.Lanes {
		b.Lanes[i].CenterY = b.Height + laneHeight/2
		b.Height += b.Lanes[i].Height
	}
	b.addEvents(events)
	b.addTicks()
	return b
}

// addLogLanes adds the lanes that the server logs yield.
func (b *timelineChart) addLogLanes() {
	b.addHeading("Partitions")
	b.addPartitionLanes()
	if len(b.MetadataQuorumLosses) > 0 {
		b.Lanes = append(b.Lanes, chartLane{Kind: "gap", Height: gapHeight})
		b.addLane(chartLane{Label: "Metadata", Detail: "quorum"}, b.From,
			b.newMarks("down", "The metadata store had no quorum", b.MetadataQuorumLosses))
	}
	b.addHeading("Nodes")
	b.addNodeLanes()
}

func (b *timelineChart) addHeading(text string) {
	b.Lanes = append(b.Lanes, chartLane{Label: text, Kind: "heading", Height: headingHeight})
}

func (b *timelineChart) offsetOf(t timeline.Time) float64 {
	from, to := b.span.Earliest, b.span.Latest
	return 100 * float64(min(max(t, from), to)-from) / float64(to-from)
}

// newMark returns a mark with a duration label. A zero to means that the interval has not ended.
// atLeast means that the duration is a lower bound.
func (b *timelineChart) newMark(class, description string, from, to timeline.Time, atLeast bool) laneMark {
	m := laneMark{
		Class:         class,
		From:          b.offsetOf(from),
		Width:         b.offsetOf(cmp.Or(to, b.To)) - b.offsetOf(from),
		DurationLabel: wording.Duration(cmp.Or(to, b.To) - from),
	}
	m.Title = fmt.Sprintf("%s from %s to %s (%s)", description, b.FormatTime(from), b.FormatTime(to), m.DurationLabel)
	if to == 0 {
		m.Title = fmt.Sprintf("%s since %s", description, b.FormatTime(from))
		m.DurationLabel += ", ongoing"
	} else if atLeast {
		m.DurationLabel = "≥ " + m.DurationLabel
	}
	return m
}

// placeLabel chooses a placement for the duration label that fits between the offsets previousEnd
// and nextStart.
func (m *laneMark) placeLabel(previousEnd, nextStart float64) {
	switch room := 3 + 2.2*float64(len([]rune(m.DurationLabel))); {
	case m.Width >= room:
		m.LabelPlacement = "inside"
	case m.End()+room <= nextStart:
		m.LabelPlacement = "after"
	case m.From-room >= previousEnd:
		m.LabelPlacement = "before"
	}
}

func (b *timelineChart) newMarks(class, description string, intervals []timeline.Interval) (marks []laneMark) {
	for _, i := range intervals {
		marks = append(marks, b.newMark(class, description, i.From, i.To, i.AtLeast))
	}
	return marks
}

// addLane appends l with the given marks, and fills the gaps between them with the lane's
// background class, starting at since.
func (b *timelineChart) addLane(l chartLane, since timeline.Time, marks []laneMark) {
	l.Height = laneHeight
	slices.SortStableFunc(marks, func(x, y laneMark) int { return cmp.Compare(x.From, y.From) })
	at := b.offsetOf(since)
	for i, m := range append(marks, laneMark{From: b.offsetOf(b.To)}) {
		if m.DurationLabel != "" {
			next := 100.0
			if k := slices.IndexFunc(marks[i+1:], func(m laneMark) bool { return m.DurationLabel != "" }); k >= 0 {
				next = marks[i+1+k].From
			}
			m.placeLabel(at, next)
		}
		if m.From > at {
			l.Marks = append(l.Marks, laneMark{Class: cmp.Or(l.backgroundClass, "available"), From: at, Width: m.From - at})
		}
		at = max(at, m.End())
		if m.Class != "" {
			l.Marks = append(l.Marks, m)
		}
	}
	const uncovered = "Unknown: the server logs do not cover this time"
	l.Marks = append(l.Marks, b.between("unknown", uncovered, b.span.Earliest, b.From)...)
	l.Marks = append(l.Marks, b.between("unknown", uncovered, b.To, b.span.Latest)...)
	b.Lanes = append(b.Lanes, l)
}

// addPartitionLanes adds a lane for each partition. Above maxPartitionLanes, partitions that were
// unavailable at the same times share a lane.
func (b *timelineChart) addPartitionLanes() {
	type group struct {
		ids     []cluster.PartitionID
		first   *timeline.Partition
		longest timeline.Time
	}
	var groups []*group
	known := make(map[string]*group)
	for i := range b.Partitions {
		p := &b.Partitions[i]
		key := fmt.Sprint(p.ID)
		if len(b.Partitions) > maxPartitionLanes {
			key = ""
			for _, s := range slices.Concat(p.Outages, p.Unknown) {
				key += fmt.Sprintf("%.0f-%.0f ", b.offsetOf(s.From), b.offsetOf(cmp.Or(s.To, b.To)))
			}
		}
		g := known[key]
		if g == nil {
			g = &group{first: p}
			for _, s := range p.Outages {
				g.longest = max(g.longest, cmp.Or(s.To, b.To)-s.From)
			}
			known[key] = g
			groups = append(groups, g)
		}
		g.ids = append(g.ids, p.ID)
	}
	if len(b.Partitions) > maxPartitionLanes {
		slices.SortStableFunc(groups, func(x, y *group) int {
			return cmp.Or(cmp.Compare(y.longest, x.longest), cmp.Compare(len(x.first.Unknown), len(y.first.Unknown)))
		})
	}
	for i, g := range groups {
		// the last lane takes all remaining partitions
		if i == maxPartitionLanes-1 && len(groups) > maxPartitionLanes {
			for _, rest := range groups[i+1:] {
				g.ids = append(g.ids, rest.ids...)
			}
			slices.Sort(g.ids)
		}
		l := chartLane{Label: wording.IDRanges(g.ids), Title: wording.NounWithIDs("partition", g.ids)}
		if len(l.Label) > 14 {
			l.Label, l.Detail = fmt.Sprintf("%d of %d", len(g.ids), len(b.Partitions)), l.Label
		}
		description := wording.Capitalize(l.Title) + wording.Plural(len(g.ids), " was unavailable", " were unavailable")
		marks := b.newMarks("unavailable", description, g.first.Outages)
		for _, u := range g.first.Unknown {
			marks = append(marks, laneMark{
				Class: "unknown",
				From:  b.offsetOf(u.From),
				Width: b.offsetOf(cmp.Or(u.To, b.To)) - b.offsetOf(u.From),
				Title: "Unknown: the leader's server log is missing",
			})
		}
		b.addLane(l, cmp.Or(g.first.Since, b.From), marks)
		if i == maxPartitionLanes-1 {
			break
		}
	}
}

// addNodeLanes adds a lane for each node. Above maxNodeLanes, the nodes that were never down share
// a lane.
func (b *timelineChart) addNodeLanes() {
	var alwaysUp []cluster.NodeID
	var withoutLog []timeline.Node
	for _, n := range b.Nodes {
		switch {
		case !n.HasLog:
			withoutLog = append(withoutLog, n)
		case len(n.Downtimes) == 0 && len(b.Nodes) > maxNodeLanes:
			alwaysUp = append(alwaysUp, n.ID)
		default:
			b.addNodeLane(n)
		}
	}
	if len(alwaysUp) > 0 {
		lane := chartLane{Label: wording.JoinAnd(alwaysUp), Title: wording.JoinAnd(alwaysUp)}
		if len(alwaysUp) > 3 {
			lane.Label, lane.Detail = wording.Join(alwaysUp[:3], ", "), fmt.Sprintf("and %d more", len(alwaysUp)-3)
		}
		b.addLane(lane, b.From, nil)
	}
	for _, n := range withoutLog {
		b.addNodeLane(n)
	}
}

func (b *timelineChart) addNodeLane(n timeline.Node) {
	id := n.ID.String()
	l := chartLane{Label: id, Detail: n.Name, Title: strings.TrimSpace(id + " " + n.Name)}
	var marks []laneMark
	for _, downtime := range n.Downtimes {
		class, description := "down", id+" was down"
		if downtime.Cause.ProcessSurvives() {
			class, description = "unresponsive", id+" was unresponsive"
		}
		marks = append(marks, b.newMark(class, description, downtime.From, downtime.To, downtime.AtLeast))
		if downtime.ReadyTime > downtime.To && downtime.To != 0 {
			marks = append(marks, laneMark{
				Class: "starting",
				From:  b.offsetOf(downtime.To),
				Width: b.offsetOf(downtime.ReadyTime) - b.offsetOf(downtime.To),
				Title: id + " was starting",
			})
		}
	}
	if !n.HasLog {
		l.backgroundClass, l.Detail = "unknown", "no server log"
	}
	b.addLane(l, n.Since, marks)
}

// addEvents numbers the maxEventPins most important events and spaces their labels so that they do
// not overlap.
func (b *timelineChart) addEvents(all []timeline.Event) {
	var outages, others, routine []int // indexes into all, by descending importance
	for i, e := range all {
		switch {
		case e.IsHarmful(), e.Error != "":
			outages = append(outages, i)
		case e.IsRoutine(), e.IsDetail:
			routine = append(routine, i)
		default:
			others = append(others, i)
		}
	}
	numbered := slices.Concat(outages, others, routine)[:min(len(all), maxEventPins)]
	for i, e := range all {
		if e.Name == "" { // a title that starts with a name keeps its case
			e.Title = wording.Capitalize(e.Title)
		}
		event := chartEvent{e, b.FormatWindow(e.When())}
		b.HasLongTimes = b.HasLongTimes || len(event.Clock) > len(time.TimeOnly)
		if slices.Contains(numbered, i) {
			b.NumberedEvents = append(b.NumberedEvents, event)
			b.Pins = append(b.Pins, eventPin{Number: len(b.NumberedEvents), Offset: b.offsetOf(e.Position())})
		} else {
			b.OtherEvents = append(b.OtherEvents, event)
		}
	}
	// Resolve overlapping labels twice, once by pushing right and once by pushing left. Both
	// layouts keep the minimum distance, so their average does too.
	right, left := make([]float64, len(b.Pins)), make([]float64, len(b.Pins))
	distance := func(i int) float64 {
		if i >= 9 {
			return 6.2
		}
		return 4.2
	}
	for i := range b.Pins {
		right[i] = min(b.Pins[i].Offset, maxPinOffset)
		if i > 0 {
			right[i] = max(right[i], right[i-1]+distance(i))
		}
	}
	for i := len(b.Pins) - 1; i >= 0; i-- {
		left[i] = min(b.Pins[i].Offset, maxPinOffset)
		if i+1 < len(b.Pins) {
			left[i] = min(left[i], left[i+1]-distance(i+1))
		}
		b.Pins[i].LabelOffset = (right[i] + left[i]) / 2
	}
	if n := len(b.Pins); n > 0 {
		for i, overflow := 0, b.Pins[n-1].LabelOffset-maxPinOffset; i < n && overflow > 0; i++ {
			b.Pins[i].LabelOffset -= overflow
		}
	}
}

const maxPinOffset = 98.0

var tickIntervals = []time.Duration{
	5 * time.Second, 10 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute,
	15 * time.Minute, 30 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour,
	7 * 24 * time.Hour, 30 * 24 * time.Hour, 91 * 24 * time.Hour, 365 * 24 * time.Hour,
}

const targetTickCount = 6

func (b *timelineChart) addTicks() {
	step := tickIntervals[len(tickIntervals)-1]
	for _, s := range slices.Backward(tickIntervals) {
		if time.Duration(b.span.Latest-b.span.Earliest)/s < targetTickCount {
			step = s
		}
	}
	layout := "15:04"
	if step < time.Minute {
		layout = time.TimeOnly
	} else if step >= 365*24*time.Hour {
		layout = "Jan 2006"
	} else if step >= 24*time.Hour {
		layout = "2 Jan"
	}
	first := (b.span.Earliest/timeline.Time(step) + 1) * timeline.Time(step)
	for at := first; at < b.span.Latest && len(b.Ticks) < 2*targetTickCount; at += timeline.Time(step) {
		b.Ticks = append(b.Ticks, axisTick{b.offsetOf(at), at.UTC().Format(layout)})
	}
}
