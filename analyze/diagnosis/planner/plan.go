package planner

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// A Plan is the result of NewPlan. Its steps are numbered from 1, through both lists.
type Plan struct {
	// Steps are those of the stages before Later. The list is never nil.
	Steps []actions.Step
	// LaterSteps are those of the stage Later.
	LaterSteps []actions.Step
	// Origins has an entry for each of Steps and LaterSteps, in that order.
	Origins []*StepOrigin

	parts [][]*placedStep // by goal
	// start is the run before its first step, and numbered are Steps and LaterSteps with their
	// origins.
	start    *run
	numbered []*placedStep
	// stepCount is the number of steps so far, including those without a number.
	stepCount int
	// namesKubernetesGuide is true once a step refers to that guide.
	namesKubernetesGuide bool
}

// A StepOrigin says why a plan has a step.
type StepOrigin struct {
	// Goals are the indexes of the goals that ask for the step. If none does, they are those for which
	// it prepares, completes or replaces another step. The recheck has none.
	Goals []int
	Stage remedies.Stage
	// Disks are the nodes whose old disks the branch of the step brings back, or nil.
	Disks []cluster.NodeID
}

// Part returns, in order, the steps that carry out the actions of the given goals, with the steps
// that they depend on. Goals are given by their index in the call of NewPlan. The result is never
// nil.
func (p *Plan) Part(goals ...int) []actions.Step {
	var placed []*placedStep
	for _, i := range goals {
		placed = append(placed, p.parts[i]...)
	}
	slices.SortFunc(placed, func(a, b *placedStep) int { return cmp.Compare(a.position, b.position) })
	steps := []actions.Step{}
	for _, s := range slices.Compact(placed) {
		steps = append(steps, s.Step)
	}
	return steps
}

// A placedStep is a step in its final form.
type placedStep struct {
	actions.Step
	position int // among all steps, including those without a number
	origin   StepOrigin
	askers   []int // as in a queuedAction, from all branches and stages
}

// NewPlan merges and orders the actions of the goals, and runs them on a model of the cluster.
//
// Within a stage, actions are ordered by the phases of their kinds. A step whose precondition fails
// in the model is preceded by the steps that establish it. If nothing can, the step is left out,
// and the stage ends with a step of the kind NoKnownRepair that states what remains. A precondition
// that is unknown becomes a check of the step. Actions that earlier steps have covered get no step.
//
// A plan has at most one fork, on old disks: see planFork. It ends with that fork, or with the
// stage that repairs an outage. The goals that are left get its last step, which asks for a new
// capture. Plan.UpToNextCapture may end it earlier.
//
// While the status has health.StartUnsafe, the plan only preserves, and ends with ReadGuide.
//
// To include what the conditions of the cluster need, pass the result of Goals.
func NewPlan(status *health.Status, goals ...remedies.Goal) *Plan {
	var advice actions.List
	for _, goal := range goals {
		advice = append(advice, goal.Actions...)
	}
	return NewPlanUnder(FindProhibitions(status, advice), status, goals...)
}

// NewPlanUnder is like NewPlan for a capture on which rules have run. prohibitions is the result of
// FindProhibitions, and so includes those of findings that have no goal.
func NewPlanUnder(prohibitions health.Prohibitions, status *health.Status, goals ...remedies.Goal) *Plan {
	start := &run{model: capturedModel(status)}
	start.model.prohibitions = func() health.Prohibitions { return prohibitions }
	goals = withOneTrim(start.model.withoutRemovalsInOutage(goals))
	start.goals = start.model.withoutRecovery(withExclusiveActions(goals))
	plan, _ := planFrom(start)
	return plan
}

