//go:build live && unix

package livecluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/recording"
)

// defaultPartitions is the number of partitions that Restate provisions unless it is told otherwise.
const defaultPartitions = 24

// startWithDefaults starts four nodes with two copies and two replicas, and no snapshot repository.
func startWithDefaults(t testing.TB, _ string) *Cluster {
	return startWithPartitions(t, "1.8.1", 4, defaultPartitions, "")
}

// finishesRepair is the run for a removed N4. Once the reports print no more repair, neither an export
// nor a restart may bring the error back.
func finishesRepair(op *operator) {
	op.isLiteral = true
	repairs("nodeset-removed-node")(op)
	op.startIfDown(op.nodeIDs()...) // the test of the all-clear has killed a node
	op.WaitHealthy()

	op.hasDocumentsOnly = true
	op.ask(check, recording.Expectation{Verdict: recording.NoError})
	op.hasDocumentsOnly = false

	op.ledger.watch(func() { op.restartThroughGate([]int{1, 2, 3}) })
	op.settle()
	op.ask(check, recording.Expectation{Verdict: recording.NoError})
	op.Eventually("read after the restarts", op.ledger.verify)
	op.logf("all %d writes are present after the restarts", op.ledger.count())
}

// literalSteps replace the usual way to take a step, which knows more than the report says: it restarts
// without asking the gate, and trims until restatectl shows no old segment.
var literalSteps = map[actions.Kind]func(*operator, recording.Step){
	actions.ConfigureSnapshots: (*operator).restartUngated,
	actions.TrimLogs:           (*operator).trimOnce,
}

// restartUngated gives the nodes of step the repository. Before each restart, the gate must refuse, and
// must say how to go on.
func (op *operator) restartUngated(step recording.Step) {
	for _, id := range op.nodeIDs() {
		isNamed := len(step.Nodes()) == 0 || slices.Contains(step.Nodes(), id)
		if !isNamed || !op.hasProcess(id) {
			continue
		}
		op.Eventually("learn from the gate how to restart", func() error {
			output, _, err := op.run(fmt.Sprintf("restate-lint capture | sh | restate-lint whatif --without N%d --format text -", id))
			answer := strings.Join(strings.Fields(string(output)), " ")
			if err == nil {
				productFault("the gate allows a stop while data is at risk: %s", answer)
			}
			if !strings.Contains(answer, remediation.UngatedRestartInstruction) {
				return fmt.Errorf("the refusal has no instruction: %s", answer)
			}
			op.logf("      %s", answer)
			return nil
		})
		op.Stop(id)
		op.node(id).settings = op.repository
		op.configure(id)
		op.Restart(id)
		op.Eventually("see its replicas active", func() error {
			return op.expect("restatectl partitions list", func(output string) bool {
				return showsNode(id, `:`)(output) && showsAllActive(output)
			})
		})
	}
}

// trimOnce runs the command of step through N1. Only the next report can ask for a repeat.
func (op *operator) trimOnce(step recording.Step) {
	op.Eventually("write to all partitions", op.ledger.offer)
	throughN1 := "env -u RESTATECTL_ADDRESS restatectl --single-address " + op.node(1).address()
	op.runChange(strings.Replace(step.Command, "restatectl", throughN1, 1))
	time.Sleep(2 * time.Second) // the chain is shortened in the background
}
