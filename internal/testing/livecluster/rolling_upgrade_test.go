//go:build live && unix

package livecluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// noDelayedCalls is the declaration without which an upgrade from 1.7 to 1.8 gets no "go".
const noDelayedCalls = "--uses=no-delayed-calls"

// upgradeAndRollBack takes a cluster from 1.7.12 to 1.8.1, and back as far as the gate allows.
func (op *operator) upgradeAndRollBack() {
	op.moveAll("--to", "1.8.1", noDelayedCalls)
	op.awaitMigration()
	op.trimLogs()
	op.moveAll("--rollback-to", "1.7.12")
	op.askUpgrade(recording.NotClear, "--rollback-to", "1.6.2")
	staysHealthy(op)
}

// awaitMigration takes the last step of an upgrade to 1.8.1: it asks until all partitions have migrated.
func (op *operator) awaitMigration() {
	op.Eventually("read that the upgrade is done", func() error {
		answer := op.askUpgrade(recording.Clear, "--to", "1.8.1")
		if !answer.says("DONE") || !answer.says("The prohibitions of the upgrade have ended") {
			return errors.New(answer.text)
		}
		return nil
	})
}

// rollBackAfterRule takes a cluster from 1.6.2 to 1.7.12, and sets a concurrency rule. That prevents
// a rollback until the logs are trimmed past the rule.
func (op *operator) rollBackAfterRule() {
	op.moveAll("--to", "1.7.12")
	op.SetRule()
	op.askUpgrade(recording.NotClear, "--rollback-to", "1.6.2", "--uses", "none")
	op.trimLogs()
	op.moveNext(op.askUpgrade(recording.Clear, "--rollback-to", "1.6.2", "--uses", "rules-trimmed"), "1.6.2")
	op.moveNext(op.askUpgrade(recording.Clear, "--to", "1.7.12"), "1.7.12")
	staysHealthy(op)
}

// rollBackAfterCrash upgrades half of the nodes from 1.7.12 to 1.8.1, and kills one of the others. Under
// load, the operator then asks for a rollback, and does what the reports say. No step may upgrade a node.
func (op *operator) rollBackAfterCrash() {
	const old = "1.7.12"
	var upgrade gateAnswer
	for range len(op.nodes) / 2 {
		upgrade = op.askUpgrade(recording.Clear, "--to", "1.8.1", noDelayedCalls)
		op.moveNext(upgrade, "1.8.1")
	}
	op.server = installBinary(op.t, "restate-server", old)
	op.ledger.watch(func() {
		op.Kill(int(upgrade.Remaining[1].ID))
		refusal := op.askUpgrade(recording.NotClear, "--rollback-to", old)
		op.logf("%s", refusal.text)
		if !refusal.says("Follow all steps of check") {
			productFault("the refusal does not refer to check:\n%s", refusal.text)
		}
		entry, answer := op.ask(check, recording.Expectation{Finding: "version-skew"})
		for _, step := range entry.Situation.Plan(answer) {
			if step.Action == actions.RestartWithChange {
				productFault("check orders a restart during the rollback: %s", step.Do)
			}
			entry.Taken = append(entry.Taken, op.take(step))
		}
		op.followRollback(op.askUpgrade(recording.Clear, "--rollback-to", old))
	})
	op.verifyRollback(old)
}

// rollBackPastDeadNode upgrades two of three nodes from 1.7.12 to 1.8.1, and kills the second.
// Under load, the operator starts it on the old release, as the refusal offers, and completes the rollback.
func (op *operator) rollBackPastDeadNode() {
	const old = "1.7.12"
	var dead int
	for range 2 {
		upgrade := op.askUpgrade(recording.Clear, "--to", "1.8.1", noDelayedCalls)
		dead = int(upgrade.Remaining[0].ID)
		op.moveNext(upgrade, "1.8.1")
	}
	op.server = installBinary(op.t, "restate-server", old)
	op.ledger.watch(func() {
		op.Kill(dead)
		refusal := op.askUpgrade(recording.NotClear, "--rollback-to", old)
		op.logf("%s", refusal.text)
		if !refusal.says("start it with Restate "+old) || !refusal.says("Set "+vqueuesOption) {
			productFault("the refusal does not offer the old release with its option:\n%s", refusal.text)
		}
		op.enableVqueues()
		op.Restart(dead)
		op.awaitAlive(dead)
		op.followRollback(op.askUpgrade(recording.Clear, "--rollback-to", old))
	})
	op.verifyRollback(old)
}

