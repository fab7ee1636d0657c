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

// A RemovalVerdict states whether a node can be removed from its cluster.
type RemovalVerdict string

// The verdicts on removing a node.
const (
	// RemovalSafe means that nothing depends on the node. It also applies to a node that was
	// removed cleanly.
	RemovalSafe RemovalVerdict = "safe"
	// RemovalBlocked means that the cluster still depends on the node.
	RemovalBlocked RemovalVerdict = "blocked"
	// RemovedTooEarly means that the node was removed while the cluster depended on it, and
	// metadata still references it.
	RemovedTooEarly RemovalVerdict = "already removed too early"
	// RemovalUndecided means that no blocker was found, but the capture lacks evidence.
	RemovalUndecided RemovalVerdict = "unknown"
)

// A RemovalReport states which nodes of a cluster can be removed.
type RemovalReport struct {
	analyze.Header
	Status *remediation.Diagnosis `json:"health"`
	// Manifest is nil unless a manifest selected the nodes.
	Manifest *ManifestMatch `json:"manifest,omitempty"`
	// Nodes has the verdict for each node, assuming that it is the only one removed.
	Nodes []NodeRemoval `json:"nodes"`
	// JointRemoval evaluates removing all selected nodes at once. It is nil unless at least two of
	// them are registered or still referenced.
	JointRemoval *JointRemoval `json:"joint_removal,omitempty"`
	// Undecided lists the checks that lacked evidence. If there are any, no verdict is RemovalSafe.
	Undecided []analyze.UndecidedPart `json:"undecided"`
	Gaps      []analyze.Gap           `json:"gaps"`
}

// A NodeRemoval is the verdict on removing one node, with its blockers and steps.
type NodeRemoval struct {
	Node cluster.NodeID `json:"node"`
	// Name, Roles, StorageState and WorkerState are empty if the node is not registered.
	Name         text.Untrusted       `json:"name,omitempty"`
	Class        cluster.Class        `json:"class"`
	Roles        []cluster.Role       `json:"roles,omitempty"`
	StorageState cluster.StorageState `json:"storage_state,omitempty"`
	WorkerState  cluster.WorkerState  `json:"worker_state,omitempty"`

	Verdict RemovalVerdict `json:"verdict"`
	// Blockers are the reasons why the node cannot be removed. For a node that was removed too
	// early, they are the remaining references to it.
	Blockers   []Blocker            `json:"blockers"`
	Restatectl RestatectlPrediction `json:"restatectl"`
	// Steps, in order, make the removal safe or repair a premature one.
	Steps []remediation.Step `json:"steps"`
	// RemainingRisk lists the nodes that become single points of failure after the removal. It is
	// nil in a report on all nodes, and if the node holds neither logs nor metadata.
	RemainingRisk *RemainingRisk `json:"remaining_risk,omitempty"`
}

// Limits of a report on all nodes: the loglets listed for each blocker, and the number of nodes up
// to which removals are simulated.
const (
	maxListedLoglets     = 8
	maxSimulatedRemovals = 1000
)

// NewRemovalReport evaluates the removal of the selected nodes, or of each node if selectors is
// empty. The parameters and errors are those of NewWhatIf.
func NewRemovalReport(version string, s *snapshots.Snapshot, selectors []string) (*RemovalReport, error) {
	ids, err := analyze.ResolveNodeSelectors(s, selectors)
	if err != nil {
		return nil, err
	}
	all := len(selectors) == 0
	if all {
		ids = analyze.ConfiguredNodes(s)
	}
	return evaluateRemovals(version, s, ids, all), nil
}

// evaluateRemovals returns the report on the nodes ids. If all is set, they are all nodes, and are
// not meant to be removed together.
func evaluateRemovals(version string, s *snapshots.Snapshot, ids []cluster.NodeID, all bool) *RemovalReport {
	r := &removalChecker{
		snapshot:   s,
		status:     remediation.Diagnose(s),
		undecided:  analyze.UndecidedParts{},
		references: noderefs.ForNodes(s, ids...),
	}
	r.scenarios = r.status.Evidence().Scenarios()
	r.data = newPartitionData(&r.status.Status)
	r.recordMissingEvidence()
	r.recordMissingDataEvidence(ids)
	if all && len(ids) > maxSimulatedRemovals {
		r.undecided.Add("capacity", fmt.Sprintf("the cluster has more than %d nodes. Name the nodes to remove, to check whether enough "+
			"nodes would remain", maxSimulatedRemovals))
		r.canSimulate = false
	}
	answer := &RemovalReport{
		Header:    analyze.NewHeader(version, s),
		Status:    r.status,
		Nodes:     []NodeRemoval{},
		Undecided: r.undecided,
		Gaps:      analyze.ListGaps(s),
	}
	for _, id := range ids {
		removal := r.evaluateNode(id)
		if all {
			for i, b := range removal.Blockers {
				removal.Blockers[i].Loglets = b.Loglets[:min(len(b.Loglets), maxListedLoglets)]
			}
		} else {
			if slices.ContainsFunc(removal.Steps, func(step remediation.Step) bool {
				return step.Action == remediation.RemoveMetadataMember
			}) {
				r.leavingMetadata = append(r.leavingMetadata, id)
			}
			removal.RemainingRisk = r.remainingRisk(analyze.NodeList{id})
		}
		answer.Nodes = append(answer.Nodes, removal)
	}
	if !all {
		answer.JointRemoval = r.evaluateJointRemoval(answer.Nodes)
	}
	return answer
}

