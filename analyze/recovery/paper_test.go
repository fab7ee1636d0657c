package recovery

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// A paper is a cluster on which a plan is played. Steps start and stop servers, and change documents. What works then is for the model of the cluster to
// say. The paper itself knows only what the model does not: which folders have which records.
type paper struct {
	*Plan
	before, after *snapshots.Snapshot // the copies, and what the plan puts
	store         *snapshots.Snapshot // one of them
	runs          []cluster.NodeID    // at first, every server that may still run
	done          map[Kind]bool
	moved         []cluster.NodeID // their partitions
	mistakes      []string
}

func (p *paper) unless(right bool, format string, arguments ...any) {
	if !right {
		p.mistakes = append(p.mistakes, fmt.Sprintf(format, arguments...))
	}
}

// play follows a plan on paper, and returns what goes wrong. The cluster must not answer before the step that says so, and always after it.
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
	after, err := load.Read("plan", files, names...)
	if err != nil {
		t.Fatal(err)
	}
	switch {
	case r.kept:
		after.Nodes = before.Nodes
	case after.Nodes == nil: // N1 puts itself there
		after.Nodes = new(snapshots.NodesConfiguration).With(&snapshots.Node{
			ID: 1, Roles: []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin, cluster.RoleHTTPIngress}, Storage: cluster.StorageReadWrite, Worker: cluster.WorkerActive,
		})
	}
	p := &paper{Plan: r, before: before, after: after, store: r.captured, runs: r.nodes(func(n *snapshots.Node) bool { return !r.isLost(n) }), done: make(map[Kind]bool)}
	p.unless(!p.answers(), "the cluster only has to be started")
	promised := false
	for _, a := range r.Actions {
		p.do(a)
		promised = promised || a.Answers
		p.unless(p.answers() == promised, "after %s it is %v that all partitions answer", a.Kind, !promised)
	}
	p.unless(promised, "the cluster never answers")
	for _, n := range after.Nodes.Registered(every) {
		p.unless(slices.Contains(p.runs, n.ID), "%v does not run in the end", n)
	}
	if r.kept {
		votes, _ := p.now()[0].Votes()
		p.unless(votes == len(r.nodes((*snapshots.Node).IsMetadataMember)), "%d metadata servers are left", votes)
	}
	for i := range r.Partitions {
		p.read(&r.Partitions[i])
	}
	return p.mistakes
}

// now is the cluster as the model has it.
func (p *paper) now() sim.Scenarios {
	var ready, stopped []cluster.NodeID
	for _, n := range p.store.Nodes.Registered(every) {
		if !slices.Contains(p.runs, n.ID) || p.done[FillStore] && n.Storage == cluster.StorageDataLoss {
			stopped = append(stopped, n.ID)
		} else {
			ready = append(ready, n.ID)
		}
	}
	repair := sim.Repair{Nodes: ready, Majority: p.anew()} // no document says where such a cluster has its metadata
	return sim.NewEvidence(p.store).Scenarios().After(&repair).Without(stopped...)
}

// answers reports whether the metadata store and all partitions do.
func (p *paper) answers() bool {
	migrates := p.done[StartFirst] && !p.done[StartSurvivors]
	waits := p.done[FillStore] && len(p.trims[SkipGaps]) > 0 && !p.done[SkipGaps]
	if p.store.Nodes == nil || migrates || waits {
		return false
	}
	now := p.now()
	if !p.done[FillStore] {
		now = now.Without(p.nodes(p.emptied)...)
	}
	return now.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.Yes && !slices.ContainsFunc(p.Partitions, func(left RecoverablePartition) bool {
		return now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(left.Partition) }) != sim.Yes
	})
}

// change changes the entries of nodes in what the plan puts.
func (p *paper) change(ids []cluster.NodeID, change func(*snapshots.Node)) {
	for _, id := range ids {
		n := *p.after.Nodes.Get(id)
		change(&n)
		p.after.Nodes = p.after.Nodes.With(&n)
	}
}

