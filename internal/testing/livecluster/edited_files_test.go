//go:build live && unix

package livecluster

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// In these scenarios, the running N3 reloads a file with which it would not come back intact.
func init() {
	editRoles := func(op *operator) { op.editIdentity(3, "", []string{"admin", "http-ingress", "worker"}) }
	scenarios = append(scenarios, []scenario{
		{name: "edited-roles", nodes: 3, setUp: editRoles, run: undoesEditBeforeRestart},
		{name: "edited-node-name", nodes: 3, release: "1.7.12", run: undoesEditBeforeRestart, setUp: func(op *operator) {
			op.editIdentity(3, newNodeName, nil)
		}},
	}...)
}

// undoEditPattern matches the step for a harmful edit that a node has reloaded, and captures the settings.
var undoEditPattern = regexp.MustCompile(`undo the edit of (.*) in its configuration file`)

// editIdentity changes the name and the roles in the file of a running node, and waits until the node has
// reloaded it. An empty name is the first one, and nil means all roles.
func (op *operator) editIdentity(id int, name string, roles []string) {
	op.node(id).name, op.node(id).roles = name, roles
	op.configure(id)
	op.awaitRow(fmt.Sprintf("config WHERE plain_node_id = 'N%d' AND key = 'node-name' AND value = '%s'",
		id, cmp.Or(name, fmt.Sprint("n", id))))
	hasLogServer := "LIKE"
	if !op.node(id).hasRole("log-server") {
		hasLogServer = "NOT LIKE"
	}
	op.awaitRow(fmt.Sprintf("config WHERE plain_node_id = 'N%d' AND key = 'roles' AND value %s '%%log-server%%'", id, hasLogServer))
}

// undoEdit carries out a step that matches undoEditPattern. It restores only the settings that the step names.
func (op *operator) undoEdit(step recording.Step) {
	settings := undoEditPattern.FindStringSubmatch(step.Do)[1]
	for _, id := range step.Nodes() {
		name, roles := op.node(id).name, op.node(id).roles
		if strings.Contains(settings, "node-name") {
			name = ""
		}
		if strings.Contains(settings, "roles") {
			roles = nil
		}
		op.editIdentity(id, name, roles)
	}
}

// undoesEditBeforeRestart is the run in which all gates must refuse the restart of N3, but not that of
// N2, until the steps of check have been taken. After the restart of N3, the cluster must survive a crash.
func undoesEditBeforeRestart(op *operator) {
	op.writeRounds(4)
	op.awaitPermission(2, permissionReader{})
	refused := recording.Expectation{Verdict: recording.NotClear}
	for _, gate := range []string{"whatif --without N3", "removable --role admin N3"} {
		op.ask(strings.Fields(gate), refused)
	}
	if _, answer := op.ask([]string{"upgrade", "--to", "1.8.2"}, refused); !strings.Contains(string(answer.JSON), "settings-differ@node/N3") {
		productFault("upgrade does not refuse because of the edit: %s", answer.JSON)
	}
	entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear, Finding: "settings-differ"})
	for _, finding := range answer.Findings {
		if finding.Rule == "settings-differ" { // its fix is not a numbered step
			entry.Taken = append(entry.Taken, lists.Map(finding.Steps, op.take)...)
		}
	}
	op.awaitPermission(3, permissionReader{})
	op.restartAndAwait(3)
	staysHealthy(op) // which kills N1, and verifies all writes
}
