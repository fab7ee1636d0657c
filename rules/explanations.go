package rules

import "restate-lint/analyze/lint"

// Explanations that several rules share.
var (
	// nodeLossCausesOutage and nodeLossAffectsNodesets are declared by every rule about a node that
	// no longer does its work.
	nodeLossCausesOutage = lint.Explain(lint.FixedByRepair,
		"metadata-quorum", "replication-unsatisfiable", "log-not-writable", "partition-not-working", "policy-frozen", "replica-not-ready")
	nodeLossAffectsNodesets = lint.Explain(lint.SameNode, "segment-under-replicated", "role-state-mismatch")

	// blocksReconfiguration is declared by the rules whose findings keep the cluster from opening
	// new segments or from moving partitions.
	blocksReconfiguration = lint.Explain(lint.FixedByRepair, "log-not-writable", "partition-not-working")

	// explainsDeadNode is declared by the rules that know why a node is reported as dead.
	explainsDeadNode = lint.Explain(lint.SameNode, "node-dead")

	// delaysReplica is declared by the rules whose findings keep a replica from catching up.
	delaysReplica = lint.Explain(lint.SameLog, "replica-not-ready")

	// splitsMetadataViews is declared by the rules about a document that nodes may fail to load.
	splitsMetadataViews = lint.Explain(lint.SameDocument, "metadata-views-differ")
)