// planFrom plans all stages for start.goals. It also returns the run after the last numbered step.
func planFrom(start *run) (plan *Plan, main *run) {
	goals := start.goals
	plan = &Plan{Steps: []actions.Step{}, parts: make([][]*placedStep, len(goals)), start: start}
	main = start.clone()
	var byStage [remedies.Unnumbered + 1][]int
	for i, goal := range goals {
		byStage[goal.Stage] = append(byStage[goal.Stage], i)
	}
	for stage := remedies.Repair; stage < remedies.Later; stage++ {
		branches := main.planStage(byStage[stage])
		plan.Steps = append(plan.Steps, plan.recordStage(stage, branches)...)
	}
	plan.LaterSteps = plan.recordStage(remedies.Later, main.planStage(byStage[remedies.Later]))
	for _, i := range byStage[remedies.Unnumbered] {
		separate := main.clone()
		if goals[i].IsAboutInput || AreIndependent(goals[i].Actions) { // neither the plan's end nor its fork applies
			separate.hasEnded = false
			separate.model.earlyEnd = earlyEnd{}
			separate.branch, separate.when = "", nil
		}
		plan.recordStage(remedies.Unnumbered, separate.planStage([]int{i}))
	}
	return plan, main
}

// recordStage gives the steps of one stage their positions and numbers, adds them to the parts of
// their goals, and returns them. branches is the result of planStage.
func (p *Plan) recordStage(stage remedies.Stage, branches []*run) (steps []actions.Step) {
	placed := stepsOfStage(branches)
	if stage != remedies.Unnumbered && !p.namesKubernetesGuide {
		p.namesKubernetesGuide = addKubernetesGuide(placed)
	}
	for _, step := range placed {
		p.stepCount++
		step.position = p.stepCount
		if stage != remedies.Unnumbered {
			step.Number = p.stepCount
			step.origin.Stage = stage
			p.Origins = append(p.Origins, &step.origin)
			p.numbered = append(p.numbered, step)
		}
		steps = append(steps, step.Step)
	}
	for _, branch := range branches {
		branch.addStepsToParts(p.parts)
		if stage != remedies.Unnumbered {
			branch.recordAskers()
		}
	}
	return steps
}

// withOneTrim returns goals or, if the stage Repair trims logs, a copy in which it also has the goals
// of the stage Later that need nothing but a trim. One step then serves them all.
func withOneTrim(goals []remedies.Goal) []remedies.Goal {
	repairTrims := func(goal remedies.Goal) bool {
		return goal.Stage == remedies.Repair && goal.Actions.Has(actions.TrimLogs)
	}
	if !slices.ContainsFunc(goals, repairTrims) {
		return goals
	}
	return lists.Map(goals, func(goal remedies.Goal) remedies.Goal {
		if goal.Stage == remedies.Later && len(goal.Actions) == 1 && goal.Actions.Has(actions.TrimLogs) {
			goal.Stage = remedies.Repair
		}
		return goal
	})
}

// withExclusiveActions returns goals, or, if one of them has an exclusive action, a copy in which
// all have the actions of that goal.
func withExclusiveActions(goals []remedies.Goal) []remedies.Goal {
	isExclusive := func(action actions.Action) bool { return definitionOf(action.Kind).isExclusive }
	i := slices.IndexFunc(goals, func(goal remedies.Goal) bool {
		return goal.Stage != remedies.Unnumbered && slices.ContainsFunc(goal.Actions, isExclusive)
	})
	if i < 0 {
		return goals
	}
	return slices.Repeat([]remedies.Goal{{Actions: goals[i].Actions}}, len(goals))
}

// Steps returns the plan for the faults of a status for which no rules were run, such as a
// simulated one. The result is never nil.
func Steps(status *health.Status) []actions.Step { return NewPlan(status, Goals(status)...).Steps }

// Goals returns the remedies for the conditions of status: one goal for each, in their order.
func Goals(status *health.Status) []remedies.Goal {
	return remedies.ForConditions(status, func(a, b actions.Action) int { return rankOf(&a) - rankOf(&b) })
}

