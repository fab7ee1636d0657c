package sim

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// This file tells the logs that a new cluster has yet to create from logs that have vanished.
// Measured with Restate 1.7.12 and 1.8.1: provisioning writes version 1 of the log metadata, without
// any log. The first worker that runs a partition creates its log, once there are enough log servers.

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
