package whatif

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// jointSteps returns one plan that removes the nodes of removals, of which leaving are still
// registered. joint are the blockers that arise only because the nodes leave together.
//
// The actions of all nodes are merged, so that every node is read-only before the logs are
// reconfigured. Measured with Restate 1.8.1: when the steps for two nodes were done one node after
// the other, the reconfiguration for the first placed a new segment on the second.
func (r *removalChecker) jointSteps(leaving analyze.NodeList, removals []NodeRemoval, joint []Blocker) []remediation.Step {
	isBlocked := len(joint) > 0 || slices.ContainsFunc(removals, func(n NodeRemoval) bool { return n.Verdict != RemovalSafe })
	recheck := make(remediation.ActionSet)
	for _, removal := range removals {
		recheck.Merge(remediation.ActionSet{remediation.RecheckRemovable: message.Nodes(removal.Node)})
	}
	if r.status.Service == health.Outage && isBlocked {
		return slices.Concat(r.status.Steps, recheck.Steps(r.snapshot))
	}
	needs, blockers := make(remediation.ActionSet), slices.Clone(joint)
	for _, removal := range removals {
		if leaving.Has(removal.Node) {
			blockers = append(blockers, removal.Blockers...)
		}
	}
	first := r.status.StepsBeforeRemoval(leaving...)
	if r.needsOtherNodesBack(leaving, blockers) {
		first = r.status.Steps
	}
	r.leavingMetadata = nil
	for _, removal := range removals {
		if !leaving.Has(removal.Node) {
			needs.Merge(remediation.RemovalActions(r.status, r.references, r.references.Lookup(removal.Node), true))
			continue
		}
		own := r.requiredActions(r.snapshot.Nodes.Get(removal.Node), r.references.Lookup(removal.Node), removal.Blockers, first)
		if _, leaves := own[remediation.RemoveMetadataMember]; leaves {
			r.leavingMetadata = append(r.leavingMetadata, removal.Node)
		}
		needs.Merge(own)
	}
	r.planJointCapacity(needs, leaving, joint)
	if _, early := needs[remediation.ConfigureSnapshotsBeforeDrain]; early {
		delete(needs, remediation.ConfigureSnapshots)
	}
	if isBlocked { // a node that is ready waits for the others
		delete(needs, remediation.StopNodes)
		delete(needs, remediation.RemoveNodes)
		needs.Merge(recheck)
	}
	return r.status.Simulate(needs.StepsAfter(r.snapshot, first))
}

// planJointCapacity adds the actions that replace the capacity and the metadata servers that the
// leaving nodes provide together.
func (r *removalChecker) planJointCapacity(needs remediation.ActionSet, leaving analyze.NodeList, joint []Blocker) {
	var shortages []string
	for _, b := range joint {
		if b.Kind != BlockedByOutage {
			shortages = append(shortages, b.Message)
		}
	}
	if len(shortages) > 0 {
		needs[remediation.AddNode] = message.Args{Text: strings.Join(shortages, "; ")}
	}
	if len(r.leavingMetadata) > 0 {
		r.planMetadataReplacements(needs, leaving)
	}
}

// needsOtherNodesBack reports whether a node that stays is down, and the cluster would have an
// outage without it and the leaving nodes. Restate places new segments on such a node.
func (r *removalChecker) needsOtherNodesBack(leaving analyze.NodeList, blockers []Blocker) bool {
	if !slices.ContainsFunc(r.status.Unresponsive, func(id cluster.NodeID) bool { return !leaving.Has(id) }) {
		return false
	}
	return slices.ContainsFunc(blockers, func(b Blocker) bool { return b.Kind == BlockedByOutage }) ||
		r.canSimulate && r.status.HasOutageIn(r.scenarios.AfterRemoval(leaving...))
}

// recommendedMetadataMembers is the smallest metadata cluster that tolerates a failure.
const recommendedMetadataMembers = 3

// planMetadataReplacements adds the actions that let standby nodes join the metadata cluster, if
// fewer than recommendedMetadataMembers would remain without the leaving nodes.
func (r *removalChecker) planMetadataReplacements(needs remediation.ActionSet, leaving analyze.NodeList) {
	remaining := len(r.remainingMetadataMembers(leaving))
	standby := analyze.NodeIDs(r.snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
		return node.CanJoinMetadataStore() && !leaving.Has(node.ID) && !r.status.IsUnresponsive(node.ID)
	}))
	members := len(r.remainingMetadataMembers(nil))
	joining := standby[:max(0, min(len(standby), recommendedMetadataMembers-remaining, members-remaining))]
	delete(needs, remediation.AddMetadataMember)
	needs.Add(remediation.AddMetadataMember, message.Nodes(joining...))
	if remaining+len(joining) == 0 {
		needs[remediation.AddMetadataServer] = message.Args{}
	}
}
