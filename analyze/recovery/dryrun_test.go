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

// A dryRun executes a plan against a simulated cluster. Actions start and stop servers and change
// metadata, and package sim decides what is then available. dryRun itself tracks only what sim does
// not model: which data directories hold which records.
type dryRun struct {
	*Plan
	// the original capture, and the documents that the plan writes
	before, after *snapshots.Snapshot
	store         *snapshots.Snapshot // the current metadata: before or after
	running       []cluster.NodeID    // initially, every node that may still be running
	done          map[ActionKind]bool
	moved         []cluster.NodeID // nodes whose partition stores were moved away
	violations    []string
}

func (p *dryRun) check(ok bool, format string, arguments ...any) {
	if !ok {
		p.violations = append(p.violations, fmt.Sprintf(format, arguments...))
	}
}

// dryRunPlan simulates a plan and returns the violations found. The cluster must be unavailable
// before the action marked RestoresAvailability, and available after it.
func dryRunPlan(t *testing.T, r *Plan, before *snapshots.Snapshot) []string {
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
	case r.reuseStore:
		after.Nodes = before.Nodes
	case after.Nodes == nil: // N1 registers itself
		after.Nodes = new(snapshots.NodesConfiguration).WithNodes(&snapshots.Node{
			ID: 1, Roles: []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin, cluster.RoleHTTPIngress}, StorageState: cluster.StorageReadWrite, WorkerState: cluster.WorkerActive,
		})
	}
	p := &dryRun{
		Plan:    r,
		before:  before,
		after:   after,
		store:   r.capture,
		running: r.nodeIDs(func(n *snapshots.Node) bool { return !r.isLost(n) }),
		done:    make(map[ActionKind]bool),
	}
	p.check(!p.isAvailable(), "the cluster only has to be started")
	wantAvailable := false
	for _, a := range r.Actions {
		p.execute(a)
		wantAvailable = wantAvailable || a.RestoresAvailability
		p.check(p.isAvailable() == wantAvailable, "after %s, availability is %v", a.Kind, !wantAvailable)
	}
	p.check(wantAvailable, "the cluster never becomes available")
	for _, n := range after.Nodes.Registered(matchAll) {
		p.check(slices.Contains(p.running, n.ID), "%v does not run in the end", n)
	}
	if r.reuseStore {
		votes, _ := p.scenarios()[0].MetadataVoters()
		p.check(votes == len(r.nodeIDs((*snapshots.Node).IsMetadataMember)), "%d metadata servers are left", votes)
	}
	for i := range r.Partitions {
		p.checkPartition(&r.Partitions[i])
	}
	return p.violations
}

// scenarios returns the simulator's view of the cluster at the current step.
func (p *dryRun) scenarios() sim.Scenarios {
	var ready, stopped []cluster.NodeID
	for _, n := range p.store.Nodes.Registered(matchAll) {
		if !slices.Contains(p.running, n.ID) || p.done[FillStore] && n.StorageState == cluster.StorageDataLoss {
			stopped = append(stopped, n.ID)
		} else {
			ready = append(ready, n.ID)
		}
	}
	// no document shows that this cluster has an external metadata store
	repair := sim.Repair{Nodes: ready, MetadataQuorum: p.startsFromScratch()}
	return sim.NewEvidence(p.store).Scenarios().AfterRepair(&repair).Without(stopped...)
}

// isAvailable reports whether the metadata store and all partitions are available at the current
// step.
func (p *dryRun) isAvailable() bool {
	migrates := p.done[StartBootstrapNodes] && !p.done[StartSurvivors]
	waits := p.done[FillStore] && len(p.trims[SkipGaps]) > 0 && !p.done[SkipGaps]
	if p.store.Nodes == nil || migrates || waits {
		return false
	}
	now := p.scenarios()
	if !p.done[FillStore] {
		now = now.Without(p.nodeIDs(p.hasWipedLogStore)...)
	}
	return now.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.Yes &&
		!slices.ContainsFunc(p.Partitions, func(recoverable RecoverablePartition) bool {
			return now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(recoverable.Partition) }) != sim.Yes
		})
}

// updateNodes applies change to the given nodes in the nodes configuration that the plan writes.
func (p *dryRun) updateNodes(ids []cluster.NodeID, change func(*snapshots.Node)) {
	for _, id := range ids {
		n := *p.after.Nodes.Get(id)
		change(&n)
		p.after.Nodes = p.after.Nodes.WithNodes(&n)
	}
}

