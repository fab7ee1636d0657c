package remedies

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

var actionByDelay = map[sim.Delay]actions.Kind{
	sim.Replaying:   actions.AwaitReplay,
	sim.Migrating:   actions.AwaitMigration,
	sim.Interrupted: actions.FixReplicaError,
}

// DelayActions returns the action for the replica of partition id on node, or nil if delay does not
// establish why that replica is not ready.
func DelayActions(delay sim.Delay, id cluster.PartitionID, node cluster.NodeID) actions.List {
	kind, ok := actionByDelay[delay]
	if !ok {
		return nil
	}
	return actions.List{kind.For(message.Args{Nodes: []cluster.NodeID{node}, Partitions: []cluster.PartitionID{id}})}
}

// awaitTakeover returns the action for partition id if its leader is delayed, and otherwise nil.
func (t *triage) awaitTakeover(id cluster.PartitionID) actions.List {
	delay, node := t.evidence.TakeoverDelay(id)
	return DelayActions(delay, id, node)
}

// DownloadAdvice ends an instruction to search a server log for the error of a replica that is
// sim.MayBeDownloading.
const DownloadAdvice = "If there is no error, wait: a starting replica may be downloading a large snapshot, " +
	`which may show no progress until the log reports "Downloaded partition snapshot".`
