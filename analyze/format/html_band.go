package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// A band is a picture of what happened: a lane for each partition and node, and numbered events. All places are per cent of its time.
type band struct {
	*timeline.Timeline
	Span   string
	Height int // of all lanes
	Lanes  []lane
	Pins   []pin
	Ticks  []tick
	// Told are the numbered events, and More the others.
	Told, More []bandEvent
}

type bandEvent struct {
	timeline.Event
	Clock string
}

// Harmed reports whether some partition did not answer.
func (b *band) Harmed() bool {
	return slices.ContainsFunc(b.Partitions, func(p timeline.Partition) bool { return len(p.Silent) > 0 })
}

// Key explains the marks that are drawn.
func (b *band) Key() (key []mark) {
	for _, m := range []mark{
		{Class: "ok", Title: "works"}, {Class: "no", Title: "does not answer"}, {Class: "off", Title: "down"}, {Class: "up", Title: "starting"},
		{Class: "ice", Title: "frozen or cut off"}, {Class: "un", Title: "not known"},
	} {
		same := func(drawn mark) bool { return drawn.Class == m.Class }
		if slices.ContainsFunc(b.Lanes, func(l lane) bool { return slices.ContainsFunc(l.Marks, same) }) {
			key = append(key, m)
		}
	}
	return key
}

// A lane is one line of the picture. A heading, and a gap between lanes, has no marks.
type lane struct {
	Label, Detail, Title string
	// Kind is "head" for a heading, "gap" for a gap, and empty for a lane.
	Kind           string
	Height, Middle int
	otherwise      string // the class of the time between the marks, unless it is "ok"
	Marks          []mark
}

// A mark is how something was for some time. Its class says how.
type mark struct {
	Class, Title, Length string
	From, Width          float64
	// Place is where the length stands: "on" the mark, right "behind" it, left "before" it, or nowhere.
	Place string
}

// Bar is true for a bar, and false for a line.
func (m mark) Bar() bool { return m.Class == "no" || m.Class == "off" }

// End is where the mark ends.
func (m mark) End() float64 { return m.From + m.Width }

// A pin is the number of an event. At is where the event is, and Shown where there is room for the number.
type pin struct {
	Number    int
	At, Shown float64
}

type tick struct {
	At   float64
	Text string
}

// The sizes of the picture, in pixels; the stylesheet has the same.
const (
	laneHeight    = 26
	headingHeight = 34
	gapHeight     = 8

	lanesShown    = 8
	nodesWithLane = 6
	pinsShown     = 12
)

// bandOf returns nil if there is nothing to draw.
func bandOf(t *timeline.Timeline, events []timeline.Event) *band {
	if t.To <= t.From {
		return nil
	}
	b := &band{Timeline: t}
	b.Span = t.From.UTC().Format("2 January 2006, 15:04:05") + " to " + t.To.UTC().Format(time.TimeOnly) + " UTC"
	b.heading("Partitions")
	b.partitions()
	if len(t.NoMajority) > 0 {
		b.Lanes = append(b.Lanes, lane{Kind: "gap", Height: gapHeight})
		b.add(lane{Label: "Metadata", Detail: "majority"}, t.From, b.marks("off", "The metadata store had no majority", t.NoMajority))
	}
	b.heading("Nodes")
	b.nodes()
	for i := range b.Lanes {
		b.Lanes[i].Middle = b.Height + laneHeight/2
		b.Height += b.Lanes[i].Height
	}
	b.events(events)
	b.ticks()
	return b
}

func (b *band) heading(text string) {
	b.Lanes = append(b.Lanes, lane{Label: text, Kind: "head", Height: headingHeight})
}

func (b *band) at(t timeline.Time) float64 {
	return 100 * float64(min(max(t, b.From), b.To)-b.From) / float64(b.To-b.From)
}

