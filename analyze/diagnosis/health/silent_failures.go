package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// silentFailures returns the queries whose results lack rows that a running node must have,
// although no warning says so. A capture without a record of its requests has no warnings at all.
func silentFailures(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if !facts.HasLivenessData || facts.Capture.Live == nil {
		return nil
	}
	return slices.Concat(missingSettings(facts), missingLoglets(facts), missingUptimes(facts), missingProcessors(facts))
}

// missingSettings returns the silent failure of the query for node settings, if there is one.
func missingSettings(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if len(facts.Capture.Live.Settings) == 0 && hasStartingNode(facts) {
		return nil
	}
	isMissing := func(n *sim.Node) bool { return hasNodeTables(n) && !facts.ReportedSettings(n.ID) }
	return silentFailure(facts, documents.LiveConfig, isMissing)
}

// missingLoglets returns the silent failure of the query for log server status, if there is one.
func missingLoglets(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	// One log server may have no loglets, but some server stores what a leader has appended.
	if len(facts.Capture.Live.Loglets) == 0 && !hasStartingNode(facts) && hasLeaderOnReplicatedLog(facts) {
		return silentFailure(facts, documents.LiveLoglets, reportsLoglets)
	}
	unreported := logServersWithoutRows(facts)
	isMissing := func(n *sim.Node) bool { return reportsLoglets(n) && unreported[n.ID] }
	return silentFailure(facts, documents.LiveLoglets, isMissing)
}

// missingUptimes returns the silent failure of `restatectl status`, if there is one. Only that
// command shows uptimes, and it lists every node.
func missingUptimes(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	observations := facts.Capture.Observations
	hasUptime := func(n sim.Node) bool { return observations.Uptime(n.ID) > 0 }
	if !slices.ContainsFunc(facts.NodeStates, hasUptime) {
		return nil
	}
	showsRunning := func(o evidence.Observation) bool { return o.State.IsRunning() }
	return silentFailure(facts, evidence.StatusRequest, func(n *sim.Node) bool {
		// the row of a node that did not respond has no uptime either
		alwaysResponded := lists.All(observations.ForTarget(n.ID), showsRunning)
		return alwaysResponded && !hasUptime(*n) && !observations.ShowsMetadataRole(n.ID)
	})
}

// missingProcessors returns the silent failure of the query for partition status, if there is one.
func missingProcessors(facts *sim.ClusterEvidence) []evidence.FailedRequest {
	if len(facts.Capture.Live.Processors) == 0 && hasStartingNode(facts) {
		return nil
	}
	silent := nodesWithSilentReplicas(facts)
	isMissing := func(n *sim.Node) bool { return runsProcessors(n) && silent[n.ID] }
	return silentFailure(facts, documents.LiveProcessors, isMissing)
}

// hasStartingNode reports whether some node is starting. That explains an empty result: the node
// may have served the query before it reached any peer.
func hasStartingNode(facts *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(facts.NodeStates, func(n sim.Node) bool { return n.Starting })
}

// silentFailure returns one failed request for table, with the nodes for which isMissing is true
// although no warning and no fault explains that. It returns nil if there are no such nodes.
func silentFailure(
	facts *sim.ClusterEvidence, table documents.Kind, isMissing func(*sim.Node) bool,
) []evidence.FailedRequest {
	if table.IsLive() && !facts.Capture.HasQueryResult(table) {
		return nil
	}
	missing := facts.NodesWhere(func(n *sim.Node) bool {
		return isMissing(n) && !facts.Capture.LacksRows(table, n.ID) && shouldRespond(facts, n, table)
	})
	if missing == nil {
		return nil
	}
	return []evidence.FailedRequest{{Kind: table, MissingNodes: missing}}
}

// shouldRespond reports whether node is running, and no observed fault explains why a query would
// lack its rows of table. A failed connection does not explain missing loglets if a capture record
// would have recorded its warning.
func shouldRespond(facts *sim.ClusterEvidence, node *sim.Node, table documents.Kind) bool {
	if node.Running != sim.Yes || node.Starting || node.ClockSkewed {
		return false
	}
	if row := facts.Capture.Live.Node(node.ID); row != nil && row.State != evidence.Alive {
		return false
	}
	record := facts.Capture.Record
	wouldWarn := table == documents.LiveLoglets && record != nil && len(record.Requests) > 0
	connects := node.FailureReason == "" && len(facts.UnreachablePeers(node.ID)) == 0
	return connects || wouldWarn
}

func hasLeaderOnReplicatedLog(facts *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(facts.EffectivePartitions, func(p snapshots.Partition) bool {
		return facts.LeaderStatus(p.ID) != nil && facts.TailSegment(p.Log).Kind == snapshots.Replicated
	})
}

// logServersWithoutRows returns the log servers that reported no loglet at all, although they are
// in the nodeset of an open segment that other members reported. A sequencer sends its records to
// every member, and a server lists each loglet that it has used since its start.
func logServersWithoutRows(facts *sim.ClusterEvidence) nodeSet {
	unreported := make(nodeSet)
	for log := range facts.Capture.EffectiveMetadata().Logs.All() {
		if tail := facts.TailSegment(log.ID); tail.Placement != nil && len(facts.Capture.Live.LogletWorkers(tail)) > 0 {
			for _, id := range tail.Placement.Nodeset {
				unreported[id] = !facts.ReportedLoglets(id)
			}
		}
	}
	return unreported
}

// nodesWithSilentReplicas returns the nodes that are in the replica set of a partition and reported
// no processor for it, although the processor has had time to start.
func nodesWithSilentReplicas(facts *sim.ClusterEvidence) nodeSet {
	silent := make(nodeSet)
	for _, partition := range facts.EffectivePartitions {
		reported := make(nodeSet)
		processors := facts.Capture.Live.ProcessorsOf(partition.ID)
		for i := range processors {
			reported[processors[i].Node.ID] = true
		}
		for _, id := range facts.PartitionState(partition.ID).Replicas {
			if !reported[id] && !silent[id] {
				silent[id], _ = sim.IsReplicaStartOverdue(facts.Capture, partition.ID, id)
			}
		}
	}
	return silent
}
