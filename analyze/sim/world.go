package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Scenario is one cluster that agrees with the evidence. In it, everything is known about who runs and who reaches whom.
type Scenario struct {
	evidence    *Evidence
	runs, votes []bool
	// reachable says whether one node can connect to another; nil where all can.
	reachable [][]bool
	// gossipOnly says whether two nodes take each other for alive though neither can connect to the other: small messages pass.
	gossipOnly [][]bool
	sides      []component
	// unmodified is true if no node and no leader was changed: what nodes said of their partitions holds.
	unmodified           bool
	metadataUnresponsive bool // the metadata store did not answer, though enough of its members run
	inferredVoters       int  // members of the metadata store that must live, since it answered, and that the nodes take for dead
	// failoverRace is true if several nodes stopped at once. The cluster controller notices one after the other, and may give partitions new replicas while it takes
	// enough workers for alive. Measured with Restate 1.8.1: two trials of one cluster stopped different partitions.
	failoverRace bool
	repair       Repair
}

// A component is a set of nodes that take each other for alive, be it through others. Without a cut there is one.
type component struct {
	in       []bool
	votes    int         // for one member of the metadata store
	majority Tristate    // they can change metadata
	elects   bool        // some node chooses leaders and replicas
	serves   bool        // some node accepts requests
	places   Tristate    // a new log segment finds enough log servers
	replaces bool        // a new replica set finds enough workers
	rest     []component // see withoutEnds
}

// hear finds nodes that see each other alive, though no way leads from one side to the other: large messages are lost, and small ones pass.
func (w *Scenario) hear() (found bool) {
	w.gossipOnly = make([][]bool, len(w.reachable))
	for i := range w.reachable {
		w.gossipOnly[i] = make([]bool, len(w.reachable))
		for j := range w.reachable {
			firm := w.runs[i] && w.runs[j] && !w.evidence.NodeStates[i].Flaky && !w.evidence.NodeStates[j].Flaky
			alive := w.evidence.links[i][j].seen == Yes && w.evidence.links[j][i].seen != No || w.evidence.links[j][i].seen == Yes && w.evidence.links[i][j].seen != No
			if firm && alive && !slices.ContainsFunc(w.sides, func(s component) bool { return s.in[i] && s.in[j] }) {
				w.gossipOnly[i][j], found = true, true
			}
		}
	}
	return found
}

// Without is the same world after some nodes stopped.
func (w *Scenario) Without(ids ...cluster.NodeID) *Scenario {
	next := *w
	next.runs = slices.Clone(w.runs)
	running := slices.DeleteFunc(slices.Clone(ids), func(id cluster.NodeID) bool { return w.evidence.at(id) < 0 || !w.runs[w.evidence.at(id)] })
	for _, id := range ids {
		if i := w.evidence.at(id); i >= 0 {
			next.runs[i], next.unmodified = false, false
			if w.votes[i] { // it may be one of these
				next.inferredVoters = max(next.inferredVoters-1, 0)
			}
		}
	}
	next.split()
	if len(running) > 1 && !next.replaces() && w.replaces() {
		next.failoverRace = len(running) > mostOrdered || slices.ContainsFunc(running, func(id cluster.NodeID) bool { return w.Without(id).replaces() })
	}
	return &next
}

// mostOrdered bounds of how many nodes each is tried as the one whose death is noticed first.
const mostOrdered = 8

func (w *Scenario) replaces() bool {
	return slices.ContainsFunc(w.sides, func(s component) bool { return s.replaces })
}

// reaches reports whether a node can connect to another one.
func (w *Scenario) reaches(from, to int) bool { return w.reachable == nil || w.reachable[from][to] }

// mutuallyAlive reports whether two nodes take each other for alive by themselves.
func (w *Scenario) mutuallyAlive(a, b int) bool {
	return w.reachable == nil ||
		w.evidence.links[a][b].seen != No && w.evidence.links[b][a].seen != No && (w.reachable[a][b] || w.reachable[b][a] || w.gossipOnly != nil && w.gossipOnly[a][b])
}

// split finds the sides.
func (w *Scenario) split() {
	w.sides = nil
	if w.reachable == nil {
		w.sides = []component{w.judge(w.runs)}
		return
	}
	for _, in := range components(w.runs, w.mutuallyAlive) {
		w.sides = append(w.sides, w.judge(in))
	}
}

// judge says what some nodes can do together.
func (w *Scenario) judge(in []bool) component {
	s := component{in: in, votes: w.count(in)}
	s.majority = w.majority(&s)
	s.elects = w.some(in, cluster.RoleAdmin)
	all := slices.Repeat([]bool{true}, len(in))
	s.serves = w.some(in, cluster.RoleHTTPIngress) || !w.some(all, cluster.RoleHTTPIngress) || !w.evidence.release.AtLeast(1, 5, 0)
	s.places = w.placeable(in)
	workers := w.candidates(in, w.evidence.EffectiveNodes.TakesPartitions(), -1)
	s.replaces = w.repair.PartitionReplication || len(workers) > 0
	if !w.repair.PartitionReplication && w.evidence.Snapshot.Partitions != nil && w.evidence.Snapshot.Partitions.Replication.Copies() > 0 {
		s.replaces = cluster.SelectReplicas(workers, w.evidence.Snapshot.Partitions.Replication).Possible()
	}
	return s
}

