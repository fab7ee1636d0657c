package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// This file has the needs that conditions, rules and preconditions share.

// startNeeds returns the needs that start unresponsive nodes. A node that may be running behind a
// network partition is probed first, and a hung process is killed. ids must be in ascending order.
func startNeeds(e *sim.Evidence, ids ...cluster.NodeID) actions.Needs {
	exited, needs := prepareStart(e, ids)
	return append(needs, actions.StartNodes.IfAny(message.Nodes(exited...))...)
}

// prepareStart returns those of the unresponsive nodes that can simply be started, and the needs
// of nodes that logged a fatal error, or whose processes may be hung or running behind a network
// partition.
func prepareStart(e *sim.Evidence, ids []cluster.NodeID) (exited []cluster.NodeID, needs actions.Needs) {
	needs, ids = exitErrorNeeds(e.Snapshot, ids)
	possiblyRunning, exited := split(ids, func(id cluster.NodeID) bool {
		node := e.Node(id)
		return node != nil && node.Running == sim.Unknown
	})
	timeouts := []snapshots.FailureReason{snapshots.TimedOut, snapshots.CaptureTimedOut, snapshots.Throttled}
	possiblyHung := filter(exited, func(id cluster.NodeID) bool {
		node := e.Node(id)
		return node != nil && node.Running == sim.No && slices.Contains(timeouts, node.FailureReason)
	})
	displaced := filter(exited, func(id cluster.NodeID) bool { return e.Node(id) != nil && e.Node(id).AddressHeldByUnjoinedServer })
	return exited, slices.Concat(
		needs,
		actions.StopUnjoinedServer.IfAny(message.Nodes(displaced...)),
		actions.KillHungProcess.IfAny(message.Nodes(possiblyHung...)),
		actions.ProbeNodes.IfAny(message.Nodes(possiblyRunning...)),
		actions.StartIfExited.IfAny(message.Nodes(possiblyRunning...)),
	)
}

// TrimNeed returns the need to trim logs, which must be in ascending order. All logs are trimmed if
// logs is empty or the captured log metadata is incomplete.
func TrimNeed(s *snapshots.Snapshot, logs ...cluster.LogID) actions.Need {
	if !s.IsFullyCaptured(documents.BifrostConfig) {
		logs = nil
	}
	var partitions []cluster.PartitionID
	for _, log := range logs {
		partitions = append(partitions, s.Partitions.IDOfLog(log))
	}
	return actions.TrimLogs.For(message.Args{Logs: logs, Partitions: sortedUnique(partitions)})
}

// CompactNeeds returns the need to free the disk space after a trim, unless the release of the
// cluster cannot.
func CompactNeeds(s *snapshots.Snapshot, trim actions.Need) actions.Needs {
	if !s.Release().MayHave(cluster.NodeTables) {
		return nil
	}
	return actions.Needs{actions.CompactStorage.For(message.Logs(trim.Args.Logs...))}
}

// RetireNeeds returns the needs that take segments out of their chains: the logs whose open
// segment is among them get a new one, and all their logs are trimmed.
func RetireNeeds(s *snapshots.Snapshot, segments noderefs.Segments) actions.Needs {
	if len(segments) == 0 {
		return nil
	}
	return append(actions.MoveLogWrites.IfAny(message.Logs(segments.Filter(noderefs.Open).Logs()...)), TrimNeed(s, segments.Logs()...))
}

// LostDataNeeds returns the needs of the log servers ids, which lost their data. Either their old
// disks are restored, if those have records that are still needed, or the needs retire are met and
// the nodes rejoin with empty disks.
func LostDataNeeds(status *health.Status, retire actions.Needs, ids ...cluster.NodeID) actions.Needs {
	marked := filter(ids, func(id cluster.NodeID) bool {
		return status.Evidence().EffectiveNodes.Get(id).StorageState.AwaitsRepair()
	})
	needs := slices.Concat(retire, emptyDiskNeeds(status, ids)).In(actions.DiskLost)
	if intersect(marked, status.Details().DataLoss.Nodes) {
		needs = append(needs, actions.Need{Action: actions.RestoreOldDisk, Args: message.Nodes(marked...), Branch: actions.DiskKept})
	}
	return needs
}

// emptyDiskNeeds returns the needs that let nodes that lost their data rejoin with an empty disk.
func emptyDiskNeeds(status *health.Status, ids []cluster.NodeID) actions.Needs {
	members := filter(ids, func(id cluster.NodeID) bool { return status.Evidence().EffectiveNodes.Get(id).IsMetadataMember() })
	return append(actions.RemoveMetadataMember.IfAny(message.Nodes(members...)), actions.StartEmpty.For(message.Nodes(ids...)))
}

// rejoinNeeds returns the needs that put Args.Nodes back into use once they run with an empty disk.
func rejoinNeeds(m *model, args message.Args) actions.Needs {
	voters := filter(args.Nodes, func(id cluster.NodeID) bool {
		// a node that has already been removed from the store has to rejoin too
		node := m.nodes().Get(id)
		return node != nil && (node.IsMetadataMember() || node.HasRole(cluster.RoleMetadataServer) && m.status.Metadata.Members > 0)
	})
	return slices.Concat(actions.Needs{actions.AwaitWritable.For(args)}, actions.JoinMetadataStore.IfAny(message.Nodes(voters...)),
		actions.UseAllLogServers.IfAny(message.Logs(allLogs(m.snapshot())...)))
}

