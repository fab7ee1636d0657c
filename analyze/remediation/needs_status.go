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

// Requests returns what the conditions of the cluster need, for Diagnosis.Plan. The caller must
// not modify the result.
func (d *Diagnosis) Requests() []Request { return slices.Clip(d.capturedModel().requests()) }

// RequestsFor returns the indexes in Requests of the requests for a condition with the given topic
// and nodes: those that name one of the nodes or, if there are none, those for the topic.
func (d *Diagnosis) RequestsFor(topic health.Topic, nodes ...cluster.NodeID) []int {
	var ofTopic, ofNodes []int
	namesNode := func(n actions.Need) bool {
		return intersect(nodes, n.Args.Nodes) || intersect(nodes, n.Args.OtherNodes)
	}
	for i, request := range d.Requests() {
		if slices.ContainsFunc(request.Needs, namesNode) {
			ofNodes = append(ofNodes, i)
		}
		// Anything may be the cause of an outage. No condition asks for more redundancy.
		if request.topic == topic || topic == health.TopicOutage || topic == health.TopicFault && request.topic == health.TopicUnknown {
			ofTopic = append(ofTopic, i)
		}
	}
	if len(ofNodes) > 0 {
		return ofNodes
	}
	return ofTopic
}

func (m *simulator) requests() []Request {
	if m.statusRequests == nil {
		m.statusRequests = statusRequests(m.status)
	}
	return m.statusRequests
}

// statusRequests returns one request for each kind of problem that the status has. The result is
// never nil.
func statusRequests(status *health.Status) []Request {
	s, details, requests := status.Evidence().Snapshot, status.Details(), []Request{}
	add := func(topic health.Topic, lists ...actions.Needs) {
		for _, needs := range lists {
			if len(needs) > 0 {
				requests = append(requests, Request{Needs: needs, topic: topic})
			}
		}
	}
	add(health.TopicFault, StoreRepairNeeds(status.StoreDefects...))
	if !details.Assessed {
		add(health.TopicUnknown, needsWithoutCluster(s, details))
	} else {
		p := newTriage(status)
		add(health.TopicFault, p.isolateForeignData(), p.startStoppedCluster(),
			actions.CollectDataDirs.IfAny(message.Nodes(details.MissingDataDirs...)),
			p.resumeWork(), p.repairImpairedNodes(), p.checkIngressLinks(), p.redirectRequests(), p.restoreMetadataStore(),
			p.handleUnstartableNodes(), p.startNodes(), p.remedyExitErrors(), p.resumeLogs(), p.resumeProcedures(), p.undoDrain(),
			p.repairRemainingOutage(), p.checkReplicas())
		add(health.TopicData, p.restoreLostCopies(), p.protectPartitions(), p.checkPossiblyWipedNodes())
		if len(requests) == 0 && status.Basis == health.Observed && len(status.Partitions.Unknown) > 0 && status.LostEvidence == nil {
			add(health.TopicUnknown, actions.Needs{{Action: actions.AwaitNewLeaders}}) // a failover may be in progress
		}
		if status.Service == health.Outage {
			requests = append(requests, Request{topic: health.TopicOutage}) // see run.planStage
		}
	}
	if !status.HasStoreDefect(integrity.StoreLostEncoding) { // that defect explains the failed requests
		add(health.TopicUnknown, repeatNeeds(status.LostEvidence))
	}
	return requests
}

// A triage works out what the conditions of an assessed cluster need. It is not modified after
// newTriage. Each of its methods that returns needs covers one kind of problem.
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

// isolateForeignData returns the needs of servers that provisioned their own cluster, or that run on
// the data of another one. Any other step would put the wrong cluster into service, or spread the
// foreign records.
func (p *triage) isolateForeignData() actions.Needs {
	if p.status.SelfProvisioned() {
		probe := message.Args{Nodes: p.status.Unresponsive, Text: p.details.UnjoinedPeers[0]}
		return actions.Needs{actions.ProbeOtherServers.For(probe), {Action: actions.KeepOneCluster}}
	}
	return actions.StopForeignNodes.IfAny(message.Nodes(slices.Sorted(maps.Keys(p.evidence.Durability.LogStores.Foreign))...))
}

// startStoppedCluster returns the needs of a cluster whose data directories show no defect.
func (p *triage) startStoppedCluster() actions.Needs {
	if !p.details.HealthyDataDirs || len(p.status.StoreDefects) > 0 {
		return nil
	}
	return actions.Needs{actions.StartNodes.For(message.Nodes(p.nodesWhere(func(*sim.Node) bool { return true })...)),
		{Action: actions.VerifyNodesOnline}}
}

