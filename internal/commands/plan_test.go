package commands_test

import (
	"slices"
	"testing"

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
	capture := testpath.Captures("repairs/upgrade-step-order.tar.gz")
	want := commandsAt(t, []string{"check", capture}, `captures.0.plan.#(stage=="repair")#|@this`)
	if len(want) < 2 {
		t.Fatalf("the plan has the commands %q", want)
	}
	if got := commandsAt(t, []string{"removable", "N4", capture}, "nodes.0.steps"); !slices.Equal(got, want) {
		t.Errorf("removable has the commands %q, and check %q", got, want)
	}
	if got := commandsAt(t, []string{"upgrade", "--to", "1.8", capture}, `plan.#(stage==~false)#|@this`); !slices.Equal(got, want) {
		t.Errorf("upgrade has the commands %q, and check %q", got, want)
	}
}

// The error that blocks an upgrade is the finding of check, and refers to the same commands.
func TestUpgrade_ReportsTheFindingOfCheck(t *testing.T) {
	capture, finding := testpath.Captures("repairs/upgrade-step-order.tar.gz"), `findings.#(rule=="nodeset-removed-node").`
	facts := func(report gjson.Result) []string {
		all := []string{report.Get(finding + "fingerprint").Str, report.Get(finding + "affected.count").Raw}
		for _, id := range report.Get(finding + "steps").Array() {
			if command := report.Get("plan.#(id==" + id.Raw + ").command").Str; command != "" {
				all = append(all, command)
			}
		}
		return all
	}
	_, checked, _ := runCLI(t, nil, "check", "--format", "json", capture)
	_, gated, _ := runCLI(t, nil, "upgrade", "--to", "1.8", "--format", "json", capture)
	got, want := facts(gjson.Parse(gated)), facts(gjson.Get(checked, "captures.0"))
	if class := gjson.Get(gated, finding+"class").Str; class != "blocker" || len(want) < 3 || !slices.Equal(got, want) {
		t.Errorf("upgrade has a %q with %q, and check has %q", class, got, want)
	}
}
