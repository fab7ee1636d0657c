package removable

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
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
	Status *health.Status `json:"-"`
	// Current is the verdict on Status. If a restart is forbidden, it is the full verdict of the check
	// command, which also takes the findings into account.
	Current diagnosis.Verdict `json:"-"`
	// RestartBans are the reasons not to restart or change the selected nodes, which therefore forbid
	// their removal too. For a manifest or a role, they include the bans for all nodes.
	RestartBans health.RestartBans `json:"-"`
	// Manifest is nil unless a manifest selected the nodes.
	Manifest *ManifestMatch `json:"manifest,omitempty"`
	// RoleChange is nil unless nodes that stay in the cluster give up roles.
	RoleChange *RoleChange `json:"-"`
	// Nodes has the verdict for each node, assuming that it is the only one removed.
	Nodes []NodeRemoval `json:"-"`
	// JointRemoval evaluates removing all selected nodes at once. It is nil unless at least two of
	// them are registered or still referenced.
	JointRemoval *JointRemoval `json:"-"`
	// Undecided lists the checks that lacked evidence. If there are any, no registered node is
	// RemovalSafe.
	Undecided analyze.UndecidedParts `json:"undecided"`
	Gaps      []documents.Gap        `json:"gaps"`

	lacksOnlyLiveState bool // Undecided has only the entry of requireLiveState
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
	// Steps, in order, make the removal safe or repair a premature one. If the report has a
	// JointRemoval, they are the node's part of its steps. A report on all nodes has none.
	Steps []actions.Step `json:"-"`
	// RemainingRisk lists the nodes that become single points of failure after the removal. It is
	// nil in a report on all nodes, and if the node holds neither logs nor metadata.
	RemainingRisk *RemainingRisk `json:"remaining_risk,omitempty"`
}

// maxListedLoglets limits the loglets listed for each blocker in a report on all nodes.
const maxListedLoglets = 8

// NewRemovalReport evaluates the removal of the selected nodes, or, if selectors is empty, of each
// node that is configured or still needed. checks are the rules that are run to find obstacles to a
// stop. version is the version of restate-lint, for the report header.
//
// The selectors and the errors are those of diagnosis.ResolveNodeSelectors.
func NewRemovalReport(
	version string, capture *evidence.Capture, checks []*lint.Rule, selectors []string,
) (*RemovalReport, error) {
	ids, err := diagnosis.ResolveNodeSelectors(capture, selectors)
	if err != nil {
		return nil, err
	}
	if len(selectors) == 0 {
		all := configuredOrNeededNodes(capture)
		return newRemovalChecker(capture, checks, all, all).surveyRemovals(version, all), nil
	}
	checker := newRemovalChecker(capture, checks, ids, ids)
	checker.removed = ids
	return checker.evaluateRemovals(version, ids), nil
}

// configuredOrNeededNodes returns the nodes that a report on all nodes covers, in ascending order.
// These are the nodes that have an entry in the nodes configuration, including removed nodes, and
// the nodes that have no entry but are still in use (see noderefs.NodeRefs.IsInUse).
func configuredOrNeededNodes(capture *evidence.Capture) []cluster.NodeID {
	unknown := noderefs.NewSearcher(capture.Snapshot).Find(func(id cluster.NodeID) bool {
		return capture.Nodes.Get(id) == nil && capture.Nodes.Class(id).IsAbsent()
	})
	isInUse := func(id cluster.NodeID) bool { return unknown.Lookup(id).IsInUse() }
	ids := slices.Concat(diagnosis.ConfiguredNodes(capture), lists.Filter(unknown.ReferencedNodes(), isInUse))
	slices.Sort(ids)
	return ids
}

// newRemovalChecker returns a checker for the nodes ids of the capture. losingReplicas are those of them
// that give up their partition stores, if they have any, because they leave or drop the worker role.
func newRemovalChecker(
	capture *evidence.Capture, checks []*lint.Rule, ids, losingReplicas []cluster.NodeID,
) *removalChecker {
	checked := diagnosis.Check(capture, checks, analyze.Options{DeferPositions: true})
	checker := &removalChecker{
		capture:    capture,
		checked:    checked,
		status:     checked.Health,
		undecided:  analyze.UndecidedParts{},
		references: checked.Health.References().ForNodes(ids...),
	}
	checker.scenarios = checker.status.Evidence().Scenarios()
	checker.addresses = checker.status.Evidence().MetadataAddresses()
	checker.data = newPartitionData(checker.status)
	checker.recordMissingEvidence()
	checker.recordMissingDataEvidence(losingReplicas)
	checker.recordPossibleVoters(ids)
	checker.recordSharedAddresses(ids)
	if checked.RuleFailure() != nil {
		checker.undecided.Add("rules", "a rule did not run, and it may forbid stopping a node")
	}
	for _, id := range ids {
		checker.recordNeededDeadNodes(id)
	}
	return checker
}

