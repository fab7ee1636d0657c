package page

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// A Plan is a list of steps as it is printed: those before a fork, its two branches, and the steps
// that both end with. A plan without a fork has one part.
type Plan []PlanPart

// A PlanPart holds consecutive steps of one branch, or of none.
type PlanPart struct {
	Branch actions.Branch
	// Precondition, unless it is empty, precedes the first branch, and applies to both.
	Precondition Precondition
	// Choice introduces a branch: "EITHER, if the old disk of N1 still exists:". It is empty for
	// steps that apply in any case.
	Choice string
	Goals  []PlanGoal
	// Remark names the problems that the steps leave. It may be empty.
	Remark string
}

// A Precondition holds checks as they are printed, before the steps that depend on them. It is
// empty if Checks is.
type Precondition struct {
	Label  string
	Checks actions.Instructions
}

func preconditionOf(step actions.Step) Precondition {
	return Precondition{step.PreconditionLabel(), step.Preconditions}
}

// splitSharedPrecondition returns the precondition with which both branches begin, and a copy of
// steps without it. If there is none, it returns an empty one and steps. A later precondition stays
// with its step, because the steps before it may affect the result.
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

// A PlanGoal holds at least one step. Title may be empty.
type PlanGoal struct {
	Title string
	Steps []actions.Step
}

// NewPlan arranges steps by their branches and goals. titleOf returns the title for consecutive
// steps with the same Goal. If it is nil, the plan shows no goals.
func NewPlan(steps []actions.Step, titleOf func([]actions.Step) string) (plan Plan) {
	has := func(branch actions.Branch) bool {
		return slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Branch == branch })
	}
	isChoice := has(actions.DiskKept) && has(actions.DiskLost) // the steps of one finding may lack a branch
	shared, steps := splitSharedPrecondition(steps)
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

// AddPlanSection adds a section with plan, unless it is empty. A single goal joins the title.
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

// AddStepsSection adds a section with numbered steps and without goals, unless steps is empty.
func (p *Page) AddStepsSection(title string, steps []actions.Step) {
	p.AddPlanSection(title, NewPlan(steps, nil))
}
