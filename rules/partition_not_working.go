package rules

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "partition-not-working",
	Severity: Error,
	Category: Partitions,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.PartitionTable, snapshots.BifrostConfig},
	Run: func(pass *Pass) {
		pass.requires(len(pass.Condition.Partitions.Undecided) == 0, snapshots.LiveProcessors)
		for partition := range pass.Snapshot.InUse().Partitions.All() {
			said := pass.Snapshot.Live.ProcessorsOf(partition.ID)
			leaders := those(said, func(p snapshots.Processor) bool { return p.Effective == cluster.Leader && p.Broken == "" })
			f := Finding{Subject: Subject{Partition: &partition.ID}, Expected: "one leader that works", At: partition.At, Steps: []Step{listPartitions}}
			if len(said) > 0 {
				f.At = said[0].At()
			}
			if leader, waiting := pass.Snapshot.Live.Stalled(partition.ID, pass.Snapshot.InUse().Logs.Get(partition.Log)); leader != nil {
				f.Says, f.Together = "has a leader that stopped working", "have leaders that stopped working"
				f.Observed = fmt.Sprintf("applied up to LSN %d of %d", leader.Applied, leader.Applied+waiting)
				f.Why = fmt.Sprintf("%v leads it, but %d records wait.", leader.Node.ID, waiting)
				f.At = leader.At()
				f.Steps = hangs(pass, leader.Node.ID)
			} else if isDown(pass, partition.ID) {
				whyStopped(pass, partition, said, &f)
				pass.logged(&f, 0, &partition.ID)
			} else if len(leaders) > 1 {
				f.Says = fmt.Sprintf("has %d leaders", len(leaders))
				f.Observed = "leaders: " + idList(nodesOf(leaders))
				f.Why = "Only the newest one can write. Requests that reach another one wait."
			} else {
				continue
			}
			pass.Report(f)
		}
	},
})

// aheadOfLog is true for a copy that has applied records which its log does not hold.
func aheadOfLog(p snapshots.Processor) bool { return p.Broken == "ahead_of_log" }

// whyStopped says why nobody answers for a partition.
func whyStopped(pass *Pass, partition *snapshots.Partition, said []snapshots.Processor, f *Finding) {
	var reasons []string
	for _, p := range said {
		if p.Broken != "" && !slices.Contains(reasons, p.Broken) {
			reasons = append(reasons, p.Broken)
		}
	}
	f.Says, f.Together = "has no working leader", "have no working leader"
	f.Observed, f.Why = "copies: "+idList(nodesOf(said)), "All requests for its keys wait."
	epoch := pass.Snapshot.Epoch(partition.ID)
	if len(said) == 0 && epoch != nil && epoch.Current != nil {
		f.Observed = "copies: " + idList(epoch.Current.ReplicaSet)
	}
	switch {
	case slices.ContainsFunc(said, aheadOfLog):
		f.Says, f.Together = "is down: its log has lost records", "are down: their logs have lost records"
		f.Why = fmt.Sprintf("The partition has processed more than log %d holds. Or somebody created the log anew.", partition.Log)
		f.Steps = append([]Step{
			{Do: say("Copy the data directories of {}.", idList(nodesOf(said))), Danger: say("Deleting data now can make the loss final.")},
			{Do: say("See what the log has."), Command: describe(partition.Log)},
		}, alternatives(
			way{"the log lost records", do("Bring back the log servers that had them.")},
			way{"somebody created the log anew on purpose", do("Move the old partition store away, so that the copy starts from a snapshot.")},
		)...)
	case len(reasons) > 0:
		f.Why = "Its copies are parked: " + strings.Join(reasons, ", ") + ". " + f.Why
	case pass.Condition.Logs.State(partition.Log) == condition.Stopped:
		f.Says, f.Together = "is down", "are down"
		f.Why = fmt.Sprintf("Log %d cannot be written. %s", partition.Log, f.Why)
		f.Steps = []Step{{Command: describe(partition.Log)}}
	case len(said) == 0:
	case every(said, starting):
		f.Why += " All its copies are still starting."
		f.Steps = []Step{readLog(said[0].Node.ID, say("It says why the partition does not start."))}
	case epoch != nil && epoch.LeadershipFreeze != nil:
		f.Steps = pass.steps(condition.UnfreezeLeadership, condition.Partitions(partition.ID))
	default:
		f.Steps = hangs(pass, nodesOf(said)...)
	}
}

// hangs are the steps for a partition that nodes run and nobody leads.
func hangs(pass *Pass, ids ...cluster.NodeID) []Step {
	slices.Sort(ids)
	return condition.Needs{condition.SeeLeaders: {}, condition.RestartNodes: condition.Nodes(ids...)}.Steps(pass.Snapshot)
}