// newReport returns a report with the verdict on each of the nodes ids, and no steps.
func (r *removalChecker) newReport(version string, ids []cluster.NodeID) *RemovalReport {
	current := r.checked.Verdict
	if len(r.checked.RestartBans.Stated()) == 0 {
		current = diagnosis.StatusVerdict(r.status)
	}
	nodes := lists.Map(ids, r.evaluateNode)
	report := &RemovalReport{
		Header:      analyze.NewHeader(version, r.capture.Snapshot),
		Status:      r.status,
		Current:     current,
		RestartBans: r.checked.RestartBans.Against(ids...).Stated(),
		Nodes:       nodes,
		Undecided:   r.undecided,
		Gaps:        r.checked.Gaps,
	}
	if r.needsLiveState {
		report.requireLiveState()
	}
	return report
}

// requireLiveState records that the answer cannot be yes, because the capture lacks live state.
func (r *RemovalReport) requireLiveState() {
	r.lacksOnlyLiveState = len(r.Undecided) == 0
	r.Undecided.Add("live state", "the capture does not show "+r.Status.MissingLiveState())
}

// surveyRemovals returns the report on all nodes of the cluster. Each node is evaluated as if it
// were the only one to be removed.
func (r *removalChecker) surveyRemovals(version string, all []cluster.NodeID) *RemovalReport {
	if r.status.RedundancyIncomplete {
		r.undecided.Add("capacity",
			"the cluster is too large to simulate the removal of every node. Name the nodes to remove")
		r.canSimulate = false
	}
	report := r.newReport(version, all)
	for _, removal := range report.Nodes {
		for i, blocker := range removal.Blockers {
			removal.Blockers[i].Loglets = blocker.Loglets[:min(len(blocker.Loglets), maxListedLoglets)]
		}
	}
	return report
}

// evaluateRemovals returns the report on removing the nodes ids together, with the steps.
func (r *removalChecker) evaluateRemovals(version string, ids []cluster.NodeID) *RemovalReport {
	r.recordNeededDeadNodes(ids...)
	report := r.newReport(version, ids)
	report.JointRemoval = r.evaluateJointRemoval(report.Nodes)
	for i := range report.Nodes {
		removal := &report.Nodes[i]
		removal.RemainingRisk = r.remainingRisk(diagnosis.NodeList{removal.Node})
		if !report.JointRemoval.includes(removal.Node) {
			r.addSteps(removal)
		}
	}
	r.stateExceptions(report)
	return report
}

// stateExceptions rewords report.Current, so that a sentence that forbids restarts does not contradict
// the steps of the report: it lists their restarts as exceptions. The bans themselves do not change.
func (r *removalChecker) stateExceptions(report *RemovalReport) {
	if len(r.checked.RestartBans.Stated()) == 0 {
		return
	}
	var steps []actions.Step
	if report.JointRemoval != nil {
		steps = append(steps, report.JointRemoval.Steps...)
	}
	for _, removal := range report.Nodes {
		steps = append(steps, removal.Steps...)
	}
	if report.RoleChange != nil {
		steps = append(steps, report.RoleChange.Steps...)
	}
	report.Current = r.checked.VerdictBeside(steps)
}

// recordMissingEvidence adds to r.undecided the missing evidence that affects every removal,
// whichever nodes leave. It also sets r.canSimulate.
func (r *removalChecker) recordMissingEvidence() {
	capture := r.capture
	unreadable, _ := capture.Nodes.UnreadableIDs()
	allReadable := len(unreadable) == 0
	if !allReadable {
		reason := "the remaining cluster cannot be simulated: " + diagnosis.UnreadableNodesMessage(unreadable)
		r.undecided.Add("nodes", reason, documents.NodesConfig)
	}
	r.canSimulate = allReadable && !health.HasUnparsedTopology(capture) && integrity.ClusterMismatch(capture) == nil
	remedies.AddRemovalUnknowns(&r.undecided, r.status)
}

// recordPossibleVoters marks the removal as undecided if one of the given nodes may count toward
// the metadata quorum. Such a node would still count after its removal.
func (r *removalChecker) recordPossibleVoters(ids []cluster.NodeID) {
	possible := lists.Filter(r.status.Evidence().PossibleVoters(), func(id cluster.NodeID) bool {
		return slices.Contains(ids, id)
	})
	if len(possible) > 0 {
		r.undecided.Add("metadata store",
			"only a full capture shows whether "+wording.JoinOr(possible)+" counts toward the metadata quorum")
	}
}

