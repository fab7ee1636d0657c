package actions

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
)

func TestUnlessEmpty_NeedsSomethingToActOn(t *testing.T) {
	for _, args := range []message.Args{message.Nodes(1), message.Logs(0), message.Partitions(0)} {
		if got := TrimLogs.UnlessEmpty(args); !got.Has(TrimLogs) {
			t.Errorf("UnlessEmpty(%+v) = %+v, want a trim", args, got)
		}
	}
	if got := TrimLogs.UnlessEmpty(message.Args{}); got != nil {
		t.Errorf("UnlessEmpty(no arguments) = %+v, want nil", got)
	}
}

func TestBranchHeading_IntroducesEachBranchOnce(t *testing.T) {
	steps := []Step{
		{Number: 1},
		{Number: 2, Branch: DiskKept, When: message.New("If kept")},
		{Number: 3, Branch: DiskKept, When: message.New("If kept")},
		{Number: 4, Branch: DiskLost, When: message.New("If lost")},
		{Number: 5},
	}
	for i, want := range []string{"", "If kept:", "", "If lost:", "In either case:"} {
		if got := branchHeading(steps, i); got != want {
			t.Errorf("branchHeading(step %d) = %q, want %q", i+1, got, want)
		}
	}
}

// The lines may be pasted into a shell, so only a command may be left uncommented.
func TestFormatSteps_CommentsOutAllButCommands(t *testing.T) {
	prose := message.New("Prose.")
	step := Step{
		Do: prose, Then: prose, Warning: prose, Verification: prose, Branch: DiskKept, When: prose,
		Round:         Round{Title: prose, Items: Instructions{{Text: prose, Command: prose}}},
		Preconditions: Instructions{{Text: prose, Command: message.New("first"), Outcome: prose}},
		Command:       message.New("second"),
	}
	isCommand := func(line string) bool { return !strings.HasPrefix(line, "# ") }
	got := lists.Filter(FormatSteps([]Step{step}, "# "), isCommand)
	if want := []string{"first", "second"}; !slices.Equal(got, want) {
		t.Errorf("FormatSteps() leaves %q uncommented, want %q", got, want)
	}
}
