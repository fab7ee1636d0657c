package rules

import (
	"fmt"
	"net/url"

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
	ID:       "node-name-conflict",
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Explains: []lint.Explanation{explainsDeadNode},
	Run: func(pass *lint.Pass) {
		nodes := pass.Snapshot.Nodes
		owners := make(map[text.Untrusted][]*snapshots.Node)
		for _, node := range registeredNodes(pass) {
			owners[node.Name] = append(owners[node.Name], node)
		}
		if len(nodes.NameLookup) == 0 && len(owners) > 0 {
			pass.Report(lint.Finding{
				Subject:  lint.DocumentSubject(documents.NodesConfig, "name_lookup"),
				Title:    "No node name leads to a node",
				Observed: "name_lookup is empty, without " + wording.Count(len(owners), "name"),
				Expected: "the names of all registered nodes",
				Why:      "Every node registers as a new one when it starts again.",
				Pos:      lint.DocumentPos(nodes.Document),
				Steps:    []lint.Step{recaptureNodesStep, metadataRepairStep(remediation.RiskRestart, "Do not restart any node")},
			})
		}
		lookupByName := make(map[text.Untrusted]*snapshots.NameLookup, len(nodes.NameLookup))
		for i := range nodes.NameLookup {
			entry := &nodes.NameLookup[i]
			lookupByName[entry.Name] = entry
			if len(owners[entry.Name]) > 0 {
				continue
			}
			pass.Report(lint.Finding{
				Subject:  lint.DocumentSubject(documents.NodesConfig, "name-"+url.PathEscape(string(entry.Name))),
				Title:    fmt.Sprintf("The name %q leads to %v, but no node has this name", entry.Name, entry.Node),
				Observed: fmt.Sprintf("%v is %v", entry.Node, nodes.Class(entry.Node)),
				Expected: "names of registered nodes only",
				Why:      fmt.Sprintf("If a node of this name starts, it finds the entry of %v.", entry.Node),
				Pos:      entry.Pos,
				Related:  relatedNode(pass, entry.Node),
				Steps:    []lint.Step{recaptureNodesStep, metadataRepairStep("", fmt.Sprintf("Do not start a node called %q", entry.Name))},
			})
		}
		for _, node := range nodes.Registered(func(node *snapshots.Node) bool { return node.Name != "" && node == owners[node.Name][0] }) {
			switch entry := lookupByName[node.Name]; {
			case len(owners[node.Name]) > 1:
				pass.Report(duplicateNameFinding(owners[node.Name]))
			case len(lookupByName) > 0 && (entry == nil || entry.Node != node.ID):
				pass.Report(wrongNameLookupFinding(pass, node, entry))
			}
		}
	},
})

func duplicateNameFinding(nodes []*snapshots.Node) lint.Finding {
	f := lint.Finding{
		Subject:  nodeSubject(nodes[0]),
		Title:    fmt.Sprintf("%s have the same name, %q", wording.JoinAnd(nodeIDs(nodes)), nodes[0].Name),
		Observed: wording.Count(len(nodes), "node") + " of one name",
		Expected: "a name of its own for every node",
		Why:      "A node finds its entry by its name, so only one of them can run.",
		Pos:      nodes[0].NamePos,
		Steps: []lint.Step{{Do: message.New("See which of them runs."), Command: message.New("restatectl status")},
			{Do: message.New("Give every machine its own node-name.")}},
	}
	for _, other := range truncateList(nodes)[1:] {
		f.AddRelated(other.NamePos, "%v has the same name", other.ID)
	}
	return f
}

// wrongNameLookupFinding returns the finding for a node whose name resolves to another node in
// name_lookup. entry is nil if the name is not in name_lookup at all.
func wrongNameLookupFinding(pass *lint.Pass, node *snapshots.Node, entry *snapshots.NameLookup) lint.Finding {
	f := lint.Finding{
		Subject:  nodeSubject(node),
		Title:    fmt.Sprintf("The name %q does not lead to %v", node.Name, node.ID),
		Observed: "no entry in name_lookup",
		Expected: fmt.Sprintf("%q leads to %v", node.Name, node.ID),
		Why:      fmt.Sprintf("%v registers as a new node when it starts again, and this entry stays behind.", node.ID),
		Pos:      node.NamePos,
		Steps:    []lint.Step{recaptureNodesStep, metadataRepairStep(remediation.RiskRestart, "Do not restart "+node.String())},
	}
	if entry != nil {
		f.Title = fmt.Sprintf("The name %q leads to %v instead of %v", node.Name, entry.Node, node.ID)
		f.Observed = fmt.Sprintf("%q leads to %v", node.Name, entry.Node)
		f.Why = fmt.Sprintf("%v does not start again: it finds the entry of another node.", node.ID)
		f.Pos = entry.Pos
		f.AddRelated(node.NamePos, "%v has this name", node.ID)
		if pass.Snapshot.Nodes.Class(entry.Node) != cluster.Active {
			f.Related = append(f.Related, relatedNode(pass, entry.Node)...)
		}
	}
	return f
}