// RepairDocumentNeeds returns the needs for a corrupt document in the metadata store, whose only
// valid version may be the copy cached by the running nodes.
func RepairDocumentNeeds(kind documents.Kind) actions.Needs {
	return actions.Needs{actions.SaveCachedMetadata.For(message.Args{Document: kind}),
		actions.RepairStoredDocument.For(message.Args{Document: kind})}
}

// RenameNeeds returns the needs for a server that runs as renamed at the address of original, which
// is down. A capture does not show whether the data of original still exists, so there are two
// branches, unless the operator has already drained original.
func RenameNeeds(original, renamed *snapshots.Node) actions.Needs {
	if original.Lifecycle() == snapshots.Drained {
		return actions.Needs{actions.ContinueRemoval.For(message.Nodes(original.ID))}
	}
	args := message.Args{Nodes: []cluster.NodeID{renamed.ID}, OtherNodes: []cluster.NodeID{original.ID}}
	return actions.Needs{
		{Action: actions.RestoreNodeName, Args: args, Branch: actions.DiskKept},
		{Action: actions.RemoveReplacedNode, Args: message.Nodes(original.ID), Branch: actions.DiskLost},
	}
}

// RemovalNeeds returns the needs that remove all references to a node, so that other nodes lead and
// run its partitions and no log segment depends on it. refs is the node's entry in index.
func RemovalNeeds(s *snapshots.Snapshot, index *noderefs.Index, refs *noderefs.NodeRefs) actions.Needs {
	replicas := sortedUnique(slices.Concat(refs.CurrentReplicaOf, refs.NextReplicaOf))
	needs := slices.Concat(
		actions.UnpinLeader.IfAny(message.Partitions(refs.PinnedLeaderOf...)),
		actions.UnfreezeLeadership.IfAny(message.Partitions(refs.FrozenLeaderOf...)),
		actions.MoveLogWrites.IfAny(message.Logs(slices.Concat(refs.Nodesets, refs.SequencerOf).Filter(noderefs.Open).Logs()...)),
	)
	if len(replicas) > 0 {
		needs = append(needs, actions.AwaitPartitionsMoved.For(message.Nodes(refs.ID)))
	}
	if logs := slices.Concat(refs.Nodesets, index.LocalSegments).Logs(); len(logs) > 0 {
		needs = append(needs, TrimNeed(s, logs...))
	}
	return needs
}

// RepositoryNeeds returns the need to give all workers one snapshot repository, or no need unless
// the capture shows that they lack one. A trim gets that step anyway. A caller asks for it only to
// have the restarts done earlier.
func (d *Diagnosis) RepositoryNeeds() actions.Needs {
	if m := d.capturedModel(); repositoryIsShared.holds(&m, message.Args{}) == sim.No {
		return repositoryIsShared.establish(&m, message.Args{})
	}
	return nil
}

// WorkerShortageNeeds returns the need of a cluster whose active workers, apart from the leaving
// ones, cannot satisfy the partition replication. The replication is lowered only if it was too high
// in any case, and never to a single replica in a cluster of several nodes.
func WorkerShortageNeeds(nodes *snapshots.NodesConfiguration, replication cluster.Replication, leaving ...cluster.NodeID) actions.Needs {
	active := nodeIDs(nodes.Registered(nodes.ReplicaCandidateFilter()))
	drained := excluding(nodeIDs(nodes.Registered((*snapshots.Node).IsWorkerLeaving)), leaving)
	lower, canLower := cluster.LowerForPartitions(replication, nodes.Members(active))
	switch {
	case intersect(active, leaving):
	case len(drained) > 0 && cluster.SelectReplicas(nodes.Members(slices.Concat(active, drained)), replication).Possible():
		return actions.Needs{actions.ReactivateWorker.For(message.Nodes(drained...))}
	case canLower && (lower.Copies() > 1 || len(nodes.Registered(func(*snapshots.Node) bool { return true })) == 1):
		return actions.Needs{actions.LowerPartitionReplication.For(message.Args{Replication: lower})}
	}
	return actions.Needs{{Action: actions.AddWorker}}
}

// ReplicateLogsNeed returns the need to switch to replicated logs, with two copies if there are that
// many logServers.
func ReplicateLogsNeed(logServers int) actions.Need {
	if logServers < 2 {
		return actions.ReplicateLogs.For(message.Args{Replication: cluster.Replication{Node: 1}})
	}
	return actions.ReplicateLogs.For(message.Args{Replication: cluster.Replication{Node: 2}})
}

// recreateNeed returns the need to recreate one of equally suitable nodes, of which there must be
// at least one. The command names a single node, because each recreation loses copies.
func recreateNeed(candidates []cluster.NodeID) actions.Need {
	return actions.RecreateLostNode.For(message.Args{Nodes: candidates[:1], OtherNodes: candidates[1:]})
}

func nodeIDs(nodes []*snapshots.Node) (ids []cluster.NodeID) {
	for _, node := range nodes {
		ids = append(ids, node.ID)
	}
	return ids
}

// allLogs returns the logs of the effective metadata, in ascending order.
func allLogs(s *snapshots.Snapshot) (ids []cluster.LogID) {
	for log := range s.EffectiveMetadata().Logs.All() {
		ids = append(ids, log.ID)
	}
	return ids
}
