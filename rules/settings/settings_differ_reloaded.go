package settings

import (
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// This file has the part of SettingsDiffer that compares a running node with its own entry in the
// nodes configuration. A node that reloads its file applies its flags and variables again, so the
// table config shows the name, the id and the roles of its next start (Restate 1.7.12 and 1.8.1).

// A harmfulEdit is a reloaded setting with which a node would not come back intact from a restart.
type harmfulEdit struct {
	node    *snapshots.Node
	setting *evidence.Setting
	// harm is a verb phrase, and expected describes the value that would undo the edit.
	harm, expected, why string
}

// checkReloadedSettings reports each harmful edit. All findings share one step, because the short
// report prints only the step of the first.
func checkReloadedSettings(pass *diagnosis.Pass) {
	edits := findHarmfulEdits(pass)
	nodes := lists.SortedUnion(lists.Map(edits, func(e harmfulEdit) cluster.NodeID { return e.node.ID }))
	keys := lists.SortedUnion(lists.Map(edits, func(e harmfulEdit) string { return e.setting.Key }))
	undo := actions.EditConfiguration.For(message.Nodes(nodes...))
	undo.Do = undo.Args.Format("Before {any} restarts, undo the edit of {} in its configuration file.", wording.JoinAnd(keys))
	undo.Verification = message.New(remedies.VerifyUndoneEdit)
	for _, edit := range edits {
		phrase := " reloaded an edit of " + edit.setting.Key + ", and " + edit.harm
		finding := lint.Finding{
			Severity:    lint.Error,
			Subject:     lint.Subject{Node: &edit.node.ID, NodeName: edit.node.Name, Part: edit.setting.Key},
			Observed:    text.Untrusted(edit.setting.Value).String(),
			Expected:    edit.expected,
			Why:         "The node applies this value at its next start. " + edit.why,
			Pos:         edit.setting.Pos(),
			Actions:     actions.List{undo},
			Unstartable: []cluster.NodeID{edit.node.ID},
		}
		if listed := edit.setting.StringList(); listed != nil {
			finding.Observed = text.Untrusted(strings.Join(listed, ",")).String()
		} else {
			finding.Observed, finding.ShowObserved = finding.Observed+" instead of "+edit.expected, true
		}
		pass.ReportAs(lint.Predicate{One: "has" + phrase, Many: "have" + phrase}, finding)
	}
}

func findHarmfulEdits(pass *diagnosis.Pass) (edits []harmfulEdit) {
	if pass.Capture.Live == nil || integrity.ClusterMismatch(pass.Capture) != nil {
		return nil // the ids of another cluster would be compared
	}
	nodes := inspect.RegisteredNodes(pass)
	// A file without node-name needs no check: a node rejects it if its host name leads to other data.
	names, ids := reloadedSettings(pass, "node-name"), reloadedSettings(pass, "force-node-id")
	roles := reloadedSettings(pass, "roles")
	lost := neededRolesLost(pass, nodes, roles)
	for _, node := range nodes {
		entry := entryAtNextStart(nodes, node, names[node.ID])
		if entry == nil {
			edits = append(edits, harmfulEdit{node, names[node.ID], "would restart without the old data", node.Name.String(),
				"The name selects both the data directory and the node's entry in the cluster."})
			entry = node // once that edit is undone
		}
		if id, own := ids[node.ID], strconv.Itoa(int(entry.ID)); id != nil && !id.HasValue(own) {
			edits = append(edits, harmfulEdit{node, id, "would fail to restart", own,
				"A node exits on startup if its name is registered with another id."})
		}
		if len(lost[node.ID]) > 0 {
			list := wording.JoinAnd(lost[node.ID])
			edits = append(edits, harmfulEdit{node, roles[node.ID],
				"would restart without " + list + ", which the cluster still needs", "a list with " + list,
				"Restate does not drain a role that a node drops, so ask `restate-lint removable --role` first."})
		}
	}
	return edits
}

// reloadedSettings returns the setting key of each node that has set it, unless its value is withheld.
func reloadedSettings(pass *diagnosis.Pass, key string) map[cluster.NodeID]*evidence.Setting {
	byNode := make(map[cluster.NodeID]*evidence.Setting)
	for _, setting := range pass.Capture.Live.SettingsOf(key) {
		if !setting.HasValue("null") && !setting.HasValue(serverconfig.Redacted) {
			byNode[setting.Node] = setting
		}
	}
	return byNode
}

// entryAtNextStart returns the entry of the nodes configuration under which a running node would restart,
// given its reloaded node-name, or nil if it would start without its data. An unset or unchanged name
// gives its current entry. A renamed node that gets its first name back, as remedies.RestoreNameAction
// advises, gets its older entry at the same address.
func entryAtNextStart(nodes []*snapshots.Node, node *snapshots.Node, name *evidence.Setting) *snapshots.Node {
	// The capture script cuts a value at these characters, because they may delimit a secret.
	isComparable := node.Name != "" && !strings.ContainsAny(string(node.Name), "@?")
	if name == nil || !isComparable || name.HasValue(string(node.Name)) {
		return node
	}
	return lists.FindFirst(nodes, func(first *snapshots.Node) bool {
		return first.ID < node.ID && first.Address == node.Address && name.HasValue(string(first.Name))
	})
}

// neededRolesLost returns, for each of nodes, the roles that its reloaded setting in roles lacks, although
// the cluster depends on them. Each condition is also a blocker of `removable --role`, so no role is
// reported once that command has allowed the node to drop it.
func neededRolesLost(
	pass *diagnosis.Pass, nodes []*snapshots.Node, roles map[cluster.NodeID]*evidence.Setting,
) map[cluster.NodeID][]cluster.Role {
	dropping := func(role cluster.Role) []*snapshots.Node {
		return lists.Filter(nodes, func(node *snapshots.Node) bool {
			if roles[node.ID] == nil || !node.HasRole(role) {
				return false
			}
			listed := roles[node.ID].StringList()
			return (listed != nil || roles[node.ID].HasValue("[]")) && !slices.Contains(listed, string(role))
		})
	}
	lost := make(map[cluster.NodeID][]cluster.Role)
	servers := dropping(cluster.RoleMetadataServer)
	for _, node := range servers {
		// a migration to an external store ends by dropping the role
		if (node.IsMetadataMember() || strandsClient(pass.Health, node, servers)) && !pass.Health.Evidence().MigratingMetadata {
			lost[node.ID] = append(lost[node.ID], cluster.RoleMetadataServer)
		}
	}
	logServers, workers := dropping(cluster.RoleLogServer), dropping(cluster.RoleWorker)
	if len(logServers)+len(workers) == 0 {
		return lost
	}
	index := references.To(pass.Pass, slices.Concat(logServers, workers))
	pass.Require(index.IsComplete(), documents.BifrostConfig)
	for _, node := range logServers {
		if node.IsNodesetCandidate() || node.StorageState.IsDraining() && len(index.Lookup(node.ID).Nodesets) > 0 {
			lost[node.ID] = append(lost[node.ID], cluster.RoleLogServer)
		}
	}
	// Restate moves the replicas off a node without the role, if the other workers can take them.
	_, shortage := remedies.RemovalShortages(pass.Health, snapshots.NodeIDs(workers)...)
	immovable := pass.Health.Evidence().Durability.PartitionsWhere(func(p *durability.Partition) bool {
		epoch := pass.Snapshot.Epoch(p.ID)
		return epoch != nil && epoch.PlacementFreeze != nil || len(index.LocalSegments) > 0 || p.CanRebuild() == sim.No
	})
	for _, node := range workers {
		refs := index.Lookup(node.ID)
		isDrained := node.WorkerState.IsLeaving() && len(refs.CurrentReplicaOf) == 0
		if shortage != nil && !isDrained || len(refs.FrozenLeaderOf) > 0 || lists.Overlap(refs.CurrentReplicaOf, immovable) {
			lost[node.ID] = append(lost[node.ID], cluster.RoleWorker)
		}
	}
	return lost
}

// strandsClient reports whether another node lists server, and could not start at all once server and
// the others of demoted run without the metadata-server role.
func strandsClient(status *health.Status, server *snapshots.Node, demoted []*snapshots.Node) bool {
	change := health.ServerChange{Demoted: snapshots.NodeIDs(demoted)}
	for id, list := range status.Evidence().MetadataAddresses() {
		if id != server.ID && slices.Contains(list.Servers, server.ID) && status.JudgeList(id, list, change).Outlook == health.StartMustFail {
			return true
		}
	}
	return false
}
