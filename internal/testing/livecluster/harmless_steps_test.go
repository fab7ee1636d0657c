//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// In these scenarios, a missing or a misdirected step does harm: it loses the records that only
// running replicas have, stops partitions that serve, or changes another cluster.
func init() {
	scenarios = append(scenarios, []scenario{
		{
			name: "grown-host-back-empty-power-cut", startOnHosts: startFirstNodeOn, run: survivesPowerCut,
			setUp: func(op *operator) {
				op.dropRepository()
				op.returnFirstNodeEmpty()
			},
		},
		{
			name: "grown-sequencer-removed", startOnHosts: startFirstNodeOn, run: flushesWhileStartIsUnsafe,
			setUp: (*operator).removeFrozenFirstNode,
		},
		{
			name: "only-copy-host-lost", startOnHosts: startWithOneCopyOn, run: keepsServingWithoutSeal,
			setUp: func(op *operator) {
				op.writeTo(2)
				op.loseHosts(2)
			},
		},
		{
			name: "other-server-on-localhost", hosts: slices.Repeat([][]string{allRoles}, 4), run: leavesLocalhostAlone,
			setUp: func(op *operator) { op.writeTo(1) },
		},
	}...)
}

// takeFirstStep takes only the first step of check, which must be of the given kind.
func (op *operator) takeFirstStep(kind actions.Kind) {
	op.settle()
	entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear, Action: kind})
	entry.Situation.TakesOnlyFirstStep = true
	first := entry.Situation.Plan(answer)[0]
	if first.Action != kind {
		productFault("the first step is %s, want %s", first.Action, kind)
	}
	entry.Taken = append(entry.Taken, op.take(first))
}

// survivesPowerCut is the run for an N1 that has lost the only copy of the first segments. After
// the first step, the other nodes lose their power, and start again.
func survivesPowerCut(op *operator) {
	op.takeFirstStep(actions.FlushReplicas)
	op.PowerOff(2, 3)
	op.Restart(2)
	op.Restart(3)
	op.Eventually("write after the power cut", op.ledger.offer)
	op.Eventually("read after the power cut", op.ledger.verify)
	op.logf("all partitions serve with all %d writes after the power cut", op.ledger.count())
}

// removeFrozenFirstNode removes N1 of a grown cluster without a repository, while N1 is the frozen
// leader of partition 0. No node seals that log, so a start is unsafe. The other partitions
// serve, but have their first records only in memory.
func (op *operator) removeFrozenFirstNode() {
	op.dropRepository()
	op.growUntrimmed()
	for partition, leader := range []int{1, 2} {
		op.mustRun(fmt.Sprintf("partitions leadership pin %d --node %d", partition, leader))
		op.awaitRow(fmt.Sprintf("partition_state WHERE lower(effective_mode) = 'leader' AND partition_id = %d "+
			"AND plain_node_id = 'N%d'", partition, leader))
	}
	op.writeRounds(1)
	op.mustRun("partitions leadership freeze 0 --reason test")
	op.mustRun("metadata-server remove-node N1")
	op.PowerOff(1)
	op.forceRemoval(1)
}

// flushesWhileStartIsUnsafe is the run for removeFrozenFirstNode. The flush must not change a log or
// stop a partition, and the guide's procedure must lose no write afterwards.
func flushesWhileStartIsUnsafe(op *operator) {
	op.settle()
	entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear, Action: actions.ReadGuide})
	op.beforeWorkersReturn = func() { op.mustRun("partitions leadership unfreeze 0") }
	logs := op.mustRun("metadata get --key bifrost_config")
	for _, step := range entry.Situation.Plan(answer) {
		if step.Action == actions.ReadGuide {
			op.requireTaken(actions.FlushReplicas)
			if op.mustRun("metadata get --key bifrost_config") != logs {
				productFault("the flush has changed the log metadata")
			}
			if after, _ := op.ledger.watch(op.settle); !slices.Equal(after.Available, entry.Client.Available) {
				productFault("partitions %v serve after the flush, want %v", after.Available, entry.Client.Available)
			}
		}
		entry.Taken = append(entry.Taken, op.take(step))
	}
	op.Eventually("write after the procedure", op.ledger.offer)
	op.Eventually("read after the procedure", op.ledger.verify)
	op.logf("all partitions serve with all %d writes after the procedure", op.ledger.count())
}