// GoalsBeforeRemoval returns the part of Goals that must be reached before the leaving nodes are
// removed, which may require restarts of other nodes: ruling out a network partition, repairing the
// nodes that stay, and saving what only their replicas have.
//
// A metadata server on standby is repaired even if it is the one leaving. The others cannot restart
// without its vote, and it would join again after being taken out of the store. A node that
// runs another cluster is stopped in any case, because the commands could reach that cluster.
func GoalsBeforeRemoval(status *health.Status, leaving ...cluster.NodeID) (goals []remedies.Goal) {
	for _, goal := range Goals(status) {
		mustPrecede := func(action actions.Action) bool {
			if definitionOf(action.Kind).forbidsRestart == ofAnyNode || action.Kind == actions.RejoinMetadataStore ||
				action.Kind == actions.SetAsideOtherCluster || goal.Fault.Kind == health.CannotReplay {
				return true
			}
			repairsNodes := isNodeRepair(goal.Fault, action) || remedies.IsExitRemedy(action.Kind)
			return repairsNodes && !lists.IsSubset(action.Args.Nodes, leaving)
		}
		goals = append(goals, remedies.Goal{Actions: lists.Filter(goal.Actions, mustPrecede)})
	}
	return goals
}

// isNodeRepair reports whether an action for the fault repairs impaired nodes, and does not merely
// route around them.
func isNodeRepair(fault *health.Condition, action actions.Action) bool {
	return fault.Kind.IsImpairment() && !definitionOf(action.Kind).onlyMitigates()
}

// AreIndependent reports whether the actions can be taken at any time, regardless of other steps,
// because they neither change the running cluster nor depend on it. That is true of an empty list.
func AreIndependent(list actions.List) bool {
	return lists.All(list, func(action actions.Action) bool { return isIndependent(&action) })
}

func isIndependent(action *actions.Action) bool {
	return definitionOf(action.Kind).isIndependent && action.Risk == ""
}

// An actionKey is equal for actions that one step can cover: those that differ at most in their
// nodes, logs and partitions. It is the only definition of "the same step".
type actionKey struct {
	kind actions.Kind
	rest string
}

func keyOf(action *actions.Action) actionKey {
	if definitionOf(action.Kind).isSingular {
		return actionKey{kind: action.Kind}
	}
	rest := action.Args
	rest.Nodes, rest.Logs, rest.Partitions = nil, nil, nil
	hasOnlyIDs := rest.IsZero() && rest.Text == "" && rest.Count == 0 && rest.Total == 0
	if hasOnlyIDs && !action.IsWorded() { // the usual case needs no formatting
		return actionKey{kind: action.Kind}
	}
	return actionKey{action.Kind, fmt.Sprint(rest, action.Do.Key(), action.Command.Key(), action.Warning.Key())}
}

// mergeActions returns one action that covers all of same, which have equal keys. An empty list of
// logs or partitions means all of them, and prevails.
func mergeActions(same actions.List) actions.Action {
	merged := same[0]
	if len(same) == 1 || definitionOf(merged.Kind).isSingular {
		return merged
	}
	merged.Args.Nodes, merged.Args.Logs, merged.Args.Partitions = nil, nil, nil
	var allLogs, allPartitions bool
	for i := range same {
		args := &same[i].Args
		// Each finding of a fault has the action of that fault, with all its nodes.
		if i == 0 || !slices.Equal(args.Nodes, same[i-1].Args.Nodes) {
			merged.Args.Nodes = append(merged.Args.Nodes, args.Nodes...)
		}
		merged.Args.Logs = append(merged.Args.Logs, args.Logs...)
		merged.Args.Partitions = append(merged.Args.Partitions, args.Partitions...)
		allLogs = allLogs || len(args.Logs) == 0
		allPartitions = allPartitions || len(args.Partitions) == 0
	}
	merged.Args.Nodes = lists.SortedUnion(merged.Args.Nodes)
	merged.Args.Logs = lists.SortedUnion(merged.Args.Logs)
	merged.Args.Partitions = lists.SortedUnion(merged.Args.Partitions)
	if allLogs {
		merged.Args.Logs = nil
	}
	if allPartitions {
		merged.Args.Partitions = nil
	}
	return merged
}

// covers reports whether the step for action also carries out other.
func covers(action *actions.Action, other *actions.Action) bool {
	if action.Kind != other.Kind || keyOf(action) != keyOf(other) {
		return false
	}
	if definitionOf(action.Kind).isSingular {
		return true
	}
	return lists.IsSubset(other.Args.Nodes, action.Args.Nodes) &&
		includes(action.Args.Logs, other.Args.Logs) &&
		includes(action.Args.Partitions, other.Args.Partitions)
}
