package report

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
)

// A Step is one instruction to the operator. See actions.Step.
type Step struct {
	// ID is the position in the plan, from 1, which other formats print as the step's number. It is
	// 0 for advice outside any plan.
	ID int `json:"id,omitempty"`
	// Stage is empty in a plan that has no stages, such as that of a removal.
	Stage               Stage        `json:"stage,omitempty"`
	Action              string       `json:"action,omitempty"`
	Args                message.Args `json:"args,omitzero"`
	Branch              string       `json:"branch,omitempty"`
	When                string       `json:"when,omitempty"`
	Precondition        string       `json:"precondition,omitempty"`
	PreconditionCommand string       `json:"precondition_command,omitempty"`
	Do                  string       `json:"do,omitempty"`
	Checks              []string     `json:"checks,omitempty"`
	Command             string       `json:"command,omitempty"`
	Warning             string       `json:"warning,omitempty"`
	Risk                string       `json:"risk,omitempty"`
	Verification        string       `json:"verification,omitempty"`

	Goal     string              `json:"goal,omitempty"`
	Reason   string              `json:"reason,omitempty"`
	Problems []actions.ProblemID `json:"problems,omitempty"`
}

// A Stage is the part of a plan that a step belongs to. It tells the operator when the step is due.
type Stage string

// The stages, in the order in which a plan lists them.
const (
	Repair Stage = "repair" // for outages and errors
	Later  Stage = "later"  // for warnings, after the repair
	// Separate steps are not part of the plan's sequence. They belong only to the findings that refer
	// to them: notes, suppressed findings, and findings that can be resolved at any time.
	Separate Stage = "separate"
)