// execute simulates an action, and records a violation if the action is unsafe at this point.
func (p *dryRun) execute(a Action) {
	nodes := a.Nodes
	if p.startsFromScratch() && (a.Kind == StartBootstrapNodes || a.Kind == StartSurvivors) {
		nodes = []cluster.NodeID{1}
	}
	switch a.Kind {
	case WriteFiles, ConfirmDisksLost, StopReplacementServers, SecureBackups, VerifyRecovery:
	case StopSurvivors:
		p.running = slices.DeleteFunc(p.running, func(id cluster.NodeID) bool { return slices.Contains(nodes, id) })
	case ChangeSettings:
		p.updateNodes(p.nodeIDs(func(*snapshots.Node) bool {
			return p.Files["restate.toml"] != nil && !p.startsFromScratch()
		}), func(n *snapshots.Node) {
			n.Roles = slices.DeleteFunc(slices.Clone(n.Roles), func(role cluster.Role) bool { return role == cluster.RoleMetadataServer })
		})
	case RestoreBackups, DiscardCorruptPartitionStores, StartBootstrapNodes:
		p.check(p.done[SecureBackups], "%s changes the last copy of a disk", a.Kind)
		p.check(len(p.running) == 0, "%s while %v run", a.Kind, p.running)
		if a.Kind == DiscardCorruptPartitionStores {
			p.moved = nodes
		}
		if a.Kind == StartBootstrapNodes {
			p.check(p.done[ChangeSettings], "an empty server makes a cluster by itself")
			p.check(p.done[StopReplacementServers] || len(p.dirPaths(DirOtherCluster, DirEmpty)) == 0,
				"replacement servers are still running")
			p.check(p.done[RestoreBackups] || len(p.survivorIDs(func(c *DataDir) bool { return c.isBackup })) == 0,
				"a backup is not in place")
			p.running = slices.Clone(nodes)
		}
	case FillStore:
		p.fillStore()
	case StartSurvivors, StartReplacements:
		p.check(p.done[FillStore], "%s with the old metadata", a.Kind)
		if a.Kind == StartSurvivors {
			p.running = nil
		}
		p.running = append(p.running, nodes...)
		for _, id := range nodes {
			n := p.after.Nodes.Get(id)
			p.check(a.Kind != StartReplacements || n.StorageState == cluster.StorageProvisioning,
				"%v starts empty as %s", id, n.StorageState)
			p.check(n.StorageState != cluster.StorageDataLoss, "%v stays %s", id, n.StorageState)
			p.check(!p.isLost(n) || !n.IsMetadataMember(), "%v votes, and has forgotten its votes", id)
		}
		p.check(a.Kind != StartReplacements || a.RestoresAvailability || p.startsFromScratch() || p.done[CreateSnapshots],
			"new nodes begin with snapshots that the logs do not reach")
	case AddMetadataMembers:
		p.check(!slices.ContainsFunc(nodes, func(id cluster.NodeID) bool { return !slices.Contains(p.running, id) }),
			"a metadata server that does not run is added")
		p.updateNodes(nodes, func(n *snapshots.Node) { n.MetadataServerState = cluster.MetadataMember })
	case SkipGaps, TrimLogs:
		p.check(p.done[SecureBackups] && p.done[StartSurvivors], "%s comes too early", a.Kind)
		for _, t := range p.trims[a.Kind] {
			latest := p.before.Repository.Get(cluster.PartitionID(t.log))
			p.check(p.done[CreateSnapshots] || latest != nil && t.trimPoint <= latest.MinAppliedLSN,
				"no snapshot has log %d up to %d", t.log, t.trimPoint)
			p.check(strings.Contains(string(p.Files[a.Kind.scriptName()]),
				fmt.Sprintf("--trim-point %d %d\n", t.trimPoint, t.log)), "the script leaves out %v", t)
		}
	case CreateSnapshots, RegisterServices, RestoreRules, RestoreReplication:
		p.check(p.isAvailable(), "%s in an unavailable cluster", a.Kind)
		p.check(p.done[SecureBackups], "%s lets Restate trim the last copy", a.Kind)
		if a.Kind == RestoreReplication && !p.startsFromScratch() {
			p.restoreReplication()
		}
	}
	p.done[a.Kind] = true
}

