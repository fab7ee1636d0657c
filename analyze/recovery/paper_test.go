package recovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/worlds"
)

// A paper is a cluster on which a plan is played. At first, every server runs that may still run.
type paper struct {
	*Plan
	before, after *snapshots.Snapshot // the copies, and what the plan puts
	runs          map[cluster.NodeID]bool
	done          map[Kind]bool
	moved         []cluster.NodeID // their partitions
	mistakes      []string
}

func (p *paper) unless(right bool, format string, arguments ...any) {
	if !right {
		p.mistakes = append(p.mistakes, fmt.Sprintf(format, arguments...))
	}
}

// play follows a plan on paper, and returns what goes wrong. The model of the cluster says after each step whether the partitions answer.
func play(t *testing.T, r *Plan, before *snapshots.Snapshot) []string {
	t.Helper()
	if len(r.Files) == 0 {
		t.Fatalf("there is no plan: %s", r.Headline)
	}
	files, names := fstest.MapFS{}, []string(nil)
	for name, text := range r.Files {
		files[name] = &fstest.MapFile{Data: text}
		if strings.HasSuffix(name, ".json") {
			names = append(names, name)
		}
	}
	after, err := reading.Read("plan", files, names...)
	if err != nil {
		t.Fatal(err)
	}
	if after.Nodes == nil { // N1 puts itself there
		after.Nodes = new(snapshots.Nodes).With(&snapshots.Node{
			ID: 1, Roles: []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin, cluster.RoleHTTPIngress}, Storage: cluster.StorageReadWrite, Worker: cluster.WorkerActive,
		})
	}
	p := &paper{Plan: r, before: before, after: after, runs: make(map[cluster.NodeID]bool), done: make(map[Kind]bool)}
	for _, id := range r.nodes(func(n *snapshots.Node) bool { return !r.isLost(n) }) {
		p.runs[id] = true
	}
	promised := false
	for _, a := range r.Actions {
		p.do(a)
		promised = promised || a.Answers
		p.unless(p.answers() == promised, "after %s it is %v that all partitions answer", a.Kind, !promised)
	}
	p.unless(promised, "the cluster never answers")
	for _, n := range after.Nodes.Registered(every) {
		p.unless(p.runs[n.ID], "%v does not run in the end", n)
	}
	for i := range r.Partitions {
		p.read(&r.Partitions[i])
	}
	return p.mistakes
}

// do does an action, and notes what it would destroy.
func (p *paper) do(a Action) {
	nodes := a.Nodes
	if len(p.left) == 0 && (a.Kind == StartFirst || a.Kind == StartSurvivors) {
		nodes = []cluster.NodeID{1}
	}
	switch a.Kind {
	case WriteFiles, LookForDisks, StopStrangers, KeepCopies, ChangeSettings, Compare:
	case StopSurvivors:
		for _, id := range nodes {
			delete(p.runs, id)
		}
	case RestoreBackups, MovePartitions, StartFirst:
		p.unless(p.done[KeepCopies], "%s changes the last copy of a disk", a.Kind)
		p.unless(len(p.runs) == 0, "%s while %v run", a.Kind, p.runs)
		if a.Kind == MovePartitions {
			p.moved = nodes
		}
		if a.Kind == StartFirst {
			p.unless(p.done[ChangeSettings], "the first server makes an empty cluster by itself")
			p.unless(p.done[StopStrangers] || len(p.folders(OtherCluster, EmptyCopy)) == 0, "strangers still run")
			p.unless(p.done[RestoreBackups] || len(p.survivors(func(c *Copy) bool { return c.backup })) == 0, "a backup is not in place")
			p.runs[nodes[0]] = true
		}
	case FillStore:
		p.unless(p.done[StartFirst] && len(p.runs) == 1, "the store is filled while %v run", p.runs)
	case StartSurvivors, StartEmpty:
		p.unless(p.done[FillStore], "%s with the old metadata", a.Kind)
		for _, id := range nodes {
			p.runs[id] = true
			state := p.after.Nodes.Get(id).Storage
			p.unless(a.Kind != StartEmpty || state == cluster.StorageProvisioning, "%v starts empty as %s", id, state)
			p.unless(state != cluster.StorageDataLoss, "%v stays %s", id, state)
		}
		p.unless(a.Kind != StartEmpty || a.Answers || len(p.left) == 0 || p.done[SavePartitions], "new nodes begin with snapshots that the logs do not reach")
	case SkipGaps, TrimLogs:
		p.unless(p.done[KeepCopies] && p.done[StartSurvivors], "%s comes too early", a.Kind)
		for _, t := range p.trims[a.Kind] {
			latest := p.before.Repository.Get(cluster.PartitionID(t.log))
			p.unless(p.done[SavePartitions] || latest != nil && t.until <= latest.MinAppliedLSN, "no snapshot has log %d up to %d", t.log, t.until)
			p.unless(strings.Contains(string(p.Files[a.Kind.script()]), fmt.Sprintf("--trim-point %d %d\n", t.until, t.log)), "the script leaves out %v", t)
		}
	case SavePartitions, Register, MakeRules, Replicate:
		p.unless(p.answers(), "%s in a cluster that does not answer", a.Kind)
		p.unless(p.done[KeepCopies], "%s lets Restate trim the last copy", a.Kind)
		p.unless(a.Kind != Replicate || len(p.runs) == p.after.Nodes.Len() && p.done[StartEmpty] == slices.ContainsFunc(p.Actions, func(a Action) bool { return a.Kind == StartEmpty }),
			"there are too few nodes for more copies")
	}
	p.done[a.Kind] = true
}