// keepsServingWithoutSeal is the run for a lost N2 that every seal needs. The operator follows check,
// and then removable for N2 and for the leader N1. All partitions must serve throughout.
func keepsServingWithoutSeal(op *operator) {
	op.hasStartFailed = true
	op.settle()
	op.withoutFailedWrite(func() {
		for _, question := range [][]string{check, {"removable", "N2"}, {"removable", "N1"}} {
			entry, answer := op.ask(question, recording.Expectation{Verdict: recording.NotClear})
			for _, step := range entry.Situation.Plan(answer) {
				entry.Taken = append(entry.Taken, op.take(step))
			}
			time.Sleep(30 * time.Second) // a seal that cannot finish stopped partitions within that time
		}
	})
	op.Eventually("read after the steps", op.ledger.verify)
	op.logf("all partitions serve with all %d writes", op.ledger.count())
}

// startOtherCluster starts an unrelated cluster of one node with the given address, on the host of
// N1 in network, or else on the test's host. Its log metadata has a higher version than that of a new
// cluster, so restatectl prefers it. The result fails the scenario if its metadata has changed since.
func (op *operator) startOtherCluster(network *network, port int) (requireUnchanged func()) {
	other := newCluster(network, op.t, "1.8.1", 1)
	server := firstNode(nil, "")
	server.host, server.port, server.admin, server.ingress = network.host(1), port, freePort(op.t), freePort(op.t)
	other.nodes = []*node{server}
	other.configure(1)
	other.Restart(1)
	other.WaitHealthy()
	for range 10 {
		other.mustRun("logs reconfigure --log-id 0-3")
	}
	other.settle()
	metadata := func() string {
		return other.mustRun("metadata get --key nodes_config") + other.mustRun("metadata get --key bifrost_config")
	}
	before := metadata()
	return func() {
		if metadata() != before {
			productFault("the metadata of the other cluster has changed")
		}
		op.logf("the metadata of the other cluster is unchanged")
	}
}

// leavesLocalhostAlone is the run in which the operator drains and removes N1, beginning with
// exported documents. The operator's machine is not a node, and another server has its default address.
func leavesLocalhostAlone(op *operator) {
	requireUnchanged := op.startOtherCluster(nil, 5122)
	op.hasDocumentsOnly = true
	removes("N1")(op)
	op.requireTaken(actions.MoveLogWrites)
	requireUnchanged()
}

// Another cluster has taken the address of the lost N1. The commands of removable must leave that
// cluster alone, and keep all partitions serving. The run ends before the steps that need N1's address.
func TestOtherCluster_AtDeadAddressStaysUnchanged(t *testing.T) {
	_, err := scenario{
		hosts: slices.Repeat([][]string{allRoles}, 4),
		setUp: func(op *operator) {
			op.writeTo(1)
			op.loseNode(1)
			op.settle()
		},
		run: func(op *operator) {
			requireUnchanged := op.startOtherCluster(op.network, op.node(1).port)
			op.captureNode = 2
			entry, answer := op.ask([]string{"removable", "N1"}, recording.Expectation{Verdict: recording.NotClear})
			var commands []string
			for _, step := range entry.Situation.Plan(answer) {
				if step.Action == actions.RecreateLostNode {
					break
				}
				if step.HasChangingCommand() {
					commands = append(commands, step.CommandWithSetup())
					op.logf("   %s", step.Command)
					op.runChange(step.CommandWithSetup())
					time.Sleep(5 * time.Second)
				}
			}
			if !strings.Contains(fmt.Sprint(commands), "logs reconfigure") {
				op.t.Fatalf("the plan has the commands %q, want one that seals logs", commands)
			}
			requireUnchanged()
			op.Eventually("write after the steps", op.ledger.offer)
			op.Eventually("read after the steps", op.ledger.verify)
		},
	}.play(t)
	if errors.Is(err, errNotRun) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
}
