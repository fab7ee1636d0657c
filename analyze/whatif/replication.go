package whatif

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A ReplicationAnswer says whether the registered nodes could fulfil a default replication of new segments and of partitions.
type ReplicationAnswer struct {
	analyze.Heading
	// Without are the nodes that are taken as silent, and are no candidates.
	Without     []cluster.NodeID `json:"without"`
	Replication string           `json:"replication"`
	Logs        SelectionAnswer  `json:"logs"`
	// Partitions is nil when no worker is registered.
	Partitions *SelectionAnswer        `json:"partitions"`
	Undecided  []analyze.UndecidedPart `json:"undecided"`
	Gaps       []analyze.Gap           `json:"gaps"`
}

// A SelectionAnswer says what Restate could choose out of the nodes that are there.
type SelectionAnswer struct {
	Possible bool `json:"possible"`
	// Now is the default in the capture; empty when it is not known, or is not a replication property.
	Now string `json:"now,omitempty"`
	// Weaker says that the property promises less than the present default does at some scope.
	Weaker bool `json:"weaker,omitempty"`
	// Candidates are the log servers in read-write, or the active workers, by id.
	Candidates []cluster.NodeID `json:"candidates"`
	// Missing are the scopes at which there are too few domains, such as "1 of 2 zones".
	Missing []string `json:"missing"`
	// Unlocated are candidates without a location that is asked for. One stops every choice of a nodeset; replica sets pass them over.
	Unlocated []cluster.NodeID `json:"without_location"`
	// Size is how many nodes are chosen, 0 if impossible; Target the configured size of nodesets, 0 for automatic.
	Size   int `json:"size"`
	Target int `json:"target_size,omitempty"`
	// Example are nodes that Restate might choose for one segment. It prefers others for others.
	Example []cluster.NodeID `json:"example,omitempty"`
	// Survives is what such a nodeset survives at worst; nil if impossible, and for replica sets: any one member can lead.
	Survives *Survival `json:"survives,omitempty"`
}

// A Survival counts the domains that a nodeset can lose at once, whichever they are.
type Survival struct {
	Nodes   FaultTolerance  `json:"nodes"`
	Zones   *FaultTolerance `json:"zones,omitempty"`   // nil where no member is in a zone
	Regions *FaultTolerance `json:"regions,omitempty"` // nil where no member is in a region
}

// FaultTolerance counts the domains that can be lost before something stops. Of very many zones or regions, at most three are tried.
type FaultTolerance struct {
	Writes  int `json:"writes"`
	Sealing int `json:"sealing"`
}

// Possible reports whether the property could be fulfilled, for logs and, where a worker is registered, for partitions.
func (r *ReplicationAnswer) Possible() bool {
	return r.Logs.Possible && (r.Partitions == nil || r.Partitions.Possible)
}

// NewReplicationAnswer judges a default replication. The words name nodes that are taken as silent, as for NewWhatIf.
func NewReplicationAnswer(version string, s *snapshots.Snapshot, replication cluster.Replication, words []string) (*ReplicationAnswer, error) {
	silent, err := analyze.NodesOf(s, words)
	if err != nil {
		return nil, err
	}
	if err := analyze.ReadNodes(s); err != nil {
		return nil, err
	}
	undecided := analyze.UndecidedParts{}
	partitions := replicaSetsWith(s, replication, silent)
	if s.Logs == nil {
		undecided.Add("logs", "the capture does not show the configured nodeset size. It is assumed to be automatic", documents.BifrostConfig)
	}
	if partitions == nil {
		undecided.Add("partitions", "no node has the role worker")
	}
	return &ReplicationAnswer{
		Heading: analyze.NewHeading(version, s), Without: analyze.OrEmpty(silent), Replication: replication.String(),
		Logs: nodesetsWith(s, replication, silent), Partitions: partitions, Undecided: undecided, Gaps: analyze.GapsOf(s),
	}, nil
}

