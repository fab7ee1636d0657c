package remedies

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/serverlog"
)

// A remedy returns the actions for one condition of a cluster.
type remedy func(*triage, *health.Condition) actions.List

// byCondition maps each kind of condition to its remedies. A kind without an entry needs no remedy,
// or is the consequence of another condition that has one.
var byCondition = map[health.Kind][]remedy{
	health.NoResponse:           {(*triage).reachCluster},
	health.NothingCaptured:      {(*triage).reachCluster},
	health.NotAssessed:          {(*triage).completeCapture},
	health.ServersUnjoined:      {(*triage).joinCluster},
	health.MembersWithoutQuorum: {(*triage).reuniteMembers},
	health.DataDirsMissing:      {onNodes(actions.CollectDataDirs)},
	health.OnlyDataDirs:         {(*triage).startStoppedCluster},
	health.AvailabilityUnknown:  {(*triage).observePartitions},
	health.LogsNotCreated:       {(*triage).createFirstLogs},
	health.NodesUnconnected:     {(*triage).captureOnNode},
	health.RequestsFailed:       {(*triage).repeatRequests},

	health.SelfProvisioned:     {(*triage).keepOneCluster},
	health.MigratingMetadata:   {(*triage).endMigration},
	health.NoPartitions:        {(*triage).setPartitionCount},
	health.MetadataUnavailable: {(*triage).restoreMetadataStore},
	health.RemovedVoters:       {(*triage).explainRemovedVoters},
	health.StoreDefective:      {(*triage).repairStore},
	health.DocumentUndecodable: {(*triage).repairStore},

	health.StartUnsafe:         {(*triage).preserveCluster},
	health.NodesDown:           {(*triage).checkIPv6Addresses, (*triage).restoreMissingNodes},
	health.VoterUnreached:      {(*triage).reachNewVoter},
	health.CannotReplay:        {ofStatus(SaveReplicasActions)},
	health.CannotSeal:          {(*triage).startMembersForSeal},
	health.NodesLostData:       {(*triage).replaceLostDisks},
	health.NodesStarting:       {(*triage).awaitStartup},
	health.ForeignDisks:        {onNodes(actions.StopForeignNodes)},
	health.MixedDisks:          {onNodes(actions.CompareDataDirs)},
	health.OtherClusterAnswers: {onNodes(actions.SetAsideOtherCluster)},
	health.SequencerDisputed:   {onNodes(actions.CompareLogMetadata)},
	health.SchedulerDisabled:   {onNodes(actions.EnableScheduler)},
	health.IngressHangs:        {onNodes(actions.ConnectIngresses), (*triage).redirectRequests},
	health.CrashLoop:           {onNodes(actions.DiagnoseCrashLoop)},

	health.CertificatesExpired:        {onNodes(actions.RenewCertificate)},
	health.FaultGenerationReused:      impairment(onNodes(actions.RenewGeneration)),
	health.FaultConsideredDead:        impairment(onNodes(actions.DiagnoseDeadVerdict)),
	health.FaultClockSkew:             impairment(onNodes(actions.FixClock)),
	health.FaultPartitioned:           impairment((*triage).restoreNetwork),
	health.FaultUnreachable:           impairment((*triage).repairUnreachableNodes),
	health.FaultWritesRejected:        impairment(onNodes(actions.FreeDiskSpace)),
	health.FaultReadOnlyOption:        impairment((*triage).dropReadOnlyOption),
	health.FaultUnprovisioned:         {onNodes(actions.AttachOwnDisks)},
	health.FaultNoLogServerRole:       impairment((*triage).addLogServerRole),
	health.FaultMetadataStandby:       impairment((*triage).rejoinMetadataStore),
	health.FaultAwaitingStore:         impairment(onNodes(actions.FixMetadataAddresses)),
	health.FaultStoreUnreachable:      impairment(onNodes(actions.ConnectMetadataStore)),
	health.FaultHanging:               impairment(onNodes(actions.DiagnoseHangingNode)),
	health.FaultStalled:               {onNodes(actions.DiagnoseHangingNode)},
	health.FaultFlaky:                 impairment(onNodes(actions.DiagnoseFlakyNode)),
	health.FaultUnreachableFromClient: impairment((*triage).repairUnreachableNodes),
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
	health.RecordsLost:       {ofStatus(flushLostRecords), (*triage).protectPartitions},
	health.ReplicasParked:    {(*triage).protectPartitions, (*triage).admitParkedReplicas},
	health.LastCopiesMissing: {(*triage).saveRunningReplicas},
	health.ReplicasAhead:     {(*triage).protectPartitions},
	health.SnapshotsAhead:    {(*triage).protectPartitions},
	health.CannotRebuild:     {(*triage).protectPartitions, (*triage).admitUnusableReplicas},
	health.CriticalNodes:     {(*triage).restoreRedundancy},
}