// enableVqueues writes that option into the settings of all nodes.
func (op *operator) enableVqueues() {
	for _, id := range op.nodeIDs() {
		op.node(id).settings = op.repository + vqueuesOption + " = true\n"
		op.configure(id)
	}
}

// verifyRollback requires that the rollback to the release old is complete, and has lost no write.
func (op *operator) verifyRollback(old string) {
	if done := op.askUpgrade(recording.Clear, "--rollback-to", old); !done.says("DONE") {
		productFault("the rollback is not complete after its last step:\n%s", done.text)
	}
	op.Eventually("find all acknowledged writes", op.ledger.verify)
	op.logf("all %d writes are present after the rollback", op.ledger.count())
	op.killEach = true
	staysHealthy(op)
}

// followRollback takes the steps of a "go" for a rollback to op.server, which must be Restate 1.7.
func (op *operator) followRollback(answer gateAnswer) {
	op.logf("%s", answer.text)
	if !answer.requiresVqueues() {
		op.t.Fatal("no partition has migrated, so the rollback would prove little")
	}
	op.enableVqueues()
	op.restartRemaining(answer)
}

// restartRemaining restarts the nodes that answer lists with op.server, each after a YES from whatif.
func (op *operator) restartRemaining(answer gateAnswer) {
	for _, node := range answer.Remaining {
		op.Eventually("get a YES from whatif", func() error {
			if text := runLint(op.capture(), "whatif", "--without", node.ID.String(), "-"); !strings.HasPrefix(text, "YES") {
				return errors.New(text)
			}
			return nil
		})
		op.Stop(int(node.ID))
		op.Restart(int(node.ID))
	}
}

// trimLogs creates snapshots and trims the logs. It does so twice, because a first trim may do nothing.
func (op *operator) trimLogs() {
	for range 2 {
		op.await("the snapshots", showsCount("Snapshot created", partitions), "snapshots", "create", "--trim-log")
	}
}

// askUpgrade runs the upgrade command with arguments, whose answer must be want. Like the loop that
// the command prints, it first waits while a restarted node recovers. No capture may show an error.
func (op *operator) askUpgrade(want recording.Verdict, arguments ...string) (gate gateAnswer) {
	var capture []byte
	op.Eventually("get a report that does not say to wait", func() error {
		op.settle()
		entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NoError})
		if capture = entry.Capture; answer.MustWait() {
			return errors.New(answer.String())
		}
		return nil
	})
	answer := op.judge(&recording.Entry{
		Question: append([]string{"upgrade"}, arguments...), Capture: capture, Expected: recording.Expectation{Verdict: want},
	})
	if err := json.Unmarshal(answer.JSON, &gate); err != nil {
		op.t.Fatal(err)
	}
	gate.text = runLint(capture, slices.Concat([]string{"upgrade"}, arguments, []string{"-"})...)
	return gate
}

// moveNext restarts the node that answer names next with release, under load and without its
// partition stores. Its new replicas have to become active from a snapshot and the log.
func (op *operator) moveNext(answer gateAnswer, release string) {
	id := int(answer.Remaining[0].ID)
	if !regexp.MustCompile(fmt.Sprintf(`\d\. Restart (\S+\s+\()?N%d\b`, id)).MatchString(answer.text) {
		productFault("no printed step restarts N%d first:\n%s", id, answer.text)
	}
	op.server, op.node(id).settings = installBinary(op.t, "restate-server", release), op.repository
	if answer.requiresVqueues() {
		op.node(id).settings += vqueuesOption + " = true\n"
	}
	op.ledger.watch(func() {
		op.Stop(id)
		op.WipePartitionStores(id)
		op.reconfigure(id)
		op.WaitHealthy()
	})
	op.Eventually("find all acknowledged writes", op.ledger.verify)
}

// moveAll asks the gate before every node, and moves the nodes to release in the gate's order.
func (op *operator) moveAll(direction, release string, flags ...string) {
	for moved := range op.nodes {
		answer := op.askUpgrade(recording.Clear, append([]string{direction, release}, flags...)...)
		if len(answer.Remaining) != len(op.nodes)-moved {
			productFault("after %d nodes, %v remain", moved, answer.Remaining)
		}
		if answer.Alternative != nil && answer.Alternative.Verdict != "go" {
			productFault("halfway to %s, the opposite direction is %+v", release, answer.Alternative)
		}
		op.moveNext(answer, release)
	}
}
