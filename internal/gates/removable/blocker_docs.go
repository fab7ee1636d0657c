package removable

import (
	"maps"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
)

// BlockerKinds returns all kinds of blockers, sorted by id.
func BlockerKinds() []BlockerKind { return slices.Sorted(maps.Keys(blockerDocs)) }

// AddBlockerDoc adds the documentation of kind, which is one of BlockerKinds.
func AddBlockerDoc(p *page.Page, kind BlockerKind) {
	addProse := func(text string) {
		p.AddBlankLine()
		p.AddIndented(2, page.RawMarkdown.Span(text))
	}
	p.AddHeading(2, page.BoldCode.Span(string(kind)))
	addProse(blockerDocs[kind].meaning)
	addProse("This blocks the removal of a node. It is not a rule, and cannot be suppressed.")
	p.AddSection("What to do")
	addProse(blockerDocs[kind].remedy)
	addProse("Follow `restate-lint removable NODE CAPTURE`, which has the commands, their order and their conditions.")
}

var blockerDocs = map[BlockerKind]struct{ meaning, remedy string }{
	BlockedByOutage: {
		meaning: "The cluster has an outage, or would or could have one without the node.",
		remedy: "End a present outage with the steps of `restate-lint check`. " +
			"Otherwise move the work off the node first.",
	},
	BlockedByUnsafeStart: {
		meaning: "Stopping or starting a node, or sealing a log, can lose acknowledged writes. " +
			"Any disk may be needed to recover.",
		remedy: "Leave all nodes as they are, and read `restate-lint explain absent-nodes`.",
	},
	BlockedByRestartBan: {
		meaning: "The cluster has a fault that forbids restarting the node, so a stop might not be reversible.",
		remedy:  "Repair that fault first, with the steps of `restate-lint check`.",
	},
	BlockedByMissingSnapshot: {
		meaning: "A partition cannot be rebuilt from its snapshot and its log, so the node may have its last copy.",
		remedy:  "Create a snapshot of the partition while the node still runs.",
	},
	BlockedByInactiveReplica: {
		meaning: "A replica on another node has not started or does not keep up with its leader, " +
			"so that replica cannot take over. The status Active does not show that a replica has caught up.",
		remedy: planner.CatchUpInstruction + " " + health.SlowFollowerAdvice + " " + health.StuckFollowerAdvice,
	},
	BlockedByStorageState: {
		meaning: "The log server is read-write, so Restate still selects it for new nodesets.",
		remedy:  "Set its storage state to read-only.",
	},
	BlockedByOpenNodeset: {
		meaning: "The node is in the nodeset of a segment to which a log still writes.",
		remedy:  "Set the node to read-only, and give the log a new segment. Then trim the old segment.",
	},
	BlockedBySealedNodeset: {
		meaning: "The node is in the nodeset of a sealed segment, and may hold records that a replica must replay.",
		remedy:  "Create snapshots and trim the log, until it no longer lists the segment.",
	},
	BlockedByTrimmedNodeset: {
		meaning: "The node is in the nodeset of a segment that is trimmed, but still listed. " +
			"restatectl refuses to remove such a node. If it is already absent, its repair is unfinished.",
		remedy: "Create snapshots and trim the log again, while clients send requests. " +
			"Repeat the command of the report, which selects the same node each time.",
	},
	BlockedBySequencer: {
		meaning: "The node orders the writes of an open segment.",
		remedy:  "Move the partition off the node. The sequencer follows the partition's leader.",
	},
	BlockedByDefaultProvider: {
		meaning: "New segments use the local or the in-memory provider, which stores each on a single node.",
		remedy:  "Switch the logs to the replicated provider.",
	},
	BlockedByLocalLoglet: {
		meaning: "A log has a local segment, and the metadata does not show which node stores it.",
		remedy:  "Switch the logs to the replicated provider. Then create snapshots and trim the logs.",
	},
	BlockedByMetadataMembership: {
		meaning: "The node is a voter of the metadata store, and would still count toward the size of its quorum.",
		remedy:  "Remove the node from the metadata cluster while it still runs.",
	},
	BlockedByMetadataRole: {
		meaning: "The metadata store is external, but the node is still registered as a metadata server. " +
			"restatectl refuses to remove such a node.",
		remedy: "Start the node once without the metadata-server role.",
	},
	BlockedByMetadataAddress: {
		meaning: "A node that stays could fail at its next start. Its `metadata-client.addresses` leads to a node that " +
			"would run without the metadata-server role. Or it would have no metadata server of its own, and lists " +
			"none that stays and is running.",
		remedy: "Replace that list with the addresses of the metadata servers that stay. " +
			"Restart each node that still has the old list in a new capture: a node may not reload its file.",
	},
	BlockedByReplicaSet: {
		meaning: "The node hosts a replica of a partition.",
		remedy:  "Set its worker state to draining, and wait until its partitions have moved.",
	},
	BlockedByNextReplicaSet: {
		meaning: "A partition is moving to the node.",
		remedy:  "Set its worker state to draining, and wait until no replica set includes the node.",
	},
	BlockedByLeaderPin: {
		meaning: "A partition's leadership is pinned to the node.",
		remedy:  "Unpin the leader.",
	},
	BlockedByLeadershipFreeze: {
		meaning: "The node leads a partition whose leader election is frozen, so no other node would take over.",
		remedy:  "Unfreeze the election.",
	},
	BlockedByWorkerState: {
		meaning: "The worker is active, so Restate still selects it for replica sets.",
		remedy:  "Set its worker state to draining.",
	},
	BlockedByLastOfRole: {
		meaning: "No remaining node has one of the node's roles, or none of those that have it is running.",
		remedy:  "First start another node that has the role, or give the role to another node.",
	},
	BlockedByLogCapacity: {
		meaning: "The remaining log servers cannot satisfy the log replication, so logs could get no new segment.",
		remedy:  "Add a log server, or lower the log replication and accept fewer copies.",
	},
	BlockedByPartitionCapacity: {
		meaning: "The remaining workers cannot satisfy the partition replication.",
		remedy:  "Add a worker, or lower the partition replication and accept fewer replicas.",
	},
}
