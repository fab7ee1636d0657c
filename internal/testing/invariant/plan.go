package invariant

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// checkPlan requires that a result has one plan, of which each finding shows a part, and that every
// error of a built-in rule has steps, unless it is suppressed.
func checkPlan(r *diagnosis.Result) (violations []string) {
	plan := slices.Concat(r.Steps, r.LaterSteps)
	violations = CheckSteps(r.Health, plan)
	for i := range r.Findings {
		f, previous := &r.Findings[i], 0
		for _, step := range f.Steps {
			if step.Number > len(plan) || step.Number > 0 && (step.Number <= previous || !step.Equal(plan[step.Number-1])) {
				violations = append(violations, fmt.Sprintf("the steps of %s are no part of the plan", f.Fingerprint))
			}
			previous = max(previous, step.Number)
		}
		violations = append(violations, checkActions(f.Steps)...)
		if f.Suppressed != nil && len(f.Steps) > 0 {
			violations = append(violations, "the suppressed finding "+f.Fingerprint+" has steps")
		}
		if f.Severity == lint.Error && len(f.Steps) == 0 && f.Suppressed == nil && !strings.HasPrefix(f.Rule, lint.CustomRulePrefix) {
			violations = append(violations, "the error "+f.Fingerprint+" has no step, and the plan does not say that it remains")
		}
	}
	return violations
}

// changingCommand matches the restatectl commands that change a running cluster.
var changingCommand = regexp.MustCompile(`restatectl .*(--trim-log|set-\w+-state|config set|(add|remove)-node|nodes remove|reconfigure|unfreeze|unpin)`)

// checkActions requires a known action for each step, and one with preconditions for a command that
// changes the cluster.
func checkActions(steps []actions.Step) (violations []string) {
	for _, step := range steps {
		if !slices.Contains(actionIDs, step.Action) ||
			changingCommand.MatchString(step.Command.String()) && !remediation.ChangesCluster(step.Action) {
			violations = append(violations, fmt.Sprintf("the step %q has the action %q", step.LabelledLines(), step.Action))
		}
	}
	return violations
}

var actionIDs = remediation.ActionKinds()

// CheckSteps returns what is wrong with a whole plan for the cluster st. It follows each branch with
// a model of its own, which knows only conditions that are necessary for a step to succeed, and
// shares no code with the planner.
func CheckSteps(st *health.Status, steps []actions.Step) (violations []string) {
	violations = slices.Concat(checkActions(steps), checkFork(steps), checkDisksComeFirst(st, steps),
		checkColdStart(st, steps), checkStandIn(st, steps))
	for i, step := range steps {
		if step.Number != i+1 {
			violations = append(violations, fmt.Sprintf("step %d has the number %d", i+1, step.Number))
		}
		if k := repeatedStep(steps[:i], step); k >= 0 {
			violations = append(violations, fmt.Sprintf("step %d (%s) repeats step %d", i+1, step.Action, k+1))
		}
	}
	for _, skipped := range []actions.Branch{actions.DiskKept, actions.DiskLost} {
		branch := slices.DeleteFunc(slices.Clone(steps), func(step actions.Step) bool { return step.Branch == skipped })
		for i := range branch {
			for _, why := range (&replay{st, branch[:i], branch[i+1:]}).objections(&branch[i]) {
				violations = append(violations, fmt.Sprintf("step %d (%s) %s", branch[i].Number, branch[i].Action, why))
			}
		}
	}
	return violations
}

// A replay is one point of a plan without branches.
type replay struct {
	*health.Status
	before, after []actions.Step
}

// did reports whether an earlier step has one of the actions.
func (r *replay) did(kinds ...actions.Kind) bool {
	return slices.ContainsFunc(r.before, func(step actions.Step) bool { return slices.Contains(kinds, step.Action) })
}

