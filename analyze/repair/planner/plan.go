package planner

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A Plan is the result of NewPlan. Its steps are numbered from 1, through both lists.
type Plan struct {
	// Steps are those of the stages before Later. The list is never nil.
	Steps []actions.Step
	// LaterSteps are those of the stage Later.
	LaterSteps []actions.Step
	// Origins contains one entry for each step of Steps, followed by one for each of LaterSteps.
	Origins []*StepOrigin

	parts [][]*placedStep // by goal
	// start is the run before the first step, from which the plan can be computed again. numbered
	// contains the steps of Steps and LaterSteps, together with their origins.
	start    *run
	numbered []*placedStep
	// stepCount is the number of steps so far, including those without a number.
	stepCount int
	// namesKubernetesGuide is true once a step refers to the guide to Kubernetes, which a plan
	// mentions only once.
	namesKubernetesGuide bool
}

// A StepOrigin records why a step is in a plan.
type StepOrigin struct {
	// Goals are the indexes of the goals that ask for the step's action. If no goal does, they are the
	// goals of the steps that this step prepares, completes or replaces. The list is empty for the
	// recheck.
	Goals []int
	Stage remedies.Stage
	// Disks are the nodes whose old disks the branch DiskKept brings back, if the step is in that
	// branch. Otherwise the list is nil.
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
	askers   []int // queuedAction.askers, merged over all branches and stages
}

// NewPlan returns the steps that carry out the actions of the goals in the cluster that status
// describes. It merges and orders the actions, and runs them on a model of the cluster.
//
// Within a stage, actions are ordered by the phases of their kinds. A step whose precondition fails
// in the model is preceded by the steps that establish it. If nothing can, the step is left out,
// and the stage ends with a step of the kind NoKnownRepair that states what remains. A precondition
// that is unknown becomes a check of the step. An action gets no step if earlier steps have already
// carried it out.
//
// A plan has at most one fork, on whether old disks still exist: see planFork. The plan ends with
// that fork, or with the stage that repairs an outage. The remaining goals are assigned to the last
// step, which asks for a new capture. Plan.UpToNextCapture may end the plan earlier.
//
// While status has the condition health.StartUnsafe, the plan only preserves data, and ends with
// the step ReadGuide.
//
// To include the repairs for the conditions of the cluster, pass the result of Goals.
func NewPlan(status *health.Status, goals ...remedies.Goal) *Plan {
	var advice actions.List
	for _, goal := range goals {
		advice = append(advice, goal.Actions...)
	}
	return NewPlanUnder(FindRestartBans(status, advice), status, goals...)
}

// NewPlanUnder is like NewPlan, but obeys the given bans instead of deriving them from the
// goals. Use it after rules have run, and pass the result of FindRestartBans: a finding can forbid
// restarts even if it has no goal, for example because it is suppressed.
func NewPlanUnder(bans health.RestartBans, status *health.Status, goals ...remedies.Goal) *Plan {
	start := &run{model: capturedModel(status)}
	start.model.bans = func() health.RestartBans { return bans }
	goals = withOneTrim(start.model.withoutRemovalsInOutage(goals))
	start.goals = start.model.withoutRecovery(withExclusiveActions(goals))
	start.model.route = sync.OnceValue(func() route { return newRoute(status, start.goals) })
	plan, _ := planFrom(start)
	return plan
}

