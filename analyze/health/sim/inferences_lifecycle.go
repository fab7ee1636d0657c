package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// This file recognizes a cluster that is new or in maintenance. A new cluster lacks logs because it
// has yet to create them, which must be distinguished from logs that have vanished. Measured with
// Restate 1.7.12 and 1.8.1: provisioning writes version 1 of the log metadata, without any log. The
// first worker that runs a partition creates its log, once there are enough log servers.

// partitionsAwaitingLogs returns the partitions of a new cluster whose logs did not exist yet when
// the log metadata was read, in ascending order. It returns nil if any missing log may have existed
// before.
func partitionsAwaitingLogs(capture *evidence.Capture) (ids []cluster.PartitionID) {
	logs := capture.Logs
	if logs == nil || !capture.IsFullyCaptured(documents.BifrostConfig) {
		return nil
	}
	isNew := isNewLogMetadata(logs)
	if !isNew && logs.Len() > 0 {
		return nil
	}
	haveAppeared := isNew && capture.ChangedDuringCapture(documents.BifrostConfig)
	stored := logsOnLogServers(capture)
	wasNeverWritable := logs.Document.Version == 1 && (lacksLogServers(capture) || IsBlockedByProvider(logs))
	isParked := func(p evidence.ProcessorStatus) bool { return p.BrokenReason != "" }
	for partition := range capture.Partitions.All() {
		if logs.Get(partition.Log) != nil {
			continue
		}
		mayHaveExisted := stored[partition.Log] || capture.Cached.Logs.Get(partition.Log) != nil ||
			mayHaveRun(capture, partition.ID, wasNeverWritable)
		mayHaveVanished := mayHaveExisted && !haveAppeared
		if mayHaveVanished || slices.ContainsFunc(capture.Live.ProcessorsOf(partition.ID), isParked) {
			return nil
		}
		ids = append(ids, partition.ID)
	}
	return ids
}

// isNewLogMetadata reports whether the log metadata looks like that of a new cluster. Every change
// increments its version, so the version must be low enough to allow only for the creation of each
// log, and for one change of leader per log. Such a change counts twice, because it seals a segment
// and opens the next.
func isNewLogMetadata(logs *snapshots.Logs) bool {
	maxVersion := cluster.Version(1)
	for log := range logs.All() {
		tail := log.Tail()
		if tail == nil || tail.Index > 1 {
			return false
		}
		maxVersion += 1 + 2*cluster.Version(tail.Index)
	}
	return logs.Document.Version > 0 && logs.Document.Version <= maxVersion
}

// logsOnLogServers returns the set of the logs for which at least one log server reported a loglet.
func logsOnLogServers(capture *evidence.Capture) map[cluster.LogID]bool {
	stored := make(map[cluster.LogID]bool)
	if capture.Live != nil {
		for i := range capture.Live.Loglets {
			stored[capture.Live.Loglets[i].Loglet.Log()] = true
		}
	}
	return stored
}

// lacksLogServers reports whether the registered log servers are too few for the log replication.
func lacksLogServers(capture *evidence.Capture) bool {
	servers := capture.Nodes.Registered((*snapshots.Node).IsNodesetCandidate)
	return capture.Nodes != nil && len(servers) < capture.Logs.ReplicatedProvider().Replication.Copies()
}

// IsBlockedByProvider reports whether the cluster cannot create any log because of its log
// provider: the log metadata contains no log, and selects the in-memory provider. Restate 1.5.3 to
// 1.8.1 accept that provider in the configuration, but only their test builds implement it. The
// result is false if logs is nil.
func IsBlockedByProvider(logs *snapshots.Logs) bool {
	if logs == nil || logs.DefaultProvider == nil {
		return false
	}
	return logs.Len() == 0 && logs.DefaultProvider.Kind == snapshots.InMemory
}

// mayHaveRun reports whether the given partition may ever have applied records, in which case its
// log must have existed. wasNeverWritable is true if the cluster has never been able to create a
// log.
//
// The statuses of the replicas decide, if there are any. A leader in the epoch metadata is weaker
// evidence, because a worker claims the leadership before it creates the log. It counts only if no
// replica reported a status, and wasNeverWritable is false. Without epoch metadata either, the
// result is true unless the log metadata is still at version 1.
func mayHaveRun(capture *evidence.Capture, id cluster.PartitionID, wasNeverWritable bool) bool {
	if processors := capture.Live.ProcessorsOf(id); len(processors) > 0 {
		return !lists.All(processors, func(p evidence.ProcessorStatus) bool {
			return p.ReplayStatus == cluster.ReplayStarting && p.LastAppliedLSN == cluster.InvalidLSN
		})
	}
	if epoch := capture.Epoch(id); epoch != nil {
		wasClaimed := epoch.Leader != nil || epoch.Epoch > 1
		return wasClaimed && !wasNeverWritable
	}
	return capture.Logs.Document.Version != 1
}

