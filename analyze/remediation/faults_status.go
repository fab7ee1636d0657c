package remediation

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// A remedy returns the actions for one condition of a cluster.
type remedy func(*triage, *health.Condition) actions.List

// remedies maps each kind of condition to its actions. A kind without an entry needs none, or is the
// consequence of another.
var remedies = map[health.Kind][]remedy{
	health.NoResponse:           {(*triage).reachCluster},
	health.NothingCaptured:      {(*triage).reachCluster},
	health.NotAssessed:          {(*triage).completeCapture},
	health.ServersUnjoined:      {(*triage).joinCluster},
	health.MembersWithoutQuorum: {(*triage).reuniteMembers},
	health.DataDirsMissing:      {onNodes(actions.CollectDataDirs)},
	health.OnlyDataDirs:         {(*triage).startStoppedCluster},
	health.AvailabilityUnknown:  {(*triage).observePartitions},
	health.RequestsFailed:       {(*triage).repeatRequests},

	health.SelfProvisioned:     {(*triage).keepOneCluster},
	health.MigratingMetadata:   {onNodes(actions.EndMetadataMigration)},
	health.NoPartitions:        {(*triage).setPartitionCount},
	health.MetadataUnavailable: {(*triage).restoreMetadataStore},
	health.RemovedVoters:       {(*triage).explainRemovedVoters},
	health.StoreDefective:      {(*triage).repairStore},
	health.DocumentUndecodable: {(*triage).repairStore},

	health.NodesDown:         {(*triage).restoreMissingNodes},
	health.NodesLostData:     {(*triage).replaceLostDisks},
	health.NodesStarting:     {(*triage).awaitStartup},
	health.ForeignDisks:      {onNodes(actions.StopForeignNodes)},
	health.SequencerDisputed: {onNodes(actions.CompareLogMetadata)},
	health.SchedulerDisabled: {onNodes(actions.EnableScheduler)},
	health.IngressHangs:      {onNodes(actions.ConnectIngresses), (*triage).redirectRequests},

	health.FaultCrashLoop:             impairment((*triage).endCrashLoop),
	health.FaultGenerationReused:      impairment(onNodes(actions.RenewGeneration)),
	health.FaultConsideredDead:        impairment(onNodes(actions.DiagnoseDeadVerdict)),
	health.FaultClockSkew:             impairment(onNodes(actions.FixClock)),
	health.FaultPartitioned:           impairment((*triage).restoreNetwork),
	health.FaultUnreachable:           impairment((*triage).repairUnreachableNodes),
	health.FaultWritesRejected:        impairment(onNodes(actions.FreeDiskSpace)),
	health.FaultReadOnlyOption:        impairment((*triage).dropReadOnlyOption),
	health.FaultUnprovisioned:         {onNodes(actions.AttachOwnDisks)},
	health.FaultNoLogServerRole:       impairment(onNodes(actions.AddLogServerRole)),
	health.FaultMetadataStandby:       impairment((*triage).rejoinMetadataStore),
	health.FaultStoreUnreachable:      impairment(onNodes(actions.ConnectMetadataStore)),
	health.FaultHanging:               impairment(onNodes(actions.DiagnoseHangingNode)),
	health.FaultFlaky:                 impairment(onNodes(actions.DiagnoseFlakyNode)),
	health.FaultUnreachableFromClient: impairment(onNodes(actions.CaptureOnNode)),
	health.FaultUnexplained:           impairment(onNodes(actions.ReadCaptureError)),

	health.LogsUnwritable:        {(*triage).repairUnwritableLogs},
	health.TooFewLogServers:      {(*triage).undoDrain, (*triage).repairUnwritableLogs},
	health.ReplicationTooHigh:    {(*triage).undoDrain},
	health.LogsSealed:            {(*triage).reopenLogs},
	health.SequencersIsolated:    {onNodes(actions.ConnectLogServers)},
	health.SequencersBackingOff:  {(*triage).endBackoff},
	health.PartitionsUnavailable: {(*triage).repairPartitions},
	health.ReplicasUnready:       {(*triage).repairUnreadyReplicas, (*triage).snapshotIfUnknown},

	health.UnderReplicated:   {(*triage).retireSegments},
	health.PossiblyWiped:     {(*triage).checkPossiblyWipedNodes},
	health.LocalLogsLeft:     {(*triage).preserveLocalLogs},
	health.RecordsLost:       {(*triage).protectPartitions},
	health.ReplicasParked:    {(*triage).protectPartitions},
	health.LastCopiesMissing: {(*triage).saveRunningReplicas},
	health.ReplicasAhead:     {(*triage).protectPartitions},
	health.SnapshotsAhead:    {(*triage).protectPartitions},
	health.CannotRebuild:     {(*triage).protectPartitions, (*triage).admitUnusableReplicas},
	health.CriticalNodes:     {(*triage).restoreRedundancy},
}

