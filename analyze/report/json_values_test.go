package report_test

import (
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/report"
)

func TestNewStep_KeepsCommandAndPreconditionApart(t *testing.T) {
	var step actions.Step
	step.Command = message.New("change")
	step.PreconditionCommand = message.New("inspect")
	if got := report.NewStep(step); got.Command != "change" || got.PreconditionCommand != "inspect" {
		t.Errorf("the command is %q, and that of the precondition %q", got.Command, got.PreconditionCommand)
	}
}
