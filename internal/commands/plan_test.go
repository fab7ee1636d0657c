package commands_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testpath"
)

// commandsAt returns the commands of the steps at the gjson paths in the JSON report of a command.
func commandsAt(t *testing.T, args []string, paths ...string) (commands []string) {
	t.Helper()
	_, report, _ := runCLI(t, nil, slices.Insert(args, 1, "--format", "json")...)
	for _, path := range paths {
		for _, command := range gjson.Get(report, path+`.#(command!="")#.command`).Array() {
			commands = append(commands, command.Str)
		}
	}
	return commands
}

// N4 was removed too early, which blocks an upgrade.
func TestPlan_IsTheSameInAllCommands(t *testing.T) {
	capture := testpath.Captures("upgrades/absent-member-before-upgrade.tar.gz")
	want := commandsAt(t, []string{"check", capture}, `captures.0.plan.#(stage=="repair")#|@this`)
	if len(want) < 2 {
		t.Fatalf("the plan of check has the commands %q, want at least 2", want)
	}
	got := commandsAt(t, []string{"removable", "N4", capture}, "nodes.0.steps")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("commands mismatch (-check +removable):\n%s", diff)
	}
	got = commandsAt(t, []string{"upgrade", "--to", "1.8", capture}, `plan.#(stage==~false)#|@this`)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("commands mismatch (-check +upgrade):\n%s", diff)
	}
}
