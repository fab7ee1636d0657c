package recovery

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/repository"
)

// identifyCluster checks that the data directories belong to the cluster that created the
// snapshots. If they all belong to a new cluster with the same name and no registered services, the
// plan discards them and uses only the snapshots.
func (r *Plan) identifyCluster() error {
	s := r.capture
	if s.Repository == nil || len(s.Repository.Latest) == 0 {
		return nil
	}
	snapshotFingerprint := s.Repository.Latest[0].Fingerprint
	switch {
	case s.Nodes == nil && snapshotFingerprint == 0:
		return fmt.Errorf("%w from snapshots that have no cluster fingerprint", ErrNoRecovery)
	case s.Nodes == nil:
	case slices.ContainsFunc(s.Repository.Latest, func(l *repository.LatestSnapshot) bool {
		return !fingerprintsDiffer(l.Fingerprint, s.Fingerprint())
	}):
		return nil
	case slices.ContainsFunc(r.DataDirs, func(c DataDir) bool { return c.fingerprint == snapshotFingerprint }):
		return fmt.Errorf("%w two clusters at once. The snapshots belong to a different cluster than %s. "+
			"Remove that data from the input, and run this command again",
			ErrNoRecovery, wording.JoinAnd(r.dirPaths(DirUsed, DirSuperseded, DirEmpty)))
	case !s.HasNoSchema():
		return nil
	}
	for i := range r.DataDirs {
		r.DataDirs[i].Use = DirOtherCluster
	}
	r.capture = &snapshots.Snapshot{Name: s.Name, Repository: s.Repository}
	r.Gaps = []analyze.Gap{} // the capture's gaps concern the new cluster
	r.Fingerprint = snapshotFingerprint.String()
	r.Headline = r.describeReplacementServers().Append(newMessage("Only snapshots survive."))
	return nil
}

// describeReplacementServers describes the empty or newly provisioned servers that were started in
// place of lost nodes.
func (r *Plan) describeReplacementServers() (text message.Message) {
	if others := r.dirPaths(DirOtherCluster); slices.ContainsFunc(r.DataDirs, func(c DataDir) bool { return c.hasServices }) {
		text = dirsMessage(others, "{} {belongs|belong} to another cluster, which has its own services. "+
			"To recover that cluster, run restate-lint recover without the other copies.")
	} else if len(others) > 0 {
		text = dirsMessage(others, "{} {belongs|belong} to a new, empty cluster.")
	}
	if empty := r.dirPaths(DirEmpty); len(empty) > 0 {
		text = text.Append(dirsMessage(empty, "{} {is a new server|are new servers} with no data of this cluster."))
	}
	return text
}

// classifyNodes determines the lost and the surviving nodes. declaredLost are the nodes whose disks
// the operator has declared lost.
func (r *Plan) classifyNodes(declaredLost []cluster.NodeID) {
	for i := range r.DataDirs {
		if c := &r.DataDirs[i]; c.Use == DirUsed {
			c.isBackup = slices.Contains(declaredLost, c.node.ID)
			r.usedDirs = append(r.usedDirs, c)
		}
	}
	slices.SortStableFunc(r.usedDirs, func(a, b *DataDir) int { return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index)) })
	// a node with an empty directory is not lost if it also has a usable one
	r.Lost = r.nodeIDs(func(n *snapshots.Node) bool {
		return slices.Contains(declaredLost, n.ID) ||
			r.dirOf(n.ID) == nil && slices.ContainsFunc(r.DataDirs, func(c DataDir) bool { return c.node == n })
	})
	r.Survivors = r.survivorIDs(matchAll)
	r.Headline = r.describeReplacementServers()
	// a log store that was never written to has no missing data
	r.Gaps = slices.DeleteFunc(r.Gaps, func(g analyze.Gap) bool {
		return slices.ContainsFunc(r.DataDirs, func(c DataDir) bool {
			return c.blankLogStore && string(g.Source) == path.Join(c.Path, logStoreDir)
		})
	})
}

// unaccountedNodes returns the stateful nodes that have no usable data directory and are not known
// to be lost.
func (r *Plan) unaccountedNodes() []cluster.NodeID {
	return r.nodeIDs(func(n *snapshots.Node) bool { return isStateful(n) && !r.isLost(n) && r.dirOf(n.ID) == nil })
}