// fillStore simulates put.sh.
func (p *dryRun) fillStore() {
	p.check(p.done[StartBootstrapNodes], "no server is running to reach the store")
	if p.reuseStore {
		p.check(p.done[SecureBackups], "the only copy of the metadata is overwritten")
		p.check(p.scenarios().Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.Yes, "the store is unavailable while %v run", p.running)
	} else {
		p.check(len(p.running) == 1, "the store is made while %v run", p.running)
	}
	for _, command := range regexp.MustCompile(`(?m) N(\d+)(?: --storage-state (\S+) --force)?$`).FindAllStringSubmatch(string(p.Files["nodes.sh"]), -1) {
		id, _ := strconv.ParseUint(command[1], 10, 32)
		p.updateNodes([]cluster.NodeID{cluster.NodeID(id)}, func(n *snapshots.Node) {
			if command[2] == "" {
				n.MetadataServerState = cluster.MetadataStandby
			} else {
				n.StorageState = cluster.StorageState(command[2])
			}
		})
	}
	p.store = p.after
}

// restoreReplication simulates restoring the original replication, and checks that there are enough
// nodes to place new segments and replicas.
func (p *dryRun) restoreReplication() {
	p.after.Logs.DefaultProvider.Replication, p.after.Partitions.Replication = p.originalReplication()
	p.check(p.scenarios().Unanimous((*sim.Scenario).CanPlaceSegment) == sim.Yes &&
		p.scenarios().Unanimous((*sim.Scenario).CanPlaceReplicas) == sim.Yes, "there are too few nodes for more copies")
}

// checkPartition checks that a partition starts from an existing store or snapshot, and that each
// later segment's nodeset has only nodes that hold its records.
func (p *dryRun) checkPartition(recoverable *RecoverablePartition) {
	begin, log := recoverable.initial.State.AppliedLSN, p.after.Logs.Get(recoverable.initial.Log)
	latest := p.before.Repository.Get(recoverable.Partition)
	stored := slices.ContainsFunc(p.usedDirs, func(c *DataDir) bool {
		return !slices.Contains(p.moved, c.node.ID) && c.partitions[recoverable.Partition].AppliedLSN == begin
	})
	p.check(begin == 0 || stored || latest != nil && latest.MinAppliedLSN <= begin,
		"no store or snapshot has partition %d up to %d", recoverable.Partition, begin)
	p.check(latest == nil || latest.MinAppliedLSN <= recoverable.RecoveredLSN, "partition %d ends before its snapshot",
		recoverable.Partition)
	p.check(log.Segments[0].BaseLSN <= begin+1 && log.Tail().BaseLSN == recoverable.RecoveredLSN+1,
		"log %d does not lead from %d to %d", log.ID, begin, recoverable.RecoveredLSN)
	for _, segment := range log.Segments[:len(log.Segments)-1] {
		chain := p.before.Logs.Get(log.ID).Segments
		old := chain[slices.IndexFunc(chain, func(s snapshots.Segment) bool { return s.Loglet == segment.Loglet })]
		for _, id := range segment.Placement.Nodeset {
			c := p.dirOf(id)
			p.check(c != nil && c.RecordCount > 0 && slices.Contains(old.Placement.Nodeset, id) &&
				old.BaseLSN == segment.BaseLSN, "%v has nothing of %v", id, segment.Loglet)
		}
	}
	for _, c := range p.usedDirs {
		if c.logServer != nil {
			for _, loglet := range c.logServer.LogServer.Loglets {
				p.check(loglet.ID != uint64(log.Tail().Loglet), "the new segment of log %d overwrites an old one", log.ID)
			}
		}
	}
}

// Omitting any action makes the dry run fail, except for actions that only inspect the cluster or
// add redundancy.
func TestNewPlan_EveryActionIsNecessary(t *testing.T) {
	for disaster, lost := range map[string]string{
		"provisioned-replacements": "N1",
		"metadata-in-object-store": "N2,N3",
		"all-data-nodes-lost":      "N2,N3,N4",
	} {
		r, s, err := newDisasterFixture(t, disaster).plan(lost)
		if err != nil {
			t.Fatal(err)
		}
		all := r.Actions
		for i, a := range all {
			r.Actions = slices.Delete(slices.Clone(all), i, i+1)
			harmless := slices.Contains([]ActionKind{ConfirmDisksLost, RestoreReplication, VerifyRecovery}, a.Kind)
			if violations := dryRunPlan(t, r, s); harmless != (len(violations) == 0) {
				t.Errorf("%s without %s: %q", disaster, a.Kind, violations)
			}
		}
	}
}
