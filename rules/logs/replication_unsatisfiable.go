package logs

import (
	"fmt"
	"slices"
	"strconv"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// ReplicationUnsatisfiable reports that the configured replication needs more nodes or zones than
// the cluster has.
var ReplicationUnsatisfiable = &lint.Rule{
	ID:       lint.RuleReplicationUnsatisfiable,
	Severity: lint.Error,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicFault},
	Explains: []lint.Explanation{
		explains.BlocksReconfiguration, lint.Explain(lint.SameDocument, lint.RuleReplicationDrift),
	},
	SimulateRepair: func(finding *lint.Finding, repair *lint.Repair) {
		if finding.Subject.Document == string(documents.BifrostConfig) {
			repair.LogReplication = true
		} else {
			repair.PartitionReplication = true
		}
	},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.TooFewLogServers:   checkLogReplication,
			health.ReplicationTooHigh: checkLogReplication,
		},
		Run: checkReplicationUnsatisfiable,
	},
}

func checkReplicationUnsatisfiable(pass *diagnosis.Pass) {
	inspect.RequireDefaults(pass, documents.BifrostConfig, documents.PartitionTable)
	unread, _ := pass.Snapshot.Nodes.UnreadableIDs() // an unreadable node may be a candidate, in any zone
	if mayBeWrongCluster(pass) || !pass.Require(len(unread) == 0, documents.NodesConfig) {
		return
	}
	if pass.Require(pass.Snapshot.Logs != nil, documents.BifrostConfig) {
		checkNodesetRejection(pass)
	}
	if pass.Require(pass.Snapshot.Partitions != nil, documents.PartitionTable) {
		checkPartitionReplication(pass)
	}
}

// mayBeWrongCluster reports whether the report's headline warns that the only node may have
// provisioned a cluster of its own. The rule then reports nothing. The headline already states that
// nodes are missing, and advice to lower the replication would put that wrong cluster into service.
func mayBeWrongCluster(pass *diagnosis.Pass) bool {
	suspicion := pass.Health.Find(health.SelfProvisioned)
	return suspicion.IsInHeadline()
}

// isLogReplicationUnsatisfiable reports whether the writable log servers cannot satisfy the default
// log replication. The log metadata must be present.
func isLogReplicationUnsatisfiable(pass *diagnosis.Pass) bool {
	replication := inspect.DefaultReplication(pass)
	return replication.Copies() > 0 && !inspect.SelectNodeset(pass, replication).Possible()
}

// checkLogReplication reports that the log servers cannot satisfy the default log replication, even
// if all nodes are up.
func checkLogReplication(pass *diagnosis.Pass, _ *health.Condition) {
	if !isLogReplicationUnsatisfiable(pass) || mayBeWrongCluster(pass) {
		return
	}
	logs := pass.Snapshot.Logs
	replication := inspect.DefaultReplication(pass)
	selection := inspect.SelectNodeset(pass, replication)
	candidates := inspect.NodesetCandidates(pass)
	finding := lint.Finding{
		Subject:  lint.DocumentSubject(documents.BifrostConfig, ""),
		Title:    "No log can get a new segment: ",
		Observed: "log servers in state read-write: " + wording.JoinAnd(candidates),
		Expected: "log servers that can satisfy the default replication " + replication.String(),
		Why: "Restate accepted this replication, " +
			"but will eventually seal every log and be unable to open a new segment.",
		Pos:     logs.DefaultProvider.Pos,
		Actions: logServerShortageActions(pass, replication, candidates),
	}
	withProvisioning := pass.Snapshot.Nodes.Candidates(func(node *snapshots.Node) bool {
		isProvisioning := node.HasRole(cluster.RoleLogServer) && node.StorageState.IsProvisioning()
		return node.IsNodesetCandidate() || isProvisioning
	})
	if cluster.SelectNodeset(withProvisioning, replication, 0).Possible() {
		finding.Severity = lint.Warning
		finding.Observed += "; enough once the provisioning nodes are ready"
	}
	// Use the effective metadata, because the stored logs may not show the seals yet.
	sealed := inspect.FilterLogs(pass.Snapshot.EffectiveMetadata().Logs, func(log *snapshots.Log) bool {
		return log.Tail() != nil && log.Tail().Kind == snapshots.SealMarker
	})
	if len(sealed) > 0 {
		finding.Why = "Restate accepted this replication, then sealed the logs and could not open new segments."
		finding.AddEvidence(sealed[0].SegmentPos(len(sealed[0].Segments)-1), "log %d is sealed", sealed[0].ID)
	}
	if len(selection.Shortfalls) > 0 {
		finding.Title += "the configured log replication " +
			formatShortage(selection.Shortfalls, "is eligible", "are eligible")
	} else {
		finding.Title += "the default replication needs zones, but there is no zone for " +
			phrases.NodeIDs(selection.Unlocated)
		finding.Actions = missingZoneActions(pass, candidates, selection.Unlocated)
	}
	pass.Report(finding)
}

// logServerShortageActions returns the remediation if the candidates are too few for
// replication.
func logServerShortageActions(
	pass *diagnosis.Pass, replication cluster.Replication, candidates []*snapshots.Node,
) actions.List {
	if servers := remedies.ReadOnlyServersNeeded(pass.Health); len(servers) > 0 {
		return actions.RestoreWritable.UnlessEmpty(message.Nodes(servers...))
	}
	members := pass.Snapshot.Nodes.Members(snapshots.NodeIDs(candidates))
	if lower, ok := cluster.LowerForLogs(replication, members); ok {
		return actions.List{actions.LowerLogReplication.For(message.Args{Replication: lower})}
	}
	return actions.List{{Kind: actions.AddLogServer}}
}

