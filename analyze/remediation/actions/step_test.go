package actions

import (
	"slices"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

func TestStep_LabelledLinesWarnBeforeCommand(t *testing.T) {
	full := Step{
		Do: message.New("do"), Precondition: message.New("check"), PreconditionCommand: message.New("inspect"),
		Warning: message.New("beware"), Command: message.New("change"), Verification: message.New("confirm"),
		Branch: DiskLost, When: message.New("If lost"), Risk: RiskRestart,
	}
	want := []string{"If lost:", "First: check", "inspect", "do", "Warning: beware", "Run: change", "Verify: confirm"}
	if got := full.LabelledLines(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := full.Text().Risk; got != RiskRestart {
		t.Errorf("the text has the risk %q, want %q", got, RiskRestart)
	}
	if got := (Step{}).LabelledLines(); len(got) > 0 {
		t.Errorf("an empty step has the lines %q", got)
	}
}

func TestStep_EqualIgnoresPositionAndVerification(t *testing.T) {
	words := message.New("words")
	for _, step := range []Step{{Action: TrimLogs}, {Do: words}, {Command: words}, {Warning: words}} {
		moved := step
		moved.Number = 7
		moved.Verification = words
		if step.Equal(Step{}) || !step.Equal(moved) {
			t.Errorf("%+v must equal only its copy", step)
		}
	}
}

func TestDowntime_IsZeroWithoutNodes(t *testing.T) {
	for _, test := range []struct {
		downtime Downtime
		want     bool
	}{
		{Downtime{Permanent: true, Together: true}, true},
		{Downtime{AnyNode: true}, false},
		{Downtime{Nodes: []cluster.NodeID{1}}, false},
	} {
		if got := test.downtime.IsZero(); got != test.want {
			t.Errorf("%+v: got %t, want %t", test, got, test.want)
		}
	}
}

func TestAction_IsWordedByAnyMessage(t *testing.T) {
	words := message.New("words")
	for _, action := range []Action{Inspect.Described("a"), {Command: words}, {Warning: words}, {Verification: words}} {
		if !action.IsWorded() {
			t.Errorf("%+v is not worded", action)
		}
	}
	if action := TrimLogs.For(message.Logs(1)); action.IsWorded() {
		t.Errorf("%+v is worded", action)
	}
}

func TestList_HasOnlyItsKinds(t *testing.T) {
	if list := (List{Inspect.Described("Look.")}); !list.Has(Inspect) || list.Has(TrimLogs) {
		t.Errorf("%+v must have only Inspect", list)
	}
}
