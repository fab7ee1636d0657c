package remedies

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

var actionByDelay = map[sim.Delay]actions.Kind{
	sim.Replaying:   actions.AwaitReplay,
	sim.Migrating:   actions.AwaitMigration,
	sim.Interrupted: actions.FixReplicaError,
}

// DelayActions returns the action for a replica of partition id on the given node that is not ready
// because of delay: a wait for a replay or a migration, or the repair of the error that interrupts
// it. It returns nil for any other delay, which does not establish the cause.
func DelayActions(delay sim.Delay, id cluster.PartitionID, node cluster.NodeID) actions.List {
	kind, ok := actionByDelay[delay]
	if !ok {
		return nil
	}
	return actions.List{kind.For(message.Args{Nodes: []cluster.NodeID{node}, Partitions: []cluster.PartitionID{id}})}
}

// awaitTakeover returns the result of DelayActions for the replica that is to lead partition id, or
// nil if no known delay keeps it from taking over.
func (t *triage) awaitTakeover(id cluster.PartitionID) actions.List {
	delay, node := t.evidence.TakeoverDelay(id)
	return DelayActions(delay, id, node)
}

// DownloadAdvice is appended to an instruction to search a server log for the error of a replica,
// if that replica may only be downloading a snapshot (sim.MayBeDownloading).
const DownloadAdvice = "If there is no error, wait: a starting replica may be downloading a large snapshot, " +
	`which may show no progress until the log reports "Downloaded partition snapshot".`
