package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/health"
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
	ID:       "metadata-quorum",
	Severity: lint.Error,
	Category: lint.Metadata,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Outage: true},
	Explains: []lint.Explanation{blocksReconfiguration},
	SimulateRepair: func(_ *lint.Finding, repair *sim.Repair) {
		repair.Majority = true
	},
	Run: func(pass *lint.Pass) {
		now := pass.Condition.Metadata
		if now.State != health.Stopped {
			return
		}
		nodes := registeredNodes(pass)
		members := pass.Snapshot.Nodes.Registered((*snapshots.Node).IsMetadataMember)
		f := lint.Finding{
			Subject:  lint.SubjectDocument(documents.NodesConfig, "metadata-servers"),
			Title:    "The metadata store did not answer",
			Observed: "members: " + wording.And(members),
			Expected: "a majority of members that answer",
			Why:      "Nothing in the cluster can be changed. If a leader fails now, nobody replaces it.",
			At:       lint.WholeDocument(pass.Snapshot.Nodes.Document),
			Steps:    []lint.Step{{Command: say("restatectl metadata-server list-servers")}},
		}
		if len(members) > 0 {
			f.At = members[0].MetadataAt
		}
		back := those(members, func(n *snapshots.Node) bool { return pass.Condition.IsUnresponsive(n.ID) })
		switch {
		case now.Members == 0 && pass.Snapshot.Manifest.MetadataStoreUnresponsive():
			f.Steps = do("Start the metadata store, or repair the way to it.")
		case now.Members > 0 && now.Alive == 0:
			f.Title = "No metadata server is alive"
		case now.Members > 0:
			f.Title = fmt.Sprintf("Only %d of %s %s alive, and %d are needed", now.Alive, wording.Count(now.Members, "metadata server"), wording.Agree(now.Alive, "is", "are"), now.Quorum)
		case len(members) == 0 && len(nodes) > 0 && !pass.Snapshot.Manifest.MetadataStoreUnresponsive():
			f.Title = "No metadata server is a member of the metadata store"
			f.At = nodes[0].MetadataAt
			if server := find(nodes, func(n *snapshots.Node) bool { return n.Has(cluster.RoleMetadataServer) }); server != nil {
				f.Steps = stepsFor(pass, remediation.AddMetadataMember, message.Nodes(server.ID))
			}
		}
		if len(back) > 0 {
			f.Steps = startAgain(pass, idsOf(back))
		} else if slices.ContainsFunc(members, func(n *snapshots.Node) bool { return !n.Has(cluster.RoleMetadataServer) }) {
			f.Steps = do("Add metadata-server to the roles of the members and restart them.")
		}
		pass.Report(f)
	},
})
