package health

import (
	"slices"
	"sync"
	"time"

	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// addOutages adds a condition for each part of the cluster that is unavailable.
func (a *assessor) addOutages() {
	status := a.status
	if a.evidence.MigratingMetadata {
		status.add(Condition{Kind: MigratingMetadata})
	}
	if a.capture.HasNoPartitions() {
		status.add(Condition{Kind: NoPartitions})
	}
	if status.Basis == SingleObserver {
		logs, partitions := status.StoppedIn(status.ResponsiveView())
		status.add(Condition{Kind: OneSidedOutage, Logs: logs, Partitions: partitions})
	}
	if len(status.Partitions.Unavailable) > 0 {
		condition := Condition{
			Kind:       PartitionsUnavailable,
			Cause:      a.causeOfUnavailablePartitions(),
			Partitions: status.Partitions.Unavailable,
			total:      status.Partitions.Total,
		}
		if condition.Cause == causeSchemaUnreadable {
			condition.Name = a.evidence.Release().String()
		}
		status.add(condition)
	}
	a.addLostRoles()
	status.addIfAny(Condition{Kind: LogsUnwritable, Logs: status.Logs.Unavailable})
	if status.Metadata.State == Unavailable {
		status.add(a.metadataOutage())
	}
}

// addLostRoles adds the condition PartitionsUnavailable if no running node has the worker role, or
// none can accept the requests of clients. It does so only if the capture lacks the partition
// table. With that table, the state of each partition already shows such an outage.
func (a *assessor) addLostRoles() {
	if a.evidence.EffectivePartitions != nil || !a.isRuledOut((*sim.Scenario).HasServingRoles) {
		return
	}
	ids := a.evidence.PartitionsOfLogs()
	condition := Condition{Kind: PartitionsUnavailable, Cause: causeNoWorker, Partitions: ids, total: len(ids)}
	if len(a.upNodesWithRole(cluster.RoleWorker)) > 0 {
		condition.Cause = causeNoIngress
	}
	if len(a.status.Logs.Unavailable) < len(ids) { // otherwise LogsUnwritable covers every partition
		a.status.add(condition)
	}
}

// metadataOutage returns the condition for an unavailable metadata store.
func (a *assessor) metadataOutage() Condition {
	switch {
	case a.status.Metadata.Members > 0 || !a.capture.Record.MetadataStoreUnresponsive():
		return Condition{Kind: MetadataUnavailable}
	case a.status.HasStoreDefect(integrity.StoreLostEncoding):
		return Condition{Kind: MetadataUnavailable, Cause: causeStoreUnreadable}
	}
	store := a.capture.MetadataStore.Type.Name()
	return Condition{Kind: MetadataUnavailable, Cause: causeStoreUnresponsive, Name: store}
}

// causeOfUnavailablePartitions returns a cause that explains why all the unavailable partitions are
// down, such as an unreadable schema or the lack of an ingress. It returns "" if it finds no common
// cause, or if there are enough unavailable logs to explain the outage.
func (a *assessor) causeOfUnavailablePartitions() Cause {
	status := a.status
	unavailable := status.Partitions.Unavailable
	cannotStart := func(id cluster.PartitionID) bool { return a.evidence.PartitionState(id).CannotStart }
	isFrozenWithoutWorker := func(id cluster.PartitionID) bool {
		state := a.evidence.PartitionState(id)
		return state.PlacementFrozen && state.ReplicasKnown && len(state.Replicas) == 0
	}
	switch {
	case len(status.Logs.Unavailable) >= len(unavailable):
		return ""
	case !a.capture.CanReadSchema(a.evidence.Release()):
		return causeSchemaUnreadable
	case a.isRuledOut((*sim.Scenario).HasIngress) && len(a.upNodes(anyNode)) > 0:
		return causeNoIngress
	case lists.All(unavailable, status.IsBlockedByFreeze):
		return causeElectionFrozen
	case lists.All(unavailable, isFrozenWithoutWorker):
		return causePlacementFrozen
	case status.HasForeignSnapshots() && lists.All(unavailable, cannotStart):
		return causeForeignSnapshots
	}
	return ""
}

// addUnknownAvailability adds the condition AvailabilityUnknown, with its main cause, if the
// capture does not show whether the cluster is available. lost lists the requests of the capture
// that failed, and that were needed to decide this.
//
// For a capture of data directories, it also adds DataDirsMissing if the directories of some log
// servers are not included.
func (a *assessor) addUnknownAvailability(lost []LostEvidence) {
	status := a.status
	status.addIfAny(Condition{Kind: DataDirsMissing, Nodes: a.missingDataDirs()})
	condition := Condition{
		Kind:       AvailabilityUnknown,
		Logs:       status.Logs.Unknown,
		Partitions: status.Partitions.Unknown,
		Requests:   lost,
	}
	switch {
	case len(condition.Requests) > 0:
		condition.Cause = causeLostEvidence
	case status.Metadata.State == Unknown:
		condition.Cause = causeQuorumUnknown
	case status.Has(LogsNotCreated):
		return
	case a.mayLackServices():
		condition.Cause = causeServicesUnknown
	case len(condition.Logs)+len(condition.Partitions) > 0:
		// Status.UnknownReasons has the causes.
	case status.Logs.Total > 0: // the logs were captured, and no state is unknown
		return
	case status.PartitionsUnobserved:
		condition.Cause = causePartitionsUnobserved
	}
	status.add(condition)
}

// addUnprovenAllClear keeps a cluster from being reported as available without enough evidence. If
// no fault was found, but the capture could have missed an outage, it adds the condition
// AvailabilityUnknown with the reason. For example, files may be damaged, or the partitions may not
// have been observed.
//
// It also adds the condition for a degraded cluster whose release is too old to rule out an outage.
func (a *assessor) addUnprovenAllClear() {
	condition := Condition{Kind: AvailabilityUnknown}
	isTooOld := a.status.Basis == Observed && a.hasUnknownPlacement() && a.predatesReplicaSets()
	switch {
	// Even if a fault was found, the release is too old to rule out an outage.
	case a.status.service() == Degraded && isTooOld:
		condition.Cause = causeReleaseTooOld
	case a.status.service() != ServiceAvailable:
		return
	case a.status.PartitionsUnobserved:
		condition.Cause = causePartitionsUnobserved
	case a.capture.HasDamagedFiles():
		condition.Cause = causeDamagedCapture
	case len(a.capture.UnknownValues) > 0:
		condition.Cause = causeNotUnderstood
	case a.status.Basis == Observed && len(a.evidence.EffectivePartitions) == 0:
		condition.Cause = causePartitionsUnobserved
	case isTooOld:
		condition.Cause = causeReleaseTooOld
	case a.status.Basis == Observed && a.evidence.Release().MayHave(cluster.IngressNeedsRole) &&
		len(a.upNodesWithRole(cluster.RoleHTTPIngress)) == 0:
		condition.Cause = causeNoIngress
	default:
		return
	}
	a.status.add(condition)
}

// predatesReplicaSets reports whether the metadata of some partition does not list its current
// replicas. Restate 1.3 and older did not record them.
func (a *assessor) predatesReplicaSets() bool {
	return slices.ContainsFunc(a.capture.Epochs, func(epoch *snapshots.Epoch) bool { return epoch.Current == nil })
}

// mayLackServices reports whether running nodes may be unaware of the deployed services, because
// they cannot read the schema registry from the metadata store. A node that started after the
// registry became unreadable knows no services. The capture cannot show which version of the
// registry a node has cached.
func (a *assessor) mayLackServices() bool {
	return a.status.Basis == Observed && slices.ContainsFunc(a.status.StoreDefects, func(d integrity.StoreDefect) bool {
		return d.Document == documents.SchemaRegistry && d.Kind != integrity.StoreOutdated
	})
}

// addLogFaults adds the conditions about logs that need a new segment or cannot get one. LogsSealed
// lists the logs that have no open segment, but are not unavailable. TooFewLogServers or
// ReplicationTooHigh means that the running log servers cannot form a new nodeset.
func (a *assessor) addLogFaults() {
	status := a.status
	reopenable := lists.Filter(status.SealedLogs, func(id cluster.LogID) bool {
		return status.Logs.State(id) != Unavailable
	})
	status.addIfAny(Condition{Kind: LogsSealed, Logs: reopenable})
	unreadable, _ := a.evidence.EffectiveNodes.UnreadableIDs() // any of them may be a log server
	if len(unreadable) > 0 || !a.isRuledOut((*sim.Scenario).CanPlaceSegment) {
		return
	}
	condition := Condition{Kind: TooFewLogServers, Nodes: a.unlocatedLogServers()}
	if len(condition.Nodes) > 0 {
		condition.Cause = causeNoZone
	}
	servers := len(a.upNodes((*snapshots.Node).IsNodesetCandidate))
	copies := a.capture.Logs.ReplicatedProvider().Replication.Copies()
	if len(status.Logs.Unavailable) > 0 && len(a.missingNodes()) == 0 && copies > servers {
		condition = Condition{Kind: ReplicationTooHigh, count: servers, total: copies}
	}
	status.add(condition)
}

// addStoreDefects adds a condition for each defect of the metadata store. All outdated documents
// form one condition.
func (st *Status) addStoreDefects() {
	isOutdated := func(defect integrity.StoreDefect) bool { return defect.Kind == integrity.StoreOutdated }
	firstOutdated := slices.IndexFunc(st.StoreDefects, isOutdated)
	for i, defect := range st.StoreDefects {
		if !isOutdated(defect) {
			st.add(storeCondition(defect))
		} else if i == firstOutdated {
			st.add(storeCondition(lists.Filter(st.StoreDefects, isOutdated)...))
		}
	}
	if len(st.StoreDefects) > 0 {
		st.add(Condition{Kind: RestartUnsafe})
	}
}

// storeCondition returns the condition for one or more defects of the same kind.
func storeCondition(defects ...integrity.StoreDefect) Condition {
	first := defects[0]
	if first.Kind == integrity.StoreDocumentUndecodable {
		return Condition{Kind: DocumentUndecodable, Document: first.Document, Defects: defects}
	}
	return Condition{Kind: StoreDefective, Cause: Cause(first.Kind), Document: first.Document, Defects: defects}
}

// HasStoreDefect reports whether the metadata store has a defect of the given kind.
func (st *Status) HasStoreDefect(kind integrity.StoreDefectKind) bool {
	return slices.ContainsFunc(st.StoreDefects, func(d integrity.StoreDefect) bool { return d.Kind == kind })
}

// RejectsNewSegment reports whether the metadata store has a defect that makes it reject the write
// of a new segment, for at least one of the given logs. If no logs are given, it considers all
// logs.
func (st *Status) RejectsNewSegment(ids ...cluster.LogID) bool {
	isRejectionLogged := len(st.StoreDefects) > 0 && st.evidence.Capture.RejectedWrite(ids...) != nil
	return isRejectionLogged || st.HasStoreDefect(integrity.StoreRejectsWrite)
}

// addNodeFaults adds the conditions about nodes and their replicas.
func (a *assessor) addNodeFaults() {
	status := a.status
	if peers := a.unjoinedPeerAddresses(); len(peers) > 0 {
		onlyNode := a.evidence.NodeStates[0].ID
		status.add(Condition{Kind: SelfProvisioned, Nodes: []cluster.NodeID{onlyNode}, Name: peers[0]})
	}
	status.addIfAny(Condition{Kind: ForeignDisks, Nodes: sortedIDs(a.evidence.Durability.Foreign.Nodes)})
	status.addIfAny(Condition{Kind: CertificatesExpired, Nodes: a.expiredCertificates()})
	a.addMissingNodes()
	a.addUnreachedVoters()
	status.addIfAny(Condition{Kind: OtherClusterAnswers, Nodes: status.HeldByOtherCluster(status.Unresponsive)})
	nodes, partitions := a.unreadyReplicas()
	status.addIfAny(Condition{Kind: ReplicasUnready, Nodes: nodes, Partitions: partitions})
	status.addIfAny(Condition{Kind: SchedulerDisabled, Nodes: a.disabledSchedulers()})
	status.addIfAny(Condition{Kind: SequencersIsolated, Nodes: a.isolatedSequencers()})
	status.addIfAny(Condition{Kind: SequencersBackingOff, Logs: a.backoffLogs()})
	status.addIfAny(Condition{Kind: NodesStarting, Nodes: a.startingNodes()})
	status.addIfAny(Condition{Kind: NodesRestarted, Nodes: a.restartedNodes()})
	status.addIfAny(Condition{Kind: NodesChangePending, Nodes: a.capture.NodesWithPendingChange()})
	a.addHangingIngresses()
	status.addIfAny(Condition{Kind: NodesDeadAtEnd, Nodes: a.possiblyStoppedNodes()})
	status.addIfAny(Condition{Kind: CrashLoop, Nodes: a.oftenRestartedNodes()})
	status.addIfAny(AboutReplicas(ReplicasCatchingUp, a.catchingUpReplicas()))
	status.addIfAny(Condition{Kind: RemovedVoters, Nodes: a.removedVoters()})
}

// expiredCertificates returns the registered nodes whose TLS certificates have expired.
func (a *assessor) expiredCertificates() []cluster.NodeID {
	return lists.Filter(a.capture.NodesWithExpiredCertificates(), a.isRegistered)
}

func (a *assessor) isRegistered(id cluster.NodeID) bool { return a.evidence.Node(id) != nil }

// restartedNodes returns the nodes that restarted during the capture, have finished starting, and
// have no known fault.
func (a *assessor) restartedNodes() []cluster.NodeID {
	return a.evidence.NodesWhere(func(n *sim.Node) bool {
		return n.Restarted && !n.Starting && !a.isDownOrImpaired(n.ID)
	})
}

// oftenRestartedNodes returns the nodes that may be in a crash loop and that the cluster depends on
// (see Status.IsInService). It omits the nodes that the caller assumed to be down.
func (a *assessor) oftenRestartedNodes() []cluster.NodeID {
	return a.evidence.NodesWhere(func(n *sim.Node) bool {
		return n.RestartsOften && a.status.IsInService(n.ID) && !slices.Contains(a.status.AssumedDown, n.ID)
	})
}

// removedVoters returns the nodes that the metadata servers still list as members of the metadata
// store, although they were, or may have been, removed from the nodes configuration.
func (a *assessor) removedVoters() []cluster.NodeID {
	voters := lists.SortedUnion(a.capture.Observations.MetadataMembers())
	mayBeRemoved := func(id cluster.NodeID) bool { return a.evidence.EffectiveNodes.Class(id).MayBeRemoved() }
	return lists.Filter(voters, mayBeRemoved)
}

// disabledSchedulers returns the nodes that are up and run with worker.disable-scheduler.
func (a *assessor) disabledSchedulers() []cluster.NodeID {
	return a.evidence.NodesWhere(func(n *sim.Node) bool { return n.SchedulerDisabled && a.status.IsUp(n.ID) })
}

// addMissingNodes adds conditions for the nodes that the cluster depends on, but that do not
// respond. If the storage state of such a node is data-loss, the node is listed in NodesLostData.
//
// The other nodes are listed in NodesDown, with one condition for each degree of certainty: the
// node is known to be down, is only assumed to be down, is not confirmed to be down, or may be
// behind a network partition. A node that cannot join because its certificate has expired is left
// to CertificatesExpired.
func (a *assessor) addMissingNodes() {
	var lostData []cluster.NodeID
	down := make(map[Cause][]cluster.NodeID)
	for _, id := range a.missingNodes() {
		switch node := a.evidence.Node(id); {
		case node.StorageState.AwaitsRepair():
			lostData = append(lostData, id)
		case node.Running == sim.Yes:
			down[causeAssumed] = append(down[causeAssumed], id)
		// The node is running, but cannot join. CertificatesExpired already reports it.
		case slices.Contains(a.status.NodesWith(CertificatesExpired), id):
		case node.Running == sim.Unknown:
			down[causePossiblyPartitioned] = append(down[causePossiblyPartitioned], id)
		case a.status.isPossiblyRunning(node):
			down[causeUnconfirmed] = append(down[causeUnconfirmed], id)
		default:
			down[""] = append(down[""], id)
		}
	}
	for _, cause := range []Cause{"", causeAssumed, causeUnconfirmed, causePossiblyPartitioned} {
		nodes := down[cause]
		a.status.addIfAny(Condition{Kind: NodesDown, Cause: cause, Nodes: nodes, Name: a.wholeZoneName(nodes)})
	}
	a.status.addIfAny(Condition{Kind: NodesLostData, Nodes: lostData})
}

// addUnreachedVoters looks for a new node that may have cost the metadata store its quorum. If the
// store has no quorum, it adds the condition VoterUnreached for each node that has a vote in the
// store, is down, and has never finished its first start. It adds nothing if the caller is
// simulating failures.
//
// Only a log server or a worker leaves a trace of its first start in the metadata (see
// hasNeverStarted). A voter with neither role looks like any other node that is down, so it is not
// reported. rules/docs/metadata-quorum.md states this limit.
//
// Measured with Restate 1.7.12 and 1.8.1: a node with a wrong advertised address became a voter at
// once. The store then had no quorum, so it could record neither that the node's roles had started
// nor a corrected address.
func (a *assessor) addUnreachedVoters() {
	if !a.status.LacksQuorum() || a.status.hasAssumedFailures {
		return
	}
	for _, id := range a.status.NodesWith(NodesDown) {
		if node := a.evidence.Node(id); a.evidence.IsVoter(id) && a.hasNeverStarted(node) {
			a.status.add(Condition{Kind: VoterUnreached, Nodes: []cluster.NodeID{id}, Name: string(node.Address)})
		}
	}
}

// hasNeverStarted reports whether the metadata proves that node has never finished a start.
//
// A new log server has the state provisioning until its first start, and in some releases so does a
// new worker. The result is true if the node has at least one such role, and each of these roles is
// still provisioning. It is false if a nodeset lists the node, because the node has then run
// before, and its state was reset later.
func (a *assessor) hasNeverStarted(node *sim.Node) bool {
	isLogServer := node.HasRole(cluster.RoleLogServer)
	isWorker := node.HasRole(cluster.RoleWorker) && a.evidence.Release().Has(cluster.RecordsWorkerState)
	hasStarted := isLogServer && !node.StorageState.IsProvisioning() || isWorker && !node.WorkerState.IsProvisioning()
	return (isLogServer || isWorker) && !hasStarted &&
		len(noderefs.ForNodes(a.capture.Snapshot, node.ID).Lookup(node.ID).Nodesets) == 0
}

// findImpairedNodes finds the nodes that are running but have a fault, such as a wrong clock.
// impaired lists these nodes. impairments contains one condition for every possible kind of fault,
// with the nodes that have that fault, which may be none.
//
// It skips the nodes whose failure the caller is simulating, because they count as down.
func (a *assessor) findImpairedNodes() (impaired []cluster.NodeID, impairments []Condition) {
	inOpenNodeset := sync.OnceValue(a.membersOfOpenNodesets)
	flakyCount := len(a.evidence.NodesWhere(func(n *sim.Node) bool { return n.Flaky }))
	nodes := make(map[Kind][]cluster.NodeID)
	for i := range a.evidence.NodeStates {
		node := &a.evidence.NodeStates[i]
		if slices.Contains(a.status.AssumedDown, node.ID) {
			continue
		}
		for _, kind := range a.faultsOf(node, inOpenNodeset, flakyCount) {
			nodes[kind] = append(nodes[kind], node.ID)
			impaired = append(impaired, node.ID)
		}
	}
	for _, known := range faultTexts {
		impairments = append(impairments, a.impairment(known.fault, nodes[known.fault]))
	}
	return slices.Compact(impaired), impairments
}

// impairment returns the condition for the nodes that have the given fault.
func (a *assessor) impairment(fault Kind, nodes []cluster.NodeID) Condition {
	condition := Condition{Kind: fault, Nodes: nodes}
	switch {
	case fault == FaultClockSkew && len(nodes) == 1:
		condition.count = int(a.evidence.Node(nodes[0]).ClockLead / time.Second)
	case fault == FaultUnreachable:
		if ends := a.singleBrokenLink(nodes); ends != nil {
			condition.Cause = causeBrokenLink
			condition.Peers = lists.Without(ends, nodes)
		}
	}
	return condition
}

// BrokenLink returns the two nodes that cannot connect to each other, if c is a FaultUnreachable
// condition that this one broken connection explains. Otherwise it returns nil.
func (c *Condition) BrokenLink() []cluster.NodeID {
	if c.Cause != causeBrokenLink {
		return nil
	}
	return lists.SortedUnion(c.Nodes, c.Peers)
}

// addHangingIngresses adds the condition IngressHangs for the nodes through which client requests
// time out (see Status.HangingIngresses). It adds one condition for the nodes that reached no
// partition leader at all, and one for the others.
//
// It adds nothing if a running node has a known fault, or if the logs have not been created yet,
// because either explains the timeouts.
func (a *assessor) addHangingIngresses() {
	hanging := a.status.HangingIngresses()
	if len(hanging) == 0 || len(a.status.Impaired) > 0 || a.status.Has(LogsNotCreated) {
		return
	}
	reached, _ := a.countReachedLeaders()
	reachesNone := func(id cluster.NodeID) bool { return reached[id] == 0 }
	a.status.addIfAny(Condition{Kind: IngressHangs, Cause: causeAllReads, Nodes: lists.Filter(hanging, reachesNone)})
	a.status.addIfAny(Condition{Kind: IngressHangs, Nodes: slices.DeleteFunc(hanging, reachesNone)})
}

// findUncreatedLogs returns the condition LogsNotCreated, which lists the partitions of a new
// cluster that have no logs yet. The condition includes the cause if that is known. If every
// partition has its log, the list is empty, and the caller should discard the condition.
func (a *assessor) findUncreatedLogs() Condition {
	condition := Condition{Kind: LogsNotCreated, Partitions: a.evidence.AwaitingLogs}
	switch {
	case len(condition.Partitions) == 0:
	case a.evidence.IsCreatingLogs():
		condition.Cause = causeBeingCreated
	case sim.IsBlockedByProvider(a.capture.Logs):
		condition.Cause = CauseInMemoryProvider
	case len(a.upNodesWithRole(cluster.RoleWorker)) == 0:
		condition.Cause = causeNoWorker
	case a.isRuledOut((*sim.Scenario).CanPlaceSegment):
		condition.Cause = causeTooFewLogServers
	}
	return condition
}

// BlocksFirstLogs reports whether c states that a new cluster cannot create its logs until it gets
// a worker, more log servers or another log provider.
func (c *Condition) BlocksFirstLogs() bool {
	obstacles := []Cause{causeNoWorker, causeTooFewLogServers, CauseInMemoryProvider}
	return c.Kind == LogsNotCreated && slices.Contains(obstacles, c.Cause)
}

const logsNotCreatedText = "The cluster is new, and has not created the {log|logs} of {partition} yet"

var sayLogsNotCreated = sayByCause(map[Cause]message.Template{
	"":                    logsNotCreatedText + ".",
	causeNoWorker:         logsNotCreatedText + ": that takes a running worker.",
	causeTooFewLogServers: logsNotCreatedText + ": that takes enough log servers for the replication.",
	CauseInMemoryProvider: logsNotCreatedText + ": that takes another log provider.",
	causeBeingCreated:     "The cluster is new, and had not yet created all its logs when the capture began.",
})

// addCrashDependencies warns of partitions that serve requests now, but could not recover from a
// crash, because recovery needs a node that is unreachable or has lost its records. It adds
// CannotReplay if a starting replica may fail to read its log, and CannotSeal if a new leader could
// not seal the open segment. A leader that keeps running has to do neither.
//
// These two conditions are only warnings, because a harmless restart of a node looks the same in a
// capture as its loss. They do not affect the reported availability, the safety of the data, or the
// answer of a gate. They are not added if the caller is simulating failures.
func (a *assessor) addCrashDependencies() {
	status := a.status
	down, isLost := a.nodesOutOfReach(), a.copies.lost.nodes
	inDoubt := len(down) + len(isLost) + len(a.copies.unproven) + len(a.copies.awaitingRole)
	if inDoubt == 0 || !a.evidence.HasLivenessData || status.hasAssumedFailures {
		return
	}
	mayRun := func(id cluster.NodeID) bool { return !lists.HasSorted(down, id) && !status.IsAbsent(id) }
	scenarios := status.ResponsiveView()
	// Count starting nodes as working, because they are about to respond.
	if starting := status.NodesWith(NodesStarting); len(starting) > 0 {
		scenarios = scenarios.AfterRepair(&lint.Repair{Nodes: starting})
	}
	replay, seal := Condition{Kind: CannotReplay}, Condition{Kind: CannotSeal}
	for _, partition := range a.evidence.Durability.Partitions() {
		if state := status.Partitions.State(partition.ID); state == Unavailable || state == Unknown || partition.Log == nil {
			continue
		}
		if needed, isCertain := partition.NeededForReplay(mayRun); len(needed) > 0 {
			replay.Nodes, replay.Partitions = lists.SortedUnion(replay.Nodes, needed), append(replay.Partitions, partition.ID)
			if !isCertain {
				replay.UncertainPartitions = append(replay.UncertainPartitions, partition.ID)
			}
		}
		if needed := a.neededForSeal(scenarios, partition.Log.ID, mayRun); len(needed) > 0 {
			seal.Nodes, seal.Logs = lists.SortedUnion(seal.Nodes, needed), append(seal.Logs, partition.Log.ID)
		}
	}
	seal.Logs = lists.SortedUnion(seal.Logs)
	for _, condition := range []Condition{replay, seal} {
		mayStillRun := func(id cluster.NodeID) bool {
			return !mayRun(id) && !isLost[id] && a.evidence.Node(id).Running != sim.No
		}
		if slices.ContainsFunc(lists.Filter(condition.Nodes, a.isRegistered), mayStillRun) {
			condition.Cause = causePossiblyPartitioned
		}
		status.addIfAny(condition)
	}
}

// nodesOutOfReach returns, in ascending order, the nodes from which the rest of the cluster cannot
// read: the unresponsive nodes, and the nodes that respond to the capture from the smaller side of a
// network partition.
func (a *assessor) nodesOutOfReach() []cluster.NodeID {
	status := a.status
	cutOff := status.NodesWith(FaultPartitioned, FaultUnreachable)
	if len(cutOff) == 0 || len(status.Components) == 0 || status.isEvenSplit {
		return status.Unresponsive
	}
	return lists.SortedUnion(status.Unresponsive, lists.Without(cutOff, status.Components[0]))
}

// neededForSeal returns the members that keep the open segment of the given log from being sealed.
// These are the members in the storage state data-loss, and those that may store records but lack
// their role or are down (mayRun returns false). Removed and disabled members are not among them,
// because Restate seals without those.
//
// scenarios are the states of the cluster that fit the capture. The result is nil unless the seal
// fails in all of them.
func (a *assessor) neededForSeal(
	scenarios sim.Scenarios, log cluster.LogID, mayRun func(cluster.NodeID) bool,
) []cluster.NodeID {
	isMissing := func(id cluster.NodeID) bool {
		member := a.evidence.EffectiveNodes.Member(id)
		return !mayRun(id) && member.MayHaveCopies() || member.AwaitsRole() || member.State.AwaitsRepair()
	}
	missing := lists.Filter(a.evidence.TailSegment(log).Nodeset(), isMissing)
	canSeal := func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(log).Seal }
	if len(missing) == 0 || scenarios.Unanimous(canSeal) != sim.No {
		return nil
	}
	return missing
}