// IsCreatingLogs reports whether a new cluster created logs while the capture was being taken. Some
// observations then date from before the creation and some from after it, so they do not reliably
// show the state of any log or partition.
func (e *ClusterEvidence) IsCreatingLogs() bool {
	return len(e.AwaitingLogs) > 0 && e.Capture.ChangedDuringCapture(documents.BifrostConfig)
}

var ruleLogNotCreated = &ModelRule{
	Name: "log-not-created", MeasuredOn: []string{"1.7.12", "1.8.1"},
	Source: "A new cluster created its logs within 15 s of having a worker and enough log servers.",
	Doubt:  "The cluster had not created all its logs when the capture read the metadata.",
}

// inferMaintenanceModes detects two options that stop all work although every node is healthy:
// worker.disable-scheduler, and the metadata migration mode. It sets Node.SchedulerDisabled and
// e.MigratingMetadata accordingly.
func (e *ClusterEvidence) inferMaintenanceModes() {
	for _, setting := range e.Capture.Live.SettingsOf(evidence.SettingDisableScheduler) {
		if node := e.Node(setting.Node); node != nil && setting.Value == "true" && !e.lacksWorkerRole(node.ID) {
			node.SchedulerDisabled = true
			e.hasDisabledScheduler = true
		}
	}
	e.MigratingMetadata = lists.All(e.NodeStates, hasMigrationRoles) &&
		slices.ContainsFunc(e.NodeStates, e.mayHaveDroppedRole)
}

// hasMigrationRoles reports whether the roles of n are consistent with metadata migration mode, in
// which a node runs without the roles worker, log-server and http-ingress.
func hasMigrationRoles(n Node) bool {
	return n.LacksRole(cluster.RoleWorker) && n.LacksRole(cluster.RoleLogServer) && n.LacksRole(cluster.RoleHTTPIngress)
}

// MayBeMigrating reports whether the node with the given id seems to run in metadata migration mode,
// whatever the other nodes do: it has stopped being both a log server and a worker, without a drain.
func (e *ClusterEvidence) MayBeMigrating(id cluster.NodeID) bool {
	n := e.Node(id)
	return n != nil && hasMigrationRoles(*n) && n.StorageState.IsActive() && n.WorkerState.IsActive()
}

// mayHaveDroppedRole reports whether a node for which hasMigrationRoles is true seems to have had
// more roles earlier. That distinguishes a migration from a new cluster whose admin nodes started
// first, where no node has had more roles.
//
// The usual sign is an active storage or worker state. The SQL table "nodes" omits the states of
// dropped roles. If the node is known only from that table, it is assumed to have dropped a role
// unless the cluster is known to have no logs.
func (e *ClusterEvidence) mayHaveDroppedRole(n Node) bool {
	logs := e.Capture.EffectiveMetadata().Logs
	hidesStates := e.EffectiveNodes.Member(n.ID).Defect == cluster.StateNotShown
	return len(n.Roles) == 0 || n.StorageState.IsActive() || n.WorkerState.IsActive() ||
		hidesStates && (logs == nil || logs.Len() > 0)
}

// runsInvocationsIn reports whether maintenance options let the leader of a partition in component
// c run invocations. If the captured leader is not in c, every node that may take over counts.
// Measured with Restate 1.8.1: with worker.disable-scheduler, 0 of 24 requests got a response.
func (s *Scenario) runsInvocationsIn(c *component, id cluster.PartitionID) Tristate {
	if s.evidence.MigratingMetadata {
		return No
	}
	if !s.evidence.hasDisabledScheduler {
		return Yes
	}
	leaders := s.possibleLeaders(c, s.evidence.PartitionState(id))
	isDisabled := func(n *Node) bool { return n.SchedulerDisabled }
	switch {
	case !slices.ContainsFunc(leaders, isDisabled):
		return s.decide(ruleMaintenanceMode, Yes)
	case !lists.All(leaders, isDisabled) || !s.evidence.usesScheduler(id):
		return s.decide(ruleMaintenanceMode, Unknown)
	}
	return No
}

// possibleLeaders returns the nodes of component c that may lead a partition once failover has
// finished: its leader, or else its replicas, or else all workers.
func (s *Scenario) possibleLeaders(c *component, state *PartitionState) (nodes []*Node) {
	for _, ids := range [][]cluster.NodeID{{state.Leader}, state.Replicas} {
		for _, id := range ids {
			if c.contains(s.evidence.nodeIndex(id)) {
				nodes = append(nodes, s.evidence.Node(id))
			}
		}
		if len(nodes) > 0 {
			return nodes
		}
	}
	for i := range s.evidence.NodeStates {
		if node := &s.evidence.NodeStates[i]; c.contains(i) && node.HasRole(cluster.RoleWorker) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// usesScheduler reports whether a partition is known to be like those on which the effect of
// worker.disable-scheduler was measured: it runs on Restate 1.8 or has the feature vqueues.
func (e *ClusterEvidence) usesScheduler(id cluster.PartitionID) bool {
	return e.release.Has(cluster.VqueuesByDefault) ||
		slices.ContainsFunc(e.Capture.Live.ProcessorsOf(id), evidence.ProcessorStatus.UsesVqueues)
}
