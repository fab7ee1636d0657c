package partitions

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// leaderPinPart is the value of lint.Subject.Part in a finding about a leader that is pinned to a
// node. It distinguishes such a finding from one about a frozen election or placement.
const leaderPinPart = "affinity"

// PolicyFrozen reports that a partition's leader election or placement is frozen, or its leader is
// pinned to a node without a replica.
var PolicyFrozen = &lint.Rule{
	ID:       lint.RulePolicyFrozen,
	Severity: lint.Note,
	Category: lint.Partitions,
	Since:    cluster.LeadershipPolicy.Since(),
	Requires: []documents.Kind{documents.EpochMetadata, documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicRedundancy},
	Explains: []lint.Explanation{
		lint.Explain(lint.FixedByRepair, lint.RulePartitionNotWorking),
		lint.Explain(lint.SamePosition, lint.RuleReplicationDrift, lint.RuleReplicaNotReady),
	},
	SimulateRepair: func(finding *lint.Finding, repair *lint.Repair) {
		if finding.Subject.Partition != nil && finding.Subject.Part != leaderPinPart { // a pin stops no partition
			repair.Unfrozen = append(repair.Unfrozen, *finding.Subject.Partition)
		}
	},
	WithModel: diagnosis.Checks{Run: checkPolicyFrozen},
}

func checkPolicyFrozen(pass *diagnosis.Pass) {
	for _, epoch := range pass.Snapshot.Epochs {
		if epoch.PlacementFreeze != nil {
			reportPlacementFreeze(pass, epoch)
		}
		if epoch.LeadershipFreeze != nil {
			reportLeadershipFreeze(pass, epoch)
		}
		if epoch.Affinity != nil {
			checkLeaderPin(pass, epoch)
		}
	}
}

func reportPlacementFreeze(pass *diagnosis.Pass, epoch *snapshots.Epoch) {
	finding := freezeFinding(epoch.Partition, epoch.PlacementFreeze, "placement-freeze", actions.UnfreezePlacement)
	var says lint.Predicate
	says.One = "is pinned to its current nodes, because its placement is frozen"
	says.Many = "are pinned to their current nodes, because their placement is frozen"
	finding.Why = "Lost replicas are not replaced."
	if epoch.Current != nil && len(epoch.Current.ReplicaSet) == 0 {
		says = lint.Predicate{One: "was stopped on purpose", Many: "were stopped on purpose"}
		finding.Why = "The placement is frozen with an empty replica set."
	} else if why := replicaLossReason(pass, epoch); why != "" {
		where := phrases.NodeIDs(epoch.Current.ReplicaSet) + ", and " + why
		says = unavailability(pass, epoch.Partition)
		says.One += ": its placement is frozen on " + where
		says.Many += ": their placement is frozen on " + where
		finding.AddEvidence(epoch.Current.Pos, "the replica set of partition %d", epoch.Partition)
		finding.Severity = lint.Warning
		if isStoppedByFreeze(pass, epoch) {
			finding.Severity = lint.Error
		}
		finding.Why = "The freeze keeps other nodes from taking over."
	}
	pass.ReportAs(says, finding)
}

// replicaLossReason returns a phrase that explains why no node in the partition's replica set can
// run the partition, or "" if the capture shows no such reason.
func replicaLossReason(pass *diagnosis.Pass, epoch *snapshots.Epoch) string {
	if epoch.Current == nil {
		return ""
	}
	replicas, workers := epoch.Current.ReplicaSet, pass.Health.Evidence().PartitionState(epoch.Partition).Replicas
	others := lists.Filter(replicas, func(id cluster.NodeID) bool { return !slices.Contains(workers, id) })
	isDown := isPartitionDown(pass, epoch.Partition) || isStoppedByFreeze(pass, epoch)
	if lists.All(replicas, pass.Health.IsUnresponsive) {
		one, many := pass.Health.DownPhrases(replicas...)
		return wording.Plural(len(replicas), phrases.NodeIDs(replicas)+" "+one, "they "+many)
	}
	if isDown && len(others) > 0 && !slices.ContainsFunc(workers, pass.Health.IsUp) {
		return wording.ListWithVerb(others, "lacks", "lack") + " the worker role"
	}
	return ""
}

