package whatif

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// A Verdict says whether a node may be removed from its cluster.
type Verdict string

// The verdicts.
const (
	// Safe says that nothing needs the node any more, or, of a removed one, that nothing did.
	Safe Verdict = "safe"
	// Blocked says that something still needs it.
	Blocked Verdict = "blocked"
	// RemovedTooEarly says that the node was removed although something needed it, and still names it.
	RemovedTooEarly Verdict = "already removed too early"
	// NotKnown says that nothing was found in the way, but that evidence is missing.
	NotKnown Verdict = "undecided"
)

// A Removable says which nodes of a cluster may be removed.
type Removable struct {
	analyze.Heading
	Condition *remediation.Diagnosis `json:"condition"`
	// Nodes are judged each alone.
	Nodes []NodeRemoval `json:"nodes"`
	// Together judges all nodes that were given; nil where less than two registered ones were.
	Together *Together `json:"together,omitempty"`
	// Undecided says what could not be looked at. Without it no verdict is Safe.
	Undecided []analyze.UndecidedPart `json:"undecided"`
	Gaps      []analyze.Gap           `json:"gaps"`
}

// A NodeRemoval says whether one node may be removed.
type NodeRemoval struct {
	Node cluster.NodeID `json:"node"`
	// What follows, up to Location, is left out of a node that is not registered.
	Name         text.Untrusted       `json:"name,omitempty"`
	Class        cluster.Class        `json:"class"`
	Roles        []cluster.Role       `json:"roles,omitempty"`
	StorageState cluster.StorageState `json:"storage_state,omitempty"`
	WorkerState  cluster.WorkerState  `json:"worker_state,omitempty"`

	Verdict Verdict `json:"verdict"`
	// Blockers are everything that is in the way; of a node that was removed too early, everything that still names it.
	Blockers   []Blocker        `json:"blockers"`
	Restatectl RestatectlAnswer `json:"restatectl"`
	// Steps make the removal safe, in this order, or repair one that came too early.
	Steps []remediation.Step `json:"steps"`
	// Afterwards says what could not be lost any more without the node; nil where all nodes are listed, or if it holds nothing.
	Afterwards *Afterwards `json:"afterwards,omitempty"`
}

// Bounds where all nodes are listed: the loglets that are named for each, and the nodes whose absence is tried.
const (
	logletsOfMany = 8
	nodesOfMany   = 1000
)

// NewRemovable judges the nodes that the words name, as for NewWhatIf, or all. The error is that of NewWhatIf.
func NewRemovable(version string, s *snapshots.Snapshot, words []string) (*Removable, error) {
	ids, err := analyze.NodesOf(s, words)
	if err != nil {
		return nil, err
	}
	all := len(words) == 0
	if all {
		ids = analyze.ListedNodes(s)
	}
	r := &remover{snapshot: s, now: remediation.Diagnose(s), undecided: analyze.UndecidedParts{}, references: noderefs.To(s, ids...)}
	r.worlds = r.now.Evidence().Scenarios()
	r.lacks()
	if all && len(ids) > nodesOfMany {
		r.undecided.Add("capacity", fmt.Sprintf("there are more than %d nodes. Name some to see whether enough nodes would remain", nodesOfMany))
		r.restKnown = false
	}
	answer := &Removable{Heading: analyze.NewHeading(version, s), Condition: r.now, Nodes: []NodeRemoval{}, Undecided: r.undecided, Gaps: analyze.GapsOf(s)}
	for _, id := range ids {
		removal := r.removal(id)
		if all {
			for i, b := range removal.Blockers {
				removal.Blockers[i].Loglets = b.Loglets[:min(len(b.Loglets), logletsOfMany)]
			}
		} else {
			if slices.ContainsFunc(removal.Steps, func(step remediation.Step) bool { return step.Action == remediation.RemoveMetadataMember }) {
				r.gone = append(r.gone, id)
			}
			removal.Afterwards = r.afterwards(analyze.NodeList{id})
		}
		answer.Nodes = append(answer.Nodes, removal)
	}
	if !all {
		answer.Together = r.together(ids)
	}
	return answer, nil
}