// recoveryReason describes what stays unavailable without the lost nodes even if all others run, or
// returns nil if no recovery is needed. Restate replaces lost replicas by itself as long as it has
// a metadata quorum and enough log servers for each log. newStoreStep declares the metadata store
// lost. It also sets r.reuseStore.
func (r *Plan) recoveryReason(newStore bool) message.Message {
	s := r.capture
	repair := sim.Repair{
		Nodes:                r.nodeIDs(matchAll),
		MetadataQuorum:       len(r.nodeIDs((*snapshots.Node).IsMetadataMember)) == 0,
		LogReplication:       true,
		PartitionReplication: true,
	}
	for log := range s.Logs.All() {
		repair.Logs = append(repair.Logs, log.ID)
	}
	evidence := sim.NewEvidence(s).Scenarios()
	allRunning := evidence.AfterRepair(&repair)
	majority := allRunning.Without(r.Lost...).Unanimous((*sim.Scenario).HasMetadataQuorum)
	if allRunning.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No && majority == sim.No {
		members := r.nodeIDs(func(n *snapshots.Node) bool { return n.IsMetadataMember() && r.isLost(n) })
		return r.nodesMessage(members, "{nodes} {is|are} permanently lost, so the metadata cluster has no quorum. "+
			"The cluster is unavailable until it is recovered.")
	}
	if newStore {
		return newMessage("The metadata store is permanently lost. The cluster is unavailable until it is recovered.")
	}
	r.reuseStore = majority == sim.Yes
	// A node with a wiped log store has lost its records, but may still vote. A node that is
	// neither log server nor worker only needs a restart with an empty disk.
	lostData := r.nodeIDs(func(n *snapshots.Node) bool {
		return (r.isLost(n) || r.hasWipedLogStore(n)) && (n.HasRole(cluster.RoleLogServer) || n.HasRole(cluster.RoleWorker))
	})
	voting := repair
	voting.MetadataQuorum = true
	survivorsOnly := evidence.AfterRepair(&voting).Without(lostData...)
	var partitions []cluster.PartitionID
	for p := range s.Partitions.All() {
		isAvailable := func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(p.ID) }
		if allRunning.Unanimous(isAvailable) != sim.No && survivorsOnly.Unanimous(isAvailable) == sim.No {
			partitions = append(partitions, p.ID)
		}
	}
	if len(partitions) == 0 {
		return nil
	}
	return message.Args{Nodes: lostData, Partitions: partitions}.Format(s.Nodes,
		"{Partition} {needs|need} a recovery: too much of {its log|their logs} was stored on {nodes}.")
}

// planRestartOnly sets the headline and steps for a cluster that needs no recovery, only a restart
// of its nodes.
func (r *Plan) planRestartOnly() {
	s := r.capture
	r.Survivors = r.nodeIDs(func(n *snapshots.Node) bool { return !r.isLost(n) })
	works := r.nodesMessage(r.Survivors, "the cluster will be available again once {nodes} {is|are} running.")
	start := remediation.Needs{remediation.StartNodes.For(message.Nodes(r.Survivors...)), {Action: remediation.VerifyNodesOnline}}
	r.Steps = remediation.Diagnose(s).Plan(remediation.Request{Needs: start, Stage: remediation.Aside}).Part(0)
	unaccounted := r.unaccountedNodes()
	if len(unaccounted) == 0 || len(r.usedDirs) == 0 {
		r.Headline = r.Headline.Append(newMessage("No recovery is needed:"), works)
		r.Steps = append(r.Steps, remediation.Step{Do: newMessage("If more disks are permanently lost, run restate-lint recover again, " +
			"and list all lost nodes with --lost.")})
		return
	}
	r.Headline = r.Headline.Append(r.nodesMessage(unaccounted,
		"The input has no copy of {nodes}. No recovery is needed if {its disk is|their disks are} intact:"), works)
	ask := r.nodesMessage(slices.Concat(r.Lost, unaccounted), "skip the other steps, and run restate-lint recover again with --lost {ids}.")
	r.Steps = slices.Insert(r.Steps, 0,
		remediation.Step{Do: r.nodesMessage(unaccounted, "If the {disk|disks} of {nodes} {is|are} permanently lost,").Append(ask)})
}