func nodesetsWith(s *snapshots.Snapshot, replication cluster.Replication, silent analyze.NodeList) SelectionAnswer {
	provider := s.Logs.Replicates()
	candidates := s.Nodes.Candidates(func(node *snapshots.Node) bool { return node.IsNodesetCandidate() && !silent.Has(node.ID) })
	target := int(provider.TargetNodesetSize)
	selection := cluster.SelectNodeset(candidates, replication, target)
	answer := selectionAnswer(replication, provider.Replication, candidates, selection)
	answer.Target = target
	if answer.Possible {
		nodeset := selection.Nodeset()
		answer.Example, answer.Survives = cluster.IDs(nodeset), survival(nodeset, replication)
	}
	return answer
}

func replicaSetsWith(s *snapshots.Snapshot, replication cluster.Replication, silent analyze.NodeList) *SelectionAnswer {
	if len(s.Nodes.Registered(func(node *snapshots.Node) bool { return node.Has(cluster.RoleWorker) })) == 0 {
		return nil
	}
	takes := s.Nodes.TakesPartitions()
	candidates := s.Nodes.Candidates(func(node *snapshots.Node) bool { return takes(node) && !silent.Has(node.ID) })
	now := cluster.Replication{}
	if s.Partitions != nil {
		now = s.Partitions.Replication
	}
	answer := selectionAnswer(replication, now, candidates, cluster.SelectReplicas(candidates, replication))
	return &answer
}

func selectionAnswer(replication, now cluster.Replication, candidates []cluster.Member, chosen cluster.Selection) SelectionAnswer {
	answer := SelectionAnswer{
		Possible: chosen.Possible(), Size: chosen.Size,
		Candidates: cluster.IDs(candidates), Missing: analyze.ShortfallWords(chosen.Missing), Unlocated: analyze.OrEmpty(chosen.Unlocated),
	}
	if now != (cluster.Replication{}) {
		answer.Now, answer.Weaker = now.String(), replication.Weaker(now)
	}
	return answer
}

func survival(nodeset []cluster.Member, replication cluster.Replication) *Survival {
	result := &Survival{Nodes: losableNodes(nodeset, replication)}
	checker := cluster.NewChecker(nodeset, replication)
	losable := func(scope cluster.Scope) *FaultTolerance {
		domains := cluster.DomainsAt(scope, nodeset)
		if len(domains) == 0 {
			return nil
		}
		left := func(lost [][]cluster.Member) func(cluster.Member) bool {
			return func(member cluster.Member) bool {
				return !slices.ContainsFunc(lost, func(domain []cluster.Member) bool { return slices.Contains(domain, member) })
			}
		}
		return &FaultTolerance{
			Writes:  mostLosable(domains, func(lost [][]cluster.Member) bool { return checker.WriteQuorum(left(lost)) }),
			Sealing: mostLosable(domains, func(lost [][]cluster.Member) bool { return checker.FMajority(left(lost)).Passed() }),
		}
	}
	result.Zones, result.Regions = losable(cluster.ZoneScope), losable(cluster.RegionScope)
	return result
}

// losableNodes counts the nodes that a nodeset can lose when all of its members work. Writes stop when too few domains are
// left at some scope, at worst after the loss of the smallest ones. Sealing stops when too few domains are complete at every
// scope, and one node is enough to break one.
func losableNodes(members []cluster.Member, replication cluster.Replication) FaultTolerance {
	losable := FaultTolerance{Writes: len(members)}
	for _, scope := range []cluster.Scope{cluster.NodeScope, cluster.ZoneScope, cluster.RegionScope} {
		factor, constrained := replication.Factor(scope)
		if !constrained {
			continue
		}
		domains := cluster.DomainsAt(scope, members)
		slices.SortFunc(domains, func(a, b []cluster.Member) int { return len(a) - len(b) })
		nodes := len(slices.Concat(domains[:max(len(domains)-factor+1, 0)]...))
		losable.Writes = min(losable.Writes, max(nodes-1, 0))
		losable.Sealing = max(losable.Sealing, min(len(domains), factor)-1)
	}
	return losable
}

// manyDomains bounds the number of domains of which every subset is tried.
const manyDomains = 12

// mostLosable is the greatest number such that whichever so many domains are lost, something still works.
func mostLosable[T any](domains []T, works func(lost []T) bool) int {
	for size := 1; size <= len(domains); size++ {
		if size > mostSilent && len(domains) > manyDomains {
			return size - 1
		}
		for lost := range subsets(domains, size) {
			if !works(lost) {
				return size - 1
			}
		}
	}
	return len(domains)
}