func (r *remover) lacks() {
	s := r.snapshot
	unreadable, _ := s.Nodes.Unreadable()
	r.restKnown = len(unreadable) == 0
	if !r.restKnown {
		r.undecided.Add("nodes", "nobody can tell what would remain without a node: "+analyze.CannotBeRead(unreadable), documents.NodesConfig)
	}
	if s.ClusterMismatch() != nil {
		r.restKnown = false
		r.undecided.Add("clusters", "the capture has documents of two clusters", documents.NodesConfig)
	}
	switch {
	case s.Logs == nil:
		r.undecided.Add("nodesets", "the capture does not show which nodesets name a node", documents.BifrostConfig)
	case !s.Captured(documents.BifrostConfig):
		r.undecided.Add("nodesets", "some logs could not be read", documents.BifrostConfig)
	case r.references.Undecodable > 0:
		r.undecided.Add("nodesets", "the nodeset of "+wording.Count(r.references.Undecodable, "segment")+" cannot be decoded", documents.BifrostConfig)
	}
	if !s.Captured(documents.EpochMetadata) {
		r.undecided.Add("replica sets", "the capture does not show which replica sets and leadership policies name a node", documents.EpochMetadata)
	} else if slices.ContainsFunc(s.Epochs, func(e *snapshots.Epoch) bool { return e.Current == nil }) {
		r.undecided.Add("replica sets", "the epoch metadata has no replica sets, as up to Restate 1.3")
	}
	if !s.Captured(documents.PartitionTable) {
		r.undecided.Add("capacity", "the capture does not show how many copies partitions need", documents.PartitionTable)
	}
}

func (r *remover) removal(id cluster.NodeID) NodeRemoval {
	node, named := r.snapshot.Nodes.Get(id), r.references.Of(id)
	removal := NodeRemoval{Node: id, Class: r.snapshot.Nodes.Class(id), Restatectl: r.restatectl(node, named)}
	registered := removal.Class == cluster.Active
	blockers := r.inTheWay(node, named, registered)
	if registered {
		removal.Name, removal.Roles = node.Name, slices.Sorted(slices.Values(node.Roles))
		removal.StorageState, removal.WorkerState = node.Storage, node.Worker
	}
	removal.Blockers = analyze.OrEmpty(blockers)
	switch {
	case node != nil && node.Unreadable:
		removal.Verdict = NotKnown // it may be a node or a tombstone
	case node != nil && node.Removed && named.Needed():
		removal.Verdict = RemovedTooEarly
	case len(blockers) > 0:
		removal.Verdict = Blocked
	case len(r.undecided) > 0:
		removal.Verdict = NotKnown
	default:
		removal.Verdict = Safe
	}
	var steps []remediation.Step
	switch {
	case r.now.Service == health.Outage && removal.Verdict != Safe:
		steps = slices.Clone(r.now.Steps)
		if registered {
			steps = append(steps, remediation.ActionSet{remediation.RecheckRemovable: message.Nodes(node.ID)}.Steps(r.snapshot)...)
		}
	case registered:
		needs := r.needs(node, named, blockers)
		if len(blockers) > 0 && blockers[0].Kind == BlockedByOutage { // it can go once others are back
			steps = slices.Clone(r.now.Steps)
			delete(needs, remediation.CreateMissingSnapshots) // these have it
		} else {
			steps = r.now.StepsBeforeRemoval(id)
		}
		steps = append(steps, needs.Steps(r.snapshot)...)
	case node != nil && node.Unreadable:
		steps = []remediation.Step{{Do: message.New("See what it is."), Command: message.New("restatectl nodes list")}}
	case named.Needed():
		steps = remediation.RemovalActions(r.now, r.references, named, true).Steps(r.snapshot)
	}
	removal.Steps = analyze.OrEmpty(steps)
	return removal
}
