package inspect

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// RegisteredNodes returns all registered nodes, which excludes removed ones.
func RegisteredNodes(pass *diagnosis.Pass) []*snapshots.Node {
	return pass.Snapshot.Nodes.Registered(func(*snapshots.Node) bool { return true })
}

// IsWorker reports whether node has the worker role, whatever its worker state.
func IsWorker(node *snapshots.Node) bool { return node.HasRole(cluster.RoleWorker) }

// DefaultReplication returns the replication property for new segments. It is zero if the default
// provider is unknown or is not the replicated one.
func DefaultReplication(pass *diagnosis.Pass) cluster.Replication {
	return pass.Snapshot.Logs.ReplicatedProvider().Replication
}

// NodesetCandidates returns the log servers that Restate can select for new nodesets.
func NodesetCandidates(pass *diagnosis.Pass) []*snapshots.Node {
	return pass.Snapshot.Nodes.Registered((*snapshots.Node).IsNodesetCandidate)
}

// SelectNodeset simulates Restate's nodeset selection for a new segment with the given replication
// property.
func SelectNodeset(pass *diagnosis.Pass, replication cluster.Replication) cluster.Selection {
	return cluster.SelectNodeset(pass.Snapshot.Nodes.Candidates((*snapshots.Node).IsNodesetCandidate), replication, 0)
}

// EffectiveRelease returns the release that rules check against: the target of a planned upgrade,
// or else the running release.
func EffectiveRelease(pass *diagnosis.Pass) cluster.ReleaseRange {
	if !pass.Target().IsZero() {
		return cluster.Exactly(pass.Target())
	}
	return pass.Snapshot.Release()
}

// HasWorkerStates reports whether the cluster records worker states, which Restate does from 1.4
// on.
func HasWorkerStates(pass *diagnosis.Pass) bool {
	return slices.ContainsFunc(RegisteredNodes(pass), func(node *snapshots.Node) bool {
		return IsWorker(node) && !node.WorkerState.IsProvisioning()
	})
}

// EffectOfMissingRole returns a sentence about a cluster in which no node has role, which is one of
// cluster.NeededRoles.
func EffectOfMissingRole(role cluster.Role) string { return effectsOfMissingRoles[role] }

var effectsOfMissingRoles = map[cluster.Role]string{
	cluster.RoleAdmin:       "No cluster controller runs, so failed leaders and replicas are not replaced.",
	cluster.RoleHTTPIngress: "Since Restate 1.5, only nodes with this role accept requests.",
	cluster.RoleWorker:      "No requests are processed.",
	cluster.RoleLogServer:   "No log can get a new segment.",
}

// RequireDefaults marks the rule as undecided unless the given documents show the cluster's
// defaults. kinds may include the log metadata and the partition table. The rule is undecided if
// one of them is not understood, or was captured only as a SQL table, because no SQL table contains
// the default provider or the configured replication.
func RequireDefaults(pass *diagnosis.Pass, kinds ...documents.Kind) {
	pass.RequireUnderstood(kinds...)
	if slices.ContainsFunc(kinds, pass.Snapshot.IsFromCache) {
		pass.MarkUndecided("the SQL tables do not show the configured replication")
	}
}

// Endpoint parses the advertised address of node. If that fails, it marks the rule as undecided.
func Endpoint(pass *diagnosis.Pass, node *snapshots.Node) (cluster.Endpoint, bool) {
	endpoint, ok := cluster.ParseEndpoint(node.Address)
	if !ok {
		pass.MarkUndecided("the address of " + node.String() + " is not understood")
	}
	return endpoint, ok
}