// onNodes returns the remedy that applies one kind of action to the nodes of the condition.
func onNodes(kind actions.Kind) remedy {
	return func(_ *triage, fault *health.Condition) actions.List {
		return actions.List{kind.For(message.Nodes(fault.Nodes...))}
	}
}

// ofStatus returns the remedy that takes its actions from the whole status.
func ofStatus(choose func(*health.Status) actions.List) remedy {
	return func(t *triage, _ *health.Condition) actions.List { return choose(t.status) }
}

// impairment returns the remedies for a fault of a running node. It surrounds the given repair with
// two remedies that all such faults share. The first checks whether a wrong IPv6 address is the
// cause. The last directs clients away from the node until it is repaired.
func impairment(repair remedy) []remedy {
	return []remedy{(*triage).checkIPv6Addresses, repair, (*triage).redirectRequests}
}

// An Order compares two actions by the positions of their steps in a plan, as for slices.SortFunc.
type Order func(a, b actions.Action) int

// ForConditions decides what the operator should do about each condition of status. It returns one
// Goal for each condition, in the same order, with the actions that remedy that condition.
//
// If a condition is only suspected, and the verdict does not mention it, its goal gets the stage
// Unnumbered. Its steps are then printed with the finding, and not in the numbered plan.
//
// order must sort actions as the planner does. ForConditions uses it to find the action that comes
// first, which carries the warning about the nodes that must keep running.
func ForConditions(status *health.Status, order Order) []Goal {
	shared := newTriage(status, order)
	goals := make([]Goal, len(status.Conditions))
	for i := range goals {
		goals[i].Fault = &status.Conditions[i]
		if goals[i].Fault.IsSuspected && !goals[i].Fault.IsInHeadline() {
			goals[i].Stage = Unnumbered
		}
		for _, remedy := range byCondition[goals[i].Fault.Kind] {
			goals[i].Actions = append(goals[i].Actions, remedy(shared, goals[i].Fault)...)
		}
	}
	return goals
}

// A triage holds the facts about one cluster from which the remedies choose their actions, such as
// which nodes are down and why. The remedies are its methods. It is not modified after newTriage
// returns.
type triage struct {
	status   *health.Status
	evidence *sim.ClusterEvidence
	snapshot *evidence.Capture
	order    Order
	missing  missingNodes
	// unneeded are the nodes that are down, and that the cluster can lose permanently (see
	// UnneededNodes).
	unneeded []cluster.NodeID
}

// missingNodes groups the unresponsive nodes that the cluster depends on. Each list holds the nodes
// that need the same remedy.
type missingNodes struct {
	// dataLost are in the storage state data-loss.
	dataLost []cluster.NodeID
	// awaitingEmptyStart were allowed to start with an empty disk, and have not started yet.
	awaitingEmptyStart []cluster.NodeID
	// onRetainedVolume exit at every start, because they use the volume of a removed node: see
	// OnRetainedVolumes.
	onRetainedVolume []cluster.NodeID
	// beingRemoved are being drained by the operator, who may not want to start them again.
	beingRemoved []cluster.NodeID
	// outdated are nodes that the cluster does not need, and whose release is too old to rejoin it.
	outdated []cluster.NodeID
	// withData are all other nodes that are down. It is the union of the four lists below.
	withData []cluster.NodeID
	// disabled cannot start, because their log servers are disabled.
	disabled []cluster.NodeID
	// displaced are registered with an address at which another node now runs.
	displaced []cluster.NodeID
	// misaddressed do not listen at the addresses that they advertise.
	misaddressed []cluster.NodeID
	// startable only need to be started.
	startable []cluster.NodeID
}

