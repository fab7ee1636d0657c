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
func silentFailures(e *sim.ClusterEvidence) (failures []evidence.FailedRequest) {
	s := e.Capture
	if !e.HasLivenessData || s.Live == nil {
		return nil
	}
	add := func(table documents.Kind, isMissing func(*sim.Node) bool) {
		if table.IsLive() && !s.HasQueryResult(table) {
			return
		}
		failed := evidence.FailedRequest{Kind: table}
		for i := range e.NodeStates {
			if n := &e.NodeStates[i]; isMissing(n) && !s.LacksRows(table, n.ID) && shouldRespond(e, n, table) {
				failed.MissingNodes = append(failed.MissingNodes, n.ID)
			}
		}
		if failed.MissingNodes != nil {
			slices.Sort(failed.MissingNodes)
			failures = append(failures, failed)
		}
	}

	// A node that is starting may have served the queries before it reached any peer.
	startingUp := slices.ContainsFunc(e.NodeStates, func(n sim.Node) bool { return n.Starting })

	hasSettings := make(nodeSet)
	for i := range s.Live.Settings {
		hasSettings[s.Live.Settings[i].Node] = true
	}
	if len(hasSettings) > 0 || !startingUp {
		add(documents.LiveConfig, func(n *sim.Node) bool { return hasNodeTables(n) && !hasSettings[n.ID] })
	}

	// One log server may have no loglets, but some server stores what a leader has appended.
	if len(s.Live.Loglets) == 0 && !startingUp && hasLeaderOnReplicatedLog(e) {
		add(documents.LiveLoglets, reportsLoglets)
	} else {
		unreported := logServersWithoutRows(e)
		add(documents.LiveLoglets, func(n *sim.Node) bool { return reportsLoglets(n) && unreported[n.ID] })
	}

	// Only `restatectl status` shows uptimes, and it lists every node.
	hasUptime := func(n sim.Node) bool { return s.Observations.Uptime(n.ID) > 0 }
	if slices.ContainsFunc(e.NodeStates, hasUptime) {
		add(evidence.StatusRequest, func(n *sim.Node) bool {
			// the row of a node that did not respond has no uptime either
			failed := slices.ContainsFunc(s.Observations.ForTarget(n.ID), func(o evidence.Observation) bool {
				return !o.State.IsRunning()
			})
			return !failed && !hasUptime(*n) && !s.Observations.ShowsMetadataRole(n.ID)
		})
	}

	if len(s.Live.Processors) > 0 || !startingUp {
		silent := nodesWithSilentReplicas(e)
		add(documents.LiveProcessors, func(n *sim.Node) bool { return runsProcessors(n) && silent[n.ID] })
	}
	return failures
}

// shouldRespond reports whether n is running, and no observed fault explains why a query would lack
// its rows of table. A failed connection does not explain missing loglets if a capture record would have
// recorded its warning.
func shouldRespond(e *sim.ClusterEvidence, n *sim.Node, table documents.Kind) bool {
	wouldWarn := table == documents.LiveLoglets && e.Capture.Record != nil && len(e.Capture.Record.Requests) > 0
	connects := n.FailureReason == "" && len(e.UnreachablePeers(n.ID)) == 0
	row := e.Capture.Live.Node(n.ID)
	return n.Running == sim.Yes && !n.Starting && !n.CrashLooping && !n.ClockSkewed &&
		(row == nil || row.State == evidence.Alive) && (connects || wouldWarn)
}

func hasLeaderOnReplicatedLog(e *sim.ClusterEvidence) bool {
	return slices.ContainsFunc(e.EffectivePartitions, func(p snapshots.Partition) bool {
		return e.LeaderStatus(p.ID) != nil && e.TailSegment(p.Log).Kind == snapshots.Replicated
	})
}

// logServersWithoutRows returns the log servers that reported no loglet at all, although they are
// in the nodeset of an open segment that other members reported. A sequencer sends its records to
// every member, and a server lists each loglet that it has used since its start.
func logServersWithoutRows(e *sim.ClusterEvidence) nodeSet {
	unreported := make(nodeSet)
	for log := range e.Capture.EffectiveMetadata().Logs.All() {
		if tail := e.TailSegment(log.ID); tail.Placement != nil && len(e.Capture.Live.LogletWorkers(tail)) > 0 {
			for _, id := range tail.Placement.Nodeset {
				unreported[id] = !e.ReportedLoglets(id)
			}
		}
	}
	return unreported
}

// nodesWithSilentReplicas returns the nodes that are in the replica set of a partition and reported
// no processor for it, although the processor has had time to start.
func nodesWithSilentReplicas(e *sim.ClusterEvidence) nodeSet {
	silent := make(nodeSet)
	for _, partition := range e.EffectivePartitions {
		reported := make(nodeSet)
		processors := e.Capture.Live.ProcessorsOf(partition.ID)
		for i := range processors {
			reported[processors[i].Node.ID] = true
		}
		for _, id := range e.PartitionState(partition.ID).Replicas {
			if !reported[id] && !silent[id] {
				silent[id], _ = sim.IsReplicaStartOverdue(e.Capture, partition.ID, id)
			}
		}
	}
	return silent
}
