package invariant

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// emptyingActions let the log servers on their nodes start without records. StartStandIn does that
// too, but is checked separately, by checkStandIn.
var emptyingActions = []actions.Kind{
	actions.AllowEmptyDisk, actions.StartEmpty, actions.RecreateLostNode, actions.ReplaceRetainedVolume,
}

// excludingActions keep their nodes out of new nodesets.
var excludingActions = []actions.Kind{
	actions.MarkDataLoss, actions.DrainLogServer, actions.DrainFormerLogServer, actions.DrainUnlocatedServers,
}

// revivingActions make the log servers on their nodes answer again, if these have the role.
var revivingActions = []actions.Kind{
	actions.StartNodes, actions.StartAnyNode, actions.StartIfExited, actions.StartAtFreeAddress,
	actions.StartOnOriginalDisk, actions.StartPreviousRelease, actions.FixLoggedError, actions.RenewGeneration,
	actions.FixMetadataAddresses, actions.RestoreNetwork, actions.FixNodeReachability,
}

// objectionsToReturn returns the reasons why it is unsafe for the step to make the log server of a
// node answer that is marked as gone. Restate starts such a server on any disk, and believes it, so
// the node must not be a possible member of any open segment.
func (r *replay) objectionsToReturn(step *actions.Step) (reasons []string) {
	if !r.IsAssessed() {
		return nil
	}
	for _, id := range lists.SortedUnion(step.Args.Nodes, step.Args.OtherNodes) {
		node := latestNodes(r.Status).Get(id)
		if node == nil || node.StorageState != cluster.StorageGone || r.didFor(id, emptyingActions...) {
			continue
		}
		isRevived := node.HasRole(cluster.RoleLogServer) && slices.Contains(revivingActions, step.Action)
		if !isRevived && step.Action != actions.AddLogServerRole {
			continue
		}
		for log := range r.Evidence().Capture.Logs.All() {
			if r.mayBeInOpenSegment(id, log) {
				reasons = append(reasons, fmt.Sprintf("lets %v answer for the open segment of log %d, although it is gone", id, log.ID))
			}
		}
	}
	return reasons
}

// objectionsToEmptyStart returns the reasons why it is unsafe for the step to let a node start with
// an empty disk. The node must not be a possible member of any open segment, and the step must have
// a precondition that checks the nodesets. A node that an earlier step has emptied is not checked
// again.
func (r *replay) objectionsToEmptyStart(step *actions.Step) (reasons []string) {
	if !r.IsAssessed() {
		return nil
	}
	for _, id := range step.Args.Nodes {
		getsFirstLogServer := step.Action == actions.AddLogServerRole && latestNodes(r.Status).Member(id).WasNeverLogServer()
		startsEmpty := getsFirstLogServer || slices.Contains(emptyingActions, step.Action)
		if !startsEmpty || r.didFor(id, emptyingActions...) {
			continue
		}
		for log := range r.Evidence().Capture.Logs.All() {
			if r.mayBeInOpenSegment(id, log) {
				reasons = append(reasons, fmt.Sprintf("empties %v, which the open segment of log %d may name", id, log.ID))
			}
		}
		if !slices.ContainsFunc(step.Preconditions, checksNodesets) {
			reasons = append(reasons, fmt.Sprintf("empties %v without a check of the nodesets", id))
		}
	}
	return reasons
}

var listLogsCommand = regexp.MustCompile(
	`^(restatectl logs list|env -u RESTATECTL_ADDRESS restatectl logs list --single-address \S+)$`)

func checksNodesets(check actions.Instruction) bool {
	return strings.Contains(check.Text.String(), "no nodeset has") && listLogsCommand.MatchString(check.Command.String())
}

// mayBeInOpenSegment reports whether the given node may be in the nodeset of the log's open segment
// after the earlier steps of the plan. For as long as the node is read-write, any new segment may
// select it, whether a step or Restate itself opens that segment.
func (r *replay) mayBeInOpenSegment(id cluster.NodeID, log *snapshots.Log) bool {
	isSelectable := latestNodes(r.Status).Member(id).State.IsActive()
	open := lastSegment(r.Status, log).Placement
	mayBeMember := open != nil && slices.Contains(open.Nodeset, id)
	for _, step := range r.before {
		mayBeMember = mayBeMember || isSelectable
		switch {
		case movesLog(step, log.ID):
			mayBeMember = isSelectable
		case !slices.Contains(step.Args.Nodes, id):
		case slices.Contains(excludingActions, step.Action):
			isSelectable = false
		case step.Action == actions.RestoreWritable, step.Action == actions.RestoreOldDisk:
			isSelectable = true
		}
	}
	return mayBeMember || isSelectable
}

// checkWithheldEmptyStart checks the branch of a plan for lost disks. If that branch leaves a node
// in the state data-loss in an open segment, one of its steps must forbid starting the node with an
// empty disk, and must refer to the guide's section on lost disks.
func checkWithheldEmptyStart(status *health.Status, steps []actions.Step) (violations []string) {
	branch := lists.Filter(steps, func(step actions.Step) bool { return step.Branch != actions.DiskKept })
	hasFork := len(branch) < len(steps)
	forbidsEmptyStart := func(step actions.Step) bool {
		text := step.Do.String() + step.Command.String()
		return strings.Contains(text, "with an empty disk") && strings.Contains(text, "absent-nodes/when-a-disk-is-lost")
	}
	if !hasFork || !status.ShowsAllNodesets() || slices.ContainsFunc(branch, forbidsEmptyStart) {
		return nil
	}
	for _, open := range openSegments(status, branch) {
		for _, member := range latestNodes(status).Members(open.Placement.Nodeset) {
			if member.State.AwaitsRepair() {
				violations = append(violations,
					fmt.Sprintf("%v stays in the open segment %v, but no step forbids its empty start", member.Node, open.Loglet))
			}
		}
	}
	return violations
}
