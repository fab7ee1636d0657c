package explains

import "restate-lint/analyze/lint"

// Explanations that several rules share.
var (
	// NodeLossCausesOutage and NodeLossAffectsNodesets are declared by every rule about a node that
	// no longer does its work.
	NodeLossCausesOutage = lint.Explain(lint.FixedByRepair,
		"metadata-quorum", "replication-unsatisfiable", "log-not-writable",
		"partition-not-working", "policy-frozen", "replica-not-ready")
	NodeLossAffectsNodesets = lint.Explain(lint.SameNode, "segment-under-replicated", "role-state-mismatch")

	// BlocksReconfiguration is declared by the rules whose findings keep the cluster from opening
	// new segments or from moving partitions.
	BlocksReconfiguration = lint.Explain(lint.FixedByRepair, "log-not-writable", "partition-not-working")

	// MemberIsMissing is declared by the rules about a nodeset member that is absent or has lost its
	// data. Its effects name that member in Finding.MissingNodes.
	MemberIsMissing = lint.Explain(lint.SameNode, "log-trim-blocked", "log-records-lost", "partition-not-working")

	// DeadNode is declared by the rules that know why a node is reported as dead.
	DeadNode = lint.Explain(lint.SameNode, "node-dead")

	// DelaysReplica is declared by the rules whose findings keep a replica from catching up.
	DelaysReplica = lint.Explain(lint.SameLog, "replica-not-ready")

	// SplitsMetadataViews is declared by the rules about a document that nodes may fail to load.
	SplitsMetadataViews = lint.Explain(lint.SameDocument, "metadata-views-differ")
)
