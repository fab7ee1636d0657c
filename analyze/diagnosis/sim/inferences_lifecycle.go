package sim

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// This file recognizes a cluster that is new or in maintenance. The logs that a new cluster has yet
// to create must be told from logs that have vanished. Measured with Restate 1.7.12 and 1.8.1:
// provisioning writes version 1 of the log metadata, without any log. The first worker that runs a
// partition creates its log, once there are enough log servers.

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

// isNewLogMetadata reports whether the version of logs leaves room for no other changes than the
// creation of its logs, and one change of leader for each, which seals a segment and opens the next.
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

// logsOnLogServers returns the logs of which some log server reported a segment.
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

// IsBlockedByProvider reports whether logs, which may be nil, is empty and asks for in-memory logs.
// Restate 1.5.3 to 1.8.1 accept that provider, but only their test builds contain it.
func IsBlockedByProvider(logs *snapshots.Logs) bool {
	if logs == nil || logs.DefaultProvider == nil {
		return false
	}
	return logs.Len() == 0 && logs.DefaultProvider.Kind == snapshots.InMemory
}

// mayHaveRun reports whether a partition may have applied records. A worker claims the leadership
// before it creates the log, so a claim counts only if no replica reports its own state, and if the
// cluster could have created a log.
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

// IsCreatingLogs reports whether a new cluster created logs during the capture. The observations are
// then from before and after that, and do not show the state of any log or partition.
func (e *ClusterEvidence) IsCreatingLogs() bool {
	return len(e.AwaitingLogs) > 0 && e.Capture.ChangedDuringCapture(documents.BifrostConfig)
}

var ruleLogNotCreated = &ModelRule{
	Name: "log-not-created", MeasuredOn: []string{"1.7.12", "1.8.1"},
	Source: "A new cluster created its logs within 15 s of having a worker and enough log servers.",
	Doubt:  "The cluster had not created all its logs when the capture read the metadata.",
}

// inferMaintenanceModes finds the options in force that stop all work although every node is
// healthy.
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

// hasMigrationRoles reports whether n has none of the roles that migration mode drops.
func hasMigrationRoles(n Node) bool {
	return n.LacksRole(cluster.RoleWorker) && n.LacksRole(cluster.RoleLogServer) && n.LacksRole(cluster.RoleHTTPIngress)
}

// mayHaveDroppedRole reports whether n, which has the roles of a migration, seems to have had others.
// In a new cluster whose admin nodes started first, no node has. The table nodes omits the states of
// dropped roles, so only the absence of logs shows there that the cluster is new.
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