// answers reports whether all partitions do.
func (p *paper) answers() bool {
	if !p.done[FillStore] || !p.done[StartSurvivors] || len(p.trims[SkipGaps]) > 0 && !p.done[SkipGaps] {
		return false
	}
	var running, stopped []cluster.NodeID
	for _, n := range p.after.Nodes.Registered(every) {
		if !p.runs[n.ID] {
			stopped = append(stopped, n.ID)
		} else if n.Storage == cluster.StorageProvisioning { // it makes itself ready
			running = append(running, n.ID)
		}
	}
	now := worlds.Gather(p.after).Worlds().After(&worlds.Repair{Majority: true, Nodes: running}).Without(stopped...)
	return !slices.ContainsFunc(p.Partitions, func(left PartitionLeft) bool {
		return now.Agree(func(w *worlds.World) worlds.Answer { return w.Partition(left.Partition) }) != worlds.Yes
	})
}

// read makes sure that a partition begins with something that is there, and reads each later record from somebody who has it.
func (p *paper) read(left *PartitionLeft) {
	begin, log := left.begin.Known.Applied, p.after.Logs.Get(left.begin.Log)
	latest := p.before.Repository.Get(left.Partition)
	stored := slices.ContainsFunc(p.left, func(c *Copy) bool {
		return !slices.Contains(p.moved, c.node.ID) && c.partitions[uint16(left.Partition)].Applied == begin
	})
	p.unless(begin == 0 || stored || latest != nil && latest.MinAppliedLSN <= cluster.LSN(begin), "nobody has partition %d up to %d", left.Partition, begin)
	p.unless(latest == nil || latest.MinAppliedLSN <= left.Until, "partition %d ends before its snapshot", left.Partition)
	p.unless(uint64(log.Segments[0].BaseLSN) <= begin+1 && log.Tail().BaseLSN == left.Until+1, "log %d does not lead from %d to %d", log.ID, begin, left.Until)
	for _, segment := range log.Segments[:len(log.Segments)-1] {
		chain := p.before.Logs.Get(log.ID).Segments
		old := chain[slices.IndexFunc(chain, func(s snapshots.Segment) bool { return s.Loglet == segment.Loglet })]
		for _, id := range segment.Placement.Nodeset {
			c := p.copyOf(id)
			p.unless(c != nil && c.Records > 0 && slices.Contains(old.Placement.Nodeset, id) && old.BaseLSN == segment.BaseLSN, "%v has nothing of %v", id, segment.Loglet)
		}
	}
	for _, c := range p.left {
		if c.logServer != nil {
			for _, loglet := range c.logServer.LogServer.Loglets {
				p.unless(loglet.ID != uint64(log.Tail().Loglet), "the new segment of log %d overwrites an old one", log.ID)
			}
		}
	}
}

// The paper notices each step that is left out, but for those that only look, or that add what no partition needs.
func TestNoStepIsInVain(t *testing.T) {
	r, s, err := newDay(t, "provisioned-replacements").ask("N1")
	if err != nil {
		t.Fatal(err)
	}
	all := r.Actions
	for i, a := range all {
		r.Actions = slices.Delete(slices.Clone(all), i, i+1)
		harmless := slices.Contains([]Kind{LookForDisks, Replicate, Compare}, a.Kind)
		if mistakes := play(t, r, s); harmless != (len(mistakes) == 0) {
			t.Errorf("without %s: %q", a.Kind, mistakes)
		}
	}
}
