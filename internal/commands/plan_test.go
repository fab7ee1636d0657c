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
	capture := testpath.Captures("repairs/upgrade-step-order.tar.gz")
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

// The error that blocks an upgrade is the finding of check, and refers to the same commands.
func TestUpgrade_ReportsTheFindingOfCheck(t *testing.T) {
	capture := testpath.Captures("repairs/upgrade-step-order.tar.gz")
	const finding = `findings.#(rule=="nodeset-removed-node").`
	type findingFacts struct {
		Fingerprint, AffectedCount string
		Commands                   []string
	}
	facts := func(report gjson.Result) findingFacts {
		f := findingFacts{
			Fingerprint:   report.Get(finding + "fingerprint").Str,
			AffectedCount: report.Get(finding + "affected.count").Raw,
		}
		for _, id := range report.Get(finding + "steps").Array() {
			if command := report.Get("plan.#(id==" + id.Raw + ").command").Str; command != "" {
				f.Commands = append(f.Commands, command)
			}
		}
		return f
	}
	_, checked, _ := runCLI(t, nil, "check", "--format", "json", capture)
	_, gated, _ := runCLI(t, nil, "upgrade", "--to", "1.8", "--format", "json", capture)
	got, want := facts(gjson.Parse(gated)), facts(gjson.Get(checked, "captures.0"))
	if len(want.Commands) == 0 {
		t.Fatalf("check reports the finding %+v, want one with commands", want)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("finding mismatch (-check +upgrade):\n%s", diff)
	}
	if class := gjson.Get(gated, finding+"class").Str; class != "blocker" {
		t.Errorf("upgrade gives the finding the class %q, want blocker", class)
	}
}