func newTriage(status *health.Status, order Order) *triage {
	shared := &triage{status: status, evidence: status.Evidence(), snapshot: status.Evidence().Capture, order: order}
	if !status.IsAssessed() {
		return shared
	}
	shared.unneeded = UnneededNodes(status)
	shared.missing.dataLost = status.NodesWith(health.NodesLostData)
	down := status.NodesWith(health.NodesDown)
	shared.missing.onRetainedVolume = OnRetainedVolumes(status, down)
	for _, id := range lists.Without(down, shared.missing.onRetainedVolume) {
		shared.classifyDownNode(id)
	}
	return shared
}

// classifyDownNode decides which remedy the node id needs, and adds the node to the matching lists
// of t.missing.
func (t *triage) classifyDownNode(id cluster.NodeID) {
	node := t.node(id)
	missing := &t.missing
	if t.awaitsEmptyStart(node) {
		missing.awaitingEmptyStart = append(missing.awaitingEmptyStart, id)
		return
	}
	// an outage or a blocked trim may need the node back
	canSpareNodes := t.status.Service == health.Degraded && len(t.status.UntrimmableLogs()) == 0
	if canSpareNodes && node.Lifecycle() == snapshots.Drained {
		missing.beingRemoved = append(missing.beingRemoved, id)
		return
	}
	if lists.HasSorted(t.unneeded, id) && isTooOldToReturn(t.status, node) {
		missing.outdated = append(missing.outdated, id)
		return
	}
	missing.withData = append(missing.withData, id)
	switch {
	case node.StorageState.HoldsNoData() && node.HasRole(cluster.RoleLogServer):
		missing.disabled = append(missing.disabled, id)
	case t.status.NodeAtAddressOf(node) != nil:
		missing.displaced = append(missing.displaced, id)
	case t.evidence.Node(id).HasWrongAddress && !isUnreachedVoter(t.status, id): // it could not register another
		missing.misaddressed = append(missing.misaddressed, id)
	default:
		missing.startable = append(missing.startable, id)
	}
}

// node returns the entry of node id in the nodes configuration that the cluster is using.
func (t *triage) node(id cluster.NodeID) *snapshots.Node { return t.evidence.EffectiveNodes.Get(id) }

// keepOneCluster returns the actions for a server that may have created a cluster of its own,
// instead of joining its peers. The operator checks the other servers, and keeps only one cluster.
// Any other step could put the wrong cluster into service.
func (t *triage) keepOneCluster(fault *health.Condition) actions.List {
	probe := actions.ProbeOtherServers.For(message.Args{Nodes: t.status.Unresponsive, Text: fault.Name})
	return actions.List{probe, {Kind: actions.KeepOneCluster}}
}

// startStoppedCluster returns the action that starts all nodes. It is the remedy for a capture that
// contains only the data directories of a stopped cluster.
//
// It returns nil if the start would not make the cluster fully available, if the metadata store has
// a defect, or if a node may have the data of another cluster.
func (t *triage) startStoppedCluster(*health.Condition) actions.List {
	if t.status.Service != health.ServiceAvailable || len(t.status.StoreDefects) > 0 || t.status.MayHaveForeignData() {
		return nil
	}
	all := t.evidence.NodesWhere(func(*sim.Node) bool { return true })
	return actions.List{actions.StartNodes.For(message.Nodes(all...))}
}

// restoreMetadataStore returns the actions for an unavailable metadata store. They do not include
// the repair of members that are down or impaired, which have conditions of their own.
func (t *triage) restoreMetadataStore(*health.Condition) (list actions.List) {
	if t.status.Metadata.Members > 0 && len(t.missing.withData) > 0 {
		list = append(list, actions.Action{Kind: actions.CopyDataDirs})
	}
	isExplained := t.status.Has(health.NodesStarting) || t.status.Has(health.DocumentUndecodable) ||
		t.status.Has(health.VoterUnreached) ||
		len(t.missing.startable)+len(t.missing.misaddressed)+len(t.missing.dataLost)+len(t.status.Impaired) > 0
	switch {
	case t.status.HasStoreDefect(integrity.StoreLostEncoding): // repairStore has the step
	case t.snapshot.MetadataStore.Type != "" && t.snapshot.Record.MetadataStoreUnresponsive():
		list = append(list, actions.RestoreMetadataStore.For(message.Args{Text: t.snapshot.MetadataStore.Type.Name()}))
	case len(t.votersWithoutRole()) > 0:
		list = append(list, actions.RestoreMetadataRole.For(message.Nodes(t.votersWithoutRole()...)))
	case !isExplained:
		list = append(list, actions.Action{Kind: actions.StartPossiblePeers})
	}
	return list
}

