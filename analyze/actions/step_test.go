package actions

import (
	"slices"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

func TestStep_LabelledLinesWarnBeforeCommand(t *testing.T) {
	full := Step{
		Do: message.New("do"), Preconditions: Instructions{{Text: message.New("check"), Command: message.New("inspect")}},
		Warning: message.New("beware"), Command: message.New("change"), Verification: message.New("confirm"),
		Branch: DiskLost, When: message.New("If lost"), Risk: RiskRestart,
	}
	want := []string{"If lost:", "First: check", "inspect", "do", "Warning: beware", "Run: change", "Verify: confirm"}
	if got := full.LabelledLines(); !slices.Equal(got, want) {
		t.Errorf("LabelledLines() = %q, want %q", got, want)
	}
	if got := (Step{}).LabelledLines(); len(got) > 0 {
		t.Errorf("LabelledLines() of an empty step = %q, want none", got)
	}
}

func TestStep_EqualIgnoresPositionAndVerification(t *testing.T) {
	words := message.New("words")
	for name, step := range map[string]Step{
		"action":      {Action: TrimLogs},
		"instruction": {Do: words},
		"command":     {Command: words},
		"warning":     {Warning: words},
	} {
		t.Run(name, func(t *testing.T) {
			moved := step
			moved.Number = 7
			moved.Verification = words
			if !step.Equal(moved) {
				t.Error("Equal(a copy with another number and verification) = false, want true")
			}
			if step.Equal(Step{}) {
				t.Error("Equal(an empty step) = true, want false")
			}
		})
	}
}

func TestDowntime_IsZeroWithoutNodes(t *testing.T) {
	for name, test := range map[string]struct {
		downtime Downtime
		want     bool
	}{
		"no node":  {Downtime{Permanent: true, Together: true}, true},
		"any node": {Downtime{AnyNode: true}, false},
		"one node": {Downtime{Nodes: []cluster.NodeID{1}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.downtime.IsZero(); got != test.want {
				t.Errorf("%+v.IsZero() = %t, want %t", test.downtime, got, test.want)
			}
		})
	}
}

func TestAction_IsWordedByAnyMessage(t *testing.T) {
	words := message.New("words")
	for name, test := range map[string]struct {
		action Action
		want   bool
	}{
		"description":    {Inspect.Described("a"), true},
		"command":        {Action{Command: words}, true},
		"warning":        {Action{Warning: words}, true},
		"verification":   {Action{Verification: words}, true},
		"only arguments": {TrimLogs.For(message.Logs(1)), false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.action.IsWorded(); got != test.want {
				t.Errorf("IsWorded() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestList_HasOnlyItsKinds(t *testing.T) {
	list := List{Inspect.Described("Look.")}
	if !list.Has(Inspect) {
		t.Error("Has(Inspect) = false, want true")
	}
	if list.Has(TrimLogs) {
		t.Error("Has(TrimLogs) = true, want false")
	}
}

func TestWithOneSetup_KeepsTheFirstOnEachPath(t *testing.T) {
	for name, test := range map[string]struct {
		branches []Branch
		want     []int // the number of preconditions of each step
	}{
		"no fork":                {[]Branch{"", ""}, []int{2, 1}},
		"a step before the fork": {[]Branch{"", DiskKept, DiskLost}, []int{2, 1, 1}},
		"the fork comes first":   {[]Branch{DiskKept, DiskKept, DiskLost}, []int{2, 1, 2}},
	} {
		for kind, once := range map[string]Instruction{"setup": {IsSetup: true}, "lasting": {IsLasting: true}} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				steps := lists.Map(test.branches, func(branch Branch) Step {
					return Step{Branch: branch, Preconditions: Instructions{once, {}}}
				})
				got := lists.Map(WithOneSetup(steps), func(step Step) int { return len(step.Preconditions) })
				if !slices.Equal(got, test.want) {
					t.Errorf("the steps have %v preconditions, want %v", got, test.want)
				}
			})
		}
	}
}
