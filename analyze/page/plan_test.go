package page

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
)

func TestPlan_ShowsForkAsChoice(t *testing.T) {
	plan := NewPlan([]actions.Step{
		{Number: 1, Goal: "Start", Do: message.New("n1 starts."), Branch: actions.DiskKept, When: message.New("If kept")},
		{Number: 2, Goal: "Trim", Do: message.New("Seal."), Branch: actions.DiskLost, When: message.New("If lost")},
		{Number: 3, Goal: "Trim", Do: message.New("Trim."), Reason: message.New("Old."), Branch: actions.DiskLost},
		{Number: 4, Goal: "Check", Do: message.New("Capture.")},
	}, func(steps []actions.Step) string { return steps[0].Goal })
	plan[0].Remark = "B is left."
	p := new(Page)
	p.AddPlan(plan)
	const text = `  EITHER, if kept:
    Start
      1. n1 starts.
    B is left.

  OR, if lost:
    Trim
      2. Seal.
      3. Trim.
         Why:     Old.

  In either case, check
    4. Capture.
`
	if diff := cmp.Diff(text, string(RenderText(p))); diff != "" {
		t.Errorf("RenderText() mismatch (-want +got):\n%s", diff)
	}
	const markdown = "**EITHER, if kept:**\n\n> **Start**\n>\n> 1. n1 starts.\n>\n> B is left.\n\n" +
		"**OR, if lost:**\n\n> **Trim**\n>\n> 2. Seal.\n> 3. Trim.\n>\n>    Why: Old.\n\n" +
		"**In either case, check**\n\n4. Capture.\n"
	if diff := cmp.Diff(markdown, string(RenderMarkdown(p))); diff != "" {
		t.Errorf("RenderMarkdown() mismatch (-want +got):\n%s", diff)
	}
}

func TestRenderText_NeverWrapsCommands(t *testing.T) {
	const command = `restatectl sql "SELECT plain_node_id, state FROM nodes" > nodes.txt`
	p := &Page{Options: Options{Width: 40}}
	p.AddLine("Set `this` and then `that`, and run `" + command + "`.")
	p.AddLine("Run: ", Code.Span(command))
	p.AddLine("Run: ", Code.Span(command)).NoWrap = true
	if got := string(RenderText(p)); strings.Count(got, command) != len(p.Blocks) {
		t.Errorf("want the unbroken command %d times in the text:\n%s", len(p.Blocks), got)
	}
}

func TestAddStepsSection_NumbersSelectionFromOne(t *testing.T) {
	steps := []actions.Step{{Number: 2, Do: message.New("Flush.")}, {Number: 5, Do: message.New("Trim.")}}
	p := new(Page)
	p.AddStepsSection("Steps", steps)
	if got, want := strings.Join(strings.Fields(string(RenderText(p))), " "), "Steps 1. Flush. 2. Trim."; got != want {
		t.Errorf("the section is %q, want %q", got, want)
	}
	if got := steps[0].Number; got != 2 {
		t.Errorf("AddStepsSection() changed the number of the caller's step to %d, want 2", got)
	}
}