func reportLeadershipFreeze(pass *diagnosis.Pass, epoch *snapshots.Epoch) {
	finding := freezeFinding(epoch.Partition, epoch.LeadershipFreeze, "leadership-freeze", actions.UnfreezeLeadership)
	says := lint.Predicate{One: "has a frozen leader election", Many: "have a frozen leader election"}
	finding.Why = "If the leader fails, no other node can take over."
	if why := leaderLossReason(pass, epoch); why != "" {
		says = unavailability(pass, epoch.Partition)
		says.One += ": leader election is frozen, and " + why
		says.Many += ": leader election is frozen, and " + why
		finding.Severity = lint.Warning
		if epoch.HasLeaderWithoutReplica() || isStoppedByFreeze(pass, epoch) {
			finding.Severity = lint.Error
		}
		finding.Why = "The freeze keeps other nodes from taking over."
	}
	pass.ReportAs(says, finding)
}

// isStoppedByFreeze reports whether a freeze leaves the partition without a leader, in a capture
// without a partition table. With that table, the outage has a finding of its own.
func isStoppedByFreeze(pass *diagnosis.Pass, epoch *snapshots.Epoch) bool {
	state := pass.Health.Evidence().PartitionState(epoch.Partition)
	hasNoWorker := state.PlacementFrozen && state.ReplicasKnown && len(state.Replicas) == 0 && epoch.Next == nil
	return pass.Snapshot.EffectiveMetadata().Partitions == nil && (hasNoWorker || state.LeadershipFrozen && state.Stalled)
}

// unavailability returns "is unavailable" if the health status confirms that for the partition, and
// otherwise "may be unavailable".
func unavailability(pass *diagnosis.Pass, id cluster.PartitionID) lint.Predicate {
	if isPartitionDown(pass, id) {
		return lint.Predicate{One: "is unavailable", Many: "are unavailable"}
	}
	return lint.Predicate{One: "may be unavailable", Many: "may be unavailable"}
}

// checkLeaderPin reports a pin that matches none of the current or pending replicas.
func checkLeaderPin(pass *diagnosis.Pass, epoch *snapshots.Epoch) {
	replicas := epoch.Replicas()
	pin := epoch.Affinity
	matches := func(id cluster.NodeID) bool { return pin.Matches(pass.Snapshot.Nodes.Get(id)) }
	if len(replicas) == 0 || slices.ContainsFunc(replicas, matches) {
		return
	}
	id := epoch.Partition
	says := lint.Predicate{One: fmt.Sprintf("has its leader pinned to %v, where it has no replica", pin)}
	pass.ReportAs(says, lint.Finding{
		Subject:  lint.Subject{Partition: &id, Part: leaderPinPart},
		Observed: "replicas on " + phrases.NodeIDs(replicas),
		Expected: "a pin that matches a replica",
		Why:      "The pin has no effect: any replica can become the leader.",
		Pos:      pin.Pos,
		Actions:  actions.List{actions.UnpinLeader.For(message.Partitions(id))},
	})
}

// freezeFinding returns the fields that findings about placement and leadership freezes share.
// unfreeze is the action that lifts the freeze.
func freezeFinding(id cluster.PartitionID, freeze *snapshots.Freeze, part string, unfreeze actions.Kind) lint.Finding {
	return lint.Finding{
		Subject:  lint.Subject{Partition: &id, Part: part},
		Observed: fmt.Sprintf("frozen with the reason %q", freeze.Reason),
		Expected: "no freeze outside of maintenance",
		Pos:      freeze.Pos,
		Actions:  actions.List{unfreeze.For(message.Partitions(id))},
	}
}

// leaderLossReason returns a phrase that explains why the partition's last leader can no longer
// lead, or "" if the capture shows no such reason.
func leaderLossReason(pass *diagnosis.Pass, epoch *snapshots.Epoch) string {
	processors := pass.Capture.Live.ProcessorsOf(epoch.Partition)
	if len(processors) > 0 && !isPartitionDown(pass, epoch.Partition) {
		return ""
	}
	if epoch.Leader == nil {
		return "there is no leader"
	}
	leader := epoch.Leader.Node
	node := pass.Snapshot.Nodes.Get(leader.ID)
	isLeader := func(p evidence.ProcessorStatus) bool { return p.EffectiveMode == cluster.Leader }
	switch {
	case node == nil || node.Removed:
		return leader.ID.String() + " is no longer in the cluster"
	case epoch.HasLeaderWithoutReplica():
		return leader.ID.String() + " is no longer in the replica set"
	case node.Generation.Generation > leader.Generation:
		return leader.ID.String() + " was restarted"
	case pass.Health.IsUnresponsive(leader.ID):
		down, _ := pass.Health.DownPhrases(leader.ID)
		return leader.ID.String() + " " + down
	case len(processors) > 0 && !slices.ContainsFunc(processors, isLeader):
		return "there is no leader"
	}
	return ""
}