// mark is one that has its length beside it.
func (b *band) mark(class, what string, from, to timeline.Time, atLeast bool) mark {
	m := mark{Class: class, From: b.at(from), Width: b.at(cmp.Or(to, b.To)) - b.at(from), Length: wording.Length(cmp.Or(to, b.To) - from)}
	m.Title = fmt.Sprintf("%s from %s to %s (%s)", what, b.Clock(from), b.Clock(to), m.Length)
	if to == 0 {
		m.Title = fmt.Sprintf("%s from %s on", what, b.Clock(from))
		m.Length += ", lasts"
	} else if atLeast {
		m.Length = "≥ " + m.Length
	}
	return m
}

// place finds room for the length, between the marks before and behind.
func (m *mark) place(before, behind float64) {
	switch room := 3 + 2.2*float64(len([]rune(m.Length))); {
	case m.Width >= room:
		m.Place = "on"
	case m.End()+room <= behind:
		m.Place = "behind"
	case m.From-room >= before:
		m.Place = "before"
	}
}

func (b *band) marks(class, what string, intervals []timeline.Interval) (marks []mark) {
	for _, i := range intervals {
		marks = append(marks, b.mark(class, what, i.From, i.To, i.AtLeast))
	}
	return marks
}

// add adds a lane, and fills the time between its marks.
func (b *band) add(l lane, since timeline.Time, marks []mark) {
	l.Height = laneHeight
	slices.SortStableFunc(marks, func(x, y mark) int { return cmp.Compare(x.From, y.From) })
	at := b.at(since)
	for i, m := range append(marks, mark{From: 100}) {
		if m.Length != "" {
			next := 100.0
			if k := slices.IndexFunc(marks[i+1:], func(m mark) bool { return m.Length != "" }); k >= 0 {
				next = marks[i+1+k].From
			}
			m.place(at, next)
		}
		if m.From > at {
			l.Marks = append(l.Marks, mark{Class: cmp.Or(l.otherwise, "ok"), From: at, Width: m.From - at})
		}
		at = max(at, m.End())
		if m.Class != "" {
			l.Marks = append(l.Marks, m)
		}
	}
	b.Lanes = append(b.Lanes, l)
}

// partitions draws a lane for each of a few partitions. Of many, those that were silent at the same time share one.
func (b *band) partitions() {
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
		if len(b.Partitions) > lanesShown {
			key = ""
			for _, s := range slices.Concat(p.Silent, p.Unknown) {
				key += fmt.Sprintf("%.0f-%.0f ", b.at(s.From), b.at(cmp.Or(s.To, b.To)))
			}
		}
		g := known[key]
		if g == nil {
			g = &group{first: p}
			for _, s := range p.Silent {
				g.longest = max(g.longest, cmp.Or(s.To, b.To)-s.From)
			}
			known[key] = g
			groups = append(groups, g)
		}
		g.ids = append(g.ids, p.ID)
	}
	if len(b.Partitions) > lanesShown {
		slices.SortStableFunc(groups, func(x, y *group) int {
			return cmp.Or(cmp.Compare(y.longest, x.longest), cmp.Compare(len(x.first.Unknown), len(y.first.Unknown)))
		})
	}
	for i, g := range groups {
		if i == lanesShown-1 && len(groups) > lanesShown { // the last lane takes the rest
			for _, rest := range groups[i+1:] {
				g.ids = append(g.ids, rest.ids...)
			}
			slices.Sort(g.ids)
		}
		l := lane{Label: wording.Numbers(g.ids), Title: wording.Numbered("partition", g.ids)}
		if len(l.Label) > 14 {
			l.Label, l.Detail = fmt.Sprintf("%d of %d", len(g.ids), len(b.Partitions)), l.Label
		}
		marks := b.marks("no", wording.Sentence(l.Title)+" did not answer", g.first.Silent)
		for _, u := range g.first.Unknown {
			marks = append(marks, mark{Class: "un", From: b.at(u.From), Width: b.at(cmp.Or(u.To, b.To)) - b.at(u.From), Title: "No log says who led it"})
		}
		b.add(l, cmp.Or(g.first.Since, b.From), marks)
		if i == lanesShown-1 {
			break
		}
	}
}

