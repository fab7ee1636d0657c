//go:build live && unix

package livecluster

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
)

// These scenarios restart nodes on empty, intact and read-only disks. Only the capture script asks
// the log servers about their older segments.
func init() {
	scenarios = append(scenarios,
		scenario{
			name: "restarted-log-server-emptied", start: startWithThreeLogServers,
			setUp: (*operator).restartEmptied, run: findsMissingCopies,
		},
		scenario{
			name: "emptied-sequencer-restarted", nodes: 3,
			setUp: (*operator).restartEmptiedSequencer, run: findsMissingCopies,
		},
		scenario{
			name: "restarted-log-server-intact", start: startWithThreeLogServers,
			setUp: (*operator).restartIntact, run: clearsAfterAsking,
		},
		scenario{
			name: "voters-on-empty-disks", nodes: 3,
			setUp: (*operator).detachTwoDisks, run: repairs("node-metadata-standby"),
		},
		scenario{name: "read-only-option", nodes: 3, run: advises(actions.RestartWithChange), setUp: func(op *operator) {
			op.node(3).settings += "log-server.read-only = true\n"
			op.reconfigure(3)
			op.WaitHealthy()
			op.writeTo(3)
		}},
	)
}

// startWithThreeLogServers starts the log servers N2, N3 and N4. N1 is the only worker, so no log
// server is ever a sequencer.
func startWithThreeLogServers(t testing.TB, settings string) *Cluster {
	nodes := []*node{{roles: []string{"admin", "metadata-server", "worker", "http-ingress"}, settings: settings}}
	for range 3 {
		nodes = append(nodes, &node{roles: []string{"log-server", "http-ingress"}, settings: settings})
	}
	c := newCluster(nil, t, "1.8.1", 1)
	c.addNodes(nodes)
	c.provision("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "1")
	c.await("all log servers", showsCount(`"read-write"`, 3), "metadata", "get", "--key", "nodes_config")
	return c
}

// sealWithoutN2 gives each log a sealed segment whose last records are only on N3 and N4.
func (op *operator) sealWithoutN2() {
	op.mustRun("logs reconfigure --log-id 0-3")
	op.writeTo(4)
	op.Stop(2)
	op.Eventually("write without N2", op.ledger.offer)
	op.mustRun("logs reconfigure --log-id 0-3")
	op.Eventually("write to the new segments", op.ledger.offer)
	op.Restart(2)
	op.awaitAlive(2)
	op.Eventually("write with N2", op.ledger.offer)
}

func (op *operator) restartIntact() {
	op.sealWithoutN2()
	op.Kill(4)
	op.resumeN4()
}

// restartEmptied forces N4 back into service with an empty disk.
func (op *operator) restartEmptied() {
	op.sealWithoutN2()
	op.Kill(4)
	op.Wipe(4)
	op.mustRun("nodes set-storage-state --nodes N4 --storage-state provisioning --force")
	op.resumeN4()
}

// restartEmptiedSequencer empties N4, lets it store new records, and restarts it again. The segment
// that it sequenced before the loss is neither among its oldest nor among its newest.
func (op *operator) restartEmptiedSequencer() {
	addSegments := func() {
		for range 5 {
			op.mustRun("logs reconfigure --log-id 0-3")
			op.writeTo(4)
		}
	}
	op.mustRun("partitions placement freeze 0-3 --reason test") // so that N4 leads nothing at first
	op.addNode()
	op.mustRun("config set --log-default-nodeset-size 4")
	addSegments()
	op.writeAsSequencer(4, func() {})
	op.mustRun("partitions placement unfreeze 0-3")
	op.Wipe(4)
	op.settle()
	op.mustRun("nodes set-storage-state --nodes N4 --storage-state data-loss --force")
	op.moveLogsOff(4)
	op.startEmpty(4)
	addSegments()
	op.restartInTurn([]int{4}, op.repository)
}

// resumeN4 starts N4, and writes until it stores records again.
func (op *operator) resumeN4() {
	op.Restart(4)
	op.awaitRow("nodes WHERE gen_node_id = 'N4:2' AND state = 'alive' AND storage_state = 'read-write'")
	op.settle()
	op.writeTo(4)
}

// findsMissingCopies is the run for an emptied N4. The first report must do more than suspect it.
func findsMissingCopies(op *operator) {
	trimsOutEmptiedNode(op)
	first, err := recording.Ask(op.recording[0].Capture, check...)
	if err != nil {
		productFault("cannot get the first report: %v", err)
	}
	if first.Health.Data != health.AtRisk {
		productFault("the first report has the data as %v, want %v: %v", first.Health.Data, health.AtRisk, first)
	}
}

// clearsAfterAsking is the run for an intact cluster, about whose segments the capture has to ask.
func clearsAfterAsking(op *operator) {
	op.settle()
	entry, answer := op.ask(check, recording.Expectation{Verdict: recording.Clear})
	if !bytes.Contains(entry.Capture, []byte("replicated-loglet info")) {
		productFault("the capture asked about no segment")
	}
	op.verifyAllClear(answer)
}

// detachTwoDisks restarts a majority of the voters without their volumes, as in restatedev/restate#3536.
func (op *operator) detachTwoDisks() {
	op.Kill(2)
	op.Kill(3)
	for _, id := range []int{2, 3} {
		if err := os.Rename(op.Dir(id), op.detachedDir(id)); err != nil {
			op.t.Fatal(err)
		}
		op.Restart(id)
	}
}
