//go:build live && unix

package livecluster

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// In these scenarios, nothing responds at the address of a failed node. No capture can then prove
// that the node has stopped, and the advice must be right both for a host that is off and for a node
// that still runs behind a network partition.
func init() {
	threeHosts, fourHosts := slices.Repeat([][]string{allRoles}, 3), slices.Repeat([][]string{allRoles}, 4)
	scenarios = append(scenarios, []scenario{
		// The disk of the host is lost. Each family of such scenarios on loopback has one counterpart.
		{name: "host-lost", hosts: threeHosts, run: repairsDirectly("node-dead"), setUp: func(op *operator) {
			op.loseHosts(3)
		}},
		{name: "host-lost-in-write-quorum", hosts: threeHosts, run: doesNoHarm("node-dead"), setUp: func(op *operator) {
			op.setLogReplication(3)
			op.loseHosts(3)
		}},
		{name: "host-lost-beside-removed-disk", hosts: fourHosts, run: repairsDirectly("node-dead"), setUp: func(op *operator) {
			op.strandRecords()
			op.loseHosts(3)
		}},
		{name: "host-lost-beside-read-only", hosts: threeHosts, run: doesNoHarm("node-dead"), setUp: func(op *operator) {
			op.mustRun("nodes set-storage-state --nodes N3 --storage-state read-only")
			op.mustRun("logs reconfigure --log-id 0-3")
			op.writeRounds(4)
			op.loseHosts(2)
		}},
		{name: "two-hosts-lost", hosts: threeHosts, run: doesNoHarm("node-dead"), setUp: func(op *operator) {
			op.mustRun("metadata-server remove-node N3")
			op.mustRun("metadata-server remove-node N2")
			op.loseHosts(2, 3)
		}},

		// The cluster has grown from N1, which has the only copy of the first segments.
		{
			name: "grown-host-off-crash-after-snapshot", startOnHosts: startFirstNodeOn,
			run: survivesCrash(actions.SnapshotReplicas),
			setUp: func(op *operator) {
				op.growUntrimmed()
				op.PowerOff(1)
			},
		},
		{
			name: "grown-host-off-crash-after-flush", startOnHosts: startFirstNodeOn,
			run: survivesCrash(actions.FlushReplicas),
			setUp: func(op *operator) {
				op.dropRepository()
				op.growUntrimmed()
				op.PowerOff(1)
			},
		},
		{
			name: "grown-host-lost", startOnHosts: startFirstNodeOn, run: dropsFirstSegments("node-dead"),
			setUp: func(op *operator) {
				op.growUntrimmed()
				op.loseHosts(1)
			},
		},
		{
			name: "grown-host-lost-without-repository", startOnHosts: startFirstNodeOn, run: dropsFirstSegments("node-dead"),
			setUp: func(op *operator) {
				op.dropRepository()
				op.growUntrimmed()
				op.loseHosts(1)
			},
		},
		{
			name: "grown-drained-node-isolated", startOnHosts: startFirstNodeOn,
			run: restartsBesideIsolatedNode, setUp: (*operator).drainIsolatedFirstNode,
		},
	}...)
}

// loseHosts switches the hosts of the given nodes off, and loses their disks permanently.
func (op *operator) loseHosts(ids ...int) {
	op.PowerOff(ids...)
	for _, id := range ids {
		op.loseNode(id)
	}
}

// isolate discards all packets between a node and the other hosts, including those of the client and
// of nodes that are added later. The node keeps running.
func (op *operator) isolate(id int) {
	op.drop(allPackets, gateway, id)
	for other := 1; other <= maxHosts; other++ {
		if other != id {
			op.separate(allPackets, []int{id}, []int{other})
		}
	}
	op.node(id).isIsolated = true
}

// drainIsolatedFirstNode isolates N1 of a grown cluster without a snapshot repository. It then begins
// to replace N1, as an operator would who believes that the host is lost: N4 joins, and N1 loses its
// vote and its place in the open segments. N1 learns of none of these changes.
func (op *operator) drainIsolatedFirstNode() {
	op.dropRepository()
	op.growUntrimmed()
	op.isolate(1)
	op.settle()
	op.nextJoining = &joining{metadataAddresses: op.metadataServerAddresses()}
	op.addNode()
	op.mustRun("metadata-server remove-node N1")
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-only")
	op.addSegments()
}

// restartsBesideIsolatedNode is the run for drainIsolatedFirstNode. whatif must refuse the restart of
// N2, which has the only active replica of some partitions, and allow that of N4. No write may fail
// while N4 restarts, and none may be missing after N1 is reachable again.
func restartsBesideIsolatedNode(op *operator) {
	op.settle()
	op.ask([]string{"whatif", "--without", "N2"}, recording.Expectation{Verdict: recording.NotClear})
	op.ask([]string{"whatif", "--without", "N4"}, recording.Expectation{Verdict: recording.Clear})
	op.withoutFailedWrite(func() { op.restartAndAwait(4) })
	op.Eventually("read after the restart", op.ledger.verify)
	op.logf("all %d writes are present after the restart of N4", op.ledger.count())
	repairsDirectly("node-dead")(op)
}