// sayCannotReplay and sayCannotSeal state CannotReplay and CannotSeal. If the needed node has
// stopped, they name its disk, because starting the node with an empty disk would not help. If the
// node may only be behind a network partition, they name just the node.
func sayCannotReplay(status *Status, condition *Condition) message.Message {
	var needed message.Template = "the disk of {any}."
	if condition.Cause == causePossiblyPartitioned {
		needed = "{any}."
	}
	certain := Condition{Nodes: condition.Nodes, Partitions: lists.Without(condition.Partitions, condition.UncertainPartitions)}
	if len(certain.Partitions) == 0 {
		return status.format("After a crash of a worker, {partition} may not start again without "+needed, condition, "")
	}
	text := status.format("After a crash of a worker, {partition} could not start again without "+needed, &certain, "")
	if others := condition.UncertainPartitions; len(others) > 0 {
		return text.Append(message.Partitions(others...).Format("That may also be true of {partition}."))
	}
	return text
}

var sayCannotSeal = sayByCause(map[Cause]message.Template{
	"":                       "Without the disk of {any}, " + cannotSealText,
	causePossiblyPartitioned: "Without {any}, " + cannotSealText,
})

const cannotSealText = "{log names} cannot be sealed, so a restart or a crash of a leader would stop its partition. " +
	"So can a drain or a new node."

// AreSealsTransient reports whether each log in the condition LogsSealed is known to get a new
// segment with its next write. A log is sealed in this way for a short time during every change of
// leader, which is no fault.
func (st *Status) AreSealsTransient() bool {
	return lists.All(st.Find(LogsSealed).Logs, func(id cluster.LogID) bool { return st.Logs.State(id) != Unknown })
}

// IsDegradedUntilNextWrite reports whether the cluster is degraded only because some logs are
// sealed, and each of these logs will get a new segment with its next write.
func (st *Status) IsDegradedUntilNextWrite() bool {
	isOtherCause := func(c Condition) bool { return c.Kind.Degrades() && c.Kind != LogsSealed }
	return st.Service == Degraded && st.AreSealsTransient() && !slices.ContainsFunc(st.Conditions, isOtherCause)
}