func (r *removalChecker) recordMissingEvidence() {
	s := r.snapshot
	unreadable, _ := s.Nodes.UnreadableIDs()
	r.canSimulate = len(unreadable) == 0
	if !r.canSimulate {
		r.undecided.Add("nodes", "the remaining cluster cannot be simulated: "+analyze.UnreadableNodesMessage(unreadable),
			documents.NodesConfig)
	}
	for _, lost := range r.status.LostEvidenceFor(health.ClaimRemovable) {
		r.undecided.Add("live state", lost.Describe()+". To repeat the request, run: "+lost.Command)
	}
	if r.status.Inconclusive && !r.status.LacksEvidence(health.ClaimRemovable) {
		r.undecided.Add("live state", "the capture does not show whether the cluster is available")
	}
	if s.ClusterMismatch() != nil {
		r.canSimulate = false
		r.undecided.Add("clusters", "the capture contains documents from two clusters", documents.NodesConfig)
	}
	switch {
	case s.Logs == nil:
		r.undecided.Add("nodesets", "the capture does not show which nodesets reference a node", documents.BifrostConfig)
	case !s.IsFullyCaptured(documents.BifrostConfig):
		r.undecided.Add("nodesets", "some logs could not be read", documents.BifrostConfig)
	case r.references.UndecodableSegments > 0:
		r.undecided.Add("nodesets", "the nodeset of "+wording.Count(r.references.UndecodableSegments, "segment")+
			" cannot be decoded", documents.BifrostConfig)
	}
	if !s.IsFullyCaptured(documents.EpochMetadata) {
		r.undecided.Add("replica sets",
			"the capture does not show which replica sets and leadership policies reference a node", documents.EpochMetadata)
	} else if slices.ContainsFunc(s.Epochs, func(e *snapshots.Epoch) bool { return e.Current == nil }) {
		r.undecided.Add("replica sets", "the epoch metadata has no replica sets, as in Restate 1.3 and older")
	}
	if !s.IsFullyCaptured(documents.PartitionTable) {
		r.undecided.Add("capacity", "the capture does not show the partition replication", documents.PartitionTable)
	}
	// otherwise a more specific reason is given
	if len(r.status.StoreDefects) > 0 && len(r.undecided) == 0 {
		r.undecided.Add("metadata store", "the stored metadata is outdated or damaged, so it may not show everything that needs a node")
	}
}

func (r *removalChecker) evaluateNode(id cluster.NodeID) NodeRemoval {
	node, refs := r.snapshot.Nodes.Get(id), r.references.Lookup(id)
	removal := NodeRemoval{Node: id, Class: r.snapshot.Nodes.Class(id), Restatectl: r.predictRestatectl(node, refs)}
	registered := removal.Class == cluster.Registered
	blockers := r.collectBlockers(node, refs, registered)
	if registered {
		removal.Name, removal.Roles = node.Name, slices.Sorted(slices.Values(node.Roles))
		removal.StorageState, removal.WorkerState = node.StorageState, node.WorkerState
	}
	removal.Blockers = analyze.OrEmpty(blockers)
	switch {
	case node != nil && node.Unreadable:
		removal.Verdict = RemovalUndecided // an unreadable entry may be a node or a tombstone
	case node != nil && node.Removed && refs.IsNeeded():
		removal.Verdict = RemovedTooEarly
	case len(blockers) > 0:
		removal.Verdict = RemovalBlocked
	case len(r.undecided) > 0:
		removal.Verdict = RemovalUndecided
	default:
		removal.Verdict = RemovalSafe
	}
	var steps []remediation.Step
	switch {
	case r.status.Service == health.Outage && removal.Verdict != RemovalSafe:
		steps = slices.Clone(r.status.Steps)
		if registered {
			steps = append(steps, remediation.ActionSet{remediation.RecheckRemovable: message.Nodes(node.ID)}.Steps(r.snapshot)...)
		}
	case registered:
		first := r.status.StepsBeforeRemoval(id)
		// the removal must wait until other nodes have recovered
		if len(blockers) > 0 && blockers[0].Kind == BlockedByOutage {
			first = r.status.Steps
		}
		steps = r.requiredActions(node, refs, blockers, first).StepsAfter(r.snapshot, first)
	case node != nil && node.Unreadable:
		steps = []remediation.Step{{
			Do:      message.New("Look up the node in the running cluster."),
			Command: message.New("restatectl nodes list"),
		}}
	case refs.IsNeeded():
		steps = remediation.RemovalActions(r.status, r.references, refs, true).Steps(r.snapshot)
	}
	removal.Steps = analyze.OrEmpty(r.status.Simulate(steps))
	return removal
}