// planFrom plans all stages for start.goals, and leaves start unchanged. main is the state of the
// run after the last numbered step.
func planFrom(start *run) (plan *Plan, main *run) {
	goals := start.goals
	plan = &Plan{Steps: []actions.Step{}, parts: make([][]*placedStep, len(goals)), start: start}
	main = start.clone()
	var byStage [remedies.Unnumbered + 1][]int
	for i, goal := range goals {
		byStage[goal.Stage] = append(byStage[goal.Stage], i)
	}
	if start.model.isTruncated() { // no goal asks for this step
		separate := start.clone()
		separate.apply(queuedAction{follows: noStep, Action: actions.Recapture.Described("Get a whole copy of the archive, " +
			"or capture again, and use that instead: this report rests on only a part of it.")}, nil)
		plan.Steps = append(plan.Steps, plan.recordStage(remedies.Repair, []*run{separate})...)
	}
	for stage := remedies.Repair; stage < remedies.Later; stage++ {
		branches := main.planStage(byStage[stage])
		plan.Steps = append(plan.Steps, plan.recordStage(stage, branches)...)
	}
	plan.LaterSteps = plan.recordStage(remedies.Later, main.planStage(byStage[remedies.Later]))
	for _, i := range byStage[remedies.Unnumbered] {
		separate := main.clone()
		if goals[i].IsAboutInput || AreIndependent(goals[i].Actions) { // ignore the end of the plan, and its fork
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

// withOneTrim lets one trim serve both errors and warnings. If a goal of the stage Repair trims
// logs, it returns a copy of goals in which each goal of the stage Later that consists only of a
// trim is moved to the stage Repair. Otherwise it returns goals.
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

// withExclusiveActions handles an action that must not be combined with other steps (see
// exclusively). It looks for the first goal that contains such an action, ignoring the
// stage Unnumbered. If there is one, it returns a list as long as goals, in which every goal has
// the actions of that goal. Otherwise it returns goals unchanged.
func withExclusiveActions(goals []remedies.Goal) []remedies.Goal {
	isExclusive := func(action actions.Action) bool { return definitionOf(action.Kind).planned == exclusively }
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

// Goals returns one goal for each condition of status, in the order of the conditions. Each goal
// contains the actions that remedy its condition.
func Goals(status *health.Status) []remedies.Goal {
	return remedies.ForConditions(status, func(a, b actions.Action) int { return rankOf(&a) - rankOf(&b) })
}

// GoalsBeforeRemoval returns the result of Goals, reduced to the actions that must be done before
// the nodes in leaving are removed. A removal may require restarts of other nodes, so these actions
// rule out a network partition or a firewall, repair the nodes that stay, and save the records that only their
// replicas have.
//
// A metadata server on standby is repaired even if it is leaving. The other nodes cannot restart
// without its vote, and it would join again after being taken out of the metadata store. A node
// that runs another cluster is always stopped, because the commands could otherwise reach that
// cluster.
func GoalsBeforeRemoval(status *health.Status, leaving ...cluster.NodeID) (goals []remedies.Goal) {
	for _, goal := range Goals(status) {
		mustPrecede := func(action actions.Action) bool {
			if definitionOf(action.Kind).forbidsRestart == ofAnyNode || action.Kind == actions.RejoinMetadataStore ||
				action.Kind == actions.SetAsideOtherCluster || goal.Fault.Kind == health.CannotReplay ||
				definitionOf(action.Kind).savesReplicas() || goal.Fault.Kind == health.NodesUnconnected {
				return true
			}
			repairsNodes := isNodeRepair(goal.Fault, action) || remedies.IsExitRemedy(action.Kind)
			return repairsNodes && !lists.IsSubset(action.Args.Nodes, leaving)
		}
		goals = append(goals, remedies.Goal{Actions: lists.Filter(goal.Actions, mustPrecede)})
	}
	return goals
}

// SavingSteps returns those of steps that write to disk what only running replicas have. A gate that
// does not print the whole plan must still print these.
func SavingSteps(steps []actions.Step) []actions.Step {
	return lists.Filter(steps, func(step actions.Step) bool { return definitionOf(step.Action).savesReplicas() })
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
	return definitionOf(action.Kind).planned == independently && action.Risk == ""
}

// An actionKey is equal for actions that one step can cover: those that differ at most in their
// nodes, logs and partitions. It is the only definition of "the same step".
type actionKey struct {
	kind        actions.Kind
	hasTakenIDs bool
	rest        string
}

func keyOf(action *actions.Action) actionKey {
	if definitionOf(action.Kind).planned == onlyOnce {
		return actionKey{kind: action.Kind}
	}
	key := actionKey{kind: action.Kind, hasTakenIDs: action.HasTakenIDs}
	rest := action.Args
	rest.Nodes, rest.Logs, rest.Partitions = nil, nil, nil
	hasOnlyIDs := rest.IsZero() && rest.Text == "" && rest.Count == 0 && rest.Total == 0
	if hasOnlyIDs && !action.IsWorded() { // the usual case needs no formatting
		return key
	}
	key.rest = fmt.Sprint(rest, action.Do.Key(), action.Command.Key(), action.Warning.Key())
	return key
}

// mergeActions returns one action that covers all of same, which have equal keys. An empty list of
// logs or partitions means all of them, and prevails.
func mergeActions(same actions.List) actions.Action {
	merged := same[0]
	if len(same) == 1 || definitionOf(merged.Kind).planned == onlyOnce {
		return merged
	}
	merged.Args.Nodes, merged.Args.Logs, merged.Args.Partitions = nil, nil, nil
	var allLogs, allPartitions bool
	for i := range same {
		args := &same[i].Args
		// All findings of one fault repeat the same action with the same nodes, so skip a list that
		// equals the previous one.
		if i == 0 || !lists.Equal(args.Nodes, same[i-1].Args.Nodes) {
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
	if definitionOf(action.Kind).planned == onlyOnce {
		return true
	}
	return lists.IsSubset(other.Args.Nodes, action.Args.Nodes) &&
		includes(action.Args.Logs, other.Args.Logs) &&
		includes(action.Args.Partitions, other.Args.Partitions)
}
