package explains

import "restate-lint/analyze/lint"

// Explanations that several rules share.
var (
	// NodeLossCausesOutage and NodeLossAffectsNodesets are declared by every rule about a node that
	// no longer does its work.
	NodeLossCausesOutage = lint.Explain(lint.FixedByRepair,
		lint.RuleMetadataQuorum, lint.RuleReplicationUnsatisfiable, lint.RuleLogNotWritable,
		lint.RulePartitionNotWorking, lint.RulePolicyFrozen, lint.RuleReplicaNotReady)
	NodeLossAffectsNodesets = lint.Explain(lint.SameNode, lint.RuleSegmentUnderReplicated, lint.RuleRoleStateMismatch)

	// BlocksReconfiguration is declared by the rules whose findings keep the cluster from opening
	// new segments or from moving partitions.
	BlocksReconfiguration = lint.Explain(lint.FixedByRepair, lint.RuleLogNotWritable, lint.RulePartitionNotWorking)

	// MemberIsMissing is declared by the rules about a nodeset member that is absent or has lost its
	// data. It explains the findings that list the same node in Finding.MissingNodes.
	MemberIsMissing = lint.Explain(lint.SameNode,
		lint.RuleLogTrimBlocked, lint.RuleLogRecordsLost, lint.RulePartitionNotWorking)

	// DeadNode is declared by the rules that know why a node is reported as dead.
	DeadNode = lint.Explain(lint.SameNode, lint.RuleNodeDead)

	// DelaysReplica is declared by the rules whose findings keep a replica from catching up.
	DelaysReplica = lint.Explain(lint.SameLog, lint.RuleReplicaNotReady)

	// SplitsMetadataViews is declared by the rules about a document that nodes may fail to load.
	SplitsMetadataViews = lint.Explain(lint.SameDocument, lint.RuleMetadataViewsDiffer)
)

// RestoreMember is the lint.Rule.SimulateRepair of the rules that fault a node only as a nodeset
// member. Such a node is not blamed for the outage of a partition that does not need it.
func RestoreMember(finding *lint.Finding, repair *lint.Repair) {
	if id := finding.Subject.Node; id != nil {
		repair.Members = append(repair.Members, *id)
	}
}
