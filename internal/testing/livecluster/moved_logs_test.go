//go:build live && unix

package livecluster

import (
	"regexp"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/recording"
)

// addDedicatedLogServers adds N4 to N6, which have only the log-server role.
func (op *operator) addDedicatedLogServers() {
	op.writeRounds(4)
	for range 3 {
		op.addNode(logServerRoles...)
	}
}

// moveLogsToDedicatedServers takes the log-server role from N1 to N3, which are the only admin nodes,
// while the client writes. After each step, check must find no error, and every query must work that
// its report or that of removable prints.
func (op *operator) moveLogsToDedicatedServers() {
	question := []string{"removable", "--role", "log-server", "N1,N2,N3"}
	queries := 0
	op.invariant = func() {
		capture := op.capture()
		checked := op.judge(&recording.Entry{
			Question: check, Capture: capture, Expected: recording.Expectation{Verdict: recording.NoError},
		})
		asked, err := recording.Ask(capture, question...)
		if err != nil {
			productFault("%w", err)
		}
		queries += op.runQueries(gjson.GetBytes(checked.JSON, "captures.0.plan"))
		queries += op.runQueries(gjson.GetBytes(asked.JSON, "role_change.steps"))
	}
	op.withoutFailedWrite(func() {
		op.keepsAllRunning = true
		op.repair(question, recording.Expectation{Verdict: recording.NotClear})
	})
	op.await("three nodes without the role", showsCount(`"log-server"`, 3), "metadata", "get", "--key", "nodes_config")
	if queries == 0 {
		op.t.Fatal("no step has printed a query")
	}
	op.verifyRebuild()
}

// printedQueryPattern matches a query in a command or a sentence of a step.
var printedQueryPattern = regexp.MustCompile(`restatectl (--address \S+ )?sql (--json )?('[^']*'|"[^"]*")`)

// runQueries runs the queries that the steps of a JSON report print, at the address that their step
// gives, and returns their number. The operator fills in no placeholder.
func (op *operator) runQueries(steps gjson.Result) (count int) {
	for _, step := range steps.Array() {
		for _, field := range step.Map() {
			for _, query := range printedQueryPattern.FindAllString(field.String(), -1) {
				line := recording.Step{Command: query, PreconditionCommand: step.Get("precondition_command").String()}
				op.logf("      %s", line.CommandWithSetup())
				if err := retry(commandPatience, func() error { _, err := op.runChecked(line.CommandWithSetup()); return err }); err != nil {
					productFault("a printed query fails: %w", err)
				}
				count++
			}
		}
	}
	return count
}
