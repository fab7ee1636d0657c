package remediation

import (
	"maps"
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// Plan returns the steps that repair a cluster, in the order in which to do them. Steps that
// resolve uncertainty come first, and a node that may be running is not restarted blindly.
//
// The result is empty, never nil, if there is nothing to do or if status was decoded from a report.
// Plan does not modify status.
func Plan(status *health.Status) []Step { return planWith(newSimulator(status)) }

// planWith is Plan for the status of simulator, which keeps what it has simulated for later use.
func planWith(simulator *simulator) []Step {
	steps, status := []Step{}, simulator.status
	if status.Evidence() == nil {
		return steps
	}
	s, details := status.Evidence().Snapshot, status.Details()
	steps = append(steps, StoreRepairSteps(s, status.StoreDefects...)...)
	var repeats []Step
	// that defect explains the failed requests
	if !status.HasStoreDefect(snapshots.StoreLostEncoding) {
		repeats = RepeatSteps(s, status.LostEvidence)
	}
	if !details.Assessed {
		return append(append(steps, planWithoutCluster(s, details)...), repeats...)
	}
	p := newPlanner(status)
	if details.HealthyDataDirs && len(status.StoreDefects) == 0 {
		all := p.nodesWhere(func(*sim.Node) bool { return true })
		steps = append(steps, ActionSet{StartNodes: message.Nodes(all...), VerifyNodesOnline: {}}.Steps(s)...)
	}
	return append(append(steps, p.plan(simulator)...), repeats...)
}

// A planner holds the inputs of Plan, and is not modified after newPlanner. Each of its methods
// that returns tasks covers one kind of problem, and buildSteps puts the tasks in order.
type planner struct {
	status   *health.Status
	details  *health.Details
	evidence *sim.Evidence
	snapshot *snapshots.Snapshot
	missing  missingNodes
}

// missingNodes classifies the unresponsive nodes that the cluster depends on by their remedy.
// Crash-looping nodes are not included, because they are repaired as impaired nodes.
type missingNodes struct {
	// dataLost are in the storage state data-loss.
	dataLost []cluster.NodeID
	// awaitingEmptyStart were allowed to start with an empty disk, and have not started yet.
	awaitingEmptyStart []cluster.NodeID
	// beingRemoved were drained by the operator, who is not going to start them again.
	beingRemoved []cluster.NodeID
	// withData are all others: the union of the four lists below.
	withData []cluster.NodeID
	// disabled cannot start, because their log servers are disabled.
	disabled []cluster.NodeID
	// renamed are the original entries of servers that now run under a new name.
	renamed []cluster.NodeID
	// leftover were registered under a new name by servers that have their original name back.
	leftover []cluster.NodeID
	// startable only need to be started.
	startable []cluster.NodeID
}

func newPlanner(status *health.Status) *planner {
	p := &planner{status: status, details: status.Details(), evidence: status.Evidence(), snapshot: status.Evidence().Snapshot}
	for _, id := range p.details.MissingNodes {
		node, m := p.node(id), &p.missing
		if node.StorageState.AwaitsRepair() {
			m.dataLost = append(m.dataLost, id)
			continue
		}
		if status.IsImpaired(id) {
			continue
		}
		if p.awaitsEmptyStart(node) {
			m.awaitingEmptyStart = append(m.awaitingEmptyStart, id)
			continue
		}
		// an outage or a blocked trim may need the node back
		if status.Service == health.Degraded && len(status.UntrimmableLogs()) == 0 && node.Lifecycle() == snapshots.Drained {
			m.beingRemoved = append(m.beingRemoved, id)
			continue
		}
		m.withData = append(m.withData, id)
		switch running := status.RenamedNode(node); {
		case node.StorageState.HoldsNoData():
			m.disabled = append(m.disabled, id)
		case running == nil:
			m.startable = append(m.startable, id)
		case running.ID > id:
			m.renamed = append(m.renamed, id)
		default:
			m.leftover = append(m.leftover, id)
		}
	}
	return p
}

// node returns the entry of the effective nodes configuration.
func (p *planner) node(id cluster.NodeID) *snapshots.Node { return p.evidence.EffectiveNodes.Get(id) }

// nodesWhere returns the registered nodes for which match is true, in ascending order.
func (p *planner) nodesWhere(match func(*sim.Node) bool) (ids []cluster.NodeID) {
	for i := range p.evidence.NodeStates {
		if node := &p.evidence.NodeStates[i]; match(node) {
			ids = append(ids, node.ID)
		}
	}
	return ids
}

// plan returns the steps for a cluster that could be assessed.
func (p *planner) plan(simulator *simulator) (steps []Step) {
	if p.status.SelfProvisioned() { // any other step would put the wrong cluster into service
		probe := message.Args{Nodes: p.status.Unresponsive, Text: p.details.UnjoinedPeers[0]}
		return ActionSet{probeOtherServers: probe, keepOneCluster: {}}.Steps(p.snapshot)
	}
	if foreign := p.evidence.Durability.LogStores.Foreign; len(foreign) > 0 { // or spread the foreign records
		return ActionSet{StopForeignNodes: message.Nodes(slices.Sorted(maps.Keys(foreign))...)}.Steps(p.snapshot)
	}
	tasks := slices.Concat(
		taskIfAny(CollectDataDirs, message.Nodes(p.details.MissingDataDirs...)),
		p.resumeWork(),
		p.repairImpairedNodes(),
		p.checkIngressLinks(),
		p.redirectRequests(),
		p.restoreMetadataStore(),
		p.handleUnstartableNodes(),
		p.startNodes(),
		p.remedyExitErrors(),
		p.resumeLogs(),
		p.restoreLostCopies(),
		p.resumeProcedures(),
		p.undoDrain(),
		p.repairRemainingOutage(),
		p.checkPartitions(),
		p.checkPossiblyWipedNodes(),
	)
	steps = simulator.annotate(simulator.postpone(buildSteps(p.snapshot, tasks, p.details.MustKeepRunning)))
	p.rewordResumedSteps(steps)
	if len(steps) == 0 && p.status.Basis == health.Observed && len(p.status.Partitions.Unknown) > 0 && p.status.LostEvidence == nil {
		return ActionSet{AwaitNewLeaders: {}}.Steps(p.snapshot) // a failover may be in progress
	}
	return steps
}

// restoreMetadataStore returns the tasks for an unavailable metadata store, and for nodes that are
// still starting, which are usually waiting for it.
func (p *planner) restoreMetadataStore() []task {
	tasks := taskIfAny(AwaitStartup, message.Nodes(p.details.StartingNodes...))
	if p.status.Metadata.State != health.Unavailable {
		return tasks
	}
	if p.status.Metadata.Members > 0 && len(p.missing.withData) > 0 {
		tasks = append(tasks, task{id: PreserveRemainingData})
	}
	knownCauses := len(p.details.StartingNodes) + len(p.details.UnreadableDocuments) +
		len(p.missing.startable) + len(p.missing.dataLost) + len(p.status.Impaired)
	switch {
	case p.status.HasStoreDefect(snapshots.StoreLostEncoding): // StoreRepairSteps has the step
	case p.details.ExternalStore != "" && p.snapshot.Manifest.MetadataStoreUnresponsive():
		tasks = append(tasks, task{RestoreMetadataStore, message.Args{Text: p.details.ExternalStore}})
	case knownCauses == 0:
		tasks = append(tasks, task{id: FindOfflineNodes})
	}
	return tasks
}

// resumeLogs returns the tasks for logs that are sealed or whose sequencers are backing off.
func (p *planner) resumeLogs() []task {
	tasks := taskIfAny(ConnectLogServers, message.Nodes(p.details.IsolatedSequencers...))
	if len(tasks) == 0 {
		tasks = taskIfAny(EndSequencerBackoff, message.Logs(p.details.BackoffLogs...))
	}
	if p.status.Service == health.Degraded {
		tasks = append(tasks, taskIfAny(ReopenLogs, message.Logs(p.status.SealedLogs...))...)
	}
	return tasks
}

// restoreLostCopies returns the tasks that restore the redundancy of records whose copies were
// lost, and that let nodes without their data rejoin.
func (p *planner) restoreLostCopies() (tasks []task) {
	if p.status.Metadata.State == health.Unavailable && len(p.missing.startable) > 0 {
		return nil // no metadata can be changed until those nodes are back
	}
	loss, dataLost := &p.details.DataLoss, p.missing.dataLost
	rejoinFirst := len(dataLost) > 0 && p.status.DependsOnLostNodes()
	if !rejoinFirst {
		tasks = taskIfAny(MoveLogWrites, message.Logs(loss.OpenLogs...))
	}
	if len(loss.Nodes) > 0 {
		tasks = append(tasks, trimTasks(TrimUnderReplicatedLogs, p.snapshot, nil)...)
	} else if loss.HasUnknownMembers {
		tasks = append(tasks, trimTasks(TrimLogs, p.snapshot, nil)...)
	}
	restored := filter(loss.Nodes, func(id cluster.NodeID) bool { return p.evidence.Durability.LogStores.Restored[id] })
	if len(restored) > 0 {
		tasks = append(tasks, task{ReplaceRestoredNode, message.Args{Nodes: restored, Text: restored[0].String()}})
	}
	if len(dataLost) == 0 {
		return tasks
	}
	if slices.ContainsFunc(dataLost, func(id cluster.NodeID) bool { return slices.Contains(loss.Nodes, id) }) {
		tasks = append(tasks, task{RestoreOldDisk, message.Nodes(dataLost...)})
	}
	nodes := p.nodes(sortedUnique(slices.Concat(dataLost, p.missing.awaitingEmptyStart)))
	reconfigure := task{reconfigureLogsAfterTrim, message.Logs(p.allLogs()...)}
	if rejoinFirst {
		reconfigure.id = reconfigureLogsBeforeTrim
	}
	return slices.Concat(tasks, emptyDiskTasks(p.status, nodes), []task{reconfigure})
}

// checkPartitions returns the tasks for partitions whose state was not captured, whose snapshots
// are missing, or whose replicas do not become ready.
func (p *planner) checkPartitions() []task {
	tasks := protectDataTasks(p.evidence, atRiskPartitions(p.status))
	// A snapshot that no replica reports may exist in a repository that the nodes cannot read.
	mayBeUnreadable := p.snapshot.Repository == nil && p.evidence.Durability.Destinations == durability.SharedDestination &&
		slices.ContainsFunc(p.status.SnapshotCoverage.Missing, func(id cluster.PartitionID) bool {
			return p.evidence.Durability.Partition(id).SnapshotLSN == 0
		})
	// otherwise the missing snapshots explain the unready replicas
	if len(tasks) == 0 || mayBeUnreadable {
		tasks = append(tasks, p.repairUnreadyReplicas()...)
	}
	if p.status.PartitionsUnobserved && p.status.Service == health.ServiceUnknown && p.status.LostEvidence == nil {
		tasks = append(tasks, task{id: VerifyPartitionsActive})
	}
	return tasks
}

// repairUnreadyReplicas returns the tasks for the needed replicas that do not become ready: the
// logged error where a server log has one, and the general advice for the other nodes.
func (p *planner) repairUnreadyReplicas() []task {
	var explained []cluster.NodeID
	var partitions []cluster.PartitionID
	for i := range p.snapshot.UnresolvedErrors {
		m := &p.snapshot.UnresolvedErrors[i]
		if node := p.snapshot.WriterOf(m); m.Kind == serverlog.ProcessorFailed && m.Quote != "" &&
			slices.Contains(p.details.UnreadyNodes, node) {
			explained, partitions = append(explained, node), append(partitions, cluster.PartitionID(m.ID))
		}
	}
	unexplained := filter(p.details.UnreadyNodes, func(id cluster.NodeID) bool { return !slices.Contains(explained, id) })
	return append(taskIfAny(FixReplicaError, message.Partitions(sortedUnique(partitions)...)),
		taskIfAny(DiagnoseUnreadyReplicas, message.Nodes(unexplained...))...)
}

// checkPossiblyWipedNodes returns the tasks for log servers that lack the records of older
// segments. It returns none during an outage, which is more urgent.
func (p *planner) checkPossiblyWipedNodes() []task {
	logletsByNode := p.details.DataLoss.PossiblyWiped
	if len(logletsByNode) == 0 || p.status.Service == health.Outage {
		return nil
	}
	nodes := slices.Sorted(maps.Keys(logletsByNode))
	var logs []cluster.LogID
	for _, id := range nodes {
		for _, loglet := range logletsByNode[id] {
			logs = append(logs, loglet.Log())
		}
	}
	locate := task{locateRecords, message.Args{Nodes: nodes[:1], Text: logletsByNode[nodes[0]][0].String()}}
	if loss := &p.details.DataLoss; len(loss.Nodes) > 0 || loss.HasUnknownMembers {
		return []task{locate} // restoreLostCopies already trims all logs
	}
	return append(trimTasks(TrimLogs, p.snapshot, sortedUnique(logs)), locate)
}
