package rules

import (
	"fmt"
	"slices"
	"strconv"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "replication-unsatisfiable",
	Severity: lint.Error,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig},
	Explains: []lint.Explanation{blocksReconfiguration, lint.Explain(lint.SameDocument, "replication-drift")},
	SimulateRepair: func(f *lint.Finding, repair *sim.Repair) {
		if f.Subject.Document == string(documents.BifrostConfig) {
			repair.LogReplication = true
		} else {
			repair.PartitionReplication = true
		}
	},
	Run: func(pass *lint.Pass) {
		if pass.Condition.SelfProvisioned() {
			return // more nodes are missing than replication
		}
		if pass.Requires(pass.Snapshot.Logs != nil, documents.BifrostConfig) {
			checkLogReplication(pass)
		}
		if pass.Requires(pass.Snapshot.Partitions != nil, documents.PartitionTable) {
			checkPartitionReplication(pass)
		}
	},
})

func checkLogReplication(pass *lint.Pass) {
	logs, replication := pass.Snapshot.Logs, defaultReplication(pass)
	selection := selectNodeset(pass, replication)
	if replication.Copies() == 0 || selection.Possible() {
		return
	}
	candidates := writers(pass)
	f := lint.Finding{
		Subject:  lint.SubjectDocument(documents.BifrostConfig, ""),
		Title:    "No log can get a new segment: ",
		Observed: "log servers in state read-write: " + wording.And(candidates),
		Expected: "log servers that can hold the default replication " + replication.String(),
		Why:      "Restate accepted this setting. It closes every log sooner or later, and cannot open it again.",
		At:       logs.DefaultProvider.At,
		Steps:    alternatives(lowerReplication(pass, cluster.RoleLogServer, replication, candidates)...),
	}
	soon := pass.Snapshot.Nodes.Candidates(func(node *snapshots.Node) bool {
		return node.IsNodesetCandidate() || node.Has(cluster.RoleLogServer) && node.Storage == cluster.StorageProvisioning
	})
	if cluster.SelectNodeset(soon, replication, 0).Possible() {
		f.Severity = lint.Warning
		f.Observed += "; others are still provisioning and would make up for it"
	}
	// The store may not know yet which logs are closed.
	closed := logsThat(pass.Snapshot.EffectiveMetadata().Logs, func(log *snapshots.Log) bool { return log.Tail() != nil && log.Tail().Kind == snapshots.SealMarker })
	if n := len(closed); n > 0 {
		f.Title = "No log can be written: "
		if n < logs.Len() || !pass.IsComplete(documents.BifrostConfig) {
			f.Title = fmt.Sprintf("%d of %s cannot be written: ", n, wording.Count(logs.Len(), "log"))
		}
		f.Why = "Restate accepted this setting, then closed the logs."
		f.AddRelated(closed[0].SegmentAt(len(closed[0].Segments)-1), "log %d is closed", closed[0].ID)
		f.Steps = append(f.Steps, lint.Step{Do: say("Open logs that are still closed then."), Command: reconfigure(logIDs(closed)...)})
	}
	if len(selection.Missing) > 0 {
		f.Title += needsMore(selection.Missing)
	} else {
		f.Title += idList(selection.Unlocated) + " has no zone, and the default replication needs one"
		f.Steps = alternatives(
			way{"give each node a zone", do("Set the option `location` of {} and restart.", idList(selection.Unlocated))},
			way{"go on without these nodes", []lint.Step{{Command: remediation.DrainLogServer.Command(message.Nodes(selection.Unlocated...))}}},
		)
	}
	pass.Report(f)
}

// needsMore says what a replication lacks: "each needs 5 nodes, and there are 3".
func needsMore(missing []cluster.Shortfall) string {
	have, want := shortfalls(missing)
	if len(missing) == 1 {
		have = strconv.Itoa(missing[0].Have)
	}
	return "each needs " + want + ", and there " + wording.Agree(missing[0].Have, "is ", "are ") + have
}

