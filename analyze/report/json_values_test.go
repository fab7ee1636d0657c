package report_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/cluster"
)

func TestNewStep_KeepsCommandAndPreconditionApart(t *testing.T) {
	checks := actions.Instructions{{Command: message.New("inspect")}, {Command: message.New("list")}}
	got := report.NewStep(actions.Step{Command: message.New("change"), Preconditions: checks})
	want := report.Step{Command: "change", PreconditionCommand: "inspect; list"}
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(cluster.Replication{})); diff != "" {
		t.Errorf("NewStep() mismatch (-want +got):\n%s", diff)
	}
}