// reachNewVoter returns the action for a new node that has a vote in the metadata store, but never
// finished its first start. The action is to make the node listen at the address with which it
// registered.
//
// That is impossible if another node uses the address, or if the address contains an unexpanded
// variable. The action then only states that no repair is known.
func (t *triage) reachNewVoter(fault *health.Condition) actions.List {
	node := t.node(fault.Nodes[0])
	if t.status.NodeAtAddressOf(node) != nil || serverconfig.FindPlaceholder(string(node.Address)) != "" {
		return actions.List{unreachableVoterAction(t.status, node.ID)}
	}
	return actions.List{actions.ListenAtRegisteredAddress.For(message.Nodes(fault.Nodes...))}
}

func isUnreachedVoter(status *health.Status, id cluster.NodeID) bool {
	return lists.HasSorted(status.NodesWith(health.VoterUnreached), id)
}

func (t *triage) votersWithoutRole() []cluster.NodeID {
	return t.evidence.NodesWhere(func(n *sim.Node) bool { return t.evidence.IsVoterWithoutRole(n.Node) })
}

// awaitStartup returns the action that waits for the nodes that are starting.
//
// Waiting does not help if the metadata store has no quorum, and some of its voting members run
// without the metadata-server role. In that case, it returns the actions that repair the metadata
// store instead.
func (t *triage) awaitStartup(fault *health.Condition) actions.List {
	if t.status.LacksQuorum() && len(t.votersWithoutRole()) > 0 {
		return t.restoreMetadataStore(fault)
	}
	return actions.AwaitStartup.UnlessEmpty(message.Nodes(fault.Nodes...))
}

// dropReadOnlyOption returns the action for log servers that are configured to reject writes.
func (*triage) dropReadOnlyOption(fault *health.Condition) actions.List {
	action := actions.RestartWithChange.For(message.Nodes(fault.Nodes...))
	action.Do = action.Args.Expand(
		"Remove log-server.read-only from the configuration of {nodes}, then restart one node at a time.")
	return actions.List{action}
}

// endBackoff returns the action that ends the delay of sequencers that are waiting to retry a
// write. It returns nil if sequencers seem to be cut off from their log servers
// (health.SequencersIsolated), because the retry would fail too.
func (t *triage) endBackoff(fault *health.Condition) actions.List {
	if t.status.Has(health.SequencersIsolated) {
		return nil
	}
	return actions.EndSequencerBackoff.UnlessEmpty(message.Logs(fault.Logs...))
}

// reopenLogs returns the action that gives sealed logs a new segment. The action is optional,
// because the next write would open one anyway. The result is nil unless the service is
// health.Degraded.
func (t *triage) reopenLogs(fault *health.Condition) actions.List {
	if t.status.Service != health.Degraded {
		return nil
	}
	return actions.ReopenLogs.UnlessEmpty(message.Logs(fault.Logs...))
}

// awaitsMetadataQuorum reports whether the metadata store has no quorum, and some nodes that are
// down can be started. Any repair that changes the metadata then has to wait for those starts.
func (t *triage) awaitsMetadataQuorum() bool {
	return t.status.LacksQuorum() && len(t.missing.startable) > 0
}