// mostEnds bounds how many nodes of a side may miss another one. Behind more cuts, nobody can tell where leaders move to.
const mostEnds = 8

// withoutEnds is what is left of a side without each of the nodes that cannot connect to another one, or that another one cannot connect to.
func (w *Scenario) withoutEnds(s *component) []component {
	if s.rest != nil {
		return s.rest
	}
	cut := func(a int) bool {
		for b := range s.in {
			if s.in[a] && s.in[b] && !(w.reachable[a][b] && w.reachable[b][a]) {
				return true
			}
		}
		return false
	}
	s.rest = []component{}
	for end := range s.in {
		if cut(end) && len(s.rest) <= mostEnds {
			in := slices.Clone(s.in)
			in[end] = false
			s.rest = append(s.rest, w.judge(in))
		}
	}
	return s.rest
}

func (w *Scenario) some(in []bool, role cluster.Role) bool {
	for i := range in {
		if in[i] && w.evidence.NodeStates[i].Has(role) {
			return true
		}
	}
	return false
}

// candidates are the wanted nodes of a side that a node can connect to. Nobody in particular connects from -1.
func (w *Scenario) candidates(in []bool, want func(*snapshots.Node) bool, from int) (members []cluster.Member) {
	for i := range in {
		if in[i] && want(w.evidence.NodeStates[i].Node) && (from < 0 || w.reaches(from, i)) {
			members = append(members, w.evidence.EffectiveNodes.Member(w.evidence.NodeStates[i].ID))
		}
	}
	return members
}

// placeable says whether some node of a side reaches enough log servers for a new segment.
func (w *Scenario) placeable(in []bool) Tristate {
	if w.repair.LogReplication {
		return Yes
	}
	if w.evidence.Snapshot.Logs == nil || w.evidence.Snapshot.Logs.DefaultProvider == nil { // only the store has it
		return Unknown
	}
	provider := w.evidence.Snapshot.Logs.DefaultProvider
	if provider.Kind != snapshots.Replicated {
		return Yes
	}
	possible := func(from int) bool {
		servers := w.candidates(in, (*snapshots.Node).IsNodesetCandidate, from)
		return cluster.SelectNodeset(servers, provider.Replication, int(provider.TargetNodesetSize)).Possible()
	}
	if w.reachable == nil {
		return answer(possible(-1))
	}
	for from := range in {
		if in[from] && possible(from) {
			return Yes
		}
	}
	return No
}

// has reports whether a node is on this side. It may have the index -1.
func (s *component) has(node int) bool { return node >= 0 && s.in[node] }

// A Repair is what is put right in a question.
type Repair struct {
	// Nodes run again, with their data and their place in the cluster, and reach all others. They may be dead, emptied, draining, removed or unknown.
	Nodes []cluster.NodeID
	// Logs get a new segment, and need not wait for their next attempt.
	Logs []cluster.LogID
	// Majority says that the metadata store has one.
	Majority bool
	// LogReplication and PartitionReplication say that the nodes can hold what is configured.
	LogReplication, PartitionReplication bool
	// Unfrozen partitions get new leaders and new copies again.
	Unfrozen []cluster.PartitionID
}

// count counts the members of the metadata store that one of them on this side can work with. The store does not ask who is taken for alive.
func (w *Scenario) count(in []bool) (most int) {
	for i := range in {
		if !in[i] || !w.votes[i] && w.reachable != nil {
			continue
		}
		votes := 0
		for j := range in {
			if w.runs[j] && w.votes[j] && (i == j || w.reaches(i, j) && w.reaches(j, i) || in[j] && w.mutuallyAlive(i, j)) {
				votes++
			}
		}
		most = max(most, votes)
		if w.reachable == nil { // it is the same for all
			break
		}
	}
	return most + w.inferredVoters
}

// majority says whether a side can change metadata. Nodes whose entry cannot be read may be members as well.
func (w *Scenario) majority(s *component) Tristate {
	entries, listed := w.evidence.EffectiveNodes.Unreadable()
	living := 0
	for _, id := range entries {
		if s.has(w.evidence.at(id)) {
			living++
		}
	}
	surely := s.votes > (len(w.evidence.members)+len(entries))/2
	switch {
	case w.repair.Majority:
		return Yes
	case w.metadataUnresponsive:
		return No
	case !listed || surely != (s.votes+living > (len(w.evidence.members)+living)/2):
		return Unknown
	case len(w.evidence.members) == 0: // the metadata may be elsewhere, such as in etcd
		return answer(!slices.ContainsFunc(w.evidence.NodeStates, func(n Node) bool { return n.Has(cluster.RoleMetadataServer) }))
	}
	return answer(surely)
}

// Evidence returns the evidence that the scenario is based on. After a repair or the removal of
// nodes, it is a modified copy of the captured evidence.
func (w *Scenario) Evidence() *Evidence { return w.evidence }