// onNodes returns the remedy that applies one kind of action to the nodes of the condition.
func onNodes(kind actions.Kind) remedy {
	return func(_ *triage, c *health.Condition) actions.List {
		return actions.List{kind.For(message.Nodes(c.Nodes...))}
	}
}

// impairment returns the remedies for an impaired node, which clients may have to avoid until the repair.
func impairment(repair remedy) []remedy { return []remedy{repair, (*triage).redirectRequests} }

// Goals returns one goal for each of the conditions of status, in their order.
func Goals(status *health.Status) []Goal {
	p, goals := newTriage(status), make([]Goal, len(status.Conditions))
	for i := range goals {
		goals[i].Fault = &status.Conditions[i]
		for _, remedy := range remedies[goals[i].Fault.Kind] {
			goals[i].Actions = append(goals[i].Actions, remedy(p, goals[i].Fault)...)
		}
	}
	return goals
}

// A triage holds what the remedies of one status share. It is not modified after newTriage.
type triage struct {
	status   *health.Status
	evidence *sim.ClusterEvidence
	snapshot *evidence.Capture
	missing  missingNodes
	// unneeded is the result of UnneededNodes.
	unneeded []cluster.NodeID
}

// missingNodes classifies the unresponsive nodes that the cluster depends on by their remedy.
// Crash-looping nodes are not included, because they are repaired as impaired nodes.
type missingNodes struct {
	// dataLost are in the storage state data-loss.
	dataLost []cluster.NodeID
	// awaitingEmptyStart were allowed to start with an empty disk, and have not started yet.
	awaitingEmptyStart []cluster.NodeID
	// onRetainedVolume exit at every start: see onRetainedVolumes.
	onRetainedVolume []cluster.NodeID
	// beingRemoved were drained by the operator, who is not going to start them again.
	beingRemoved []cluster.NodeID
	// outdated are among unneeded, and their release is too old for the cluster.
	outdated []cluster.NodeID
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
	p := &triage{status: status, evidence: status.Evidence(), snapshot: status.Evidence().Capture}
	if !status.IsAssessed() {
		return p
	}
	p.unneeded = UnneededNodes(status)
	p.missing.dataLost = status.NodesWith(health.NodesLostData)
	down := status.NodesWith(health.NodesDown)
	p.missing.onRetainedVolume = onRetainedVolumes(status, down)
	for _, id := range excluding(down, p.missing.onRetainedVolume) {
		node, m := p.node(id), &p.missing
		if p.awaitsEmptyStart(node) {
			m.awaitingEmptyStart = append(m.awaitingEmptyStart, id)
			continue
		}
		// an outage or a blocked trim may need the node back
		if status.Service == health.Degraded && len(status.UntrimmableLogs()) == 0 && node.Lifecycle() == snapshots.Drained {
			m.beingRemoved = append(m.beingRemoved, id)
			continue
		}
		if has(p.unneeded, id) && isTooOldToReturn(status, node) {
			m.outdated = append(m.outdated, id)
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

// keepOneCluster returns the actions for a server that provisioned its own cluster. Any other step
// would put the wrong cluster into service.
func (p *triage) keepOneCluster(c *health.Condition) actions.List {
	return actions.List{actions.ProbeOtherServers.For(message.Args{Nodes: p.status.Unresponsive, Text: c.Name}), {Kind: actions.KeepOneCluster}}
}

// startStoppedCluster returns the actions of a cluster whose data directories show no defect.
func (p *triage) startStoppedCluster(*health.Condition) actions.List {
	if p.status.Service != health.ServiceAvailable || len(p.status.StoreDefects) > 0 {
		return nil
	}
	return actions.List{actions.StartNodes.For(message.Nodes(p.nodesWhere(func(*sim.Node) bool { return true })...))}
}

// restoreMetadataStore returns the actions for an unavailable metadata store, other than those for
// its members.
func (p *triage) restoreMetadataStore(*health.Condition) (list actions.List) {
	if p.status.Metadata.Members > 0 && len(p.missing.withData) > 0 {
		list = append(list, actions.Action{Kind: actions.CopyDataDirs})
	}
	isExplained := p.status.Has(health.NodesStarting) || p.status.Has(health.DocumentUndecodable) ||
		len(p.missing.startable)+len(p.missing.dataLost)+len(p.status.Impaired) > 0
	switch {
	case p.status.HasStoreDefect(integrity.StoreLostEncoding): // repairStore has the step
	case p.snapshot.MetadataStore.Type != "" && p.snapshot.Record.MetadataStoreUnresponsive():
		list = append(list, actions.RestoreMetadataStore.For(message.Args{Text: p.snapshot.MetadataStore.Type.Name()}))
	case len(p.votersWithoutRole()) > 0:
		list = append(list, actions.RestoreMetadataRole.For(message.Nodes(p.votersWithoutRole()...)))
	case !isExplained:
		list = append(list, actions.Action{Kind: actions.StartPossiblePeers})
	}
	return list
}

func (p *triage) votersWithoutRole() []cluster.NodeID {
	return p.nodesWhere(func(n *sim.Node) bool { return p.evidence.IsVoterWithoutRole(n.Node) })
}

// awaitStartup returns the action for nodes that are starting, unless they wait for a quorum in vain.
func (p *triage) awaitStartup(c *health.Condition) actions.List {
	if p.status.Metadata.State == health.Unavailable && len(p.votersWithoutRole()) > 0 {
		return p.restoreMetadataStore(c)
	}
	return actions.AwaitStartup.UnlessEmpty(message.Nodes(c.Nodes...))
}

// dropReadOnlyOption returns the action for log servers that are configured to reject writes.
func (*triage) dropReadOnlyOption(c *health.Condition) actions.List {
	action := actions.RestartWithChange.For(message.Nodes(c.Nodes...))
	action.Do = action.Args.Expand(
		"Remove log-server.read-only from the configuration of {nodes}, then restart one node at a time.")
	return actions.List{action}
}

// endBackoff returns the action for sequencers that are waiting to retry, unless a retry would fail too.
func (p *triage) endBackoff(c *health.Condition) actions.List {
	if p.status.Has(health.SequencersIsolated) {
		return nil
	}
	return actions.EndSequencerBackoff.UnlessEmpty(message.Logs(c.Logs...))
}

// reopenLogs returns the optional action for logs that the next write would extend anyway.
func (p *triage) reopenLogs(c *health.Condition) actions.List {
	if p.status.Service != health.Degraded {
		return nil
	}
	return actions.ReopenLogs.UnlessEmpty(message.Logs(c.Logs...))
}

// awaitsMetadataQuorum reports whether no metadata can be changed until nodes are back.
func (p *triage) awaitsMetadataQuorum() bool {
	return p.status.Metadata.State == health.Unavailable && len(p.missing.startable) > 0
}

// retireSegments returns the actions that take the segments with missing copies out of their chains.
func (p *triage) retireSegments(c *health.Condition) actions.List {
	if p.awaitsMetadataQuorum() {
		return nil
	}
	restored := filter(c.Nodes, func(id cluster.NodeID) bool { return p.evidence.Durability.LogStores.Restored[id] })
	emptied := filter(c.Nodes, func(id cluster.NodeID) bool { return p.evidence.Durability.LogStores.Damaged[id] != nil })
	logs := c.DamagedLogs
	if len(emptied) > 0 {
		logs = union(logs, logsNaming(p.snapshot, emptied...))
	}
	if len(logs) == p.snapshot.Logs.Len() {
		logs = nil // the command needs no list
	}
	list := slices.Concat(actions.MoveLogWrites.UnlessEmpty(message.Logs(c.OpenLogs...)), actions.List{retire.TrimAction(p.snapshot.Snapshot, logs...)},
		actions.ReplaceRestoredNode.UnlessEmpty(message.Nodes(restored...)))
	if isSubset(c.Nodes, p.missing.dataLost) { // the old disks would restore every copy
		return list
	}
	return append(list, OwnDiskActions(p.status)...)
}

// replaceLostDisks returns the actions that let nodes without their data rejoin.
func (p *triage) replaceLostDisks(c *health.Condition) actions.List {
	if p.awaitsMetadataQuorum() {
		return nil
	}
	return LostDataActions(p.status, nil, union(c.Nodes, p.missing.awaitingEmptyStart)...)
}

// protectPartitions returns the actions for partitions that cannot be rebuilt.
func (p *triage) protectPartitions(c *health.Condition) actions.List {
	if list := ProtectDataActions(p.evidence, c.Partitions...); len(list) > 0 {
		return list
	}
	return actions.List{actions.Inspect.Described("Look for the old disk of a node that had a replica of the partition.")}
}

// snapshotIfUnknown returns the action for the partitions whose snapshot is unknown while a replica is
// not ready: a restart makes the nodes forget that there is none, and a new snapshot does no harm.
func (p *triage) snapshotIfUnknown(*health.Condition) actions.List {
	list := ProtectDataActions(p.evidence, p.status.SnapshotCoverage.Unknown...)
	return filter(list, func(action actions.Action) bool { return action.Kind == actions.CreateMissingSnapshots })
}

// observePartitions returns the action for partitions whose state is unknown, although no request failed.
func (p *triage) observePartitions(c *health.Condition) actions.List {
	hasFault := slices.ContainsFunc(p.status.Conditions, func(c health.Condition) bool { return c.Kind.IsFault() })
	switch {
	case p.status.LostEvidence != nil || p.status.Service != health.ServiceUnknown:
	case p.status.PartitionsUnobserved:
		return actionsOf(actions.VerifyPartitionsActive)
	case !hasFault && p.status.Basis == health.Observed && len(c.Partitions) > 0:
		return actionsOf(actions.AwaitNewLeaders) // a failover may be in progress
	}
	return nil
}

// repairUnreadyReplicas returns the actions for the needed replicas that do not become ready: the
// logged error where a server log has one, and the general advice for the other nodes.
func (p *triage) repairUnreadyReplicas(c *health.Condition) actions.List {
	// A snapshot that no replica reports may exist in a repository that the nodes cannot read.
	mayBeUnreadable := p.snapshot.Repository == nil && p.evidence.Durability.Destinations == durability.SharedDestination &&
		slices.ContainsFunc(p.status.SnapshotCoverage.Missing, func(id cluster.PartitionID) bool {
			return p.evidence.Durability.Partition(id).SnapshotLSN == 0
		})
	if len(ProtectDataActions(p.evidence, atRiskPartitions(p.status)...)) > 0 && !mayBeUnreadable {
		return nil // the missing snapshots explain the unready replicas
	}
	var explained []cluster.NodeID
	var partitions []cluster.PartitionID
	for i := range p.snapshot.UnresolvedErrors {
		m := &p.snapshot.UnresolvedErrors[i]
		if node := p.snapshot.WriterOf(m); m.Kind == serverlog.ProcessorFailed && m.Quote != "" &&
			slices.Contains(c.Nodes, node) {
			explained, partitions = append(explained, node), append(partitions, cluster.PartitionID(m.ID))
		}
	}
	unexplained := filter(c.Nodes, func(id cluster.NodeID) bool { return !slices.Contains(explained, id) })
	return append(actions.FixReplicaError.UnlessEmpty(message.Partitions(sortedUnique(partitions)...)),
		actions.DiagnoseUnreadyReplicas.UnlessEmpty(message.Nodes(unexplained...))...)
}

// checkPossiblyWipedNodes returns the actions for log servers that lack the records of older
// segments. It returns none during an outage, which is more urgent.
func (p *triage) checkPossiblyWipedNodes(c *health.Condition) actions.List {
	if p.status.Service == health.Outage {
		return nil
	}
	nodes, logletsByNode := c.Nodes, p.evidence.Durability.LogStores.PossiblyEmptied
	locate := actions.LocateRecords.For(message.Args{Nodes: nodes[:1], Text: logletsByNode[nodes[0]][0].String()})
	return actions.List{locate, retire.TrimAction(p.snapshot.Snapshot, logsNaming(p.snapshot, nodes...)...)}
}
