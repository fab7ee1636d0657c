package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/wording"
)

// New judges by logs, and adds what the metadata stores of captures remember.
func New(logs []*serverlog.Log, captures ...*snapshots.Snapshot) *Timeline {
	logs = serverlog.Merge(logs)
	t := &Timeline{Nodes: []Node{}, Partitions: []Partition{}, alone: serverlog.UnjoinedServers(logs)}
	v := newView(t, logs, captures)
	v.findAbsences()
	v.findGaps()
	t.NoMajority, t.Changes = v.lostMajority(), v.history(captures)
	for _, id := range slices.Sorted(maps.Keys(v.about)) {
		t.Partitions = append(t.Partitions, v.partition(id))
	}
	t.total, t.Holes = len(t.Partitions), v.holes(logs)
	t.Events = v.events()
	slices.SortStableFunc(t.Events, byBegin)
	t.effects()
	t.conclude()
	return t
}

// holes says what is missing in the logs.
func (v *view) holes(logs []*serverlog.Log) []string {
	holes, clock := []string{}, v.Clock
	say := func(applies bool, parts ...string) {
		if applies {
			holes = append(holes, strings.Join(parts, ""))
		}
	}
	var missing, late, gaps, early, quiet, rough []string
	for _, n := range v.all {
		if !n.Log {
			missing = append(missing, n.called)
		} else if !n.processes[0].Begins || n.speaks() > v.From+sameMoment {
			late = append(late, clock(n.speaks())+" ("+n.called+")")
		}
		for _, gap := range n.gaps {
			if gap.To == 0 {
				early = append(early, clock(gap.From)+" ("+n.called+")")
			} else {
				gaps = append(gaps, clock(gap.From)+" and "+clock(gap.To)+" ("+n.called+")")
			}
		}
		if n.warnings == 0 && n.lines >= linesWithWarning {
			quiet = append(quiet, n.called)
		}
		if !n.exact && n.lines >= linesWithWarning {
			rough = append(rough, n.called)
		}
	}
	const mayMiss = ": outages may be missing."
	mixed := slices.ContainsFunc(logs, func(log *serverlog.Log) bool { return log.Mixed })
	say(len(gaps) > 0, "Lines are missing between ", wording.And(gaps), mayMiss)
	say(len(early) > 0, wording.Agree(len(early), "A log ends", "Logs end"), " early, at ", wording.And(early), mayMiss)
	say(len(late) > 0, wording.Agree(len(late), "A log begins", "Logs begin"), " late, at ", wording.And(late), mayMiss)
	say(mixed, "Several servers wrote into one log, and nothing tells their lines apart", mayMiss, " Save a file for each server.")
	say(v.strangers > 0 && !mixed, wording.Counted(v.strangers, "log", "does not say which node wrote it", "do not say which nodes wrote them"), mayMiss, " More lines may tell it.")
	say(v.strangers == 0 && len(missing) > 0, wording.Say(missing, "has no log here: what it led is not known.", "have no log here: what they led is not known."))
	say(v.since != 0, "There are too many events: those before ", v.since.UTC().Format(time.DateTime), " are left out. Cut the logs to see them.")
	say(len(v.all) == mostNodes, "The logs name ", wording.Count(mostNodes, "node"), " or more: any others are left out.")
	say(len(rough) > 0, "The ", wording.Agree(len(rough), "log of ", "logs of "), wording.Say(rough, "has", "have"), " times in whole seconds: outages under 3 s may be missing.")
	calm := len(v.away) == 0 && slices.ContainsFunc(logs, func(log *serverlog.Log) bool { return log.Warnings > 0 }) // a server has no reason to warn then
	say(!calm && len(quiet) > 0, "The ", wording.Agree(len(quiet), "log", "logs"), " of ", wording.Say(quiet, "has", "have"), " no warning at all. The levels were lost, or standard error is missing", mayMiss)
	if i := slices.IndexFunc(v.Partitions, func(p Partition) bool { return len(p.Unknown) > 0 }); i >= 0 {
		say(len(holes) == 0, "No line says who led partition ", fmt.Sprint(v.Partitions[i].ID), " after ", clock(v.Partitions[i].Unknown[0].From), mayMiss)
	}
	return holes
}

