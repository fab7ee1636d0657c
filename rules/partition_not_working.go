package rules

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "partition-not-working",
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.NodesConfig, documents.PartitionTable, documents.BifrostConfig},
	Urgency:  lint.Urgency{Outage: true},
	Explains: []lint.Explanation{lint.Explain(lint.SameWritableLog, "log-not-writable")},
	Run: func(pass *lint.Pass) {
		pass.Requires(len(pass.Condition.Partitions.Undecided) == 0, documents.LiveProcessors)
		for partition := range pass.Snapshot.EffectiveMetadata().Partitions.All() {
			said := pass.Snapshot.Live.ProcessorsOf(partition.ID)
			leaders := those(said, func(p snapshots.ProcessorStatus) bool { return p.Effective == cluster.Leader && p.Broken == "" })
			f := lint.Finding{Subject: lint.Subject{Partition: &partition.ID}, Expected: "one leader that works", At: partition.At, Steps: []lint.Step{listPartitions}}
			if len(said) > 0 {
				f.At = said[0].At()
			}
			if leader, waiting := pass.Snapshot.Live.Stalled(partition.ID, pass.Snapshot.EffectiveMetadata().Logs.Get(partition.Log)); leader != nil {
				f.Phrase, f.PluralPhrase = "has a leader that stopped working", "have leaders that stopped working"
				f.Observed = fmt.Sprintf("applied up to LSN %d of %d", leader.LastAppliedLSN, leader.LastAppliedLSN+waiting)
				f.Why = fmt.Sprintf("%v leads it, but %d records wait.", leader.Node.ID, waiting)
				f.At = leader.At()
				f.Steps = hangs(pass, leader.Node.ID)
			} else if isDown(pass, partition.ID) {
				whyStopped(pass, partition, said, &f)
				addLogEvidence(pass, &f, 0, &partition.ID)
			} else if len(leaders) > 1 {
				f.Phrase = fmt.Sprintf("has %d leaders", len(leaders))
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
func aheadOfLog(p snapshots.ProcessorStatus) bool { return p.Broken == "ahead_of_log" }

// whyStopped says why nobody answers for a partition.
func whyStopped(pass *lint.Pass, partition *snapshots.Partition, said []snapshots.ProcessorStatus, f *lint.Finding) {
	var reasons []string
	for _, p := range said {
		if p.Broken != "" && !slices.Contains(reasons, p.Broken) {
			reasons = append(reasons, p.Broken)
		}
	}
	f.Phrase, f.PluralPhrase = "has no working leader", "have no working leader"
	f.Observed, f.Why = "copies: "+idList(nodesOf(said)), "All requests for its keys wait."
	epoch := pass.Snapshot.Epoch(partition.ID)
	if len(said) == 0 && epoch != nil && epoch.Current != nil {
		f.Observed = "copies: " + idList(epoch.Current.ReplicaSet)
	}
	switch {
	case slices.ContainsFunc(said, aheadOfLog):
		f.Phrase, f.PluralPhrase = "is down: its log has lost records", "are down: their logs have lost records"
		f.Why = fmt.Sprintf("The partition has processed more than log %d holds. Or somebody created the log anew.", partition.Log)
		f.Steps = append([]lint.Step{
			{Do: say("Copy the data directories of {}.", idList(nodesOf(said))), Warning: say("Deleting data now can make the loss final.")},
			{Do: say("See what the log has."), Command: describe(partition.Log)},
		}, alternatives(
			way{"the log lost records", do("Bring back the log servers that had them.")},
			way{"somebody created the log anew on purpose", do("Move the old partition store away, so that the copy starts from a snapshot.")},
		)...)
	case len(reasons) > 0:
		f.Why = "Its copies are parked: " + strings.Join(reasons, ", ") + ". " + f.Why
	case pass.Condition.Logs.State(partition.Log) == health.Stopped:
		f.Phrase, f.PluralPhrase = "is down", "are down"
		f.Why = fmt.Sprintf("Log %d cannot be written. %s", partition.Log, f.Why)
		f.Steps = []lint.Step{{Command: describe(partition.Log)}}
	case len(said) == 0:
	case every(said, starting):
		f.Why += " All its copies are still starting."
		f.Steps = []lint.Step{readLog(said[0].Node.ID, say("It says why the partition does not start."))}
	case epoch != nil && epoch.LeadershipFreeze != nil:
		f.Steps = stepsFor(pass, remediation.UnfreezeLeadership, message.Partitions(partition.ID))
	default:
		f.Steps = hangs(pass, nodesOf(said)...)
	}
}

// hangs are the steps for a partition that nodes run and nobody leads.
func hangs(pass *lint.Pass, ids ...cluster.NodeID) []lint.Step {
	slices.Sort(ids)
	return remediation.ActionSet{remediation.AwaitNewLeaders: {}, remediation.RestartNodes: message.Nodes(ids...)}.Steps(pass.Snapshot)
}
