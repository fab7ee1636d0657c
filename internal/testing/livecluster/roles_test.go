//go:build live && unix

package livecluster

import (
	"os"
	"slices"
	"strings"

	"restate-lint/internal/testing/recording"
)

// In these scenarios, nodeset members run without the log-server role.
func init() {
	ingressAndLogs := []string{"http-ingress", "log-server"}
	scenarios = append(scenarios, []scenario{
		{
			name:  "sealed-members-without-role",
			start: startsWithRoles("1.8.1", allRoles, allRoles, allRoles, dataRoles, dataRoles),
			setUp: (*operator).dropRolesAfterDrain, run: repairsDirectly("role-state-mismatch"),
		},
		{
			name:  "gone-member-without-role",
			start: startsWithRoles("1.8.1", append(slices.Clone(controlRoles), "worker"), ingressAndLogs, ingressAndLogs, dataRoles, dataRoles),
			setUp: (*operator).dropRolesBesideStaleMember, run: repairsDirectly("role-state-mismatch"),
		},
	}...)
}

// dropRolesAfterDrain writes to segments that have only N4 and N5 as members. It then drains both, and
// restarts them without the log-server role, but does not trim the logs.
func (op *operator) dropRolesAfterDrain() {
	op.mustRun("nodes set-storage-state --storage-state read-only --nodes N1,N2,N3")
	op.Eventually("see the logs leave N1 to N3", func() error { return op.leave(1, 2, 3) })
	op.writeRounds(8)
	op.mustRun("nodes set-storage-state --storage-state read-write --nodes N1,N2,N3")
	op.mustRun("nodes set-storage-state --storage-state read-only --nodes N4,N5")
	op.Eventually("see the logs leave the drained nodes", func() error { return op.leave(4, 5) })
	op.writeRounds(2)
	op.dropRole(4, "log-server")
	op.dropRole(5, "log-server")
}

// dropRolesBesideStaleMember leaves open segments on N2, N3 and N4 whose last records are only on the
// disk of N3. N4 was down while they were written, and N2 is empty and marked as gone. N2 and N3 run
// without the log-server role, and no sequencer or replica has survived. If N2 got its role before N3,
// it would seal the segments together with N4, and the records would be lost.
func (op *operator) dropRolesBesideStaleMember() {
	op.mustRun("nodes set-storage-state --storage-state read-only --nodes N5")
	op.Eventually("see the logs leave N5", func() error { return op.leave(5) })
	op.Stop(4)
	op.mustRun("logs reconfigure --log-id 0-3")
	op.writeRounds(8)
	op.requireOpenSegment(4, func(s segment) bool { return len(s.Nodeset) == 3 })
	for _, id := range op.nodeIDs() {
		op.Kill(id)
		if op.node(id).hasRole("worker") {
			op.WipePartitionStores(id)
		}
	}
	if err := os.RemoveAll(op.Dir(2)); err != nil {
		op.t.Fatal(err)
	}
	for _, id := range []int{2, 3} {
		op.node(id).roles = op.node(id).rolesWithout("log-server")
		op.configure(id)
	}
	for _, id := range op.nodeIDs() {
		op.Restart(id)
	}
	for _, id := range op.nodeIDs() {
		op.awaitAlive(id)
	}
	op.mustRun("nodes set-storage-state --storage-state gone --force --nodes N2")
	op.mustRun("nodes set-storage-state --storage-state read-write --nodes N5")
	op.requireOpenSegment(2, func(s segment) bool { return slices.Contains(s.Nodeset, 3) })
}

// addLogServerRole restarts the nodes with the role, one at a time. If the step says so, the operator
// first asks whatif.
func (op *operator) addLogServerRole(ids []int, step recording.Step) {
	for _, id := range ids {
		if strings.Contains(step.Do, "Ask whatif") {
			op.awaitPermission(id, permissionReader{})
		}
		op.Stop(id)
		if n := op.node(id); !n.hasRole("log-server") {
			n.roles = append(slices.Clone(n.roles), "log-server")
		}
		op.configure(id)
		op.Restart(id)
		op.awaitAlive(id)
	}
}
