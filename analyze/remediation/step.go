package remediation

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

// A Step is one instruction to the operator. Its parts are messages, which are rendered as text
// only when they are printed.
type Step struct {
	// Do describes what the operator does.
	Do message.Message `json:"do"`
	// Command is the shell command to run. It is nil if the step has none.
	Command message.Message `json:"command"`
	// Warning describes what the operator must avoid. It is nil if the step has none.
	Warning message.Message `json:"warning"`
	// Verification describes how to confirm that the step succeeded. It is nil if the next step
	// confirms it, or if a failure is reported as an error.
	Verification message.Message `json:"verification"`
	// Risk classifies the warning. It is empty for most steps.
	Risk Risk `json:"risk,omitempty"`
	// Action identifies the catalog entry. It is empty for a step that a rule defines itself.
	Action ActionID `json:"action,omitempty"`
	// Args are the nodes, logs and partitions that the action applies to.
	Args message.Args `json:"-"`
	// Downtime lists the nodes that the step stops or restarts, for Diagnosis.Simulate.
	Downtime Downtime `json:"-"`
	// Interruption is the simulated effect of Downtime, which Warning describes.
	Interruption Interruption `json:"-"`
	// KeepRunning are the nodes that, as Warning states, must not stop until the step is done.
	KeepRunning []cluster.NodeID `json:"-"`

	simulated bool // Warning already describes the effect of Downtime
}

// A Risk classifies a warning that readers must see before they read the rest of a report.
type Risk string

// The kinds of risk.
const (
	RiskCommand Risk = "command" // running the command at the wrong time loses data
	RiskRestart Risk = "restart" // restarting running nodes loses data or availability
)

// ForbidsRestartOf reports whether the step is a catalog action whose warning forbids restarting
// the running node id until the step is done.
func (s Step) ForbidsRestartOf(id cluster.NodeID) bool {
	switch s.Action {
	case RestoreMetadataStore, RestoreNetwork:
		return true
	case ConnectMetadataStore, AwaitStartup:
		return slices.Contains(s.Args.Nodes, id)
	}
	return s.Action != "" && s.Risk == RiskRestart
}

// Equal reports whether two steps have the same action, instruction, command and warning.
func (s Step) Equal(other Step) bool {
	return s.Action == other.Action && s.Do.Equal(other.Do) && s.Command.Equal(other.Command) && s.Warning.Equal(other.Warning)
}

// StepText holds the parts of a Step as rendered text.
type StepText struct {
	Do, Command, Warning, Verification string
	Risk                               Risk
}

// Text renders the messages of the step.
func (s Step) Text() StepText {
	return StepText{s.Do.String(), s.Command.String(), s.Warning.String(), s.Verification.String(), s.Risk}
}

// LabelledLines renders the step as plain lines: the instruction, and then the other parts after
// their labels "Warning:", "Run:" and "Verify:". Empty parts are omitted.
func (s Step) LabelledLines() []string {
	if s.Command != nil {
		s.Command = message.New("Run: {}", s.Command)
	}
	return FormatSteps([]Step{s}, "")
}

// FormatSteps renders steps as lines of text: the instruction, the warning, the command and the
// verification, in that order. Every line except a command begins with commentPrefix.
func FormatSteps(steps []Step, commentPrefix string) (lines []string) {
	for i := range steps {
		step := steps[i].Text()
		if step.Do != "" {
			lines = append(lines, commentPrefix+step.Do)
		}
		if step.Warning != "" {
			lines = append(lines, commentPrefix+"Warning: "+step.Warning)
		}
		if step.Command != "" {
			lines = append(lines, step.Command)
		}
		if step.Verification != "" {
			lines = append(lines, commentPrefix+"Verify: "+step.Verification)
		}
	}
	return lines
}