func checkPartitionReplication(pass *lint.Pass) {
	table := pass.Snapshot.Partitions
	if !replicasUnsatisfiable(pass, table) {
		return
	}
	takes := pass.Snapshot.Nodes.TakesPartitions()
	candidates := pass.Snapshot.Nodes.Registered(takes)
	soon := pass.Snapshot.Nodes.Candidates(func(node *snapshots.Node) bool {
		return takes(node) || isWorker(node) && node.Worker == cluster.WorkerProvisioning
	})
	left := pass.Snapshot.Nodes.Registered(workerLeaves)
	selection := cluster.SelectReplicas(pass.Snapshot.Nodes.Candidates(takes), table.Replication)
	f := lint.Finding{
		Subject:  lint.SubjectDocument(documents.PartitionTable, ""),
		Title:    "No partition can get new copies: " + needsMore(selection.Missing),
		Observed: "workers in state active: " + wording.And(candidates),
		Expected: "workers that can hold the partition replication " + table.Replication.String(),
		Why:      "Partitions stay on their nodes, even if those are lost or being drained.",
		At:       table.ReplicationAt,
	}
	f.Observed += ifAny(selection.Unlocated, "; without the zone that the replication needs: "+idList(selection.Unlocated))
	ways := lowerReplication(pass, cluster.RoleWorker, table.Replication, candidates)
	if cluster.SelectReplicas(pass.Snapshot.Nodes.Members(idsOf(slices.Concat(candidates, left))), table.Replication).Possible() {
		ways = append([]way{{"take the workers back", []lint.Step{{Command: remediation.ReactivateWorker.Command(message.Nodes(idsOf(left)...))}}}}, ways...)
	}
	f.Steps = alternatives(ways...)
	if cluster.SelectReplicas(soon, table.Replication).Possible() {
		f.Severity = lint.Warning
		f.Observed += "; others are still provisioning and would make up for it"
	}
	pass.Report(f)
}

// replicasUnsatisfiable reports whether the workers in service cannot meet the partition replication.
func replicasUnsatisfiable(pass *lint.Pass, table *snapshots.Partitions) bool {
	return table.Replication.Copies() > 0 && workerStatesRecorded(pass) &&
		!cluster.SelectReplicas(pass.Snapshot.Nodes.Candidates(pass.Snapshot.Nodes.TakesPartitions()), table.Replication).Possible()
}

// lowerReplication are the ways to a replication that the candidates meet: one that asks for less, and, where it is about
// zones or regions, more of those.
func lowerReplication(pass *lint.Pass, role cluster.Role, replication cluster.Replication, candidates []*snapshots.Node) (ways []way) {
	server, what := "log servers", "log"
	lowered := cluster.LowerForLogs
	if role == cluster.RoleWorker {
		server, what = "workers", "partition"
		lowered = cluster.LowerForPartitions
	}
	if lower, ok := lowered(replication, pass.Snapshot.Nodes.Members(idsOf(candidates))); ok {
		when := "ask for less"
		if max(replication.Zone, replication.Region) > 1 && max(lower.Zone, lower.Region) <= 1 {
			when += ", and let copies lie together"
		}
		command := say("restatectl config set --{}-replication {}", what, replicationArgument(lower))
		if role == cluster.RoleLogServer && lower.Zone+lower.Region > 0 { // as the plan has it
			command = remediation.LowerLogReplication.Command(message.Args{Text: lower.String()})
		}
		ways = append(ways, way{when, []lint.Step{{Command: command}}})
	}
	if replication.Zone == 0 && replication.Region == 0 {
		if len(ways) == 0 {
			ways = append(ways, way{"have more " + server, do("Add {}.", server)})
		}
		return ways
	}
	return append(ways, way{"have more " + server, []lint.Step{
		{Do: say("Add {} where there are none yet: there {} in {} and {}.", server, wording.Agree(len(candidates), "is ", "are ")+wording.Count(len(candidates), "node"), domainList(candidates, cluster.ZoneScope), domainList(candidates, cluster.RegionScope))},
	}})
}

// replicationArgument is a property as an argument of a command.
func replicationArgument(replication cluster.Replication) string {
	if replication.Zone == 0 && replication.Region == 0 {
		return strconv.Itoa(replication.Copies())
	}
	return "'" + replication.String() + "'"
}

// domainList counts the zones or regions of some nodes and names them: "2 zones (eu.a and eu.b)".
func domainList(nodes []*snapshots.Node, scope cluster.Scope) string {
	var names []string
	for _, node := range nodes {
		if domain, ok := node.Location.Domain(scope); ok {
			names = append(names, domain.String())
		}
	}
	if len(names) == 0 {
		return "no " + scope.String()
	}
	names = ascending(names)
	return wording.Count(len(names), scope.String()) + " (" + wording.And(names) + ")"
}
