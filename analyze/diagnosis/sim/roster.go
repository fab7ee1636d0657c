package sim

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A roster holds the facts about the nodes configuration that every component needs, so that a
// simulated failure does not have to derive them again.
type roster struct {
	// logServers are the candidates for a new nodeset, and workers those for a new replica set.
	logServers, workers candidatePool
	// needsIngressRole is true if requests are known to need a node with the http-ingress role, and
	// the capture shows which nodes have it.
	needsIngressRole bool
	// unreadVoters are the nodes of which no readable evidence shows whether they vote.
	// mayHaveOtherNodes is true if an entry was not read at all, and allListed if at least the id of
	// each was.
	unreadVoters                 []cluster.NodeID
	mayHaveOtherNodes, allListed bool
}

func (e *ClusterEvidence) newRoster() *roster {
	result := &roster{
		logServers: e.newCandidatePool((*snapshots.Node).IsNodesetCandidate),
		workers:    e.newCandidatePool(e.EffectiveNodes.ReplicaCandidateFilter()),
	}
	hasIngress := slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.HasRole(cluster.RoleHTTPIngress) })
	// a query may omit the column of a role
	document := e.EffectiveNodes.Document
	showsAllRoles := document != nil && document.Kind == documents.NodesConfig &&
		!slices.ContainsFunc(e.NodeStates, func(n Node) bool { return !n.ShowsRoles() })
	showsIngressRole := hasIngress || showsAllRoles
	result.needsIngressRole = e.release.Has(cluster.IngressNeedsRole) && showsIngressRole
	_, result.allListed = e.EffectiveNodes.UnreadableIDs()
	result.mayHaveOtherNodes = !result.allListed
	areMembersListed := len(e.Capture.Observations.MetadataMembers()) > 0
	for node := range e.EffectiveNodes.All() {
		result.mayHaveOtherNodes = result.mayHaveOtherNodes || node.Unreadable
		if node.HasUnreadMemberState() && !areMembersListed {
			result.unreadVoters = append(result.unreadVoters, node.ID)
		}
	}
	return result
}

// A candidatePool holds the nodes from which Restate selects a nodeset or a replica set, with one
// list for each location.
type candidatePool [][]candidate

type candidate struct {
	cluster.Member
	index int // into ClusterEvidence.NodeStates
}

func (e *ClusterEvidence) newCandidatePool(isCandidate func(*snapshots.Node) bool) candidatePool {
	var all []candidate
	for i := range e.NodeStates {
		if node := e.NodeStates[i].Node; isCandidate(node) {
			all = append(all, candidate{e.EffectiveNodes.Member(node.ID), i})
		}
	}
	return lists.GroupBy(all, func(c candidate) cluster.Location { return c.Location })
}

// sample returns enough of the usable candidates to decide whether they can satisfy replication.
// Once a location has a node for each copy, its other nodes make no difference. usable is called
// with indexes into ClusterEvidence.NodeStates.
func (pool candidatePool) sample(replication cluster.Replication, usable func(int) bool) (members []cluster.Member) {
	enough := int(max(replication.Node, replication.Zone, replication.Region))
	members = make([]cluster.Member, 0, min(enough*len(pool), 16))
	for _, candidates := range pool {
		for i, taken := 0, 0; i < len(candidates) && taken < enough; i++ {
			if usable(candidates[i].index) {
				members = append(members, candidates[i].Member)
				taken++
			}
		}
	}
	return members
}