// didFor is like did, for a step that names the node id.
func (r *replay) didFor(id cluster.NodeID, kinds ...actions.Kind) bool {
	return slices.ContainsFunc(r.before, func(step actions.Step) bool {
		return slices.Contains(kinds, step.Action) && slices.Contains(slices.Concat(step.Args.Nodes, step.Args.OtherNodes), id)
	})
}

// checked reports whether step, or an earlier one, has the check.
func (r *replay) checked(step *actions.Step, check actions.Check) bool {
	hasCheck := func(s actions.Step) bool { return slices.Contains(s.Checks, check) }
	return hasCheck(*step) || slices.ContainsFunc(r.before, hasCheck)
}

// trimFallbacks are the actions that say what to do if a trim fails.
var trimFallbacks = []actions.Kind{
	actions.SnapshotForStandIn, actions.AcceptReference,
	actions.CheckFullCapture, actions.CaptureAgain, actions.NoKnownRepair,
}

// objections returns the reasons why step cannot succeed, or does harm of which it does not warn.
func (r *replay) objections(step *actions.Step) (reasons []string) {
	objectIf := func(condition bool, reason string) {
		if condition {
			reasons = append(reasons, reason)
		}
	}
	needsWorkers := step.Action == actions.AwaitNewLeaders || remediation.ChangesCluster(step.Action) ||
		slices.Contains(diskActions, step.Action)
	objectIf(needsWorkers && r.did(actions.StopWorkers), "follows the stop of all workers")
	e := r.Evidence()
	nodes := e.Capture.EffectiveMetadata().Nodes
	for _, other := range slices.Concat(r.before, r.after) {
		// a warning applies until its step is done, and nothing ends that of a step without a repair
		if other.Number > step.Number || other.Action == actions.NoKnownRepair {
			isForbidden := func(id cluster.NodeID) bool { return remediation.ForbidsRestartOf(other, id) }
			restarts := !step.Downtime.Permanent && (slices.ContainsFunc(step.Downtime.Nodes, isForbidden) ||
				step.Downtime.AnyNode && isForbidden(0))
			starts := other.Action == actions.NoKnownRepair && len(other.Args.Nodes) > 0 && slices.ContainsFunc(step.Args.Nodes, isForbidden) &&
				(step.Action == actions.StartNodes || step.Action == actions.StartIfExited)
			objectIf(restarts || starts, fmt.Sprintf("is forbidden by step %d", other.Number))
		}
	}
	snapshotsAhead := len(e.Durability.PartitionsWhere(func(p *durability.Partition) bool { return p.SnapshotAheadOfLog })) > 0
	warns := step.Risk != "" && step.Warning != nil
	switch step.Action {
	case actions.TrimLogs:
		shared := e.Durability.Destinations == durability.SharedDestination || r.did(actions.ConfigureSnapshots,
			actions.ChangeSnapshotDestination, actions.AbandonSnapshots)
		mayBeShared := e.Durability.Destinations == durability.UnknownDestinations || e.Durability.Destinations == durability.DifferentEndpoints
		objectIf(!shared && (!mayBeShared || !r.checked(step, actions.RepositoryIsShared)), "trims without a shared snapshot repository")
		objectIf(snapshotsAhead && !r.did(actions.AbandonSnapshots), "trims although a snapshot is newer than its log")
		hasFallback := slices.ContainsFunc(r.after, func(next actions.Step) bool {
			return slices.Contains(trimFallbacks, next.Action) || r.Service == health.Outage
		})
		objectIf(r.lacksWriteQuorum(step.Args.Logs) && !hasFallback, "relies on the trim of a segment without a write quorum")
	case actions.NoKnownRepair:
		objectIf(!strings.Contains(step.Do.String(), "all disks and snapshots"), "does not say what to keep")
		objectIf(r.Service == health.Outage && step.Risk == "" && r.did(diskActions...),
			"gives up although an earlier step may end the outage")
	case actions.ConfigureSnapshots:
		objectIf(snapshotsAhead && !r.did(actions.AbandonSnapshots), "lets replicas import snapshots that are newer than their logs")
	case actions.AwaitPartitionsMoved:
		table := e.Capture.EffectiveMetadata().Partitions
		staying := nodes.Registered(func(n *snapshots.Node) bool {
			return n.HasRole(cluster.RoleWorker) && !slices.Contains(step.Args.Nodes, n.ID)
		})
		objectIf(table != nil && len(staying) < table.Replication.Copies() && !r.did(actions.AddNode, actions.AddWorker,
			actions.LowerPartitionReplication, actions.RaisePartitionReplication), "waits although too few workers remain")
	case actions.DrainWorker:
		objectIf(len(r.SnapshotCoverage.Missing) > 0 && !r.did(actions.CreateMissingSnapshots, actions.AbandonSnapshots),
			"drains a worker although a partition cannot be rebuilt")
	case actions.StartEmpty:
		objectIf(slices.ContainsFunc(step.Args.Nodes, func(id cluster.NodeID) bool {
			return !nodes.Get(id).StorageState.IsProvisioning() && !r.didFor(id, actions.AllowEmptyDisk)
		}), "starts a node that Restate expects to have data")
	case actions.AllowEmptyDisk:
		objectIf(!warns && slices.ContainsFunc(step.Args.Nodes, func(id cluster.NodeID) bool { return slices.Contains(r.NodesWith(health.UnderReplicated), id) }),
			"gives up copies without a warning")
	case actions.LowerLogReplication, actions.LowerPartitionReplication, actions.RecreateLostNode,
		actions.RestoreOldDisk, actions.EnableLogServerReads:
		objectIf(!warns, "makes data less safe without a warning")
	}
	return reasons
}