// recordSharedAddresses marks the removal of the given nodes as undecided if several registered
// nodes have the same address, and the capture does not show which of them are up. They cannot all
// be reachable. The removal is still decided if each of the given nodes shares its address, and the
// cluster would work even with all such nodes down.
func (r *removalChecker) recordSharedAddresses(ids []cluster.NodeID) {
	sharers := r.status.AddressSharers
	if len(sharers) == 0 {
		return
	}
	loss := r.status.LossWithout(&r.budget, sharers...)
	if !lists.IsSubset(ids, sharers) || loss.IsCertain() || loss.LeavesUnknown() {
		r.undecided.Add("nodes", "each of "+wording.JoinAnd(sharers)+
			" shares its address with another node, and only a full capture shows which are up")
	}
}

// recordNeededDeadNodes marks the removal of the given nodes as undecided if the remaining cluster
// may need a node that was dead or shutting down at the end of the capture. It records that reason
// at most once.
func (r *removalChecker) recordNeededDeadNodes(ids ...cluster.NodeID) {
	if len(ids) == 0 || r.needsDeadNodes {
		return
	}
	if dead := r.status.DeadNodesNeededWithout(&r.budget, ids...); len(dead) > 0 {
		r.needsDeadNodes = true
		r.undecided.Add("nodes", "the remaining cluster may need "+wording.JoinAnd(dead)+
			", which the end of the capture shows as dead or shutting down")
	}
}

// canPlanRemoval reports whether the release of the cluster may have the commands that drain a
// node.
func canPlanRemoval(capture *evidence.Capture) bool {
	return capture.Release().MayHave(cluster.DrainCommands)
}

func (r *removalChecker) evaluateNode(id cluster.NodeID) NodeRemoval {
	node := r.capture.Nodes.Get(id)
	refs := r.references.Lookup(id)
	removal := NodeRemoval{Node: id, Class: r.capture.Nodes.Class(id), Restatectl: r.predictRestatectl(node, refs)}
	registered := removal.Class == cluster.Registered
	blockers := r.collectBlockers(id)
	if registered {
		removal.Name = node.Name
		removal.Roles = slices.Sorted(slices.Values(node.Roles))
		removal.StorageState = node.StorageState
		removal.WorkerState = node.WorkerState
	}
	removal.Blockers = analyze.OrEmpty(blockers)
	switch {
	case r.hasUnreadEntry(id):
		removal.Verdict = RemovalUndecided // an unreadable entry may be a node or a tombstone
	case !registered && refs.IsInUse():
		removal.Verdict = RemovedTooEarly
	default:
		removal.Verdict = r.verdictFor(id, blockers)
	}
	return removal
}

// hasUnreadEntry reports whether the nodes configuration has an entry for the given node, but the
// entry could not be read well enough to tell whether the node is registered or removed.
func (r *removalChecker) hasUnreadEntry(id cluster.NodeID) bool {
	class := r.capture.Nodes.Class(id)
	return r.capture.Nodes.Get(id) != nil && class != cluster.Registered && !class.IsAbsent()
}

// addSteps plans the removal of one node on its own.
func (r *removalChecker) addSteps(removal *NodeRemoval) {
	switch {
	case r.hasUnreadEntry(removal.Node):
		lookUp := actions.Action{
			Kind:    actions.Inspect,
			Do:      message.New("Look up the node in the running cluster."),
			Command: message.New("restatectl nodes list"),
		}
		removal.Steps = planner.NewPlan(r.status, remedies.Goal{Actions: actions.List{lookUp}}).Steps
	case removal.Class == cluster.Registered || removal.Verdict == RemovedTooEarly:
		removal.Steps = r.planRemoval([]*NodeRemoval{removal}, nil)
	}
}

// verdictFor returns the verdict on a change to the given node that has the given blockers. If only
// live state is missing for RemovalSafe, it sets r.needsLiveState. A node that has already left
// needs none, because its verdict allows nothing.
func (r *removalChecker) verdictFor(id cluster.NodeID, blockers []Blocker) RemovalVerdict {
	switch {
	case len(blockers) > 0:
		return RemovalBlocked
	case len(r.undecided) > 0, r.budget.IsSpent():
		return RemovalUndecided
	case r.status.NeedsLiveState() && r.capture.Nodes.Class(id) == cluster.Registered:
		r.needsLiveState = true
		return RemovalUndecided
	}
	return RemovalSafe
}