// nodes draws a lane for each of a few nodes. Of many, those that always ran share one.
func (b *band) nodes() {
	var always []cluster.NodeID
	var silent []timeline.Node
	for _, n := range b.Nodes {
		switch {
		case !n.Log:
			silent = append(silent, n)
		case len(n.Away) == 0 && len(b.Nodes) > nodesWithLane:
			always = append(always, n.ID)
		default:
			b.node(n)
		}
	}
	if len(always) > 0 {
		b.add(lane{Label: wording.And(always[:min(len(always), 3)]), Title: wording.And(always), Detail: "and others"}, b.From, nil)
	}
	for _, n := range silent {
		b.node(n)
	}
}

func (b *band) node(n timeline.Node) {
	id := n.ID.String()
	l := lane{Label: id, Detail: n.Name, Title: strings.TrimSpace(id + " " + n.Name)}
	var marks []mark
	for _, away := range n.Away {
		class, what := "off", id+" was down"
		if away.Cause.Paused() {
			class, what = "ice", id+" did not answer"
		}
		marks = append(marks, b.mark(class, what, away.From, away.To, away.AtLeast))
		if away.Up > away.To && away.To != 0 {
			marks = append(marks, mark{Class: "up", From: b.at(away.To), Width: b.at(away.Up) - b.at(away.To), Title: id + " was starting"})
		}
	}
	if !n.Log {
		l.otherwise, l.Detail = "un", "no log here"
	}
	b.add(l, n.Since, marks)
}

// events numbers the most important events, and finds room for their numbers.
func (b *band) events(all []timeline.Event) {
	var harms, others, routine []int // in the order of their importance
	for i, e := range all {
		switch {
		case e.Harm:
			harms = append(harms, i)
		case e.Routine():
			routine = append(routine, i)
		default:
			others = append(others, i)
		}
	}
	numbered := slices.Concat(harms, others, routine)[:min(len(all), pinsShown)]
	for i, e := range all {
		if e.Name == "" { // names stay as they are
			e.Title = wording.Sentence(e.Title)
		}
		told := bandEvent{e, b.Clock(e.Time)}
		if slices.Contains(numbered, i) {
			b.Told = append(b.Told, told)
			b.Pins = append(b.Pins, pin{Number: len(b.Told), At: b.at(e.Time)})
		} else {
			b.More = append(b.More, told)
		}
	}
	// Numbers that are pushed to the right and those that are pushed to the left keep their distance, and so does the middle between both.
	right, left := make([]float64, len(b.Pins)), make([]float64, len(b.Pins))
	distance := func(i int) float64 {
		if i >= 9 {
			return 6.2
		}
		return 4.2
	}
	for i := range b.Pins {
		right[i] = min(b.Pins[i].At, lastPin)
		if i > 0 {
			right[i] = max(right[i], right[i-1]+distance(i))
		}
	}
	for i := len(b.Pins) - 1; i >= 0; i-- {
		left[i] = min(b.Pins[i].At, lastPin)
		if i+1 < len(b.Pins) {
			left[i] = min(left[i], left[i+1]-distance(i+1))
		}
		b.Pins[i].Shown = (right[i] + left[i]) / 2
	}
	if n := len(b.Pins); n > 0 {
		for i, beyond := 0, b.Pins[n-1].Shown-lastPin; i < n && beyond > 0; i++ {
			b.Pins[i].Shown -= beyond
		}
	}
}

const lastPin = 98.0

var steps = []time.Duration{
	5 * time.Second, 10 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute,
	15 * time.Minute, 30 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour, 7 * 24 * time.Hour, 30 * 24 * time.Hour,
}

const ticksShown = 6

func (b *band) ticks() {
	step := steps[len(steps)-1]
	for _, s := range slices.Backward(steps) {
		if time.Duration(b.To-b.From)/s < ticksShown {
			step = s
		}
	}
	layout := "15:04"
	if step < time.Minute {
		layout = time.TimeOnly
	} else if step >= 24*time.Hour {
		layout = "2 Jan"
	}
	for at := (b.From/timeline.Time(step) + 1) * timeline.Time(step); at < b.To && len(b.Ticks) < 2*ticksShown; at += timeline.Time(step) {
		b.Ticks = append(b.Ticks, tick{b.at(at), at.UTC().Format(layout)})
	}
}