// lacksWriteQuorum reports whether a segment of logs, or of any log if that is empty, has lost so many
// members that it has fewer than it needs copies, and no earlier step has brought them back.
func (r *replay) lacksWriteQuorum(logs []cluster.LogID) bool {
	s := r.Evidence().Capture
	if !r.IsAssessed() {
		return false
	}
	isLost := func(m cluster.Member) bool {
		return (m.Class.IsAbsent() || m.State.HasLostData() || m.State.HoldsNoData()) &&
			!r.didFor(m.Node, actions.StartRemovedNode, actions.StartEmpty, actions.RecreateLostNode,
				actions.RestoreOldDisk, actions.EnableLogServerReads)
	}
	for log := range s.Logs.All() {
		for i := range log.Segments {
			placement := log.Segments[i].Placement
			if placement == nil || placement.MemberCounts.Lost == 0 || placement.MemberCounts.Undetermined > 0 ||
				placement.MemberCounts.Effective() == 0 && !log.IsOpen(i) || // it reports itself as trimmed
				len(logs) > 0 && !slices.Contains(logs, log.ID) {
				continue
			}
			if len(slices.DeleteFunc(cluster.Distinct(s.EffectiveMetadata().Nodes.Members(placement.Nodeset)), isLost)) < placement.Replication.Copies() {
				return true
			}
		}
	}
	return false
}

// repeatedStep returns the index of the earlier step of its branch that step repeats, or -1. A trim
// is no repeat if one of its logs has a newly sealed segment.
func repeatedStep(earlier []actions.Step, step actions.Step) int {
	isTrimmed := func(id cluster.LogID) bool { return len(step.Args.Logs) == 0 || slices.Contains(step.Args.Logs, id) }
	for k, other := range slices.Backward(earlier) {
		seals := strings.Contains(other.Command.String(), "logs reconfigure")
		switch {
		case other.Branch != "" && other.Branch != step.Branch:
		case step.Equal(other):
			return k
		case step.Action == actions.TrimLogs && seals && slices.ContainsFunc(other.Args.Logs, isTrimmed):
			return -1
		}
	}
	return -1
}