// missingZoneActions returns the remediation for the log servers with the given ids, which are
// among the nodeset candidates but have no zone. It advises draining them if the other candidates
// satisfy the default replication, and otherwise setting their location.
func missingZoneActions(pass *diagnosis.Pass, candidates []*snapshots.Node, ids []cluster.NodeID) actions.List {
	unlocated := lists.Filter(candidates, func(n *snapshots.Node) bool { return slices.Contains(ids, n.ID) })
	located := pass.Snapshot.Nodes.Candidates(func(n *snapshots.Node) bool {
		return n.IsNodesetCandidate() && !slices.Contains(unlocated, n)
	})
	if cluster.SelectNodeset(located, inspect.DefaultReplication(pass), 0).Possible() {
		return actions.DrainUnlocatedServers.UnlessEmpty(message.Nodes(ids...))
	}
	return advice.NewRestart(unlocated,
		"Set `location` in the configuration of {}, and restart each changed node.", ids)
}

// checkNodesetRejection reports a default replication for which Restate can select a nodeset that
// it then rejects.
func checkNodesetRejection(pass *diagnosis.Pass) {
	provider := pass.Snapshot.Logs.ReplicatedProvider()
	servers := pass.Snapshot.Nodes.Candidates((*snapshots.Node).IsNodesetCandidate)
	if !cluster.SelectNodeset(servers, provider.Replication, int(provider.TargetNodesetSize)).MayBeRejected {
		return
	}
	reliable, isPossible := cluster.LowerForLogs(provider.Replication, servers)
	if !isPossible { // a log server has no zone
		reliable = cluster.Replication{Node: uint8(provider.Replication.Copies()), Region: provider.Replication.Region}
	}
	finding := lint.Finding{
		Severity: lint.Warning,
		Subject:  lint.DocumentSubject(documents.BifrostConfig, ""),
		Title: fmt.Sprintf("With the log replication %v, Restate can select a nodeset in too few zones, and reject it",
			provider.Replication),
		Observed: "log servers in " + formatDomains(inspect.NodesetCandidates(pass), cluster.ZoneScope),
		Expected: "a replication that every selected nodeset satisfies",
		Why: "Restate spreads a nodeset over the regions only, and tries once. " +
			"A log whose nodeset it rejects stays sealed.",
		Pos:     provider.Pos,
		Actions: actions.List{actions.LowerLogReplication.For(message.Args{Replication: reliable})},
	}
	isUnavailable := func(id cluster.LogID) bool { return pass.Health.Logs.State(id) == health.Unavailable }
	if slices.ContainsFunc(pass.Health.SealedLogs, isUnavailable) {
		finding.Severity = lint.Error
	}
	pass.Report(finding)
}

// formatShortage returns a phrase such as "needs 5 nodes, but only 3 are eligible". The arguments
// singular and plural are the two forms of its last words, such as "are eligible". missing must not
// be empty.
func formatShortage(missing []cluster.Shortfall, singular, plural string) string {
	have, want := phrases.Shortfalls(missing)
	if len(missing) == 1 {
		have = strconv.Itoa(missing[0].Have)
	}
	return "needs " + want + ", but only " + have + " " + wording.Plural(missing[0].Have, singular, plural)
}

func checkPartitionReplication(pass *diagnosis.Pass) {
	table := pass.Snapshot.Partitions
	if !inspect.IsPartitionReplicationUnsatisfiable(pass, table) {
		return
	}
	isCandidate := pass.Snapshot.Nodes.ReplicaCandidateFilter()
	candidates := pass.Snapshot.Nodes.Registered(isCandidate)
	withProvisioning := pass.Snapshot.Nodes.Candidates(func(node *snapshots.Node) bool {
		isProvisioning := inspect.IsWorker(node) && node.WorkerState.IsProvisioning()
		return isCandidate(node) || isProvisioning
	})
	selection := cluster.SelectReplicas(pass.Snapshot.Nodes.Candidates(isCandidate), table.Replication)
	shortage := formatShortage(selection.Shortfalls, "has an active worker", "have an active worker")
	finding := lint.Finding{
		Subject:  lint.DocumentSubject(documents.PartitionTable, ""),
		Title:    "No partition can get new replicas: the configured partition replication " + shortage,
		Observed: "workers in state active: " + wording.JoinAnd(candidates),
		Expected: "workers that can satisfy the partition replication " + table.Replication.String(),
		Why:      "Partitions stay on their current nodes, even if those nodes are lost or being drained.",
		Pos:      table.ReplicationPos,
		Actions:  remedies.WorkerShortageActions(pass.Snapshot.Nodes, table.Replication),
	}
	if pass.Snapshot.Logs != nil && isLogReplicationUnsatisfiable(pass) { // the report joins both titles
		finding.Title = "Independently of the logs, " + wording.Uncapitalize(finding.Title)
	}
	finding.Observed += phrases.IfAny(selection.Unlocated,
		"; without the zone that the replication needs: "+phrases.NodeIDs(selection.Unlocated))
	if cluster.SelectReplicas(withProvisioning, table.Replication).Possible() {
		finding.Severity = lint.Warning
		finding.Observed += "; enough once the provisioning nodes are ready"
	}
	pass.Report(finding)
}

// formatDomains counts and names the zones or regions of the nodes, as in "2 zones (eu.a and
// eu.b)". At least one node must have a location at that scope.
func formatDomains(nodes []*snapshots.Node, scope cluster.Scope) string {
	var names []string
	for _, node := range nodes {
		if domain, ok := node.Location.Domain(scope); ok {
			names = append(names, domain.String())
		}
	}
	names = lists.SortedUnion(names)
	return wording.Count(len(names), scope.String()) + " (" + wording.JoinAnd(names) + ")"
}
