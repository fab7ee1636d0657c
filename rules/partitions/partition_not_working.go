package partitions

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// PartitionNotWorking reports that a partition has no working leader, several leaders, or a stalled
// leader.
var PartitionNotWorking = &lint.Rule{
	ID:       lint.RulePartitionNotWorking,
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.NodesConfig, documents.PartitionTable, documents.BifrostConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicOutage},
	Explains: []lint.Explanation{lint.Explain(lint.SameWritableLog, lint.RuleLogNotWritable)},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.PartitionsUnavailable: reportPartitionsUnavailable},
		Run:     checkPartitionNotWorking,
	},

	AcceptsPartialNodes:   true,
	AcceptsCachedMetadata: true,
}

func checkPartitionNotWorking(pass *diagnosis.Pass) {
	pass.RequireUnderstood(documents.LiveProcessors)
	inspect.RequireAssessment(pass)
	pass.Require(len(pass.Health.Partitions.Unknown) == 0, documents.LiveProcessors)
	if pass.Health.Service == health.ServiceUnknown && pass.Snapshot.IsFromCache(documents.NodesConfig) {
		pass.MarkUndecided("the SQL tables do not show whether the cluster accepts requests")
	}
	for partition := range pass.Snapshot.EffectiveMetadata().Partitions.All() {
		if !isPartitionDown(pass, partition.ID) {
			checkLeader(pass, partition)
		}
	}
}

func reportPartitionsUnavailable(pass *diagnosis.Pass, fault *health.Condition) {
	for _, id := range fault.Partitions {
		if pass.Health.Evidence().EffectivePartitions == nil {
			reportLostRole(pass, id)
		} else {
			checkLeader(pass, pass.Snapshot.EffectiveMetadata().Partitions.Get(id))
		}
	}
}

// reportLostRole reports a partition as unavailable because no node with the worker role, or none
// with the http-ingress role, is left. It is used if the capture lacks the partition table, so that
// the partition is known only through its log.
func reportLostRole(pass *diagnosis.Pass, id cluster.PartitionID) {
	pass.ReportAs(lint.Predicate{One: "is unavailable", Many: "are unavailable"}, lint.Finding{
		Subject:  lint.Subject{Partition: &id},
		Expected: "a worker and an ingress that are up",
		Why:      "Every request needs a node with the worker role, and one with the http-ingress role.",
		Pos:      lint.DocumentPos(pass.Snapshot.EffectiveMetadata().Logs.Document),
		Actions:  actions.List{advice.ListPartitions},
	})
}

// checkLeader reports a partition unless it has exactly one working leader.
func checkLeader(pass *diagnosis.Pass, partition *snapshots.Partition) {
	processors := pass.Capture.Live.ProcessorsOf(partition.ID)
	leaders := lists.Filter(processors, func(p evidence.ProcessorStatus) bool {
		return p.EffectiveMode == cluster.Leader && p.BrokenReason == ""
	})
	var says lint.Predicate
	finding := lint.Finding{
		Subject:  lint.Subject{Partition: &partition.ID},
		Expected: "exactly one working leader",
		Pos:      partition.Pos,
		Actions:  actions.List{advice.ListPartitions},
	}
	if len(processors) > 0 {
		finding.Pos = processors[0].Pos()
	}
	sampled := pass.Health.Evidence().LeaderProgress(partition)
	log := pass.Snapshot.EffectiveMetadata().Logs.Get(partition.Log)
	stalled, backlog := pass.Capture.Live.StalledLeader(partition.ID, log)
	isReplaying := stalled != nil && pass.Health.Evidence().DelayOf(stalled) == sim.Replaying
	switch {
	case stalled != nil && sampled.Trend == evidence.NotCompared && !isReplaying:
		says = explainStall(stalled.Node.ID, stalled.LastAppliedLSN, backlog, &finding)
		finding.Pos = stalled.Pos()
	case sampled.Trend == evidence.Stalled && pass.Health.Logs.State(partition.Log) != health.Unavailable:
		says = explainStall(sampled.Leader, sampled.Applied, sampled.Backlog, &finding)
		finding.Pos = sampled.Pos()
	case isPartitionDown(pass, partition.ID):
		says = explainUnavailable(pass, partition, processors, &finding)
		inspect.AddLogEvidence(pass, &finding, 0, &partition.ID)
	case len(leaders) > 1 && pass.Capture.Progress == nil:
		// A status may have been cached before a change of leader, so with samples, the cases above decide.
		says.One = fmt.Sprintf("has %d leaders", len(leaders))
		says.Many = "have several leaders"
		finding.Observed = "leaders: " + phrases.NodeIDs(inspect.ProcessorNodeIDs(leaders))
		finding.Why = "Only the newest leader can write. Requests that reach another leader hang."
	default:
		return
	}
	pass.ReportAs(says, finding)
}

