package remedies

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// This file has the actions that conditions, rules and preconditions share.

// StartActions returns the actions that start unresponsive nodes. A node that may be running behind
// a network partition is probed first, and a hung process is killed. ids must be in ascending
// order.
func StartActions(status *health.Status, ids ...cluster.NodeID) actions.List {
	exited, list := prepareStart(status, ids)
	return append(list, actions.StartNodes.UnlessEmpty(message.Nodes(exited...))...)
}

// prepareStart decides what each of the given unresponsive nodes needs in order to start. The
// result exited lists the nodes that the plain action StartNodes can start.
//
// The result list contains two groups of actions. The first replaces StartNodes for a node that has
// logged a fatal error, that may still be running, that is a voter which was never reached, or at
// whose address another cluster responds. The second precedes StartNodes: it kills a process that
// may be hung, and stops a server that occupies the address without having joined.
func prepareStart(status *health.Status, ids []cluster.NodeID) (exited []cluster.NodeID, list actions.List) {
	facts := status.Evidence()
	strayed := status.HeldByOtherCluster(ids)
	list, ids = ExitErrorActions(status, lists.Without(ids, strayed))
	possiblyRunning, exited := lists.Split(ids, func(id cluster.NodeID) bool {
		node := facts.Node(id)
		return node != nil && node.Running == sim.Unknown
	})
	unreached, exited := lists.Split(exited, func(id cluster.NodeID) bool { return isUnreachedVoter(status, id) })
	timeouts := []evidence.FailureReason{evidence.TimedOut, evidence.CaptureTimedOut, evidence.Throttled}
	possiblyHung := lists.Filter(exited, func(id cluster.NodeID) bool {
		node := facts.Node(id)
		return node != nil && node.Running == sim.No && slices.Contains(timeouts, node.FailureReason)
	})
	displaced := lists.Filter(exited, func(id cluster.NodeID) bool {
		return facts.Node(id) != nil && facts.Node(id).AddressHeldByUnjoinedServer
	})
	return exited, slices.Concat(
		list,
		actions.StartOnOriginalDisk.UnlessEmpty(message.Nodes(strayed...)),
		actions.StopUnjoinedServer.UnlessEmpty(message.Nodes(displaced...)),
		actions.KillHungProcess.UnlessEmpty(message.Nodes(possiblyHung...)),
		actions.ProbeNodes.UnlessEmpty(message.Nodes(possiblyRunning...)),
		actions.StartIfExited.UnlessEmpty(message.Nodes(lists.SortedUnion(possiblyRunning, unreached)...)),
	)
}

// CompactActions returns the action that frees the disk space of the deleted records after the
// given trim. It returns nil if the cluster's release does not support that.
func CompactActions(capture *evidence.Capture, trim actions.Action) actions.List {
	if !capture.Release().MayHave(cluster.NodeTables) {
		return nil
	}
	return actions.List{actions.CompactStorage.For(message.Logs(trim.Args.Logs...))}
}

// LostDataActions returns the actions for the given log servers, which have lost their data. The
// operator either restores their old disks, if those have records that are still needed, or lets
// the nodes rejoin with empty disks. The parameter retire lists the actions that precede such an
// empty start.
func LostDataActions(status *health.Status, retire actions.List, ids ...cluster.NodeID) actions.List {
	marked := lists.Filter(ids, func(id cluster.NodeID) bool {
		return status.Evidence().EffectiveNodes.Get(id).StorageState.AwaitsRepair()
	})
	list := slices.Concat(retire, actions.StartEmpty.UnlessEmpty(message.Nodes(ids...)))
	if lists.Overlap(marked, status.NodesWith(health.UnderReplicated)) {
		list = append(list, actions.RestoreOldDisk.For(message.Nodes(marked...)))
	}
	return list
}

// NeedsMigrationMode reports whether a node can run only with --metadata-migration-mode, which starts
// no log server. That is so if every registered node is marked as having lost its log data, and none
// still runs its log server. The usual example is a single node that was started once without its
// volume. restatectl can then change the storage state only through a node in that mode.
func NeedsMigrationMode(status *health.Status) bool {
	facts := status.Evidence()
	mayRun := facts.NodesWhere(func(node *sim.Node) bool {
		return !node.StorageState.HasLostData() || facts.Capture.HasRunningLogServer(node.ID)
	})
	isMarked := func(node sim.Node) bool { return node.StorageState.AwaitsRepair() }
	return len(mayRun) == 0 && slices.ContainsFunc(facts.NodeStates, isMarked)
}

