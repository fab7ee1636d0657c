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
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/wording"
)

// identify makes sure that the copies are of the cluster that made the snapshots. If they are all of a new one that took its name, only the snapshots
// count: nobody registered a service there.
func (r *Plan) identify() error {
	s := r.captured
	if s.Repository == nil || len(s.Repository.Latest) == 0 {
		return nil
	}
	saved := s.Repository.Latest[0].Fingerprint
	switch {
	case s.Nodes == nil && saved == 0:
		return fmt.Errorf("%w from snapshots that do not say which cluster they are of", ErrNoRecovery)
	case s.Nodes == nil:
	case slices.ContainsFunc(s.Repository.Latest, func(l *repository.LatestSnapshot) bool { return !differ(l.Fingerprint, s.Fingerprint()) }):
		return nil
	case slices.ContainsFunc(r.Copies, func(c DataDir) bool { return c.fingerprint == saved }):
		return fmt.Errorf("%w two clusters at once. The snapshots are not of that of %s: take that out, and ask again", ErrNoRecovery, wording.And(r.folders(InUse, OldCopy, EmptyCopy)))
	case !s.HasNoSchema():
		return nil
	}
	for i := range r.Copies {
		r.Copies[i].Use = OtherCluster
	}
	r.captured = &snapshots.Snapshot{Name: s.Name, Repository: s.Repository}
	r.Gaps = []analyze.Gap{} // what was not captured is what is new
	r.Fingerprint = saved.String()
	r.Headline = r.strangers().Append(say("Only snapshots are left."))
	return nil
}

// strangers says which servers somebody started in the place of lost ones.
func (r *Plan) strangers() (text message.Message) {
	if others := r.folders(OtherCluster); slices.ContainsFunc(r.Copies, func(c DataDir) bool { return c.services }) {
		text = ofFolders(others, "{} {is|are} another cluster, with services of its own. If you mean that one, ask without the other copies.")
	} else if len(others) > 0 {
		text = ofFolders(others, "{} {is|are} a new, empty cluster.")
	}
	if empty := r.folders(EmptyCopy); len(empty) > 0 {
		text = text.Append(ofFolders(empty, "{} {is a new server|are new servers}, and {has|have} nothing of this cluster."))
	}
	return text
}

// muster finds out who is left. Gone are the nodes of which somebody said that their disks are.
func (r *Plan) muster(gone []cluster.NodeID) {
	for i := range r.Copies {
		if c := &r.Copies[i]; c.Use == InUse {
			c.backup = slices.Contains(gone, c.node.ID)
			r.left = append(r.left, c)
		}
	}
	slices.SortStableFunc(r.left, func(a, b *DataDir) int { return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index)) })
	r.Lost = r.nodes(func(n *snapshots.Node) bool { // a disk may be there, and an empty one besides
		return slices.Contains(gone, n.ID) || r.copyOf(n.ID) == nil && slices.ContainsFunc(r.Copies, func(c DataDir) bool { return c.node == n })
	})
	r.Left = r.survivors(every)
	r.Headline = r.strangers()
	r.Gaps = slices.DeleteFunc(r.Gaps, func(g analyze.Gap) bool { // nobody misses what a log store never had
		return slices.ContainsFunc(r.Copies, func(c DataDir) bool { return c.blank && string(g.Source) == path.Join(c.Folder, logFolder) })
	})
}

// unseen are the nodes that had data, of which there is no copy, and of which nobody said that they are lost.
func (r *Plan) unseen() []cluster.NodeID {
	return r.nodes(func(n *snapshots.Node) bool { return holdsData(n) && !r.isLost(n) && r.copyOf(n.ID) == nil })
}

// stops says what does not work without the lost nodes, though all others run; nil if everything does. Restate replaces lost copies by itself as long as
// it can change its metadata, and enough log servers of each log are left. It notes whether the metadata store lives.
func (r *Plan) stops(newStore bool) message.Message {
	s := r.captured
	repair := sim.Repair{Nodes: r.nodes(every), Majority: len(r.nodes((*snapshots.Node).IsMetadataMember)) == 0, LogReplication: true, PartitionReplication: true}
	for log := range s.Logs.All() {
		repair.Logs = append(repair.Logs, log.ID)
	}
	evidence := sim.NewEvidence(s).Scenarios()
	whole := evidence.After(&repair)
	majority := whole.Without(r.Lost...).Unanimous((*sim.Scenario).HasMetadataQuorum)
	if whole.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No && majority == sim.No {
		members := r.nodes(func(n *snapshots.Node) bool { return n.IsMetadataMember() && r.isLost(n) })
		return r.of(members, "{nodes} {is|are} gone for good, and with {it|them} the majority of the metadata servers. The cluster cannot work without a recovery.")
	}
	if newStore {
		return say("The metadata store is gone for good. The cluster cannot work without a recovery.")
	}
	r.kept = majority == sim.Yes
	// An emptied node has lost its records, and may still vote. A node without records and partitions only has to be started again, with an empty disk.
	gone := r.nodes(func(n *snapshots.Node) bool {
		return (r.isLost(n) || r.emptied(n)) && (n.Has(cluster.RoleLogServer) || n.Has(cluster.RoleWorker))
	})
	voting := repair
	voting.Majority = true
	rest := evidence.After(&voting).Without(gone...)
	var partitions []cluster.PartitionID
	for p := range s.Partitions.All() {
		answers := func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(p.ID) }
		if whole.Unanimous(answers) != sim.No && rest.Unanimous(answers) == sim.No {
			partitions = append(partitions, p.ID)
		}
	}
	if len(partitions) == 0 {
		return nil
	}
	return message.Args{Nodes: gone, Partitions: partitions}.Format(s.Nodes, "{Partition} cannot go on: too much of {its log|their logs} was on {nodes}.")
}

// onlyStart is the answer for a cluster that needs no recovery.
func (r *Plan) onlyStart() {
	s := r.captured
	r.Left = r.nodes(func(n *snapshots.Node) bool { return !r.isLost(n) })
	works := r.of(r.Left, "the cluster works again once {nodes} {runs|run}.")
	r.Steps = remediation.ActionSet{remediation.StartNodes: message.Nodes(r.Left...), remediation.VerifyNodesOnline: {}}.Steps(s)
	unseen := r.unseen()
	if len(unseen) == 0 || len(r.left) == 0 {
		r.Headline = r.Headline.Append(say("No recovery is needed:"), works)
		r.Steps = append(r.Steps, remediation.Step{Do: say("If more disks are gone for good, ask again, and name all their nodes with --lost.")})
		return
	}
	r.Headline = r.Headline.Append(r.of(unseen, "There is no copy of {nodes} here. No recovery is needed if the {disk is|disks are} intact:"), works)
	ask := r.of(slices.Concat(r.Lost, unseen), "Then ask again with --lost {ids}, and leave out the other steps.")
	r.Steps = slices.Insert(r.Steps, 0, remediation.Step{Do: r.of(unseen, "{Is that disk|Are these disks} gone for good?").Append(ask)})
}