// explainStall fills in the finding for a leader that has stopped applying its log, and returns the
// verb phrase for the title. The arguments are the leader's node, the last LSN that it applied, and
// the number of records that wait after that LSN.
func explainStall(leader cluster.NodeID, applied, backlog cluster.LSN, finding *lint.Finding) (says lint.Predicate) {
	says.One = "has a stalled leader"
	says.Many = "have stalled leaders"
	finding.IsSymptom = true
	finding.Observed = fmt.Sprintf("applied up to LSN %d of %d", applied, applied+backlog)
	finding.Why = fmt.Sprintf("%v is the leader, but has not applied %s.",
		leader, wording.Count(int(backlog), "pending record"))
	return says
}

// explainUnavailable fills in finding with the reason why the partition is unavailable, and with
// the remediation. processors are the captured statuses of the partition's replicas.
func explainUnavailable(
	pass *diagnosis.Pass, partition *snapshots.Partition, processors []evidence.ProcessorStatus, finding *lint.Finding,
) (says lint.Predicate) {
	reasons := brokenReasons(processors)
	says.One = "is unavailable: it has no working leader"
	says.Many = "are unavailable: they have no working leader"
	finding.Observed = "replicas: " + phrases.NodeIDs(inspect.ProcessorNodeIDs(processors))
	finding.Why = "All requests to the partition hang."
	epoch := pass.Snapshot.Epoch(partition.ID)
	if len(processors) == 0 && epoch != nil && epoch.Current != nil {
		finding.Observed = "replicas: " + phrases.NodeIDs(epoch.Current.ReplicaSet)
	}
	delay, delayed := pass.Health.Evidence().TakeoverDelay(partition.ID)
	switch state := pass.Health.Evidence().PartitionState(partition.ID); {
	case slices.ContainsFunc(processors, inspect.IsAheadOfLog):
		says.One = "is unavailable: some records of its log can no longer be read"
		says.Many = "are unavailable: some records of their logs can no longer be read"
		finding.Why = fmt.Sprintf(
			"The partition has applied more records than log %d contains. The log lost records or was recreated.",
			partition.Log)
		finding.Actions = actions.List{
			actions.PreservePartitionStores.For(message.Args{
				Nodes:      inspect.ProcessorNodeIDs(processors),
				Partitions: []cluster.PartitionID{partition.ID},
			}),
			{Kind: actions.NoKnownRepair, Args: message.Partitions(partition.ID)},
		}
	case pass.Health.RejectsNewSegment(partition.Log) && pass.Capture.RejectedWrite(partition.Log) != nil:
		rejected := pass.Capture.RejectedWrite(partition.Log)
		says.One = "is unavailable: its log cannot get a new segment, because " + string(rejected.Reason)
		says.Many = "are unavailable: their logs cannot get a new segment, because " + string(rejected.Reason)
		finding.AddEvidence(rejected.Source.Pos(rejected.Offset, ""), "the error in the server log")
	case len(reasons) > 0:
		finding.Why = "The replicas are parked: " + strings.Join(reasons, ", ") + ". " + finding.Why
	case pass.Health.Logs.State(partition.Log) == health.Unavailable:
		says.One = "is unavailable: its log is not writable"
		says.Many = "are unavailable: their logs are not writable"
		finding.Why = fmt.Sprintf("Log %d is not writable. %s", partition.Log, finding.Why)
	case state.IsStranded():
		says.One = "is unavailable: its replica " + explainStranded(pass, state.Stranded[0], finding)
		says.Many = "are unavailable: their replicas cannot read their logs"
	case pass.Health.MayLackTail(partition.Log):
		finding.MissingNodes = absentMembers(pass, pass.Health.Evidence().TailSegment(partition.Log).Placement)
		finding.Why = fmt.Sprintf("Log %d may not be writable: too few members of its open segment are left. %s",
			partition.Log, finding.Why)
	case len(processors) > 0 && lists.All(processors, isStarting):
		finding.Why += " All its replicas are still starting."
	case pass.Health.Scenarios.Unanimous((*sim.Scenario).HasIngress) == sim.No && pass.Health.IsUp(state.Leader):
		says.One = "is unavailable: no node accepts requests"
		says.Many = "are unavailable: no node accepts requests"
		finding.Why = "No node with the http-ingress role is up."
	case delay == sim.Migrating:
		says.One = "is unavailable: it appears to be migrating to vqueues"
		says.Many = "are unavailable: they appear to be migrating to vqueues"
		finding.Why += fmt.Sprintf(" %v cannot lead before it has migrated the stored invocations.", delayed)
	case delay == sim.Replaying:
		says.One = "is unavailable: its leader is still replaying the log"
		says.Many = "are unavailable: their leaders are still replaying the logs"
		finding.Why += fmt.Sprintf(" %v has a backlog of records, and is applying them.", delayed)
	default:
		finding.IsSymptom = true
	}
	return says
}

// brokenReasons returns the distinct reasons for which processors are parked.
func brokenReasons(processors []evidence.ProcessorStatus) (reasons []string) {
	for _, p := range processors {
		if p.BrokenReason != "" && !slices.Contains(reasons, p.BrokenReason) {
			reasons = append(reasons, p.BrokenReason)
		}
	}
	return reasons
}
