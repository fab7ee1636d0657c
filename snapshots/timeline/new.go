package timeline

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/serverlog"
)

// New judges by logs, and adds what the metadata stores of captures remember.
func New(logs []*serverlog.Log, captures ...*snapshots.Snapshot) *Timeline {
	logs = serverlog.Join(logs)
	v := newView(logs, captures)
	v.findAbsences()
	t := &Timeline{Cluster: v.cluster, From: v.From, To: v.To, Nodes: []Node{}, Partitions: []Partition{}, Changes: v.history(captures)}
	for _, n := range v.all {
		n.Since = v.From
		if n.Log && n.processes[0].Begins {
			n.Since = n.processes[0].First
		}
		for _, away := range n.Away {
			away.name = n.called
			t.away = append(t.away, away)
		}
		t.Nodes = append(t.Nodes, n.Node)
	}
	slices.SortStableFunc(t.away, byBegin)
	v.findGaps()
	for _, id := range slices.Sorted(maps.Keys(v.about)) {
		t.Partitions = append(t.Partitions, v.partition(id))
	}
	t.NoMajority, t.Events = v.noMajority(t.away), v.events(t.Partitions)
	t.total, t.whole = len(t.Partitions), v.whole()
	t.alone, t.Holes = serverlog.Alone(logs), v.holes(logs, t.Clock)
	for _, e := range t.Changes {
		if i := slices.IndexFunc(v.all, func(n *node) bool { return n.ID == e.Node }); i >= 0 {
			e.Name = v.all[i].called
		}
		if e.Kind == removed && e.Time != 0 && t.From != 0 { // no log tells of removals
			t.Events = append(t.Events, e.entitled())
		}
	}
	slices.SortStableFunc(t.Events, byBegin)
	for _, capture := range captures {
		t.Cluster = cmp.Or(t.Cluster, capture.ClusterName().String())
	}
	t.effects()
	t.conclude()
	return t
}

// holes says what is missing in the logs.
func (v *view) holes(logs []*serverlog.Log, clock func(Time) string) []string {
	holes := []string{}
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
	say(len(v.gaps) == 0 && v.hides, "Some logs end before others", mayMiss)
	say(len(late) > 0, wording.Agree(len(late), "A log begins", "Logs begin"), " late, at ", wording.And(late), mayMiss)
	say(mixed, "Several servers wrote into one log, and nothing tells their lines apart", mayMiss, " Save a file for each server.")
	say(v.strangers > 0 && !mixed, wording.Counted(v.strangers, "log", "does not say which node wrote it", "do not say which nodes wrote them"), mayMiss, " More lines may tell it.")
	say(v.strangers == 0 && len(missing) > 0, wording.Say(missing, "has no log here: what it led is not known.", "have no log here: what they led is not known."))
	say(v.since != 0, "There are too many events: those before ", v.since.UTC().Format(time.DateTime), " are left out. Cut the logs to see them.")
	say(v.crowded, "The logs name more than ", wording.Count(mostNodes, "node"), ": the others are left out.")
	say(len(rough) > 0, "The ", wording.Agree(len(rough), "log of ", "logs of "), wording.Say(rough, "has", "have"), " times in whole seconds: outages under 3 s may be missing.")
	say(len(quiet) > 0, "The ", wording.Agree(len(quiet), "log", "logs"), " of ", wording.Say(quiet, "has", "have"), " no warning at all: standard error is missing, and with it some outages.")
	return holes
}

// linesWithWarning is how long a log is that has a warning, unless somebody left them out.
const linesWithWarning = 50
