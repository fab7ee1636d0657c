package rules

import (
	"fmt"
	"slices"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "metadata-quorum",
	Severity: Error,
	Category: Metadata,
	Needs:    []snapshots.Kind{snapshots.NodesConfig},
	Run: func(pass *Pass) {
		now := pass.Condition.Metadata
		if now.State != condition.Stopped {
			return
		}
		nodes := pass.nodes()
		members := pass.Snapshot.Nodes.Registered((*snapshots.Node).IsMetadataMember)
		f := Finding{
			Subject:  subjectDocument(snapshots.NodesConfig, "metadata-servers"),
			Title:    "The metadata store did not answer",
			Observed: "members: " + wording.And(members),
			Expected: "a majority of members that answer",
			Why:      "Nothing in the cluster can be changed. If a leader fails now, nobody replaces it.",
			At:       wholeDocument(pass.Snapshot.Nodes.Document),
			Steps:    []Step{{Command: say("restatectl metadata-server list-servers")}},
		}
		if len(members) > 0 {
			f.At = members[0].MetadataAt
		}
		back := those(members, func(n *snapshots.Node) bool { return pass.Condition.IsSilent(n.ID) })
		switch {
		case now.Members == 0 && pass.Snapshot.Manifest.StoreSilent():
			f.Steps = do("Start the metadata store, or repair the way to it.")
		case now.Members > 0 && now.Alive == 0:
			f.Title = "No metadata server is alive"
		case now.Members > 0:
			f.Title = fmt.Sprintf("Only %d of %s %s alive, and %d are needed", now.Alive, wording.Count(now.Members, "metadata server"), wording.Agree(now.Alive, "is", "are"), now.Needed)
		case len(members) == 0 && len(nodes) > 0 && !pass.Snapshot.Manifest.StoreSilent():
			f.Title = "No metadata server is a member of the metadata store"
			f.At = nodes[0].MetadataAt
			if server := find(nodes, func(n *snapshots.Node) bool { return n.Has(cluster.RoleMetadataServer) }); server != nil {
				f.Steps = pass.steps(condition.ReplaceMember, condition.Nodes(server.ID))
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
