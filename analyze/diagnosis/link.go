package diagnosis

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file decides which problems each step of a plan repairs. It changes neither the actions nor
// the order of the steps.

func problemID(problem *analyze.Problem) actions.ProblemID {
	return actions.ProblemID(problem.Causes[0].Fingerprint)
}

func conditionID(condition *health.Condition) actions.ProblemID {
	return actions.ProblemID(condition.Kind)
}

// link returns plan.Steps and plan.LaterSteps with two more fields filled in: Problems, the
// problems that the step repairs, and Goal. It also completes the Steps of the findings (see
// completeSteps).
func (index *goalIndex) link(plan *planner.Plan) (first, later []actions.Step) {
	steps, origins := slices.Concat(plan.Steps, plan.LaterSteps), plan.Origins
	if len(steps) == 0 {
		return plan.Steps, plan.LaterSteps
	}
	owners := index.problemsByGoal()
	for i := range steps {
		if steps[i].Action != actions.CheckAgain {
			steps[i].Problems = index.problemsOfStep(steps[i], origins[i], owners)
		}
	}
	index.linkUnexplainedOutages(steps, origins)
	first, later = slices.Clip(steps[:len(plan.Steps)]), steps[len(plan.Steps):]
	planner.NameGoals(first)
	planner.NameGoals(later)
	for _, problem := range index.result.Problems {
		completeSteps(problem, steps)
	}
	return first, later
}

// problemsByGoal returns, for each index of index.goals, the problems that this goal is meant to
// resolve.
func (index *goalIndex) problemsByGoal() [][]*analyze.Problem {
	owners := make([][]*analyze.Problem, len(index.goals))
	for i, goal := range index.goals {
		if goal.Fault != nil {
			owners[i] = index.result.problemsBehind(goal.Fault)
		}
	}
	for _, problem := range index.result.Problems {
		for _, f := range problem.Findings() {
			if goal, hasGoal := index.ownGoals[f]; hasGoal {
				owners[goal] = append(owners[goal], problem)
			}
		}
	}
	return owners
}

// problemsBehind returns the problems that are responsible for a condition. These are the problems
// with a finding that reports the condition. If there are none and the condition is a consequence
// of some fault, they are the errors and warnings about its nodes or, failing that, about an
// outage. The result is empty for a condition that stands alone, such as a failed request.
func (r *Result) problemsBehind(condition *health.Condition) []*analyze.Problem {
	reporting := problemsWith(r.Problems, func(f *lint.Finding) bool {
		return r.FaultOf(f) == condition || reportsMemberOf(f, condition)
	})
	if len(reporting) > 0 || !condition.Kind.IsConsequence() {
		return reporting
	}
	serious := lists.Filter(r.Problems, isSerious)
	if about := problemsAbout(serious, condition.Nodes); len(about) > 0 {
		return about
	}
	return lists.Filter(serious, func(p *analyze.Problem) bool { return p.Outage })
}

// problemsOfStep returns the ids of the problems that step repairs, in ascending order. If the step
// was planned only for conditions of the cluster that belong to no problem, it returns the ids of
// those conditions instead. owners is the result of problemsByGoal.
func (index *goalIndex) problemsOfStep(
	step actions.Step, origin *planner.StepOrigin, owners [][]*analyze.Problem,
) []actions.ProblemID {
	var problems []*analyze.Problem
	var conditions []actions.ProblemID
	for _, goal := range origin.Goals {
		problems = append(problems, owners[goal]...)
		if fault := index.goals[goal].Fault; fault != nil && len(owners[goal]) == 0 {
			conditions = append(conditions, conditionID(fault))
		}
	}
	if len(problems) == 0 {
		return lists.SortedUnion(conditions)
	}
	isOwner := func(p *analyze.Problem) bool { return slices.Contains(problems, p) }
	problems = lists.Filter(index.result.Problems, isOwner) // removes duplicates
	// The list can be too broad: one condition can span several problems, and a step that brings back
	// an old disk serves all goals. Each test below narrows the list, unless nothing would remain.
	prefer := func(closer []*analyze.Problem) {
		if len(closer) > 0 {
			problems = closer
		}
	}
	prefer(lists.Filter(problems, isSerious))
	prefer(problemsAbout(problems, origin.Disks))
	prefer(lists.Filter(problems, func(p *analyze.Problem) bool { return anyLists(p.Causes, step) }))
	prefer(problemsAbout(problems, planner.NodesOf(step)))
	return lists.SortedUnion(lists.Map(problems, problemID))
}