// restoreMetadataStore returns the needs for an unavailable metadata store, and for nodes that are
// still starting, which are usually waiting for it.
func (p *triage) restoreMetadataStore() actions.Needs {
	needs := actions.AwaitStartup.IfAny(message.Nodes(p.details.StartingNodes...))
	if p.status.Metadata.State != health.Unavailable {
		return needs
	}
	if p.status.Metadata.Members > 0 && len(p.missing.withData) > 0 {
		needs = append(needs, actions.Need{Action: actions.PreserveRemainingData})
	}
	knownCauses := len(p.details.StartingNodes) + len(p.details.UnreadableDocuments) +
		len(p.missing.startable) + len(p.missing.dataLost) + len(p.status.Impaired)
	switch {
	case p.status.HasStoreDefect(integrity.StoreLostEncoding): // StoreRepairNeeds has the step
	case p.snapshot.MetadataStore.Type != "" && p.snapshot.Manifest.MetadataStoreUnresponsive():
		needs = append(needs, actions.RestoreMetadataStore.For(message.Args{Text: p.snapshot.MetadataStore.Type.Name()}))
	case knownCauses == 0:
		needs = append(needs, actions.Need{Action: actions.FindOfflineNodes})
	}
	return needs
}

// resumeLogs returns the needs for logs that are sealed or whose sequencers are backing off.
func (p *triage) resumeLogs() actions.Needs {
	needs := actions.ConnectLogServers.IfAny(message.Nodes(p.details.IsolatedSequencers...))
	if len(needs) == 0 {
		needs = actions.EndSequencerBackoff.IfAny(message.Logs(p.details.BackoffLogs...))
	}
	if p.status.Service == health.Degraded {
		needs = append(needs, actions.ReopenLogs.IfAny(message.Logs(p.status.SealedLogs...))...)
	}
	return needs
}

// restoreLostCopies returns the needs that restore the redundancy of records whose copies were
// lost, and that let nodes without their data rejoin.
func (p *triage) restoreLostCopies() (needs actions.Needs) {
	if p.status.Metadata.State == health.Unavailable && len(p.missing.startable) > 0 {
		return nil // no metadata can be changed until those nodes are back
	}
	loss, dataLost := &p.details.DataLoss, p.missing.dataLost
	if len(loss.Logs) > 0 {
		needs = append(actions.MoveLogWrites.IfAny(message.Logs(loss.OpenLogs...)), TrimNeed(p.snapshot))
	}
	restored := filter(loss.Nodes, func(id cluster.NodeID) bool { return p.evidence.Durability.LogStores.Restored[id] })
	needs = append(needs, actions.ReplaceRestoredNode.IfAny(message.Nodes(restored...))...)
	if len(dataLost) == 0 {
		return needs
	}
	if !isSubset(loss.Nodes, dataLost) || loss.HasUnknownMembers { // the old disks would not restore every copy
		return append(needs, LostDataNeeds(p.status, nil, union(dataLost, p.missing.awaitingEmptyStart)...)...)
	}
	return LostDataNeeds(p.status, needs, union(dataLost, p.missing.awaitingEmptyStart)...)
}

// protectPartitions returns the needs of partitions that cannot be rebuilt. If a replica is not
// ready, that includes those whose snapshot is unknown: a restart makes the nodes forget that there
// is none, and a new snapshot does no harm.
func (p *triage) protectPartitions() actions.Needs {
	needs := ProtectDataNeeds(p.evidence, atRiskPartitions(p.status)...)
	if len(p.details.UnreadyNodes) > 0 {
		unknown := ProtectDataNeeds(p.evidence, p.status.SnapshotCoverage.Unknown...)
		needs = append(needs, filter(unknown, func(need actions.Need) bool { return need.Action == actions.CreateMissingSnapshots })...)
	}
	return needs
}

// checkReplicas returns the needs of partitions whose state was not captured, or whose replicas do
// not become ready.
func (p *triage) checkReplicas() (needs actions.Needs) {
	// A snapshot that no replica reports may exist in a repository that the nodes cannot read.
	mayBeUnreadable := p.snapshot.Repository == nil && p.evidence.Durability.Destinations == durability.SharedDestination &&
		slices.ContainsFunc(p.status.SnapshotCoverage.Missing, func(id cluster.PartitionID) bool {
			return p.evidence.Durability.Partition(id).SnapshotLSN == 0
		})
	// otherwise the missing snapshots explain the unready replicas
	if len(ProtectDataNeeds(p.evidence, atRiskPartitions(p.status)...)) == 0 || mayBeUnreadable {
		needs = p.repairUnreadyReplicas()
	}
	if p.status.PartitionsUnobserved && p.status.Service == health.ServiceUnknown && p.status.LostEvidence == nil {
		needs = append(needs, actions.Need{Action: actions.VerifyPartitionsActive})
	}
	return needs
}

// repairUnreadyReplicas returns the needs for the needed replicas that do not become ready: the
// logged error where a server log has one, and the general advice for the other nodes.
func (p *triage) repairUnreadyReplicas() actions.Needs {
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
	return append(actions.FixReplicaError.IfAny(message.Partitions(sortedUnique(partitions)...)),
		actions.DiagnoseUnreadyReplicas.IfAny(message.Nodes(unexplained...))...)
}

// checkPossiblyWipedNodes returns the needs for log servers that lack the records of older
// segments. It returns none during an outage, which is more urgent.
func (p *triage) checkPossiblyWipedNodes() actions.Needs {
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
	return actions.Needs{locate, TrimNeed(p.snapshot, sortedUnique(logs)...)}
}