// endMigration returns the restart that ends metadata migration mode. If every node would exit at
// that restart, it returns the repair of their storage state instead, which includes a restart.
func (t *triage) endMigration(fault *health.Condition) actions.List {
	if NeedsMigrationMode(t.status) {
		marked := t.evidence.NodesWhere(func(node *sim.Node) bool { return node.StorageState.AwaitsRepair() })
		return LostDataActions(t.status, nil, marked...)
	}
	return actions.List{actions.EndMetadataMigration.For(message.Nodes(fault.Nodes...))}
}

// RepairDocumentActions returns the actions for a corrupt document in the metadata store, whose
// only valid version may be the copy cached by the running nodes.
func RepairDocumentActions(kind documents.Kind) actions.List {
	return actions.List{actions.SaveCachedMetadata.For(message.Args{Document: kind}),
		actions.RepairStoredDocument.For(message.Args{Document: kind})}
}

// TakenAddressActions returns the actions for a node that is down while another node runs at its
// address. It returns nil if no node does.
//
// The first action has the operator find out whether the two nodes are one renamed server or two
// servers. Each further action states for which answer it applies. There are two exceptions: the step
// for a node that is being drained offers its removal at once, and no repair is known for a new voter that
// was never reached.
func TakenAddressActions(status *health.Status, down *snapshots.Node) actions.List {
	running := status.NodeAtAddressOf(down)
	if running == nil {
		return nil
	}
	args := message.Nodes(down.ID)
	if down.Lifecycle() == snapshots.Drained {
		return actions.List{actions.ContinueRemoval.For(args)}
	}
	if isUnreachedVoter(status, down.ID) {
		return actions.List{unreachableVoterAction(status, down.ID)}
	}
	list := actions.List{actions.IdentifyServer.For(args), actions.StartAtFreeAddress.For(args)}
	if running.ID < down.ID { // if it is one server, it already runs under its first name
		return append(list, actions.RemoveLeftoverNode.For(args))
	}
	return append(list, RestoreNameAction(down, running), actions.RemoveReplacedNode.For(args))
}

// unreachableVoterAction returns the action that states that no repair is known, and forbids
// restarts. It is for a new voter of the metadata store that cannot listen at its registered
// address. Measured with Restate 1.8.1: a start at a free address did not bring the quorum back.
func unreachableVoterAction(status *health.Status, id cluster.NodeID) actions.Action {
	running := status.Evidence().NodesWhere(func(n *sim.Node) bool { return status.IsUp(n.ID) })
	return actions.Action{
		Kind: actions.NoKnownRepair, Args: message.Nodes(running...),
		Do: message.New("The metadata store waits for {} at an address at which that node cannot listen, "+
			"and cannot register another without a quorum.", id),
		Warning: message.New("Do not restart a node that responds: it could not start again without a quorum."),
		Risk:    actions.RiskRestart,
	}
}

// RestoreNameAction returns the action that gives a renamed server its first node-name back.
// original is the server's entry in the nodes configuration under that name, and renamed is the
// entry under which it runs now.
func RestoreNameAction(original, renamed *snapshots.Node) actions.Action {
	return actions.RestoreNodeName.For(message.Args{
		Nodes: []cluster.NodeID{renamed.ID}, OtherNodes: []cluster.NodeID{original.ID},
	})
}

// membersAmong returns, in ascending order, those of ids that are members of a segment with records.
func membersAmong(status *health.Status, ids ...cluster.NodeID) []cluster.NodeID {
	if len(ids) == 0 {
		return nil
	}
	return RecordHolders(status.References().ForNodes(ids...))
}

// RecordHolders returns, in ascending order, those of the nodes in index that are members of an
// untrimmed segment, and so may hold records that are still needed.
func RecordHolders(index *noderefs.Index) []cluster.NodeID {
	return lists.Filter(index.ReferencedNodes(), func(id cluster.NodeID) bool {
		return index.Lookup(id).Nodesets.Count(noderefs.Untrimmed) > 0
	})
}

// logsNaming returns, in ascending order, the logs that have one of the given nodes in the nodeset
// of an untrimmed segment. If a server has lost its disk, all these logs are affected, whichever
// loglets the server has reported.
func logsNaming(capture *evidence.Capture, ids ...cluster.NodeID) (logs []cluster.LogID) {
	index := noderefs.ForNodes(capture.Snapshot, ids...)
	for _, id := range ids {
		logs = append(logs, index.Lookup(id).Nodesets.Filter(noderefs.Untrimmed).Logs()...)
	}
	return lists.SortedUnion(logs)
}