// linesWithWarning is how long a log is that has a warning, unless somebody left them out.
const linesWithWarning = 50

// Each makes a timeline for each cluster that logs and captures are of, in the order of their names. Captures of one that
// tell of no change have none.
func Each(logs []*serverlog.Log, captures ...*snapshots.Snapshot) (timelines []*Timeline) {
	known := make(folders)
	for _, log := range logs {
		known.add(folderOf(log), log.Fingerprint)
	}
	for _, capture := range captures {
		known.add("/", capture.Fingerprint())
	}
	logsOf, capturesOf := make(map[cluster.Fingerprint][]*serverlog.Log), make(map[cluster.Fingerprint][]*snapshots.Snapshot)
	for _, log := range logs {
		of := cmp.Or(log.Fingerprint, known.cluster(folderOf(log)))
		logsOf[of] = append(logsOf[of], log)
	}
	for _, capture := range captures {
		of := cmp.Or(capture.Fingerprint(), known.cluster("/"))
		capturesOf[of] = append(capturesOf[of], capture)
	}
	all := slices.AppendSeq(slices.Collect(maps.Keys(logsOf)), maps.Keys(capturesOf))
	for _, of := range slices.Compact(slices.Sorted(slices.Values(all))) {
		if t := New(logsOf[of], capturesOf[of]...); len(logsOf[of]) > 0 || len(t.Changes) > 0 {
			timelines = append(timelines, t)
		}
	}
	slices.SortStableFunc(timelines, func(a, b *Timeline) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.From, b.From))
	})
	return timelines
}

func folderOf(log *serverlog.Log) string {
	return path.Join("/", log.Folder, path.Dir(string(log.Source.Name)))
}

// Folders have the cluster that everything in them and below is of; 0 if there are several.
type folders map[string]cluster.Fingerprint

func (f folders) add(dir string, of cluster.Fingerprint) {
	for below := ""; of != 0 && dir != below; below, dir = dir, path.Dir(dir) {
		if known, found := f[dir]; found && known != of {
			f[dir] = 0
		} else {
			f[dir] = of
		}
	}
}

// cluster is that of the closest folder that has one.
func (f folders) cluster(dir string) cluster.Fingerprint {
	for f[dir] == 0 && dir != path.Dir(dir) {
		dir = path.Dir(dir)
	}
	return f[dir]
}

// mostNames is how many nodes an event has by their names.
const mostNames = 8

// Told are the events as people want them: what happened to several nodes at once is one, and there are at most so many. If there are
// more, events of the same kind are told together, with their count and span: routine first, and last what harmed somebody. All are told if most
// is 0.
func (t *Timeline) Told(most int) (told []Event) {
	kinds := slices.Clone(routine)
	for _, same := range runs(t.Events, second, func(e Event) (string, Interval) { return e.Kind + e.What, Interval{From: e.Time, To: e.Time} }) {
		e := same[0]
		e.names = []string{e.Name}
		for _, other := range same[1:] {
			e.names = append(e.names, other.Name)
			e.Effect, e.Harm = also(e.Effect, other.Effect), e.Harm || other.Harm
		}
		e.names = slices.Compact(slices.Sorted(slices.Values(e.names)))
		told = append(told, e)
		if !slices.Contains(kinds, e.Kind) {
			kinds = append(kinds, e.Kind)
		}
	}
	for _, harm := range []bool{false, true} {
		for _, kind := range kinds {
			for _, within := range []Time{minute, 5 * minute, hour, never} {
				if most > 0 && len(told) > most {
					told = folded(told, kind, harm, within)
				}
			}
		}
	}
	for i := range told {
		e := &told[i]
		if e.Last > e.Time+briefly && e.Count > 1 {
			e.What += fmt.Sprintf(", %s until %s", wording.Count(e.Count, "time"), t.Clock(e.Last))
		}
		if kind := Cause(e.Kind); len(e.names) > 1 && (kind == removed || kind == CutOff || kind == Slow) {
			e.What = plural(e.What)
		}
		e.Name, e.Title = strings.Join(e.names, ", "), strings.TrimSpace(wording.And(e.names)+" "+e.What)
		if len(e.names) > mostNames {
			e.Name = wording.And(e.names)
		}
	}
	return told
}