// retireSegments returns the actions that get rid of the segments with missing copies: affected
// open segments are replaced by new ones, and then the logs are trimmed. It returns nil while no
// metadata can be changed for lack of a quorum.
func (t *triage) retireSegments(fault *health.Condition) actions.List {
	if t.awaitsMetadataQuorum() {
		return nil
	}
	stores := &t.evidence.Durability.LogStores
	restored := lists.Filter(fault.Nodes, func(id cluster.NodeID) bool { return stores.Restored[id] })
	emptied := lists.Filter(fault.Nodes, func(id cluster.NodeID) bool { return stores.Damaged[id] != nil })
	logs := fault.DamagedLogs
	if len(emptied) > 0 {
		logs = lists.SortedUnion(logs, logsNaming(t.snapshot, emptied...))
	}
	if len(logs) == t.snapshot.Logs.Len() {
		logs = nil // the command needs no list
	}
	list := slices.Concat(
		actions.MoveLogWrites.UnlessEmpty(message.Logs(fault.OpenLogs...)),
		actions.List{retire.TrimAction(t.snapshot.Snapshot, logs...)},
		actions.ReplaceRestoredNode.UnlessEmpty(message.Nodes(restored...)))
	if !lists.IsSubset(fault.Nodes, t.missing.dataLost) { // otherwise the old disks would restore every copy
		return append(list, OwnDiskActions(t.status)...)
	}
	// Only a full capture shows whether the replicas that still serve have to be saved first.
	if t.status.Has(health.LastCopiesMissing) && !t.status.IsFullCapture() && t.status.Service != health.Outage {
		list = append(list, actions.Action{Kind: actions.CheckFullCapture})
	}
	return list
}

// replaceLostDisks returns the actions that let nodes without their data rejoin.
func (t *triage) replaceLostDisks(fault *health.Condition) actions.List {
	if t.awaitsMetadataQuorum() {
		return nil
	}
	return LostDataActions(t.status, nil, lists.SortedUnion(fault.Nodes, t.missing.awaitingEmptyStart)...)
}

// protectPartitions returns the actions that save the data of partitions that could not be rebuilt
// from their logs and snapshots (see ProtectDataActions). If there are no such actions, it asks the
// operator to look for the old disk of a replica.
func (t *triage) protectPartitions(fault *health.Condition) actions.List {
	if list := ProtectDataActions(t.evidence, fault.Partitions...); len(list) > 0 {
		return list
	}
	return actions.List{actions.Inspect.Described(
		"Look for the old disk of a node that had a replica of {}. "+OldDiskWarning,
		wording.NounWithIDs("partition", fault.Partitions))}
}

// snapshotIfUnknown is a remedy for replicas that do not become ready, which may be waiting for a
// snapshot. It returns the action that creates a snapshot of each partition that is not known to
// have one or to lack one.
//
// A capture can leave that open, because nodes forget at a restart that a snapshot is missing. An
// unnecessary snapshot does no harm.
func (t *triage) snapshotIfUnknown(*health.Condition) actions.List {
	list := ProtectDataActions(t.evidence, t.status.SnapshotCoverage.Unknown...)
	return lists.Filter(list, func(action actions.Action) bool { return action.Kind == actions.CreateMissingSnapshots })
}

// observePartitions returns the actions for a cluster whose availability is unknown, although no
// request of the capture failed. If the capture did not observe the partitions, the operator is
// asked to check that they are active. If the state of some partitions is unknown and no fault was
// found, a failover may be in progress, so the operator is asked to wait. Otherwise the result is
// nil.
func (t *triage) observePartitions(fault *health.Condition) actions.List {
	hasFault := slices.ContainsFunc(t.status.Conditions, func(c health.Condition) bool { return c.Kind.IsFault() })
	switch {
	case t.status.LostEvidence != nil || t.status.Service != health.ServiceUnknown:
		return nil
	case t.status.PartitionsUnobserved:
		return actions.Of(actions.VerifyPartitionsActive)
	case !hasFault && t.status.Basis == health.Observed && len(fault.Partitions) > 0:
		if waits := slices.Concat(lists.Map(fault.Partitions, t.awaitTakeover)...); len(waits) > 0 {
			return waits
		}
		return actions.Of(actions.AwaitNewLeaders) // a failover may be in progress
	}
	return nil
}

