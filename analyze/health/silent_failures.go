package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

// silentFailures returns the queries that the manifest records as successful, but whose results
// lack rows that a running node must have. A table whose file is not in the input does not count,
// because users may leave files out.
func silentFailures(e *sim.Evidence) (failures []snapshots.FailedRequest) {
	s := e.Snapshot
	if !e.HasLivenessData || s.Live == nil {
		return nil
	}
	add := func(table documents.Kind, isMissing func(*sim.Node) bool) {
		if !s.HasQueryResult(table) {
			return
		}
		failed := snapshots.FailedRequest{Kind: table}
		for i := range e.NodeStates {
			if n := &e.NodeStates[i]; isMissing(n) && !s.Manifest.LacksRows(table, n.ID) && shouldRespond(e, n) {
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
	}

	// Status.PartitionsUnobserved covers a result without any rows.
	if len(s.Live.Processors) > 0 {
		silent := nodesWithSilentReplicas(e)
		add(documents.LiveProcessors, func(n *sim.Node) bool { return runsProcessors(n) && silent[n.ID] })
	}
	return failures
}

// shouldRespond reports whether n is running, and no observed fault explains why a query would lack
// its rows.
func shouldRespond(e *sim.Evidence, n *sim.Node) bool {
	row := e.Snapshot.Live.Node(n.ID)
	return n.Running == sim.Yes && !n.Starting && !n.CrashLooping && !n.ClockSkewed && n.FailureReason == "" &&
		(row == nil || row.State == snapshots.Alive) && len(e.UnreachablePeers(n.ID)) == 0
}

func hasLeaderOnReplicatedLog(e *sim.Evidence) bool {
	return slices.ContainsFunc(e.EffectivePartitions, func(p snapshots.Partition) bool {
		return e.LeaderStatus(p.ID) != nil && e.TailSegment(p.Log).Kind == snapshots.Replicated
	})
}

// nodesWithSilentReplicas returns the nodes that are in the replica set of a partition and reported
// no processor for it, although the processor has had time to start.
func nodesWithSilentReplicas(e *sim.Evidence) nodeSet {
	silent := make(nodeSet)
	for _, partition := range e.EffectivePartitions {
		reported := make(nodeSet)
		processors := e.Snapshot.Live.ProcessorsOf(partition.ID)
		for i := range processors {
			reported[processors[i].Node.ID] = true
		}
		for _, id := range e.PartitionState(partition.ID).Replicas {
			if !reported[id] && !silent[id] {
				silent[id], _ = sim.IsReplicaStartOverdue(e.Snapshot, partition.ID, id)
			}
		}
	}
	return silent
}
