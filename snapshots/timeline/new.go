package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// New judges by logs, and adds what the metadata stores of captures remember.
func New(logs []*serverlog.Log, captures ...*snapshots.Snapshot) *Timeline {
	logs = serverlog.Join(logs)
	t := &Timeline{Nodes: []Node{}, Partitions: []Partition{}, alone: serverlog.Alone(logs)}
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
	say(v.crowded, "The logs name more than ", wording.Count(mostNodes, "node"), ": the others are left out.")
	say(len(rough) > 0, "The ", wording.Agree(len(rough), "log of ", "logs of "), wording.Say(rough, "has", "have"), " times in whole seconds: outages under 3 s may be missing.")
	say(len(quiet) > 0, "The ", wording.Agree(len(quiet), "log", "logs"), " of ", wording.Say(quiet, "has", "have"), " no warning at all. The levels were lost, or standard error is missing", mayMiss)
	for _, p := range v.Partitions {
		if len(p.Unknown) > 0 {
			say(len(holes) == 0, "No line says who led partition ", fmt.Sprint(p.ID), " after ", clock(p.Unknown[0].From), mayMiss)
		}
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
