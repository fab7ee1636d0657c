package rules

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "ghost-node",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Explains: []lint.Explanation{explainsDeadNode},
	Run: func(pass *lint.Pass) {
		nodes := registeredNodes(pass)
		left := leftOver(pass, nodes)
		for _, node := range nodes {
			switch why := left[node.ID]; {
			case why != "":
				pass.Report(lint.Finding{
					Subject:      subjectNode(node),
					Phrase:       "seems to be left over: nothing uses it",
					PluralPhrase: "seem to be left over: nothing uses them",
					Observed:     "it " + why,
					Expected:     "a node that is in use, or none",
					Why:          "Restate still picks it for logs and partitions. If it does not run, nobody answers there.",
					At:           node.At,
					Steps:        []lint.Step{{Do: say("See whether it runs."), Command: say("restatectl status")}, {Do: say("If it does not, remove it."), Command: remediation.RemoveNodes.Command(message.Nodes(node.ID))}},
				})
			case containerName(node.Name):
				pass.Report(lint.Finding{
					Subject:  subjectNode(node),
					Title:    fmt.Sprintf("%v is named after its container, %s", node.ID, node.Name),
					Observed: fmt.Sprintf("name %q", node.Name),
					Expected: "a name that survives the container",
					Why:      "If the container is replaced, it registers as a new node, and this one is left behind.",
					At:       node.NameAt,
					Steps:    do("Set node-name = {} in the configuration of {}.", node.Name.Literal(), node.ID),
				})
			}
		}
	},
})

// leftOver says by what some nodes look as if nobody started them any more. Nothing uses them.
func leftOver(pass *lint.Pass, nodes []*snapshots.Node) map[cluster.NodeID]string {
	if !pass.Has(documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata) {
		return nil
	}
	if slices.ContainsFunc(pass.Snapshot.Epochs, func(epoch *snapshots.Epoch) bool { return epoch.Current == nil || epoch.Current.Version == 0 }) {
		return nil // Restate up to 1.3 does not say where partitions run
	}
	left := leftBehind(nodes)
	for _, node := range nodes {
		if pass.Condition.IsUnresponsive(node.ID) {
			left[node.ID] = "does not run"
		}
	}
	index := referencesTo(pass, those(nodes, func(node *snapshots.Node) bool { return left[node.ID] != "" }))
	maps.DeleteFunc(left, func(id cluster.NodeID, _ string) bool {
		return index.Of(id).Used() || !inService(pass.Snapshot.Nodes.Get(id)) || !pass.IsComplete(documents.BifrostConfig)
	})
	return left
}

// inService is true for a log server or worker that nobody is taking out, and that keeps no metadata.
func inService(node *snapshots.Node) bool {
	leaving := workerLeaves(node) || node.Storage != cluster.StorageReadWrite && node.Storage != cluster.StorageProvisioning
	return (node.Has(cluster.RoleLogServer) || isWorker(node)) && !leaving && !node.IsMetadataMember()
}

// leftBehind says by what nodes look as if their processes had not been started for long. Nodes are in the order in which
// they registered.
func leftBehind(nodes []*snapshots.Node) map[cluster.NodeID]string {
	left := make(map[cluster.NodeID]string)
	fewest := uint32(math.MaxUint32) // starts of a node that registered later
	for i := len(nodes) - 1; i >= 0; i-- {
		starts := nodes[i].Generation.Generation
		if starts == 0 { // not known
			continue
		}
		if i < len(nodes)-1 && starts < fewest {
			left[nodes[i].ID] = fmt.Sprintf("was started %s, less often than all nodes that joined after it", wording.Count(int(starts), "time"))
		}
		fewest = min(fewest, starts)
	}
	byRelease := slices.SortedFunc(slices.Values(nodes), func(a, b *snapshots.Node) int { return a.Release.Compare(b.Release) })
	if len(nodes) > 1 && !byRelease[0].Release.IsZero() && byRelease[0].Release.Compare(byRelease[1].Release) < 0 {
		left[byRelease[0].ID] = fmt.Sprintf("runs %v, which is older than all others", byRelease[0].Release)
	}
	return left
}

// containerName reports whether a name is one that Docker makes: 12 digits to base 16.
func containerName(name text.Untrusted) bool {
	return len(name) == 12 && strings.Trim(string(name), "0123456789abcdef") == ""
}
