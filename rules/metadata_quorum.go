package rules

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "metadata-quorum",
	Severity: lint.Error,
	Category: lint.Metadata,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: health.TopicOutage},
	Reports:  faults{health.MetadataUnavailable: lint.Error, health.RemovedVoters: lint.Warning},
	Explains: []lint.Explanation{blocksReconfiguration},
	SimulateRepair: func(_ *lint.Finding, repair *sim.Repair) {
		repair.MetadataQuorum = true
	},
	Run: func(pass *lint.Pass) {
		store := pass.Health.Metadata
		if store.State != health.Unavailable {
			return
		}
		nodes := registeredNodes(pass)
		members := pass.Snapshot.Nodes.Registered((*snapshots.Node).IsMetadataMember)
		f := lint.Finding{
			Subject:  lint.DocumentSubject(documents.NodesConfig, "metadata-servers"),
			Title:    "The metadata store did not respond",
			Observed: "members: " + wording.JoinAnd(members),
			Expected: "a quorum of members that respond",
			Why:      "No cluster metadata can be changed. If a partition leader fails now, it is not replaced.",
			Pos:      lint.DocumentPos(pass.Snapshot.Nodes.Document),
			Actions:  actions.List{{Kind: actions.Inspect, Command: message.New("restatectl metadata-server list-servers")}},
		}
		if len(members) > 0 {
			f.Pos = members[0].MetadataServerStatePos
		}
		switch {
		case pass.Health.HasStoreDefect(integrity.StoreLostEncoding):
			return // the store responds, and metadata-store-unusable reports the cause
		case store.Members == 0 && pass.Snapshot.Manifest.MetadataStoreUnresponsive():
		case store.Members > 0 && store.Alive == 0:
			f.Title = "The metadata store has no quorum: no member is up"
		case store.Members > 0:
			f.Title = "The metadata store has no quorum: " + pass.Health.DescribeQuorum()
		case len(members) == 0 && len(nodes) > 0 && !pass.Snapshot.Manifest.MetadataStoreUnresponsive():
			f.Title = "No metadata server is a member of the metadata store"
			f.Pos = nodes[0].MetadataServerStatePos
			if server := findFirst(nodes, func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleMetadataServer) }); server != nil {
				f.Actions = actions.List{actions.AddMetadataMember.For(message.Nodes(server.ID))}
			}
		}
		lacking := filter(members, func(n *snapshots.Node) bool { return !n.HasRole(cluster.RoleMetadataServer) })
		if len(lacking) > 0 && !slices.ContainsFunc(nodeIDs(members), pass.Health.IsUnresponsive) {
			f.Actions = adviseRestart(lacking, "Add metadata-server to the roles of each member that lacks it, and restart those members.")
			if pass.Health.Basis == health.MetadataOnly {
				f.Actions[0].Warning = message.New("If the metadata was migrated to an external store, do not add the role: check a full capture instead.")
			}
		}
		pass.Report(f)
	},
})
