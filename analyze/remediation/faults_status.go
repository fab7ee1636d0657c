package remediation

import (
	"maps"
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// GoalsFor returns the indexes in Goals of the goals for a condition with the given topic
// and nodes: those that name one of the nodes or, if there are none, those for the topic.
func GoalsFor(goals []Goal, topic health.Topic, nodes ...cluster.NodeID) []int {
	var ofTopic, ofNodes []int
	namesNode := func(action actions.Action) bool {
		return intersect(nodes, action.Args.Nodes) || intersect(nodes, action.Args.OtherNodes)
	}
	for i, goal := range goals {
		if slices.ContainsFunc(goal.Actions, namesNode) {
			ofNodes = append(ofNodes, i)
		}
		// Anything may be the cause of an outage. No condition asks for more redundancy.
		if goal.topic == topic || topic == health.TopicOutage || topic == health.TopicFault && goal.topic == health.TopicUnknown {
			ofTopic = append(ofTopic, i)
		}
	}
	if len(ofNodes) > 0 {
		return ofNodes
	}
	return ofTopic
}

// Goals returns one goal for each kind of problem that the status has. The result is
// never nil.
func Goals(status *health.Status) []Goal {
	s, details, goals := status.Evidence().Snapshot, status.Details(), []Goal{}
	add := func(topic health.Topic, lists ...actions.List) {
		for _, list := range lists {
			if len(list) > 0 {
				goals = append(goals, Goal{Actions: list, topic: topic})
			}
		}
	}
	add(health.TopicFault, StoreRepairActions(status.StoreDefects...))
	if !status.IsAssessed() {
		add(health.TopicUnknown, actionsWithoutCluster(s, details))
	} else {
		p := newTriage(status)
		add(health.TopicFault, p.isolateForeignData(), p.startStoppedCluster(),
			actions.CollectDataDirs.UnlessEmpty(message.Nodes(details.MissingDataDirs...)),
			p.resumeWork(), p.repairImpairedNodes(), p.checkIngressLinks(), p.redirectRequests(), p.restoreMetadataStore(),
			p.handleUnstartableNodes(), p.startNodes(), p.remedyExitErrors(), p.resumeLogs(), p.resumeProcedures(), p.undoDrain(),
			p.repairRemainingOutage(), p.checkReplicas())
		add(health.TopicData, p.restoreLostCopies(), p.protectPartitions(), p.checkPossiblyWipedNodes())
		if len(goals) == 0 && status.Basis == health.Observed && len(status.Partitions.Unknown) > 0 && status.LostEvidence == nil {
			add(health.TopicUnknown, actions.List{{Kind: actions.AwaitNewLeaders}}) // a failover may be in progress
		}
		if status.Service == health.Outage {
			goals = append(goals, Goal{topic: health.TopicOutage}) // see run.planStage
		}
	}
	if !status.HasStoreDefect(integrity.StoreLostEncoding) { // that defect explains the failed requests
		add(health.TopicUnknown, repeatActions(status.LostEvidence))
	}
	return goals
}

// A triage works out what the conditions of an assessed cluster need. It is not modified after
// newTriage. Each of its methods that returns actions covers one kind of problem.
type triage struct {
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

func newTriage(status *health.Status) *triage {
	p := &triage{status: status, details: status.Details(), evidence: status.Evidence(), snapshot: status.Evidence().Snapshot}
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
func (p *triage) node(id cluster.NodeID) *snapshots.Node { return p.evidence.EffectiveNodes.Get(id) }

// nodesWhere returns the registered nodes for which match is true, in ascending order.
func (p *triage) nodesWhere(match func(*sim.Node) bool) (ids []cluster.NodeID) {
	for i := range p.evidence.NodeStates {
		if node := &p.evidence.NodeStates[i]; match(node) {
			ids = append(ids, node.ID)
		}
	}
	return ids
}

// isolateForeignData returns the actions of servers that provisioned their own cluster, or that run on
// the data of another one. Any other step would put the wrong cluster into service, or spread the
// foreign records.
func (p *triage) isolateForeignData() actions.List {
	if p.status.SelfProvisioned() {
		probe := message.Args{Nodes: p.status.Unresponsive, Text: p.details.UnjoinedPeers[0]}
		return actions.List{actions.ProbeOtherServers.For(probe), {Kind: actions.KeepOneCluster}}
	}
	return actions.StopForeignNodes.UnlessEmpty(message.Nodes(slices.Sorted(maps.Keys(p.evidence.Durability.LogStores.Foreign))...))
}

// startStoppedCluster returns the actions of a cluster whose data directories show no defect.
func (p *triage) startStoppedCluster() actions.List {
	if !p.details.HealthyDataDirs || len(p.status.StoreDefects) > 0 {
		return nil
	}
	return actions.List{actions.StartNodes.For(message.Nodes(p.nodesWhere(func(*sim.Node) bool { return true })...)),
		{Kind: actions.VerifyNodesOnline}}
}

// restoreMetadataStore returns the actions for an unavailable metadata store, and for nodes that are
// still starting, which are usually waiting for it.
func (p *triage) restoreMetadataStore() actions.List {
	list := actions.AwaitStartup.UnlessEmpty(message.Nodes(p.details.StartingNodes...))
	if p.status.Metadata.State != health.Unavailable {
		return list
	}
	if p.status.Metadata.Members > 0 && len(p.missing.withData) > 0 {
		list = append(list, actions.Action{Kind: actions.PreserveRemainingData})
	}
	knownCauses := len(p.details.StartingNodes) + len(p.details.UnreadableDocuments) +
		len(p.missing.startable) + len(p.missing.dataLost) + len(p.status.Impaired)
	switch {
	case p.status.HasStoreDefect(integrity.StoreLostEncoding): // StoreRepairActions has the step
	case p.snapshot.MetadataStore.Type != "" && p.snapshot.Manifest.MetadataStoreUnresponsive():
		list = append(list, actions.RestoreMetadataStore.For(message.Args{Text: p.snapshot.MetadataStore.Type.Name()}))
	case knownCauses == 0:
		list = append(list, actions.Action{Kind: actions.FindOfflineNodes})
	}
	return list
}

// resumeLogs returns the actions for logs that are sealed or whose sequencers are backing off.
func (p *triage) resumeLogs() actions.List {
	list := actions.ConnectLogServers.UnlessEmpty(message.Nodes(p.details.IsolatedSequencers...))
	if len(list) == 0 {
		list = actions.EndSequencerBackoff.UnlessEmpty(message.Logs(p.details.BackoffLogs...))
	}
	if p.status.Service == health.Degraded {
		list = append(list, actions.ReopenLogs.UnlessEmpty(message.Logs(p.status.SealedLogs...))...)
	}
	return list
}

// restoreLostCopies returns the actions that restore the redundancy of records whose copies were
// lost, and that let nodes without their data rejoin.
func (p *triage) restoreLostCopies() (list actions.List) {
	if p.status.Metadata.State == health.Unavailable && len(p.missing.startable) > 0 {
		return nil // no metadata can be changed until those nodes are back
	}
	loss, dataLost := &p.details.DataLoss, p.missing.dataLost
	if len(loss.Logs) > 0 {
		list = append(actions.MoveLogWrites.UnlessEmpty(message.Logs(loss.OpenLogs...)), TrimAction(p.snapshot))
	}
	restored := filter(loss.Nodes, func(id cluster.NodeID) bool { return p.evidence.Durability.LogStores.Restored[id] })
	list = append(list, actions.ReplaceRestoredNode.UnlessEmpty(message.Nodes(restored...))...)
	if len(dataLost) == 0 {
		return list
	}
	if !isSubset(loss.Nodes, dataLost) || loss.HasUnknownMembers { // the old disks would not restore every copy
		return append(list, LostDataActions(p.status, nil, union(dataLost, p.missing.awaitingEmptyStart)...)...)
	}
	return LostDataActions(p.status, list, union(dataLost, p.missing.awaitingEmptyStart)...)
}

// protectPartitions returns the actions of partitions that cannot be rebuilt. If a replica is not
// ready, that includes those whose snapshot is unknown: a restart makes the nodes forget that there
// is none, and a new snapshot does no harm.
func (p *triage) protectPartitions() actions.List {
	list := ProtectDataActions(p.evidence, atRiskPartitions(p.status)...)
	if len(p.details.UnreadyNodes) > 0 {
		unknown := ProtectDataActions(p.evidence, p.status.SnapshotCoverage.Unknown...)
		list = append(list, filter(unknown, func(action actions.Action) bool { return action.Kind == actions.CreateMissingSnapshots })...)
	}
	return list
}

// checkReplicas returns the actions of partitions whose state was not captured, or whose replicas do
// not become ready.
func (p *triage) checkReplicas() (list actions.List) {
	// A snapshot that no replica reports may exist in a repository that the nodes cannot read.
	mayBeUnreadable := p.snapshot.Repository == nil && p.evidence.Durability.Destinations == durability.SharedDestination &&
		slices.ContainsFunc(p.status.SnapshotCoverage.Missing, func(id cluster.PartitionID) bool {
			return p.evidence.Durability.Partition(id).SnapshotLSN == 0
		})
	// otherwise the missing snapshots explain the unready replicas
	if len(ProtectDataActions(p.evidence, atRiskPartitions(p.status)...)) == 0 || mayBeUnreadable {
		list = p.repairUnreadyReplicas()
	}
	if p.status.PartitionsUnobserved && p.status.Service == health.ServiceUnknown && p.status.LostEvidence == nil {
		list = append(list, actions.Action{Kind: actions.VerifyPartitionsActive})
	}
	return list
}

// repairUnreadyReplicas returns the actions for the needed replicas that do not become ready: the
// logged error where a server log has one, and the general advice for the other nodes.
func (p *triage) repairUnreadyReplicas() actions.List {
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
	return append(actions.FixReplicaError.UnlessEmpty(message.Partitions(sortedUnique(partitions)...)),
		actions.DiagnoseUnreadyReplicas.UnlessEmpty(message.Nodes(unexplained...))...)
}

// checkPossiblyWipedNodes returns the actions for log servers that lack the records of older
// segments. It returns none during an outage, which is more urgent.
func (p *triage) checkPossiblyWipedNodes() actions.List {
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
	locate := actions.LocateRecords.For(message.Args{Nodes: nodes[:1], Text: logletsByNode[nodes[0]][0].String()})
	return actions.List{locate, TrimAction(p.snapshot, sortedUnique(logs)...)}
}