// repairUnreadyReplicas returns the actions for the needed replicas that do not become ready. If a
// node's server log shows why its replica fails, the action is to fix that error. The other nodes
// get general advice on finding the cause.
func (t *triage) repairUnreadyReplicas(fault *health.Condition) actions.List {
	if t.areSnapshotsMissing() {
		return nil // that explains the unready replicas
	}
	var explained []cluster.NodeID
	var partitions []cluster.PartitionID
	for i := range t.snapshot.UnresolvedErrors {
		logged := &t.snapshot.UnresolvedErrors[i]
		node := t.snapshot.WriterOf(logged)
		if logged.Kind == serverlog.ProcessorFailed && logged.Quote != "" && slices.Contains(fault.Nodes, node) {
			explained = append(explained, node)
			partitions = append(partitions, cluster.PartitionID(logged.ID))
		}
	}
	var trims actions.List
	unexplained := lists.Without(fault.Nodes, explained)
	if t.status.Service != health.Outage { // during an outage, no step frees such replicas
		unexplained = lists.Filter(unexplained, func(node cluster.NodeID) bool {
			return !t.onlyAwaitsMissingRecords(node, fault.Partitions)
		})
		trims = t.trimsForWaitingReplicas(fault.Partitions)
	}
	failing := message.Args{Partitions: lists.SortedUnion(partitions), Nodes: lists.SortedUnion(explained)}
	return slices.Concat(actions.FixReplicaError.UnlessEmpty(failing),
		actions.DiagnoseUnreadyReplicas.UnlessEmpty(message.Nodes(unexplained...)), trims)
}

// trimsForWaitingReplicas returns another trim for each of the given partitions that has a replica
// which waits in a trimmed segment.
func (t *triage) trimsForWaitingReplicas(partitions []cluster.PartitionID) (trims actions.List) {
	waits := func(replica evidence.ProcessorStatus) bool { return t.evidence.WaitsInTrimmedSegment(&replica) }
	for _, id := range partitions {
		if slices.ContainsFunc(t.snapshot.Live.ProcessorsOf(id), waits) {
			trims = append(trims, retire.TrimAction(t.snapshot.Snapshot, t.evidence.Durability.Partition(id).Log.ID))
		}
	}
	return trims
}

// onlyAwaitsMissingRecords reports whether missing log records are the only reason why the replicas
// on the given node are not ready. It considers the node's replicas of the given partitions that
// should be ready by now, and returns false if there are none.
//
// Such a node needs no repair itself. The log servers that lack the records are reported
// separately.
func (t *triage) onlyAwaitsMissingRecords(node cluster.NodeID, partitions []cluster.PartitionID) bool {
	isOverdue := func(id cluster.PartitionID) bool {
		return lists.HasSorted(t.evidence.PartitionState(id).OverdueReplicas, node)
	}
	awaitsRecords := func(replica evidence.ProcessorStatus) bool {
		return replica.Node.ID == node && t.evidence.AwaitsMissingRecords(&replica)
	}
	overdue := lists.Filter(partitions, isOverdue)
	return len(overdue) > 0 && lists.All(overdue, func(id cluster.PartitionID) bool {
		return slices.ContainsFunc(t.snapshot.Live.ProcessorsOf(id), awaitsRecords)
	})
}

// areSnapshotsMissing reports whether some partitions are at risk because they have no usable
// snapshot.
//
// It returns false if the problem may instead be that the nodes cannot read the snapshot
// repository. That is possible if the workers share a repository that the capture did not list, and
// the replicas of a partition that needs a snapshot report none.
func (t *triage) areSnapshotsMissing() bool {
	isUnreported := func(id cluster.PartitionID) bool { return t.evidence.Durability.Partition(id).SnapshotLSN == 0 }
	mayBeUnreadable := t.snapshot.Repository == nil &&
		t.evidence.Durability.Destinations == durability.SharedDestination &&
		slices.ContainsFunc(t.status.SnapshotCoverage.Missing, isUnreported)
	atRisk := lists.Map(t.status.DataRisks, func(risk health.DataRisk) cluster.PartitionID { return risk.Partition })
	needsProtection := len(ProtectDataActions(t.evidence, atRisk...)) > 0
	return needsProtection && !mayBeUnreadable
}

// checkPossiblyWipedNodes returns the actions for log servers that lack the records of older
// segments, and so may have lost their disks. The operator looks up where those records are, and
// then trims the logs. It returns nil during an outage, which is more urgent.
func (t *triage) checkPossiblyWipedNodes(fault *health.Condition) actions.List {
	if t.status.Service == health.Outage {
		return nil
	}
	nodes := fault.Nodes
	loglets := t.evidence.Durability.LogStores.PossiblyEmptied[nodes[0]]
	locate := actions.LocateRecords.For(message.Args{Nodes: nodes[:1], Text: loglets[0].String()})
	return actions.List{locate, retire.TrimAction(t.snapshot.Snapshot, logsNaming(t.snapshot, nodes...)...)}
}
