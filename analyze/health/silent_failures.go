package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// silentFailures returns the queries whose results lack rows that a running node must have,
// although no warning says so. A capture without a record of its requests has no warnings at all.
func silentFailures(facts *sim.ClusterEvidence) (failures []evidence.FailedRequest) {
	capture := facts.Capture
	if !facts.HasLivenessData || capture.Live == nil {
		return nil
	}
	add := func(table documents.Kind, isMissing func(*sim.Node) bool) {
		if table.IsLive() && !capture.HasQueryResult(table) {
			return
		}
		failed := evidence.FailedRequest{Kind: table}
		for i := range facts.NodeStates {
			node := &facts.NodeStates[i]
			if isMissing(node) && !capture.LacksRows(table, node.ID) && shouldRespond(facts, node, table) {
				failed.MissingNodes = append(failed.MissingNodes, node.ID)
			}
		}
		if failed.MissingNodes != nil {
			slices.Sort(failed.MissingNodes)
			failures = append(failures, failed)
		}
	}

	// A node that is starting may have served the queries before it reached any peer.
	startingUp := slices.ContainsFunc(facts.NodeStates, func(n sim.Node) bool { return n.Starting })

	hasSettings := make(nodeSet)
	for i := range capture.Live.Settings {
		hasSettings[capture.Live.Settings[i].Node] = true
	}
	if len(hasSettings) > 0 || !startingUp {
		add(documents.LiveConfig, func(n *sim.Node) bool { return hasNodeTables(n) && !hasSettings[n.ID] })
	}

	// One log server may have no loglets, but some server stores what a leader has appended.
	if len(capture.Live.Loglets) == 0 && !startingUp && hasLeaderOnReplicatedLog(facts) {
		add(documents.LiveLoglets, reportsLoglets)
	} else {
		unreported := logServersWithoutRows(facts)
		add(documents.LiveLoglets, func(n *sim.Node) bool { return reportsLoglets(n) && unreported[n.ID] })
	}

	// Only `restatectl status` shows uptimes, and it lists every node.
	hasUptime := func(n sim.Node) bool { return capture.Observations.Uptime(n.ID) > 0 }
	if slices.ContainsFunc(facts.NodeStates, hasUptime) {
		add(evidence.StatusRequest, func(n *sim.Node) bool {
			// the row of a node that did not respond has no uptime either
			failed := slices.ContainsFunc(capture.Observations.ForTarget(n.ID), func(o evidence.Observation) bool {
				return !o.State.IsRunning()
			})
			return !failed && !hasUptime(*n) && !capture.Observations.ShowsMetadataRole(n.ID)
		})
	}

	if len(capture.Live.Processors) > 0 || !startingUp {
		silent := nodesWithSilentReplicas(facts)
		add(documents.LiveProcessors, func(n *sim.Node) bool { return runsProcessors(n) && silent[n.ID] })
	}
	return failures
}

// shouldRespond reports whether node is running, and no observed fault explains why a query would
// lack its rows of table. A failed connection does not explain missing loglets if a capture record
// would have recorded its warning.
func shouldRespond(facts *sim.ClusterEvidence, node *sim.Node, table documents.Kind) bool {
	if node.Running != sim.Yes || node.Starting || node.CrashLooping || node.ClockSkewed {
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
