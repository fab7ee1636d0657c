package page

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// A Plan is a remediation plan, arranged for printing. Most plans have a single part. A plan that
// forks into two alternatives (see actions.Branch) has a part for the steps before the fork, one
// for each branch, and one for the steps that follow both branches.
type Plan []PlanPart

// A PlanPart holds consecutive steps of a plan that belong to the same branch, or to no branch.
type PlanPart struct {
	Branch actions.Branch
	// Precondition holds the checks that both branches begin with. It is set only in the part of the
	// first branch, and is printed before that branch. It may be empty.
	Precondition Precondition
	// Choice is the heading of a branch, such as "EITHER, if the old disk of N1 still exists:". It is
	// empty for steps outside the branches.
	Choice string
	Goals  []PlanGoal
	// Remark is printed after the steps, and lists the problems that they do not resolve. It may be
	// empty.
	Remark string
}

// A Precondition is a labelled list of checks, which is printed before the steps that depend on
// them. Nothing is printed if Checks is empty.
type Precondition struct {
	Label  string
	Checks actions.Instructions
}

func preconditionOf(step actions.Step) Precondition {
	return Precondition{step.PreconditionLabel(), step.Preconditions}
}

// splitSharedPrecondition extracts the precondition of the first steps of the two branches, if it
// is the same for both, so that it can be printed once. It returns that precondition, and a copy of
// the steps without it. Otherwise it returns an empty Precondition and the unchanged steps.
//
// The precondition of a later step is never extracted, because the steps before it may affect the
// result of its checks.
func splitSharedPrecondition(steps []actions.Step) (Precondition, []actions.Step) {
	kept := slices.IndexFunc(steps, func(step actions.Step) bool { return step.Branch == actions.DiskKept })
	lost := slices.IndexFunc(steps, func(step actions.Step) bool { return step.Branch == actions.DiskLost })
	if kept < 0 || lost < 0 {
		return Precondition{}, steps
	}
	shared, other := preconditionOf(steps[kept]), preconditionOf(steps[lost])
	if !slices.EqualFunc(shared.Checks, other.Checks, actions.Instruction.Equal) {
		return Precondition{}, steps
	}
	steps = slices.Clone(steps)
	for _, i := range []int{kept, lost} {
		steps[i].Preconditions = nil
	}
	shared.Label = "Before you choose:"
	return shared, steps
}

// A PlanGoal is a group of one or more consecutive steps that are printed under a common heading.
// The heading, Title, may be empty.
type PlanGoal struct {
	Title string
	Steps []actions.Step
}

// NewPlan arranges steps for printing. It splits them into parts by their Branch (see Plan). Within
// a part, consecutive steps with the same Goal form a group, and NewPlan calls titleOf to get the
// heading of each group. If titleOf is nil, the plan has no such headings.
func NewPlan(steps []actions.Step, titleOf func([]actions.Step) string) (plan Plan) {
	has := func(branch actions.Branch) bool {
		return slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Branch == branch })
	}
	isChoice := has(actions.DiskKept) && has(actions.DiskLost) // the steps of one finding may lack a branch
	shared, steps := splitSharedPrecondition(actions.WithOneSetup(steps))
	for i, run := range lists.Runs(steps, func(a, b actions.Step) bool { return a.Branch == b.Branch }) {
		part := PlanPart{Branch: run[0].Branch, Goals: groupByGoal(run, titleOf)}
		switch when := run[0].When.String() + ":"; {
		case part.Branch != "" && !isChoice:
			part.Choice = when
		case part.Branch == actions.DiskKept:
			part.Precondition = shared
			part.Choice = "EITHER, " + wording.Uncapitalize(when)
		case part.Branch == actions.DiskLost:
			part.Choice = "OR, " + wording.Uncapitalize(when)
		case i > 0:
			first := &part.Goals[0]
			first.Title = wording.JoinNonEmpty(", ", "In either case", wording.Uncapitalize(first.Title))
		}
		plan = append(plan, part)
	}
	return plan
}

func groupByGoal(steps []actions.Step, titleOf func([]actions.Step) string) []PlanGoal {
	if titleOf == nil {
		return []PlanGoal{{Steps: steps}}
	}
	runs := lists.Runs(steps, func(a, b actions.Step) bool { return a.Goal == b.Goal })
	return lists.Map(runs, func(run []actions.Step) PlanGoal { return PlanGoal{titleOf(run), run} })
}

// AddPlan adds the numbered steps of plan, unless it is empty.
func (p *Page) AddPlan(plan Plan) {
	if len(plan) > 0 {
		p.AddBlock(Block{Kind: PlanBlock, Indent: 2, Plan: plan})
	}
}

// AddPlanSection adds a section with the given title that contains the plan. It adds nothing if the
// plan is empty. If all steps are in a single group (see PlanGoal), the heading of that group is
// appended to the section's title instead of getting a line of its own.
func (p *Page) AddPlanSection(title string, plan Plan) {
	if len(plan) == 0 {
		return
	}
	if part := plan[0]; len(plan) == 1 && len(part.Goals) == 1 {
		title = wording.JoinNonEmpty(": ", title, wording.Uncapitalize(part.Goals[0].Title))
		part.Goals = []PlanGoal{{Steps: part.Goals[0].Steps}}
		plan = Plan{part}
	}
	p.AddSection(title)
	p.AddPlan(plan)
}

// AddStepsSection adds a section with the given title that lists the numbered steps, without
// headings for their goals. It adds nothing if there are no steps. The steps may be a selection from a
// plan, so they are numbered anew, from 1.
func (p *Page) AddStepsSection(title string, steps []actions.Step) {
	steps = slices.Clone(steps)
	for i := range steps {
		steps[i].Number = i + 1
	}
	p.AddPlanSection(title, NewPlan(steps, nil))
}