// do does an action, and notes what it would destroy.
func (p *paper) do(a Action) {
	nodes := a.Nodes
	if p.anew() && (a.Kind == StartFirst || a.Kind == StartSurvivors) {
		nodes = []cluster.NodeID{1}
	}
	switch a.Kind {
	case WriteFiles, LookForDisks, StopStrangers, KeepCopies, Compare:
	case StopSurvivors:
		p.runs = slices.DeleteFunc(p.runs, func(id cluster.NodeID) bool { return slices.Contains(nodes, id) })
	case ChangeSettings:
		p.change(p.nodes(func(*snapshots.Node) bool { return p.Files["restate.toml"] != nil && !p.anew() }), func(n *snapshots.Node) {
			n.Roles = slices.DeleteFunc(slices.Clone(n.Roles), func(role cluster.Role) bool { return role == cluster.RoleMetadataServer })
		})
	case RestoreBackups, MovePartitions, StartFirst:
		p.unless(p.done[KeepCopies], "%s changes the last copy of a disk", a.Kind)
		p.unless(len(p.runs) == 0, "%s while %v run", a.Kind, p.runs)
		if a.Kind == MovePartitions {
			p.moved = nodes
		}
		if a.Kind == StartFirst {
			p.unless(p.done[ChangeSettings], "an empty server makes a cluster by itself")
			p.unless(p.done[StopStrangers] || len(p.folders(OtherCluster, EmptyCopy)) == 0, "strangers still run")
			p.unless(p.done[RestoreBackups] || len(p.survivors(func(c *DataDir) bool { return c.backup })) == 0, "a backup is not in place")
			p.runs = slices.Clone(nodes)
		}
	case FillStore:
		p.fill()
	case StartSurvivors, StartEmpty:
		p.unless(p.done[FillStore], "%s with the old metadata", a.Kind)
		if a.Kind == StartSurvivors {
			p.runs = nil
		}
		p.runs = append(p.runs, nodes...)
		for _, id := range nodes {
			n := p.after.Nodes.Get(id)
			p.unless(a.Kind != StartEmpty || n.Storage == cluster.StorageProvisioning, "%v starts empty as %s", id, n.Storage)
			p.unless(n.Storage != cluster.StorageDataLoss, "%v stays %s", id, n.Storage)
			p.unless(!p.isLost(n) || !n.IsMetadataMember(), "%v votes, and has forgotten its votes", id)
		}
		p.unless(a.Kind != StartEmpty || a.Answers || p.anew() || p.done[SavePartitions], "new nodes begin with snapshots that the logs do not reach")
	case AddMembers:
		p.unless(!slices.ContainsFunc(nodes, func(id cluster.NodeID) bool { return !slices.Contains(p.runs, id) }), "a metadata server that does not run is added")
		p.change(nodes, func(n *snapshots.Node) { n.Metadata = cluster.MetadataMember })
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
		if a.Kind == Replicate && !p.anew() {
			p.replicate()
		}
	}
	p.done[a.Kind] = true
}

// fill does what put.sh does.
func (p *paper) fill() {
	p.unless(p.done[StartFirst], "no server leads to the store")
	if p.kept {
		p.unless(p.done[KeepCopies], "the only copy of the metadata is overwritten")
		p.unless(p.now().Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.Yes, "the store does not answer while %v run", p.runs)
	} else {
		p.unless(len(p.runs) == 1, "the store is made while %v run", p.runs)
	}
	for _, command := range regexp.MustCompile(`(?m) N(\d+)(?: --storage-state (\S+) --force)?$`).FindAllStringSubmatch(string(p.Files["nodes.sh"]), -1) {
		id, _ := strconv.ParseUint(command[1], 10, 32)
		p.change([]cluster.NodeID{cluster.NodeID(id)}, func(n *snapshots.Node) {
			if command[2] == "" {
				n.Metadata = cluster.MetadataStandby
			} else {
				n.Storage = cluster.StorageState(command[2])
			}
		})
	}
	p.store = p.after
}

// replicate sets the old replication. With too few nodes, logs get no new segments then.
func (p *paper) replicate() {
	p.after.Logs.DefaultProvider.Replication, p.after.Partitions.Replication = p.replication()
	p.unless(p.now().Unanimous((*sim.Scenario).CanPlaceSegment) == sim.Yes && p.now().Unanimous((*sim.Scenario).CanPlaceReplicas) == sim.Yes, "there are too few nodes for more copies")
}

// read makes sure that a partition begins with something that is there, and reads each later record from somebody who has it.
func (p *paper) read(left *RecoverablePartition) {
	begin, log := left.begin.Known.Applied, p.after.Logs.Get(left.begin.Log)
	latest := p.before.Repository.Get(left.Partition)
	stored := slices.ContainsFunc(p.left, func(c *DataDir) bool {
		return !slices.Contains(p.moved, c.node.ID) && c.partitions[left.Partition].Applied == begin
	})
	p.unless(begin == 0 || stored || latest != nil && latest.MinAppliedLSN <= begin, "nobody has partition %d up to %d", left.Partition, begin)
	p.unless(latest == nil || latest.MinAppliedLSN <= left.Until, "partition %d ends before its snapshot", left.Partition)
	p.unless(log.Segments[0].BaseLSN <= begin+1 && log.Tail().BaseLSN == left.Until+1, "log %d does not lead from %d to %d", log.ID, begin, left.Until)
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
	for day, lost := range map[string]string{"provisioned-replacements": "N1", "metadata-in-object-store": "N2,N3", "all-data-nodes-lost": "N2,N3,N4"} {
		r, s, err := newDay(t, day).ask(lost)
		if err != nil {
			t.Fatal(err)
		}
		all := r.Actions
		for i, a := range all {
			r.Actions = slices.Delete(slices.Clone(all), i, i+1)
			harmless := slices.Contains([]Kind{LookForDisks, Replicate, Compare}, a.Kind)
			if mistakes := play(t, r, s); harmless != (len(mistakes) == 0) {
				t.Errorf("%s without %s: %q", day, a.Kind, mistakes)
			}
		}
	}
}
