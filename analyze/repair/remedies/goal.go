package remedies

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
)

// A Goal holds the actions of one condition, finding or command.
type Goal struct {
	Actions actions.List
	Stage   Stage
	// Fault is the condition of the status that the actions remedy, or nil.
	Fault *health.Condition
	// Rule is the rule of the finding that the actions resolve, or "".
	Rule string
	// IsAboutInput is set for an Unnumbered goal that concerns a damaged input file, and not the
	// cluster. The planner gives it its steps even if the plan for the cluster has ended or forked.
	IsAboutInput bool
}

// A Stage is a section of a plan. The actions of one stage are merged and ordered together, and all
// its steps precede those of the next stage.
type Stage int

// The stages, in order.
const (
	// Repair is for the conditions of the cluster, for errors, and for the blockers of a command.
	Repair Stage = iota
	// Prepare, Change and FollowUp surround a change that the operator has asked about.
	Prepare
	Change
	FollowUp
	// Later is for warnings. Its steps are in Plan.LaterSteps.
	Later
	// Unnumbered is for goals whose steps stay with their finding, and get no number. Each one is
	// planned on its own, for the cluster as it is after all other stages.
	Unnumbered
)
