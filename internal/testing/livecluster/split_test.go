//go:build live && unix

package livecluster

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// In these scenarios, nodes drop roles as removable says, and must afterwards start every time.
func init() {
	scenarios = append(scenarios, []scenario{
		{name: "split-into-roles", nodes: 3, run: (*operator).splitIntoRoles},
		{name: "split-into-roles-old-release", nodes: 3, release: "1.7.12", run: func(op *operator) {
			op.hasListsInEnvironment = true
			op.splitIntoRoles()
		}},
		// Before Restate 1.7, a capture does not show metadata-client.addresses.
		{name: "role-dropped-with-unknown-lists", nodes: 4, release: "1.6.2", run: func(op *operator) {
			op.giveUpRoles("metadata-server", "N1")
			op.restartEachRepeatedly()
		}},
		{name: "role-dropped-with-downtime", nodes: 2, run: func(op *operator) { op.giveUpRoles("admin", "N2") }},
		{name: "crash-before-dropping-roles", nodes: 4, run: staysWithFewerRoles, setUp: func(op *operator) {
			op.writeTo(4)
			op.mustRun("metadata-server remove-node N4")
			op.mustRun("nodes set-storage-state --storage-state read-only --nodes N4")
			op.Eventually("see the logs leave N4", func() error { return op.leave(4) })
			op.Kill(4)
			op.awaitRow("nodes WHERE plain_node_id = 'N4' AND state = 'dead'")
		}},
		{
			name: "listed-node-without-role", nodes: 4, exits: []int{4},
			setUp: func(op *operator) {
				op.mustRun("metadata-server remove-node N4")
				op.dropRole(4, "metadata-server")
			},
			run: func(op *operator) {
				op.keepsAllRunning = true
				op.repair(check, recording.Expectation{Finding: "metadata-address-single"})
				op.restartEachRepeatedly()
			},
		},
	}...)
}

// splitIntoRoles takes each of the five roles from some of the nodes N1 to N3, which have them all and
// list each other. New nodes get the metadata store and the logs. In the end, N1 serves only clients, and
// N3 is only a worker.
func (op *operator) splitIntoRoles() {
	op.writeRounds(4)
	op.newRoles = voterRoles
	op.giveUpRoles("metadata-server,log-server", "N1,N2,N3")
	op.await("three members", showsCount(` Member `, 3), "status")
	op.giveUpRoles("worker", "N1")
	op.giveUpRoles("admin,http-ingress", "N3")
	op.restartEachRepeatedly()

	op.Kill(1) // its storage state is still read-only, and its worker state draining
	op.awaitRow("nodes WHERE plain_node_id = 'N1' AND state = 'dead'")
	first := len(op.recording)
	op.repair(check, recording.Expectation{Verdict: recording.NotClear, Finding: "node-dead"})
	if step := op.recording[first].Taken[0]; step.Action != actions.StartNodes || !slices.Equal(step.Nodes(), []int{1}) {
		productFault("N1 has crashed, and the first step is %s %v", step.Action, step.Nodes())
	}
	op.verifyRebuild()
}

// staysWithFewerRoles is the run for a worker N4 that has crashed halfway through giving up its logs. The
// operator takes the step's offer to start it, and then drops the role.
func staysWithFewerRoles(op *operator) {
	op.settle()
	_, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear, Action: actions.ContinueRemoval})
	offersStart := func(step recording.Step) bool {
		return step.Action == actions.ContinueRemoval && strings.Contains(step.Do, "start it with its old roles")
	}
	if !slices.ContainsFunc(answer.Steps, offersStart) {
		productFault("no step offers to start N4: %v", answer)
	}
	op.Restart(4)
	op.awaitAlive(4)
	op.giveUpRoles("log-server", "N4")
}

// giveUpRoles follows removable until the nodes run without the roles, and leaves all nodes running.
// Both arguments are lists with commas.
func (op *operator) giveUpRoles(roles, nodes string) {
	op.keepsAllRunning = true
	op.repair([]string{"removable", "--role", roles, nodes}, recording.Expectation{})
	for _, id := range parseNodes(nodes) {
		if slices.ContainsFunc(strings.Split(roles, ","), op.node(id).hasRole) {
			productFault("the steps have left N%d with some of the roles %s", id, roles)
		}
	}
}

// restartEachRepeatedly restarts each node three times. No start may fail, even of a node whose earlier
// exits were expected.
func (op *operator) restartEachRepeatedly() {
	for _, id := range op.nodeIDs() {
		op.awaitPermission(id, permissionReader{})
		for range 3 {
			op.restartAndAwait(id)
			if op.node(id).process().restarts > 0 {
				productFault("%w: N%d failed to start", errHiddenExit, id)
			}
		}
		op.logf("   N%d has started three times", id)
	}
	op.Eventually("read after the restarts", op.ledger.verify)
}

// dropRoles restarts the nodes of step without its roles, one at a time, and each after whatif.
func (op *operator) dropRoles(step recording.Step) {
	for _, id := range step.Nodes() {
		op.awaitPermission(id, permissionReader{acceptsDowntime: strings.Contains(step.Do, "the downtime above")})
		generation := op.generationOf(id)
		op.Stop(id)
		for _, role := range step.Args.Roles {
			op.node(id).roles = op.node(id).rolesWithout(string(role))
		}
		op.configure(id)
		op.Restart(id)
		op.awaitRow(fmt.Sprintf("nodes WHERE state = 'alive' AND gen_node_id = 'N%d:%d'", id, op.awaitGeneration(id, generation)))
		if id != slices.Max(step.Nodes()) { // take does so after the last node
			op.checkInvariant()
		}
	}
}