// ConfigureSnapshotsAction returns the action that gives all workers one snapshot destination. Its
// Args.Nodes are the workers that have to restart for that. An empty list means all nodes.
func ConfigureSnapshotsAction(status *health.Status) actions.Action {
	facts := status.Evidence()
	nodes := facts.Durability.WorkersLackingDestination()
	if len(nodes) == 0 && len(facts.Durability.Workers) < len(facts.NodeStates) {
		nodes = facts.Durability.Workers
	}
	return actions.ConfigureSnapshots.For(message.Nodes(nodes...))
}

// WorkerShortageActions returns the action for a cluster that has too few active workers for the
// given partition replication, once the nodes in leaving are gone. The action reactivates drained
// workers, lowers the replication, or adds a worker.
//
// If one of the leaving nodes is still an active worker, the action always adds a worker. The
// replication is never lowered to a single replica in a cluster of several nodes.
func WorkerShortageActions(
	nodes *snapshots.NodesConfiguration, replication cluster.Replication, leaving ...cluster.NodeID,
) actions.List {
	active := snapshots.NodeIDs(nodes.Registered(nodes.ReplicaCandidateFilter()))
	if lists.Overlap(active, leaving) {
		return actions.List{{Kind: actions.AddWorker}}
	}
	drained := lists.Without(snapshots.NodeIDs(nodes.Registered((*snapshots.Node).IsWorkerLeaving)), leaving)
	if len(drained) > 0 {
		withDrained := nodes.Members(slices.Concat(active, drained))
		if cluster.SelectReplicas(withDrained, replication).Possible() {
			return actions.List{actions.ReactivateWorker.For(message.Nodes(drained...))}
		}
	}
	if lower, canLower := cluster.LowerForPartitions(replication, nodes.Members(active)); canLower {
		anyNode := func(*snapshots.Node) bool { return true }
		if lower.Copies() > 1 || len(nodes.Registered(anyNode)) == 1 {
			return actions.List{actions.LowerPartitionReplication.For(message.Args{Replication: lower})}
		}
	}
	return actions.List{{Kind: actions.AddWorker}}
}

// ReplicateLogsAction returns the action to switch to replicated logs, with two copies if there are
// that many logServers.
func ReplicateLogsAction(logServers int) actions.Action {
	if logServers < 2 {
		return actions.ReplicateLogs.For(message.Args{Replication: cluster.Replication{Node: 1}})
	}
	return actions.ReplicateLogs.For(message.Args{Replication: cluster.Replication{Node: 2}})
}

// recreateAction returns the action that starts the first of candidates with an empty disk. The
// list must not be empty. The action applies to only one node, because each empty start gives up
// that node's copies.
func recreateAction(candidates []cluster.NodeID) actions.Action {
	return actions.RecreateLostNode.For(message.Nodes(candidates[0]))
}

// EditOfRunningNodes returns an action that changes a setting which nodes apply when they reload
// their configuration file. A node that misses the edit needs a restart, so the action tells the
// operator to ask whatif first. Restate 1.7.12 never reloads a mounted ConfigMap. 1.8.1 misses the
// edit if the mount is a single file and the editor replaces that file.
func EditOfRunningNodes(instruction message.Template) actions.Action {
	action := actions.EditConfiguration.Described(instruction)
	action.Verification = message.New("The report on a new full capture no longer asks for this edit. " +
		"A node that has not reloaded its file needs a restart: ask `restate-lint whatif` first.")
	return action
}

// VerifyUndoneEdit is the verification of a step that undoes a harmful edit which a running node has
// reloaded. It cannot refer to the gate, which refuses the restart while the node reports that edit.
const VerifyUndoneEdit = "The report on a new capture no longer has this step. Otherwise the node has not reloaded " +
	"its file: restart it only once the file is right on the node itself."

// ReplaceMetadataAddresses returns the action that sets metadata-client.addresses on each of the given
// clients to the addresses of the given servers. Adding addresses would keep those that make a
// starting node exit: see sim.MetadataAddresses.
func ReplaceMetadataAddresses(
	nodes *snapshots.NodesConfiguration, servers []cluster.NodeID, clients ...cluster.NodeID,
) actions.Action {
	action := actions.RestartWithChange.For(message.Nodes(clients...))
	args := message.Args{Nodes: clients, OtherNodes: servers}
	action.Do = args.Expand("Replace metadata-client.addresses of {nodes} with the addresses of {other nodes}.").Append(
		NewMetadataAddresses(nodes, servers),
		message.New("A node may not reload its file, so verify the change on a new capture. "+
			"Restart each node that still has the old list, one at a time."))
	return action
}
