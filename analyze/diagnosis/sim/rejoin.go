package sim

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// WithVoters returns the scenarios in which the nodes ids are members of the metadata store too. It
// ignores ids that are not registered.
func (ss Scenarios) WithVoters(ids ...cluster.NodeID) Scenarios {
	return lists.Map(ss, func(s *Scenario) *Scenario {
		evidence := *s.evidence
		next := *s
		next.evidence = &evidence
		next.voting = slices.Clone(s.voting)
		for _, id := range ids {
			if i := evidence.nodeIndex(id); i >= 0 {
				next.voting[i] = true
				evidence.voters.members = lists.SortedUnion(evidence.voters.members, []cluster.NodeID{id})
			}
		}
		return next.without() // recomputes the components
	})
}

// WithWideNodesets returns the scenarios in which the open segments of logs have every read-write
// log server as a member. Restate may select fewer servers in a large cluster, so the result is
// suitable only for simulating the failure of one node.
func (ss Scenarios) WithWideNodesets(logs ...cluster.LogID) Scenarios {
	return lists.Map(ss, func(s *Scenario) *Scenario {
		evidence := *s.evidence
		evidence.logs = s.evidence.logs.Clone()
		candidates := evidence.EffectiveNodes.Registered((*snapshots.Node).IsNodesetCandidate)
		servers := lists.Map(candidates, func(node *snapshots.Node) cluster.NodeID { return node.ID })
		for _, id := range logs {
			if state := evidence.logState(id); state.tail().Placement != nil {
				evidence.logs.Set(id, state.withMembers(servers))
			}
		}
		next := *s
		next.evidence = &evidence
		return next.without() // recomputes the components
	})
}

// withMembers returns a copy of l whose open segment, which must be replicated, also has the
// members ids.
func (l logState) withMembers(ids []cluster.NodeID) *logState {
	placement := *l.tail().Placement
	placement.Nodeset = lists.SortedUnion(placement.Nodeset, ids)
	chain := *l.Log
	chain.Segments = slices.Clone(chain.Segments)
	chain.Tail().Placement = &placement
	l.Log = &chain
	return &l
}