// Routine reports whether an event is of a kind that happens every day, and harmed nobody.
func (e *Event) Routine() bool { return !e.Harm && slices.Contains(routine, e.Kind) }

// folded tells events of a kind together that happened within some time of each other, and either harmed somebody or not.
func folded(events []Event, kind string, harm bool, within Time) (list []Event) {
	last := -1
	for _, e := range events {
		switch {
		case e.Kind != kind || e.Harm != harm:
			list = append(list, e)
		case last < 0 || e.Time-list[last].Last > within:
			last, list = len(list), append(list, e)
		default:
			first := &list[last]
			first.Count, first.Last = first.Count+e.Count, e.Last
			first.Effect = map[bool]string{true: "each time, partitions did not answer"}[harm]
			first.names = append(first.names, slices.DeleteFunc(e.names, func(name string) bool { return slices.Contains(first.names, name) })...)
			if e.What != first.What { // nodes were away for different times
				first.What = cmp.Or(verbs[Cause(kind)], first.What)
			}
		}
	}
	return list
}

// A Selection says what somebody wants to see. Its zero value leaves out nothing.
type Selection struct {
	Since, Until Time
	Partitions   []cluster.PartitionID
	Nodes        []string // N3, or a name
}

// Select leaves out what nobody asked for, and draws the conclusion again.
func (t *Timeline) Select(s Selection) {
	window := Interval{From: s.Since, To: s.Until}
	out := func(i Interval) bool { return !i.overlaps(window) }
	chosen := func(id cluster.PartitionID) bool { return len(s.Partitions) == 0 || slices.Contains(s.Partitions, id) }
	t.Partitions = slices.DeleteFunc(t.Partitions, func(p Partition) bool { return !chosen(p.ID) })
	for i := range t.Partitions {
		t.Partitions[i].Silent = slices.DeleteFunc(t.Partitions[i].Silent, out)
		t.Partitions[i].Unknown = slices.DeleteFunc(t.Partitions[i].Unknown, out)
	}
	t.NoMajority = slices.DeleteFunc(t.NoMajority, out)
	read := Interval{From: t.From, To: t.To}
	if !out(read) && s.Since != 0 && s.Since < t.From {
		t.Holes = append(t.Holes, "The logs begin at "+t.Clock(t.From)+": what happened before is missing.")
	}
	unread := "Not known. The logs have nothing from that time: they go from " + t.Clock(t.From) + " to " + t.Clock(t.To) + "."
	t.From, t.To = max(t.From, s.Since), min(t.To, window.end())
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool { return len(e.Partitions) > 0 && !slices.ContainsFunc(e.Partitions, chosen) })
	t.effects()
	t.conclude()
	if out(read) {
		t.Headline, t.Cause = unread, ""
	}
	t.Events = slices.DeleteFunc(t.Events, func(e Event) bool {
		isIt := func(given string) bool { return slices.Contains(t.Called(given), cluster.NodeID(e.Node)) }
		return out(Interval{From: e.Time, To: e.Last}) || len(s.Nodes) > 0 && !slices.ContainsFunc(s.Nodes, isIt)
	})
}

// Called are the ids of the nodes with an id or a name.
func (t *Timeline) Called(name string) (ids []cluster.NodeID) {
	for _, n := range t.Nodes {
		if strings.EqualFold(n.ID.String(), name) || n.Name == name {
			ids = append(ids, n.ID)
		}
	}
	return ids
}
