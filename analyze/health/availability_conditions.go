package health

import (
	"slices"
	"sync"
	"time"

	"restate-lint/analyze/integrity"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// addOutages adds a condition for each part of the cluster that is unavailable.
func (a *assessor) addOutages() {
	st := a.status
	if a.evidence.MigratingMetadata {
		st.add(Condition{Kind: MigratingMetadata})
	}
	if a.snapshot.HasNoPartitions() {
		st.add(Condition{Kind: NoPartitions})
	}
	if st.Basis == SingleObserver {
		logs, partitions := st.StoppedIn(st.Scenarios[:1])
		st.add(Condition{Kind: OneSidedOutage, Logs: logs, Partitions: partitions})
	}
	if len(st.Partitions.Unavailable) > 0 {
		c := Condition{Kind: PartitionsUnavailable, Partitions: st.Partitions.Unavailable, total: st.Partitions.Total}
		if c.Cause = a.causeOfUnavailablePartitions(); c.Cause == causeSchemaUnreadable {
			c.Name = a.evidence.Release().String()
		}
		st.add(c)
	}
	st.addIfAny(Condition{Kind: LogsUnwritable, Logs: st.Logs.Unavailable})
	if st.Metadata.State == Unavailable {
		c := Condition{Kind: MetadataUnavailable}
		switch {
		case st.Metadata.Members > 0 || !a.snapshot.Record.MetadataStoreUnresponsive():
		case st.HasStoreDefect(integrity.StoreLostEncoding):
			c.Cause = causeStoreUnreadable
		default:
			c.Cause, c.Name = causeStoreUnresponsive, a.snapshot.MetadataStore.Type.Name()
		}
		st.add(c)
	}
}

// causeOfUnavailablePartitions returns the cause that all unavailable partitions share, or "" if
// there is none apart from their logs and nodes.
func (a *assessor) causeOfUnavailablePartitions() Cause {
	st := a.status
	all := func(match func(cluster.PartitionID) bool) bool {
		return len(filter(st.Partitions.Unavailable, match)) == len(st.Partitions.Unavailable)
	}
	switch {
	case len(st.Logs.Unavailable) >= len(st.Partitions.Unavailable):
	case !a.snapshot.CanReadSchema(a.evidence.Release()):
		return causeSchemaUnreadable
	case a.isRuledOut((*sim.Scenario).HasIngress) && len(a.upNodes(anyNode)) > 0:
		return causeNoIngress
	case all(st.IsBlockedByFreeze):
		return causeElectionFrozen
	case st.HasForeignSnapshots() && all(func(id cluster.PartitionID) bool { return a.evidence.PartitionState(id).CannotStart }):
		return causeForeignSnapshots
	}
	return ""
}

// addUnknownAvailability adds the main reason why the capture does not show whether the cluster is
// available, if there is one.
func (a *assessor) addUnknownAvailability() {
	st := a.status
	st.addIfAny(Condition{Kind: DataDirsMissing, Nodes: a.missingDataDirs()})
	c := Condition{Kind: AvailabilityUnknown, Logs: st.Logs.Unknown, Partitions: st.Partitions.Unknown, Requests: a.lostAvailability}
	switch {
	case len(c.Requests) > 0:
		c.Cause = causeLostEvidence
	case st.Metadata.State == Unknown:
		c.Cause = causeQuorumUnknown
	case a.mayLackServices():
		c.Cause = causeServicesUnknown
	case len(c.Logs)+len(c.Partitions) > 0:
	case st.Logs.Total > 0:
		return
	case st.PartitionsUnobserved:
		c.Cause = causePartitionsUnobserved
	}
	st.add(c)
}

// addUnprovenAllClear adds the reason why a cluster that shows no fault cannot be called available,
// if there is one.
func (a *assessor) addUnprovenAllClear() {
	c := Condition{Kind: AvailabilityUnknown}
	switch {
	case a.status.service() != ServiceAvailable:
		return
	case a.status.PartitionsUnobserved:
		c.Cause = causePartitionsUnobserved
	case a.snapshot.HasDamagedFiles():
		c.Cause = causeDamagedCapture
	case len(a.snapshot.UnknownValues) > 0:
		c.Cause = causeNotUnderstood
	case a.status.Basis == Observed && len(a.evidence.EffectivePartitions) == 0:
		c.Cause = causePartitionsUnobserved
	case a.status.Basis == Observed && a.hasUnknownPlacement && a.predatesReplicaSets():
		c.Cause = causeReleaseTooOld
	case a.status.Basis == Observed && a.evidence.Release().MayHave(cluster.IngressNeedsRole) &&
		len(a.upNodesWithRole(cluster.RoleHTTPIngress)) == 0:
		c.Cause = causeNoIngress
	default:
		return
	}
	a.status.add(c)
}

// predatesReplicaSets reports whether the epoch metadata is that of Restate 1.3 or older.
func (a *assessor) predatesReplicaSets() bool {
	return slices.ContainsFunc(a.snapshot.Epochs, func(epoch *snapshots.Epoch) bool { return epoch.Current == nil })
}

// mayLackServices reports whether running nodes cannot read the schema registry from the store. A
// node that started since then has no services, and no table shows which version a node has cached.
func (a *assessor) mayLackServices() bool {
	return a.status.Basis == Observed && slices.ContainsFunc(a.status.StoreDefects, func(d integrity.StoreDefect) bool {
		return d.Document == documents.SchemaRegistry && d.Kind != integrity.StoreOutdated
	})
}

// addLogFaults adds the conditions that keep logs from getting new segments.
func (a *assessor) addLogFaults() {
	st := a.status
	reopenable := filter(st.SealedLogs, func(id cluster.LogID) bool { return st.Logs.State(id) != Unavailable })
	st.addIfAny(Condition{Kind: LogsSealed, Logs: reopenable})
	if !a.isRuledOut((*sim.Scenario).CanPlaceSegment) {
		return
	}
	c := Condition{Kind: TooFewLogServers, Nodes: a.unlocatedLogServers()}
	if len(c.Nodes) > 0 {
		c.Cause = causeNoZone
	}
	servers, copies := len(a.upNodes((*snapshots.Node).IsNodesetCandidate)), a.snapshot.Logs.ReplicatedProvider().Replication.Copies()
	if len(st.Logs.Unavailable) > 0 && len(a.missingNodes()) == 0 && copies > servers {
		c = Condition{Kind: ReplicationTooHigh, count: servers, total: copies}
	}
	st.add(c)
}

// addStoreDefects adds a condition for each defect of the metadata store. All outdated documents
// form one condition.
func (st *Status) addStoreDefects() {
	outdated := filter(st.StoreDefects, func(d integrity.StoreDefect) bool { return d.Kind == integrity.StoreOutdated })
	for i, defect := range st.StoreDefects {
		c := Condition{Kind: StoreDefective, Cause: Cause(defect.Kind), Document: defect.Document, Defects: st.StoreDefects[i : i+1]}
		switch defect.Kind {
		case integrity.StoreDocumentUndecodable:
			c.Kind, c.Cause = DocumentUndecodable, ""
		case integrity.StoreOutdated:
			c.Defects, outdated = outdated, nil
		}
		if c.Defects != nil {
			st.add(c)
		}
	}
	if len(st.StoreDefects) > 0 {
		st.add(Condition{Kind: RestartUnsafe})
	}
}

// HasStoreDefect reports whether the metadata store has a defect of the given kind.
func (st *Status) HasStoreDefect(kind integrity.StoreDefectKind) bool {
	return slices.ContainsFunc(st.StoreDefects, func(d integrity.StoreDefect) bool { return d.Kind == kind })
}

// addNodeFaults adds the conditions about nodes and their replicas.
func (a *assessor) addNodeFaults() {
	st := a.status
	if peers := a.unjoinedPeerAddresses(); len(peers) > 0 {
		st.add(Condition{Kind: SelfProvisioned, Nodes: []cluster.NodeID{a.evidence.NodeStates[0].ID}, Name: peers[0]})
	}
	st.addIfAny(Condition{Kind: ForeignDisks, Nodes: sortedIDs(a.evidence.Durability.LogStores.Foreign)})
	a.addMissingNodes()
	a.addHangingIngresses()
	nodes, partitions := a.unreadyReplicas()
	st.addIfAny(Condition{Kind: ReplicasUnready, Nodes: nodes, Partitions: partitions})
	st.addIfAny(Condition{Kind: SchedulerDisabled, Nodes: a.disabledSchedulers()})
	st.addIfAny(Condition{Kind: SequencersIsolated, Nodes: a.isolatedSequencers()})
	st.addIfAny(Condition{Kind: SequencersBackingOff, Logs: a.backoffLogs()})
	st.addIfAny(Condition{Kind: NodesStarting, Nodes: a.startingNodes()})
	st.addIfAny(Condition{Kind: NodesRestarted, Nodes: a.nodesWhere(func(n *sim.Node) bool {
		return n.Restarted && !n.Starting && !a.isDownOrImpaired(n.ID)
	})})
	nodes, partitions = a.catchingUpReplicas()
	st.addIfAny(Condition{Kind: ReplicasCatchingUp, Nodes: nodes, Partitions: partitions})
	voters := sortedUnique(a.snapshot.Observations.MetadataMembers())
	st.addIfAny(Condition{Kind: RemovedVoters, Nodes: filter(voters, func(id cluster.NodeID) bool {
		return a.evidence.EffectiveNodes.Class(id).MayBeRemoved()
	})})
}

// disabledSchedulers returns the nodes that are up and run with worker.disable-scheduler.
func (a *assessor) disabledSchedulers() []cluster.NodeID {
	return a.nodesWhere(func(n *sim.Node) bool { return n.SchedulerDisabled && a.status.IsUp(n.ID) })
}

// addMissingNodes adds the unresponsive nodes that the cluster depends on, grouped by what is known
// about them. A crash-looping node is left to addImpairedNodes, unless it lost its data.
func (a *assessor) addMissingNodes() {
	var lostData []cluster.NodeID
	down := make(map[Cause][]cluster.NodeID)
	for _, id := range a.missingNodes() {
		switch node := a.evidence.Node(id); {
		case node.StorageState.AwaitsRepair():
			lostData = append(lostData, id)
		case a.status.IsImpaired(id):
		case node.Running == sim.Yes:
			down[causeAssumed] = append(down[causeAssumed], id)
		case node.Running == sim.Unknown:
			down[causePossiblyPartitioned] = append(down[causePossiblyPartitioned], id)
		case a.isPossiblyRunning(node):
			down[causeUnconfirmed] = append(down[causeUnconfirmed], id)
		default:
			down[""] = append(down[""], id)
		}
	}
	for _, cause := range []Cause{"", causeAssumed, causeUnconfirmed, causePossiblyPartitioned} {
		a.status.addIfAny(Condition{Kind: NodesDown, Cause: cause, Nodes: down[cause], Name: a.wholeZoneName(down[cause])})
	}
	a.status.addIfAny(Condition{Kind: NodesLostData, Nodes: lostData})
}

// addImpairedNodes sets Status.Impaired, and adds a condition for each kind of impairment. It skips
// the nodes that the caller assumed to be down, which count as failed instead.
func (a *assessor) addImpairedNodes() {
	inOpenNodeset := sync.OnceValue(a.membersOfOpenNodesets)
	flakyCount := len(a.nodesWhere(func(n *sim.Node) bool { return n.Flaky }))
	nodes := make(map[Kind][]cluster.NodeID)
	for i := range a.evidence.NodeStates {
		if node := &a.evidence.NodeStates[i]; !slices.Contains(a.status.AssumedDown, node.ID) {
			for _, kind := range a.faultsOf(node, inOpenNodeset, flakyCount) {
				nodes[kind], a.status.Impaired = append(nodes[kind], node.ID), append(a.status.Impaired, node.ID)
			}
		}
	}
	a.status.Impaired = slices.Compact(a.status.Impaired)
	for _, known := range faultTexts {
		c := Condition{Kind: known.fault, Nodes: nodes[known.fault]}
		switch {
		case c.Kind == FaultClockSkew && len(c.Nodes) == 1:
			c.count = int(a.evidence.Node(c.Nodes[0]).ClockLead / time.Second)
		case c.Kind == FaultUnreachable:
			if ends := a.singleBrokenLink(c.Nodes); ends != nil {
				c.Cause, c.Peers = causeBrokenLink, filter(ends, func(id cluster.NodeID) bool { return !slices.Contains(c.Nodes, id) })
			}
		}
		a.status.addIfAny(c)
	}
}

// BrokenLink returns the two nodes that cannot connect to each other, if that link is the only reason
// for FaultUnreachable. Otherwise it returns nil.
func (c *Condition) BrokenLink() []cluster.NodeID {
	if c.Cause != causeBrokenLink {
		return nil
	}
	return sortedUnique(slices.Concat(c.Nodes, c.Peers))
}

// addHangingIngresses adds the ingresses that miss a leader, unless the fault of a node explains
// that.
func (a *assessor) addHangingIngresses() {
	hanging := a.status.HangingIngresses()
	if len(hanging) == 0 || len(a.status.Impaired) > 0 {
		return
	}
	reached, _ := a.countReachedLeaders()
	reachesNone := func(id cluster.NodeID) bool { return reached[id] == 0 }
	a.status.addIfAny(Condition{Kind: IngressHangs, Cause: causeAllReads, Nodes: filter(hanging, reachesNone)})
	a.status.addIfAny(Condition{Kind: IngressHangs, Nodes: slices.DeleteFunc(hanging, reachesNone)})
}