// linkUnexplainedOutages finds the outages that have no known cause and no steps of their own. It
// adds each to the Problems of every step that repairs a fault, because any of these steps may end
// the outage.
func (index *goalIndex) linkUnexplainedOutages(steps []actions.Step, origins []*planner.StepOrigin) {
	isForFault := func(goal int) bool {
		fault := index.goals[goal].Fault
		return fault != nil && fault.Kind.Topic() <= lint.TopicData
	}
	for _, problem := range index.result.Problems {
		id := problemID(problem)
		isOutage := isSerious(problem) && index.result.UrgencyOf(problem.Causes[0]).Topic == lint.TopicOutage
		if !isOutage || hasOwnSteps(problem) || len(stepsFor(steps, id)) > 0 {
			continue
		}
		for i := range steps {
			if slices.ContainsFunc(origins[i].Goals, isForFault) {
				steps[i].Problems = lists.SortedUnion(steps[i].Problems, []actions.ProblemID{id})
			}
		}
	}
}

// completeSteps makes sure that the findings of problem list every step of plan that repairs it. A
// step that was planned for a condition may be listed by none of them, and is then added to the
// Steps of each finding.
func completeSteps(problem *analyze.Problem, plan []actions.Step) {
	findings := problem.Findings()
	for _, step := range stepsFor(plan, problemID(problem)) {
		if anyLists(findings, step) {
			continue
		}
		afterPlan := len(plan) + 1 // sorts unnumbered steps last
		for _, f := range findings {
			f.Steps = append(slices.Clip(f.Steps), step)
			slices.SortStableFunc(f.Steps, func(a, b actions.Step) int {
				return cmp.Compare(cmp.Or(a.Number, afterPlan), cmp.Or(b.Number, afterPlan))
			})
		}
	}
}

// dropUnrelatedSteps shortens the Steps of the findings in the section "Can wait". Each list then
// ends with the last step that its finding asks for, because later steps repair other problems.
// first and later are the urgent steps of the plan, and those that can wait.
func (index *goalIndex) dropUnrelatedSteps(first, later []actions.Step) {
	if len(first)+len(later) == 0 {
		return
	}
	isOwn := func(f *lint.Finding, step actions.Step) bool {
		asksForStep := func(goal int) bool { return index.goals[goal].Actions.Has(step.Action) }
		return step.Number == 0 || slices.ContainsFunc(index.byFinding[f], asksForStep)
	}
	planned := *index.result
	planned.Steps, planned.LaterSteps = first, later
	for _, entry := range NewOutline(&planned).Minor {
		for _, f := range entry.Problem.Findings() {
			for len(f.Steps) > 0 && !isOwn(f, f.Steps[len(f.Steps)-1]) {
				f.Steps = f.Steps[:len(f.Steps)-1]
			}
		}
	}
}

// anyLists reports whether one of the given findings lists, in its Steps, a step with the same
// number as step.
func anyLists(findings []*lint.Finding, step actions.Step) bool {
	return slices.ContainsFunc(findings, func(f *lint.Finding) bool {
		return slices.ContainsFunc(f.Steps, func(listed actions.Step) bool { return listed.Number == step.Number })
	})
}

func isSerious(problem *analyze.Problem) bool { return problem.Severity >= lint.Warning }

// stepsFor returns the steps whose Problems contain id.
func stepsFor(steps []actions.Step, id actions.ProblemID) []actions.Step {
	return lists.Filter(steps, func(step actions.Step) bool { return slices.Contains(step.Problems, id) })
}

// problemsAbout returns the problems that contain a finding whose subject is one of the given
// nodes. A finding about a replica on such a node does not count.
func problemsAbout(problems []*analyze.Problem, nodes []cluster.NodeID) []*analyze.Problem {
	sorted := NodeList(lists.SortedUnion(nodes))
	return problemsWith(problems, func(f *lint.Finding) bool {
		return f.Subject.Node != nil && f.Subject.Partition == nil && sorted.Has(*f.Subject.Node)
	})
}

func problemsWith(problems []*analyze.Problem, matches func(*lint.Finding) bool) []*analyze.Problem {
	return lists.Filter(problems, func(p *analyze.Problem) bool { return slices.ContainsFunc(p.Findings(), matches) })
}
